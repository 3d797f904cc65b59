package org.questdbsf.spark.json;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.RowReceiver;
import org.questdbsf.spark.write.task.OneTask;

/**
 * Feeds are written by options alone, and a field that does not match its messages is never silent.
 */
class FeedsTest {
  @RegisterExtension final RowReceiver receiver = new RowReceiver();

  static List<SampleFeed> feeds() {
    return SampleFeed.all();
  }

  static Stream<SampleFeed> feedsThatNeedAChange() {
    return feeds().stream().filter(feed -> !feed.change().isEmpty());
  }

  private OneTask planned(Map<String, String> options) throws Exception {
    return OneTask.ofBatch(SampleFeed.FRAME, receiver.options(options));
  }

  private void assertWritten(List<String> rows, List<String> messages, Map<String, String> options)
      throws Exception {
    OneTask task = planned(options);
    assertEquals(List.of(), task.write(SampleFeed.frameOf(messages)), "warnings");
    assertEquals(rows, receiver.rowsOf(task));
  }

  private String errorOrWarnings(List<String> messages, Map<String, String> options)
      throws Exception {
    try {
      return String.join("\n", planned(options).write(SampleFeed.frameOf(messages)));
    } catch (SfException e) {
      return e.getMessage();
    }
  }

  @Test
  void allFeedsAreRead() {
    assertEquals(35, feeds().size());
  }

  @ParameterizedTest
  @MethodSource("feeds")
  void aFeedGivesItsRowsWithoutAWarning(SampleFeed feed) throws Exception {
    assertWritten(feed.rows(), feed.messages(), feed.options());
  }

  @ParameterizedTest
  @MethodSource("feedsThatNeedAChange")
  void theFirstTryNamesTheChange(SampleFeed feed) throws Exception {
    String told = errorOrWarnings(feed.messages(), feed.firstTry());
    Map.Entry<String, String> option = feed.change().entrySet().iterator().next();
    Errors.says(told, option.getKey());
    if (option.getValue().contains("TIMESTAMP_NS")) {
      Errors.says(told, "TIMESTAMP_NS");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"bid": 9, "ask": 10} | {"bid": 3}   | t $.meta.t, id [key]          | $.BTC.ask
          [{"Bid": 9}]          | [{"bid": 3}] | t $.meta.t, id [key]          | $.BTC[0].bid
          [[9]]                 | [[3]]        | t $.meta.t, id [key], bid [0] | $.BTC[0][0]
          """)
  void aKeyThatAFieldNamesNeverLosesItsRowInSilence(
      String btc, String eth, String fields, String pathIntoRow) throws Exception {
    var messages =
        List.of("{\"meta\": {\"t\": 1767250800}, \"BTC\": %s, \"ETH\": %s}".formatted(btc, eth));
    var options = SampleFeed.parsing("t TIMESTAMP, id STRING, bid INT, btc INT");
    options.put("json_rows", "[each]");
    options.put("json_fields", fields + ", btc " + pathIntoRow);
    Errors.says(errorOrWarnings(messages, options), "the key 'BTC' looks like a row");

    options.put("json_schema", "t TIMESTAMP, id STRING, bid INT");
    options.put("json_fields", fields);
    var rows =
        List.of(
            "[\"2026-01-01T07:00:00.000000Z\", \"BTC\", 9]",
            "[\"2026-01-01T07:00:00.000000Z\", \"ETH\", 3]");
    assertWritten(rows, messages, options);
  }

  @Test
  void aBookWithOneSideIsStoredAsItsErrorSays() throws Exception {
    var messages = List.of("{\"meta\": {\"t\": 1767250800}, \"bids\": [[9, 1], [8, 2]]}");
    var options = SampleFeed.parsing("t TIMESTAMP, id STRING, bid INT, btc INT");
    options.put("json_fields", "t $.meta.t, id [key], bid [0], btc [1]");
    options.put("json_rows", "[bids|asks]");
    Errors.says(errorOrWarnings(messages, options), "use [each]");

    options.put("json_rows", "[each]");
    var rows =
        List.of(
            "[\"2026-01-01T07:00:00.000000Z\", \"bids\", 9, 1]",
            "[\"2026-01-01T07:00:00.000000Z\", \"bids\", 8, 2]");
    assertWritten(rows, messages, options);
  }

  @Test
  void anIndexIntoTheSplitArrayIsRefused() {
    var options = SampleFeed.parsing("t TIMESTAMP, n INT, pair STRING, p INT");
    options.put("json_rows", "data");
    options.put("json_fields", "n #, pair $.data[0].pair");
    Errors.of(ErrorCode.CONFIG_INVALID_VALUE, () -> planned(options), "Leave out the index");
  }

  @Test
  void anAbsentFieldWarnsOnceAfterManyRows() throws Exception {
    var options = SampleFeed.parsing("ts TIMESTAMP, device_id STRING");
    var batch = Collections.nCopies(70, "{\"ts\": 1767250800, \"deviceId\": \"a\"}");
    assertEquals("", errorOrWarnings(batch, options));
    assertEquals("", errorOrWarnings(batch, options));
    Errors.says(errorOrWarnings(batch, options), "device_id", "'deviceId'");
    assertEquals("", errorOrWarnings(batch, options));
  }
}
