package org.questdbsf.spark.losses.repair;

import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.Use;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.ImpliedOptions;

/**
 * The settings of one of a repair's reads or writes. {@link RepairIo} takes no others, so an option
 * of the stream reaches a repair only if it is declared for that {@link Use}. Immutable.
 */
final class RepairSettings {
  private final SfOptions options;

  private RepairSettings(SfOptions options) {
    this.options = options;
  }

  /**
   * The batch write that converts a stream's rows again.
   *
   * @param folder the repair's own, for its dead letters
   */
  static RepairSettings of(SfOptions ofStream, StructType rows, String folder) {
    SfOptions batch =
        ImpliedOptions.of(ofStream, rows, null, false).withoutSlots().only(Use.REPAIR);
    if (!batch.isSet(SfOption.NEW_COLUMNS)) { // a new column shows that the rows were read wrongly
      batch = batch.with(SfOption.NEW_COLUMNS, "error");
    }
    // The stream has saved these letters already, and one task may now meet those of many batches.
    if (batch.isSet(SfOption.DEAD_LETTER_DIR)) {
      batch =
          batch
              .with(SfOption.DEAD_LETTER_DIR, folder + "/letters")
              .with(SfOption.DEAD_LETTER_DIR_IS_PERSISTENT, "on")
              .with(SfOption.MAX_DEAD_LETTER_ROWS, Integer.toString(Integer.MAX_VALUE));
    }
    return new RepairSettings(batch);
  }

  /** The settings in the form that the connector's reads and writes take. */
  SfOptions options() {
    return options;
  }

  /** The table, or the column that names it, for display. */
  String target() {
    return options.target();
  }

  /** For one of the tables that the rows name. */
  RepairSettings forTable(String table) {
    return new RepairSettings(options.forTable(table));
  }

  /** Rejects a table without keys, which would get the surviving rows twice. */
  RepairSettings requiringKeys() {
    return with(SfOption.REQUIRE_DEDUP, "on");
  }

  /** Gives a table that is created again the keys of {@code exactly_once}. */
  RepairSettings keyedByRowId() {
    return options.createsTable() ? with(SfOption.DEDUP_KEYS, TableSpec.ROW_ID) : this;
  }

  /** For rows whose JSON messages are parsed already. */
  RepairSettings afterParsing(StructType messages) {
    return new RepairSettings(new FlatSchema(options, messages).options().withoutJson());
  }

  /** Names a {@link Scratch} table instead, which has its own folder of dead letters. */
  RepairSettings forScratch(String name) {
    RepairSettings own = with(SfOption.TABLE, name);
    return options
        .text(SfOption.DEAD_LETTER_DIR)
        .map(dir -> own.with(SfOption.DEAD_LETTER_DIR, dir + "/" + name))
        .orElse(own);
  }

  /** Makes an overwrite replace all rows, whatever the session's mode. */
  RepairSettings replacingAll() {
    return with(SfOption.PARTITION_OVERWRITE_MODE, "static");
  }

  /** For rows that are converted already, which are read from such a table and stored unchanged. */
  RepairSettings forCopy(TableDescription table) {
    RepairSettings copy =
        new RepairSettings(options.only(Use.REPAIR_COPY))
            .with(SfOption.RECORD_TYPES, "off")
            .with(SfOption.TIMESTAMP, table.designated().orElseThrow());
    boolean hasChar = table.columns().containsValue("CHAR"); // a read shows its zero as null
    return hasChar ? copy.with(SfOption.NULLS_CHAR, "zero") : copy;
  }

  /** Keeps the stored rows that have a higher version. */
  RepairSettings versionedBy(String column) {
    return with(SfOption.VERSION_COLUMN, column);
  }

  private RepairSettings with(SfOption option, String value) {
    return new RepairSettings(options.with(option, value));
  }
}
