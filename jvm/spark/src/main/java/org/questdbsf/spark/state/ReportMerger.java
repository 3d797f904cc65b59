package org.questdbsf.spark.state;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.status.SenderState;

/**
 * Merges an executor's report into the driver's state: counters, health, receipts and slots. A
 * report comes with a task's commit, or between commits.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A lane is a task's buffer of rows on an executor, with the thread that sends them to
 *       QuestDB. Writes with equal settings share a group of lanes. A destination is one query's
 *       use of such a group.
 *   <li>A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 *       acknowledges them. A write that "stores" commits once its rows are there. An executor
 *       adopts a slot that was left behind, in order to send its rows.
 *   <li>A receipt names the host, table and transaction of rows that QuestDB has acknowledged.
 *   <li>A twin is a hidden second record of a write that a {@code foreachBatch} makes on another
 *       thread. It lets the session's {@code await_visible} wait for that write as for any batch
 *       write.
 * </ul>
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
    MetricValues gain = write.advanceCounters(snapshot);
    report.output().addTo(gain);
    count(write, report, gain);
    // The report also says which batches are undelivered, so that later ones can wait for them.
    driver.orders().take(report);

    boolean executorRemoved = driver.isRemoved(snapshot.executor());
    updateLanes(write, report, gain, executorRemoved);
    updateDestinations(write, snapshot, gain, executorRemoved);
    updateSlots(write, report, executorRemoved);
    report.events().forEach(driver::emit);
  }

  /** Adds the report's counts to the write's query, and to the query of the write's twin. */
  private void count(WriteState write, TaskReport report, MetricValues gain) {
    List<WriteState> writes = write.twin == null ? List.of(write) : List.of(write, write.twin);
    Map<SlotProgress.Adoption, Long> adoptions = slots.recordAdoptions(report.snapshot());
    for (WriteState counting : writes) {
      Destination destination = counting.destination;
      QueryState query = destination.query;
      driver.markChanged(query);
      query.count(counting, report.snapshot().executor(), gain);
      adoptions.forEach((adoption, rows) -> query.drops.addAdopted(destination, adoption, rows));
      report.events().forEach(query.drops::noteDrop);
    }
  }

  /** Only the newest report of a running executor says how the lanes are now. */
  private void updateLanes(
      WriteState write, TaskReport report, MetricValues gain, boolean executorRemoved) {
    Snapshot snapshot = report.snapshot();
    LaneGroup group = write.destination.group;
    Health before = group.health(snapshot.executor());
    boolean isBetweenCommits = report.output().equals(TaskReport.Output.NONE);
    boolean isNewest = !executorRemoved && group.keepIfNewest(snapshot, driver.now);
    if (isNewest) {
      shareServerHealth(write, before, snapshot.health(), gain);
      // "Surveyed" means that the snapshot names every slot in which unsent rows were found.
      if (snapshot.surveyed()) {
        slots.recordSurvey(group, snapshot);
      }
    } else if (isBetweenCommits) {
      // This outdated report brings no task's rows, so its drops are of older rows. They stay in
      // the counters, but must not raise the dropped share of the latest rows.
      write.destination.drops.share.takeBackDrops(gain);
    }
  }

  /**
   * Tells all streams of a new failure to reach the server, or of an answer. An unchanged health is
   * no new failure: a lane repeats it while it pauses between two attempts.
   */
  private void shareServerHealth(WriteState write, Health before, Health found, MetricValues gain) {
    boolean failed = found.kind() == SenderState.Kind.RECONNECTING && !found.equals(before);
    long answers = gain.get(SfMetric.FRAMES_ACKED) + gain.get(SfMetric.RECONNECTS_SUCCEEDED);
    boolean answered = found.isOk() && answers > 0;
    if (failed || answered) {
      driver.serverTried(write.login, found);
    }
  }

  private void updateDestinations(
      WriteState write, Snapshot snapshot, MetricValues gain, boolean executorRemoved) {
    LaneGroup group = write.destination.group;
    Set<Destination> concerned = new LinkedHashSet<>(List.of(write.destination));
    if (write.spec.stores()) {
      // Stored rows of several queries can wait in one lane, which reports only to its last user.
      concerned.addAll(group.owners());
    }
    for (Destination destination : concerned) {
      driver.markChanged(destination.query);
      destination.markReported();
      if (!executorRemoved) {
        // Health comes from the executor's newest snapshot, which may not be this one.
        destination.report(group.reports.get(snapshot.executor()).snapshot(), gain);
      }
      // A staged write's receipts are for its temporary staging table, not for the user's table.
      if (!write.spec.isStaged()) {
        takeReceipts(write, destination, snapshot);
      }
    }
  }

  /** Notes the receipts' tables for {@code await_visible}, and passes the receipts to a stream. */
  private void takeReceipts(WriteState write, Destination destination, Snapshot snapshot) {
    if (!snapshot.receipts().isEmpty()) {
      WriteState writer = destination == write.destination ? write : destination.newest;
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
    if (write.spec.stores()) {
      slots.commit(group, report, write.batch, driver.now);
    }
    if (executorRemoved) {
      // A commit can arrive after its executor's removal. Mark its slots as having no executor.
      slots.orphan(group, snapshot.executor().id(), driver.now);
    }
    slots.releaseDelivered(snapshot);

    // "Listed" means that the snapshot names every directory in sf_dir, even empty ones, so that a
    // stream can notice vanished slots. A listing for an earlier run is ignored, because it may
    // have been made before those slots were created.
    QueryState query = write.destination.query;
    boolean isOfCurrentRun = snapshot.run().equals(write.spec.run()) && query == write.query;
    if (snapshot.listed() && query.stream != null && isOfCurrentRun) {
      query.stream.checkForVanishedSlots(write, snapshot, slots);
    }
  }
}
