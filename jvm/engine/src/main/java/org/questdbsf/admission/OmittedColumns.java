package org.questdbsf.admission;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * The columns of a table that the rows of a write lack. QuestDB stores a null there, or false or 0
 * if the type has no null. An upsert replaces the whole row, and so erases their stored values.
 */
public record OmittedColumns(TableDescription table, List<String> names) {
  /** The types that have no null, and whose zero is an ordinary value. */
  public static final Set<QwpType> ZERO_FILLED =
      Set.of(QwpType.BOOLEAN, QwpType.BYTE, QwpType.SHORT);

  private static final Logger LOG = EscapingLogger.of(TableCheck.class);

  /** Keeps each statement short, although a table can have 2,048 columns. */
  private static final int COLUMNS_PER_CONDITION = 64;

  /** Takes the names of the rows' columns. The designated timestamp is never omitted. */
  public static OmittedColumns of(TableDescription table, Collection<String> written) {
    Set<String> present =
        Stream.concat(written.stream(), table.designated().stream())
            .map(Names::fold)
            .collect(Collectors.toSet());
    return new OmittedColumns(table, List.copyOf(table.columns().keySet()))
        .only(name -> !present.contains(Names.fold(name)));
  }

  public OmittedColumns only(Predicate<String> columns) {
    return new OmittedColumns(table, names.stream().filter(columns).toList());
  }

  public OmittedColumns except(Collection<String> columns) {
    return only(name -> !columns.contains(name));
  }

  public boolean isEmpty() {
    return names.isEmpty();
  }

  /** A column's type, if it is one of {@link #ZERO_FILLED}. */
  public Optional<QwpType> zeroFilledType(String column) {
    String type = table.columnType(column).orElseThrow();
    return ZERO_FILLED.stream().filter(one -> one.name().equals(type)).findAny();
  }

  /** Conditions in SQL. A row has a value in some of the columns if it matches any condition. */
  public List<String> valueConditions() {
    return valueConditions("");
  }

  /** Takes what precedes each column, such as a table's alias and a dot. */
  List<String> valueConditions(String qualifier) {
    List<String> conditions = new ArrayList<>();
    for (int i = 0; i < names.size(); i += COLUMNS_PER_CONDITION) {
      conditions.add(
          names.subList(i, Math.min(names.size(), i + COLUMNS_PER_CONDITION)).stream()
              .map(name -> hasValue(qualifier, name, table.columnType(name).orElseThrow()))
              .collect(Collectors.joining(" OR ")));
    }
    return conditions;
  }

  /** The time range of the rows that have a value in some of the columns. Blocking. */
  public TimeSpan timesOfValues(StoredValues stored) throws SqlFailure, InterruptedException {
    HeldValues held = new HeldValues();
    held.learn(stored, names, Long.MIN_VALUE);
    return names.stream().map(Names::fold).map(held::of).reduce(TimeSpan.NONE, TimeSpan::plus);
  }

  /** The condition in SQL that a column of this type has a value. */
  static String hasValue(String qualifier, String name, String type) {
    String column = qualifier + Sql.identifier(name);
    return switch (type) {
      case "BOOLEAN" -> column + " = true";
      case "BYTE", "SHORT" -> column + " != 0";
      // An array cannot be compared with null.
      default ->
          (type.endsWith("[]") ? "cast(" + column + " AS varchar)" : column) + " IS NOT NULL";
    };
  }

  /** What to do about an upsert that would erase values, in whole sentences. */
  public String adviceToKeep() {
    return ("To keep the values, write all columns%s, or use MERGE. To erase them, write explicit"
            + " nulls, or set allow=COLUMNS_OMITTED.")
        .formatted(whereToAdd());
  }

  /**
   * Qualifies the advice to write more columns. A backfill may hash {@link KafkaKeys} from all of
   * its columns, so with one more, a rerun would give each stored row other keys.
   */
  public String whereToAdd() {
    return KafkaKeys.areAmong(table.dedupKeys())
        ? " (add them after topic, partition and offset are derived, because keys that are hashed"
            + " from more columns would duplicate stored rows)"
        : "";
  }

  /**
   * Logs one warning for all writes and lanes, if the rows may store wrong values.
   *
   * @param mayErase false if the rows' keys are compared with those of the stored values
   */
  public void warn(SqlOverHttp sql, Endpoint host, ConversionRules rules, boolean mayErase) {
    var values = new ValueRules(table.name(), table, rules.zeroForNull(), Allowed.NONE);
    boolean erases = mayErase && values.protectsStoredValues();
    OmittedColumns risky = erases ? this : values.zeroFilled(this);
    if (risky.isEmpty()) {
      return;
    }
    String text =
        "The rows lack the %s. %s Write all columns."
            .formatted(
                risky,
                erases
                    ? "An upsert replaces the whole row, and erases any value that is stored there."
                    : "New rows get false or 0 there.");
    if (sql.context().warnOnce().isFirst(OmittedColumns.class, host + text)) {
      WarningLog.warn(LOG, WarningCode.COLUMNS_OMITTED, "{}", text);
    }
  }

  /** Continues "the" in a message. */
  @Override
  public String toString() {
    return "columns [%s] of table '%s'"
        .formatted(Escaping.excerpt(String.join(", ", names)), StandIns.shown(table.name()));
  }
}
