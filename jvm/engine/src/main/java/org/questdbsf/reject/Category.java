package org.questdbsf.reject;

import org.questdbsf.Internal;
import org.questdbsf.Stable;

/**
 * The category of a refusal (docs/internals/protocol.md, "Replies") or client-side failure.
 * Unrecognised statuses map to {@link #UNKNOWN}.
 */
@Stable
public enum Category {
  /** Status 0x03: the rows do not fit the table. */
  SCHEMA_MISMATCH(0x03),
  /** Status 0x05: the server cannot parse the message. */
  PARSE_ERROR(0x05),
  /** Status 0x06: an error inside the server. */
  INTERNAL_ERROR(0x06),
  /** Status 0x08, or 401 and 403 on the upgrade: access denied. */
  SECURITY_ERROR(0x08),
  /** Status 0x09: the write to the table failed. */
  WRITE_ERROR(0x09),
  /** Status 0x0C: this server does not accept writes. */
  NOT_WRITABLE(0x0C),
  /** Status 0x0D: the server lacks symbols that precede this message's dictionary delta. */
  DICTIONARY_GAP(0x0D),
  /** Any other status. */
  UNKNOWN(-1),
  /** Client-side: the server closed for a reason that forbids a retry, or broke the protocol. */
  PROTOCOL_VIOLATION(-1),
  /** Client-side: the table is missing, was dropped, or cannot be created. */
  TABLE_MISSING(-1),
  /** Client-side: no server accepted a connection or acknowledged a frame for too long. */
  OUTAGE(-1),
  /** Client-side: a frame is unreadable, or a frame or row is too large for every host. */
  LOCAL_FAILURE(-1);

  private final int status;

  Category(int status) {
    this.status = status;
  }

  /** The category of a status byte (0 to 255) of an error frame. */
  @Internal
  public static Category ofStatus(int status) {
    for (Category category : values()) {
      if (category.status == status && status >= 0) {
        return category;
      }
    }
    return UNKNOWN;
  }
}
