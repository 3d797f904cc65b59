package org.questdbsf.overwrite;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.overwrite.StagingTables.statement;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalProgress;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * The SQL of a staged write, on its one host. Blocking and interruptible.
 *
 * @param timeoutMillis how long the server may apply nothing, or not answer; 0 for no limit
 */
record Statements(SqlOverHttp sql, Endpoint host, long timeoutMillis) {
  /** How long a swap or a cleanup waits for the server. After that, the next write recovers. */
  private static final long BRIEF_MILLIS = 10_000;

  /** How long the answer to a statement that reads or copies rows may take. */
  private static final int SLOW_MILLIS = 1_800_000;

  private static final int ATTEMPTS = 5;

  static final long POLL_MILLIS = 250;

  Statements briefly() {
    return new Statements(
        sql.with(
            Retry.within(timeoutMillis > 0 ? Math.min(timeoutMillis, BRIEF_MILLIS) : BRIEF_MILLIS)),
        host,
        timeoutMillis);
  }

  List<List<Object>> rows(String query) throws SqlFailure, InterruptedException {
    return sql.query(host, query).rows();
  }

  /** Runs a statement that reads or changes rows. A change is never repeated. */
  List<List<Object>> slow(String statement) throws SqlFailure, InterruptedException {
    return sql.answeredWithin(SLOW_MILLIS).queryAside(host, statement).rows();
  }

  /** Runs a change that may run twice, again if its answer is lost. */
  void repeatable(String statement) throws SqlFailure, InterruptedException {
    until(
        () -> {
          rows("SELECT 1"); // waits, because behind a proxy a restart looks like many lost answers
          return false;
        },
        statement);
  }

  /** Runs a change. If its answer is lost, it runs again unless it has had its effect. */
  void until(SqlOverHttp.Statements<Boolean> done, String statement)
      throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        rows(statement);
        return;
      } catch (SqlFailure e) {
        if (!e.mayHaveRun() || attempt == ATTEMPTS) {
          throw e;
        }
        if (done.run()) {
          return;
        }
      }
    }
  }

  /** Creates a table under a name that nobody else uses. */
  void create(String table, String statement) throws SqlFailure, InterruptedException {
    until(() -> find(table).isPresent(), statement);
  }

  void drop(String table) throws SqlFailure, InterruptedException {
    repeatable(statement("DROP TABLE IF EXISTS %s", table));
  }

  /** Drops a table with its recorded types, and says whether it existed. */
  boolean discard(String table) throws SqlFailure, InterruptedException {
    Optional<TableDescription> found = find(table);
    if (found.isPresent()) {
      drop(table);
      if (found.get().besideRecord()) {
        RecordedTypes.forget(server(), found.get());
      }
    }
    return found.isPresent();
  }

  Optional<TableDescription> find(String table) throws SqlFailure, InterruptedException {
    return TableCache.of(sql, host).describe(table);
  }

  TableDescription require(String table) throws SqlFailure, InterruptedException {
    return find(table)
        .orElseThrow(
            () ->
                new SfException(
                    ErrorCode.TABLE_MISSING,
                    "table '%s' does not exist on %s. Create it, or run the write again if it was dropped meanwhile."
                        .formatted(table, host)));
  }

  /** Waits for what a table's log holds now. Returns false if it is suspended, or is stuck. */
  boolean awaitApplied(String table) throws SqlFailure, InterruptedException {
    return WalProgress.await(sql, host, table, timeoutMillis) == WalProgress.APPLIED;
  }

  /** The number of transactions in a table's log; -1 if it has none. */
  long logged(String table) throws SqlFailure, InterruptedException {
    return WalProgress.logged(sql, host, table);
  }

  /** Counts rows, once the table's log is applied. */
  long count(TableDescription table, TimeRanges times) throws SqlFailure, InterruptedException {
    ServerTables.awaitApplied(sql, host, table.name(), timeoutMillis);
    return count(statement("%s WHERE ", table.name()) + times.sql(table));
  }

  long count(String from) throws SqlFailure, InterruptedException {
    return slow("SELECT count() FROM " + from).stream().mapToLong(row -> (Long) row.get(0)).sum();
  }

  /** An insert goes on when its client is gone, and commits just after it leaves this list. */
  void awaitInsertsFrom(String staging) throws SqlFailure, InterruptedException {
    String running =
        "SELECT query_id FROM query_activity() WHERE starts_with(query, 'INSERT') AND strpos(query, %s) > 0"
            .formatted(literal(staging));
    for (int quiet = 0; quiet < ATTEMPTS; quiet = rows(running).isEmpty() ? quiet + 1 : 0) {
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** The partitions in a table's directory that no query sees, and that a drop would delete. */
  List<Object> detached(String table) throws SqlFailure, InterruptedException {
    return slow(
            "SELECT name FROM " + call("table_partitions", table) + " WHERE detached OR attachable")
        .stream()
        .map(row -> row.get(0))
        .toList();
  }

  /** A function of a table, under a new alias: a cached plan would stay with an earlier table. */
  static String call(String function, String table) {
    return "%s(%s) t%x".formatted(function, literal(table), ThreadLocalRandom.current().nextLong());
  }

  long millis() {
    return TimeUnit.NANOSECONDS.toMillis(sql.context().clock().nanoTime());
  }

  ServerTables server() {
    return new ServerTables(sql, List.of(host));
  }

  static ErrorCode code(SqlFailure e) {
    return e.httpStatus() == 0 ? ErrorCode.CONNECT_FAILED : ErrorCode.TABLE_MISMATCH;
  }

  static void keepInterrupt(Exception e) {
    if (e instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
  }
}
