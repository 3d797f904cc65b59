package org.questdbsf.spark.catalog;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.ExistingTables;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.overwrite.OverwriteMode;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.write.SfTable;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.start.SchemaOverwrite;
import org.questdbsf.spark.write.start.TimeChoice;
import org.questdbsf.staged.request.Replaced;
import org.slf4j.Logger;

/**
 * Lets a full overwrite of the format choose the designated timestamp again, if the connector had
 * chosen it. The overwrite runs as a {@link TimeTrial}, so that its source is usually computed
 * once. If the timestamp does not suit the new rows, a second write replaces the table as the
 * catalog would.
 *
 * @param options those of the format
 */
public record SecondChoice(Map<String, String> options) {
  private static final Logger LOG = EscapingLogger.of(SecondChoice.class);

  /** Options that only a statement can have, and no catalog. */
  private static final Set<String> OF_STATEMENT =
      Set.of(
          "table", "path", "partitionoverwritemode", "partition_overwrite_mode", "overwrite-mode");

  /** Options that name the timestamp, keep some old rows, or take any value. */
  private static final List<SfOption> DECIDING =
      List.of(
          SfOption.TIMESTAMP,
          SfOption.SERVER_TIMESTAMP,
          SfOption.REPLACE_WHERE,
          SfOption.ON_ROW_ERROR,
          SfOption.JSON_COLUMN);

  /** Whether these are the options of the second write. */
  public boolean isSecondWrite() {
    return options.containsKey(PendingTable.TRIED);
  }

  /** The options of the write itself. */
  public Map<String, String> ofWrite() {
    Map<String, String> own = new HashMap<>(options);
    own.remove(PendingTable.TRIED);
    return own;
  }

  /** Wraps the first write, if it replaces all rows of a table whose timestamp is a guess. */
  public BatchWrite watched(BatchWrite write, SfTable sink, StructType schema, WritePlan plan) {
    SfOptions given = sink.options();
    if (DECIDING.stream().anyMatch(given::isSet)
        || !(OverwriteMode.ofFormat(given) instanceof Replaced.All)) {
      return write;
    }
    return sink.firstSeen()
        .filter(table -> table.dedupKeys().isEmpty() && table.ttl().isEmpty()) // these depend on it
        .flatMap(table ->
            TimeChoice.trialOf(table, new FlatSchema(given, schema), schema)
                .filter(any -> mayChoose(table, given, schema)))
        .flatMap(bounds ->
            plan.rows()
                .get()
                .<BatchWrite>map(rows -> new TimeTrial(write, bounds, () -> runAgain(rows, given))))
        .orElse(write);
  }

  /** A new table has the rows' columns, whereas an overwrite must keep those of the table. */
  private static boolean mayChoose(TableDescription table, SfOptions given, StructType schema) {
    ServerTables server = new ServerTables(ReadOptions.connectionOf(given).connectSettings());
    FlatSchema flat = new FlatSchema(given, schema);
    try {
      return server.run((sql, host) ->
          RecordedTypes.isTimeGuessed(sql, host, table)
              && SchemaOverwrite.changes(
                      flat.options(), flat.schema(), table, RecordedTypes.of(sql, host, table))
                  .isEmpty());
    } catch (SfException e) {
      LOG.debug("Cannot tell who has chosen the timestamp of table '{}'.", table.name(), e);
      return false;
    }
  }

  private void runAgain(Dataset<?> rows, SfOptions given) {
    WarningLog.status(
        LOG,
        "Some rows for {} have no valid timestamp, so the write starts again.",
        given.target());
    rows.write()
        .format("questdb-sf")
        .options(options)
        .option(PendingTable.TRIED, "true")
        .mode("overwrite")
        .save();
  }

  /** The builder of the second write. */
  public WriteBuilder replacing(SfTable sink, LogicalWriteInfo info, WritePlan plan) {
    Map<String, String> own = CatalogOptions.lowerCase(ofWrite());
    own.keySet().removeAll(OF_STATEMENT);
    CatalogOptions catalog = new CatalogOptions(own);
    TableDescription table =
        ExistingTables.require(catalog.server(), sink.options().get(SfOption.TABLE));
    var statement =
        Map.of(PendingTable.TRIED, "true", SfOption.PARTITION_OVERWRITE_MODE.key(), "static");
    return new PendingTable(
            new SparkCache("questdb"),
            catalog,
            Identifier.of(new String[0], table.name()),
            info.schema(),
            Map.of(),
            table)
        .newWriteBuilder(
            new WritePlan.Info(
                info.queryId(), info.schema(), new CaseInsensitiveStringMap(statement)),
            plan);
  }
}
