package org.questdbsf.spark.write.commit;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.questdbsf.exact.HeldRows;
import org.questdbsf.exact.MarkerTables;
import org.questdbsf.exact.Part;
import org.questdbsf.exact.StagedRows;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.frame.FrameCopy;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.replay.Transaction;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.HeldFrame;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.StagingWriter;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.pool.TaskLanes;

/**
 * The rows that all tasks of a batch have held, with the driver's lane that commits them. That lane
 * reports its errors, health and counters as an executor's lane does. Not thread-safe.
 */
public final class DriverRows implements HeldRows, AutoCloseable {
  private static final long LEAST_SEGMENT_BYTES = 128 << 10;

  /** For the headers of a segment and a frame, and for the names that staging adds. */
  private static final long SPARE_BYTES = 8 << 10;

  /** Is told that the commit takes a while. */
  @FunctionalInterface
  public interface Patience {
    /** Throws if the write is cancelled. */
    void waits() throws InterruptedException;
  }

  private final LanePools pools;
  private final LaneSettings settings;
  private final Holding holding;
  private final List<HeldOutput.Result> results;

  private final Patience patience;
  private final long began;
  private final List<Part> parts;
  private final List<HeldFrame> held;
  private final List<StoredFrame> frames;
  private final Map<String, StagedRows> staged = new HashMap<>();
  private final TaskLanes lanes;
  private boolean mayHaveStaged;
  private boolean isDiscarded;
  private Lane lane; // null until the transaction begins

  public DriverRows(
      LanePools pools,
      LaneSettings ofWrite,
      Holding holding,
      List<HeldOutput.Result> results,
      ConnectionBudget budget,
      Patience patience) {
    this.pools = pools;
    this.holding = holding;
    this.results =
        results.stream().sorted(Comparator.comparingLong(HeldOutput.Result::attempt)).toList();

    this.patience = patience;
    this.began = pools.clock().nanoTime();
    Map<String, Part> byTable = new LinkedHashMap<>();
    this.results.forEach(
        task -> task.parts().forEach(part -> byTable.merge(part.table(), part, Part::plus)));
    this.parts = List.copyOf(byTable.values());
    this.held = this.results.stream().flatMap(task -> task.frames().stream()).toList();
    this.frames = held.stream().map(HeldFrame::open).toList();
    this.settings = ofWrite.forCommits(segmentBytes());
    pools.limitConnections(settings, budget);
    this.lanes = new TaskLanes(pools, settings);
  }

  /** An idle lane keeps its segments, so those of a stream with small batches must be small. */
  private long segmentBytes() {
    long needed = LEAST_SEGMENT_BYTES;
    for (int i = 0; i < held.size(); i++) {
      needed =
          Math.max(
              needed, held.get(i).bytes().length + FrameCopy.growthOf(frames.get(i)) + SPARE_BYTES);
    }
    return Long.highestOneBit(2 * needed - 1);
  }

  @Override
  public List<Part> parts() {
    return parts;
  }

  @Override
  public boolean fitTransaction() {
    return results.stream().allMatch(task -> task.staged().isEmpty())
        && parts.stream().allMatch(part -> part.rows() < MarkerTables.USUAL_ROW_LIMIT)
        && frames.stream().mapToLong(StoredFrame::symbolEnd).sum() <= QwpLimits.MAX_SYMBOLS;
  }

  @Override
  public Transaction begin(boolean withRows) throws InterruptedException {
    lane = lanes.borrow();

    HeldFrames sender = new HeldFrames(lane.sender());
    if (!withRows) {
      return sender.begin(List.of());
    }
    for (String table : held.stream().map(frame -> frame.rows().table()).distinct().toList()) {
      lane.tables().binding(table, settings); // tells the send loop what the table must be like
    }
    long fsn = lane.sender().publishedFsn();
    for (HeldFrame frame : held) {
      lane.frameRows().begin(++fsn, frame.rows(), lane.sender().ackedFsn());
      lane.frameRows().end(fsn);
    }
    return sender.begin(frames);
  }

