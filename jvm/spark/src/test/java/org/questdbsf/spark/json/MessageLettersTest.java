package org.questdbsf.spark.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.questdbsf.deadletter.RowReplay;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.ShownRows;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.task.OneTask;

/**
 * The letter that a task writes for a message has all that a replay needs to store the missing
 * rows.
 */
class MessageLettersTest extends WithTestServer {
  private final ObjectMapper json = new ObjectMapper();
  @TempDir Path dir;
  private OneTask task;

  static List<SampleFeed> layouts() {
    return SampleFeed.layouts();
  }

  /** Returns the warnings. */
  private List<String> write(List<String> messages, Map<String, String> options) throws Exception {
    options.putAll(
        Map.of("addr", "127.0.0.1:" + server.port(), "table", table, "create_table", "on"));
    options.putAll(Map.of("on_row_error", "dead_letter", "dead_letter_dir", dir.toString()));
    task = OneTask.creatingTable(SampleFeed.FRAME, options);
    return task.write(SampleFeed.frameOf(messages));
  }

  private List<String> letters(int expected) throws IOException {
    File[] files = dir.toFile().listFiles();
    assertEquals(1, files.length);
    List<String> lines = Files.readAllLines(files[0].toPath());
    assertEquals(expected, lines.size());
    return lines;
  }

  /** Returns why the letter stays, or null if it was sent. */
  private String replay(String letter, Map<String, String> options) throws Exception {
    Map<String, Object> flags = new HashMap<>(options);
    flags.put("table", table);
    flags.put(
        "columns",
        task.settings().plan().inOrder().stream().map(RowPlan.ColumnPlan::name).toList());
    String line = "[" + json.writeValueAsString(flags) + "," + letter + "]";
    try (RowReplay replay = new RowReplay("ws::addr=127.0.0.1:" + server.port() + ";")) {
      return replay.send(List.of(line))[0];
    }
  }

  /** Returns a letter in which a user has replaced the message, with a text or an object. */
  private String corrected(String letter, Object message) throws IOException {
    JsonNode line = json.readTree(letter);
    ((ObjectNode) line.get("row")).set("value", json.valueToTree(message));
    return line.toString();
  }

