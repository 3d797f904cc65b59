package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.function.Executable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.Partitioning;
import org.questdbsf.metadata.RecordedPartitioning;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.statement.StatementRun;

/**
 * A table of five days from 10 January 2026, with the value 1 in each hour. SQL fills the staging
 * tables in place of tasks.
 */
abstract class WithDays extends WithTestServer {
  static final String KEYS = "DEDUP UPSERT KEYS(ts, k)";
  static final TimeRanges THIRD = times("2026-01-12T00:00:00Z", "2026-01-13T00:00:00Z");
  static final String DROP = "DROP PARTITION WHERE";
  static final String INSERT = "INSERT ATOMIC";

  final SqlGateway gateway = new SqlGateway();
  final List<Warning> warnings = new CopyOnWriteArrayList<>();
  Allowed allowed = Allowed.NONE;

  @AfterEach
  void closeGateway() {
    gateway.close();
  }

  static TimeRanges times(String start, String end) {
    return TimeRanges.of(start == null ? null : Instant.parse(start), Instant.parse(end));
  }

  /** Runs a statement, in which {} is the table. */
  void sql(String statement) {
    server.sql(statement.replace("{}", table));
    server.awaitApplied(table);
  }

  Object value(String query) {
    return queryApplied(query.replace("{}", table)).get(0)[0];
  }

  void create(String clauses) {
    sql(
        "CREATE TABLE {} (ts TIMESTAMP, k SYMBOL, v LONG, note VARCHAR) TIMESTAMP(ts) PARTITION BY"
            + " DAY WAL "
            + clauses);
    sql(
        "INSERT INTO {} SELECT timestamp_sequence('2026-01-10', 3600000000L), 'a', 1, 'old' FROM"
            + " long_sequence(120)");
  }

  /** Records the columns by which a dynamic overwrite replaces rows. */
  void partitionBy(List<String> columns) {
    ServerTables tables =
        new ServerTables(gateway.client("", EngineContext.shared()), List.of(gateway.endpoint()));
    RecordedPartitioning.record(
        tables, tables.describe(table).orElseThrow(), new Partitioning(columns));
  }

  /** Creates a view whose column v has the table's sum. */
  void createView(String suffix, String clauses, String query) throws InterruptedException {
    sql(
        "CREATE MATERIALIZED VIEW {}%s %s AS (%s) PARTITION BY YEAR"
            .formatted(suffix, clauses, query));
    assertTrueEventually(() -> Objects.equals(sumOf(suffix), sumOf("")), "the view is filled");
  }

  Object sumOf(String suffix) {
    return value("SELECT sum(v) FROM {}" + suffix);
  }

  DrivenWrite prepared(Replaced replaced) throws InterruptedException {
    return prepared(replaced, gateway.endpoint().toString());
  }

  DrivenWrite prepared(Replaced replaced, String addr) throws InterruptedException {
    return prepared(replaced, addr, 60_000, EngineContext.shared());
  }

  DrivenWrite prepared(Replaced replaced, String addr, long timeoutMillis, EngineContext engine)
      throws InterruptedException {
    DrivenWrite write =
        new DrivenWrite(
            SenderConfig.parse("ws::addr=" + addr + ";").connectSettings(),
            table,
            replaced,
            timeoutMillis,
            engine);
    write.warnThrough(warnings::add);
    write.allow(allowed);
    write.prepare();
    return write;
  }

  /** Commits a row with this key and value, and without a note, for each of some hours. */
  void commit(DrivenWrite write, String first, int hours, String key, int value)
      throws InterruptedException {
    try {
      write.chooseNumbering(List.of("k", "v"), false);
      write.open();
      server.sql(
          "INSERT INTO %s (ts, k, v, _staged_row) SELECT timestamp_sequence('%s', 3600000000L), '%s', %s, x FROM long_sequence(%s)"
              .formatted(write.stagingName(), first, key, value, hours));
      write.commit(new Committed(List.of(0L), hours, 0, 0, false));
    } finally {
      write.close();
    }
  }

  /** Gives each hour of the third day the value 2. */
  void replaceThird(String key) throws InterruptedException {
    commit(prepared(new Replaced.Times(THIRD)), "2026-01-12", 24, key, 2);
  }

  /** Runs steps just before the next statement with these words reaches the server. */
  void onceBefore(String words, Executable steps) {
    AtomicBoolean done = new AtomicBoolean();
    gateway.rule =
        statement -> {
          if (statement.contains(words) && !done.getAndSet(true)) {
            assertDoesNotThrow(steps);
          }
          return null;
        };
  }

  boolean wasSent(String words) {
    return gateway.statements.stream().anyMatch(statement -> statement.contains(words));
  }

  void assertSum(long sum) {
    assertEquals(sum, value("SELECT sum(v) FROM {}"));
    assertEquals(
        0L, value("SELECT count() FROM tables() WHERE starts_with(table_name, '{}_staging')"));
  }

  /** In a fact, {} is the table. */
  void assertWarned(WarningCode code, String... facts) {
    Warnings.assertAny(
        warnings,
        code,
        Stream.of(facts).map(one -> one.replace("{}", table)).toArray(String[]::new));
  }

  void allow(ErrorCode rule) {
    allowed = new Allowed(Set.of(rule));
  }

  /** Runs a statement as {@code execute} does. */
  void execute(String statement) {
    String codes = allowed.codes().stream().map(code -> "allow=" + code + ";").findAny().orElse("");
    SenderConfig config = SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";" + codes);
    StatementRun.run(
        statement.replace("{}", table), config, EngineContext.shared(), true, warnings::add);
  }

  private Object transactions() {
    return value("SELECT sequencerTxn FROM wal_tables() WHERE name = '{}'");
  }

  /** Asserts that a statement is rejected, and leaves the table and the view _v as they were. */
  String assertRejected(ErrorCode code, String fact, Executable statement) {
    List<Object> before = Arrays.asList(sumOf(""), sumOf("_v"), transactions());
    SfException error = assertThrows(SfException.class, statement);
    assertEquals(code, error.code(), error::getMessage);
    assertTrue(error.detail().contains(fact.replace("{}", table)), error::getMessage);
    assertEquals(before, Arrays.asList(sumOf(""), sumOf("_v"), transactions()));
    return error.detail();
  }

  static void assertRefused(String words, Executable write) {
    String message = assertThrows(SfException.class, write).getMessage();
    assertTrue(message.contains(words), message);
  }
}
