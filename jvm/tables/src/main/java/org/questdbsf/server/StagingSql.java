package org.questdbsf.server;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.metadata.Sql.literal;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.filter.Hints;
import org.questdbsf.filter.ValueLists;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalGoal;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalWait;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;

/**
 * Runs the SQL of a staged write, which first loads its rows into a temporary staging table and
 * then moves them to the target table. All statements go to one host. Blocking and interruptible.
 *
 * <p>QuestDB commits a transaction to a table's write-ahead <i>log</i>, and <i>applies</i> it
 * later, which makes it visible. After a crash, a server may roll a table back and <i>replay</i>
 * the log, while queries silently see the older state. So this class remembers each table's
 * <i>floor</i>: the last transaction that this write has seen applied. A table is <i>at its
 * floor</i> when it has applied at least that transaction.
 *
 * <p>The ways to send a statement are:
 *
 * <ul>
 *   <li>{@link #rows}, for a quick query that needs no floor, such as a query of metadata.
 *   <li>{@link #readAfterReplay}, for a query of a table's rows. A crash meanwhile repeats the
 *       query.
 *   <li>{@link #runAfterReplay}, for a change that reads rows and must not run twice.
 *   <li>{@link #runRepeatable}, for a change that may run twice.
 *   <li>{@link #runUntilDone}, for a change whose effect can be looked up after a lost answer.
 *   <li>{@link #sendOnce}, for a caller that waits and retries by itself.
 * </ul>
 *
 * <p>Retries have three layers. An outage is waited out. A statement that was refused below a floor
 * gets up to five attempts. A query, but no change, is repeated if its table was rolled back
 * meanwhile.
 *
 * @param timeoutMillis how long the server may apply nothing, or not answer; 0 for no limit
 * @param floors the floor of each table, which {@link #awaitApplied} and {@link #requireApplied}
 *     set
 */
public record StagingSql(SqlOverHttp sql, Endpoint host, long timeoutMillis, LogFloors floors) {
  /**
   * How long {@link #withShortRetries} waits out an outage. The next write recovers what is left
   * undone.
   */
  private static final long BRIEF_MILLIS = 10_000;

  /** How long the answer to a statement that reads or copies rows may take. */
  private static final int SLOW_MILLIS = 1_800_000;

  private static final int MAX_ATTEMPTS = 5;
  private static final int QUIET_POLLS = 5;

  public static final long POLL_MILLIS = 250;

  /** A server that makes no progress for so long, in a commit or with a log, has failed. */
  public static final long STALL_MILLIS = 60_000;

  public StagingSql(SqlOverHttp sql, Endpoint host, long timeoutMillis) {
    this(sql, host, timeoutMillis, new LogFloors());
  }

  /** Fills a statement with quoted names. */
  public static String statement(String template, String... names) {
    return template.formatted(Stream.of(names).map(Sql::identifier).toArray());
  }

  /** Returns a copy that makes no second try after a refusal or an outage. */
  public StagingSql withoutRetries() {
    return new StagingSql(sql.with(Retry.NEVER), host, timeoutMillis, floors);
  }

  /** Returns a copy with little patience for an outage. */
  public StagingSql withShortRetries() {
    long patience = timeoutMillis > 0 ? Math.min(timeoutMillis, BRIEF_MILLIS) : BRIEF_MILLIS;
    return new StagingSql(sql.with(Retry.within(patience)), host, timeoutMillis, floors);
  }

  public List<List<Object>> rows(String query) throws SqlFailure, InterruptedException {
    return sql.query(host, query).rows();
  }

  /** Runs a query that reads rows, on tables that are at their floors. */
  public List<List<Object>> readAfterReplay(String query) throws SqlFailure, InterruptedException {
    return repeatIfServerCrashed(query, () -> runAfterReplay(query));
  }

