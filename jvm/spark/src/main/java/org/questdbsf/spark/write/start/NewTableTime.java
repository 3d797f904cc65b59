package org.questdbsf.spark.write.start;

import java.util.Optional;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;

/** Gives a table that the format creates the designated timestamp that the catalog would choose. */
final class NewTableTime {
  private final TimeChoice choice;
  private final SfOptions chosen;

  /**
   * Reads the rows' time columns.
   *
   * @param rows null if they are unknown. A batch write's values are then assumed to fit.
   */
  NewTableTime(FlatSchema flat, StructType frame, @Nullable Dataset<?> rows, boolean streaming) {
    if (flat.message().isPresent()) {
      throw OptionRules.missing(
          "A new table for json_column needs timestamp; set it to the field that holds each row's"
              + " timestamp.");
    }
    FlatSchema judged =
        rows != null ? flat : new FlatSchema(flat.options(), nullable(frame, streaming));
    this.choice =
        new TimeChoice(
            judged, frame, rows, /* replaced= */ null, TimeChoice.Occasion.WRITE_WITHOUT_TRIAL);
    this.chosen = choice.options();
  }

  private static StructType nullable(StructType frame, boolean nullable) {
    return new StructType(
        Stream.of(frame.fields())
            .map(field ->
                new StructField(field.name(), field.dataType(), nullable, field.metadata()))
            .toArray(StructField[]::new));
  }

  /** Whether no column qualifies, so that the table gets the hidden one. */
  boolean isHidden() {
    return HiddenTime.hides(chosen.text(SfOption.TIMESTAMP));
  }

  /** Completes the options of the write. */
  SfOptions addTo(SfOptions options) {
    SfOptions all = options.with(SfOption.PARTITION_BY, chosen.get(SfOption.PARTITION_BY));
    return isHidden() ? all : all.with(SfOption.TIMESTAMP, chosen.get(SfOption.TIMESTAMP));
  }

  Optional<Warning> warning() {
    return choice.warning(chosen);
  }

  /** Notes the guess for a later dynamic overwrite, unless another writer's table has won. */
  void record(ServerTables server, TableDescription created) {
    if (warning().isEmpty()) {
      choice.log(chosen);
    }
    if (!isHidden()
        && chosen.on(SfOption.RECORD_TYPES)
        && created.designated().equals(chosen.text(SfOption.TIMESTAMP))) {
      RecordedTypes.recordGuess(server, created, /* guessed= */ true);
    }
  }
}
