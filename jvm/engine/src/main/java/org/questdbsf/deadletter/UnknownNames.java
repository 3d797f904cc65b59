package org.questdbsf.deadletter;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.questdbsf.config.EditDistance;
import org.questdbsf.config.UnknownColumn;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.TimeValues;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.SfException;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.sql.JsonReader.Digits;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Checks the names in {@code timestamp_units} and {@code json_formats} that no letter of a replay
 * has. Such a name may be another feed's column, or a mistake for one of this feed. Its spelling
 * cannot tell which, so the values decide. Each check throws CONFIG_INVALID_VALUE if the name may
 * have been meant for a value:
 *
 * <ul>
 *   <li>A number becomes a timestamp, and neither the write nor the replay gives its unit.
 *   <li>A number has a unit, but the unknown name has another, and the timestamp is not between
 *       1973 and 2286. No number is in that range in two units.
 *   <li>The unknown name's format reads a field too, and gives another value.
 * </ul>
 */
public final class UnknownNames {
  private static final String UNITS = "timestamp_units";

  private final List<String> columns;
  private final Set<String> foldedColumns;
  private final Map<String, String> units;
  private final Map<String, String> unknownUnits;
  private final Supplier<Map<String, String>> formats;

  /** Takes the columns of all letters, and the replay's options by folded name. */
  UnknownNames(
      List<String> columns, Map<String, String> units, Supplier<Map<String, String>> formats) {
    this.columns = columns;
    this.foldedColumns = columns.stream().map(Names::fold).collect(Collectors.toSet());
    this.units = units;
    this.unknownUnits = unknownIn(units);
    this.formats = formats;
  }

  private Map<String, String> unknownIn(Map<String, String> option) {
    Map<String, String> unknown = new TreeMap<>(option);
    unknown.keySet().removeAll(foldedColumns);
    return unknown;
  }

  /** Checks a number for a column of timestamps. The rules are the letter's, once amended. */
  void checkNumber(String column, double number, ConversionRules rules) {
    if (!unknownUnits.isEmpty()) {
      double seconds = number * TimeValues.unit(rules.unitOf(column)) / TimeValues.SECOND;
      boolean plausible = seconds >= TimeValues.PLAUSIBLE_FROM && seconds < TimeValues.PLAUSIBLE_TO;
      checkUnit(column, plausible, rules);
    }
  }

  private void checkUnit(String column, boolean plausible, ConversionRules rules) {
    if (units.containsKey(Names.fold(column))) {
      return;
    }
    String unit = rules.unitOf(column);
    unknownUnits.forEach((name, other) -> {
      if (!ConversionRules.UNITS.contains(unit) || (!plausible && !other.equals(unit))) {
        throw error(UNITS, name);
      }
    });
  }

  /** Checks the integers of a frame that go to columns of timestamps. Asks the server for those. */
  public void checkFrame(byte[] bytes, ConversionRules rules, ConnectSettings server) {
    if (unknownUnits.isEmpty()) {
      return;
    }
    // The server converts the integers of another client's frame, so no unit applies to them.
    StoredFrame frame = StoredFrame.of(bytes, 0, bytes.length, id -> null).orElse(null);
    if (frame == null) {
      return;
    }
    var table = new ServerTables(server).describe(frame.table());
    for (StoredColumn column : frame.columns()) {
      boolean becomesTime =
          ValueKind.of(column.type()) == ValueKind.INTEGER
              && table
                  .flatMap(found -> found.columnType(column.name()))
                  .flatMap(ColumnType::find)
                  .filter(ColumnType::isTime)
                  .isPresent();
      for (int row = 0; becomesTime && row < frame.rows(); row++) {
        if (!column.isNull(row)) {
          checkNumber(column.name(), (double) column.integer(row), rules);
        }
      }
    }
  }

