package org.questdbsf.spark.losses.repair;

import java.util.List;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * Repairs one table with keys, where appending all rows could change survivors. The rows go to a
 * {@link Scratch} table, and only those that the table lacks are copied.
 */
final class KeyRepair {
  private final RepairIo io;
  private final Variation variation;
  private final SavedLetters replayed;
  private final RepairSettings settings;

  /** Takes the settings of a batch write to the table. */
  KeyRepair(RepairIo io, Variation variation, SavedLetters replayed, RepairSettings settings) {
    this.replayed = replayed;
    this.io = io;
    this.variation = variation;
    this.settings = settings;
  }

  void run(Dataset<Row> rows) {
    io.write(rows.limit(0), SaveMode.Append, settings); // checks or creates the table
    TableDescription table =
        io.describe(settings)
            .filter(found -> !found.dedupKeys().isEmpty())
            .orElseThrow(() -> mismatch("it has no keys", LostBatches.REPLACE_THEM));
    try (Scratch scratch = new Scratch(io, settings, table)) {
      if (create(scratch, table)) {
        io.write(rows, SaveMode.Append, scratch.settings());
        copyMissing(rows, scratch, table);
      } else {
        io.restore(rows, settings);
        io.server().awaitApplied(table.name());
      }
    }
  }

  /** Returns false for a login that may not create tables, which a repair by keys does not need. */
  private boolean create(Scratch scratch, TableDescription table) {
    try {
      scratch.create();
      return true;
    } catch (SfException e) {
      boolean denied = e.code() == ErrorCode.AUTH_FAILED || e.code() == ErrorCode.SERVER_REJECTED;
      if (!denied || table.dedupKeys().stream().anyMatch(variation::inColumn)) {
        throw e;
      }
      io.warn(
          "The repair could not create its scratch table (%s), so it has also replaced the surviving rows of %s."
              .formatted(e.detail(), settings.target()));
      return false;
    }
  }

  private void copyMissing(Dataset<Row> rows, Scratch scratch, TableDescription table) {
    Dataset<Row> wanted = scratch.read();
    if (variation.inColumnOf(SfOption.VERSION_COLUMN) && wanted.count() < rows.count()) {
      throw mismatch(
          "its version_column differs in each run, so the newest rows are unknown",
          LostBatches.REPLACE_THEM);
    }
    Dataset<Row> stored = scratch.storedAround(wanted).orElse(null);
    if (stored == null) {
      return;
    }
    List<String> keys = HiddenTime.visibleKeys(table);
    List<String> firmKeys = keys.stream().filter(key -> !variation.inColumn(key)).toList();
    if (!firmKeys.equals(keys) && !join(wanted, stored, firmKeys, "semi").isEmpty()) {
      throw mismatch(
          "a key differs in each run, so the surviving rows would be duplicated",
          LostBatches.REPLACE_THEM);
    }
    // A column that varies but also holds input may carry a lost correction, so it is compared.
    Dataset<Row> missing = join(wanted, stored, scratch.columns(rows, variation.stamps()), "anti");
    // The letters do not tell whether their replay came before or after a row with the same keys.
    if (holdReplayedLetter(join(stored, missing, keys, "semi"), table)) {
      throw mismatch(
          "it would replace the row of a replayed dead letter",
          "Remove .replayed from the names in dead_letter_dir, repair, and replay those records"
              + " again as `questdb-sf manual losses` shows.");
    }
    new FlatSchema(settings.options(), rows.schema())
        .options()
        .text(SfOption.VERSION_COLUMN)
        .filter(name -> table.columnType(name).isPresent())
        .ifPresentOrElse(name -> scratch.copy(missing, name), () -> scratch.copy(missing));
  }

  /** Compares the keys, and those numbers and texts of a letter that Spark can convert. */
  private boolean holdReplayedLetter(Dataset<Row> stored, TableDescription table) {
    List<String> letters = replayed.rows(table.name());
    if (letters.isEmpty()) {
      return false;
    }
    Column same = functions.lit(true);
    for (StructField field : stored.schema().fields()) {
      Column own = RepairIo.column(field.name());
      Column ofLetter =
          functions.expr(
              "try_cast(_sf_letter[%s] AS %s)"
                  .formatted(Sql.literal(Names.fold(field.name())), field.dataType().sql()));
      if (table.dedupKeys().contains(field.name())) {
        same = same.and(own.eqNullSafe(ofLetter));
      } else if (field.dataType() instanceof NumericType
          || field.dataType().equals(DataTypes.StringType)) {
        same = same.and(ofLetter.isNull().or(own.equalTo(ofLetter)));
      }
    }
    Dataset<Row> values =
        stored
            .sparkSession()
            .createDataset(letters, Encoders.STRING())
            .selectExpr("from_json(value, 'MAP<STRING, STRING>') _sf_letter");
    return !stored.join(values, same, "semi").isEmpty();
  }

  private static Dataset<Row> join(
      Dataset<Row> left, Dataset<Row> right, List<String> columns, String kind) {
    Column equal =
        columns.stream()
            .map(RepairIo::quoted)
            .map(name -> functions.expr("_sf_left.%s <=> _sf_right.%s".formatted(name, name)))
            .reduce(functions.lit(true), Column::and);
    return left.as("_sf_left").join(right.as("_sf_right"), equal, kind);
  }

  private SfException mismatch(String why, String cure) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        "cannot repair %s: %s. The table is unchanged. %s".formatted(settings.target(), why, cure));
  }
}
