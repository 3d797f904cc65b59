package org.questdbsf.order;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.qwp.Names;
import org.questdbsf.slot.log.SegmentRing;

/**
 * The batches, tables and times of the frames in one open slot. The producer adds to it, and the
 * send loop asks it before each frame. Thread-safe, by the monitor of its {@link BatchOrder}.
 */
public final class SlotOrder {
  /** So many spans are compared or reported one by one, and the rest as one. */
  static final int EXACT_SPANS = 128;

  /** Stores where a batch begins in a slot. */
  @FunctionalInterface
  public interface Marks {
    void add(long firstFsn, Stamp stamp);
  }

  /** The frames of one batch for one table. Frames for other tables may lie between them. */
  private record Run(Span span, long rank, long lastFsn) {}

  /** A table's runs by their first frames. */
  private static final class Runs {
    final NavigableMap<Long, Run> byFirstFsn = new TreeMap<>();

    /** For each rank, a range that covers its runs and all earlier ones. */
    final NavigableMap<Long, Span> covers = new TreeMap<>();

    Span all() {
      return covers.lastEntry().getValue();
    }
  }

  private final BatchOrder order;
  private final String name;
  private final SegmentRing ring;
  private final Marks marks;
  private final Consumer<Warning> warnings;
  private final Map<String, Runs> tables = new HashMap<>();
  private Stamp stamp = Stamp.UNKNOWN; // of new frames
  private Stamp begun; // what the producer last asked for; its thread only
  private int added; // likewise
  private Runnable wake = () -> {};

  // The frame that was last held back; its rows are null once it may go.
  private long heldFsn;
  private Span heldRows;
  private long heldRank;

  /**
   * Creates the order of a ring's frames. Other slots heed it from {@link #join} on.
   *
   * @param name the slot's directory
   * @param warnings must not block
   */
  public SlotOrder(
      BatchOrder order, String name, SegmentRing ring, Marks marks, Consumer<Warning> warnings) {
    this.order = order;
    this.name = name;
    this.ring = ring;
    this.marks = marks;
    this.warnings = warnings;
  }

  String name() {
    return name;
  }

  /**
   * Reads the tables and times of the frames that an earlier owner has left.
   *
   * @param stamps the batches by their first frames
   */
  public void recover(NavigableMap<Long, Stamp> stamps) throws InterruptedException {
    ring.forEachRecovered((fsn, frame, length) -> {
      if (fsn > ring.ackedFsn()) {
        Map.Entry<Long, Stamp> mark = stamps.floorEntry(fsn);
        advanceTo(mark == null ? Stamp.UNKNOWN : mark.getValue());
        FrameTimes.read(frame, length, (table, from, to) -> record(fsn, table, from, to));
      }
    });
  }

  /**
   * Makes the slot known to the others of its writer.
   *
   * @param wakeUp tells the send loop that its next frame may be free to go
   */
  public void join(Runnable wakeUp) {
    synchronized (order) {
      wake = wakeUp;
      ring.onReleased(order::changed);
      order.add(this);
    }
  }

  /** Call this when the slot is closed. */
  public void leave() {
    order.remove(this);
  }

  void wake() {
    wake.run();
  }

  /** Says which batch the next frames belong to. Producer's thread only; may write to the disk. */
  public void begin(Stamp batch) {
    if (!batch.equals(begun)) {
      marks.add(ring.publishedFsn() + 1, advanceTo(batch));
      begun = batch;
    }
  }

  /** The place of new frames, which an earlier task may have moved past the one asked for. */
  public Stamp stamp() {
    synchronized (order) {
      return stamp;
    }
  }

  /** A task that outlasts its batch cannot put its frames before those that the slot has. */
  private Stamp advanceTo(Stamp batch) {
    synchronized (order) {
      stamp = batch.rank(order.driver) > stamp.rank(order.driver) ? batch : stamp;
      return stamp;
    }
  }

  /** Records the designated times of a frame, in microseconds, before it is published. */
  public void add(long fsn, String table, long oldest, long newest) {
    if (++added % EXACT_SPANS == 0) {
      ring.isReleasedForGood(ring.ackedFsn()); // so that the next sweep finds runs to drop
      synchronized (order) {
        tables.values().removeIf(this::trim);
      }
    }
    record(fsn, table, oldest, newest);
  }