  /**
   * Checks the fields of a JSON message.
   *
   * @param parser parses the message with other settings; gives no rows if they do not fit it
   */
  void checkMessage(
      MessageLayout layout,
      ConversionRules rules,
      BiFunction<MessageLayout, ConversionRules, List<Object[]>> parser) {
    Map<String, String> given = formats.get();
    Map<String, String> unknownFormats = unknownIn(given);
    if (unknownUnits.isEmpty() && unknownFormats.isEmpty()) {
      return;
    }
    for (int at = 0; at < layout.columns().size(); at++) {
      var field = new Field(layout, at, rules, parser);
      if (given.containsKey(Names.fold(field.name())) || !(field.isTime() || field.isDecimal())) {
        continue; // any other type rejects a value that lacks its format
      }
      List<Object> values = field.values();
      if (field.isTime() && !unknownUnits.isEmpty() && field.dependsOnUnit()) {
        checkUnit(field.name(), values.stream().allMatch(UnknownNames::isPlausible), rules);
      }
      unknownFormats.forEach((name, format) -> {
        // Digits are often valid Base64 too, so only a similar name counts for a decimal.
        boolean applies =
            field.isTime()
                || EditDistance.nearest(name, List.of(Names.fold(field.name()))).isPresent();
        if (applies && competes(field.valuesIn(format), values)) {
          throw error("json_formats", name);
        }
      });
    }
  }

  /** Whether a format gives another value, apart from an implausible one for a plausible one. */
  private static boolean competes(List<Object> others, List<Object> values) {
    for (int i = 0; i < Math.min(others.size(), values.size()); i++) {
      Object other = others.get(i);
      Object own = values.get(i);
      if (other != null && !other.equals(own) && (isPlausible(other) || !isPlausible(own))) {
        return true;
      }
    }
    return false;
  }

  /** {@link LetterValues} gives a timestamp as ISO text, which sorts by its year. */
  private static boolean isPlausible(Object value) {
    return value instanceof String time && time.compareTo("1973") > 0 && time.compareTo("2287") < 0;
  }

  private SfException error(String option, String name) {
    SfException unknown = UnknownColumn.error(option, name, columns);
    return new SfException(unknown.code(), unknown.detail() + " Correct or remove that name.");
  }

  /** One field of a message, which can be parsed with other settings. */
  private record Field(
      MessageLayout layout,
      int at,
      ConversionRules rules,
      BiFunction<MessageLayout, ConversionRules, List<Object[]>> parser) {

    String name() {
      return layout.columns().get(at).name();
    }

    boolean isTime() {
      return ReplayOptions.leafType(layout.columns().get(at)).matches("timestamp.*|date");
    }

    boolean isDecimal() {
      return ReplayOptions.leafType(layout.columns().get(at)).startsWith("decimal");
    }

    /** The values of all rows. Leaves out those that are null in the message. */
    List<Object> values() {
      return values(layout, rules);
    }

    private List<Object> values(MessageLayout withLayout, ConversionRules withRules) {
      List<Object> values = new ArrayList<>();
      parser.apply(withLayout, withRules).forEach(row -> addLeaves(row[at], values));
      return values;
    }

    /** Adds a null for a value that the settings cannot read. */
    private void addLeaves(Object value, List<Object> to) {
      if (value instanceof Map<?, ?> map) {
        addLeaves(map.values(), to);
      } else if (value instanceof Collection<?> elements) {
        elements.forEach(element -> addLeaves(element, to));
      } else if (value != null) {
        to.add((isTime() ? value instanceof String : value instanceof Digits) ? value : null);
      }
    }

    boolean dependsOnUnit() {
      return ConversionRules.UNITS.stream().map(this::valuesInUnit).distinct().count() > 1;
    }

    private List<Object> valuesInUnit(String unit) {
      return values(layout, rules.withUnitOf(name(), unit));
    }

    /** Empty if the field's type cannot have this format. */
    List<Object> valuesIn(String format) {
      List<MessageLayout.Column> all = new ArrayList<>(layout.columns());
      try {
        all.set(at, ReplayOptions.formatted(all.get(at), format));
      } catch (SfException e) {
        return List.of();
      }
      return values(new MessageLayout(layout.zone(), layout.rows(), layout.nulls(), all), rules);
    }
  }
}
