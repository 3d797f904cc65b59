package org.questdbsf.spark.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.ledger.BatchStart;
import org.questdbsf.spark.ledger.Findings;
import org.questdbsf.spark.ledger.LedgerInput;
import org.questdbsf.spark.ledger.SeenSlots;
import org.questdbsf.spark.ledger.SlotUse;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;

/**
 * The part of the driver's state that only a stream has, for one run from start to stop. It tracks
 * the open micro-batch and the rows that earlier runs have left on disk, and keeps the stream's
 * ledger informed.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>The ledger is a record in a stream's checkpoint, by which the sink notices lost rows.
 *   <li>A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 *       acknowledges them. Its name has the writer's {@code sender_id}.
 *   <li>In a survey, the driver runs a job that asks the executors which slots they have on disk.
 *   <li>A destination is one target of the stream's writes.
 *   <li>A receipt names the host, table and transaction of rows that QuestDB has acknowledged.
 * </ul>
 *
 * <p>The ledger gets a report's receipts before the batches that the report shows as delivered, so
 * no batch counts as delivered before the ledger has its transactions.
 */
final class StreamState {

  /**
   * Bounds {@link #newestReceipts}. After an eviction, the ledger may get a receipt twice, which is
   * harmless.
   */
  private static final int MAX_SOURCES = 4096;

  /**
   * An evicted pair of {@code sf_dir} and {@code sender_id} is surveyed again at its next write.
   */
  private static final int MAX_SURVEYS = 16;

  /**
   * As the first undelivered batch, this keeps the ledger from advancing: no batch is before it.
   */
  private static final long NOTHING_DELIVERED = 0;

  /**
   * Where receipts come from. Reports repeat the latest receipts, so repeats are detected by
   * source.
   */
  private record Source(ExecutorId executor, Endpoint host, long tableId) {}

  /** The progress of the survey of one {@code sf_dir} and {@code sender_id}. */
  private static final class Survey {
    Destination destination;

    /**
     * The hosts that must report; null until the survey's job has ended, and empty in local mode.
     */
    @Nullable Collection<String> hosts;

    boolean done;
  }

  /** The reads that wait for their server now, by reader. */
  final Map<String, ReadWait> reads = new HashMap<>();

  /** Shows each new health verdict to the user. Must not block. */
  final Consumer<Verdict> display;

  /** What the ledger has last found. */
  Findings findings;

  /** Whether a later run has been started, which takes over at its first write. */
  boolean restarted;

  final LastWrites lastWrites = new LastWrites();

  /** The writes of a {@code foreachBatch} that have not ended. */
  final Set<WriteState> runningWrites = new HashSet<>();

  /** Whether Spark runs a micro-batch, which may not have reached its write yet. */
  boolean inBatch;

  /** The first micro-batch that Spark has not committed. The number never falls. */
  long openBatch;

  /** Null if the stream keeps no ledger. */
  @Nullable private final LedgerInput ledger;

  private final Moment began;

  /** The time of each source's newest receipt, by the clock of its executor. */
  private final Map<Source, Long> newestReceipts = new LruMap<>(MAX_SOURCES);

  /** By {@code sf_dir} and {@code sender_id}. */
  private final Map<List<String>, Survey> surveys = new LruMap<>(MAX_SURVEYS);

  /** The slots of the tasks that have committed last, by {@code host:slot}. */
  private final Map<String, SlotUse> slotsOfBatch = new HashMap<>();

  // What the ledger was last told, so that the ledger hears only of changes.
  private long lastCommitted = -1;
  private long deliveredBefore;
  private Set<SlotUse> slotsInUse = Set.of();

  StreamState(
      @Nullable LedgerInput ledger, Findings findings, Consumer<Verdict> display, Moment began) {
    this.ledger = ledger;
    this.findings = findings;
    this.display = display;
    this.began = began;
  }

  void add(WriteState write) {
    if (write.spec.kind() == WriteSpec.Kind.FOREACH_BATCH) {
      runningWrites.add(write);
    }
    if (write.spec.hasSlots()) {
      Survey survey = surveys.computeIfAbsent(write.spec.slotFamily(), key -> new Survey());
      survey.destination = write.destination;
    }
  }

  /** Records on which hosts executors ran when the survey's job ended. */
  void surveyJobEnded(WriteSpec spec, Collection<String> hosts) {
    Survey survey = surveys.get(spec.slotFamily());
    if (survey != null) {
      survey.hosts = hosts;
    }
  }

