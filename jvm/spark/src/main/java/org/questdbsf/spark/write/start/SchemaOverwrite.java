package org.questdbsf.spark.write.start;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.TypesToRecord;

/**
 * The rule of {@code overwriteSchema}. An overwrite keeps its table and can only add columns, so it
 * is rejected if the table would not end with the columns of the rows.
 */
public final class SchemaOverwrite {
  private SchemaOverwrite() {}

  /** Looks up the table's recorded types, and applies the rule. */
  static void check(
      SfOptions options, StructType rows, TableDescription table, ConnectSettings servers)
      throws InterruptedException {
    Map<String, RecordedType> types =
        options.on(SfOption.RECORD_TYPES)
            ? new ServerTables(servers).run((sql, host) -> RecordedTypes.of(sql, host, table))
            : Map.of();
    check(options, rows, table, types);
  }

  static void check(
      SfOptions options,
      StructType rows,
      TableDescription table,
      Map<String, RecordedType> recorded) {
    List<String> changes = changes(options, rows, table, recorded);
    if (!changes.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("overwriteSchema would %s, but this overwrite keeps table '%s' and can only add columns."
                  + " Use saveAsTable with the catalog, which replaces the table, or remove the"
                  + " option to keep its columns.")
              .formatted(
                  Escaping.excerpt(String.join(", ", changes)), StandIns.shown(table.name())));
    }
  }

  /** How a table of the rows would differ from this one, beside further columns. */
  public static List<String> changes(
      SfOptions options,
      StructType rows,
      TableDescription table,
      Map<String, RecordedType> recorded) {
    RowPlan wanted = SchemaCheck.plan(options, rows, /* live= */ null);
    Map<String, RecordedType> toRecord = TypesToRecord.ofNewTable(wanted, options);
    List<String> changes = new ArrayList<>();
    table
        .columns()
        .forEach((name, stored) -> {
          ColumnPlan column =
              wanted.inOrder().stream()
                  .filter(one -> one.name().equalsIgnoreCase(name))
                  .findAny()
                  .orElse(null);
          if (column == null) {
            if (!isFilled(name, options, table)
                && Stream.of(rows.fieldNames()).noneMatch(name::equalsIgnoreCase)) {
              changes.add("drop column '%s'".formatted(name));
            }
            return;
          }
          Optional<String> from = timeIn(recorded.get(name));
          Optional<String> to = timeIn(toRecord.get(column.name()));
          if (!from.equals(to) || !serves(stored, column.target())) {
            changes.add(
                "change column '%s' from %s to %s"
                    .formatted(name, from.orElse(stored), to.orElse(column.target().ddl())));
          }
        });
    return changes;
  }

  /** Whether the column is a timestamp that the rows need not bring. */
  private static boolean isFilled(String column, SfOptions options, TableDescription table) {
    return table.designated().filter(column::equals).isPresent()
        && (HiddenTime.isName(column) || options.on(SfOption.SERVER_TIMESTAMP));
  }

  /** Dates and local times are stored as timestamps, and only the record tells them apart. */
  private static Optional<String> timeIn(@Nullable RecordedType recorded) {
    return Optional.ofNullable(recorded).filter(RecordedType::isTime).map(RecordedType::sparkType);
  }

  /** Spark reads all text types as strings, and the server widens a decimal that it adds. */
  private static boolean serves(String stored, ColumnType wanted) {
    boolean mayBeWider = wanted.isText() || ColumnType.digits(wanted.type()) > 0;
    return ColumnType.find(stored)
        .filter(old ->
            mayBeWider ? old.holdsAll(wanted) && old.scale() == wanted.scale() : old.equals(wanted))
        .isPresent();
  }
}
