package org.questdbsf.spark.repair;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.ImpliedOptions;
import org.questdbsf.spark.plan.SchemaCheck;

/** The repair of one alarm. It removes no row, and may run any number of times. */
public final class StreamRepair {
  /** How long the ledger gets to learn of a stream's last acknowledgements. */
  private static final long LEDGER_TIMEOUT_MILLIS = 5_000;

  private static final long POLL_MILLIS = 100;

  private final SfOptions options;
  private final LostBatches batches;
  private final RepairIo io;

  /** Reads the checkpoint, and asks no server. Takes the options of the stream's sink. */
  public StreamRepair(
      SparkSession session, String checkpoint, String alarmFile, Map<String, String> given) {
    this.options = SfOptions.of(given);
    this.io = new RepairIo(session, new HashMap<>(given));
    try {
      this.batches = new LostBatches(checkpoint, alarmFile, options, Sessions.hadoop(session));
      if (batches.keepState()) {
        throw OptionRules.unsupported(
            "Cannot repair a stream that keeps state: without its earlier input, partial results"
                + " would replace whole ones. Compute the affected times anew, and replace them as"
                + " `questdb-sf manual rerunning` shows.");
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

  /** Takes all rows of the batches, as the stream gave them to its sink. */
  public void write(Dataset<Row> rows) throws InterruptedException {
    requireSameTimes(rows);
    SfOptions batch = forBatch(rows);
    if (options.on(SfOption.EXACTLY_ONCE)) {
      requireSameMessages(rows);
      writeByIds(rows, batch);
    } else {
      io.write(rows, SaveMode.Append, batch.with(SfOption.REQUIRE_DEDUP, "on"));
      batch.text(SfOption.TABLE).ifPresent(io.server()::awaitApplied);
    }
  }

  private void writeByIds(Dataset<Row> rows, SfOptions batch) throws InterruptedException {
    try {
      awaitSlots();
      batches.record();
    } catch (IOException e) {
      throw unusable(e);
    }
    Column target = column(rows, SfOption.TABLE_COLUMN).orElse(null);
    if (!batch.isSet(SfOption.TABLE_COLUMN)) {
      new IdRepair(io, batches, batch).run(rows);
      return;
    }
    if (target == null) {
      writeToTablesOfMessages(rows, batch);
      return;
    }
    Column folded = functions.lower(target);
    Dataset<Row> tables = rows.where(target.isNotNull()).groupBy(folded).agg(functions.min(target));
    for (Row table : tables.collectAsList()) {
      SfOptions one = batch.without(SfOption.TABLE_COLUMN).with(SfOption.TABLE, table.getString(1));
      new IdRepair(io, batches, one).run(rows.where(folded.equalTo(table.get(0))).drop(target));
    }
  }

  private void writeToTablesOfMessages(Dataset<Row> rows, SfOptions batch) {
    FlatSchema flat = new FlatSchema(batch, rows.schema());
    SchemaCheck.precheck(flat.options(), flat.schema()); // table_column may name no field either
    String field = flat.options().get(SfOption.TABLE_COLUMN);
    for (String table :
        new MessageTables(batch, Sessions.zone()).in(rows, message(rows).orElseThrow())) {
      SfOptions one = batch.without(SfOption.TABLE_COLUMN).with(SfOption.TABLE, table);
      new IdRepair(io, batches, one).namedBy(field).run(rows);
    }
  }

  private SfOptions forBatch(Dataset<Row> rows) {
    SfOptions batch =
        ImpliedOptions.of(options, rows.schema(), null, false)
            .withoutSlots()
            .without(SfOption.EXACTLY_ONCE)
            .without(SfOption.UPDATE_KEYS)
            .without(SfOption.LINGER_MILLIS);
    if (!batch.isSet(SfOption.NEW_COLUMNS)) { // a new column shows that the rows were read wrongly
      batch = batch.with(SfOption.NEW_COLUMNS, "error");
    }
    // The stream has saved these letters already, and one task may now meet those of many batches.
    return batch.isSet(SfOption.DEAD_LETTER_DIR)
        ? batch
            .with(SfOption.DEAD_LETTER_DIR, batches.folder() + "/letters")
            .with(SfOption.DEAD_LETTER_DIR_IS_PERSISTENT, "on")
            .with(SfOption.MAX_DEAD_LETTER_ROWS, Integer.toString(Integer.MAX_VALUE))
        : batch;
  }

  /**
   * The time is part of every key, so a row with a new time would be stored beside its old copy.
   */
  private void requireSameTimes(Dataset<Row> rows) {
    if (column(rows, SfOption.TIMESTAMP).filter(time -> varies(rows, time)).isPresent()) {
      throw OptionRules.unsupported(
          ("Cannot repair %s: the rows get other times whenever they are computed, as with"
                  + " current_timestamp(), so those that have survived would be doubled. Nothing"
                  + " was written. Find the missing rows by their other columns.")
              .formatted(options.target()));
    }
  }

  /** An id stands for the text of its message, so survivors are found only by that text. */
  private void requireSameMessages(Dataset<Row> rows) {
    if (message(rows).filter(text -> varies(rows, text)).isPresent()) {
      throw OptionRules.unsupported(
          ("Cannot repair %s: the messages differ whenever they are computed, so the rows that have"
               + " survived would be doubled. Nothing was written. Find the missing rows by their"
               + " columns.")
              .formatted(options.target()));
    }
  }

  private static boolean varies(Dataset<Row> rows, Column column) {
    Column digest = functions.max(functions.xxhash64(column));
    return !rows.agg(digest).first().equals(rows.agg(digest).first());
  }

  private Optional<Column> message(Dataset<Row> rows) {
    return new FlatSchema(options, rows.schema())
        .message()
        .map(found -> IdRepair.column(found.column().name()));
  }

  /** A row that left its slot after the repair would be stored beside the repair's copy. */
  private void awaitSlots() throws IOException, InterruptedException {
    Wait wait =
        Wait.every(EngineContext.shared().clock(), POLL_MILLIS).atMost(LEDGER_TIMEOUT_MILLIS);
    while (batches.mayWaitInSlots()) {
      if (wait.isOver()) {
        throw new SfException(
            ErrorCode.ROWS_NOT_VISIBLE,
            ("rows for %s may still wait in sf_dir, and the repair would double them. Nothing was"
                    + " written. Run the stream until its undelivered_rows is 0, and repair again.")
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
        "the repair cannot use the checkpoint or the alarm's file: %s. Check both paths and their permissions."
            .formatted(DeadLetterDir.shown(e.toString())));
  }
}