  void readWaited(ReadWait read) {
    if (read.health().isOk()) {
      reads.remove(read.reader());
    } else {
      reads.merge(read.reader(), read, ReadWait::continuedBy);
    }
  }

  /** Marks each survey as done for which all hosts have reported. Returns whether all are done. */
  boolean updateSurveys(SlotTable slots) {
    for (Survey survey : surveys.values()) {
      if (!survey.done && survey.hosts != null) {
        Set<String> hosts = slots.surveyedHosts(survey.destination.group);
        survey.done = !hosts.isEmpty() && hosts.containsAll(survey.hosts);
      }
    }
    return surveys.values().stream().allMatch(survey -> survey.done);
  }

  /** The newest destination of each {@code sf_dir} and {@code sender_id}. */
  List<Destination> onDisk() {
    return surveys.values().stream().map(survey -> survey.destination).toList();
  }

  /**
   * Returns a slot of another {@code sender_id} marked as the stream's own, if the ledger says that
   * an earlier run used it and no write of this run will send it. Its rows then count as this
   * stream's unsent rows. Any other slot is returned unchanged.
   */
  WaitingSlot asOwnIfLeftByEarlierRun(WaitingSlot slot) {
    boolean leftByEarlierRun =
        !slot.isOwn()
            && findings.earlierSlots().stream().anyMatch(slot.use()::isSameOrMoved)
            && onDisk().stream().noneMatch(to -> to.newest.spec.sends(slot.slot()));
    return leftByEarlierRun ? slot.asOwn() : slot;
  }

  /**
   * Takes an executor's report of all directories in {@code sf_dir}. A slot of an earlier run that
   * is missing there has lost its rows: the ledger is told, and the rows no longer count as
   * waiting.
   */
  void checkForVanishedSlots(WriteState write, Snapshot snapshot, SlotTable slots) {
    var seen = new SeenSlots(write.spec.options().get(SfOption.SF_DIR), snapshot);
    if (ledger != null) {
      ledger.looked(seen);
    }
    slots.removeVanished(write.destination.group, slot -> hasVanished(slot, seen));
  }

  private boolean hasVanished(WaitingSlot slot, SeenSlots seen) {
    boolean isOfEarlierRun = slot.sinceNanos() - began.nanos() < 0;
    return isOfEarlierRun && seen.misses(slot.use(), began.instant().toEpochMilli());
  }

  /**
   * Records that Spark has committed a batch, and tells the ledger once where it and the next
   * begin.
   */
  void committed(BatchStart batch, BatchStart next) {
    if (ledger != null && batch.batch() > lastCommitted) {
      lastCommitted = batch.batch();
      ledger.began(batch);
      ledger.began(next);
    }
    openBatch = Math.max(openBatch, next.batch());
  }

  /**
   * Remembers the slots of a batch that commits once its rows are on disk. The next batch may use
   * the same slots, so the ledger keeps them even when they are empty.
   */
  void tasksCommitted(WriteState write, List<TaskReport> reports) {
    slotsOfBatch.clear();
    if (!write.spec.stores()) {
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
   * @param surveyed whether all surveys are done; until then, any batch may have rows on disk
   */
  void updateLedger(List<WaitingSlot> waiting, boolean surveyed) {
    long firstUndelivered = surveyed ? openBatch : NOTHING_DELIVERED;
    Map<String, SlotUse> inUse = new TreeMap<>(slotsOfBatch);
    for (WaitingSlot slot : waiting) {
      if (slot.isOwn()) {
        // A slot that is known only from a survey has batch -1, so no batch counts as delivered.
        firstUndelivered = Math.min(firstUndelivered, slot.batch());
        inUse.put(slot.place(), slot.use());
      } else if (findings.alarm().state() == Verdict.State.UNKNOWN) {
        // The ledger has not been read, so this slot may yet turn out to be an earlier run's.
        firstUndelivered = Math.min(firstUndelivered, NOTHING_DELIVERED);
      }
    }
    if (ledger == null) {
      return;
    }
    boolean changed =
        firstUndelivered != deliveredBefore || !slotsInUse.equals(Set.copyOf(inUse.values()));
    if (changed) {
      deliveredBefore = firstUndelivered;
      slotsInUse = Set.copyOf(inUse.values());
      ledger.deliveredBefore(firstUndelivered, List.copyOf(inUse.values()));
    }
  }
}
