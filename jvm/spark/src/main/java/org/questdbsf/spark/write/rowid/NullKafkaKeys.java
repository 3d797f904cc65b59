package org.questdbsf.spark.write.rowid;

import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.LaneSettings;

/** Finds the rows of an append that have a null in one of the {@link KafkaKeys}. */
public final class NullKafkaKeys {
  private NullKafkaKeys() {}

  /** Whether a write's table has those keys. The options stand in for an unseen table. */
  public static boolean areKeys(LaneSettings settings) {
    return KafkaKeys.areAmong(
        settings.keys().isEmpty() ? settings.options().list(SfOption.DEDUP_KEYS) : settings.keys());
  }

  /** Returns a function that passes each row on, and runs {@code onNull} if a key is null. */
  public static UnaryOperator<InternalRow> checking(StructType schema, Runnable onNull) {
    String[] names = schema.fieldNames();
    int[] columns =
        IntStream.range(0, names.length)
            .filter(at -> KafkaKeys.COLUMNS.contains(Names.fold(names[at])))
            .toArray();
    return row -> {
      for (int column : columns) {
        if (row.isNullAt(column)) {
          onNull.run();
          break;
        }
      }
      return row;
    };
  }

  /** The error of such a row. */
  public static SfException rejection(LaneSettings settings) {
    return Allowed.rejection(
        ErrorCode.NULL_DEDUP_KEY,
        ("A row for %s has a null topic, partition or offset. Those are the deduplication keys, so"
                + " rows with equal timestamps would replace each other. %s.")
            .formatted(settings.options().target(), KafkaKeys.IF_MISSING),
        "To store the nulls");
  }
}
