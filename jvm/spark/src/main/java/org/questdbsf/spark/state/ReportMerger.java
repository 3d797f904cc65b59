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

/** Merges an executor's report into the driver's state: counters, health, receipts and slots. */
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
    MetricValues gain = write.gain(snapshot);
    report.output().addTo(gain);
    count(write, report, gain);
    driver.orders().take(report);

    boolean removed = driver.isRemoved(snapshot.executor());
    updateLanes(write, report, gain, removed);
    updateDestinations(write, snapshot, gain, removed);
    updateSlots(write, report, removed);
    report.events().forEach(driver::emit);
  }

  /** Adds the report's counts to the write's query, and to the query of the write's twin. */
  private void count(WriteState write, TaskReport report, MetricValues gain) {
    List<WriteState> writes = write.twin == null ? List.of(write) : List.of(write, write.twin);
    Map<SlotTable.Adoption, Long> adoptions = slots.adoptions(report.snapshot());
    for (WriteState counting : writes) {
      Destination destination = counting.destination;
      QueryState query = destination.query;
      driver.markChanged(query);
      query.count(counting, report.snapshot().executor(), gain);
      adoptions.forEach((adoption, rows) -> query.adopt(destination, adoption, rows));
      report.events().forEach(query::noteDrop);
    }
  }

  /** Only the newest report of a running executor says how the lanes are now. */
  private void updateLanes(
      WriteState write, TaskReport report, MetricValues gain, boolean removed) {
    Snapshot snapshot = report.snapshot();
    LaneGroup group = write.destination.group;
    Health before = group.health(snapshot.executor());
    boolean isNewest = !removed && group.accept(snapshot, driver.now);
    if (isNewest) {
      learnOfServer(write, before, snapshot.health(), gain);
      if (snapshot.surveyed()) {
        slots.surveyed(group, snapshot);
      }
    } else if (report.output().equals(TaskReport.Output.NONE)) {
      write.destination.drops.ignoreLate(gain);
    }
  }

  /** A lane that pauses between two attempts repeats its health, which is no new finding. */
  private void learnOfServer(WriteState write, Health before, Health found, MetricValues gain) {
    boolean failed = found.kind() == SenderState.Kind.RECONNECTING && !found.equals(before);
    long answers = gain.get(SfMetric.FRAMES_ACKED) + gain.get(SfMetric.RECONNECTS_SUCCEEDED);
    boolean answered = found.isOk() && answers > 0;
    if (failed || answered) {
      driver.serverTried(write.login, found);
    }
  }

  private void updateDestinations(
      WriteState write, Snapshot snapshot, MetricValues gain, boolean removed) {
    LaneGroup group = write.destination.group;
    Set<Destination> concerned = new LinkedHashSet<>(List.of(write.destination));
    if (write.spec.stores()) {
      // Stored rows of several queries can wait in one lane, which reports only to its last user.
      concerned.addAll(group.owners());
    }
    for (Destination destination : concerned) {
      driver.markChanged(destination.query);
      destination.reported = true;
      if (!removed) {
        destination.report(group.reports.get(snapshot.executor()).snapshot(), gain);
      }
      if (!write.spec.isStaged()) {
        takeReceipts(write, destination, snapshot);
      }
    }
  }

  private void takeReceipts(WriteState write, Destination destination, Snapshot snapshot) {
    if (!snapshot.receipts().isEmpty()) {
      WriteState writer = destination == write.destination ? write : destination.newest;
      writer.answerFor(
          snapshot.receipts().stream().map(Receipt::host).toList(),
          snapshot.receipts().stream().map(Receipt::table).toList());
    }
    StreamState stream = destination.query.stream;
    if (stream != null) {
      stream.receipts(snapshot, driver.now);
    }
  }

  private void updateSlots(WriteState write, TaskReport report, boolean removed) {
    Snapshot snapshot = report.snapshot();
    LaneGroup group = write.destination.group;
    if (write.spec.stores()) {
      slots.commit(group, report, write.batch, driver.now);
    }
    if (removed) {
      slots.orphan(group, snapshot.executor().id(), driver.now);
    }
    slots.release(snapshot);

    // A list that an earlier run has asked for may be older than the slots.
    QueryState query = write.destination.query;
    boolean isOfCurrentRun = snapshot.run().equals(write.spec.run()) && query == write.query;
    if (snapshot.listed() && query.stream != null && isOfCurrentRun) {
      query.stream.listed(write, snapshot, slots);
    }
  }
}
