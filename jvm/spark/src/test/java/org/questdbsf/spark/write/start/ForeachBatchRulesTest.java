package org.questdbsf.spark.write.start;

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
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Warning;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.BatchResults;
import org.questdbsf.spark.query.StreamPlan.Grouping;

class ForeachBatchRulesTest {
  private static final Grouping BARS =
      new Grouping(
          List.of("window", "pair"),
          Map.of("ts", Set.of("window"), "pair", Set.of("pair"), "n", Set.of("(an aggregate)")),
          true);

  /** No keys stand for a table that is unknown, and "-" for one that has none. */
  private static List<Warning> check(
      String mode, String keys, String settings, boolean speculates) {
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
    return mode.equals("rows")
        ? rules.ofRows()
        : rules.ofResults(new BatchResults(mode.equals("update"), Optional.of(BARS)), true);
  }

  @ParameterizedTest
  @CsvSource({
    "rows,   -,       timestamp=ts,                                 false,",
    "rows,   -,       timestamp=ts atomic=off,                      false, [NO_DEDUP_KEYS]",
    "rows,   -,       timestamp=ts atomic=on,                       false, [NO_DEDUP_KEYS]",
    "rows,   -,       exactly_once=on timestamp=ts,                 false,",
    "rows,   -,       ,                                             false,",
    "rows,   -,       server_timestamp=on,                          false,",
    "rows,   ,        ,                                             false,",
    "rows,   ts,      commit_on=store sf_dir=/sf,                   true,",
    "update, -,       timestamp=ts,                                 true,",
    "update, -,       timestamp=ts commit_on=store sf_dir=/sf,      true,  [NO_DEDUP_KEYS]",
    "update, ts,      exactly_once=on timestamp=ts,                 false,",
    "update, ts,      timestamp=ts allow=keys_differ_from_grouping, false,",
    "update, ts pair, timestamp=ts,                                 false,",
    "update, ,        timestamp=ts commit_on=store sf_dir=/sf,      false,",
    "update, ts pair, commit_on=store sf_dir=/sf allow=UPDATES_OUT_OF_ORDER, false,",
    "update, ts pair, ,                                             true,  spark.speculation=false",
    "update, ts pair, atomic=on,                                    true,",
    "append, ts n,    timestamp=ts,                                 true,",
    "append, ts,      timestamp=ts version_column=n,                false,",
    "append, ts pair, timestamp=ts commit_on=store sf_dir=/sf,      false,"
  })
  void aWriteGetsOnlyTheWarningThatConcernsIt(
      String mode, String keys, String settings, boolean speculates, String expected) {
    List<Warning> warnings = check(mode, keys, settings, speculates);

    assertEquals(expected == null ? 0 : 1, warnings.size(), warnings::toString);
    warnings.forEach(one -> assertTrue(one.toString().contains(expected), one::message));
  }

  @ParameterizedTest
  @CsvSource({
    "update, ts,        , KEYS_DIFFER_FROM_GROUPING, differ only in [pair]",
    "append, ts,        , KEYS_DIFFER_FROM_GROUPING, differ only in [pair]",
    "update, ts pair n, , KEYS_DIFFER_FROM_GROUPING, changes [n]",
    "update, ts pair, commit_on=store sf_dir=/sf, UPDATES_OUT_OF_ORDER, remove sf_dir"
  })
  void anUpsertThatWouldKeepWrongResultsIsRejected(
      String mode, String keys, String settings, ErrorCode code, String words) {
    String all = settings == null ? "timestamp=ts" : "timestamp=ts " + settings;
    Errors.of(code, () -> check(mode, keys, all, false), words, "allow=" + code);
  }
}
