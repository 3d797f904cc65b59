package org.questdbsf.slot.log;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.slot.log.RingSettings.Durability;

/**
 * The segments of a ring after its producer and consumer have stopped. The slot decides whether to
 * delete or keep them. Use from one thread that may do disk work.
 */
public final class RingEnd {
  private final RingState state;
  private final Segment spare; // or null
  private final List<Segment> segments = new ArrayList<>();

  RingEnd(RingState state) {
    this.state = state;
    this.spare = state.spare.getAndSet(null);
    for (Segment s = state.head; s != null; s = s.next()) {
      segments.add(s);
    }
  }

  /** All segments, the spare included. */
  public List<Segment> all() {
    List<Segment> all = new ArrayList<>(segments);
    if (spare != null) {
      all.add(spare);
    }
    return all;
  }

  /** Whether every frame is acknowledged. */
  public boolean isDrained() {
    return state.ackedFsn == state.publishedFsn();
  }

  /** Forces marks that record an empty slot, then deletes all segments. */
  public void removeAll() throws IOException {
    if (!segments.isEmpty()) {
      Marks marks = state.marks(state.ackedFsn);
      long none = marks.written() + 1;
      state.storage.writeMarks(
          new Marks(marks.acked(), none, marks.written(), marks.forced()), true);
    }
    for (Segment segment : segments) {
      state.storage.remove(segment);
    }
    removeSpare();
  }

  /** Leaves all segments to the next owner, forced unless durability is MEMORY. */
  public void keepAll() throws IOException {
    boolean force = state.settings.durability() != Durability.MEMORY && !state.diskFailed();
    try {
      state.storage.writeSymbols(state.symbols, force);
    } finally { // the frames that are left carry their own symbols
      for (Segment segment : segments) {
        if (force && !segment.endsBy(state.forcedFsn)) {
          state.storage.force(segment);
        }
      }
      state.storage.forceNames();
    }
    if (force) {
      state.forced(state.publishedFsn());
    }
    state.storage.writeMarks(state.marks(state.ackedFsn), force);
    removeSpare();
  }

  /** Comes last: a leftover spare is harmless, so a failure here must not skip other work. */
  private void removeSpare() throws IOException {
    if (spare != null) {
      state.storage.remove(spare);
    }
  }

  /** Releases the ring's share of the budget. */
  public void closeShare() {
    state.share.close();
  }
}
