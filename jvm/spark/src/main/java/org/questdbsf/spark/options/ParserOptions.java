package org.questdbsf.spark.options;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.Map;

/** Reads a write's options for the parser of DataFrames, which needs no server and no table. */
public final class ParserOptions {
  private ParserOptions() {}

  /**
   * Checks each value, but not the rules of delivery.
   *
   * @throws org.questdbsf.error.SfException CONFIG_*
   */
  public static SfOptions of(Map<String, String> given) {
    SfOptions options = SfOptions.parse(given, null);
    if (!options.isSet(SfOption.JSON_COLUMN) || !options.isSet(SfOption.JSON_SCHEMA)) {
      throw OptionRules.missing(
          "the parser needs json_column and json_schema; set them to the column of messages, and to"
              + " fields such as \"at TIMESTAMP, fare DOUBLE\".");
    }
    try {
      var unused = ZoneId.of(options.get(SfOption.NTZ_ZONE));
    } catch (DateTimeException e) {
      throw OptionRules.invalid("ntz_zone is not a time zone; use a name such as Europe/Paris.");
    }
    return options.without(SfOption.EXACTLY_ONCE); // only a write adds row ids
  }
}
