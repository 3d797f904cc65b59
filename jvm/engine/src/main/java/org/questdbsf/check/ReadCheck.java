package org.questdbsf.check;

import java.util.ArrayList;
import java.util.List;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * Tries what the connector reads from one server: the read connection, each {@link ServerFunction},
 * and the lookup that combines several. It changes nothing. A failure is only a warning, because
 * rows may still reach their table.
 */
final class ReadCheck {
  private static final String UPGRADE =
      "see the server's log; a newer QuestDB may need a newer questdb-sf";

  /** The table on which functions are tried. */
  private record Sample(String name, long id) {}

  /** A server that says that this table does not exist has at least the function. */
  private static final Sample NO_TABLE = new Sample("questdb_sf_check_has_no_table", 0);

  private final SqlOverHttp sql;
  private final Endpoint host;
  private final CheckReport report;
  private final String about;

  ReadCheck(SqlOverHttp sql, Endpoint host, CheckReport report) {
    this.sql = sql;
    this.host = host;
    this.report = report;
    this.about = "server " + host;
  }

  /** Uses this table if it has a log, and otherwise any that has one. The name may be empty. */
  void run(String table) throws InterruptedException {
    connection();
    Sample sample = sample(table);
    if (functions(sample)) {
      lookup(sample);
    }
  }

  private void connection() throws InterruptedException {
    String problem;
    try {
      if (sql.queryAsRead(host, "SELECT x FROM long_sequence(1)").equals(List.of(List.of(1L)))) {
        report.ok(about, "answers a query on the read connection");
        return;
      }
      problem = "a query gave a wrong result";
    } catch (SqlFailure e) {
      problem = e.getMessage();
    }
    report.warning(
        about,
        "the read connection fails: " + problem + ". Reads and long statements need it",
        "let this user, and any proxy, open a WebSocket to /read/v1");
  }

  private Sample sample(String wanted) throws InterruptedException {
    String query =
        "SELECT table_name, id, lower(table_name) = lower(%s) wanted FROM tables() WHERE walEnabled"
            + " AND table_type = 'T' ORDER BY wanted DESC, id LIMIT 1";
    try {
      for (List<Object> row : sql.query(host, query.formatted(Sql.literal(wanted))).rows()) {
        if (row.size() > 1 && row.get(0) instanceof String name && row.get(1) instanceof Long id) {
          return new Sample(name, id);
        }
      }
      return NO_TABLE;
    } catch (SqlFailure e) {
      return NO_TABLE; // the try of tables() reports the failure
    }
  }

  /** Returns whether none has failed. */
  private boolean functions(Sample sample) throws InterruptedException {
    List<String> answered = new ArrayList<>();
    List<String> withoutTable = new ArrayList<>();
    boolean sound = true;
    for (ServerFunction function : ServerFunction.values()) {
      try {
        sql.query(host, function.statement.formatted(Sql.literal(sample.name), sample.id));
        answered.add(function.title);
      } catch (SqlFailure e) {
        if (function.needsTable() && e.isTableMissing()) {
          withoutTable.add(function.title);
        } else if (function == ServerFunction.LIVE_VIEWS && e.isUnknownFunction()) {
          report.ok(about, "has no live views");
        } else {
          sound = false;
          warn(function, sample, e);
        }
        if (e.isUnanswered()) { // each further one could take the whole timeout
          report.warning(about, "no further function was tried", "run the check again");
          break;
        }
      }
    }
    if (!answered.isEmpty()) {
      report.ok(about, "answers " + String.join(", ", answered));
    }
    if (!withoutTable.isEmpty()) {
      report.ok(
          about,
          "knows %s, but shows no WAL table to try them on"
              .formatted(String.join(", ", withoutTable)));
    }
    return sound;
  }

  private void warn(ServerFunction function, Sample sample, SqlFailure failure) {
    boolean onTable = function.needsTable() && !sample.equals(NO_TABLE);
    String subject = onTable ? function.title + " on table " + sample.name : function.title;
    report.warning(
        about,
        "%s fails: %s. %s".formatted(subject, failure.describe(), function.purpose),
        failure.isDenied()
            ? "let this user run it; `questdb-sf manual deployment` lists the grants"
            : UPGRADE);
  }

  /** A server may answer each function alone, and refuse the union or subquery that has it. */
  private void lookup(Sample sample) throws InterruptedException {
    long now = sql.context().clock().nanoTime();
    try {
      TableCache.of(sql, host).state(sample.name, TableCache.Purpose.WRITE, now, now).orThrow();
      report.ok(about, "answers the lookup that each write makes");
    } catch (SqlFailure | RuntimeException e) { // the latter for an answer in an unknown form
      report.warning(about, "the lookup that each write makes fails: " + e.getMessage(), UPGRADE);
    }
  }
}
