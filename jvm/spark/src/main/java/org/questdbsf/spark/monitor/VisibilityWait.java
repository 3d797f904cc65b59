package org.questdbsf.spark.monitor;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkEnv;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.WalGoal;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalWait;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.losses.LedgerFiles;
import org.questdbsf.spark.losses.StreamChecks;
import org.questdbsf.spark.monitor.state.Advice;
import org.questdbsf.spark.monitor.state.Caller;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.QueryTable;
import org.questdbsf.spark.monitor.state.Visibility;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.monitor.state.WrittenTables;
import org.questdbsf.spark.monitor.watch.LogPositions;
import org.questdbsf.spark.monitor.watch.ViewsWait;
import org.questdbsf.spark.report.Amounts;
import org.questdbsf.spark.report.QueryLabel;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.Verdict;
import org.slf4j.Logger;

/**
 * One call of {@code SfDelivery}. Rows are visible when they have left the backlog, the server has
 * applied what its logs held then, and a stream's ledger finds nothing lost. {@link ViewsWait} then
 * waits for the materialized views. Blocking.
 */
public final class VisibilityWait {
  private static final Logger LOG = EscapingLogger.of(VisibilityWait.class);
  private static final long ASK_MILLIS = 1000;
  private static final long MIN_ANSWER_MILLIS = 2000;

  private final QueryRegistry registry;
  private final Clock clock;
  private final long timeoutMillis;
  private final Wait wait;
  private final ViewsWait views;
  private final Map<RunId, Thread> looks = new HashMap<>();

  private boolean impatient;
  private String subject;
  private Consumer<Warning> warnings;
  private Supplier<List<QueryState>> queries = List::of;

  VisibilityWait(QueryRegistry registry, Duration timeout) {
    this(registry, timeout, /* needsViews= */ false);
  }

  public VisibilityWait(QueryRegistry registry, Duration timeout, boolean needsViews) {
    this(registry, timeout, needsViews, List.of());
  }

