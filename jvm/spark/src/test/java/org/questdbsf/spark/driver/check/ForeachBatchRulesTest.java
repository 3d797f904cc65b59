package org.questdbsf.spark.driver.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.internals.BatchResults;
import org.questdbsf.spark.internals.StreamPlan.Grouping;
import org.questdbsf.spark.options.SfOptions;

class ForeachBatchRulesTest {
  private static final Grouping BARS =
      new Grouping(
          List.of("window", "pair"), Map.of("ts", Set.of("window"), "pair", Set.of("pair")), false);

  /** No keys stand for a table that is unknown, and "-" for one that has none. */
  @ParameterizedTest
  @CsvSource({
    "append,   -,       timestamp=ts,                       false,",
    "append,   -,       timestamp=ts atomic=off,            false, [NO_DEDUP_KEYS]",
    "append,   -,       timestamp=ts atomic=on,             false, [NO_DEDUP_KEYS]",
    "append,   -,       exactly_once=on timestamp=ts,       false,",
    "append,   -,       ,                                   false,",
    "append,   -,       server_timestamp=on,                false,",
    "append,   ,        ,                                   false,",
    "append,   ts,      commit_on=store sf_dir=/sf,         true,",
    "update,   -,       commit_on=store sf_dir=/sf,         true,  [OUTDATED_RESULTS_KEPT]",
    "complete, -,       ,                                   false, in complete mode",
    "update,   -,       ,                                   false, give the rows a timestamp",
    "update,   -,       timestamp=ts,                       false, DEDUP ENABLE",
    "update,   -,       server_timestamp=on,                false, replace server_timestamp",
    "update,   ts,      exactly_once=on timestamp=ts,       false, remove exactly_once",
    "update,   ts,      ,                                   false, differ only in [pair]",
    "update,   ts pair, ,                                   false,",
    "complete, ts pair, ,                                   false,",
    "update,   ,        ,                                   false,",
    "update,   ts pair, commit_on=store sf_dir=/sf,         false, remove sf_dir commit_on",
    "update,   ts pair, ,                                   true,  spark.speculation=false",
    "update,   ts pair, atomic=on,                          true,"
  })
  void aWriteGetsOnlyTheWarningThatConcernsIt(
      String mode, String keys, String settings, boolean speculates, String expected) {
    Map<String, String> options = new HashMap<>(Map.of("addr", "h", "table", "t"));
    Stream.ofNullable(settings)
        .flatMap(all -> Stream.of(all.split(" ")))
        .forEach(setting -> options.put(setting.split("=")[0], setting.split("=")[1]));
    var rules =
        new ForeachBatchRules(
            SfOptions.of(options),
            Optional.ofNullable(keys)
                .map(names -> names.equals("-") ? List.of() : List.of(names.split(" "))),
            true,
            new SparkConf(false).set("spark.speculation", String.valueOf(speculates)));

    List<Warning> warnings =
        mode.equals("append")
            ? rules.ofRows()
            : rules.ofResults(new BatchResults(mode.equals("complete"), Optional.of(BARS)));

    assertEquals(expected == null ? 0 : 1, warnings.size(), warnings::toString);
    warnings.forEach(
        one -> assertTrue(one.toString().replace(",", "").contains(expected), one::message));
  }

  @ParameterizedTest
  @CsvSource({
    "false, ts pair, FILTERED_RESULTS_KEPT",
    "true,  ts pair, FILTERED_RESULTS_KEPT",
    "true,  -,       OUTDATED_RESULTS_KEPT"
  })
  void filteredResultsGetTheirWarningIfTheyAreUpserted(
      boolean complete, String keys, WarningCode code) {
    var rules =
        new ForeachBatchRules(
            SfOptions.of(Map.of("addr", "h", "table", "t", "timestamp", "ts")),
            Optional.of(keys.equals("-") ? List.of() : List.of(keys.split(" "))),
            true,
            new SparkConf(false));
    var filtered = new Grouping(BARS.groups(), BARS.sources(), true);

    List<Warning> warnings = rules.ofResults(new BatchResults(complete, Optional.of(filtered)));

    assertEquals(List.of(code), warnings.stream().map(Warning::code).toList());
  }
}
