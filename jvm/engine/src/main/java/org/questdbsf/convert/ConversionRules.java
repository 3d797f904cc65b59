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
    boolean ignoresRecord) {
  /** A key of the stored form that is left out while it is false. */
  public static final String CUTS_TIMES = "cuts_times";

  /** A key of the stored form that is left out while it is false. */
  public static final String IGNORES_RECORD = "ignores_record";

  /** A key of the stored form that is left out while it is empty. */
  public static final String GIVEN_AS_NULL = "given_as_null";

  /** Microseconds, unless the number looks like a time in a coarser unit. */
  public static final String UNSET = "unset";

  /** As {@link #UNSET}, in the unit of the column. */
  public static final String OF_COLUMN = "column";

  public static final List<String> UNITS = List.of("s", "ms", "us", "ns");

  /** The rules that allow no lossy conversion and drop no row. */
  public static final ConversionRules STRICT =
      new ConversionRules(UNSET, Map.of(), false, Set.of(), Set.of(), false, false, false);

  /** The rules of a plain sender. */
  public static final ConversionRules PLAIN = STRICT.withUnit(OF_COLUMN);

  public ConversionRules {
    units = Map.copyOf(units);
    zeroForNull = Set.copyOf(zeroForNull);
    asDouble = Set.copyOf(asDouble);
    givenAsNull = Set.copyOf(givenAsNull);
  }

  /** Creates the rules that options give. */
  public ConversionRules(
      String unit,
      Map<String, String> units,
      boolean sentinelsAreNull,
      Set<QwpType> zeroForNull,
      Set<String> asDouble,
      boolean refusesNewColumns,
      boolean dropsRows,
      boolean namesOptions) {
    this(
        unit,
        units,
        sentinelsAreNull,
        zeroForNull,
        asDouble,
        refusesNewColumns,
        dropsRows,
        namesOptions,
        Set.of(),
        false,
        false);
  }

  /** The unit of one column's integers. */
  public String unitOf(String column) {
    return units.getOrDefault(Names.fold(column), unit);
  }

  /** Returns a copy with another default unit. */
  public ConversionRules withUnit(String other) {
    return new ConversionRules(
        other,
        units,
        sentinelsAreNull,
        zeroForNull,
        asDouble,
        refusesNewColumns,
        dropsRows,
        namesOptions,
        givenAsNull,
        cutsTimes,
        ignoresRecord);
  }

  /** Returns a copy with more columns, by folded name, that were given as null. */
  public ConversionRules withNullsIn(Set<String> columns) {
    return new ConversionRules(
        unit,
        units,
        sentinelsAreNull,
        zeroForNull,
        asDouble,
        refusesNewColumns,
        dropsRows,
        namesOptions,
        union(givenAsNull, columns),
        cutsTimes,
        ignoresRecord);
  }

  /** Returns a copy that cuts times if asked to. */
  public ConversionRules cuttingTimes(boolean cuts) {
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
        cutsTimes || cuts,
        ignoresRecord);
  }

  /** Returns a copy that ignores recorded lengths and dates if asked to. */
  public ConversionRules ignoringRecord(boolean ignores) {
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
        ignoresRecord || ignores);
  }

  /** Returns a copy for an interface that lacks the sink's options. */
  public ConversionRules withoutOptions() {
    return new ConversionRules(
        unit,
        units,
        sentinelsAreNull,
        zeroForNull,
        asDouble,
        refusesNewColumns,
        dropsRows,
        false,
        givenAsNull,
        cutsTimes,
        ignoresRecord);
  }

  /**
   * Adds what later rules allow, so that a corrected option also frees the stored rows. Whether the
   * record applies is not amended, because that changes values, and the rows may be another's.
   */
  public ConversionRules amendedBy(ConversionRules later) {
    Map<String, String> allUnits = new HashMap<>(units);
    allUnits.putAll(later.units);
    return new ConversionRules(
        UNITS.contains(unit) || !UNITS.contains(later.unit) ? unit : later.unit,
        allUnits,
        sentinelsAreNull || later.sentinelsAreNull,
        union(zeroForNull, later.zeroForNull),
        union(asDouble, later.asDouble),
        refusesNewColumns && later.refusesNewColumns,
        dropsRows || later.dropsRows,
        later.namesOptions,
        union(givenAsNull, later.givenAsNull),
        cutsTimes || later.cutsTimes,
        ignoresRecord);
  }

  private static <T> Set<T> union(Set<T> some, Set<T> others) {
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
    return new ConversionRules(
        known(map.getOrDefault("unit", UNSET)),
        units,
        Boolean.parseBoolean(map.get("sentinels_are_null")),
        entries(map, "zero_for_null").stream().map(QwpType::valueOf).collect(Collectors.toSet()),
        Set.copyOf(entries(map, "as_double")),
        Boolean.parseBoolean(map.get("refuses_new_columns")),
        Boolean.parseBoolean(map.get("drops_rows")),
        Boolean.parseBoolean(map.get("names_options")),
        Set.copyOf(entries(map, GIVEN_AS_NULL)),
        Boolean.parseBoolean(map.get(CUTS_TIMES)),
        Boolean.parseBoolean(map.get(IGNORES_RECORD)));
  }

  private static String known(String unit) {
    if (!UNITS.contains(unit) && !unit.equals(UNSET) && !unit.equals(OF_COLUMN)) {
      throw new IllegalArgumentException("unknown unit " + unit);
    }
    return unit;
  }

  private static String list(Stream<String> entries) {
    return entries.sorted().collect(Collectors.joining(","));
  }

  private static List<String> entries(Map<String, String> map, String key) {
    String text = map.getOrDefault(key, "");
    return text.isEmpty() ? List.of() : List.of(text.split(","));
  }
}
