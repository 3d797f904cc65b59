package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.QwpType;

/** Tests the table check against a real, embedded QuestDB. */
class TableCheckTest extends WithTestServer {
  private static final List<String> NONE = List.of();

  private static Endpoint endpoint;
  private static SqlOverHttp sql;

  @BeforeAll
  static void connect() {
    endpoint = new Endpoint("127.0.0.1", server.httpPort());
    sql = new SqlOverHttp(SenderConfig.parse("ws::addr=" + endpoint).connectSettings());
  }

  private static void run(String statement) throws Exception {
    sql.query(endpoint, statement);
  }

  private static TableCheck check(TableSpec... specs) {
    TableCheck check = new TableCheck(sql);
    for (TableSpec spec : specs) {
      check.require(spec);
    }
    return check;
  }

  private static TableWatch.Lookup lookUp(TableWatch watch, long since) throws Exception {
    var query = new TableWatch.Query(since, true, Set.of());
    return watch.request(query, System.nanoTime()).perform().apply(System.nanoTime());
  }

  /** The checks at the start of a write. */
  private static void start(TableSpec spec) throws Exception {
    TableCheck check = check(spec);
    check.admit(endpoint);
    TableCompatibility.verifyRows(endpoint, spec, check.facts(spec.table()).orElse(null));
  }

  private static String refusal(ErrorCode code, TableSpec spec) {
    AdmissionDenied e = assertThrows(AdmissionDenied.class, () -> start(spec));
    assertEquals(code, e.error().code(), e.getMessage());
    assertTrue(e.terminal(), e.getMessage());
    assertTrue(e.getMessage().contains("'" + spec.table() + "'"), e.getMessage());
    assertEquals(spec.table(), e.table());
    return e.getMessage();
  }

  @Test
  void aTableThatIsNotThereIsRefusedOrCreated() throws Exception {
    TableSpec.Builder spec =
        TableSpec.builder("sensor readings-1")
            .column("dev id", QwpType.SYMBOL)
            .column("from", QwpType.DOUBLE)
            .column("amount", QwpType.DECIMAL128, "DECIMAL(20,4)")
            .column("grid", QwpType.DOUBLE_ARRAY, "DOUBLE[][]")
            .column("spot", QwpType.GEOHASH, "GEOHASH(7c)")
            .designated("select", QwpType.TIMESTAMP_NANOS)
            .partitionBy("hour")
            .ttl("36 hours")
            .dedupKeys(List.of("dev id"));
    assertNames(refusal(ErrorCode.TABLE_MISSING, spec.build()), "create_table=on");

    TableSpec create = spec.onMissing(OnMissingTable.CREATE).requireDedup(true).build();
    TableCheck check = check(create);
    check.admit(endpoint);
    TableDescription facts = check.facts("SENSOR readings-1").orElseThrow();
    assertEquals(List.of("select", "dev id"), sorted(facts.dedupKeys()));
    assertEquals("select", facts.designated().orElseThrow());
    assertEquals("DECIMAL(20,4)", facts.columns().get("amount"));
    assertEquals("GEOHASH(7c)", facts.columns().get("spot"));
    assertEquals("DOUBLE[][]", facts.columns().get("grid"));
    assertTrue(facts.walEnabled());
    assertEquals(Set.of(), check.suspendedTables());
    assertEquals("36 HOURS", check.retentionFloor(facts.name()).toString());
    check.admit(endpoint);
    check(create).admit(endpoint);
  }

  private static List<String> sorted(List<String> names) {
    return names.stream().sorted(Comparator.reverseOrder()).toList();
  }

  @Test
  void everyWireTypeFitsTheColumnItCreates() throws Exception {
    TableSpec.Builder spec = TableSpec.builder("all_types").designated("ts", QwpType.TIMESTAMP);
    for (QwpType type : QwpType.values()) {
      switch (ValueKind.of(type)) {
        case DECIMAL ->
            spec.column("c_" + type, type, "DECIMAL(" + ColumnType.digits(type) + ",3)");
        case GEOHASH -> spec.column("c_" + type, type, "GEOHASH(12c)");
        case ARRAY -> spec.column("c_" + type, QwpType.DOUBLE_ARRAY, "DOUBLE[]");
        default -> spec.column("c_" + type, type);
      }
    }
    TableSpec built = spec.onMissing(OnMissingTable.CREATE).build();
    start(built);
    start(built);
  }