  private void record(long fsn, String table, long oldest, long newest) {
    if (oldest > newest) {
      return; // its rows get the server's time
    }
    String key = Names.fold(table);
    synchronized (order) {
      Runs runs = tables.computeIfAbsent(key, any -> new Runs());
      Span span = new Span(stamp, key, oldest, newest);
      runs.covers.put(
          stamp.rank(order.driver),
          runs.covers.isEmpty() ? span : runs.all().including(oldest, newest));
      Map.Entry<Long, Run> last = runs.byFirstFsn.lastEntry();
      boolean continues = last != null && last.getValue().span.stamp().equals(stamp);
      runs.byFirstFsn.put(
          continues ? last.getKey() : fsn,
          new Run(
              continues ? last.getValue().span.including(oldest, newest) : span,
              stamp.rank(order.driver),
              fsn));
    }
  }

  /** Drops the runs that are never sent again, and returns whether none is left. */
  private boolean trim(Runs runs) {
    long released = ring.releasedFsn();
    while (!runs.byFirstFsn.isEmpty()
        && runs.byFirstFsn.firstEntry().getValue().lastFsn <= released) {
      runs.byFirstFsn.pollFirstEntry();
    }
    if (runs.byFirstFsn.isEmpty()) {
      runs.covers.clear();
      return true;
    }
    runs.covers.headMap(runs.byFirstFsn.firstEntry().getValue().rank).clear();
    return false;
  }

  /** Call this when frames are acknowledged, or when a task has ended. */
  public void changed() {
    order.changed();
  }

  /**
   * Whether a frame must wait for an earlier batch in another slot.
   *
   * @param slackMicros by how much a time may change before it is stored
   */
  public boolean holds(long fsn, String table, long slackMicros) {
    synchronized (order) {
      Runs runs = tables.get(Names.fold(table));
      Map.Entry<Long, Run> entry = runs == null ? null : runs.byFirstFsn.floorEntry(fsn);
      Span rows = entry == null || entry.getValue().lastFsn < fsn ? null : entry.getValue().span;
      heldFsn = fsn;
      heldRows = rows == null || slackMicros == 0 ? rows : widened(rows, slackMicros);
      heldRank = rows == null ? 0 : entry.getValue().rank;
      return stillHolds(fsn);
    }
  }

  private static Span widened(Span rows, long slack) {
    return rows.including(
        Math.max(rows.oldest(), Long.MIN_VALUE + slack) - slack,
        Math.min(rows.newest(), Long.MAX_VALUE - slack) + slack);
  }

  /** Whether this frame was held back last, and must go on waiting. */
  public boolean stillHolds(long fsn) {
    synchronized (order) {
      boolean holds = order.holds(this, fsn == heldFsn ? heldRows : null, heldRank, warnings);
      heldRows = holds ? heldRows : null;
      return holds;
    }
  }

  /** Whether a frame waited when the send loop last asked. */
  public boolean isWaiting() {
    synchronized (order) {
      return heldRows != null;
    }
  }

  /** Whether it may yet send rows of an earlier batch that could replace these. */
  boolean precedes(Span rows, long rank) {
    Runs runs = tables.get(rows.table());
    Map.Entry<Long, Span> earlier =
        runs == null || trim(runs) ? null : runs.covers.lowerEntry(rank);
    if (earlier == null || !earlier.getValue().meets(rows)) {
      return false;
    }
    int compared = 0;
    for (Map.Entry<Long, Run> entry : runs.byFirstFsn.entrySet()) {
      Run run = entry.getValue();
      if (run.rank >= rank) {
        break;
      } else if ((++compared > EXACT_SPANS || run.span.meets(rows)) && isPending(entry, true)) {
        return true;
      }
    }
    return false;
  }

  /** A frame that is not published yet holds nothing back, since it may be waiting for space. */
  private boolean isPending(Map.Entry<Long, Run> run, boolean forGood) {
    long last = Math.min(run.getValue().lastFsn, ring.publishedFsn());
    boolean forces = forGood && ring.canRelease(); // or slots that fill a disk would never go
    return run.getKey() <= last
        && (last > ring.ackedFsn() || forces && !ring.isReleasedForGood(last));
  }

  /** Its undelivered rows, in a bounded number of spans; see {@link BatchOrder#pending}. */
  PendingSlot pending(boolean forGood) {
    tables.values().removeIf(this::trim);
    List<Span> spans = new ArrayList<>();
    for (Runs runs : tables.values()) {
      int room = EXACT_SPANS / tables.size();
      for (Map.Entry<Long, Run> entry : runs.byFirstFsn.entrySet()) {
        if (isPending(entry, forGood)) {
          Span span = entry.getValue().span;
          spans.add(room > 0 ? span : span.including(runs.all().oldest(), runs.all().newest()));
          if (room-- == 0) {
            break;
          }
        }
      }
    }
    return new PendingSlot(name, spans, stamp, null);
  }
}