  private void assertStored(String columns, List<String> rows) {
    List<Object[]> found = queryApplied("SELECT " + columns + " FROM " + table);
    assertEquals(
        rows.stream().sorted().toList(), found.stream().map(ShownRows::ofQuery).sorted().toList());
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void aLayoutGivesTheSameRowsInAWriteAndAReplay(SampleFeed feed) throws Exception {
    List<String> messages = new ArrayList<>(feed.messages());
    feed.messages().forEach(message -> messages.add(message + "oops"));
    assertEquals(List.of(), write(messages, feed.options()));
    assertStored("*", feed.rows());

    for (String letter : letters(feed.messages().size())) {
      assertNull(replay(letter.replace("oops", ""), Map.of()));
    }
    assertStored("*", SampleFeed.repeated(feed.rows(), 2));
  }

  private static String trades(String... prices) {
    return Stream.of(prices)
        .map(price -> "{\"t\": 1767250800000, \"p\": " + price + "}")
        .collect(Collectors.joining(", ", "{\"data\": [", "], \"pair\": \"A\"}"));
  }

  @Test
  void onlyTheRefusedRowsOfAMessageAreSentAndOnlyTogether() throws Exception {
    var options = SampleFeed.parsing("t TIMESTAMP, n INT, pair STRING, p INT");
    options.putAll(Map.of("json_rows", "data", "json_fields", "n #, pair $.pair"));
    String whole = trades("7", "8");
    write(
        List.of(trades("1", "\"x\"", "3", "\"y\""), whole.substring(0, whole.length() - 3)),
        options);
    assertStored("n, pair, p", List.of("[0, \"A\", 1]", "[2, \"A\", 3]"));
    String partlyStored = letters(2).get(0);
    String cutOff = letters(2).get(1);
    Errors.says(json.readTree(partlyStored).get("reason").asText(), "position 1");

    Errors.says(replay(corrected(partlyStored, trades("1", "2", "3", "\"y\"")), Map.of()), "'y'");
    Errors.says(replay(cutOff, Map.of()), "ends too early");
    assertStored("n, p", List.of("[0, 1]", "[2, 3]"));

    assertNull(replay(corrected(partlyStored, trades("1", "2", "3", "4")), Map.of()));
    assertStored("n, p", List.of("[0, 1]", "[1, 2]", "[2, 3]", "[3, 4]"));

    assertNull(replay(corrected(cutOff, whole), Map.of()));
    assertStored("n, p", List.of("[0, 1]", "[1, 2]", "[2, 3]", "[3, 4]", "[0, 7]", "[1, 8]"));
  }

  @Test
  void eachRejectedRowOfAMessageCountsTowardsTheLimit() {
    var options = SampleFeed.parsing("t TIMESTAMP, n INT, pair STRING, p INT");
    options.putAll(Map.of("json_rows", "data", "json_fields", "n #, pair $.pair"));
    options.put("max_dead_letter_rows", "2");
    var messages = List.of(trades("\"x\"", "\"y\"", "\"z\""));
    Errors.of(ErrorCode.VALUE_INVALID, () -> write(messages, options), "max_dead_letter_rows=2");
  }

  /** Returns the letter of an object whose keys a and c are stored, and b and d are rejected. */
  private String letterOfASplitObject() throws Exception {
    var options = SampleFeed.parsing("t TIMESTAMP, id STRING, v INT");
    options.putAll(
        Map.of("json_rows", "[each]", "json_fields", "t $.t, id [key], v @", "json_nulls", "-"));
    write(
        List.of(
            "{\"t\": 1767250800, \"a\": 1, \"b\": \"ground\", \"c\": \"-\", \"d\": \"ground\"}"),
        options);
    return letters(1).get(0);
  }

  @Test
  void aReplayOfASplitObjectSendsNoOtherKey() throws Exception {
    String letter = letterOfASplitObject();
    Errors.says(replay(letter, Map.of()), "json_nulls");

    String message = "{\"t\": 1767250800, \"a\": 1, \"b\": \"ground\", \"c\": \"-\", \"d\": \"-\"}";
    assertNull(replay(corrected(letter, message), Map.of("json_nulls", "ground")));
    assertStored("id, v", List.of("[\"a\", 1]", "[\"b\", null]", "[\"c\", null]", "[\"d\", null]"));
  }

  @Test
  void aPartlyStoredObjectMustKeepTheOrderOfItsKeys() throws Exception {
    String letter = letterOfASplitObject();
    JsonNode reordered =
        json.readTree("{\"t\": 1767250800, \"b\": 2, \"a\": 1, \"d\": 4, \"c\": \"-\"}");
    Errors.says(replay(corrected(letter, reordered), Map.of()), "another order");
    assertStored("id, v", List.of("[\"a\", 1]", "[\"c\", null]"));
  }

  @Test
  void aReplayTakesCorrectedOptions() throws Exception {
    String good = "{\"ts\": 1767250800, \"day\": null, \"up\": true, \"big\": 1, \"far\": 1}";
    String bad = "{\"ts\": 5, \"day\": 20454, \"big\": 9007199254740993, \"far\": \"Infinity\"}";
    write(
        List.of(good, bad),
        SampleFeed.parsing("ts TIMESTAMP, day DATE, up BOOLEAN, big DOUBLE, far DOUBLE"));
    Map<String, String> cures = new HashMap<>();
    cures.put("timestamp_units", "TS s");
    cures.put("nulls_boolean", "zero");
    cures.put("decimals_double", "far, big");
    cures.put("sentinel_values", "null");
    cures.put("json_formats", "big days");
    String letter = letters(1).get(0);
    Errors.says(replay(letter, cures), "no format for column 'big'");

    cures.put("json_formats", "day days");
    assertNull(replay(letter, cures));
    assertStored(
        "*",
        List.of(
            "[\"2026-01-01T07:00:00.000000Z\", null, true, 1, 1]",
            "[\"1970-01-01T00:00:05.000000Z\", \"2026-01-01T00:00:00.000000Z\", false,"
                + " 9007199254740992, null]"));
  }

  @Test
  void aReplayStoresNestedValuesAndLocalTimesAsTheSinkDoes() throws Exception {
    var options =
        SampleFeed.parsing(
            "at TIMESTAMP, d DATE, w TIMESTAMP_NTZ, raw STRING,"
                + " row MAP<STRING, ARRAY<STRUCT<t TIMESTAMP, p DECIMAL(5,2)>>>");
    options.put("unsupported", "json");
    String message =
        """
        {"d": "2026-01-01", "w": "2026-01-01 07:00", "raw": {"a": [1.5]},
         "row": {"k": [{"P": "1", "x": 1, "t": "2026-01-01"}]}, "at": %s}
        """;
    write(List.of(message.formatted("1767250800000000"), message.formatted("5")), options);
    assertNull(replay(letters(1).get(0), Map.of("timestamp_unit", "s")));

    assertStored("\"at\"::LONG", List.of("[1767250800000000]", "[5000000]"));
    Object[] values = {
      "2026-01-01T00:00:00.000000Z",
      "2026-01-01T07:00:00.000000Z",
      "{\"a\":[1.5]}",
      "{\"k\":[{\"t\":\"2025-12-31T18:30:00Z\",\"p\":1.00}]}"
    };
    assertStored("d, w, raw, \"row\"", Collections.nCopies(2, ShownRows.ofQuery(values)));
  }
}
