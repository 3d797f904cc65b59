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
  private final RepairSettings settings;
  private final TableDescription table;
  private final ServerTables server;
  private final String name = "questdb_sf_repair_" + UUID.randomUUID().toString().substring(24);

  /** Takes the settings of a batch write to the table that is repaired. */
  Scratch(RepairIo io, RepairSettings settings, TableDescription table) {
    this.io = io;
    this.settings = settings;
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

  /** The settings of a write to the scratch table. */
  RepairSettings settings() {
    return settings.forScratch(name);
  }

  Dataset<Row> read() {
    return io.read(settings().forCopy(table));
  }

  /** The repaired table's rows from the first to the last time of some rows, if there are any. */
  Optional<Dataset<Row>> storedAround(Dataset<Row> rows) {
    if (HiddenTime.isConstantIn(table)) {
      return Optional.of(io.read(settings.forCopy(table)));
    }
    Column time = RepairIo.column(table.designated().orElseThrow());
    Row span = rows.agg(functions.min(time), functions.max(time)).first();
    if (span.isNullAt(0)) {
      return Optional.empty();
    }
    return Optional.of(
        io.read(settings.forCopy(table)).where(time.between(span.get(0), span.get(1))));
  }

  /** The columns of the repaired table that a frame fills, apart from some with folded names. */
  List<String> columns(Dataset<Row> frame, Set<String> apartFrom) {
    List<String> filled =
        Stream.of(new FlatSchema(settings.options(), frame.schema()).schema().fieldNames())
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
    copy(rows, settings.forCopy(table));
  }

  /** As {@link #copy(Dataset)}, but keeps the stored rows that have a higher version. */
  void copy(Dataset<Row> rows, String versionColumn) {
    copy(rows, settings.forCopy(table).versionedBy(versionColumn));
  }

  private void copy(Dataset<Row> rows, RepairSettings ofCopy) {
    io.warnOfRemovedRows(settings); // first, since the rerun of a killed repair may find nothing
    io.write(rows, SaveMode.Append, ofCopy);
    server.awaitApplied(table.name());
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