  private VisibilityWait(
      QueryRegistry registry, Duration timeout, boolean needsViews, List<String> viewNames) {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "await_visible: the timeout must be above 0, but is " + timeout + ".");
    }
    this.registry = registry;
    this.clock = registry.clock();
    this.timeoutMillis = Math.max(1, timeout.toMillis());
    this.wait = Wait.doubling(clock, 10, 250).atMost(timeoutMillis);
    this.views = new ViewsWait(wait, needsViews, viewNames, warning -> warnings.accept(warning));
  }

  /** Takes the arguments of {@link #problem(String, String, long, String)}. */
  private static VisibilityWait of(long millis, String views) {
    List<String> names =
        views.isEmpty() || views.equals("*") ? List.of() : List.of(views.split(",", -1));
    return new VisibilityWait(
        QueryRegistry.shared(), Duration.ofMillis(millis), !views.isEmpty(), names);
  }

  /**
   * For Python, which through Spark Connect has only texts to give and take.
   *
   * @param stream the stream's id, or no text for batch writes
   * @param table no text for all
   * @param views the names of the required views, with commas between them, or * for all
   * @return the error's message, or no text if the rows are visible
   */
  public static String problem(String stream, String table, long millis, String views)
      throws InterruptedException {
    if (!"driver".equals(SparkEnv.get().executorId())) {
      return ErrorCode.SPARK_UNSUPPORTED
          + ": await_visible has run on an executor. Call it in the process of the driver.";
    }
    try {
      VisibilityWait wait = of(millis, views);
      if (stream.isEmpty()) {
        wait.forBatches(SparkSession.active(), table.isEmpty() ? null : table);
      } else {
        wait.forStream(stream, Streams.find(SparkSession.active(), stream));
      }
      return "";
    } catch (SfException e) {
      return e.getMessage();
    }
  }

  /**
   * As {@link #problem(String, String, long, String)}, for a stream of which Python has a handle.
   */
  public static String problemOfStream(StreamingQuery query, long millis, String views)
      throws InterruptedException {
    try {
      of(millis, views).forStream(query.id().toString(), Optional.of(query));
      return "";
    } catch (SfException e) {
      return e.getMessage();
    }
  }

  /** Waits a while for the batch writes to a table, but not for a server that is out of reach. */
  public static void whileHealthy(String table) throws InterruptedException {
    VisibilityWait wait = new VisibilityWait(QueryRegistry.shared(), Duration.ofMinutes(1));
    wait.impatient = true;
    try {
      wait.forBatches(SparkSession.active(), table);
    } catch (SfException e) {
      LOG.info("The write has committed, but {}", e.detail());
    }
  }

  /** Takes the query if the caller has a handle. */
  public void forStream(String id, Optional<StreamingQuery> query) throws InterruptedException {
    warnings = registry.warningsOf(id);
    subject =
        "stream "
            + query
                .map(stream -> QueryLabel.of(stream.name(), id))
                .orElseGet(() -> registry.loop.ask(state -> state.queries().label(id)));
    queries = () -> registry.loop.ask(state -> state.queries().find(id)).stream().toList();
    while (query.filter(Streams::isBusy).isPresent()) {
      pause("the stream has not finished");
    }
    Verdict failure = query.map(registry::fatalVerdict).orElse(Verdict.OK);
    if (failure.needsAttention()) {
      throw error(failure, null);
    }
    if (queries.get().isEmpty()) {
      query.map(StreamingQuery::lastProgress).ifPresent(VisibilityWait::requireSink);
      if (query.isPresent()) {
        refuseIfInDoubt(query.get());
      }
      awaitWritesDuring(
          id, query.map(StreamingQuery::sparkSession).orElseGet(SparkSession::active));
      return;
    }
    settle(id, false); // an alarm's file may have been deleted just now
    while (checks(id).filter(StreamChecks::isUnread).isPresent()) {
      pause("its ledger has not been read");
      settle(id, false);
    }
    registry.watchOf(id, null).ifPresent(StreamWatch::takeProgress);
    awaitWrites();
    long cut = registry.loop.ask(state -> clock.nanoTime());
    awaitAcknowledged(cut);
    List<WrittenTables.OnServer> written = awaitApplied(List.of());
    for (String why = settle(id, true); why != null; why = settle(id, true)) {
      pause("the ledger cannot be checked: " + why);
    }
    awaitAcknowledged(cut); // with the findings of the audit
    awaitViews(written, /* caller= */ null);
  }

  /**
   * A frame that another thread builds anew has no trace of its stream. If no write is known to be
   * a stream's own, the caller's batch writes during its micro-batches are taken for the stream's.
   */
  private void awaitWritesDuring(String streamId, SparkSession session)
      throws InterruptedException {
    Caller caller = registry.callers.current(session);
    List<QueryState> writes =
        registry.loop.ask(state -> state.queries().unconfirmedDuring(streamId, caller));
    queries = () -> writes;
    awaitWrites();
    awaitAcknowledged(clock.nanoTime());
    awaitViews(awaitApplied(List.of()), /* caller= */ null);
  }

  /** Takes a table's name, or none for all tables. */
  public void forBatches(SparkSession session, @Nullable String table) throws InterruptedException {
    Caller caller = registry.callers.current(session);
    QueryTable.Unconfirmed writes =
        registry.loop.ask(state -> state.queries().unconfirmed(caller, table));
    if (table != null && !writes.isKnown()) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "await_visible: no recent batch write of this %s went to table '%s'. Correct the name, or pass a stream's query."
              .formatted(caller.equals(Caller.APPLICATION) ? "application" : "session", table));
    }
    queries = writes::queries;
    subject =
        writes.queries().size() == 1
            ? "the batch write to " + snapshots().get(0).target()
            : "the batch writes";
    awaitWrites();
    awaitAcknowledged(clock.nanoTime());
    Set<WrittenTables.OnServer> written = new LinkedHashSet<>(awaitApplied(writes.evicted()));
    if (!impatient) {
      warnings = unlessAllIgnore(registry.warningsOf("await_visible"));
      written.addAll(views.leftBehind(caller, table));
      awaitViews(written, caller);
    }
    registry.loop.post(state -> state.queries().confirmed(writes));
  }

  /** Leaves out the warnings that each of the awaited writes ignores. */
  private Consumer<Warning> unlessAllIgnore(Consumer<Warning> next) {
    List<WriteSpec> writes = registry.reporters(queries.get());
    return warning -> {
      if (writes.isEmpty()
          || !writes.stream()
              .allMatch(write -> write.options().ignoredWarnings().hides(warning.code()))) {
        next.accept(warning);
      }
    };
  }

  private void awaitWrites() throws InterruptedException {
    while (snapshots().stream().anyMatch(query -> query.visibility().writing())) {
      pause("a write has not finished");
    }
  }

  private List<QuerySnapshot> snapshots() {
    return registry.snapshots(queries.get());
  }

  private Verdict verdict() {
    List<QuerySnapshot> now = snapshots();
    return now.isEmpty() ? Verdict.NO_ROWS_YET : Visibility.worst(now, Visibility::verdict);
  }

  private void awaitAcknowledged(long cut) throws InterruptedException {
    Wait nextLook = Wait.every(clock, 0).atMost(ASK_MILLIS);
    while (true) {
      if (looks.isEmpty() || nextLook.isOver()) {
        nextLook.extend();
        registry.reporters(queries.get()).stream()
            .filter(WriteSpec::hasSlots)
            .forEach(this::lookSoon);
      }
      List<QueryState> awaited = queries.get();
      List<QuerySnapshot> now = registry.snapshots(awaited);
      Verdict failure =
          Visibility.worst(now, impatient ? Visibility::verdict : rows -> rows.failure(cut));
      if (failure.state() == Verdict.State.DROPPING && !impatient) {
        throw error(failure, raiseDrops(awaited, now, cut));
      } else if (failure.needsAttention()) {
        throw error(failure, null);
      }
      Optional<String> obstacle =
          now.stream().flatMap(query -> query.visibility().obstacle(cut).stream()).findFirst();
      if (obstacle.isEmpty()) {
        return;
      }
      pause(obstacle.get());
    }
  }

  /** Records whose dropped rows the error is about, and names their tables if there are several. */
  @Nullable
  private String raiseDrops(List<QueryState> awaited, List<QuerySnapshot> now, long cut) {
    Set<String> tables = new TreeSet<>();
    for (int i = 0; i < awaited.size(); i++) {
      QueryState query = awaited.get(i);
      if (now.get(i).visibility().failure(cut).state() == Verdict.State.DROPPING) {
        tables.add(now.get(i).target());
        registry.loop.post(state -> state.queries().dropsWereRaised(query));
      }
    }
    return tables.size() == 1 ? null : "most rows for " + tables + " were dropped";
  }

  /** The job of a look may wait for a core, so the look runs beside this wait. */
  private void lookSoon(WriteSpec write) {
    if (!looks.containsKey(write.run()) || !looks.get(write.run()).isAlive()) {
      looks.put(
          write.run(),
          Threads.detached(
              "questdb-sf-lookout",
              () ->
                  SlotLookout.look(registry, write, e -> LOG.debug("No executor could look.", e))));
      looks.get(write.run()).start();
    }
  }

  private static void requireSink(StreamingQueryProgress progress) {
    String sink = progress.sink().description();
    if (!progress.sink().metrics().containsKey("commit_on") && !sink.startsWith("ForeachBatch")) {
      throw new SfException(
          ErrorCode.SPARK_UNSUPPORTED,
          "await_visible: query %s writes to %s, and not with questdb-sf."
              .formatted(QueryLabel.of(progress.name(), progress.id()), sink));
    }
  }

  /** A {@code foreachBatch} that has not written in this run has told the sink no server. */
  private void refuseIfInDoubt(StreamingQuery query) throws InterruptedException {
    Optional<String> checkpoint = Streams.checkpoint(query);
    Optional<String> doubt = Optional.empty();
    while (checkpoint.isPresent()) {
      try {
        Configuration hadoop = Sessions.hadoop(query.sparkSession());
        doubt = new LedgerFiles(checkpoint.get(), hadoop).doubt(query.id().toString());
        break;
      } catch (IOException e) {
        pause("its ledger cannot be read: " + DeadLetterDir.shown(e));
      }
    }
    if (doubt.isPresent()) {
      throw new SfException(
          ErrorCode.ROWS_NOT_VISIBLE,
          "the rows of %s are not known to be visible: %s".formatted(subject, doubt.get()));
    }
  }

  private SqlOverHttp sql(WrittenTables.OnServer server) {
    return new SqlOverHttp(server.login())
        .within(Math.max(MIN_ANSWER_MILLIS, Math.min(wait.millisLeft(), Integer.MAX_VALUE)));
  }

  /** Returns the tables that it has waited for. */
  private List<WrittenTables.OnServer> awaitApplied(List<WrittenTables.OnServer> evicted)
      throws InterruptedException {
    List<QueryState> known = queries.get();
    List<WrittenTables.OnServer> all =
        registry.loop.ask(state -> state.queries().tables(known, evicted));
    LogPositions logs = new LogPositions(all, this::sql, clock);
    for (var server : all) {
      for (Endpoint host : hostsOf(server)) {
        awaitApplied(server, host, logs);
      }
    }
    return all;
  }

  private Collection<Endpoint> hostsOf(WrittenTables.OnServer server) {
    return server.hosts().isEmpty()
        ? sql(server).server().byHealth(server.login().endpoints()).subList(0, 1)
        : server.hosts();
  }

  /** Takes the caller of batch writes, and none for a stream. */
  private void awaitViews(Collection<WrittenTables.OnServer> written, @Nullable Caller caller)
      throws InterruptedException {
    for (var server : written) {
      List<String> behind = new ArrayList<>();
      for (Endpoint host : hostsOf(server)) {
        views.await(() -> sql(server), host, server).ifPresent(behind::add);
      }
      if (caller != null) {
        // A wait for some views does not confirm the others.
        ViewsWait.remember(server, caller, !behind.isEmpty() || !views.names().isEmpty());
      }
      if (views.isRequired() && !behind.isEmpty()) {
        throw new SfException(
            ErrorCode.ROWS_NOT_VISIBLE,
            "the rows of %s are visible in their tables, but not known to be in all materialized views. %s"
                .formatted(subject, String.join("\n", behind)));
      }
    }
  }

  /** Waits for what the logs hold at the first look, so that a live feed does not prolong it. */
  private void awaitApplied(WrittenTables.OnServer server, Endpoint host, LogPositions logs)
      throws InterruptedException {
    Map<String, WalGoal> goals = new HashMap<>();
    Lagging last =
        WalWait.within(wait).poll(() -> lagging(server, host, logs, goals), this::isFinal);
    if (last.failure() != null) {
      throw unanswered(last.failure(), server, host);
    } else if (!last.tables().isEmpty()) {
      throw timedOut(
          "QuestDB has acknowledged them, and is still applying the log of " + last.tables());
    }
  }

  /** The tables that are behind their goals at one look, or why the server did not tell. */
  private record Lagging(Set<String> tables, @Nullable SqlFailure failure) {}

  private Lagging lagging(
      WrittenTables.OnServer server, Endpoint host, LogPositions logs, Map<String, WalGoal> goals)
      throws InterruptedException {
    Set<String> behind = new TreeSet<>();
    try {
      for (WalMetadata.Status log : logs.of(server, host)) {
        String name = log.table();
        if (server.covers(name)) {
          if (log.suspended()) { // even if it has reached its goal
            throw error(Advice.suspended(clock.now(), List.of(name)), null);
          }
          if (!goals.computeIfAbsent(name, unused -> WalGoal.endOfWal()).check(log).isCaughtUp()) {
            behind.add(name);
          }
        }
      }
      return new Lagging(behind, null);
    } catch (SqlFailure e) {
      return new Lagging(Set.of(), e);
    }
  }

  private boolean isFinal(Lagging now) {
    return now.failure() == null ? now.tables().isEmpty() : impatient || neverHadSql(now.failure());
  }

  private static boolean neverHadSql(SqlFailure failure) {
    return failure.isNoSql() && !failure.isWithdrawn();
  }

  /** The error for a failed question that is not repeated. */
  private SfException unanswered(SqlFailure failure, WrittenTables.OnServer server, Endpoint host) {
    String why = host + " does not say whether it shows them: " + failure.describe();
    if (impatient) {
      return error(verdict(), why);
    }
    if (failure.isNoSql()) {
      List<QueryState> awaited = queries.get();
      registry.loop.post(state -> state.queries().refusalWasRaised(awaited, server.login()));
    }
    return neverHadSql(failure) ? error(verdict(), why) : timedOut(why);
  }

  /** The checks of the newest run. A restart during the wait stops the earlier ones. */
  private Optional<StreamChecks> checks(String id) {
    return registry.watchOf(id, null).flatMap(StreamWatch::checks);
  }

  /** See {@link StreamChecks#settle}. A stream without a ledger has had its warning. */
  @Nullable
  private String settle(String id, boolean audits) throws InterruptedException {
    StreamChecks checks = checks(id).orElse(null);
    if (checks == null) {
      return null;
    }
    checks.lendThread();
    try {
      long millis = Math.max(MIN_ANSWER_MILLIS, wait.millisLeft());
      return checks.settle(audits).get(millis, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return "no answer";
    }
  }

  private void pause(String why) throws InterruptedException {
    if (wait.isOver()) {
      throw timedOut(why);
    }
    wait.pause();
  }

  private SfException timedOut(String why) {
    return error(verdict(), "after " + Amounts.seconds(timeoutMillis) + ", " + why);
  }

  private SfException error(Verdict now, @Nullable String why) {
    return new SfException(
        ErrorCode.ROWS_NOT_VISIBLE,
        "the rows of %s are not known to be visible%s. Its health is %s%s"
            .formatted(
                subject,
                why == null ? "" : ": " + why,
                now.health().endsWith(".") ? now.health() : now.health() + ".",
                now.advice() == null ? "" : " " + now.advice()));
  }
}
