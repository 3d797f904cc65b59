package org.questdbsf.deadletter;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.net.JsonString;

/** A record that would replace a different stored row stays, unless the replay may replace rows. */
class ReplacementsTest extends WithTestServer {
  private static final String TIME = "2024-01-01T00:00:00Z";
  private static final String[] SENT = {null};

  /** A case has a type and two of its values, which are tried in a key and in another column. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          BOOLEAN       | true                                   | false
          BYTE          | -128                                   | 0
          INT           | -7                                     | null
          LONG          | 9007199254740993                       | 9007199254740992
          FLOAT         | 0.1                                    | 0.10000001
          DOUBLE        | 0.0012345678901234567                  | 0.001234567890123457
          DOUBLE        | 1e300                                  | null
          DECIMAL(4,2)  | 1.50                                   | null
          DECIMAL(40,2) | 100                                    | -100.01
          SYMBOL INDEX  | "it's é"                               | null
          VARCHAR       | "a "                                   | "a"
          VARCHAR       | "a\\u0000"                             | "a"
          STRING        | ""                                     | null
          CHAR          | "é"                                    | "e"
          TIMESTAMP_NS  | "2024-01-01T00:00:00.000000001Z"       | "2024-01-01T00:00:00Z"
          DATE          | "1969-12-31T00:00:00Z"                 | null
          UUID          | "0000000A-0000-0000-8000-000000000001" | null
          LONG256       | "0x0100000000000000000a"               | null
          IPV4          | "200.0.0.1"                            | null
          GEOHASH(3c)   | "u0z"                                  | null
          GEOHASH(12c)  | "zzzzzzzzzzzz"                         | "000000000000"
          BINARY        | "AP8="                                 | null
          DOUBLE[][]    | [[1, null], [0.1, 4]]                  | [[1, null, 0.1, 4]]
          """)
  void onlyEqualValuesCountAsEqual(String type, String one, String other)
      throws InterruptedException {
    boolean isKey = !type.endsWith("[]") && !type.equals("BINARY");
    create("k %s, v %s".formatted(isKey ? type : "VARCHAR", type));
    String[] keys = isKey ? new String[] {one, other} : new String[] {"\"a\"", "\"b\""};
    assertArrayEquals(new String[2], replay(record(keys[0], one), record(keys[1], other)));
    String[] reasons =
        replay(
            record(keys[0], one),
            record(keys[1], other),
            record(keys[0], other),
            record(keys[1], one));
    assertNull(reasons[0]);
    assertNull(reasons[1]);
    assertStays("differs in column 'v'", reasons[2]);
    assertStays("differs in column 'v'", reasons[3]);
    assertRowCount(2);
  }

  @Test
  void aRecordStaysUntilItMayReplaceTheRow() throws InterruptedException {
    create("k LONG, v LONG");
    insert("(1, 10, '%s')".formatted(TIME));
    String[] reasons = replay(record("1", "11"), record("2", "20"));
    assertStays("table '%s' with k=1, ts=%s".formatted(table, TIME), reasons[0]);
    assertNull(reasons[1]);
    assertEquals("[[1, 10], [2, 20]]", stored());
    try (RowReplay replay = open()) {
      assertArrayEquals(SENT, send(replay, ", \"replace\": true", record("1", "11")));
    }
    assertEquals("[[1, 11], [2, 20]]", stored());
  }

  @Test
  void aRecordThatOmitsAStoredValueStays() throws InterruptedException {
    create("k LONG, v LONG, note VARCHAR, flag BOOLEAN");
    insert("(1, 10, 'filled in', false, '%1$s'), (2, 20, null, false, '%1$s')".formatted(TIME));
    String[] reasons = replay(record("1", "10"), record("2", "20"));
    assertStays("column 'note'", reasons[0]);
    assertNull(reasons[1]);
  }

  @Test
  void aRecordReplacesOnlyTheRowsThatItsReplayHasAdded() throws InterruptedException {
    create("k LONG, v LONG");
    insert("(1, 10, '%s')".formatted(TIME));
    try (RowReplay replay = open()) {
      assertArrayEquals(
          new String[3], send(replay, "", record("1", "10"), record("2", "20"), record("3", "30")));
      insert("(3, 39, '%s')".formatted(TIME));
      String[] reasons = send(replay, "", record("1", "11"), record("2", "21"), record("3", "31"));
      assertStays("k=1", reasons[0]);
      assertNull(reasons[1]);
      assertStays("k=3", reasons[2]);
      assertArrayEquals(SENT, send(replay, "", record("2", "22")));
    }
    assertEquals("[[1, 10], [2, 22], [3, 39]]", stored());
  }

  @Test
  void aRecordStaysWhileTheWalCannotBeApplied() throws InterruptedException {
    create("k LONG, v LONG");
    server.sql("ALTER TABLE %s SUSPEND WAL".formatted(table));
    insert("(1, 10, '%s')".formatted(TIME));
    assertStays("RESUME WAL", replay(record("1", "11"))[0]);
    server.sql("ALTER TABLE %s RESUME WAL".formatted(table));
    assertStays("differs", replay(record("1", "11"))[0]);
    assertEquals("[[1, 10]]", stored());
  }

  @Test
  void noRowOfAMessageIsSentUntilTheOutdatedOneIsRemoved() throws InterruptedException {
    create("k LONG, v LONG");
    insert("(1, 10, '%s')".formatted(TIME));
    String message =
        """
        {"timestamp": "ts", "row": {"ts": "%s", "m": %s}, "json": {"column": "m", "zone": "UTC",
          "rows": [], "count": 2, "positions": [0, 1], "fields": [
            {"name": "k", "path": [{"key": "k"}], "type": "long", "nullable": true},
            {"name": "v", "path": [{"key": "v"}], "type": "long", "nullable": true}]}}
        """
            .formatted(TIME, JsonString.quote("[{\"k\": 1, \"v\": 11}, {\"k\": 2, \"v\": 20}]"));
    assertStays("remove only that row", replay(message)[0]);
    assertEquals("[[1, 10]]", stored());
    assertArrayEquals(SENT, replay(message.replace("[0, 1]", "[1]")));
    assertEquals("[[1, 10], [2, 20]]", stored());
  }

  /** The lists of the records' timestamps and keys match far more rows than one answer has. */
  @Test
  void eachOfManyRecordsIsComparedWithItsOwnRow() throws InterruptedException {
    int records = KeyedTable.ROWS_PER_QUERY + 44;
    create("k LONG, v LONG");
    server.sql(
        "INSERT INTO %1$s SELECT (x - 1) %% %2$s, 0, cast((x - 1) / %2$s * 1000 AS timestamp)"
                .formatted(table, records)
            + " FROM long_sequence(%s)".formatted(records * records));
    String[] reasons =
        replay(
            IntStream.range(0, records)
                .mapToObj(n ->
                    record("" + n, "" + n % 2)
                        .replace(TIME, "1970-01-01T00:00:00.%03dZ".formatted(n)))
                .toArray(String[]::new));
    for (int n = 0; n < records; n++) {
      assertEquals(n % 2 == 1, reasons[n] != null, n + ": " + reasons[n]);
    }
  }

