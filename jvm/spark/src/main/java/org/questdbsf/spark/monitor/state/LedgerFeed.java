package org.questdbsf.spark.monitor.state;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.losses.BatchStart;
import org.questdbsf.spark.losses.LedgerInput;
import org.questdbsf.spark.losses.SeenSlots;
import org.questdbsf.spark.losses.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * Tells a stream's {@linkplain org.questdbsf.spark ledger} what one run of the stream has written
 * and delivered. Executors' reports repeat themselves, so this class passes on only the receipts
 * and progress that are new.
 *
 * <p>For each report, call {@link #forwardReceipts} before {@link #reportDelivery}, so that no
 * batch counts as delivered before the ledger has its transactions.
 */
final class LedgerFeed {
  /**
   * Bounds {@link #newestReceipts}. After an eviction, the ledger may get a receipt twice, which is
   * harmless.
   */
  private static final int MAX_SOURCES = 4096;

  /**
   * Where receipts come from. Reports repeat the latest receipts, so repeats are detected by
   * source.
   */
  private record Source(ExecutorId executor, Endpoint host, long tableId) {}

  /** Null if the stream keeps no ledger. */
  @Nullable private final LedgerInput ledger;

  private final Moment began;

  /** The time of each source's newest receipt, by the clock of its executor. */
  private final Map<Source, Long> newestReceipts = new LruMap<>(MAX_SOURCES);

  /** The slots of the tasks that have committed last, by {@code host:slot}. */
  private final Map<String, SlotUse> slotsOfBatch = new HashMap<>();

  // What the ledger was last told, so that the ledger hears only of changes.
  private long lastCommitted = -1; // before batch 0
  private long deliveredBefore;
  private Set<SlotUse> slotsInUse = Set.of();

  LedgerFeed(@Nullable LedgerInput ledger, Moment began) {
    this.ledger = ledger;
    this.began = began;
  }

  /** Tells the ledger, once for each batch, where that batch and the next begin. */
  void batchCommitted(BatchStart batch, BatchStart next) {
    if (ledger != null && batch.batch() > lastCommitted) {
      lastCommitted = batch.batch();
      ledger.began(batch);
      ledger.began(next);
    }
  }

  /** Passes on an executor's list of all directories in {@code sf_dir}. */
  void directoriesListed(SeenSlots seen) {
    if (ledger != null) {
      ledger.looked(seen);
    }
  }

  /**
   * Remembers the slots of a batch that commits once its rows are on disk. The next batch may use
   * the same slots, so the ledger keeps them even when they are empty.
   */
  void tasksCommitted(WriteState write, List<TaskReport> reports) {
    slotsOfBatch.clear();
    if (!write.spec.commitsOnDisk()) {
      return;
    }
    for (TaskReport report : reports) {
      String host = report.snapshot().executor().host();
      for (TaskReport.Part part : report.output().parts()) {
        slotsOfBatch.put(
            host + ":" + part.slot(),
            new SlotUse(host, report.snapshot().disk(), part.slot(), /* rows= */ 0));
      }
    }
  }

  /** Gives the ledger the new receipts of this run, and tells the ledger of suspended tables. */
  void forwardReceipts(Snapshot snapshot, Moment now) {
    List<Receipt> oldestFirst = new ArrayList<>(snapshot.receipts());
    oldestFirst.sort((left, right) -> Long.signum(left.atNanos() - right.atNanos()));
    for (Receipt receipt : oldestFirst) {
      Source source = new Source(snapshot.executor(), receipt.host(), receipt.tableId());
      Long newest = newestReceipts.get(source);
      boolean isNew = newest == null || receipt.atNanos() - newest > 0;
      if (ledger != null && isNew) {
        newestReceipts.put(source, receipt.atNanos());
        long atMillis = driverMillisOf(receipt, snapshot, now);
        boolean isOfThisRun = atMillis >= began.instant().toEpochMilli();
        if (isOfThisRun) {
          ledger.acknowledged(receipt, atMillis);
        }
      }
    }
    if (ledger != null && snapshot.metrics().get(SfMetric.SUSPENDED_TABLES) > 0) {
      ledger.sawSuspendedTable();
    }
  }

  /**
   * Converts a receipt's time to the driver's clock. Its age is measured on the executor alone, so
   * the two clocks need not agree. The result is late by the report's time in transit, which is
   * safe because the ledger needs only an upper bound.
   */
  private static long driverMillisOf(Receipt receipt, Snapshot snapshot, Moment now) {
    long ageMillis = TimeUnit.NANOSECONDS.toMillis(snapshot.nanos() - receipt.atNanos());
    return now.instant().toEpochMilli() - ageMillis;
  }

  /** Has the ledger check for lost rows, because a connection was interrupted. */
  void reconnected() {
    if (ledger != null) {
      ledger.reconnected();
    }
  }

  /**
   * Tells the ledger the first batch with undelivered rows and the slots in use, if either has
   * changed.
   *
   * @param waiting the slots with rows; those of other writers are skipped
   */
  void reportDelivery(long firstUndelivered, List<WaitingSlot> waiting) {
    if (ledger == null) {
      return;
    }
    Map<String, SlotUse> inUse = new TreeMap<>(slotsOfBatch);
    waiting.stream()
        .filter(WaitingSlot::isOwn)
        .forEach(slot -> inUse.put(slot.place(), slot.ledgerEntry()));
    boolean changed =
        firstUndelivered != deliveredBefore || !slotsInUse.equals(Set.copyOf(inUse.values()));
    if (changed) {
      deliveredBefore = firstUndelivered;
      slotsInUse = Set.copyOf(inUse.values());
      ledger.deliveredBefore(firstUndelivered, List.copyOf(inUse.values()));
    }
  }
}
