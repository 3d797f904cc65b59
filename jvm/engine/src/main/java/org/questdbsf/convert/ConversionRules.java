package org.questdbsf.convert;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;

/**
 * The user's settings for converting values to their columns' types. A slot stores these rules, so
 * its frames are checked in the same way by whichever process sends them.
 *
 * @param unit the unit of integers that become times: s, ms, us, ns, {@link #UNSET} or {@link
 *     #OF_COLUMN}
 * @param units overrides of {@code unit}, by folded column name
 * @param sentinelsAreNull whether a value that QuestDB reads as null is written as null
 * @param zeroForNull the types without a null in which a null becomes zero
 * @param asDouble folded names of the columns in which decimals may be rounded to DOUBLE
 * @param refusesNewColumns whether a column that the table lacks is an error
 * @param dropsRows whether rows that do not fit become dead letters
 * @param namesOptions whether refusals may advise the sink's options
 * @param givenAsNull folded names of the columns that a plain sender was told to leave null. A
 *     DEDUP key may be set to null but not omitted, and a frame encodes both alike
 * @param cutsTimes whether a time loses the digits that its column cannot hold
 * @param ignoresRecord whether recorded lengths and dates do not apply: {@code record_types=off}
 * @param givesUpHistory whether a new column may cost a live view its history
 * @param unchecked null unless a plain sender has left rows to the checks of the send loop
 */
