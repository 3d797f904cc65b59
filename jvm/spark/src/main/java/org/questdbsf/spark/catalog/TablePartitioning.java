package org.questdbsf.spark.catalog;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Transform;
import org.questdbsf.metadata.Partitioning;
import org.questdbsf.metadata.RecordedPartitioning;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.options.OptionRules;

/** The partitioning of a table in the catalog, as one statement sees it. Thread-safe. */
final class TablePartitioning {
  private final CatalogOptions options;
  private final TableDescription table;
  private Partitioning recorded; // null until a statement needs it, which no read does

  TablePartitioning(CatalogOptions options, TableDescription table) {
    this.options = options;
    this.table = table;
  }

  private synchronized Partitioning recorded() {
    if (recorded == null) {
      recorded =
          SinkException.raised(() ->
              options
                  .server()
                  .run((sql, host) -> RecordedPartitioning.asLookedUp(sql, host, table)));
    }
    return recorded;
  }

  /** Whether the table has partition columns beside time, or has had them. */
  boolean hasOtherColumns() {
    return !recorded().columns().isEmpty();
  }

  /** What a statement has declared, if it is recorded and its columns exist; or else nothing. */
  Transform[] declared() {
    if (!recorded().missingIn(table).isEmpty()) {
      return new Transform[0];
    }
    List<String> names = recorded().namesIn(table);
    return IntStream.range(0, names.size())
        .boxed()
        .flatMap(i ->
            recorded().entries().get(i).equals(Partitioning.TIME)
                ? byTime()
                : Stream.of(Expressions.identity(TableProperties.quoted(names.get(i)))))
        .toArray(Transform[]::new);
  }

  /** The partitioning that Spark is told. */
  Transform[] shown() {
    Transform[] declared = declared();
    return declared.length > 0 ? declared : byTime().toArray(Transform[]::new);
  }

  private Stream<Transform> byTime() {
    return Stream.of(TableProperties.partitioning(table)).map(PartitionColumn::new);
  }

  /**
   * Rejects an INSERT OVERWRITE with a PARTITION clause that would delete more than it may mean.
   *
   * @param isStaticByDefault whether a column has no value, and nobody has set the mode
   */
  void checkClause(boolean isStaticByDefault) {
    if (!recorded().missingIn(table).isEmpty()) {
      throw OptionRules.unsupported(
          "Cannot overwrite a partition of table '%s': its partition columns %s were dropped or renamed. Name the rows with INSERT INTO ... REPLACE WHERE."
              .formatted(table.name(), recorded().missingIn(table)));
    }
    if (isStaticByDefault
        && options.server().run((sql, host) -> new StoredValues(sql, host, table).mayHaveRows())) {
      throw OptionRules.missing(
          "A PARTITION column of table '%s' has no value, so Spark's default mode would also delete the partitions that get no new rows, unlike Hive. If you mean that, set the mode to static. To keep them, in this and all later overwrites of the session, first run: SET spark.sql.sources.partitionOverwriteMode=dynamic"
              .formatted(table.name()));
    }
  }
}