  /**
   * Runs a statement once its tables are at their floors. A change that may have run is not
   * repeated.
   */
  public List<List<Object>> runAfterReplay(String statement)
      throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return retryOutagesAtFloor(statement, () -> sendOnce(statement));
      } catch (SqlFailure e) {
        boolean ranDuringReplay = failedBelowFloor(e, statement);
        if (!ranDuringReplay || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /**
   * Runs {@code oneTry}, and retries it after temporary failures. Any such failure may have been a
   * crash, so each try first waits until the named tables are at their floors.
   */
  private <T> T retryOutagesAtFloor(String textNamingTables, SqlOverHttp.Statements<T> oneTry)
      throws SqlFailure, InterruptedException {
    return sql.retried(
        host,
        () -> {
          awaitFloors(textNamingTables);
          return oneTry.run();
        });
  }

  /**
   * Returns whether the server refused a statement while a table was below its floor, so that a
   * retry may succeed. May wait for the replay to find that out.
   */
  private boolean failedBelowFloor(SqlFailure failure, String statement)
      throws SqlFailure, InterruptedException {
    if (!failure.isStatementError()) {
      return false;
    }
    // The caller may have put joinThatFailsDuringReplay() into the statement, as a guard.
    if (LogFloors.isGuardFailure(failure)) {
      return true;
    }
    // Other errors can have the same cause: a table that was rolled back may lack a new column.
    boolean wasRolledBack = awaitFloors(statement);
    return wasRolledBack;
  }

  /** The start of a FROM clause that fails its statement while the table is below its floor. */
  public String joinThatFailsDuringReplay(String table) {
    return floors.guard(table);
  }

  /**
   * Sends a statement that may be slow, on a separate connection, without waits or retries. Every
   * statement that reads a table's rows passes here, and gets the hints that a read has.
   */
  public List<List<Object>> sendOnce(String statement) throws SqlFailure, InterruptedException {
    String hinted = Hints.addTo(statement);
    if (ValueLists.looksUp(statement)) { // first, so that its failure hides no result
      withoutRetries().rows(ValueLists.FLUSH);
    }
    return sql.with(Retry.NEVER).answeredWithin(SLOW_MILLIS).queryAside(host, hinted).rows();
  }

  /**
   * Waits for the floor of each table whose quoted name is in this text, which may be just a name.
   * Returns whether a table was below its floor.
   */
  private boolean awaitFloors(String textNamingTables) throws SqlFailure, InterruptedException {
    return floors.awaitReplay(this, textNamingTables);
  }

  /**
   * Runs work, and repeats it if a table was rolled back meanwhile, since the result may be stale.
   *
   * @param textNamingTables is searched for the quoted names of the tables to check
   */
  public <T> T repeatIfServerCrashed(String textNamingTables, SqlOverHttp.Statements<T> work)
      throws SqlFailure, InterruptedException {
    while (true) {
      T result = work.run();
      boolean wasRolledBack = awaitFloors(textNamingTables);
      if (!wasRolledBack) {
        return result;
      }
    }
  }

  /** Runs work that is safe to repeat, and repeats it after a lost answer. */
  public <T> T repeatIfAnswerIsLost(SqlOverHttp.Statements<T> work)
      throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return work.run();
      } catch (SqlFailure e) {
        if (!e.mayHaveRun() || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        // Wait until the server answers again. Behind a proxy, a restart looks like a series of
        // lost answers, which would use up the attempts.
        rows("SELECT 1");
      }
    }
  }

  /** Runs an idempotent change, and retries if the answer is lost. */
  public void runRepeatable(String statement) throws SqlFailure, InterruptedException {
    repeatIfAnswerIsLost(() -> rows(statement));
  }

  /**
   * Runs a change. If the answer is lost, runs the change again unless {@code done} finds its
   * effect.
   */
  public void runUntilDone(SqlOverHttp.Statements<Boolean> done, String statement)
      throws SqlFailure, InterruptedException {
    sendUntilDone(done, () -> rows(statement));
  }

  private static void sendUntilDone(
      SqlOverHttp.Statements<Boolean> done, SqlOverHttp.Statements<?> change)
      throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        change.run();
        return;
      } catch (SqlFailure e) {
        if (!e.mayHaveRun() || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        if (done.run()) {
          return;
        }
      }
    }
  }

  /** Creates a table under a name that nobody else uses. */
  public void create(String table, String statement) throws SqlFailure, InterruptedException {
    runUntilDone(() -> find(table).isPresent(), statement);
  }

  /** Creates a table with the definition that {@code model} has at its floor. */
  public void createLike(String table, String model) throws SqlFailure, InterruptedException {
    createFrom(model, table, () -> sendCreateLike(table, model));
  }

  private void sendCreateLike(String table, String model) throws SqlFailure, InterruptedException {
    String like = statement("CREATE TABLE %s (LIKE %s)", table, model);
    SqlOverHttp.Statements<Boolean> exists = () -> find(table).isPresent();
    SqlOverHttp.Statements<?> createOnce = () -> withoutRetries().rows(like);
    sendUntilDone(exists, () -> retryOutagesAtFloor(like, createOnce));
  }

  /** Sends the statements that create a table. */
  public interface Creation {
    void run() throws SqlFailure, InterruptedException;
  }

  /**
   * Runs {@code creation}, which makes {@code table} from {@code source}. If a crash has rolled the
   * source back meanwhile, waits for the replay, drops the table and creates it again.
   */
  public void createFrom(String source, String table, Creation creation)
      throws SqlFailure, InterruptedException {
    creation.run();
    while (awaitFloors(identifier(source))) {
      drop(table);
      creation.run();
    }
  }

  /** Adds a column unless the table has it. */
  public void addColumn(String table, String column, String type)
      throws SqlFailure, InterruptedException {
    runRepeatable(statement("ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s ", table, column) + type);
  }

  public void drop(String table) throws SqlFailure, InterruptedException {
    runRepeatable(statement("DROP TABLE IF EXISTS %s", table));
  }

  /**
   * Drops a table, and the column types that the connector has recorded for it in a separate table.
   * Returns whether the table existed.
   */
  public boolean dropWithRecordedTypes(String table) throws SqlFailure, InterruptedException {
    Optional<TableDescription> found = find(table);
    if (found.isPresent()) {
      drop(table);
      boolean mayHaveRecordedTypes = found.get().besideRecord();
      if (mayHaveRecordedTypes) {
        RecordedTypes.forget(server(), found.get());
      }
    }
    return found.isPresent();
  }

  /** The server's release, as of the last lookup of a table. */
  public ServerRelease release() {
    return TableCache.of(sql, host).release();
  }

  /** Whether the server may be QuestDB Enterprise, which has grants and storage policies. */
  public boolean mayBeEnterprise() {
    return release().mayHavePolicies();
  }

  /** The server's time. */
  public long nowMicros() throws SqlFailure, InterruptedException {
    return sumOfFirstColumn("SELECT cast(now() AS long)");
  }

  /** When the server's process began, in microseconds. */
  public long startMicros() throws SqlFailure, InterruptedException {
    return sumOfFirstColumn("SELECT pg_postmaster_start_time()::long");
  }

  /** The sum of a quick query's first column; 0 without rows. */
  public long sumOfFirstColumn(String query) throws SqlFailure, InterruptedException {
    return rows(query).stream().mapToLong(row -> row.get(0) instanceof Long n ? n : 0).sum();
  }

  /** How many rows of a table deduplication has merged since the server started. */
  public long mergedRows(String table) throws SqlFailure, InterruptedException {
    return sumOfFirstColumn(
        "SELECT wal_dedup_row_count_since_start FROM tables() WHERE table_name = "
            + literal(table));
  }

  public Optional<TableDescription> find(String table) throws SqlFailure, InterruptedException {
    return TableCache.of(sql, host).describe(table);
  }

  /** As {@link #find}, with the columns and keys that the table has at its floor. */
  public Optional<TableDescription> findAfterReplay(String table)
      throws SqlFailure, InterruptedException {
    String name = identifier(table);
    SqlOverHttp.Statements<Optional<TableDescription>> findOnce =
        () -> withoutRetries().find(table);
    return repeatIfServerCrashed(name, () -> retryOutagesAtFloor(name, findOnce));
  }

  /** Describes a table, or throws TABLE_MISSING. */
  public TableDescription require(String table) throws SqlFailure, InterruptedException {
    return find(table)
        .orElseThrow(() ->
            new SfException(
                ErrorCode.TABLE_MISSING,
                "table '%s' does not exist on %s. Create it, or run the write again if it was dropped meanwhile."
                    .formatted(table, host)));
  }

  /**
   * Waits until the server has applied all that a table's log holds now, and makes that the table's
   * floor. Returns false if the table is suspended or stuck.
   */
  public boolean awaitApplied(String table) throws SqlFailure, InterruptedException {
    return floors.awaitApplied(this, table);
  }

  /** As {@link #awaitApplied}, but throws TABLE_SUSPENDED. */
  public void requireApplied(String table) throws SqlFailure, InterruptedException {
    floors.requireApplied(this, table);
  }

  /**
   * Counts the transactions that {@link #awaitApplied} has not waited for, because the server does
   * not report the schema changes and renames of a suspended table. Asks only about such a table.
   *
   * @param table as described after that wait
   */
  public long hiddenChanges(TableDescription table) throws SqlFailure, InterruptedException {
    return table.suspended() ? floors.countAbove(this, table) : 0;
  }

  /**
   * Whether a table's log still has each transaction above {@code after}. A server deletes the
   * applied parts of a log, so ask this after reading the transactions.
   */
  public boolean logStillContains(String table, long after)
      throws SqlFailure, InterruptedException {
    return readAfterReplay(WalMetadata.firstLoggedSql(table)).stream()
        .anyMatch(first -> (Long) first.get(0) <= after + 1);
  }

  /** The number of transactions in a table's log; -1 if the table has no log. */
  public long transactionCount(String table) throws SqlFailure, InterruptedException {
    return WalMetadata.logged(sql, host, table);
  }

  /** The queries that count a table's rows, or find their times. */
  public RowCounts counts() {
    return new RowCounts(this);
  }

  /**
   * Waits until no insert reads a staging table. An insert goes on when its client is gone, and
   * usually commits just after leaving {@code query_activity()}, so several polls in a row must be
   * quiet. The wait has no limit. A slow commit can outlast it; see {@link LostInsert}.
   */
  public void awaitInsertsFrom(String staging) throws SqlFailure, InterruptedException {
    String running =
        "SELECT query_id FROM query_activity() WHERE starts_with(query, 'INSERT') AND strpos(query, %s) > 0"
            .formatted(literal(staging));
    Wait wait = newWait();
    int quietPolls = 0;
    while (quietPolls < QUIET_POLLS) {
      wait.pause();
      if (rows(running).isEmpty()) {
        quietPolls++;
      } else {
        quietPolls = 0;
      }
    }
  }

  /**
   * Waits until the transactions that a table has now are visible. False if it is suspended or
   * stuck.
   */
  public boolean awaitLogged(String table) throws SqlFailure, InterruptedException {
    return WalWait.untilStalled(Wait.doubling(clock(), 1, POLL_MILLIS).atMost(STALL_MILLIS))
        .ignoringReplay()
        .await(WalGoal.endOfWal(), WalWait.statusOf(sql(), host(), table))
        .isCaughtUp();
  }

  /** The names of the tables that have this prefix. */
  public List<String> tablesStartingWith(String prefix) throws SqlFailure, InterruptedException {
    String query = "SELECT table_name FROM tables() WHERE starts_with(table_name, %s)";
    return rows(query.formatted(literal(prefix))).stream().map(row -> (String) row.get(0)).toList();
  }

  /** The partitions in a table's directory that no query sees, and that a drop would delete. */
  public List<Object> detached(String table) throws SqlFailure, InterruptedException {
    return readAfterReplay(
            "SELECT name FROM "
                + Sql.call("table_partitions", table)
                + " WHERE detached OR attachable")
        .stream()
        .map(row -> row.get(0))
        .toList();
  }

  /** Begins a wait for a change on the server, which may last as long as a statement may. */
  public Wait newWait() {
    return Wait.every(clock(), POLL_MILLIS).atMost(timeoutMillis);
  }

  public Clock clock() {
    return sql.context().clock();
  }

  /** A monotonic time for deadlines, unrelated to the time of day. */
  public long monotonicMillis() {
    return TimeUnit.NANOSECONDS.toMillis(clock().nanoTime());
  }

  public ServerTables server() {
    return new ServerTables(sql, List.of(host));
  }

  /** The error code for a failed statement. The status 0 means that no response came. */
  public static ErrorCode code(SqlFailure e) {
    if (e.denial().isPresent()) {
      return ErrorCode.SERVER_REJECTED;
    }
    return e.httpStatus() == 0 ? ErrorCode.CONNECT_FAILED : ErrorCode.TABLE_MISMATCH;
  }

  public static void keepInterrupt(Exception e) {
    if (e instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
  }
}