  @AfterEach
  void dropTable() {
    server.sql("DROP TABLE IF EXISTS " + table);
  }

  private void create(String columns) {
    server.sql(
        "CREATE TABLE %s (%s, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
                .formatted(table, columns)
            + " DEDUP UPSERT KEYS(ts, k)");
  }

  private void insert(String rows) {
    server.sql("INSERT INTO %s VALUES %s".formatted(table, rows));
  }

  private String stored() {
    return Arrays.deepToString(queryApplied("SELECT k, v FROM " + table + " ORDER BY k").toArray());
  }

  private static String record(String key, String value) {
    return "{\"timestamp\": \"ts\", \"row\": {\"k\": %s, \"v\": %s, \"ts\": \"%s\"}}"
        .formatted(key, value, TIME);
  }

  private static RowReplay open() {
    return new RowReplay("ws::addr=127.0.0.1:" + server.port() + ";");
  }

  private String[] replay(String... records) throws InterruptedException {
    try (RowReplay replay = open()) {
      return send(replay, "", records);
    }
  }

  private String[] send(RowReplay replay, String flags, String... records)
      throws InterruptedException {
    List<String> lines =
        Stream.of(records)
            .map(one -> "[{\"table\": \"%s\"%s},%s]".formatted(table, flags, one))
            .toList();
    return replay.send(lines);
  }

  private static void assertStays(String words, String reason) {
    assertNotNull(reason, "the record was sent");
    assertTrue(reason.contains(words), reason);
  }
}
