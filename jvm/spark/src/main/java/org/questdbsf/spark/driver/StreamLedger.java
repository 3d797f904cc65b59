package org.questdbsf.spark.driver;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.spark.sql.streaming.SourceProgress;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.ledger.BatchStart;
import org.questdbsf.spark.ledger.LedgerKeeper;
import org.questdbsf.spark.ledger.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;

/**
 * Tells a stream's {@link LedgerKeeper} what the executors report and what Spark commits. A
 * report's receipts go first, and only then the batches that it shows as delivered, so no batch
 * counts as delivered before the ledger has its transactions. Never waits. Thread-safe.
 */
final class StreamLedger {
  private static final int MOST_SOURCES = 4096;

  /** Each report repeats its executor's latest receipts. */
  private record Source(ExecutorId executor, Endpoint host, long tableId) {}

  private final LedgerKeeper keeper;
  private final Clock clock;
  private final long beganMillis;
  private final Map<Source, Long> newestReceipts = new LinkedHashMap<>(16, 0.75f, true);
  private final Set<Backlog> backlogs = new HashSet<>();
  private final Map<List<String>, SlotUse> slotsOfBatch = new HashMap<>();
  private long openBatch; // Spark has committed all before it
  private long lastProgress = -1;
  private long reconnects;
  private long deliveredBefore;
  private List<SlotUse> slots = List.of();

  StreamLedger(LedgerKeeper keeper, Clock clock) {
    this.keeper = keeper;
    this.clock = clock;
    this.beganMillis = clock.epochMillis();
  }

  LedgerKeeper keeper() {
    return keeper;
  }

  synchronized void batchBegins(long batch) {
    if (batch > openBatch) {
      openBatch = batch;
    }
  }

  /** Takes a progress report, perhaps not for the first time. Returns whether it is news. */
  synchronized boolean progress(StreamingQueryProgress progress) {
    long batch = progress.batchId();
    if (batch <= lastProgress || !progress.durationMs().containsKey("addBatch")) {
      return false;
    }
    lastProgress = batch;
    keeper.began(
        new BatchStart(
            batch, progress.timestamp(), offsets(progress, SourceProgress::startOffset)));
    keeper.began(new BatchStart(batch + 1, null, offsets(progress, SourceProgress::endOffset)));
    batchBegins(batch + 1);
    return true;
  }

  private static List<String> offsets(
      StreamingQueryProgress progress, Function<SourceProgress, String> which) {
    return Stream.of(progress.sources()).map(which).map(Objects::toString).toList();
  }

  /** Call it before the report is merged. */
  synchronized void before(TaskReport report, boolean onDisk) {
    Snapshot snapshot = report.snapshot();
    long now = clock.epochMillis();
    List<Receipt> oldestFirst = new ArrayList<>(snapshot.receipts());
    oldestFirst.sort((one, other) -> Long.signum(one.atNanos() - other.atNanos()));
    for (Receipt receipt : oldestFirst) {
      Source source = new Source(snapshot.executor(), receipt.host(), receipt.tableId());
      Long newest = newestReceipts.get(source);
      if (newest == null || receipt.atNanos() - newest > 0) {
        newestReceipts.put(source, receipt.atNanos());
        // The report's way here only makes this time later, so the two clocks need not agree.
        long at = now - NANOSECONDS.toMillis(snapshot.nanos() - receipt.atNanos());
        if (at >= beganMillis) {
          keeper.acknowledged(receipt, at);
        }
      }
    }
    if (newestReceipts.size() > MOST_SOURCES) {
      newestReceipts.remove(newestReceipts.keySet().iterator().next());
    }
    for (TaskReport.Part part : onDisk ? report.output().parts() : List.<TaskReport.Part>of()) {
      String host = snapshot.executor().host();
      slotsOfBatch.put(
          List.of(host, part.slot()), new SlotUse(host, snapshot.disk(), part.slot(), 0));
    }
  }

  /** Forgets the slots of earlier commits. Call it before the reports of a batch. */
  synchronized void tasksCommit() {
    slotsOfBatch.clear();
  }

  /**
   * Call it after reports were merged into a run of the stream.
   *
   * @param looked whether the rows that earlier runs have left are known
   */
  void after(WriteRun run, boolean looked) {
    long reconnected = run.ledger().value(SfMetric.RECONNECTS_SUCCEEDED);
    Backlog own = run.ledger().backlog();
    if (own.gauge(SfMetric.SUSPENDED_TABLES) > 0) {
      keeper.sawSuspendedTable();
    }
    synchronized (this) {
      if (reconnected > reconnects) {
        keeper.reconnected();
      }
      reconnects = reconnected;
      backlogs.removeIf(backlog -> backlog.firstUndeliveredBatch() == Backlog.NO_BATCH);
      backlogs.add(own);
      long first = looked ? openBatch : 0;
      Map<List<String>, SlotUse> inUse = new HashMap<>(slotsOfBatch);
      for (Backlog backlog : backlogs) {
        first = Math.min(first, backlog.firstUndeliveredBatch());
        backlog.slots().forEach(slot -> inUse.put(List.of(slot.host(), slot.slot()), slot));
      }
      List<SlotUse> now = List.copyOf(inUse.values());
      if (first != deliveredBefore || !now.equals(slots)) {
        deliveredBefore = first;
        slots = now;
        keeper.deliveredBefore(first, now);
      }
    }
  }
}
