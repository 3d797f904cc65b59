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
 * What only a run of a stream has: reads that wait, surveys of {@code sf_dir}, and a ledger. The
 * ledger gets a report's receipts before the batches that the report shows as delivered, so no
 * batch counts as delivered before the ledger has its transactions.
 */
final class StreamState {
  /** After an eviction, the ledger gets a receipt twice, which changes nothing. */
  private static final int MAX_SOURCES = 4096;

  /**
   * An evicted pair of {@code sf_dir} and {@code sender_id} is surveyed again at its next write.
   */
  private static final int MAX_SURVEYS = 16;

  /** Each report repeats its executor's latest receipts. */
  private record Source(ExecutorId executor, Endpoint host, long tableId) {}

  /** The search for the rows that earlier runs have left in one {@code sf_dir}. */
  private static final class Survey {
    Destination destination;
    @Nullable Collection<String> hosts; // of the executors, once a look has ended
    boolean done;
  }

  /** The reads that wait for their server now, by reader. */
  final Map<String, ReadWait> reads = new HashMap<>();

  /** Gets each verdict, and must not wait. */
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

  @Nullable private final LedgerInput ledger;
  private final Moment began;

  /** The time of each source's newest receipt, by the clock of its executor. */
  private final Map<Source, Long> newestReceipts = new LruMap<>(MAX_SOURCES);

  /** By {@link WriteSpec#slotFamily}. */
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

  void lookEnded(WriteSpec spec, Collection<String> hosts) {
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

  /** The destinations whose {@code sf_dir} has not yet been surveyed on each host. */
  List<Destination> unsurveyed(SlotTable slots) {
    for (Survey survey : surveys.values()) {
      if (!survey.done && survey.hosts != null) {
        Set<String> hosts = slots.surveyedHosts(survey.destination.group);
        survey.done = !hosts.isEmpty() && hosts.containsAll(survey.hosts);
      }
    }
    return surveys.values().stream()
        .filter(survey -> !survey.done)
        .map(survey -> survey.destination)
        .toList();
  }

  /** The newest destination of each {@code sf_dir} and {@code sender_id}. */
  List<Destination> onDisk() {
    return surveys.values().stream().map(survey -> survey.destination).toList();
  }

  /**
   * Makes a slot of another sender_id the stream's own, if the ledger says that an earlier run used
   * the slot and none of the stream's adopters will send the slot.
   */
  WaitingSlot claim(WaitingSlot slot) {
    boolean claimed =
        !slot.isOwn()
            && findings.earlierSlots().stream().anyMatch(slot.use()::isSameOrMoved)
            && onDisk().stream().noneMatch(to -> to.newest.spec.sends(slot.slot()));
    return claimed ? slot.asOwn() : slot;
  }

  /** Takes an executor's list of {@code sf_dir}. */
  void listed(WriteState write, Snapshot snapshot, SlotTable slots) {
    var seen = new SeenSlots(write.spec.options().get(SfOption.SF_DIR), snapshot);
    if (ledger != null) {
      ledger.looked(seen);
    }
    slots.removeVanished(
        write.destination.group,
        slot ->
            slot.sinceNanos() - began.nanos() < 0
                && seen.misses(slot.use(), began.instant().toEpochMilli()));
  }

  /** Takes a batch that Spark has committed, perhaps not for the first time. */
  void committed(BatchStart batch, BatchStart next) {
    if (ledger != null && batch.batch() > lastCommitted) {
      lastCommitted = batch.batch();
      ledger.began(batch);
      ledger.began(next);
    }
    openBatch = Math.max(openBatch, next.batch());
  }

  /** The next batch may use the same slots, so the ledger keeps them although they are empty. */
  void tasksCommitted(WriteState write, List<TaskReport> reports) {
    slotsOfBatch.clear();
    if (!write.spec.stores()) {
      return;
    }
    for (TaskReport report : reports) {
      String host = report.snapshot().executor().host();
      for (TaskReport.Part part : report.output().parts()) {
        slotsOfBatch.put(
            host + ":" + part.slot(), new SlotUse(host, report.snapshot().disk(), part.slot(), 0));
      }
    }
  }

  /** Gives the ledger the new receipts of this run, and tells the ledger of suspended tables. */
  void receipts(Snapshot snapshot, Moment now) {
    List<Receipt> oldestFirst = new ArrayList<>(snapshot.receipts());
    oldestFirst.sort((left, right) -> Long.signum(left.atNanos() - right.atNanos()));
    for (Receipt receipt : oldestFirst) {
      Source source = new Source(snapshot.executor(), receipt.host(), receipt.tableId());
      Long newest = newestReceipts.get(source);
      boolean isNew = newest == null || receipt.atNanos() - newest > 0;
      if (ledger != null && isNew) {
        newestReceipts.put(source, receipt.atNanos());
        // The report's way here only makes this time later, so the two clocks need not agree.
        long at =
            now.instant().toEpochMilli()
                - TimeUnit.NANOSECONDS.toMillis(snapshot.nanos() - receipt.atNanos());
        if (at >= began.instant().toEpochMilli()) {
          ledger.acknowledged(receipt, at);
        }
      }
    }
    if (ledger != null && snapshot.metrics().get(SfMetric.SUSPENDED_TABLES) > 0) {
      ledger.sawSuspendedTable();
    }
  }

  void reconnected() {
    if (ledger != null) {
      ledger.reconnected();
    }
  }

  /** Tells the ledger how far the stream is delivered. */
  void record(List<WaitingSlot> waiting, boolean surveyed) {
    // A batch of 0 or less, as a found slot has, keeps the ledger from advancing.
    long firstUndelivered = surveyed ? openBatch : 0;
    Map<String, SlotUse> inUse = new TreeMap<>(slotsOfBatch);
    for (WaitingSlot slot : waiting) {
      if (slot.isOwn()) {
        firstUndelivered = Math.min(firstUndelivered, slot.batch());
        inUse.put(slot.place(), slot.use());
      } else if (findings.alarm().state() == Verdict.State.UNKNOWN) {
        firstUndelivered = Math.min(firstUndelivered, 0); // the unread ledger may name this slot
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
