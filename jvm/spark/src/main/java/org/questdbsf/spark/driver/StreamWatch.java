package org.questdbsf.spark.driver;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.ui.QueryStatus;
import org.questdbsf.spark.ledger.LedgerFiles;
import org.questdbsf.spark.ledger.LedgerKeeper;
import org.questdbsf.spark.ledger.LedgerKeeper.Findings;
import org.questdbsf.spark.ledger.SeenSlots;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SlotLook;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;
import org.slf4j.Logger;

/**
 * What the driver knows of one run of a stream beyond the reports of its lanes: how it has ended,
 * whether a read holds it up, what its ledger has found, and whether {@code sf_dir} was looked at.
 * A stream with {@code foreachBatch} has one watch for all its writes. Thread-safe, and {@link
 * #verdict} takes no lock.
 */
final class StreamWatch {
  private static final Logger LOG = EscapingLogger.of(StreamWatch.class);
  private static final int MOST_PLACES = 16;
  private static final Verdict RESTARTED = Verdict.unknown("until the restarted stream writes");
  private static final Verdict NOT_LOOKED =
      Verdict.unknown("until the executors have looked at sf_dir");

  private final String id;
  private final UUID runId; // null if it is not known
  private final SparkContext context;
  private final QueryStatus status;
  private final Clock clock;
  private final long beganMillis;
  private final long beganNanos;
  private final Consumer<TaskReport> reports;
  private final StreamLedger ledger; // null if Spark does not tell where the checkpoint is
  private final Map<String, ReadWait> reads = new ConcurrentHashMap<>();
  private final Map<List<String>, SlotLookout> byPlace = new LinkedHashMap<>(16, 0.75f, true);
  private final List<SlotLookout> lookouts = new CopyOnWriteArrayList<>();
  private final Map<List<Endpoint>, Reconnects> servers = new ConcurrentHashMap<>();
  private volatile WriteRun newest;
  private volatile SfEvent end;
  private volatile Verdict failure;
  private volatile boolean restarted;
  private volatile Verdict shown;
  private volatile boolean batchRan;

  /**
   * Begins to watch, on the stream's thread.
   *
   * @param reports takes the reports of executors that have looked
   */
  StreamWatch(SparkSession session, WriteRun first, Clock clock, Consumer<TaskReport> reports) {
    this.id = first.shownAs();
    this.context = session.sparkContext();
    this.status = new QueryStatus(session, id);
    this.runId = first.stream() == null ? status.runId() : first.stream().sparkRunId();
    this.clock = clock;
    this.beganMillis = clock.epochMillis();
    this.beganNanos = clock.nanoTime();
    this.reports = reports;
    this.newest = first;
    this.ledger =
        status.query().flatMap(Streams::checkpoint).map(path -> ledger(session, path)).orElse(null);
  }

  private StreamLedger ledger(SparkSession session, String checkpoint) {
    try {
      LedgerFiles files = new LedgerFiles(checkpoint, Sessions.hadoop(session));
      Consumer<String> warnings = text -> newest.ledger().announcer().as(id).warn(text);
      return new StreamLedger(
          new LedgerKeeper(id, files, clock, warnings, () -> newest.ledger().showHealth()), clock);
    } catch (IOException | RuntimeException e) {
      LOG.warn("Query {} keeps no ledger, because its checkpoint cannot be opened.", id, e);
      return null;
    }
  }

  /** Reads the ledger, once the earlier watches that have its files have let go of them. */
  void open(List<StreamWatch> earlier) {
    if (ledger != null) {
      CompletableFuture<?>[] closing =
          earlier.stream()
              .flatMap(other -> other.keeper().stream())
              .filter(ledger.keeper()::sharesFilesWith)
              .map(LedgerKeeper::close)
              .toArray(CompletableFuture[]::new);
      StreamingQueryProgress[] past =
          status.query().map(StreamingQuery::recentProgress).orElse(new StreamingQueryProgress[0]);
      // A foreachBatch may have skipped its first batches. They are no sign of a missing ledger.
      boolean isNew = past.length > 0 && past[0].batchId() == 0;
      ledger.keeper().open(CompletableFuture.allOf(closing), BatchJob.microBatch(context), isNew);
    }
  }

  String id() {
    return id;
  }

  /** Whether this is that run of the stream, as far as both are known. */
  boolean isOf(String streamId, UUID run) {
    return id.equals(streamId) && (runId == null || run == null || runId.equals(run));
  }