  @Test
  void typesThatDoNotFitAreNamed() throws Exception {
    run(
        "CREATE TABLE types (price SYMBOL, size LONG, small INT, note VARCHAR, g GEOHASH(5c),"
            + " d DECIMAL(10,2), ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    String message =
        refusal(
            ErrorCode.TABLE_MISMATCH,
            TableSpec.builder("types")
                .column("PRICE", QwpType.BINARY)
                .column("size", QwpType.INT)
                .column("small", QwpType.UUID)
                .column("note", QwpType.SYMBOL)
                .column("g", QwpType.GEOHASH, "GEOHASH(6c)")
                .column("d", QwpType.DECIMAL64, "DECIMAL(10,3)")
                .column("fresh", QwpType.LONG)
                .designated("t", QwpType.TIMESTAMP)
                .build());
    assertNames(message, "'PRICE'", "SYMBOL", "BINARY");
    assertNames(message, "'small'", "INT", "UUID");
    assertNames(message, "'g'", "GEOHASH(5c)", "GEOHASH(6c)");
    assertFalse(message.contains("'d'"), message);
    assertFalse(message.contains("'size'") || message.contains("'fresh'"), message);
    assertFalse(message.contains("'note'"), message);
    TableSpec.Builder mistyped = TableSpec.builder("types").column("prize", QwpType.LONG);
    ConversionRules closed = ConversionRules.fromMap(Map.of("refuses_new_columns", "true"));
    assertNames(refusal(ErrorCode.TABLE_MISMATCH, mistyped.rules(closed).build()), "'prize'");
    assertNames(
        refusal(
            ErrorCode.TABLE_MISMATCH,
            TableSpec.builder("types").column("Ts", QwpType.TIMESTAMP).build()),
        "'Ts'",
        "designated");
  }

  /** A server calls the designated timestamp of a table that it makes so. */
  @Test
  void aColumnOfTheServersNameNeedsATableThatIsThere() throws Exception {
    TableSpec.Builder spec =
        TableSpec.builder("own_time")
            .column("TimeStamp", QwpType.VARCHAR)
            .onMissing(OnMissingTable.BY_SERVER);
    assertNames(refusal(ErrorCode.TABLE_MISMATCH, spec.build()), "'TimeStamp'");
    check(spec.designated("ts", QwpType.TIMESTAMP).onMissing(OnMissingTable.CREATE).build())
        .admit(endpoint);
    check(spec.onMissing(OnMissingTable.BY_SERVER).build()).admit(endpoint);
    SfException e =
        assertThrows(
            SfException.class,
            () ->
                TableSpec.builder("t")
                    .column("Timestamp", QwpType.LONG)
                    .designated("timestamp", QwpType.TIMESTAMP)
                    .onMissing(OnMissingTable.CREATE)
                    .build());
    assertEquals(ErrorCode.NAME_INVALID, e.code());
    assertNames(e.getMessage(), "'t'", "'Timestamp'");
  }

  @Test
  void tablesThatTakeNoRowsAreRefused() throws Exception {
    run("CREATE TABLE timeless (a LONG)");
    assertNames(
        refusal(ErrorCode.TABLE_MISMATCH, TableSpec.builder("timeless").build()),
        "WAL",
        "designated timestamp");
    run("CREATE TABLE direct (a LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY BYPASS WAL");
    String direct = refusal(ErrorCode.TABLE_MISMATCH, TableSpec.builder("direct").build());
    assertNames(direct, "SET TYPE WAL");
    run("CREATE TABLE base (a LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    run("CREATE MATERIALIZED VIEW seen AS (SELECT ts, max(a) top FROM base SAMPLE BY 1h)");
    assertNames(
        refusal(ErrorCode.TABLE_MISMATCH, TableSpec.builder("seen").build()), "materialized view");
  }

  @Test
  void keysAreCompared() throws Exception {
    run("CREATE TABLE plain (a SYMBOL, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    run(
        "CREATE TABLE keyed (a SYMBOL, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
            + " DEDUP UPSERT KEYS(ts, a)");
    assertNames(
        refusal(ErrorCode.TABLE_MISMATCH, TableSpec.builder("plain").requireDedup(true).build()),
        "DEDUP ENABLE");
    check(TableSpec.builder("keyed").requireDedup(true).build()).admit(endpoint);
    check(TableSpec.builder("keyed").updateKeys(List.of("A", "TS")).build()).admit(endpoint);
    assertNames(
        refusal(
            ErrorCode.TABLE_MISMATCH, TableSpec.builder("keyed").updateKeys(List.of("ts")).build()),
        "a, ts",
        "update_keys",
        "ts");
    assertNames(
        refusal(
            ErrorCode.TABLE_MISMATCH,
            TableSpec.builder("plain").updateKeys(List.of("ts", "a")).build()),
        "none",
        "update_keys");
  }

  @Test
  void aSuspendedTableIsAFlagNotAnError() throws Exception {
    run("CREATE TABLE stuck (a LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    run("ALTER TABLE stuck SUSPEND WAL");
    TableCheck check = check(TableSpec.builder("stuck").build());
    check.admit(endpoint);
    assertEquals(Set.of("stuck"), check.suspendedTables());
    run("ALTER TABLE stuck RESUME WAL");
    check.admit(endpoint);
    assertEquals(Set.of(), check.suspendedTables());
  }

  @Test
  void theTtlCountsFromTheNewestRow() throws Exception {
    run(
        "CREATE TABLE aging (a LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY HOUR TTL 2 HOURS"
            + " WAL");
    TableCheck check = check(TableSpec.builder("aging").build());
    check.expect("aging", 0, 0); // only old rows need the newest time
    check.admit(endpoint);
    long now = System.currentTimeMillis() * 1000;
    assertEquals(RetentionFloor.NONE, check.retentionFloor("aging").micros(now));
    run("INSERT INTO aging VALUES (1, '2013-01-01T10:00:00.000000Z')");
    server.awaitApplied("aging");
    check.admit(endpoint);
    long ten = 1_357_034_400_000_000L;
    long hour = 3_600_000_000L;
    assertEquals(ten - 2 * hour, check.retentionFloor("aging").micros(now));
    check.retentionFloor("aging").observe(ten + hour);
    assertEquals(ten - hour, check.retentionFloor("aging").micros(now));

    run("DROP TABLE aging");
    run(
        "CREATE TABLE aging (a LONG, ts TIMESTAMP_NS) TIMESTAMP(ts) PARTITION BY HOUR TTL 1 DAY"
            + " WAL");
    run("INSERT INTO aging VALUES (1, '2012-01-02T00:00:00.000000001Z')");
    server.awaitApplied("aging");
    check.admit(endpoint);
    assertEquals(1_325_376_000_000_000L, check.retentionFloor("aging").micros(now));
  }

  @Test
  void aDroppedTableHaltsOrIsRecreated() throws Exception {
    TableSpec.Builder spec =
        TableSpec.builder("vanishing")
            .column("a", QwpType.LONG)
            .designated("ts", QwpType.TIMESTAMP);
    TableSpec create = spec.dedupKeys(List.of("a")).onMissing(OnMissingTable.CREATE).build();
    TableCheck creating = check(create);
    creating.admit(endpoint);
    TableCheck failing = check(spec.onMissing(OnMissingTable.FAIL).build());
    failing.admit(endpoint);
    run("DROP TABLE vanishing");
    assertThrows(AdmissionDenied.class, () -> failing.admit(endpoint));
    creating.admit(endpoint);
    assertEquals(Set.of("ts", "a"), Set.copyOf(creating.facts("vanishing").get().dedupKeys()));
  }

  @Test
  void declaredKeysMustBeThoseOfTheTable() throws Exception {
    run("CREATE TABLE declared (a LONG, at TIMESTAMP) TIMESTAMP(at) PARTITION BY DAY WAL");
    TableSpec.Builder spec =
        TableSpec.builder("declared")
            .column("a", QwpType.LONG)
            .column("b", QwpType.LONG)
            .designated("ts", QwpType.TIMESTAMP)
            .onMissing(OnMissingTable.CREATE);
    String addition = "ALTER TABLE \"declared\" ADD COLUMN IF NOT EXISTS \"b\" LONG";
    String keys = "ALTER TABLE \"declared\" DEDUP ENABLE UPSERT KEYS(\"at\", \"a\", \"b\")";
    TableSpec both = spec.dedupKeys(List.of("a", "b")).build();
    assertNames(
        refusal(ErrorCode.TABLE_MISMATCH, both),
        "no dedup keys",
        "remove dedup_keys. To change the keys",
        addition,
        keys);
    run(addition);
    run(keys);
    new ServerTables(sql, List.of(endpoint)).awaitApplied("declared");
    check(both).admit(endpoint);
    TableSpec fewer = spec.dedupKeys(List.of("A")).build();
    assertNames(refusal(ErrorCode.TABLE_MISMATCH, fewer), "a new table", "remove dedup_keys");
  }

  @Test
  void aRefusedCreateReportsTheServersMessage() {
    TableSpec spec =
        TableSpec.builder("arrays")
            .column("x", QwpType.DOUBLE_ARRAY, "LONG[]")
            .designated("ts", QwpType.TIMESTAMP)
            .onMissing(OnMissingTable.CREATE)
            .build();
    assertNames(
        refusal(ErrorCode.TABLE_MISSING, spec), "CREATE TABLE", "unsupported array element type");
  }

  @Test
  void onlyWhatIsNewIsCheckedOnTheSameConnection() throws Exception {
    run("CREATE TABLE first (a LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    run("CREATE TABLE second (a LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    TableSpec first = TableSpec.builder("first").build();
    TableCheck check =
        new TableCheck(
            sql,
            new SuspendedTables(),
            new ConnectionTables.Schedule(Long.MAX_VALUE, Long.MAX_VALUE, 0));
    check.require(first);
    final TableWatch watch = check.admit(endpoint);
    check.require(first);
    assertTrue(watch.dueSince("first", true, System.nanoTime()).isEmpty());
    check.require(TableSpec.builder("second").build());
    check.expect("second", 0, 0);
    run("DROP TABLE first");
    lookUp(watch, watch.dueSince("second", true, System.nanoTime()).orElseThrow());
    assertTrue(check.facts("second").isPresent());
    assertThrows(AdmissionDenied.class, () -> check.admit(endpoint));
  }

  /** The table's frame is published while a lookup for earlier ones runs. */
  @Test
  void noTableSlipsThrough() throws Exception {
    TableCheck check = check();
    TableWatch watch = check.admit(new Endpoint("127.0.0.1", 1));
    lookUp(watch, System.nanoTime());
    check.require(TableSpec.builder("t").build());
    check.expect("t", 0, 0);
    lookUp(watch, watch.dueSince("t", false, System.nanoTime()).orElseThrow());
    assertNames(watch.obstacle("t").cause(), "'t'");
  }

  @Test
  void twoLanesMayCreateTheSameTable() throws Exception {
    TableSpec spec =
        TableSpec.builder("raced")
            .column("a", QwpType.LONG)
            .designated("ts", QwpType.TIMESTAMP)
            .onMissing(OnMissingTable.CREATE)
            .build();
    List<Throwable> failures = Collections.synchronizedList(new ArrayList<>());
    Thread[] lanes = new Thread[4];
    for (int i = 0; i < lanes.length; i++) {
      lanes[i] =
          new Thread(() -> {
            try {
              check(spec).admit(endpoint);
            } catch (AdmissionDenied | InterruptedException | RuntimeException e) {
              failures.add(e);
            }
          });
      lanes[i].start();
    }
    for (Thread lane : lanes) {
      lane.join();
    }
    assertEquals(NONE, failures.stream().map(Throwable::toString).toList());
    SqlResult count =
        sql.query(endpoint, "SELECT count() n FROM tables() WHERE table_name='raced'");
    assertEquals(1L, count.value(0, "n"));
  }

  @Test
  void aServerThatIsAwayIsNotTerminal() throws Exception {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = socket.getLocalPort();
    }
    Endpoint gone = new Endpoint("127.0.0.1", port);
    AdmissionDenied e =
        assertThrows(
            AdmissionDenied.class, () -> check(TableSpec.builder("t").build()).admit(gone));
    assertFalse(e.terminal());
    assertNames(e.getMessage(), gone.toString());
  }

  @Test
  void sqlFailuresAreThoseOfTheServer() {
    SqlFailure e = assertThrows(SqlFailure.class, () -> run("SELECT * FROM table_columns('no')"));
    assertEquals(400, e.httpStatus());
  }

  @Test
  void oneLookupFollowsTheColumnsOfAllTables() throws Exception {
    TableCheck check = check();
    for (String name : List.of("near", "far")) {
      run("CREATE TABLE " + name + " (n INT, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
      check.require(TableSpec.builder(name).onMissing(OnMissingTable.FAIL).build());
    }
    TableWatch watch = check.admit(endpoint);
    for (String name : List.of("near", "far")) {
      check.expect(name, 0, Long.MAX_VALUE);
      watch.sending(name);
      run("ALTER TABLE " + name + " DROP COLUMN n");
      new ServerTables(sql, List.of(endpoint)).awaitApplied(name);
    }
    assertEquals(TableWatch.LookupResult.ALTERED, lookUp(watch, System.nanoTime()).result());
    assertEquals(Set.of("ts"), check.facts("near").orElseThrow().columns().keySet());
    assertEquals(Set.of("ts"), check.facts("far").orElseThrow().columns().keySet());
  }

  @Test
  void namesAreFoldedAsOnTheServer() throws Exception {
    for (String name : List.of("İzmir", "ΟΔΟΣ")) {
      run("CREATE TABLE '" + name + "' (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
      TableCheck check = check(TableSpec.leftToServer(name, List.of(), QwpType.TIMESTAMP));
      TableWatch watch = check.admit(endpoint);
      assertTrue(check.facts(name).isPresent(), name);
      assertEquals(TableWatch.LookupResult.SAME, lookUp(watch, System.nanoTime()).result(), name);
    }
  }
}
