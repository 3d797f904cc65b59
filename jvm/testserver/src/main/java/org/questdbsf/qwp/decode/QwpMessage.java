package org.questdbsf.qwp.decode;

import java.util.List;
import org.questdbsf.qwp.MessageHeader;

/**
 * One decoded message.
 *
 * @param flags the header's flags
 * @param deltaStart id of the delta section's first entry, or 0 without a delta section
 * @param delta symbols that the message adds to the dictionary, starting at deltaStart
 * @param tables table blocks in message order
 */
public record QwpMessage(int flags, int deltaStart, List<String> delta, List<DecodedTable> tables) {
  /** Whether its rows wait for the commit of a later message (flag 0x01). */
  public boolean deferred() {
    return (flags & MessageHeader.FLAG_DEFER_COMMIT) != 0;
  }
}
