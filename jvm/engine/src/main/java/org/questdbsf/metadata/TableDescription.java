package org.questdbsf.metadata;

import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.questdbsf.qwp.Names;

/**
 * A table, a view or the result of a query, as a server described it at one time.
 *
 * @param name as the server spells it; null for a query
 * @param type the letter of {@code table_type}
 * @param id the server's number for the table, which a rename keeps
 * @param directory where the server keeps it; a rename keeps that only if the table has a log
 * @param columns type by column name, as the server spells them, in the table's order
 * @param designated the designated timestamp, if any
 * @param partitionBy as the server spells it; see {@link #partitionUnit}
 * @param dedupKeys columns of DEDUP UPSERT KEYS, the designated timestamp included
 * @param suspended whether its WAL is suspended
 * @param besideRecord whether the server had the table of {@link RecordedTypes}
 */
public record TableDescription(
    String name,
    String type,
    long id,
    String directory,
    Map<String, String> columns,
    Optional<String> designated,
    String partitionBy,
    List<String> dedupKeys,
    Ttl retention,
    boolean walEnabled,
    boolean suspended,
    boolean besideRecord) {

  /** The kinds of table and view. */
  public enum Kind {
    TABLE,
    MATERIALIZED_VIEW,
    /** The stored results of window functions, of which the newest are only in memory. */
    LIVE_VIEW,
    /** A query, stored or not, or any other object that has no partitions of its own. */
    VIEW
  }

  /** A time to live; 0 units for none. */
  public record Ttl(int value, String unit) {
    /** Follows the advice to raise a TTL. The caller adds the full stop. */
    public static final String COPY_VIEWS_FIRST =
        "Before you raise it, copy the table's materialized views, if any: late rows then replace"
            + " the aggregates of expired rows";
  }

  /** Describes rows that the server computes. */
  public static TableDescription ofQuery(Map<String, String> columns) {
    Optional<String> noTime = Optional.empty();
    Ttl none = new Ttl(0, "HOUR");
    return new TableDescription(
        null, "V", 0, "", columns, noTime, "NONE", List.of(), none, false, false, false);
  }

  /** The kind that the {@code table_type} letter denotes. */
  public Kind kind() {
    return switch (type) {
      case "T" -> Kind.TABLE;
      case "M" -> Kind.MATERIALIZED_VIEW;
      case "L" -> Kind.LIVE_VIEW;
      default -> Kind.VIEW;
    };
  }

  /** The type of a column, whose name may be in any case. */
  public Optional<String> columnType(String column) {
    String name = Names.fold(column);
    return columns.entrySet().stream()
        .filter(own -> Names.fold(own.getKey()).equals(name))
        .map(Map.Entry::getValue)
        .findAny();
  }

  /** This definition under the name of a table that has all its columns. */
  public TableDescription named(String other) {
    return with(other, columns);
  }

  /** This table as if it had only these columns. */
  public TableDescription withColumns(Map<String, String> some) {
    return with(name, some);
  }

  private TableDescription with(String newName, Map<String, String> newColumns) {
    return new TableDescription(
        newName,
        type,
        id,
        directory,
        newColumns,
        designated,
        partitionBy,
        dedupKeys,
        retention,
        walEnabled,
        suspended,
        besideRecord);
  }

  public boolean isPartitioned() {
    return !partitionBy.equals(PartitionUnit.NONE);
  }

  /** Empty if it has no partitions, or if this release does not know their unit. */
  public Optional<PartitionUnit> partitionUnit() {
    return PartitionUnit.find(partitionBy);
  }

  /** Changes when the table is dropped and recreated. */
  public String identity() {
    return directory + id;
  }

  /** The time to live as text, such as {@code 3 DAY}. */
  public Optional<String> ttl() {
    return Optional.of(retention).filter(t -> t.value > 0).map(t -> t.value + " " + t.unit);
  }

  /**
   * The unit of its time to live. Without one, whatever the server shows there is ignored.
   *
   * @throws org.questdbsf.error.SfException TABLE_MISMATCH if this release does not know it
   */
  public ChronoUnit ttlUnit() {
    if (retention.value == 0) {
      return ChronoUnit.HOURS;
    }
    return ServerUnits.parse(retention.unit, "the TTL of table '" + name + "'");
  }

  /** Whether the server keeps all rows in partitions, unlike those of a view or a live view. */
  public boolean isOnDisk() {
    return kind() == Kind.TABLE || kind() == Kind.MATERIALIZED_VIEW;
  }

  /** Whether its columns, keys and storage are those of another state of the same table. */
  public boolean isDefinedAs(TableDescription other) {
    return columns.equals(other.columns)
        && designated.equals(other.designated)
        && dedupKeys.equals(other.dedupKeys)
        && partitionBy.equals(other.partitionBy)
        && Objects.equals(retention, other.retention)
        && walEnabled == other.walEnabled;
  }

  /** Whether no column of an earlier state was removed or has another type. */
  public boolean keepsColumnsOf(TableDescription earlier) {
    return columns.entrySet().containsAll(earlier.columns.entrySet());
  }

  /** Also requires their order, which changes if a column is dropped and added again. */
  public boolean keepsColumnsInOrderOf(TableDescription earlier) {
    return keepsColumnsOf(earlier)
        && columns.keySet().stream()
            .filter(earlier.columns::containsKey)
            .toList()
            .equals(List.copyOf(earlier.columns.keySet()));
  }
}
