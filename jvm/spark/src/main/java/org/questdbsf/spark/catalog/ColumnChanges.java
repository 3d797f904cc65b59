package org.questdbsf.spark.catalog;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fit.ColumnType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.plan.SparkType;

/** Translates ALTER TABLE. All changes are judged before the first one runs. */
public final class ColumnChanges {
  /**
   * What an INT can become; no other change of type keeps every value. A server turns a FLOAT's
   * infinities into null, and the zeros of rows that are older than a BYTE or SHORT column may too.
   */
  private static final List<QwpType> WIDER = List.of(QwpType.LONG, QwpType.DOUBLE);

  private final SfOptions options;
  private final TableDescription table;

  private ColumnChanges(SfOptions options, TableDescription table) {
    this.options = options;
    this.table = table;
  }

  /** One statement for each change that has an effect; WAL tables take no more at once. */
  public static List<String> statements(
      CatalogOptions catalog, TableDescription table, TableChange... changes) {
    if (Stream.of(changes).anyMatch(TableChange.AddColumn.class::isInstance)
        && Stream.of(changes).anyMatch(TableChange.DeleteColumn.class::isInstance)) {
      throw OptionRules.unsupported(
          "Cannot replace columns, which would drop all their values. Use ADD COLUMN and DROP"
              + " COLUMN.");
    }
    var translator = new ColumnChanges(catalog.forWrite(table.name(), Map.of(), false), table);
    return Stream.of(changes)
        .map(translator::clause)
        .filter(Objects::nonNull)
        .map(clause -> "ALTER TABLE " + identifier(table.name()) + " " + clause)
        .toList();
  }

  /** Returns null if there is nothing to do. */
  private String clause(TableChange change) {
    if (change instanceof TableChange.AddColumn add) {
      return add(add);
    } else if (change instanceof TableChange.DeleteColumn drop) {
      boolean absent = typeOf(name(drop)) == null && Boolean.TRUE.equals(drop.ifExists());
      return absent ? null : "DROP COLUMN " + identifier(name(drop));
    } else if (change instanceof TableChange.RenameColumn rename) {
      return "RENAME COLUMN " + identifier(name(rename)) + " TO " + newName(rename.newName());
    } else if (change instanceof TableChange.UpdateColumnType update) {
      return retype(name(update), update.newDataType());
    }
    throw OptionRules.unsupported(
        ("Cannot apply %s to table '%s': the catalog adds, drops and renames columns and widens"
                + " their types. Run other changes in QuestDB itself.")
            .formatted(change.getClass().getSimpleName(), table.name()));
  }

  private String add(TableChange.AddColumn add) {
    String name = name(add);
    if (add.position() != null) {
      throw OptionRules.unsupported(
          "Cannot place column '%s': QuestDB adds columns at the end. Remove FIRST or AFTER."
              .formatted(name));
    }
    ColumnType type = sinkType(name, add.dataType());
    if (!add.isNullable() && type.hasNull()) {
      throw TableDefinition.notNull(name);
    }
    return "ADD COLUMN " + newName(name) + " " + type.ddl();
  }

  private String retype(String name, DataType wanted) {
    ColumnType to = sinkType(name, wanted);
    ColumnType from = ColumnType.find(String.valueOf(typeOf(name))).orElse(null);
    boolean small =
        SparkType.of(wanted) == SparkType.BYTE || SparkType.of(wanted) == SparkType.SHORT;
    if (to.equals(from) && !small) {
      return null;
    }
    if (from == null || from.type() != QwpType.INT || !WIDER.contains(to.type())) {
      throw OptionRules.unsupported(
          ("Cannot change column '%s' from %s to %s: values could change. INT can become BIGINT or"
                  + " DOUBLE; otherwise copy the rows to a new table.")
              .formatted(name, typeOf(name), wanted.sql()));
    }
    return "ALTER COLUMN " + identifier(name) + " TYPE " + to.ddl();
  }

  private ColumnType sinkType(String name, DataType type) {
    SchemaCheck.Fit fit =
        SchemaCheck.columns(options, new StructType().add(name, type), null).get(0);
    if (fit.target() == null) {
      throw new SfException(
          ErrorCode.TYPE_UNSUPPORTED,
          "column '%s' cannot be %s: QuestDB has no such type; see `questdb-sf manual types`."
              .formatted(name, type.sql()));
    }
    return fit.target();
  }

  private String newName(String name) {
    Names.column(
        table.name(), name, options.number(SfOption.MAX_NAME_LEN).orElseThrow().intValue());
    return identifier(name);
  }

  private String typeOf(String column) {
    return Insertion.typeOf(table, column);
  }

  private static String name(TableChange.ColumnChange change) {
    return String.join(".", change.fieldNames()); // no column has fields, or a dot in its name
  }
}
