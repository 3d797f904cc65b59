package org.questdbsf.spark.driver.check;

import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.plan.SenderSettings;

/**
 * The rule of {@code overwriteSchema}. An overwrite keeps its table and can only add columns, so it
 * is rejected if the table would not end with the columns of the rows.
 */
final class SchemaOverwrite {
  private SchemaOverwrite() {}

  static void check(SfOptions options, StructType rows, TableDescription table) {
    List<String> changes = new ArrayList<>();
    for (String name : OmittedColumns.of(table, List.of(rows.fieldNames())).names()) {
      changes.add("drop column '%s'".formatted(name));
    }
    RowPlan ofNewTable = SchemaCheck.plan(options, rows, /* live= */ null);
    TableSpec wanted = SenderSettings.table(options, ofNewTable, table.name(), OnMissingTable.FAIL);
    for (TableSpec.Column column : wanted.columns()) {
      table
          .columnType(column.name())
          .filter(stored -> differ(stored, column.sqlType()))
          .ifPresent(stored ->
              changes.add(
                  "change column '%s' from %s to %s"
                      .formatted(column.name(), stored, column.sqlType())));
    }
    if (!changes.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("overwriteSchema would %s, but this overwrite keeps table '%s' and can only add columns."
                  + " Use saveAsTable with the catalog, which replaces the table, or remove the"
                  + " option to keep its columns.")
              .formatted(Escaping.excerpt(String.join(", ", changes)), table.name()));
    }
  }

  /** Spark reads all text types as strings. */
  private static boolean differ(String stored, String wanted) {
    ColumnType old = ColumnType.find(stored).orElse(null);
    return ColumnType.find(wanted)
        .filter(type -> !type.equals(old) && !(old != null && old.isText() && type.isText()))
        .isPresent();
  }
}