public record ConversionRules(
    String unit,
    Map<String, String> units,
    boolean sentinelsAreNull,
    Set<QwpType> zeroForNull,
    Set<String> asDouble,
    boolean refusesNewColumns,
    boolean dropsRows,
    boolean namesOptions,
    Set<String> givenAsNull,
    boolean cutsTimes,
    boolean ignoresRecord,
    boolean givesUpHistory,
    UncheckedRows unchecked) {
  /** A key of the stored form that is left out while it is false. */
  public static final String CUTS_TIMES = "cuts_times";

  /** A key of the stored form that is left out while it is false. */
  public static final String IGNORES_RECORD = "ignores_record";

  /** A key of the stored form that is left out while it is false. */
  private static final String GIVES_UP_HISTORY = "gives_up_history";

  /** A key of the stored form that is left out while it is empty. */
  public static final String GIVEN_AS_NULL = "given_as_null";

  /** Microseconds, unless the number looks like a date, or like a count in another unit. */
  public static final String UNSET = "unset";

  /** As {@link #UNSET}, in the unit of the column. */
  public static final String OF_COLUMN = "column";

  public static final List<String> UNITS = List.of("s", "ms", "us", "ns");

  /** The rules that allow no lossy conversion and drop no row. */
  public static final ConversionRules STRICT = new RulesDraft().build();

  /** The rules of a plain sender. */
  public static final ConversionRules PLAIN = STRICT.withUnit(OF_COLUMN);

  public ConversionRules {
    units = Map.copyOf(units);
    zeroForNull = Set.copyOf(zeroForNull);
    asDouble = Set.copyOf(asDouble);
    givenAsNull = Set.copyOf(givenAsNull);
  }

  /** The unit of one column's integers. */
  public String unitOf(String column) {
    return units.getOrDefault(Names.fold(column), unit);
  }

  /** Returns a copy with another default unit. */
  public ConversionRules withUnit(String other) {
    RulesDraft copy = new RulesDraft(this);
    copy.unit = other;
    return copy.build();
  }

  /** Returns a copy with another unit for one column. */
  public ConversionRules withUnitOf(String column, String other) {
    Map<String, String> all = new HashMap<>(units);
    all.put(Names.fold(column), other);
    RulesDraft copy = new RulesDraft(this);
    copy.units = all;
    return copy.build();
  }

  /** Returns a copy with more columns, by folded name, that were given as null. */
  public ConversionRules withNullsIn(Set<String> columns) {
    RulesDraft copy = new RulesDraft(this);
    copy.givenAsNull = union(givenAsNull, columns);
    return copy.build();
  }

  /** Returns a copy for these rows, or for none if they are null. */
  public ConversionRules with(UncheckedRows rows) {
    RulesDraft copy = new RulesDraft(this);
    copy.unchecked = rows;
    return copy.build();
  }

  /** Whether a null in a column, by folded name, can only be an explicit one. */
  public boolean isGivenAsNull(String column) {
    return givenAsNull.contains(column)
        && (unchecked == null || unchecked.givenByAll().contains(column));
  }

  /** Returns a copy that cuts times if asked to. */
  public ConversionRules cuttingTimes(boolean cuts) {
    RulesDraft copy = new RulesDraft(this);
    copy.cutsTimes = cutsTimes || cuts;
    return copy.build();
  }

  /** Returns a copy that ignores recorded lengths and dates if asked to. */
  public ConversionRules ignoringRecord(boolean ignores) {
    RulesDraft copy = new RulesDraft(this);
    copy.ignoresRecord = ignoresRecord || ignores;
    return copy.build();
  }

  /** Returns a copy that gives up the history of live views if asked to. */
  public ConversionRules givingUpHistory(boolean givesUp) {
    RulesDraft copy = new RulesDraft(this);
    copy.givesUpHistory = givesUpHistory || givesUp;
    return copy.build();
  }

  /** Returns a copy for an interface that lacks the sink's options. */
  public ConversionRules withoutOptions() {
    RulesDraft copy = new RulesDraft(this);
    copy.namesOptions = false;
    return copy.build();
  }

  /**
   * Adds what later rules allow, so that a corrected option also frees the stored rows. Whether the
   * record applies is not amended, because that changes values, and the rows may be another's.
   */
  public ConversionRules amendedBy(ConversionRules later) {
    Map<String, String> allUnits = new HashMap<>(units);
    allUnits.putAll(later.units);
    RulesDraft copy = new RulesDraft(this);
    boolean onlyLaterHasUnit = !UNITS.contains(unit) && UNITS.contains(later.unit);
    if (onlyLaterHasUnit) {
      copy.unit = later.unit;
    }
    copy.units = allUnits;
    copy.sentinelsAreNull = sentinelsAreNull || later.sentinelsAreNull;
    copy.zeroForNull = union(zeroForNull, later.zeroForNull);
    copy.asDouble = union(asDouble, later.asDouble);
    copy.refusesNewColumns = refusesNewColumns && later.refusesNewColumns;
    copy.dropsRows = dropsRows || later.dropsRows;
    copy.namesOptions = later.namesOptions;
    copy.givenAsNull = union(givenAsNull, later.givenAsNull);
    copy.cutsTimes = cutsTimes || later.cutsTimes;
    copy.givesUpHistory = givesUpHistory || later.givesUpHistory;
    return copy.build();
  }

  static <T> Set<T> union(Set<T> some, Set<T> others) {
    return Stream.concat(some.stream(), others.stream()).collect(Collectors.toSet());
  }

  /** The stored form. Column names contain neither commas nor colons. */
  public Map<String, String> toMap() {
    Map<String, String> map = new LinkedHashMap<>();
    map.put("unit", unit);
    map.put("units", list(units.entrySet().stream().map(e -> e.getKey() + ":" + e.getValue())));
    map.put("sentinels_are_null", Boolean.toString(sentinelsAreNull));
    map.put("zero_for_null", list(zeroForNull.stream().map(QwpType::name)));
    map.put("as_double", list(asDouble.stream()));
    map.put("refuses_new_columns", Boolean.toString(refusesNewColumns));
    map.put("drops_rows", Boolean.toString(dropsRows));
    map.put("names_options", Boolean.toString(namesOptions));
    if (!givenAsNull.isEmpty()) {
      map.put(GIVEN_AS_NULL, list(givenAsNull.stream()));
    }
    if (cutsTimes) {
      map.put(CUTS_TIMES, "true");
    }
    if (ignoresRecord) {
      map.put(IGNORES_RECORD, "true");
    }
    if (givesUpHistory) {
      map.put(GIVES_UP_HISTORY, "true");
    }
    if (unchecked != null) {
      map.putAll(unchecked.toMap());
    }
    return map;
  }

  /**
   * Reads the stored form; a missing key allows nothing.
   *
   * @throws IllegalArgumentException for an unknown unit or type
   */
  public static ConversionRules fromMap(Map<String, String> map) {
    Map<String, String> units = new HashMap<>();
    for (String entry : entries(map, "units")) {
      int colon = entry.lastIndexOf(':');
      units.put(entry.substring(0, Math.max(0, colon)), known(entry.substring(colon + 1)));
    }
    RulesDraft stored = new RulesDraft();
    stored.unit = known(map.getOrDefault("unit", UNSET));
    stored.units = units;
    stored.sentinelsAreNull = Boolean.parseBoolean(map.get("sentinels_are_null"));
    stored.zeroForNull =
        entries(map, "zero_for_null").stream().map(QwpType::valueOf).collect(Collectors.toSet());
    stored.asDouble = Set.copyOf(entries(map, "as_double"));
    stored.refusesNewColumns = Boolean.parseBoolean(map.get("refuses_new_columns"));
    stored.dropsRows = Boolean.parseBoolean(map.get("drops_rows"));
    stored.namesOptions = Boolean.parseBoolean(map.get("names_options"));
    stored.givenAsNull = Set.copyOf(entries(map, GIVEN_AS_NULL));
    stored.cutsTimes = Boolean.parseBoolean(map.get(CUTS_TIMES));
    stored.ignoresRecord = Boolean.parseBoolean(map.get(IGNORES_RECORD));
    stored.givesUpHistory = Boolean.parseBoolean(map.get(GIVES_UP_HISTORY));
    stored.unchecked = UncheckedRows.fromMap(map);
    return stored.build();
  }

  private static String known(String unit) {
    if (!UNITS.contains(unit) && !unit.equals(UNSET) && !unit.equals(OF_COLUMN)) {
      throw new IllegalArgumentException("unknown unit " + unit);
    }
    return unit;
  }

  static String list(Stream<String> entries) {
    return entries.sorted().collect(Collectors.joining(","));
  }

  static List<String> entries(Map<String, String> map, String key) {
    String text = map.getOrDefault(key, "");
    return text.isEmpty() ? List.of() : List.of(text.split(","));
  }
}
