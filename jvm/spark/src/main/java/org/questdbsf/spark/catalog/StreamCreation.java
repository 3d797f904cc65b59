package org.questdbsf.spark.catalog;

import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.ExistingTables;
import org.questdbsf.spark.catalog.table.TableDefinition;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.write.start.SparkRules;
import org.questdbsf.spark.write.start.StreamRehearsal;
import org.questdbsf.spark.write.start.TimeChoice;

/**
 * Creates the table of a first {@code toTable} from the stream's options.
 *
 * @param properties the options that the stream's {@code partitionBy} stands for
 */
public record StreamCreation(CatalogOptions catalog, String name, Map<String, String> properties) {
  /** Creates nothing if the stream is refused, and never changes a table that exists. */
  void run(LogicalWriteInfo info, StreamPlan stream, boolean completeMode)
      throws InterruptedException {
    Map<String, String> given = CatalogOptions.lowerCase(info.options());
    properties.forEach((key, value) -> TableProperties.agree(given, key, value));
    if (completeMode) {
      throw SparkRules.complete(catalog.forWrite(name, given, true));
    }
    StructType columns = nullable(info.schema());
    addImplied(given, columns);
    TableDefinition definition = define(columns, given);
    SfOptions options = definition.options();
    for (SfOption option : SfOption.values()) {
      if (option.where() == SfOption.Where.BATCH && !given.containsKey(option.key())) {
        options = options.without(option); // the catalog's default for its batch writes
      }
    }
    StreamRehearsal.run(options, info, stream);
    create(definition);
  }

  /** Refuses options that do not suit the columns or the output mode, without asking a server. */
  void check(StructType rows, Map<String, String> given, StreamPlan stream, boolean completeMode) {
    SfOptions options = define(nullable(rows), given).options();
    if (completeMode) {
      throw SparkRules.complete(options);
    }
    SparkRules.check(options, stream);
  }

  private void create(TableDefinition definition) {
    ServerTables server = catalog.server();
    String statement = definition.statement(name);
    try {
      server.execute(statement);
    } catch (SfException e) {
      if (e.code() != ErrorCode.SERVER_REJECTED) {
        throw e;
      }
      // Another job may have been faster. This waits for its table, and repeats any other refusal.
      server.execute(statement.replaceFirst("^CREATE TABLE", "$0 IF NOT EXISTS"));
      return;
    }
    definition.record(server, ExistingTables.require(server, name), null);
    definition.logChoice();
  }

  private void addImplied(Map<String, String> given, StructType columns) {
    SfOptions stated = catalog.forNew(name, given);
    if (stated.isSet(SfOption.UPDATE_KEYS) && !stated.isSet(SfOption.DEDUP_KEYS)) {
      given.put(SfOption.DEDUP_KEYS.key(), stated.get(SfOption.UPDATE_KEYS));
    }
    if (asksOnlyForServerTime(stated, given) && getsHiddenTime(columns)) {
      // The option confirms the hidden column, as it does for a table that exists.
      given.remove(SfOption.SERVER_TIMESTAMP.key());
      given.put(SfOption.TIMESTAMP.key(), HiddenTime.COLUMN);
    }
  }

  private static boolean asksOnlyForServerTime(SfOptions stated, Map<String, String> given) {
    return stated.on(SfOption.SERVER_TIMESTAMP)
        && !stated.isSet(SfOption.TIMESTAMP)
        && !stated.isSet(SfOption.JSON_COLUMN)
        && !stated.on(SfOption.EXACTLY_ONCE)
        && !given.containsKey(SfOption.DEDUP_KEYS.key());
  }

  /** Whether the catalog chooses the hidden column for a stream without options. */
  private boolean getsHiddenTime(StructType columns) {
    try {
      return HiddenTime.isServers(define(columns, Map.of()).options().text(SfOption.TIMESTAMP));
    } catch (SfException e) {
      return false; // these columns make a table only with the stream's options
    }
  }

  private TableDefinition define(StructType columns, Map<String, String> given) {
    return new TableDefinition(
        catalog, name, columns, given, null, null, TimeChoice.Occasion.WRITE);
  }

  /** As in Spark's own CREATE TABLE. Otherwise NOT NULL would decide among several times. */
  private static StructType nullable(StructType rows) {
    return new StructType(
        Stream.of(rows.fields())
            .map(field -> new StructField(field.name(), field.dataType(), true, field.metadata()))
            .toArray(StructField[]::new));
  }
}
