package org.questdbsf.replay;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.slot.log.SegmentRing;

/**
 * Describes how the send loop must replay a slot's recovered frames. Other clients write groups in
 * which only the last frame commits (flag DEFER_COMMIT). The server acknowledges only that frame.
 * An unfinished group is an aborted transaction and must never be sent. Immutable.
 */
public final class ReplayPlan {
  /** Frames that stand or fall together; a frame by itself is a unit of one. */
  public record Unit(long first, long last) {
    public boolean contains(long fsn) {
      return fsn >= first && fsn <= last;
    }
  }

  private static final long NONE = Long.MAX_VALUE;

  private final NavigableMap<Long, Long> groups;
  private final long tailFirst;
  private final long tailLast;
  private final long appendAfter;
  private final List<Long> dictionaryStarts;

  private ReplayPlan(
      NavigableMap<Long, Long> groups,
      long tailFirst,
      long tailLast,
      long appendAfter,
      List<Long> dictionaryStarts) {
    this.groups = groups;
    this.tailFirst = tailFirst;
    this.tailLast = tailLast;
    this.appendAfter = appendAfter;
    this.dictionaryStarts = dictionaryStarts;
  }

  /** The plan of a ring that holds nothing. */
  public static ReplayPlan ofEmpty() {
    return new ReplayPlan(new TreeMap<>(), NONE, NONE, -1, List.of());
  }

  /**
   * Reads all unacknowledged frames of a recovered ring, before its loop starts.
   *
   * @param dictionary filled with the symbols of the last frames, so that ids keep their meaning;
   *     null where nothing will be appended
   * @throws SfException SLOT_NEWER_FORMAT where frames lean on a dictionary that is not in them: no
   *     damage, so nobody may give the slot up for it
   */
  public static ReplayPlan read(SegmentRing ring, String slot, SymbolDictionary dictionary)
      throws InterruptedException {
    RecoveredSymbols symbols = new RecoveredSymbols();
    TreeMap<Long, Long> groups = new TreeMap<>();
    List<Long> starts = new ArrayList<>();
    byte[] frame = new byte[0];
    long open = NONE;
    long last = ring.publishedFsn();
    for (long fsn = ring.ackedFsn() + 1; fsn <= last; fsn++) {
      if (Thread.interrupted()) { // there may be gigabytes
        throw new InterruptedException();
      }
      int length = ring.frameLength(fsn);
      frame = frame.length < length ? new byte[length + length / 2] : frame;
      ring.copyFrame(fsn, frame, 0);
      symbols.beginFrame();
      FramePeek look = FramePeek.at(frame, 0, length, symbols);
      if (look.deltaStart() > 0) {
        throw leansOnOthers(slot, fsn, look.deltaStart());
      }
      if (symbols.frameChangedMeaning() && open == NONE) { // a group stays on one connection
        starts.add(fsn);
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
      starts.add(last + 1);
    }
    long tailLast = open == NONE ? NONE : last;
    return new ReplayPlan(groups, open, tailLast, open != NONE ? last : -1, starts);
  }

  private static SfException leansOnOthers(String slot, long fsn, int deltaStart) {
    return new SfException(
        ErrorCode.SLOT_NEWER_FORMAT,
        ("slot '%s', frame %s needs the symbols 0..%s, which are not in it; the slot was"
                + " written in a newer format, drain it with the client that wrote it")
            .formatted(slot, fsn, deltaStart - 1));
  }

  /** Frames that give ids another meaning than those before them; in order. */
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

  /** How far an acknowledgement of a frame reaches: inside a group only to the frame before it. */
  public long boundary(long fsn) {
    Map.Entry<Long, Long> group = groups.floorEntry(fsn);
    return group == null || fsn >= group.getValue() ? fsn : group.getKey() - 1;
  }

  /** Whether a frame belongs to the uncommitted tail: never to be sent. */
  public boolean isRetired(long fsn) {
    return fsn >= tailFirst && fsn <= tailLast;
  }

  /** Last frame of the uncommitted tail; meaningful where {@link #isRetired} says so. */
  public long tailLast() {
    return tailLast;
  }

  /**
   * The frame that must be acknowledged before anything is appended; −1 for none. Behind an
   * uncommitted tail a new frame would commit half a transaction after the next crash.
   */
  public long appendAfter() {
    return appendAfter;
  }
}