  @Override
  public Sender sender() {
    return lane.sender();
  }

  @Override
  public void discard() {
    isDiscarded = true;
    lane.sender().discard();
  }

  @Override
  public StagedRows stage(Part part) throws InterruptedException {
    if (!staged.containsKey(part.table())) {
      Map<Long, Long> accepted = new HashMap<>();
      long dropped = stageHeld(part.table(), accepted);
      for (HeldOutput.Result task : results) {
        if (task.staged().containsKey(part.table())) {
          accepted.put(task.attempt(), task.staged().get(part.table()));
          dropped += task.dropped();
        }
      }
      staged.put(
          part.table(),
          new StagedRows(
              StagedRows.name(holding.stagingPrefix(), part.table()), accepted, dropped));
    }
    return staged.get(part.table());
  }

  @Override
  public Optional<StagedRows> unstage(Part part) {
    return fitTransaction() ? Optional.ofNullable(staged.remove(part.table())) : Optional.empty();
  }

  /** Uses a lane of its own, because the first has a transaction. Returns the dropped rows. */
  private long stageHeld(String table, Map<Long, Long> accepted) throws InterruptedException {
    List<HeldFrame> ofTable = held.stream().filter(frame -> frame.table().equals(table)).toList();
    if (ofTable.isEmpty()) {
      return 0;
    }
    mayHaveStaged = true;
    TaskLanes second = new TaskLanes(pools, settings);
    try {
      Lane own = second.borrow();
      long droppedBefore = own.unsentRows();
      StagingWriter writer = new StagingWriter(settings, holding.stagingPrefix(), Holding.DRIVER);
      for (HeldFrame frame : ofTable) {
        writer.publish(own, frame);
      }
      own.sender().awaitAcked(own.sender().publishedFsn());
      accepted.put(Holding.DRIVER, writer.rowsByTable().get(table));
      long dropped = own.unsentRows() - droppedBefore;
      second.release(true);
      return dropped;
    } finally {
      second.release(false);
    }
  }

  /** Whether the driver or an accepted task has written to a staging table. */
  public boolean mayHaveStaged() {
    return mayHaveStaged || results.stream().anyMatch(task -> !task.staged().isEmpty());
  }

  @Override
  public void checkTable(Part part) throws InterruptedException {
    lane.tables().checkNow(spelling(part), settings);
  }

  /** A table that is created now gets the name that the user gave it. */
  private String spelling(Part part) {
    return results.stream()
        .map(task -> task.spellings().get(part.table()))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow();
  }

  @Override
  public void stored(Endpoint host, TableDescription table, long transaction) {
    lanes.receipts().add(host, table, transaction, pools.clock().nanoTime());
  }

  @Override
  public void waiting(SqlFailure failure) throws InterruptedException {
    lane.tables().awaitSql(failure);
    patience.waits();
  }

  /** A sentence that names the rows of the frame that has failed the lane; empty if unknown. */
  public String failedRows() {
    return Optional.ofNullable(lane)
        .flatMap(own -> own.sender().terminalError())
        .filter(error -> error.table() != null)
        .flatMap(error -> lane.frameRows().find(error.fromFsn()))
        .map(rows ->
            " The frame holds rows %s to %s of %s, table '%s'."
                .formatted(rows.fromRow(), rows.toRow(), rows.task(), rows.table()))
        .orElse("");
  }

  /** Returns the lane. One with unacknowledged frames is closed, and sends nothing more. */
  @Override
  public void close() {
    if (lane != null) {
      lane.tables().awaitSql(null);
      lanes.waited(pools.clock().nanoTime() - began);
      lanes.release(lane.drained() && !isDiscarded);
    }
  }

  /** What the lane has done, for the driver's state. */
  public TaskReport report() {
    return lanes.report(TaskReport.Output.NONE);
  }
}
