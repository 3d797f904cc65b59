package org.questdbsf.spark;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.SfException;
import org.questdbsf.error.ShownLog;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.catalog.CatalogOptions;
import org.questdbsf.spark.catalog.TableDefinition;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.options.OptionRules;
import org.slf4j.Logger;

/**
 * The target of CREATE TABLE AS SELECT or of REPLACE. A new table is created when its write begins,
 * because only then are the options of {@code saveAsTable} known; it is dropped if the write fails.
 * Spark's own REPLACE would drop the old table first. Here it is the sink's overwrite, and is
 * refused unless the definition stays the same.
 */
final class PendingTable implements StagedTable, SupportsWrite {
  private static final Logger LOG = ShownLog.of(PendingTable.class);

  private final CatalogOptions options;
  private final String name;
  private final StructType schema;
  private final Map<String, String> properties;
  private final TableDescription replaced; // null if the table is new
  private TableDescription created;
  private SfWrite write;

  PendingTable(
      CatalogOptions options,
      String name,
      StructType schema,
      Map<String, String> properties,
      TableDescription replaced) {
    this.options = options;
    this.name = name;
    this.schema = schema;
    this.properties = properties;
    this.replaced = replaced;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return schema;
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(
        TableCapability.BATCH_WRITE, TableCapability.TRUNCATE, TableCapability.ACCEPT_ANY_SCHEMA);
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
    return new CatalogWrite(name, (given, overwrite, streaming) -> open(given), info, false);
  }

  private SfWrite open(LogicalWriteInfo info) {
    Map<String, String> given = new TreeMap<>(info.options());
    given.putAll(properties);
    TableDefinition definition = new TableDefinition(options, name, info.schema(), given);
    if (replaced == null) {
      ServerTables server = options.server();
      server.execute(definition.statement());
      created = QuestDbCatalog.require(server, name);
    } else if (!definition.isThatOf(replaced)) {
      throw notReplaced();
    }
    var table = new CatalogTable("", options, replaced == null ? created : replaced);
    SfTable sink = table.sink(info.schema(), given, false);
    write = new SfWrite(sink, info.queryId(), info.schema(), replaced != null);
    return write;
  }

  private SfException notReplaced() {
    return OptionRules.unsupported(
        ("Cannot replace table '%s' with another definition: QuestDB could not undo that if the"
                + " write failed. The table is unchanged. Use INSERT OVERWRITE to replace its rows,"
                + " or create a new table, drop this one and rename the new one.")
            .formatted(name));
  }

  /** Has work only for a REPLACE without rows. */
  @Override
  public void commitStagedChanges() {
    if (write != null) {
      return;
    }
    try {
      if (replaced != null) {
        throw notReplaced();
      }
      var definition = new TableDefinition(options, name, schema, properties);
      options.server().execute(definition.checkNulls().statement());
    } catch (SfException e) {
      throw SinkException.of(e);
    }
  }

  /** Never throws, which would hide why the write failed. */
  @Override
  public void abortStagedChanges() {
    if (created == null) {
      return;
    }
    if (write != null) {
      write.awaitTasks(); // rows of a killed task would make the server create the table again
    }
    String drop = "DROP TABLE " + Sql.identifier(name);
    try {
      ServerTables server = options.server();
      if (server
          .describe(name)
          .filter(now -> now.identity().equals(created.identity()))
          .isPresent()) {
        server.execute(drop);
      }
    } catch (SfException e) {
      LOG.warn(
          "Table '{}' is left with some of its rows ({}). Run: {}", name, e.getMessage(), drop);
    }
  }
}
