package org.questdbsf.spark.losses.repair;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.functions;
import org.questdbsf.config.Use;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.staged.recovery.UnfinishedRewrite;
import org.slf4j.Logger;

/**
 * A table like the one to repair, which takes all rows first. Only the sink can tell which rows fit
 * and how they are stored, so only rows from here can be compared with the survivors.
 */
final class Scratch implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(Scratch.class);

  private final RepairIo io;
  private final SfOptions options;
  private final TableDescription table;
  private final ServerTables server;
  private final String name = "questdb_sf_repair_" + UUID.randomUUID().toString().substring(24);

  /** Takes the options of a batch write to the table that is repaired. */
  Scratch(RepairIo io, SfOptions options, TableDescription table) {
    this.io = io;
    this.options = options;
    this.table = table;
    this.server = io.server();
  }

  void create() {
    StandIns.add(name, table.name());
    server.execute("CREATE TABLE %s (LIKE %s)".formatted(name, Sql.identifier(table.name())));
    RecordedTypes.copy(server, table, name);
  }

  void addText(String column) {
    server.execute("ALTER TABLE %s ADD COLUMN %s VARCHAR".formatted(name, Sql.identifier(column)));
    server.awaitApplied(name);
  }

  /** The options of a write to the scratch table, which has its own folder of dead letters. */
  SfOptions options() {
    SfOptions own = options.with(SfOption.TABLE, name);
    return own.text(SfOption.DEAD_LETTER_DIR)
        .map(dir -> own.with(SfOption.DEAD_LETTER_DIR, dir + "/" + name))
        .orElse(own);
  }

  Dataset<Row> read() {
    return io.read(forCopy().with(SfOption.TABLE, name));
  }

  /** The repaired table's rows from the first to the last time of some rows, if there are any. */
  Optional<Dataset<Row>> storedAround(Dataset<Row> rows) {
    if (HiddenTime.isConstantIn(table)) {
      return Optional.of(io.read(forCopy()));
    }
    Column time = RepairIo.column(table.designated().orElseThrow());
    Row span = rows.agg(functions.min(time), functions.max(time)).first();
    if (span.isNullAt(0)) {
      return Optional.empty();
    }
    return Optional.of(io.read(forCopy()).where(time.between(span.get(0), span.get(1))));
  }

  /** The columns of the repaired table that a frame fills, apart from some with folded names. */
  List<String> columns(Dataset<Row> frame, Set<String> apartFrom) {
    List<String> filled =
        Stream.of(new FlatSchema(options, frame.schema()).schema().fieldNames())
            .map(Names::fold)
            .filter(column -> !apartFrom.contains(column))
            .toList();
    String time = table.designated().orElseThrow(); // the frame may have another name for it
    return table.columns().keySet().stream()
        .filter(column -> !HiddenTime.CONSTANT.equalsIgnoreCase(column))
        .filter(column -> column.equals(time) || filled.contains(Names.fold(column)))
        .toList();
  }

  boolean overlapsUnfinishedRewrite() {
    return server.run((sql, host) -> UnfinishedRewrite.overlaps(sql, host, table, name));
  }

  /** Appends rows that were read from here to the repaired table, and waits for them. */
  void copy(Dataset<Row> rows) {
    copy(rows, forCopy());
  }

  /** As {@link #copy(Dataset)}, but keeps the stored rows that have a higher version. */
  void copy(Dataset<Row> rows, String versionColumn) {
    copy(rows, forCopy().with(SfOption.VERSION_COLUMN, versionColumn));
  }

  private void copy(Dataset<Row> rows, SfOptions ofCopy) {
    io.warnOfRemovedRows(options); // first, since the rerun of a killed repair may find nothing
    io.write(rows, SaveMode.Append, ofCopy);
    server.awaitApplied(table.name());
  }

  private SfOptions forCopy() {
    SfOptions copy = options.only(Use.REPAIR_COPY);
    if (table.columns().containsValue("CHAR")) { // a read shows its zero as null
      copy = copy.with(SfOption.NULLS_CHAR, "zero");
    }
    return copy.with(SfOption.RECORD_TYPES, "off")
        .with(SfOption.TIMESTAMP, table.designated().orElseThrow());
  }

  /** Never throws, which would hide the outcome of the repair. */
  @Override
  public void close() {
    StandIns.remove(name);
    String drop = "DROP TABLE IF EXISTS " + name;
    try {
      var found = server.describe(name);
      server.query(drop);
      found.ifPresent(dropped -> RecordedTypes.forget(server, dropped));
    } catch (SfException e) {
      WarningLog.warn(
          LOG,
          WarningCode.TEMPORARY_TABLE_LEFT,
          "The repair may have left a table ({}). Run: {}",
          e.getMessage(),
          drop);
    }
  }
}
