package org.questdbsf.admission;

import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.Allowed;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;

/**
 * The requirements that a stream of rows places on a table. Immutable.
 *
 * @param table name of the table
 * @param columns columns that the rows carry, without the designated timestamp
 * @param designatedType TIMESTAMP or TIMESTAMP_NANOS; null if the server assigns the time
 * @param createDdl statement that creates the table, built by {@code TableDdl}; null if it may not
 *     be created
 * @param dedupKeys keys that {@code createDdl} gives the table; an existing table must have the
 *     same
 * @param requireDedup whether a table without dedup keys is refused
 * @param requireUpsert whether a table that keeps the first row of a key is refused
 * @param updateKeys the exact keys that the table must have; empty to accept any
 * @param onMissing how to handle a missing table
 * @param rules how the values meet the columns
 * @param mustExist whether rows may be sent only if SQL shows the table
 * @param ttl the requested time to live, or null
 * @param sparkTypes what to record of the columns that the rows create, by folded name; null to
 *     leave the record alone
 * @param uncastZones the columns that were encoded before their recorded types were known, by
 *     folded name, each with the zone in which its times are meant
 * @param deferredTtl the time to live that a staging table gets after its rows, or null
 */
public record TableSpec(
    String table,
    List<Column> columns,
    QwpType designatedType,
    String createDdl,
    List<String> dedupKeys,
    boolean requireDedup,
    boolean requireUpsert,
    List<String> updateKeys,
    OnMissingTable onMissing,
    ConversionRules rules,
    boolean mustExist,
    String ttl,
    Map<String, RecordedType> sparkTypes,
    Map<String, ZoneId> uncastZones,
    String deferredTtl) {

  /** The key of the designated timestamp in {@link #sparkTypes}. The server may choose its name. */
  public static final String DESIGNATED = "";

  /** The column by which {@code exactly_once} identifies each row. */
  public static final String ROW_ID = Names.ROW_ID;

  /**
   * A column that the rows carry.
   *
   * @param sqlType QuestDB's name of the type to create, such as {@code GEOHASH(6c)}
   */
  public record Column(String name, QwpType type, String sqlType, Origin origin) {
    public Column {
      Objects.requireNonNull(name, "name");
      Objects.requireNonNull(type, "type");
      Objects.requireNonNull(sqlType, "sqlType");
    }

    /** A column whose values are known to suit its type. */
    public Column(String name, QwpType type, String sqlType) {
      this(name, type, sqlType, Origin.CHECKED);
    }

    /** A column of which only the wire type is known; digits, bits or dimensions vary by frame. */
    public static Column of(String name, QwpType type, Origin origin) {
      String sqlType =
          switch (ValueKind.of(type)) {
            case DECIMAL -> "DECIMAL";
            case GEOHASH, ARRAY -> type.name();
            default -> ColumnType.of(type).ddl().toUpperCase(Locale.ROOT);
          };
      return new Column(name, type, sqlType, origin);
    }

    /** The type of all its values; empty if that varies by frame. */
    Optional<ColumnType> values() {
      return switch (ValueKind.of(type)) {
        case DECIMAL, GEOHASH, ARRAY -> ColumnType.find(sqlType);
        default -> Optional.of(ColumnType.of(type));
      };
    }

    /** A frame has no precision, so the server gives a new decimal column the wire type's. */
    private Column asServerAdds() {
      int digits = ColumnType.digits(type);
      return values()
          .filter(declared -> digits > 0)
          .map(declared -> ColumnType.ofDecimal(digits, declared.scale()).ddl())
          .map(ddl -> new Column(name, type, ddl, origin))
          .orElse(this);
    }

    /** Whether a table column of this type takes at least some of the values. */
    boolean mayFit(ColumnType target) {
      return switch (ValueKind.of(type)) {
        case GEOHASH, ARRAY -> values().map(target::equals).orElse(type == target.type());
        default -> ValueKind.of(type).fits(target.type());
      };
    }
  }

  /** How a column was filled, which decides what its nulls and smallest numbers mean. */
  public enum Origin {
    /** Each value was checked for the column's type, and a null was given as such. */
    CHECKED,
    /** The type was a guess, so it may hold a null BOOLEAN, or the smallest INT or LONG. */
    UNCHECKED,
    /** Rows set it one by one, and a null means that a row did not. */
    SPARSE
  }

  /** How to handle a missing table: {@code on_missing_table}. */
  public enum OnMissingTable {
    /** Nothing is sent; the sender fails with an error that names the table. */
    FAIL,
    /** The table is created with the requested DDL. */
    CREATE,
    /** As {@link #CREATE} until the run has seen the table, and as {@link #FAIL} from then on. */
    CREATE_ONCE,
    /**
     * The server creates the table from the first rows. Plain senders use this; the sink does not.
     */
    BY_SERVER;

    /** Whether the connector may create the table. */
    public boolean creates() {
      return this == CREATE || this == CREATE_ONCE;
    }
  }

  public TableSpec {
    Objects.requireNonNull(table, "table");
    Objects.requireNonNull(onMissing, "onMissing");
    columns = List.copyOf(columns);
    dedupKeys = List.copyOf(dedupKeys);
    updateKeys = List.copyOf(updateKeys);
    sparkTypes = sparkTypes == null ? null : Map.copyOf(sparkTypes);
    if (onMissing.creates() && createDdl == null) {
      throw new IllegalArgumentException("CREATE needs a statement, table " + table);
    }
  }

  /** A spec without requirements; the server creates the table if it is missing. */
  public static TableSpec leftToServer(String table, List<Column> columns, QwpType designatedType) {
    return builder(table)
        .onMissing(OnMissingTable.BY_SERVER)
        .rules(ConversionRules.PLAIN)
        .build()
        .with(columns, designatedType);
  }

  /** Returns a copy with different columns and designated timestamp type. */
  public TableSpec with(List<Column> columns, QwpType designatedType) {
    return copy(columns, designatedType, rules, sparkTypes, uncastZones);
  }

  /** Returns a copy with other rules. */
  public TableSpec with(ConversionRules other) {
    return copy(columns, designatedType, other, sparkTypes, uncastZones);
  }

  /** Returns a copy that ignores recorded lengths and dates if asked to. Pending casts stay. */
  public TableSpec ignoringRecord(boolean ignores) {
    return ignores ? with(rules.ignoringRecord(true)) : this;
  }

  /** Returns a copy that also has what the user has allowed. */
  public TableSpec allowing(Allowed allowed) {
    return LiveHistory.isGivenUp(allowed) ? with(rules.givingUpHistory(true)) : this;
  }

  /** Returns a copy for rows whose times the send loop must cast. */
  public TableSpec withUncast(Map<String, ZoneId> zones) {
    return copy(columns, designatedType, rules, sparkTypes, zones);
  }

  /** Returns a copy that records these types, or none if they are null. */
  public TableSpec recording(Map<String, RecordedType> types) {
    return copy(columns, designatedType, rules, types, uncastZones);
  }

  private TableSpec copy(
      List<Column> columns,
      QwpType designatedType,
      ConversionRules rules,
      Map<String, RecordedType> types,
      Map<String, ZoneId> zones) {
    return new TableSpec(
        table,
        columns,
        designatedType,
        createDdl,
        dedupKeys,
        requireDedup,
        requireUpsert,
        updateKeys,
        onMissing,
        rules,
        mustExist,
        ttl,
        types,
        zones,
        deferredTtl);
  }

  /** Whether the rows are a plain sender's: each may have other columns, and may lack its time. */
  boolean isPlain() {
    return onMissing == OnMissingTable.BY_SERVER || rules.unit().equals(ConversionRules.OF_COLUMN);
  }

  /** Whether the rows are dead letters, which alone are sent without a list of their columns. */
  boolean isReplay() {
    return onMissing == OnMissingTable.FAIL
        && columns.isEmpty()
        && designatedType == null
        && sparkTypes == null;
  }

  /**
   * Whether the send loop must apply recorded lengths and dates, because the rows come from no task
   * that has. Their times are instants, so none is cast.
   */
  boolean leavesRecordToLoop() {
    return !rules.ignoresRecord() && uncastZones.isEmpty() && (isPlain() || isReplay());
  }

  /** Whether the check is mandatory because a requested guarantee depends on it. */
  boolean mustBeChecked() {
    return mustExist || onMissing == OnMissingTable.CREATE || expectsKeys();
  }

  /** Whether the table must have deduplication keys, or is created with them. */
  public boolean expectsKeys() {
    return requireDedup || !dedupKeys.isEmpty() || !updateKeys.isEmpty();
  }

  /** Whether the rows have the hidden constant, which {@link #dedupKeys} then include. */
  boolean hasConstantTime() {
    return dedupKeys.stream().anyMatch(HiddenTime.CONSTANT::equalsIgnoreCase);
  }

  /** Whether {@link #dedupKeys} name the table's keys, and not only the hidden constant. */
  boolean declaresKeys() {
    return dedupKeys.size() > (hasConstantTime() ? 1 : 0);
  }

  /** The idempotent statements that add the columns which the rows would add to this table. */
  public List<String> additionsTo(TableDescription found) {
    return columns.stream()
        .filter(column -> found.columnType(column.name()).isEmpty())
        .map(column -> TableDdl.addition(found.name(), column.asServerAdds()))
        .toList();
  }

  public static Builder builder(String table) {
    return new Builder(table);
  }

  /** Builds a {@link TableSpec}, including its CREATE TABLE statement. */
  public static final class Builder {
    final String table;
    final List<Column> columns = new ArrayList<>();
    String designated;
    QwpType designatedType;
    int designatedAt;
    String partitionBy = "DAY";
    String ttl;
    private String deferredTtl;
    private List<String> dedupKeys = List.of();
    private boolean requireDedup;
    private boolean requireUpsert;
    private boolean mustExist;
    private List<String> updateKeys = List.of();
    private OnMissingTable onMissing = OnMissingTable.FAIL;

    private ConversionRules rules = ConversionRules.STRICT;
    private Map<String, RecordedType> sparkTypes;
    private boolean keepsEveryRow;

    private Builder(String table) {
      this.table = table;
    }

    /** Adds a column whose SQL type follows from its wire type. */
    public Builder column(String name, QwpType type) {
      return column(name, type, sqlName(type));
    }

    /** Adds a column with an explicit SQL type, such as {@code DECIMAL(18,4)}. */
    public Builder column(String name, QwpType type, String sqlType) {
      columns.add(new Column(name, type, sqlType));
      return this;
    }

    /**
     * Adds the designated timestamp after the columns added so far. Its name and position matter
     * only if the table is created.
     */
    public Builder designated(String name, QwpType type) {
      this.designatedAt = columns.size();
      this.designated = name;
      this.designatedType = type;
      return this;
    }

    /** Sets the partition unit: HOUR, DAY, WEEK, MONTH or YEAR. */
    public Builder partitionBy(String unit) {
      this.partitionBy = unit;
      return this;
    }

    /** Sets the time to live, such as {@code 30 DAYS}, or null for none. */
    public Builder ttl(String text) {
      this.ttl = text;
      return this;
    }

    /** Judges the rows by a time to live that their table does not have yet. */
    public Builder deferredTtl(String text) {
      this.deferredTtl = text;
      return this;
    }

    public Builder dedupKeys(List<String> keys) {
      this.dedupKeys = keys;
      return this;
    }

    public Builder requireUpsert(boolean on) {
      this.requireUpsert = on;
      return this;
    }

    public Builder requireDedup(boolean on) {
      this.requireDedup = on;
      return this;
    }

    public Builder updateKeys(List<String> keys) {
      this.updateKeys = keys;
      return this;
    }

    public Builder onMissing(OnMissingTable action) {
      this.onMissing = action;
      return this;
    }

    /** Refuses to send rows unless SQL shows the table. */
    public Builder mustExist(boolean on) {
      this.mustExist = on;
      return this;
    }

    public Builder rules(ConversionRules rules) {
      this.rules = rules;
      return this;
    }

    public Builder sparkTypes(Map<String, RecordedType> types) {
      this.sparkTypes = types;
      return this;
    }

    /** For a staging table, which has no keys even if its timestamp is the hidden constant. */
    public Builder keepingEveryRow() {
      this.keepsEveryRow = true;
      return this;
    }

    private static String sqlName(QwpType type) {
      return Column.of("", type, Origin.CHECKED).sqlType();
    }

    /**
     * Validates and builds the spec.
     *
     * @throws org.questdbsf.error.SfException if the table cannot be created as requested
     */
    public TableSpec build() {
      List<String> keys = withDesignated(dedupKeys);
      String ddl = onMissing.creates() ? TableDdl.statement(this, keys, false) : null;
      return new TableSpec(
          table,
          columns,
          designatedType,
          ddl,
          keys,
          requireDedup,
          requireUpsert,
          updateKeys,
          onMissing,
          rules,
          mustExist,
          ttl,
          sparkTypes,
          Map.of(),
          deferredTtl);
    }

    /** The statement for exactly these columns in this order. It fails if the table exists. */
    public String createStatement() {
      return TableDdl.statement(this, withDesignated(dedupKeys), true);
    }

    /**
     * Adds the designated timestamp to the keys if it is missing, because QuestDB requires it. The
     * hidden constant is added even to no keys, which tells the send loop that the rows have it.
     */
    private List<String> withDesignated(List<String> keys) {
      if ((keys.isEmpty() && (keepsEveryRow || !HiddenTime.CONSTANT.equalsIgnoreCase(designated)))
          || designated == null
          || keys.stream().anyMatch(designated::equalsIgnoreCase)) {
        return keys;
      }
      List<String> all = new ArrayList<>(keys);
      all.add(0, designated);
      return all;
    }
  }
}
