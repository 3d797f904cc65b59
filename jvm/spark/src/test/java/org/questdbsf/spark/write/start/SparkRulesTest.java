package org.questdbsf.spark.write.start;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.spark.SparkConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan;

/** Tests the rules that depend on Spark's configuration. */
class SparkRulesTest {
  @ParameterizedTest
  @CsvSource({"Update,true,true", "Update,false,false", "Append,true,false", ",true,true"})
  void onlyUpdateModeBesideSpeculationGetsAWarning(String mode, String speculation, boolean warns) {
    SparkConf conf = new SparkConf(false).set("spark.speculation", speculation);
    boolean updates = SparkRules.updates(options(null), stream(mode, Answer.UNKNOWN, Answer.NO));
    assertEquals(warns, updates && SparkRules.speculationWarning("It runs", conf).isPresent());
  }

  private static StreamPlan stream(String mode, Answer stateless, Answer realTime) {
    Answer update = mode == null ? Answer.UNKNOWN : Answer.of(mode.equals("Update"));
    return new StreamPlan(update, stateless, realTime, Optional.empty());
  }

  private static SfOptions options(String keysOption) {
    SfOptions options =
        SfOptions.of(Map.of("addr", "h", "table", "t", "create_table", "on", "timestamp", "ts"));
    return keysOption == null ? options : options.with(SfOption.valueOf(keysOption), "id");
  }

  /** No table keys stand for a table that is unknown, and "-" for one that has none. */
  @ParameterizedTest
  @CsvSource({
    "Update,,,true",
    "Update,,-,true",
    "Update,,ts,false",
    "Update,DEDUP_KEYS,,false",
    "Update,DEDUP_KEYS,-,true",
    "Update,UPDATE_KEYS,,false",
    "Append,,,false"
  })
  void aStatelessQueryWithoutKeysIsWarnedOfDuplicates(
      String mode, String keysOption, String tableKeys, boolean warns) {
    List<String> keys =
        tableKeys == null ? null : tableKeys.equals("-") ? List.of() : List.of(tableKeys);
    StreamPlan running = stream(mode, Answer.YES, Answer.YES);
    SfOptions lingering = SparkRules.withLinger(options(keysOption), running);
    assertEquals(warns, SparkRules.duplicatesWarning(lingering, running, keys).isPresent());
  }

  @ParameterizedTest
  @CsvSource({"Update", "Append"})
  void onlyRowsWithATimestampAreWarnedOfMissingKeys(String mode) {
    StreamPlan running = stream(mode, Answer.YES, Answer.NO);
    Function<SfOptions, Optional<Warning>> warning =
        options ->
            SparkRules.duplicatesWarning(options, running, null)
                .or(() -> SparkRules.appendWarning(options, running, null));
    assertEquals(Optional.empty(), warning.apply(options(null)));
    SfOptions direct = options(null).with(SfOption.ATOMIC, "off");
    Warning given = warning.apply(direct).orElseThrow();
    assertEquals(WarningCode.NO_DEDUP_KEYS, given.code());
    assertTrue(given.message().split(" ").length <= 50, given::message);
    SfOptions timeless = direct.without(SfOption.TIMESTAMP);
    assertEquals(Optional.empty(), warning.apply(timeless.with(SfOption.SERVER_TIMESTAMP, "on")));
  }

  @ParameterizedTest
  @CsvSource({"YES,,100", "YES,7,7", "NO,,", "UNKNOWN,,100"})
  void onlyRealTimeModeLingersByItself(Answer realTime, String given, String expected) {
    SfOptions options =
        given == null ? options(null) : options(null).with(SfOption.LINGER_MILLIS, given);
    SfOptions used = SparkRules.withLinger(options, stream("Update", Answer.UNKNOWN, realTime));
    assertEquals(expected, used.text(SfOption.LINGER_MILLIS).orElse(null));
  }
}
