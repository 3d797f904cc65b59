package org.questdbsf.convert;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;

/** Reads the options about values, for the sink and for a replay of its dead letters. */
public final class ConversionOptions {
  private static final Pattern QUOTED_NAME = Pattern.compile("\\s*+([`\"])(.+?)\\1");

  private ConversionOptions() {}

  /**
   * Returns the rules that the options give.
   *
   * @param options gives an option's text by its key, or an empty text if the option is not set
   * @param columns gives the column that a name in an option stands for
   * @throws SfException CONFIG_INVALID_VALUE, CONFIG_CONFLICT
   */
  public static ConversionRules rules(
      UnaryOperator<String> options, UnaryOperator<String> columns) {
    RulesDraft rules = new RulesDraft();
    rules.zeroForNull =
        Stream.of(QwpType.BOOLEAN, QwpType.BYTE, QwpType.SHORT, QwpType.CHAR)
            .filter(type -> options.apply("nulls_" + Names.fold(type.name())).equals("zero"))
            .collect(Collectors.toSet());
    rules.asDouble =
        entries(options.apply("decimals_double")).stream()
            .map(columns)
            .map(Names::fold)
            .collect(Collectors.toSet());
    String unit = options.apply("timestamp_unit");
    if (!unit.isEmpty()) {
      rules.unit = checkedUnit("timestamp_unit", unit);
    }
    rules.units = byColumn("timestamp_units", units(options.apply("timestamp_units")), columns);
    rules.sentinelsAreNull = options.apply("sentinel_values").equals("null");
    rules.refusesNewColumns = options.apply("new_columns").equals("error");
    rules.dropsRows = options.apply("on_row_error").equals("dead_letter");
    rules.cutsTimes = options.apply("time_precision").equals("truncate");
    rules.namesOptions = true;
    return rules.build();
  }

  /**
   * Returns an option's values by folded column name. Of names that differ only in case, the last
   * counts.
   *
   * @throws SfException CONFIG_CONFLICT if two other names give one column different values
   */
  public static Map<String, String> byColumn(
      String option, Map<String, String> byName, UnaryOperator<String> columns) {
    Map<String, String> folded = new HashMap<>();
    byName.forEach((name, value) -> folded.put(Names.fold(name), value));
    Map<String, String> values = new HashMap<>();
    folded.forEach((name, value) -> {
      String column = Names.fold(columns.apply(name));
      String other = values.put(column, value);
      if (other != null && !other.equals(value)) {
        throw namedTwice(option, column);
      }
    });
    return values;
  }

  /** Reads {@code timestamp_units}, by column name as written. */
  public static Map<String, String> units(String text) {
    Map<String, String> units =
        OptionTexts.words("timestamp_units", text, "unit, as in \"created ms\"");
    units.forEach((column, unit) -> checkedUnit("timestamp_units, column '" + column + "'", unit));
    return units;
  }

  /**
   * Splits a list of names. A name may have commas within quotes or brackets, as {@code round(v,
   * 2)}.
   */
  private static List<String> entries(String text) {
    List<String> entries = new ArrayList<>();
    Matcher quoted = QUOTED_NAME.matcher(text);
    int start = 0;
    while (start < text.length()) {
      boolean isQuoted = quoted.region(start, text.length()).lookingAt();
      int end = nextComma(text, isQuoted ? quoted.end() : start);
      entries.add(text.substring(start, end).strip());
      start = end + 1;
    }
    entries.removeIf(String::isEmpty);
    return entries;
  }

  private static int nextComma(String text, int from) {
    int depth = 0;
    for (int at = from; at < text.length(); at++) {
      char c = text.charAt(at);
      if (c == '(') {
        depth++;
      } else if (c == ')') {
        depth--;
      } else if (c == ',' && depth <= 0) {
        return at;
      }
    }
    return text.length();
  }

  private static String checkedUnit(String place, String unit) {
    if (!ConversionRules.UNITS.contains(unit) && !unit.equals(ConversionRules.OF_COLUMN)) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "%s: '%s' is not a unit; use s, ms, us or ns.".formatted(place, Escaping.excerpt(unit)));
    }
    return unit;
  }

  private static SfException namedTwice(String option, String column) {
    return new SfException(
        ErrorCode.CONFIG_CONFLICT, option + " names column '" + column + "' twice; keep one.");
  }
}
