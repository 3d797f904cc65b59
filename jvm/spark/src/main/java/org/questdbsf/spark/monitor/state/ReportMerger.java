package org.questdbsf.spark.monitor.state;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.store.driver.SlotProgress;
import org.questdbsf.status.SenderState;

/**
 * Merges an executor's report into the driver's state: counters, health, receipts and {@linkplain
 * org.questdbsf.spark slots}. A report comes with a task's commit, or between commits. It has the
 * executor's running totals (snapshot) and, at a commit, the task's own counts (output).
 */
final class ReportMerger {
  private final DriverState driver;
  private final SlotTable slots;

  ReportMerger(DriverState driver, SlotTable slots) {
    this.driver = driver;
    this.slots = slots;
  }

  /**
   * Takes a report, which may be repeated, overtaken by a newer report, or from a removed executor.
   */
  void merge(WriteState write, TaskReport report) {
    Snapshot snapshot = report.snapshot();
    MetricValues increase = write.advanceCounters(snapshot);
    report.output().addTo(increase);
    count(write, report, increase);
    // The report also says which batches are undelivered, so that later ones can wait for them.
    driver.orders().recordTaskReport(report);

    boolean executorRemoved = driver.isRemoved(snapshot.executor());
    updateLanes(write, report, increase, executorRemoved);
    updateDestinations(write, snapshot, increase, executorRemoved);
    updateSlots(write, report, executorRemoved);
    report.events().forEach(driver.outageErrors()::announceOrHold);
  }

  /**
   * Adds the report's counts to the write's query. A write that {@code foreachBatch} makes on
   * another thread is recorded twice: in its stream, and as a batch write (its twin), so that
   * {@code await_visible} finds it. Both get the counts.
   */
  private void count(WriteState write, TaskReport report, MetricValues increase) {
    List<WriteState> writes = write.twin == null ? List.of(write) : List.of(write, write.twin);
    Map<SlotProgress.Adoption, Long> adoptions = slots.recordAdoptions(report.snapshot());
    for (WriteState counting : writes) {
      Destination destination = counting.destination;
      QueryState query = destination.query;
      driver.markChanged(query);
      query.count(counting, report.snapshot().executor(), increase);
      // Adopted rows count as input when the share of dropped rows is computed.
      adoptions.forEach((adoption, rows) -> query.drops.addAdopted(destination, adoption, rows));
      report.events().forEach(query.drops::noteDrop);
    }
  }

  /** Only the newest report of a running executor says how the lanes are now. */
  private void updateLanes(
      WriteState write, TaskReport report, MetricValues increase, boolean executorRemoved) {
    Snapshot snapshot = report.snapshot();
    LaneGroup group = write.destination.group;
    Health before = group.health(snapshot.executor());
    LaneGroup.LastReport previous = group.reports.get(snapshot.executor());
    boolean isBetweenCommits = report.output().equals(TaskReport.Output.NONE);
    boolean isUpToDate = !executorRemoved && group.storeIfNewest(snapshot, driver.now);
    if (isUpToDate) {
      if (!mayPredateOutage(write, previous, snapshot)) {
        shareServerHealth(write, before, snapshot.health(), increase);
      }
      boolean listsAllUnsentSlots = snapshot.surveyed();
      if (listsAllUnsentSlots) {
        slots.recordSurvey(group, snapshot);
      }
    } else if (isBetweenCommits) {
      excludeFromRecentDrops(write, increase);
    }
  }

  /**
   * A query's health depends on the share of its latest rows that were dropped, and {@link #count}
   * adds all drops to that share. But the drops of an outdated report between commits are of older
   * rows.
   */
  private static void excludeFromRecentDrops(WriteState write, MetricValues increase) {
    write.destination.drops.recentShare.takeBackDrops(increase);
  }

