package org.questdbsf.spark.write.commit;

import java.util.AbstractList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.replay.Transaction;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.write.lane.HeldFrame;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.StagingWriter;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.pool.TaskLanes;

/**
 * Publishes the held frames of one write on lanes of the driver. Those report their errors, health
 * and counters as an executor's lanes do. Not thread-safe.
 */
public final class CommitLanes {
  private static final long LEAST_SEGMENT_BYTES = 128 << 10;

  /** For the headers of a segment and a frame, and for the names that staging adds. */
  private static final long SPARE_BYTES = 8 << 10;

  /** Limits the heap that the frames on their way to a staging table take. */
  private static final int MOST_STAGING_FRAMES = 16;

  /**
   * What the driver has sent to a staging table, as the attempt {@link Holding#DRIVER}.
   *
   * @param dropped how many of the rows its lane has dropped
   */
  record Staged(long rows, long dropped) {}

  final LanePools pools;
  final LaneSettings ofWrite;
  private final Function<HeldFrame, StoredFrame> reader;
  private boolean mayHaveStaged;
  private String failedRows = "";

  /** For a write whose frames are all in memory. */
  public CommitLanes(LanePools pools, LaneSettings ofWrite) {
    this(pools, ofWrite, frame -> StoredFrame.selfContained(frame.bytes()));
  }

  CommitLanes(LanePools pools, LaneSettings ofWrite, Function<HeldFrame, StoredFrame> reader) {
    this.pools = pools;
    this.ofWrite = ofWrite;
    this.reader = reader;
  }

  /** An idle lane keeps its segments, so those of a stream with small batches must be small. */
  static long segmentBytes(List<HeldFrame> frames) {
    long needed = LEAST_SEGMENT_BYTES;
    for (HeldFrame frame : frames) {
      needed = Math.max(needed, frame.size().bytes() + frame.size().growth() + SPARE_BYTES);
    }
    return Long.highestOneBit(2 * needed - 1);
  }

  /** Publishes frames as a transaction, and reads one at a time. */
  Transaction begin(Lane lane, LaneSettings settings, List<HeldFrame> frames)
      throws InterruptedException {
    Map<String, Long> oldest = new LinkedHashMap<>();
    frames.forEach(one -> oldest.merge(one.rows().table(), one.times().oldestMicros(), Math::min));
    for (String table : oldest.keySet()) {
      lane.tables().binding(table, settings); // tells the send loop what the table must be like
    }
    long fsn = lane.sender().publishedFsn();
    for (HeldFrame frame : frames) {
      lane.frameRows().begin(++fsn, frame.rows(), lane.sender().ackedFsn());
      lane.frameRows().end(fsn);
    }
    List<StoredFrame> opened =
        new AbstractList<>() {
          @Override
          public StoredFrame get(int index) {
            return reader.apply(frames.get(index));
          }

          @Override
          public int size() {
            return frames.size();
          }
        };
    return new HeldFrames(lane.sender()).begin(oldest, opened);
  }

  /** Sends frames of one table to its staging table, and waits for their OKs. */
  Staged stage(List<HeldFrame> frames, String prefix) throws InterruptedException {
    mayHaveStaged = true;
    LaneSettings settings = ofWrite.forCommits(segmentBytes(frames));
    TaskLanes lanes = new TaskLanes(pools, settings);
    try {
      Lane lane = lanes.borrow();
      Sender sender = lane.sender();
      long droppedBefore = lane.unsentRows();
      StagingWriter writer = new StagingWriter(settings, prefix, Holding.DRIVER);
      for (HeldFrame frame : frames) {
        writer.publish(lane, frame.rows(), reader.apply(frame));
        if (sender.publishedFsn() - sender.ackedFsn() > MOST_STAGING_FRAMES) {
          sender.awaitAcked(sender.publishedFsn() - MOST_STAGING_FRAMES / 2);
        }
      }
      sender.awaitAcked(sender.publishedFsn());
      var sent =
          new Staged(
              writer.rowsByTable().get(frames.get(0).table()), lane.unsentRows() - droppedBefore);
      lanes.release(true);
      return sent;
    } finally {
      lanes.release(false);
    }
  }

  /** Whether the driver has written to a staging table. */
  boolean mayHaveStaged() {
    return mayHaveStaged;
  }

  /** Remembers the rows of the frame that has failed a lane, if one has. */
  void noteFailure(Lane lane) {
    Optional.ofNullable(lane)
        .flatMap(own -> own.sender().terminalError())
        .filter(error -> error.table() != null)
        .flatMap(error -> lane.frameRows().find(error.fromFsn()))
        .ifPresent(rows ->
            failedRows =
                " The frame holds rows %s to %s of %s, table '%s'."
                    .formatted(rows.fromRow(), rows.toRow(), rows.task(), rows.table()));
  }

  /** A sentence that names those rows; empty if they are unknown. */
  String failedRows() {
    return failedRows;
  }
}
