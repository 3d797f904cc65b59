package org.questdbsf.spark.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.apache.spark.SparkConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.spark.driver.SparkRules.Running;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/** Tests the rules that depend on Spark's configuration. */
class SparkRulesTest {
  @ParameterizedTest
  @CsvSource({"Update,true,true", "Update,false,false", "Append,true,false", ",true,false"})
  void onlyUpdateModeBesideSpeculationGetsAWarning(String mode, String speculation, boolean warns) {
    SparkConf conf = new SparkConf(false).set("spark.speculation", speculation);
    boolean updates = new Running(mode, null).updates(options(null));
    assertEquals(warns, SparkRules.speculationWarning(updates, conf).isPresent());
  }

  private static SfOptions options(String keysOption) {
    SfOptions options = SfOptions.of(Map.of("addr", "h", "table", "t", "create_table", "on"));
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
    Running running = new Running(mode, "RealTimeTrigger(300000)", true);
    assertEquals(
        warns, SparkRules.duplicatesWarning(options(keysOption), running, keys).isPresent());
  }

  @ParameterizedTest
  @CsvSource({"RealTimeTrigger(1),,100", "RealTimeTrigger(1),7,7", "ProcessingTimeTrigger(0),,"})
  void onlyRealTimeModeLingersByItself(String trigger, String given, String expected) {
    SfOptions options =
        given == null ? options(null) : options(null).with(SfOption.LINGER_MILLIS, given);
    SfOptions used = SparkRules.withLinger(options, new Running("Update", trigger));
    assertEquals(expected, used.text(SfOption.LINGER_MILLIS).orElse(null));
  }
}
