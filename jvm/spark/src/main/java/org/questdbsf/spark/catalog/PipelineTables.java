package org.questdbsf.spark.catalog;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.catalog.catalyst.Pipelines;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * The tables of a catalog as a Declarative Pipeline sees them when it brings them up to date.
 *
 * <p>On each run, a pipeline compares what it declares with what the catalog shows, and fails at
 * differences that mean nothing here: partitions that it did not ask for, a SMALLINT that is stored
 * as an INT, or a struct that has become several columns. So it is shown only the declared
 * partitioning, and neither columns nor properties. The pipeline then states its whole definition
 * as changes, and {@link #redefine} applies those that change something.
 */
public final class PipelineTables {
  private final CatalogOptions options;

  /** The tables that a pipeline has emptied since it looked at them; in lower case. */
  private final Set<String> emptied = ConcurrentHashMap.newKeySet();

  public PipelineTables(CatalogOptions options) {
    this.options = options;
  }

  /** A table that is loaded on a pipeline's thread. */
  public View load(TableDescription table) {
    boolean defining = Pipelines.isDefining();
    if (defining) {
      emptied.remove(Names.fold(table.name()));
    }
    return new View(table, defining);
  }

  /** What a pipeline is shown of one table. */
  public final class View {
    private final TableDescription table;
    private final boolean loadedToDefine;

    private View(TableDescription table, boolean loadedToDefine) {
      this.table = table;
      this.loadedToDefine = loadedToDefine;
    }

    /** A stream's target is loaded in the same way, but is then used on the stream's thread. */
    boolean hidesDefinition() {
      return loadedToDefine && Pipelines.isDefining();
    }

    /** A pipeline's appends repeat its partition_cols, and Spark compares them too. */
    Transform[] partitioning() {
      return !hidesDefinition()
              || options
                  .server()
                  .run((sql, host) -> RecordedTypes.isPartitionColumn(sql, host, table))
          ? byColumn(table)
          : new Transform[0];
    }

    void emptied() {
      emptied.add(Names.fold(table.name()));
    }
  }

  /** The only partitioning that a pipeline can declare for a table. */
  private static Transform[] byColumn(TableDescription table) {
    return table.designated().stream()
        .map(name -> Expressions.identity(TableProperties.quoted(name)))
        .toArray(Transform[]::new);
  }

  /**
   * Adds the declared columns that a table lacks. If the pipeline has just emptied the table, this
   * also drops those that it no longer declares, and replaces those of another type. Otherwise the
   * write decides whether a column takes its values.
   *
   * @param seen the table as a statement sees it
   */
  public void redefine(TableDescription table, StructType seen, TableChange... definition) {
    StructType declared = new StructType();
    Map<String, String> properties = new HashMap<>();
    List<TableChange> rest = new ArrayList<>();
    for (TableChange change : definition) {
      if (change instanceof TableChange.AddColumn add) {
        declared = declared.add(add.fieldNames()[0], add.dataType());
      } else {
        rest.add(change);
        if (change instanceof TableChange.SetProperty set) {
          properties.put(set.property(), set.value());
        }
      }
    }
    Map<String, String> stated = TableProperties.options(declared, new Transform[0], properties);
    StructType flat = new FlatSchema(options.forNew(table.name(), stated), declared).schema();
    ColumnChanges changes = new ColumnChanges(options, table, seen, stated);
    List<String> dropped =
        emptied.remove(Names.fold(table.name()))
            ? Stream.of(seen.fieldNames()).filter(name -> changes.isOutdated(name, flat)).toList()
            : List.of();
    dropped.forEach(name -> rest.add(TableChange.deleteColumn(new String[] {name}, false)));
    for (StructField field : flat.fields()) {
      if (table.columnType(field.name()).isEmpty()
          || dropped.stream().anyMatch(field.name()::equalsIgnoreCase)) {
        rest.add(TableChange.addColumn(new String[] {field.name()}, field.dataType()));
      }
    }
    changes.run(rest);
  }
}
