package org.questdbsf.spark.write.commit;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.annotation.Nullable;
import org.questdbsf.exact.HeldRows;
import org.questdbsf.exact.MarkerTables;
import org.questdbsf.exact.OpenGroups;
import org.questdbsf.exact.Part;
import org.questdbsf.exact.TemporaryTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.replay.Transaction;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.HeldFrame;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.questdbsf.staged.insert.StagedRows;

/** The rows that all tasks of a batch have held, with the driver's lane. Not thread-safe. */
public final class DriverRows implements HeldRows, AutoCloseable {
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
  private final LargeAppend large; // null if the write cannot use groups
  private final CommitLanes publisher;
  private final Patience patience;
  private final long began;
  private final List<Part> parts;
  private final List<HeldFrame> held;
  private final Map<String, StagedRows> staged = new HashMap<>();
  private final TaskLanes lanes;
  private boolean isDiscarded;
  private Lane lane; // null until the transaction begins

  public DriverRows(
      LanePools pools,
      LaneSettings ofWrite,
      Holding holding,
      List<HeldOutput.Result> results,
      @Nullable LargeAppend large,
      ConnectionBudget budget,
      Patience patience) {
    this.pools = pools;
    this.holding = holding;
    this.results =
        results.stream().sorted(Comparator.comparingLong(HeldOutput.Result::attempt)).toList();
    this.large = large;
    this.publisher = large != null ? large.lanes() : new CommitLanes(pools, ofWrite);
    this.patience = patience;
    this.began = pools.clock().nanoTime();
    Map<String, Part> byTable = new LinkedHashMap<>();
    this.results.forEach(
        task -> task.parts().forEach(part -> byTable.merge(part.table(), part, Part::plus)));
    this.parts = List.copyOf(byTable.values());
    this.held = this.results.stream().flatMap(task -> task.frames().stream()).toList();
    this.settings =
        ofWrite.forCommits(CommitLanes.segmentBytes(fitTransaction() ? held : List.of()));
    pools.limitConnections(settings, budget);
    this.lanes = new TaskLanes(pools, settings);
  }

  @Override
  public List<Part> parts() {
    return parts;
  }

  @Override
  public boolean fitTransaction() {
    return results.stream().allMatch(task -> task.fits(holding))
        && parts.stream().allMatch(part -> part.rows() < MarkerTables.USUAL_ROW_LIMIT)
        && held.stream().mapToLong(frame -> frame.size().symbols()).sum() <= QwpLimits.MAX_SYMBOLS;
  }

  @Override
  public Transaction begin(boolean withRows) throws InterruptedException {
    if (large != null) {
      large.takeOver(results);
    }
    lane = lanes.borrow();
    return publisher.begin(lane, settings, withRows ? held : List.of());
  }

  @Override
  public Optional<OpenGroups> groups() {
    return Optional.ofNullable(large).map(LargeAppend::groups);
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
      long dropped = 0;
      List<HeldFrame> frames =
          held.stream().filter(one -> one.table().equals(part.table())).toList();
      if (!frames.isEmpty()) {
        CommitLanes.Staged sent = publisher.stage(frames, holding.stagingPrefix());
        accepted.put(Holding.DRIVER, sent.rows());
        dropped = sent.dropped();
      }
      for (HeldOutput.Result task : results) {
        if (task.staged().containsKey(part.table())) {
          accepted.put(task.attempt(), task.staged().get(part.table()));
          dropped += task.dropped();
        }
      }
      staged.put(
          part.table(),
          new StagedRows(
              TemporaryTables.stagingName(holding.stagingPrefix(), part.table()),
              accepted,
              dropped));
    }
    return staged.get(part.table());
  }

  @Override
  public Optional<StagedRows> unstage(Part part) {
    return haveTasksStaged() ? Optional.empty() : Optional.ofNullable(staged.remove(part.table()));
  }

  private boolean haveTasksStaged() {
    return results.stream().anyMatch(task -> !task.staged().isEmpty());
  }

  /** Whether the driver or an accepted task has written to a staging table. */
  public boolean mayHaveStaged() {
    return publisher.mayHaveStaged() || haveTasksStaged();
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

  /** After {@link #close}: a sentence that names the rows of a frame that has failed, or none. */
  public String failedRows() {
    return publisher.failedRows();
  }

  /** Returns the lanes. One with unacknowledged frames is closed, and sends nothing more. */
  @Override
  public void close() {
    if (large != null) {
      large.close();
    }
    if (lane != null) {
      publisher.noteFailure(lane);
      lane.tables().awaitSql(null);
      lanes.waited(pools.clock().nanoTime() - began);
      boolean isReused = lane.drained() && !isDiscarded;
      if (isReused && (settings.streaming() || settings.enclosing() != null)) {
        new HeldFrames(lane.sender()).connectAhead();
      }
      lanes.release(isReused);
    }
  }

  /** What the lane has done, for the driver's state. */
  public TaskReport report() {
    return lanes.report(TaskReport.Output.NONE);
  }
}
