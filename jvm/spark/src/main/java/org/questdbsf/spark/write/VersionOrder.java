package org.questdbsf.spark.write;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.spark.write.rowid.RandomColumns;

/**
 * Makes the newest version of a key the last that is sent: one task gets all versions, in order.
 * Any part of the table's keys keeps them together, so keys that are unknown or converted are left
 * out.
 */
public final class VersionOrder {
  private VersionOrder() {}

  /**
   * Adds the shuffle and the sort of {@code version_column}.
   *
   * @param rows the frame's columns under their names in the table
   */
  public static Write of(
      SinkWrite write, SfTable table, LogicalWriteInfo info, StructType rows, WritePlan plan) {
    FlatSchema flat = new FlatSchema(table.options(), rows);
    SfOptions options = flat.options();
    Optional<TableDescription> live = table.firstSeen();
    List<String> keyNames =
        live.map(TableDescription::dedupKeys).orElse(List.of()).stream().map(Names::fold).toList();
    String time =
        Names.fold(
            options
                .text(SfOption.TIMESTAMP)
                .or(() -> live.flatMap(TableDescription::designated))
                .orElse(""));
    List<NamedReference> keys = new ArrayList<>();
    List<NamedReference> order = new ArrayList<>();
    for (SchemaCheck.ColumnMatch match :
        SchemaCheck.columns(options, flat.schema(), live.orElse(null))) {
      String name = Names.fold(match.column().name());
      int at = flat.schema().fieldIndex(match.column().name());
      boolean version = name.equals(Names.fold(options.get(SfOption.VERSION_COLUMN)));
      if (flat.isInMessage(at)) {
        if (version) {
          throw OptionRules.conflict(
              "version_column names a field of json_column, by which Spark cannot sort. Name a"
                  + " column of the DataFrame, such as offset.");
        }
        continue;
      }
      NamedReference column = Expressions.column(flat.pathIn(info.schema(), at));
      if (version) {
        order.add(column);
      }
      if ((name.equals(time) || keyNames.contains(name)) && staysDistinct(match)) {
        keys.add(column);
        if (name.equals(time)) {
          order.add(0, column);
        } // the server takes rows fastest in this order
      }
    }
    SparkContext context = table.session().sparkContext();
    table.readsIn(plan).forbidRecomputation(context, info.queryId());
    return ShuffledWrite.arranged(write, table, info.schema(), keys, order, RandomColumns.NONE);
  }

  /**
   * Whether values that differ in Spark differ in the table too, unlike two spellings of a UUID.
   */
  private static boolean staysDistinct(SchemaCheck.ColumnMatch match) {
    ColumnType stored = match.target();
    return stored != null
        && stored.hasNull()
        && switch (SparkType.of(match.column().dataType())) {
          case STRING -> stored.isText();
          case INT, LONG, DATE, TIMESTAMP, TIMESTAMP_NTZ -> true;
          default -> false;
        };
  }
}