  /** Rows that were committed before this time of the clock are those of earlier runs. */
  long beganNanos() {
    return beganNanos;
  }

  QueryStatus status() {
    return status;
  }

  /** The run that wrote last. */
  WriteRun newest() {
    return newest;
  }

  Optional<LedgerKeeper> keeper() {
    return Optional.ofNullable(ledger).map(StreamLedger::keeper);
  }

  Findings findings() {
    return keeper().map(LedgerKeeper::findings).orElse(Findings.NONE);
  }

  /** Adds a run of the sink, or a write of {@code foreachBatch}. Call it on the stream's thread. */
  void add(WriteRun run) throws InterruptedException {
    newest = run;
    if (ledger != null && run.settings().staged() == null) {
      ConnectSettings settings = run.settings().config().connectSettings();
      ledger.keeper().writesTo(settings, run.stream() != null);
      if (!servers.containsKey(settings.endpoints()) && servers.size() < MOST_PLACES) {
        Reconnects reconnects = new Reconnects(settings);
        servers.put(settings.endpoints(), reconnects);
        reconnects.watch.add(reconnects);
      }
    }
    Optional<String> sfDir = run.options().text(SfOption.SF_DIR);
    if (sfDir.isPresent()) {
      lookoutOf(List.of(sfDir.get(), run.settings().senderId())).lookFor(run);
    }
  }

  private synchronized SlotLookout lookoutOf(List<String> place) {
    if (!byPlace.containsKey(place)) {
      String group = runId == null ? null : runId.toString();
      byPlace.put(place, new SlotLookout(context, clock, group, this::looked));
      lookouts.add(byPlace.get(place));
    }
    if (byPlace.size() > MOST_PLACES) {
      SlotLookout oldest = byPlace.remove(byPlace.keySet().iterator().next());
      oldest.close();
      lookouts.remove(oldest);
    }
    return byPlace.get(place);
  }

  void looked(WriteRun run, SlotLook look) {
    reports.accept(look.report());
    if (look.createdMillis() != null) {
      SeenSlots seen = new SeenSlots(run.options().get(SfOption.SF_DIR), look);
      keeper().ifPresent(keeper -> keeper.looked(seen.sfDir(), look));
      // An earlier run of this driver has handed its backlog on. The alarm stands for those rows.
      run.ledger().backlog().forgetVanished(slot -> seen.misses(slot, beganMillis), beganNanos);
    }
  }

  /** Whether the rows that earlier runs have left on the executors' disks are known. */
  boolean hasLooked() {
    return lookouts.stream().allMatch(SlotLookout::hasLooked);
  }

  /** See {@link SlotLookout#lookSoon}. */
  void lookSoon() {
    lookouts.forEach(SlotLookout::lookSoon);
  }

  /** Call it on the stream's thread, before the tasks of a write. */
  void batchBegins(WriteRun run, long batch) {
    batchRan = true;
    reads.clear();
    if (ledger != null && batch != Backlog.NO_BATCH) {
      takeProgress();
      ledger.batchBegins(batch);
      ledger.after(run, hasLooked());
    }
  }

  /** Merges reports into a run of the stream, and keeps the ledger in step. */
  void merge(WriteRun run, List<TaskReport> some, boolean ofTasks, Runnable merge) {
    boolean kept = ledger != null && run.settings().staged() == null;
    if (kept && ofTasks) {
      ledger.tasksCommit();
    }
    if (kept) {
      some.forEach(report -> ledger.before(report, run.options().commitOn().onDisk()));
    }
    merge.run();
    if (kept) {
      ledger.after(run, hasLooked());
    }
    if (ofTasks) {
      lookouts.forEach(SlotLookout::tasksReported);
    }
  }

  private void takeProgress() {
    status.query().map(StreamingQuery::lastProgress).ifPresent(this::progress);
  }

  /** Takes a progress report of the stream, perhaps not for the first time. */
  void progress(StreamingQueryProgress progress) {
    if (ledger != null && ledger.progress(progress)) {
      ledger.after(newest, hasLooked());
    }
  }

  /** Call it on the stream's thread, when a trigger ends. Returns whether that was the last. */
  boolean triggerEnds() {
    final boolean ran = batchRan;
    batchRan = false;
    shown = null; // a new report follows
    reads.clear(); // an executor may have died while its read waited
    takeProgress();
    return status
        .query()
        .filter(query -> ran ? Streams.runsOnce(query) : Streams.endsByItself(query))
        .isPresent();
  }

