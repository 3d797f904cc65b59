package org.questdbsf.replay;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.slot.log.SegmentRing;

/**
 * Describes how the send loop must replay a slot's recovered frames. Other clients write groups in
 * which only the last frame commits (flag DEFER_COMMIT). The server acknowledges only that frame.
 * An unfinished group is an aborted transaction and must never be sent. Immutable once constructed.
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
  private final Map<String, Long> lastFsns = new HashMap<>();
  private final SymbolDictionary dictionary = SymbolEpochs.dictionary();
  private final long acked;
  private final long last;
  private final boolean distinct;
  private final int storedSymbols;

  private long firstUncovered = NONE; // the first frame with a symbol that the file lacks
  private long tailFirst = NONE; // NONE if the last group is complete
  private long bytes;
  private boolean deltas; // an unacknowledged frame needs the symbols of earlier ones
  private int carried = -1; // where the dictionary section of the last pending frame ends
  private boolean skips; // a pending frame's section does not begin there
  private String gap; // describes the first frame whose earlier symbols are unknown, or null
  private boolean pendingGap; // an unacknowledged frame has such a gap
  private String redefinition; // describes the first frame that redefines an id, or null

  /**
   * Reads all frames of a recovered ring, before its loop starts.
   *
   * @param stored the symbols in the slot's dictionary file
   */
  public ReplayPlan(SegmentRing ring, List<byte[]> stored) throws InterruptedException {
    acked = ring.ackedFsn();
    last = ring.publishedFsn();
    storedSymbols = stored.size();
    RecoveredSymbols symbols = new RecoveredSymbols(stored);
    ring.forEachRecovered((fsn, frame, length) -> read(fsn, frame, length, symbols));
    distinct = symbols.into(dictionary);
  }

  private void read(long fsn, byte[] frame, int length, RecoveredSymbols symbols) {
    final int known = symbols.size();
    final FramePeek peek = FramePeek.at(frame, 0, length, symbols);
    final int deltaStart = peek.deltaStart();
    final boolean redefined = symbols.takeRedefined();
    if (deltaStart > known && !pendingGap) {
      pendingGap = fsn > acked;
      gap =
          "frame %s needs the symbols %s to %s, which are neither in .symbol-dict nor in an earlier frame"
              .formatted(fsn, known, deltaStart - 1);
    }
    if (redefined && redefinition == null) {
      redefinition =
          "frame " + fsn + " gives a symbol another text than .symbol-dict or an earlier frame";
    }
    if (peek.deltaEnd() > storedSymbols) {
      firstUncovered = Math.min(firstUncovered, fsn);
    }
    if (fsn <= acked) {
      return;
    }
    bytes += length;
    if (peek.hasOneTable()) {
      lastFsns.put(peek.table(), fsn);
    } else if (peek.tableCount() > 1) {
      peek.tables().ifPresent(all -> all.forEach(table -> lastFsns.put(table.name(), fsn)));
    }
    deltas |= deltaStart > 0;
    skips |= carried >= 0 && deltaStart != carried;
    carried = peek.deltaEnd();
    if (redefined && tailFirst == NONE) { // a group stays on one connection
      dictionaryStarts.add(fsn);
    }
    boolean deferred = MessageHeader.isQwp(frame, 0, length) && MessageHeader.isDeferred(frame, 0);
    if (deferred && tailFirst == NONE) {
      tailFirst = fsn;
    } else if (!deferred && tailFirst != NONE) {
      groups.put(tailFirst, fsn);
      tailFirst = NONE;
    }
  }

  /** Why the frames cannot be sent: a server would store wrong symbols, or none. */
  public Optional<String> damage() {
    return Optional.ofNullable(pendingGap ? gap : deltas ? redefinition : null);
  }

  /**
   * Returns the dictionaries for these frames and for new ones.
   *
   * @param wantsDeltas whether new frames should carry only new symbols. They do anyway after
   *     recovered frames that do
   */
  public SymbolEpochs epochs(boolean wantsDeltas) {
    boolean inEachFrame = !wantsDeltas && !deltas;
    boolean sound = gap == null && (inEachFrame ? distinct : redefinition == null);
    boolean holes = skips || tailFirst != NONE || (carried >= 0 && carried < dictionary.size());
    int catchUp = holes && (deltas || (sound && !inEachFrame)) ? dictionary.size() : 0;
    return new SymbolEpochs(inEachFrame, dictionary, dictionaryStarts, sound, catchUp);
  }

  /** The FSN up to which the dictionary file has the symbols of all frames. */
  public long coveredFsn() {
    return Math.min(last, firstUncovered - 1);
  }

  /** The tables of the unacknowledged frames, each with the FSN of its last one. */
  public Map<String, Long> tables() {
    return Collections.unmodifiableMap(lastFsns);
  }

  /** The total size of the unacknowledged frames. */
  public long bytes() {
    return bytes;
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
}
