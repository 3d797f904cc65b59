package org.questdbsf.spark.losses.repair;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.DerivedOptions;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.read.catalyst.HiddenIds;
import org.questdbsf.spark.report.ReadWarning;

/** Reads and writes with {@link RepairSettings}, and collects warnings. */
final class RepairIo {
  private static final String FORMAT = "questdb-sf";

  private final SparkSession session;
  private final Map<String, String> ofStream;
  private final Set<String> warnings = new LinkedHashSet<>();

  RepairIo(SparkSession session, Map<String, String> ofStream) {
    this.session = session;
    this.ofStream = ofStream;
  }

  ServerTables server() {
    return new ServerTables(ReadOptions.connectionOf(SfOptions.of(ofStream)).connectSettings());
  }

  /**
   * Waits for the table's log first, since a server that replays it shows older columns and keys.
   */
  Optional<TableDescription> describe(RepairSettings settings) {
    String table = settings.options().get(SfOption.TABLE);
    ServerTables server = server();
    server.awaitApplied(table);
    return server.describe(table);
  }

  /** Reads from the primary and waits for its log, since a survivor that is unseen is doubled. */
  Dataset<Row> read(RepairSettings settings) {
    Map<String, String> all = DerivedOptions.encode(ofStream, settings.options());
    all.keySet().removeIf("path"::equalsIgnoreCase);
    return HiddenIds.shown(
        session
            .read()
            .format(FORMAT)
            .options(all)
            .option("target", "primary")
            .option("wait_for_wal", "on")
            .load());
  }

  void write(Dataset<Row> rows, SaveMode mode, RepairSettings settings) {
    // The stream has already written its table.
    SfOptions options = settings.options().forExistingTable();
    if (mode == SaveMode.Append) { // the stream has accepted these rows, in its own order
      options = options.allowing(ErrorCode.ROWS_MERGED);
    }
    Map<String, String> all = DerivedOptions.encode(ofStream, options);
    rows.write().format(FORMAT).mode(mode).options(all).save();
  }

  /** Appends rows to the stream's table. If that fails halfway, a rerun writes all and warns. */
  void restore(Dataset<Row> rows, RepairSettings settings) {
    write(rows, SaveMode.Append, settings);
    warnOfRemovedRows(settings);
  }

  /**
   * The warning has no condition, because a DELETE may have been lost together with the rows. It is
   * no Python warning, which a program can turn into an error.
   */
  void warnOfRemovedRows(RepairSettings settings) {
    ReadWarning.ofStatement(settings.options().ignoredWarnings())
        .accept(
            new Warning(
                WarningCode.DELETED_ROWS_MAY_RETURN,
                "The repair writes the stream's rows to %s again, and cannot tell lost rows from removed ones. Any that a DELETE or an overwrite has removed are stored again. If you have run such a statement since the first affected micro-batch, repeat it after the repair. It then applies to newer rows too."
                    .formatted(settings.target())));
  }

  /** The stream's own letters of some micro-batches. */
  SavedLetters lettersOf(LostBatches batches) {
    return letters(SfOptions.of(ofStream), batches::haveLetter);
  }

  /** The letters of a write that has a directory to itself. */
  SavedLetters lettersOf(RepairSettings write) {
    return letters(write.options(), name -> true);
  }

  private SavedLetters letters(SfOptions options, Predicate<String> names) {
    String dir = options.text(SfOption.DEAD_LETTER_DIR).orElse(null);
    return new SavedLetters(dir, names, Sessions.hadoop(session), this::warn);
  }

  void warn(String warning) {
    warnings.add(warning);
  }

  List<String> takeWarnings() {
    List<String> taken = new ArrayList<>(warnings);
    warnings.clear();
    return taken;
  }

  static Column column(String name) {
    return functions.col(quoted(name));
  }

  static String quoted(String name) {
    return "`" + name.replace("`", "``") + "`";
  }
}
