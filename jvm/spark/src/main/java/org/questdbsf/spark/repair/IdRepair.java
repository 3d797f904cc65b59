package org.questdbsf.spark.repair;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.Metadata;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.write.NullIds;
import org.slf4j.Logger;

/**
 * Repairs one table of a stream with {@code exactly_once}. The rows first go to a scratch table
 * like it, because only the sink can tell which rows fit and at which times they are stored. The
 * {@link MissingRows} are then copied from there.
 */
final class IdRepair {
  private static final Logger LOG = EscapingLogger.of(IdRepair.class);

  /** Beside those of the connection, the options that hold for rows which are converted already. */
  private static final Set<SfOption> FOR_COPY =
      Set.of(
          SfOption.TABLE,
          SfOption.COMMIT_ON,
          SfOption.MAX_CONNECTIONS,
          SfOption.ATOMIC_MAX_BYTES,
          SfOption.ON_ROW_ERROR,
          SfOption.DEAD_LETTER_DIR,
          SfOption.DEAD_LETTER_DIR_IS_PERSISTENT,
          SfOption.MAX_DEAD_LETTER_ROWS);

  private final RepairIo io;
  private final LostBatches batches;
  private final SfOptions options;
  private final ServerTables server;
  private final String scratch = "questdb_sf_repair_" + UUID.randomUUID().toString().substring(24);
  private String tableField; // null unless the messages have rows of other tables too

  /** Takes the options of a batch write to the table. */
  IdRepair(RepairIo io, LostBatches batches, SfOptions options) {
    this.io = io;
    this.batches = batches;
    this.options =
        options.createsTable() ? options.with(SfOption.DEDUP_KEYS, TableSpec.ROW_ID) : options;
    this.server = io.server();
  }

  /**
   * Takes the field by which messages name their tables. Spark cannot filter by it, so the scratch
   * table gets the rows of all tables, with that field as a column.
   */
  IdRepair namedBy(String field) {
    tableField = field;
    return this;
  }

  void run(Dataset<Row> given) {
    Dataset<Row> rows = given.select(functions.col("*"), nullIds());
    checkOrCreateTable(rows);
    TableDescription table =
        server
            .describe(options.get(SfOption.TABLE))
            .filter(found -> found.dedupKeys().size() == 2 && NullIds.isAmong(found.dedupKeys()))
            .orElseThrow(
                () ->
                    mismatch(
                        "it lacks the keys of exactly_once=on. Run the stream, whose error says how"
                            + " to add them"));
    server.execute("CREATE TABLE %s (LIKE %s)".formatted(scratch, Sql.identifier(table.name())));
    try {
      RecordedTypes.copy(server, table, scratch);
      if (tableField != null) {
        server.execute(
            "ALTER TABLE %s ADD COLUMN %s VARCHAR".formatted(scratch, Sql.identifier(tableField)));
        server.awaitApplied(scratch);
      }
      io.write(
          rows,
          SaveMode.Overwrite,
          options
              .with(SfOption.TABLE, scratch)
              .with(SfOption.ALLOW_TRUNCATE, "on")
              .with(SfOption.PARTITION_OVERWRITE_MODE, "static"));
      copyMissing(table);
    } finally {
      dropScratch();
    }
  }

  private void checkOrCreateTable(Dataset<Row> rows) {
    if (tableField == null) {
      io.write(rows.limit(0), SaveMode.Append, options);
      return;
    }
    FlatSchema flat = new FlatSchema(options, rows.schema());
    SfOptions parsed = flat.options();
    for (SfOption option : SfOption.values()) {
      parsed = option.name().startsWith("JSON_") ? parsed.without(option) : parsed;
    }
    StructField[] stored =
        Stream.of(flat.schema().fields())
            .filter(field -> !field.name().equalsIgnoreCase(tableField))
            .toArray(StructField[]::new);
    io.write(
        rows.sparkSession().createDataFrame(List.<Row>of(), new StructType(stored)),
        SaveMode.Append,
        parsed);
  }

  static Column column(String name) {
    return functions.col("`" + name.replace("`", "``") + "`");
  }

  private Column nullIds() {
    Metadata metadata =
        new MetadataBuilder()
            .withMetadata(FlatSchema.withRowId(new StructType()).fields()[0].metadata())
            .putString(NullIds.OF_STREAM, batches.idOwner())
            .build();
    return functions.expr("CAST(NULL AS STRING)").as(TableSpec.ROW_ID, metadata);
  }

  private void copyMissing(TableDescription table) {
    SfOptions copy = forCopy(table);
    Dataset<Row> wanted = io.read(copy.with(SfOption.TABLE, scratch));
    if (tableField != null) {
      Column name = functions.lower(functions.lit(table.name()));
      wanted = wanted.where(functions.lower(column(tableField)).equalTo(name)).drop(tableField);
    }
    Column time = column(table.designated().orElseThrow());
    Row span = wanted.agg(functions.min(time), functions.max(time)).first();
    if (span.isNullAt(0)) {
      return;
    }
    Dataset<Row> stored = io.read(copy).where(time.between(span.get(0), span.get(1)));
    MissingRows missing = new MissingRows(wanted, stored, batches.first(), batches.last());
    MissingRows.Times times = missing.times();
    if (times.withSurplus() > 0) {
      throw mismatch(
          ("at %s times it has more rows of the micro-batches %s to %s than the repair was given."
                  + " Read all their input, and transform it as the stream did")
              .formatted(times.withSurplus(), batches.first(), batches.last()));
    }
    if (times.partlyLost() > 0) {
      io.write(missing.ofPartlyLostTimes(), SaveMode.Append, copy.with(SfOption.ATOMIC, "on"));
    }
    if (times.whollyLost() > 0) {
      io.write(missing.ofWhollyLostTimes(), SaveMode.Append, copy);
    }
    server.awaitApplied(table.name());
  }

  private SfOptions forCopy(TableDescription table) {
    SfOptions copy = options;
    for (SfOption option : SfOption.values()) {
      if (option.connectKey().isEmpty() && !FOR_COPY.contains(option)) {
        copy = copy.without(option);
      }
    }
    if (table.columns().containsValue("CHAR")) { // a read shows its zero as null
      copy = copy.with(SfOption.NULLS_CHAR, "zero");
    }
    return copy.with(SfOption.RECORD_TYPES, "off")
        .with(SfOption.TIMESTAMP, table.designated().orElseThrow());
  }

  /** Never throws, which would hide the outcome of the repair. */
  private void dropScratch() {
    String drop = "DROP TABLE IF EXISTS " + scratch;
    try {
      var found = server.describe(scratch);
      server.query(drop);
      found.ifPresent(dropped -> RecordedTypes.forget(server, dropped));
    } catch (SfException e) {
      LOG.warn("The repair may have left a table ({}). Run: {}", e.getMessage(), drop);
    }
  }

  private SfException mismatch(String why) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        "cannot repair %s: %s. The table is unchanged.".formatted(options.target(), why));
  }
}