  /**
   * A report counts the answers since the previous one. If an outage has begun in between, and the
   * executor has not noticed it, those answers prove no recovery.
   */
  private boolean mayPredateOutage(
      WriteState write, @Nullable LaneGroup.LastReport previous, Snapshot snapshot) {
    return previous != null
        && previous.snapshot().health().isOk()
        && snapshot.health().isOk()
        && driver.servers.beganToFailAfter(write.connectSettings, previous.atNanos());
  }

  /**
   * Tells all streams that the server has just failed or just answered. An unchanged health is no
   * new failure: a lane repeats it while it pauses between two attempts.
   */
  private void shareServerHealth(
      WriteState write, Health before, Health after, MetricValues increase) {
    boolean failed = after.kind() == SenderState.Kind.RECONNECTING && !after.equals(before);
    long answers =
        increase.get(SfMetric.FRAMES_ACKED) + increase.get(SfMetric.RECONNECTS_SUCCEEDED);
    boolean answered = after.isOk() && answers > 0;
    if (failed || answered) {
      driver.serverTried(write.connectSettings, after);
    }
  }

  private void updateDestinations(
      WriteState write, Snapshot snapshot, MetricValues increase, boolean executorRemoved) {
    LaneGroup group = write.destination.group;
    Set<Destination> concerned = new LinkedHashSet<>(List.of(write.destination));
    if (write.spec.commitsOnDisk()) {
      // Stored rows of several queries can wait in one lane, which reports only to its last user.
      concerned.addAll(group.responsibleUsers());
    }
    for (Destination destination : concerned) {
      driver.markChanged(destination.query);
      destination.markReported();
      if (!executorRemoved) {
        Snapshot newestOfExecutor = group.reports.get(snapshot.executor()).snapshot();
        destination.updateHealth(newestOfExecutor, increase);
      }
      // A staged write's receipts are for its temporary staging table, not for the user's table.
      if (!write.spec.usesStagingTable()) {
        takeReceipts(write, destination, snapshot);
      }
    }
  }

  /** Notes the receipts' tables for {@code await_visible}, and passes the receipts to a stream. */
  private void takeReceipts(WriteState write, Destination destination, Snapshot snapshot) {
    if (!snapshot.receipts().isEmpty()) {
      // Other queries that share the lanes record the tables on their newest write.
      WriteState writer = destination == write.destination ? write : destination.newestWrite;
      writer.addTablesToAwait(
          snapshot.receipts().stream().map(Receipt::host).toList(),
          snapshot.receipts().stream().map(Receipt::table).toList());
    }
    StreamState stream = destination.query.stream;
    if (stream != null) {
      stream.ledger.forwardReceipts(snapshot, driver.now);
    }
  }

  private void updateSlots(WriteState write, TaskReport report, boolean executorRemoved) {
    Snapshot snapshot = report.snapshot();
    LaneGroup group = write.destination.group;
    if (write.spec.commitsOnDisk()) {
      slots.commit(group, report, write.batch, driver.now);
    }
    if (executorRemoved) {
      // A commit can arrive after its executor's removal. Mark its slots as having no executor.
      slots.orphan(group, snapshot.executor().id(), driver.now);
    }
    slots.releaseDelivered(snapshot);
    checkForVanishedSlots(write, snapshot);
  }

  /**
   * Has a stream look for its slots in an executor's listing of {@code sf_dir}. A listing for an
   * earlier run of the stream is ignored, because slots may have been created since.
   */
  private void checkForVanishedSlots(WriteState write, Snapshot snapshot) {
    // A restart hands the destination to the new run, while the write keeps the old one.
    QueryState query = write.destination.query;
    boolean isOfCurrentRun = snapshot.run().equals(write.spec.run()) && query == write.query;
    boolean listsAllDirectories = snapshot.listed();
    if (listsAllDirectories && query.stream != null && isOfCurrentRun) {
      query.stream.checkForVanishedSlots(write, snapshot, slots);
    }
  }
}
