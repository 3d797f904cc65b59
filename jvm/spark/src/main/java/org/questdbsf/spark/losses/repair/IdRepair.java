package org.questdbsf.spark.losses.repair;

import java.util.ArrayList;
import java.util.List;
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
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.rowid.NullIds;

/**
 * Repairs one table of a stream with {@code exactly_once}. The rows go to a {@link Scratch} table,
 * and the {@link MissingRows} are copied from there.
 */
final class IdRepair {
  private final RepairIo io;
  private final LostBatches batches;
  private final RepairSettings settings;
  private final Variation variation;
  private String tableField; // null unless the messages have rows of other tables too

  /** Takes the settings of a batch write to the table. */
  IdRepair(RepairIo io, LostBatches batches, Variation variation, RepairSettings settings) {
    this.io = io;
    this.batches = batches;
    this.settings = settings.keyedByRowId();
    this.variation = variation;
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
        io.describe(settings)
            .filter(found -> found.dedupKeys().size() == 2 && NullIds.isAmong(found.dedupKeys()))
            .orElseThrow(() ->
                mismatch(
                    "it lacks the keys of exactly_once=on. Run the stream, whose error says how"
                        + " to add them"));
    try (Scratch scratch = new Scratch(io, settings, table)) {
      scratch.create();
      if (tableField != null) {
        scratch.addText(tableField);
      }
      io.write(rows, SaveMode.Overwrite, scratch.settings().replacingAll());
      copyMissing(scratch, table, scratch.columns(given, variation.columns()));
    }
  }

  private void checkOrCreateTable(Dataset<Row> rows) {
    if (tableField == null) {
      io.write(rows.limit(0), SaveMode.Append, settings);
      return;
    }
    FlatSchema flat = new FlatSchema(settings.options(), rows.schema());
    StructField[] stored =
        Stream.of(flat.schema().fields())
            .filter(field -> !field.name().equalsIgnoreCase(tableField))
            .toArray(StructField[]::new);
    io.write(
        rows.sparkSession().createDataFrame(List.<Row>of(), new StructType(stored)),
        SaveMode.Append,
        settings.afterParsing(rows.schema()));
  }

  private Column nullIds() {
    Metadata metadata =
        new MetadataBuilder()
            .withMetadata(FlatSchema.withRowId(new StructType()).fields()[0].metadata())
            .putString(NullIds.OF_STREAM, batches.idOwner())
            .build();
    return functions.expr("CAST(NULL AS STRING)").as(TableSpec.ROW_ID, metadata);
  }

  private void copyMissing(Scratch scratch, TableDescription table, List<String> compared) {
    Dataset<Row> wanted = scratch.read();
    if (tableField != null) {
      Column name = functions.lower(functions.lit(table.name()));
      wanted =
          wanted.where(functions.lower(RepairIo.column(tableField)).equalTo(name)).drop(tableField);
    }
    Dataset<Row> stored = scratch.storedAround(wanted).orElse(null);
    if (stored == null) {
      return;
    }
    MissingRows missing =
        MissingRows.of(wanted, stored, compared, letters(scratch, table.name()), batches);
    MissingRows.Findings found = missing.findings();
    requireNoSurplus(found);
    boolean survivorsDiffer = found.timesInDoubt() + found.timesChanged() > 0;
    List<String> changed = new ArrayList<>(survivorsDiffer ? missing.changedColumns() : List.of());
    changed.remove(table.designated().orElseThrow()); // rows with other timestamps are other rows
    if (found.timesInDoubt() > 0 && !changed.isEmpty()) {
      missing = missing.ignoring(changed);
      found = missing.findings();
    }
    requireNoDoubt(found, changed);
    if (survivorsDiffer) {
      io.warn(
          ("The surviving rows of %s differ from the given rows%s, and stay as they are. The"
                  + " restored rows have the given values. If the input or the transformations have"
                  + " changed, check the restored rows.")
              .formatted(settings.target(), inColumns(changed)));
    }
    if (found.timesToFill() > 0) {
      requireNoGap(scratch);
      scratch.copy(missing.rows());
    }
  }

  private MissingRows.Letters letters(Scratch scratch, String table) {
    List<String> refused = io.lettersOf(scratch.settings()).ids(null);
    if (refused.isEmpty()) {
      return new MissingRows.Letters(List.of(), refused);
    }
    // A message's letter may hold rows of several tables, but their high halves differ.
    return new MissingRows.Letters(
        io.lettersOf(batches).ids(tableField == null ? table : null), refused);
  }

  /** The repair's rows get new ids, so a recovery would restore the survivors beside them. */
  private void requireNoGap(Scratch scratch) {
    if (scratch.overlapsUnfinishedRewrite()) {
      throw mismatch(
          "an overwrite or a DELETE has not finished rewriting its partitions, and the repair would"
              + " duplicate the rows that it has yet to restore. Run that statement again, and"
              + " then the repair");
    }
  }

  private void requireNoSurplus(MissingRows.Findings found) {
    if (found.timesWithSurplus() > 0) {
      throw mismatch(
          ("at %s timestamps it has more rows of the micro-batches %s to %s than the repair was"
                  + " given. Read all input of those micro-batches, and transform it as the stream"
                  + " did")
              .formatted(found.timesWithSurplus(), batches.first(), batches.last()));
    }
  }

  private void requireNoDoubt(MissingRows.Findings found, List<String> changed) {
    boolean twinsMayDiffer = !variation.stamps().equals(variation.columns());
    long inDoubt = found.timesInDoubt() + (twinsMayDiffer ? found.timesWithTwins() : 0);
    if (inDoubt > 0) {
      throw mismatch(
          ("at %s timestamps its surviving rows differ from the given rows%s, so it is unknown"
                  + " which rows are lost. Use the stream's input, transformations and"
                  + " dead_letter_dir. If a column cannot be recomputed and does not identify the"
                  + " rows, drop it from the DataFrame; the restored rows then have no value in it."
                  + " Otherwise replace that time range as `questdb-sf manual overwriting` shows")
              .formatted(inDoubt, inColumns(changed)));
    }
  }

  private static String inColumns(List<String> columns) {
    return columns.isEmpty() ? "" : " in the columns " + columns;
  }

  private SfException mismatch(String why) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        "cannot repair %s: %s. The table is unchanged.".formatted(settings.target(), why));
  }
}
