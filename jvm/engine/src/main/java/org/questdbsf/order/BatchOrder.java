package org.questdbsf.order;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.error.Warning;

/**
 * The slots of one writer, as one process knows them. Thread-safe; its monitor also guards each
 * {@link SlotOrder}.
 *
 * <p>A frame waits while another slot has a frame of an earlier batch whose rows it could replace:
 * one for the same table, with an overlapping range of times. That frame counts until its slot's
 * watermark is on stable storage, because it would be sent again after a crash.
 *
 * <p>The batches in a slot never descend. So the earliest frame of all is at the head of its slot
 * and waits for nothing, and no slots wait for each other in a circle. A frame that waits gives up
 * its connection permit, and does not count against {@code max_background_drainers}.
 *
 * <p>Slots that are not open here are known from two reports: those on this disk, and those of
 * other executors. A frame goes ahead of one that is out of reach, with one warning.
 */
public final class BatchOrder {
  /** Keeps the reports current. Called with the monitor held, so it must not block. */
  public interface Listener {
    /** A frame waits for a slot that is not open here, or such a slot has just been left. */
    void needsReports();

    /** An open slot has gained frames, or has delivered some. */
    default void changed() {}
  }

  private static final List<PendingSlot> UNSEEN = List.of(PendingSlot.unseen("sf_dir"));

  final long driver;
  private final Listener listener;
  private final Map<String, SlotOrder> open = new LinkedHashMap<>();
  private final Set<SlotOrder> waiting = new HashSet<>();
  private final Set<String> warnedOf = new HashSet<>();
  private List<PendingSlot> onDisk = UNSEEN;
  private List<PendingSlot> elsewhere = List.of();
  private long diskVersion;

  /**
   * Creates an order in which frames wait for the first report of the disk.
   *
   * @param driver see {@link Stamp#driver}
   */
  public BatchOrder(long driver, Listener listener) {
    this.driver = driver;
    this.listener = listener;
  }

  /** Whoever has opened a slot may send those that nobody did, so their reach is judged anew. */
  synchronized void add(SlotOrder slot) {
    open.put(slot.name(), slot);
    onDisk = onDisk.stream().map(one -> one.as(one.slot(), null)).toList();
    diskVersion++;
    wakeWaiting();
  }

  /** Frames that a closed slot keeps are awaited until the disk was read again. */
  synchronized void remove(SlotOrder slot) {
    waiting.remove(slot);
    if (open.remove(slot.name(), slot)) {
      List<PendingSlot> left = new ArrayList<>(onDisk);
      left.removeIf(one -> one.slot().equals(slot.name()));
      Stream.of(slot.pending(false)).filter(PendingSlot::hasRows).forEach(left::add);
      onDisk = left;
      diskVersion++;
      listener.needsReports();
      changed();
    }
  }

  synchronized void changed() {
    wakeWaiting();
    listener.changed();
  }

  private void wakeWaiting() {
    waiting.forEach(SlotOrder::wake);
  }

  /** Makes frames wait for a new report of the disk, since another process may have left a slot. */
  public synchronized void forgetDisk() {
    onDisk = UNSEEN;
    diskVersion++;
  }

  /** Call this before the disk is read, and pass the result to {@link #foundOnDisk}. */
  public synchronized long diskVersion() {
    return diskVersion;
  }

  /** Takes a report of the disk. Returns false if it is outdated, and must be made again. */
  public synchronized boolean foundOnDisk(List<PendingSlot> slots, long version) {
    if (version != diskVersion) {
      return false;
    }
    onDisk = slots;
    reported();
    return true;
  }

  /** Takes a report of the slots of other executors. */
  public synchronized void foundElsewhere(List<PendingSlot> slots) {
    elsewhere = slots;
    reported();
  }

  private void reported() {
    if (!warnedOf.isEmpty()) {
      warnedOf.retainAll(closed().map(PendingSlot::slot).collect(Collectors.toSet()));
    }
    wakeWaiting();
  }

  private Stream<PendingSlot> closed() {
    return Stream.concat(onDisk().stream(), elsewhere.stream());
  }

  public synchronized boolean isOpen(String slot) {
    return open.containsKey(slot);
  }

  /** Whether a frame of an open slot waits. */
  public synchronized boolean isWaiting() {
    return !waiting.isEmpty();
  }

  /** The slots on this disk that have undelivered rows and are not open here. */
  public synchronized List<PendingSlot> onDisk() {
    return onDisk.isEmpty() ? onDisk : onDisk.stream().filter(one -> !isOpen(one.slot())).toList();
  }

  /**
   * The open slots, with their undelivered rows.
   *
   * @param forGood whether acknowledged frames count until their watermark is forced, which this
   *     then asks for
   */
  public synchronized List<PendingSlot> pending(boolean forGood) {
    return open.values().stream().map(slot -> slot.pending(forGood)).toList();
  }

  /**
   * Whether the rows of a slot's next frame must wait. The slot is woken when that may have
   * changed.
   *
   * @param rows null if the frame can replace no row
   */
  synchronized boolean holds(SlotOrder slot, Span rows, long rank, Consumer<Warning> warnings) {
    boolean holds = false;
    for (SlotOrder other : rows == null ? List.<SlotOrder>of() : open.values()) {
      holds |= other != slot && other.precedes(rows, rank); // each may have a watermark to force
    }
    if (rows != null && !holds && (!onDisk.isEmpty() || !elsewhere.isEmpty())) {
      holds = awaitsClosed(rows, rank, warnings);
    }
    if (holds) {
      waiting.add(slot);
    } else {
      waiting.remove(slot);
    }
    return holds;
  }

  private boolean awaitsClosed(Span rows, long rank, Consumer<Warning> warnings) {
    Map<PendingSlot, Stamp> passed = new HashMap<>();
    for (PendingSlot other : closed().toList()) {
      Span earlier =
          other.spans().stream()
              .filter(span -> span.stamp().rank(driver) < rank && span.meets(rows))
              .findFirst()
              .orElse(null);
      if (earlier != null && other.unreachable() == null) {
        listener.needsReports();
        return true;
      } else if (earlier != null && !warnedOf.contains(other.slot())) {
        passed.put(other, earlier.stamp());
      }
    }
    passed.forEach((other, first) -> {
      warnedOf.add(other.slot());
      warnings.accept(other.warning(rows.table(), first));
    });
    return false;
  }
}
