package org.questdbsf.statement;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ResponseSanitizer;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOnce;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.ServerChoice;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.OwnCommits;
import org.questdbsf.statement.PartitionChange.Listing;

/**
 * Runs one statement on the server that a write would choose. Until the statement is sent, it waits
 * for that server and fails over as a read does.
 */
public final class StatementRun {
  private static final long EXPLAIN_MILLIS = 10_000;

  private final ReadServers servers;
  private final StatementText statement;
  private final boolean waitsForWal;
  private final Consumer<Warning> warnings;

  private StatementRun(
      ReadServers servers,
      StatementText statement,
      boolean waitsForWal,
      Consumer<Warning> warnings) {
    this.servers = servers;
    this.statement = statement;
    this.waitsForWal = waitsForWal;
    this.warnings = warnings;
  }

  /** Runs a statement with the default of {@code wait_for_wal}, and discards its warnings. */
  public static StatementResult run(String sql, SenderConfig config, EngineContext context) {
    return run(sql, config, context, true, warning -> {});
  }

  /**
   * Runs a statement once. If it changes a WAL table, waits until the table shows the change.
   *
   * @param waitsForWal whether to wait for the statement's sources first
   * @param warnings takes each warning as it arises, also if the statement then fails
   * @throws SfException OUTCOME_UNKNOWN if the response is lost; TABLE_SUSPENDED or
   *     ROWS_NOT_VISIBLE if the change was accepted but does not show; another code if nothing was
   *     changed, or the message says what may have been
   */
  public static StatementResult run(
      String sql,
      SenderConfig config,
      EngineContext context,
      boolean waitsForWal,
      Consumer<Warning> warnings) {
    return run(new StatementText(sql), config, context, waitsForWal, warnings);
  }

  static StatementResult run(
      StatementText statement,
      SenderConfig config,
      EngineContext context,
      boolean waitsForWal,
      Consumer<Warning> warnings) {
    ReadServers servers = ReadServers.of(config, null, () -> {}, context);
    return new StatementRun(servers, statement, waitsForWal, warnings).run();
  }

  /** A response, and what was known of the statement's tables before it was sent. */
  private record Answer(
      Endpoint host, SqlResult result, List<LoggedChange> changes, Optional<Listing> partitions) {}

  private StatementResult run() {
    ServerTables primary = new ServerChoice(null, null).among(servers);
    StatementViews views = new StatementViews(statement, warnings);
    StatementSources sources = new StatementSources(statement, warnings);
    Answer answer =
        primary.run((patient, host) -> {
          if (waitsForWal) {
            sources.await(patient, host, views);
          }
          new StatementHazards(statement, patient, host, warnings).check();
          views.check(servers.sql(), host, servers.config().allowed());
          Answer sent = send(host);
          while (sources.mustRepeat(patient, host, sent.result)) {
            sources.await(patient, host, views);
            sent = send(host);
          }
          return sent;
        });
    boolean isApplied = true;
    for (LoggedChange change : answer.changes) {
      isApplied &= awaitApplied(answer, change);
    }
    ColumnRenames.record(statement, servers.only(answer.host).tables());
    views.after(servers.sql(), answer.host, waitsForWal);
    Optional<SfException> skipped = Optional.empty();
    Listing before = isApplied ? answer.partitions.orElse(null) : null;
    Listing after = before == null ? null : partitionsNow(answer.host).orElse(null);
    if (after != null) {
      PartitionChange change = PartitionChange.of(statement).orElseThrow();
      boolean isOutdated = answer.changes.stream().anyMatch(LoggedChange::isBehindBacklog);
      skipped = change.skipped(before, isOutdated, after);
    }
    if (skipped.isPresent()) {
      throw skipped.get();
    }
    return StatementResult.of(answer.result);
  }

  /** {@link ServerTables#run} repeats this after a {@link SqlFailure}, but no other exception. */
  private Answer send(Endpoint host) throws SqlFailure, InterruptedException {
    List<LoggedChange> changes = new ArrayList<>();
    for (String table : statement.loggedIn()) {
      changes.add(LoggedChange.before(statement, servers.sql(), host, table));
    }
    Optional<PartitionChange> change = PartitionChange.of(statement);
    Optional<Listing> partitions =
        change.isEmpty()
            ? Optional.empty()
            : change
                .get()
                .lookBefore(
                    servers.sql(), host, changes.stream().findFirst().flatMap(LoggedChange::entry));
    try {
      EngineContext context = servers.sql().context();
      long began = context.clock().nanoTime();
      SqlResult result = once(host, servers.silenceMillis()).run(statement.sent());
      statement.loggedIn().forEach(table -> OwnCommits.of(context).add(table, began));
      return new Answer(host, result, changes, partitions);
    } catch (SqlOnce.SentFailure e) {
      throw new StatementErrors(
              statement, host, text -> clean(text, host), failure -> isOfCompiler(failure, host))
          .of(e.failure());
    }
  }

  private SqlOnce once(Endpoint host, long limitMillis) {
    int millis = (int) Math.min(limitMillis, Integer.MAX_VALUE);
    ConnectSettings settings = servers.config().connectSettings();
    return new SqlOnce(servers.sql(), host, settings, millis == 0 ? Integer.MAX_VALUE : millis);
  }

  /** An error does not tell when it arose. EXPLAIN compiles a statement, and changes nothing. */
  private boolean isOfCompiler(SqlFailure failure, Endpoint host) {
    try {
      once(host, EXPLAIN_MILLIS).run("EXPLAIN " + statement.sent());
    } catch (SqlOnce.SentFailure e) {
      return e.failure() != null
          && Objects.equals(e.failure().serverMessage(), failure.serverMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (SqlFailure | SfException e) {
      return false;
    }
    return false;
  }

  private Optional<Listing> partitionsNow(Endpoint host) {
    try {
      return PartitionChange.of(statement).orElseThrow().look(servers.sql(), host);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  private String clean(String text, Endpoint host) {
    try {
      return ResponseSanitizer.of(servers.config().credentials().resolve(host)).clean(text);
    } catch (ConnectFailure e) {
      return ""; // the secret is being replaced, so it cannot be looked for
    }
  }

  /** Returns false if this user cannot see the WAL's progress. */
  private boolean awaitApplied(Answer answer, LoggedChange change) {
    Optional<SfException> failure;
    try {
      failure =
          servers
              .only(answer.host)
              .tables()
              .run((sql, on) ->
                  change.await(
                      sql,
                      answer.result.updated(),
                      servers.silenceMillis(),
                      text -> clean(text, on)));
    } catch (SfException e) {
      if (e.getCause() instanceof SqlFailure cause && cause.isDenied()) {
        return false;
      }
      throw new SfException(ErrorCode.ROWS_NOT_VISIBLE, LoggedChange.ACCEPTED + e.detail());
    }
    if (failure.isPresent()) {
      throw failure.get();
    }
    return true;
  }
}
