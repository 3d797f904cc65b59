package org.questdbsf.spark.write.start;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Partitioning;
import org.questdbsf.metadata.RecordedPartitioning;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.staged.request.Replaced;

/**
 * The partition columns that a write or a CREATE TABLE names.
 *
 * @param options and {@code rows} are those of a {@code FlatSchema}
 */
public record PartitionColumns(SfOptions options, StructType rows) {
  /** Whether the write names any. */
  public boolean areNamed() {
    return options.isSet(SfOption.PARTITION_COLUMNS);
  }

  /**
   * The partition column of dates, which a new table takes as its designated timestamp unless the
   * statement names one. With keys or a TTL that would decide which rows stay, so it is no default.
   */
  public Optional<String> date() {
    if (Stream.of(SfOption.DEDUP_KEYS, SfOption.UPDATE_KEYS, SfOption.TTL)
        .anyMatch(options::isSet)) {
      return Optional.empty();
    }
    return options.list(SfOption.PARTITION_COLUMNS).stream()
        .filter(entry -> !isFunction(entry))
        .map(this::field)
        .filter(PartitionColumns::isDate)
        .map(StructField::name)
        .findFirst();
  }

  /** The partitioning of a table with this designated timestamp. */
  public Partitioning of(Optional<String> designated) {
    return new Partitioning(
        options.list(SfOption.PARTITION_COLUMNS).stream()
            .map(entry -> stored(entry, designated))
            .distinct()
            .toList());
  }

  private String stored(String entry, Optional<String> designated) {
    if (isFunction(entry)) {
      return Partitioning.TIME;
    }
    StructField field = field(entry);
    // The option may send a column to a designated timestamp of another name.
    if (options
        .text(SfOption.TIMESTAMP)
        .or(() -> designated)
        .filter(field.name()::equalsIgnoreCase)
        .isEmpty()) {
      return Names.fold(field.name());
    }
    return isDate(field) ? Partitioning.DATE : Names.fold(designated.orElse(field.name()));
  }

  private static boolean isFunction(String entry) {
    return entry.matches("(hours|days|months|years)\\(.+\\)");
  }

  private static boolean isDate(StructField field) {
    return SparkType.of(field.dataType()) == SparkType.DATE;
  }

  private StructField field(String name) {
    return Stream.of(rows.fields())
        .filter(field -> Names.fold(field.name()).equals(Names.fold(name)))
        .findAny()
        .orElseThrow(() ->
            OptionRules.invalid(
                "the partition column '%s' is not among the columns %s; correct its name."
                    .formatted(Escaping.value(name), List.of(rows.fieldNames()))));
  }

  /**
   * Whether a table with no record needs one. QuestDB itself knows a partitioning by time alone.
   */
  public boolean needRecord(Partitioning named) {
    return !named.columns().isEmpty()
        || (named.entries().contains(Partitioning.DATE) && options.on(SfOption.RECORD_TYPES));
  }

  /**
   * Compares them with the record of a write's table. A table without one gets it if none of its
   * rows were written under another partitioning, or if all those are replaced.
   *
   * @param replaced null for an append
   */
  void settle(ServerTables server, TableDescription table, @Nullable Replaced replaced) {
    Partitioning named = of(table.designated());
    boolean replacesAll =
        replaced instanceof Replaced.All && !options.isSet(SfOption.REPLACE_WHERE);
    // In this order, because a concurrent first write records its table before it adds rows.
    boolean isFresh =
        !named.columns().isEmpty()
            && (replacesAll
                || !server.run((sql, host) -> new StoredValues(sql, host, table).mayHaveRows()));
    Partitioning recorded = server.run((sql, host) -> RecordedPartitioning.of(sql, host, table));
    if (!recorded.columns().isEmpty() && recorded.missingIn(table).isEmpty()) {
      if (!recorded.isLike(named)) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            "table '%s' is partitioned by %s, but this write names %s. Name the table's partition columns, or write to a new table."
                .formatted(
                    StandIns.shown(table.name()), recorded.namesIn(table), named.namesIn(table)));
      }
    } else if (isFresh) {
      RecordedPartitioning.record(server, table, named);
    } else if (replaced instanceof Replaced.Touched && !named.columns().isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "Cannot overwrite table '%s' dynamically by %s: the table has not recorded that partitioning. %s"
              .formatted(
                  StandIns.shown(table.name()),
                  named.namesIn(table),
                  Cures.keepOtherPartitions(String.join(", ", named.columns()))));
    }
  }
}
