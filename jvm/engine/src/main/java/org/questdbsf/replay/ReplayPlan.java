package org.questdbsf.replay;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.slot.log.SegmentRing;

/**
 * Describes how the send loop must replay a slot's recovered frames. Other clients write groups in
 * which only the last frame commits (flag DEFER_COMMIT). The server acknowledges only that frame.
 * An unfinished group is an aborted transaction and must never be sent. Immutable.
 */
public final class ReplayPlan {
  /** Frames that commit or fail together: a deferred group or a single frame. */
  public record Unit(long first, long last) {
    public boolean contains(long fsn) {
      return fsn >= first && fsn <= last;
    }
  }

  private static final long NONE = Long.MAX_VALUE;

  private final NavigableMap<Long, Long> groups = new TreeMap<>();
  private final List<Long> dictionaryStarts = new ArrayList<>();
  private final long tailFirst; // NONE if the last group is complete
  private final long last;
  private final long bytes;

  /**
   * Reads all unacknowledged frames of a recovered ring, before its loop starts.
   *
   * @param dictionary filled with the symbols of the last frames, so that ids keep their meaning;
   *     null if nothing will be appended
   * @throws SfException SLOT_NEWER_FORMAT if frames depend on an external dictionary. This is not
   *     damage, so the caller must not abandon the slot
   */
  public ReplayPlan(SegmentRing ring, String slot, SymbolDictionary dictionary)
      throws InterruptedException {
    RecoveredSymbols symbols = new RecoveredSymbols();
    byte[] frame = new byte[0];
    long open = NONE;
    long total = 0;
    last = ring.publishedFsn();
    for (long fsn = ring.ackedFsn() + 1; fsn <= last; fsn++) {
      if (Thread.interrupted()) { // the ring may hold gigabytes
        throw new InterruptedException();
      }
      int length = ring.frameLength(fsn);
      total += length;
      frame = frame.length < length ? new byte[length + length / 2] : frame;
      ring.copyFrame(fsn, frame, 0);
      symbols.redefined = false;
      FramePeek peek = FramePeek.at(frame, 0, length, symbols);
      if (peek.deltaStart() > 0) {
        throw new SfException(
            ErrorCode.SLOT_NEWER_FORMAT,
            ("slot '%s', frame %s needs the symbols 0..%s, which are not in it; the slot was"
                    + " written in a newer format, drain it with the client that wrote it")
                .formatted(slot, fsn, peek.deltaStart() - 1));
      }
      if (symbols.redefined && open == NONE) { // a group stays on one connection
        dictionaryStarts.add(fsn);
      }
      boolean deferred =
          MessageHeader.isQwp(frame, 0, length) && MessageHeader.isDeferred(frame, 0);
      if (deferred && open == NONE) {
        open = fsn;
      } else if (!deferred && open != NONE) {
        groups.put(open, fsn);
        open = NONE;
      }
    }
    if (dictionary != null && !symbols.into(dictionary)) {
      dictionaryStarts.add(last + 1);
    }
    tailFirst = open;
    bytes = total;
  }

  /** The total size of the recovered frames. */
  public long bytes() {
    return bytes;
  }

  /** FSNs of the frames that redefine symbol ids, in ascending order. */
  public List<Long> dictionaryStarts() {
    return dictionaryStarts;
  }

  /** The unit a frame belongs to. */
  public Unit unitOf(long fsn) {
    Map.Entry<Long, Long> group = groups.floorEntry(fsn);
    return group == null || fsn > group.getValue()
        ? new Unit(fsn, fsn)
        : new Unit(group.getKey(), group.getValue());
  }

  /**
   * Returns the highest FSN that an ack of {@code fsn} releases. Until a group's last frame is
   * acknowledged, that is the frame before the group.
   */
  public long boundary(long fsn) {
    Map.Entry<Long, Long> group = groups.floorEntry(fsn);
    return group == null || fsn >= group.getValue() ? fsn : group.getKey() - 1;
  }

  /** Whether a frame belongs to the uncommitted tail, which must never be sent. */
  public boolean isRetired(long fsn) {
    return fsn >= tailFirst && fsn <= last;
  }

  /** Last FSN of the uncommitted tail. Valid only if {@link #isRetired} is true for some frame. */
  public long tailLast() {
    return last;
  }

  /**
   * The frame that must be acknowledged before anything is appended; −1 for none. After an
   * uncommitted tail a new frame would commit half a transaction after the next crash.
   */
  public long appendAfter() {
    return tailFirst == NONE ? -1 : last;
  }

  /**
   * The union of the dictionaries of a slot's last frames. A frame that redefines an id starts a
   * new union. The dictionary can be continued only if each text has one id and every server
   * accepts its size.
   */
  public static final class RecoveredSymbols implements FramePeek.Symbols {
    private final List<byte[]> texts = new ArrayList<>();
    private boolean gap;
    private boolean redefined; // the current frame redefined an id of an earlier frame

    @Override
    public void symbol(int id, byte[] bytes, int offset, int length) {
      if (id < texts.size()) {
        byte[] known = texts.get(id);
        if (Arrays.equals(known, 0, known.length, bytes, offset, offset + length)) {
          return;
        }
        texts.subList(id, texts.size()).clear();
        redefined = true;
      }
      gap |= id > texts.size();
      texts.add(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    /** Fills an empty dictionary. If that is not possible, leaves it empty and returns false. */
    public boolean into(SymbolDictionary dictionary) {
      if (gap || texts.size() > QwpLimits.MAX_SYMBOLS) {
        return false;
      }
      for (int id = 0; id < texts.size(); id++) {
        byte[] text = texts.get(id);
        if (dictionary.idOf(text, 0, text.length) != id) {
          dictionary.rollbackTo(0);
          return false;
        }
      }
      return true;
    }
  }
}
