package org.questdbsf.spark.losses.repair;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.FileScans;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SchemaCheck;

/** The repair of one alarm. It removes no row, and may run any number of times. */
public final class StreamRepair {
  /** How long the ledger gets to learn of a stream's last acknowledgements. */
  private static final long LEDGER_TIMEOUT_MILLIS = 5_000;

  private static final long POLL_MILLIS = 100;

  private final SfOptions options;
  private final LostBatches batches;
  private final RepairIo io;
  private final SourceFiles files;

  /** Reads the checkpoint, and asks no server. Takes the options of the stream's sink. */
  public StreamRepair(
      SparkSession session, String checkpoint, String alarmFile, Map<String, String> given) {
    this.options = SfOptions.of(given);
    this.io = new RepairIo(session, new HashMap<>(given));
    try {
      this.batches = new LostBatches(checkpoint, alarmFile, options, Sessions.hadoop(session));
      this.files = new SourceFiles(Sessions.hadoop(session), batches.lastTime());
      if (batches.keepState()) {
        throw OptionRules.unsupported(
            "Cannot repair a stream that keeps state: without its earlier input, partial results"
                + " would replace whole ones. "
                + LostBatches.REPLACE_THEM);
      }
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  /** A source's offsets before and after the batches to read, as a JSON array. */
  public String offsets(int source) {
    return batches.offsets(source);
  }

  /** Whether the order of the rows decides which of them the table keeps. */
  public boolean needsOrder() {
    return !options.on(SfOption.EXACTLY_ONCE) && !options.isSet(SfOption.VERSION_COLUMN);
  }

  /** Makes {@code input_file_name()} and its kin give the values of three columns. */
  public Dataset<Row> withInputFile(Dataset<Row> rows, String file, String start, String length) {
    return rows.where(
        FileScans.announcing(functions.col(file), functions.col(start), functions.col(length)));
  }

  /** A path with its file system, as the stream's log has it. */
  public String qualified(String path) throws IOException {
    return files.qualified(path);
  }

  /** As {@code SourceFiles.folderType}, in Spark's JSON. */
  public String folderType(String glob, List<String> read) throws IOException {
    return files.folderType(glob, read).json();
  }

  /** Takes the times of files as the stream has logged them, and returns those with another. */
  public List<String> changedFiles(Map<String, ? extends Number> logged) throws IOException {
    return files.changed(logged);
  }

  /** Takes all rows of the batches, as the stream gave them to its sink. Returns warnings. */
  public List<String> write(Dataset<Row> rows) throws InterruptedException {
    RepairSettings batch = RepairSettings.of(options, rows.schema(), batches.folder().toString());
    Variation variation =
        new Variation(rows, new FlatSchema(batch.options(), rows.schema()), batches.lastTime());
    requireSameRows(variation);
    if (options.on(SfOption.EXACTLY_ONCE)) {
      writeByIds(rows, batch, variation);
    } else {
      writeByKeys(rows, batch.requiringKeys(), variation);
    }
    if (!variation.columns().isEmpty() || variation.inMessages()) {
      io.warn(
          "%s differ in each run, so the rows that the repair wrote to %s have other values there than the stream gave them."
              .formatted(
                  variation.inMessages() ? "The messages" : "The columns " + variation.columns(),
                  options.target()));
    }
    if (io.lettersOf(batches).replayed().exist()) {
      io.warn(
          "Dead letters of the micro-batches %s to %s were replayed. If %s lacks their rows, replay them again as `questdb-sf manual losses` shows."
              .formatted(batches.first(), batches.last(), options.target()));
    }
    return io.takeWarnings();
  }

  private void writeByKeys(Dataset<Row> rows, RepairSettings batch, Variation variation) {
    SavedLetters replayed = io.lettersOf(batches).replayed();
    boolean mayChangeSurvivors = !variation.columns().isEmpty() || replayed.exist();
    // In one scratch table, the rows of several tables would replace each other.
    if (mayChangeSurvivors && !messagesNameTables(rows)) {
      forEachTable(rows, batch, (one, own) -> new KeyRepair(io, variation, replayed, one).run(own));
      return;
    }
    if (batch.options().list(SfOption.DEDUP_KEYS).stream().anyMatch(variation::inColumn)) {
      throw wouldDouble("the rows get other keys whenever they are computed");
    }
    io.restore(rows, batch);
    batch.options().text(SfOption.TABLE).ifPresent(io.server()::awaitApplied);
  }

  private void writeByIds(Dataset<Row> rows, RepairSettings batch, Variation variation)
      throws InterruptedException {
    if (variation.inMessages()) { // an id stands for the text of its message
      throw wouldDouble("the messages differ whenever they are computed");
    }
    try {
      awaitSlots();
      batches.record();
    } catch (IOException e) {
      throw unusable(e);
    }
    if (messagesNameTables(rows)) {
      writeToTablesOfMessages(rows, batch, variation);
    } else {
      forEachTable(rows, batch, (one, own) -> new IdRepair(io, batches, variation, one).run(own));
    }
  }

  private boolean messagesNameTables(Dataset<Row> rows) {
    return options.isSet(SfOption.TABLE_COLUMN) && column(rows, SfOption.TABLE_COLUMN).isEmpty();
  }

  private void forEachTable(
      Dataset<Row> rows, RepairSettings batch, BiConsumer<RepairSettings, Dataset<Row>> repair) {
    if (!batch.options().isSet(SfOption.TABLE_COLUMN)) {
      repair.accept(batch, rows);
      return;
    }
    Column target = column(rows, SfOption.TABLE_COLUMN).orElseThrow();
    Column folded = functions.lower(target);
    Dataset<Row> tables = rows.where(target.isNotNull()).groupBy(folded).agg(functions.min(target));
    for (Row table : tables.collectAsList()) {
      Dataset<Row> own = rows.where(folded.equalTo(table.get(0)));
      String name = table.getString(1);
      if (isTableName(name)) {
        repair.accept(batch.forTable(name), own.drop(target));
      } else {
        io.write(own, SaveMode.Append, batch); // refuses these rows as the stream did
      }
    }
  }

  private boolean isTableName(String name) {
    try {
      Names.table(name, options.number(SfOption.MAX_NAME_LEN).orElseThrow().intValue());
      return true;
    } catch (SfException e) {
      return false;
    }
  }

  private void writeToTablesOfMessages(
      Dataset<Row> rows, RepairSettings batch, Variation variation) {
    FlatSchema flat = new FlatSchema(batch.options(), rows.schema());
    SchemaCheck.precheck(flat.options(), flat.schema()); // table_column may name no field either
    String field = flat.options().get(SfOption.TABLE_COLUMN);
    for (String table :
        new MessageTables(batch.options(), Sessions.zone()).in(rows, message(rows).orElseThrow())) {
      new IdRepair(io, batches, variation, batch.forTable(table)).namedBy(field).run(rows);
    }
  }

  private void requireSameRows(Variation variation) {
    if (variation.inRowCount()) {
      throw OptionRules.unsupported(
          ("Cannot repair %s: the transformations keep other rows than they did in the stream, as a"
                  + " filter on current_timestamp() or rand() does. Nothing was written. Give the"
                  + " filter fixed bounds; the last micro-batch began at %s.")
              .formatted(options.target(), batches.lastTime()));
    }
    if (variation.inColumnOf(SfOption.TIMESTAMP)) { // the time is part of every key
      throw wouldDouble(
          "the rows get other timestamps whenever they are computed, as with current_timestamp()");
    }
    if (variation.inColumnOf(SfOption.TABLE_COLUMN)) {
      throw wouldDouble("the rows name other tables than they did in the stream");
    }
  }

  private SfException wouldDouble(String why) {
    return OptionRules.unsupported(
        "Cannot repair %s: %s, so the surviving rows would be duplicated. Nothing was written. Find the missing rows by their other columns."
            .formatted(options.target(), why));
  }

  private Optional<Column> message(Dataset<Row> rows) {
    return new FlatSchema(options, rows.schema())
        .message()
        .map(found -> RepairIo.column(found.column().name()));
  }

  /** A row that left its slot after the repair would be stored beside the repair's copy. */
  private void awaitSlots() throws IOException, InterruptedException {
    Wait wait =
        Wait.every(EngineContext.shared().clock(), POLL_MILLIS).atMost(LEDGER_TIMEOUT_MILLIS);
    while (batches.mayWaitInSlots()) {
      if (wait.isOver()) {
        throw new SfException(
            ErrorCode.ROWS_NOT_VISIBLE,
            ("rows for %s may still wait in sf_dir, and the repair would duplicate them. Nothing"
                    + " was written. Run the stream until its undelivered_rows is 0, and repair"
                    + " again.")
                .formatted(options.target()));
      }
      wait.pause();
    }
  }

  /** The column that an option names; empty if there is none outside a JSON message. */
  private Optional<Column> column(Dataset<Row> rows, SfOption option) {
    FlatSchema flat = new FlatSchema(options, rows.schema());
    List<String> names = Stream.of(flat.schema().fieldNames()).map(Names::fold).toList();
    return flat.options()
        .text(option)
        .map(name -> names.indexOf(Names.fold(name)))
        .filter(at -> at >= 0 && !flat.isInMessage(at))
        .map(at -> functions.col(flat.pathIn(rows.schema(), at)));
  }

  private static SfException unusable(IOException e) {
    return new SfException(
        ErrorCode.DISK_FAILED,
        "the repair cannot use the checkpoint or the alert file: %s. Check both paths and their permissions."
            .formatted(DeadLetterDir.shown(e.toString())));
  }
}
