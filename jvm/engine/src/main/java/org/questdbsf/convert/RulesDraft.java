package org.questdbsf.convert;

import java.util.Map;
import java.util.Set;
import org.questdbsf.qwp.QwpType;

/** The components of {@link ConversionRules}, to be set by name. Not thread-safe. */
final class RulesDraft {
  String unit = ConversionRules.UNSET;
  Map<String, String> units = Map.of();
  boolean sentinelsAreNull;
  Set<QwpType> zeroForNull = Set.of();
  Set<String> asDouble = Set.of();
  boolean refusesNewColumns;
  boolean dropsRows;
  boolean namesOptions;
  Set<String> givenAsNull = Set.of();
  boolean cutsTimes;
  boolean ignoresRecord;
  boolean givesUpHistory;
  UncheckedRows unchecked;

  /** Starts from rules that allow no lossy conversion. */
  RulesDraft() {}

  RulesDraft(ConversionRules from) {
    unit = from.unit();
    units = from.units();
    sentinelsAreNull = from.sentinelsAreNull();
    zeroForNull = from.zeroForNull();
    asDouble = from.asDouble();
    refusesNewColumns = from.refusesNewColumns();
    dropsRows = from.dropsRows();
    namesOptions = from.namesOptions();
    givenAsNull = from.givenAsNull();
    cutsTimes = from.cutsTimes();
    ignoresRecord = from.ignoresRecord();
    givesUpHistory = from.givesUpHistory();
    unchecked = from.unchecked();
  }

  ConversionRules build() {
    return new ConversionRules(
        unit,
        units,
        sentinelsAreNull,
        zeroForNull,
        asDouble,
        refusesNewColumns,
        dropsRows,
        namesOptions,
        givenAsNull,
        cutsTimes,
        ignoresRecord,
        givesUpHistory,
        unchecked);
  }
}
