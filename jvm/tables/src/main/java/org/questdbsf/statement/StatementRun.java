package org.questdbsf.statement;

import java.util.function.Consumer;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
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

/**
 * Runs one statement on the server that a write would choose. Until the statement is sent, it waits
 * for that server and fails over as a read does.
 */
public final class StatementRun {
  private final ReadServers servers;
  private final StatementText statement;
  private final boolean waitsForWal;
  private final Consumer<String> warnings;

  private StatementRun(
      ReadServers servers,
      StatementText statement,
      boolean waitsForWal,
      Consumer<String> warnings) {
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
   *     changed
   */
  public static StatementResult run(
      String sql,
      SenderConfig config,
      EngineContext context,
      boolean waitsForWal,
      Consumer<String> warnings) {
    StatementText statement = new StatementText(sql);
    ReadServers servers = ReadServers.of(config, null, () -> {}, context);
    return new StatementRun(servers, statement, waitsForWal, warnings).run();
  }

  private record Answer(Endpoint host, SqlResult result) {}

  private StatementResult run() {
    ServerTables primary = new ServerChoice(null, null).among(servers);
    Answer answer = primary.run((patient, host) -> send(host));
    for (String table : statement.loggedIn()) {
      awaitApplied(answer.host, table);
    }
    return StatementResult.of(answer.result);
  }

  /** {@link ServerTables#run} repeats this after a {@link SqlFailure}, but no other exception. */
  private Answer send(Endpoint host) throws SqlFailure, InterruptedException {
    ConnectSettings settings = servers.config().connectSettings();
    int millis = (int) Math.min(servers.silenceMillis(), Integer.MAX_VALUE);
    try {
      SqlOnce once =
          new SqlOnce(servers.sql(), host, settings, millis == 0 ? Integer.MAX_VALUE : millis);
      return new Answer(host, once.run(statement.sent()));
    } catch (SqlOnce.SentFailure e) {
      throw new StatementErrors(statement, host, text -> clean(text, host)).of(e.failure());
    }
  }

  private String clean(String text, Endpoint host) {
    try {
      return ResponseSanitizer.of(servers.config().credentials().resolve(host)).clean(text);
    } catch (ConnectFailure e) {
      return ""; // the secret is being replaced, so it cannot be looked for
    }
  }

  private void awaitApplied(Endpoint host, String table) {
    try {
      servers
          .only(host)
          .tables()
          .run(
              (sql, on) -> {
                new LoggedChange(sql, on).await(table, statement.isAlter());
                return null;
              });
    } catch (SfException e) {
      if (e.getCause() instanceof SqlFailure cause && cause.isDenied()) {
        return; // this user cannot see the WAL's progress
      }
      throw new SfException(
          e.code() == ErrorCode.TABLE_SUSPENDED ? e.code() : ErrorCode.ROWS_NOT_VISIBLE,
          "QuestDB accepted the statement, so do not run it again. Its effect is not confirmed: "
              + e.detail());
    }
  }
}