  void readWaits(ReadWait read) {
    if (read.health().isOk()) {
      reads.remove(read.reader());
    } else {
      reads.merge(read.reader(), read, ReadWait::continuedBy);
    }
    newest.ledger().showHealth();
  }

  /** Takes Spark's announcement of the end. */
  SfEvent ended(String trace) {
    takeProgress();
    String cause = trace.isEmpty() ? "stopped" : FailureCause.of(trace);
    if (!trace.isEmpty() && failure() == null) {
      failure = Advice.failed(clock.now(), cause, true);
    }
    SfEvent.Kind kind = trace.isEmpty() ? SfEvent.Kind.ENDED : SfEvent.Kind.FAILED;
    end = new SfEvent(kind, clock.now(), id, null, null, cause, null, null);
    close();
    keeper().ifPresent(LedgerKeeper::end);
    if (failure != null) {
      newest.ledger().announcer().verdict(failure);
    }
    newest.ledger().showHealth();
    return end;
  }

  void close() {
    reads.clear();
    lookouts.forEach(SlotLookout::close);
    servers.values().forEach(reconnects -> reconnects.watch.remove(reconnects));
  }

  void restarted() {
    restarted = true;
  }

  /** Null until Spark has announced it. */
  SfEvent end() {
    return end;
  }

  boolean runs() {
    return end == null && !status.stopped();
  }

  /** Whether the stream runs, and so has each executor adopt this slot. Takes no lock. */
  boolean sends(Path slot) {
    WriteRun run = newest;
    return runs()
        && !run.options().is(SfOption.DRAIN_ORPHANS, "off")
        && run.options()
            .text(SfOption.SF_DIR)
            .filter(dir -> Path.of(dir).normalize().equals(slot.normalize().getParent()))
            .isPresent()
        && SlotInfo.isOf(slot.getFileName().toString(), run.settings().senderId());
  }

  private Verdict failure() {
    if (failure == null && end == null) {
      status
          .query()
          .flatMap(QueryStatus::deathOf)
          .ifPresent(
              death -> failure = Advice.failed(death.at(), FailureCause.of(death.trace()), true));
    }
    return failure;
  }

  /** What this adds to the verdict on one of its writes. */
  Verdict verdict(WriteRun run) {
    Findings found = findings();
    if (restarted || status.isRestarted()) {
      return RESTARTED;
    } else if (failure() != null) {
      return failure;
    }
    Verdict verdict = found.alarm();
    for (ReadWait read : reads.values()) {
      verdict = verdict.or(Advice.of(read));
    }
    if (!found.suspended().isEmpty()) {
      verdict = verdict.or(Advice.suspended(found.suspendedSince(), found.suspended()));
    }
    if (run.stream() != null && (!hasLooked() || !found.unfound().isEmpty())) {
      verdict = verdict.or(NOT_LOOKED);
    }
    boolean isBlank = !run.hasBegun() && !found.audited() && !run.ledger().hasTriedServer();
    return isBlank ? verdict.or(Verdict.NO_ROWS_YET) : verdict;
  }

  /** Puts a verdict into the last progress report, where Spark Connect can see it. */
  void show(Verdict verdict) {
    if (!verdict.equals(shown)) {
      shown = verdict;
      status.showInLastProgress(verdict.asMetrics());
    }
  }

  /** Notices that a server has been away, even while the stream has no rows and no connection. */
  private final class Reconnects implements ServerWatch.Stream {
    final ServerWatch watch;
    private final ConnectSettings settings;
    private volatile boolean wasAway;

    Reconnects(ConnectSettings settings) {
      this.settings = settings;
      this.watch = ServerWatch.of(settings);
    }

    @Override
    public ServerProbe probe() {
      return new ServerProbe(settings);
    }

    @Override
    public boolean needsWatch() {
      return !findings().tables().isEmpty();
    }

    @Override
    public boolean ended() {
      return status.stopped() || context.isStopped();
    }

    @Override
    public void lost() {
      wasAway = true;
    }

    @Override
    public void attempted(ServerProbe.Unreachable unreachable) {
      if (unreachable == null && wasAway) {
        ledger.keeper().reconnected();
      }
      wasAway = unreachable != null;
    }
  }
}
