package org.questdbsf.admission;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;

/**
 * The rules that keep a write from inventing or erasing values: which columns of a table need a
 * value, which would be filled in, and which an upsert could erase. Every way of writing asks this
 * class when it first sees a table. A plain sender then applies the answers to each row, {@link
 * UncheckedFrames} to the rows of an outage, and Spark to the columns of a write. The errors here
 * are those of single rows.
 */
public final class ValueRules {

  private final String name;
  private final TableDescription table;
  private final Set<QwpType> zeros;
  private final Allowed allowed;
  private final Map<String, String> types = new HashMap<>(); // by folded name

  /**
   * Creates the rules for one description of a table.
   *
   * @param table null if it does not exist, or SQL is off
   * @param zeros the types whose missing values may become false or 0
   */
  public ValueRules(String name, TableDescription table, Set<QwpType> zeros, Allowed allowed) {
    this.name = name;
    this.table = table;
    this.zeros = zeros;
    this.allowed = allowed;
    if (table != null) {
      table.columns().forEach((column, type) -> types.put(Names.fold(column), type));
    }
  }

  TableDescription table() {
    return table;
  }

  /** The table's columns, without its timestamp and its keys, which {@link MissingKeys} covers. */
  public List<String> valueColumns() {
    if (table == null) {
      return List.of();
    }
    List<String> keys = table.dedupKeys().stream().map(Names::fold).toList();
    return table.columns().keySet().stream()
        .filter(column -> !keys.contains(Names.fold(column)))
        .filter(column -> !column.equals(table.designated().orElse(null)))
        .toList();
  }

  /** The type of one of the table's columns, if every row must give it a value; otherwise null. */
  public QwpType needingValue(String column) {
    String type = table.columns().get(column);
    return OmittedColumns.ZERO_FILLED.stream()
        .filter(one -> one.name().equals(type) && needsValue(one))
        .findAny()
        .orElse(null);
  }

  /** Whether a missing value of this type would become a false or 0 that is not allowed. */
  public boolean needsValue(QwpType type) {
    return OmittedColumns.ZERO_FILLED.contains(type) && !zeros.contains(type);
  }

  /** Those of some omitted columns in which new rows would get such a value. */
  public OmittedColumns zeroFilled(OmittedColumns omitted) {
    return omitted.only(column -> needingValue(column) != null);
  }

  /** Whether the server would add a column that invents a value for every stored row. */
  public boolean fillsOnAdding(String column, QwpType type) {
    return needsValue(type) && !types.containsKey(Names.fold(column));
  }

  /** Whether an upsert must keep the stored values of the columns that it omits. */
  public boolean protectsStoredValues() {
    return !allowed.lifts(ErrorCode.COLUMNS_OMITTED)
        && table != null
        && areOfUser(table.dedupKeys());
  }

  /**
   * Whether a row with these deduplication keys can be a new version of another. With row IDs or
   * Kafka's keys, only a retry replaces a row.
   */
  public static boolean areOfUser(Collection<String> keys) {
    return !keys.isEmpty()
        && !KafkaKeys.areAmong(keys)
        && keys.stream().noneMatch(TableSpec.ROW_ID::equalsIgnoreCase);
  }

  /** Whether each row needs a value in {@code sf_row_id}. */
  public boolean needsRowIds() {
    return !allowed.lifts(ErrorCode.NULL_DEDUP_KEY) && table != null && hasRowIds();
  }

  private boolean hasRowIds() {
    return table.dedupKeys().stream().anyMatch(TableSpec.ROW_ID::equalsIgnoreCase);
  }

  /** The error for a row without an ID. */
  public SfException nullRowId() {
    return Allowed.rejection(
        ErrorCode.NULL_DEDUP_KEY,
        ("A row for table '%s' has a null sf_row_id. That is a deduplication key, so the row would"
                + " replace others with its timestamp and no ID. Give each row a new random UUID.")
            .formatted(name),
        "To store null IDs");
  }

  /** The error for a row that lacks a value of a type without a null. */
  public SfException missing(String column, QwpType type) {
    return mismatch(
        ("Column '%s' of table '%s' is %s, which has no null, and a row has no value for it. Give"
                + " it a value. To store %s instead, set %s.")
            .formatted(column, name, type, zero(type), option(type)));
  }

  /** The error for a new column of a type without a null. */
  public SfException added(String column, QwpType type) {
    return mismatch(
        ("The rows would add column '%s' to table '%s' as %s, which has no null, so its other rows"
                + " would read %s. To keep them null, write the values as integers of type INT or"
                + " LONG. To accept %4$s, set %s.")
            .formatted(column, name, type, zero(type), option(type)));
  }

  /** The error for an upsert that lacks a column with stored values. */
  public SfException erased(String column) {
    return Allowed.rejection(
        ErrorCode.COLUMNS_OMITTED,
        ("A row lacks column '%s' of table '%s', which may have a value under the row's"
                + " deduplication keys. An upsert replaces the whole row, and would erase that"
                + " value. Write all columns.")
            .formatted(column, name),
        "To erase it, pass an explicit null. To accept every omission");
  }

  /**
   * The error for numbers, booleans or timestamps in a text column; empty for any other pair.
   *
   * @param parameter the values' scale, precision or dimensions
   */
  public Optional<SfException> asText(String column, QwpType type, int parameter) {
    int digits = ColumnType.digits(type);
    ColumnType values =
        digits > 0 ? new ColumnType(type, digits, parameter) : new ColumnType(type, parameter, 0);
    return Optional.ofNullable(types.get(Names.fold(column)))
        .flatMap(ColumnType::find)
        .flatMap(stored -> TextColumn.of(name, column, table.dedupKeys(), stored, values))
        .map(text ->
            mismatch(
                ("Column '%s' of table '%s' is %s, so its %s values would be stored and"
                        + " compared as text. If that is intended, write them as strings."
                        + " Otherwise %s.")
                    .formatted(column, name, text.fix().from().ddl(), type, text.fix().advice())));
  }

  /** The error if the table has other keys than a request to create it; otherwise empty. */
  public static Optional<SfException> otherKeys(TableSpec spec, TableDescription table) {
    return Optional.ofNullable(table)
        .flatMap(found -> DeclaredKeys.problem(spec, found))
        .map(problem ->
            mismatch("Table '%s' is incompatible: %s.".formatted(table.name(), problem)));
  }

  private static String zero(QwpType type) {
    return type == QwpType.BOOLEAN ? "false" : "0";
  }

  private static String option(QwpType type) {
    return "nulls_" + type.name().toLowerCase(Locale.ROOT) + "=zero";
  }

  private static SfException mismatch(String message) {
    return new SfException(ErrorCode.TABLE_MISMATCH, message);
  }
}
