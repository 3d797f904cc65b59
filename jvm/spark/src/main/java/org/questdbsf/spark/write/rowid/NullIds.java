package org.questdbsf.spark.write.rowid;

import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Fills or rejects the nulls in one task's {@code sf_row_id}. QuestDB takes null keys as equal, so
 * of such rows with one time it would keep one. Not thread-safe.
 *
 * <p>Only a staged write may fill them: each attempt of a task makes other ids, and staging keeps
 * the rows of one attempt.
 */
public final class NullIds {
  /**
   * A key in the column's metadata, whose value is the id of a stream. A fresh id then has the high
   * half that this stream gives the row, by which a repair finds the rows that have survived.
   */
  public static final String OF_STREAM = "questdb.ids-of";

  private final StructField[] fields;
  private final int column;
  private final SparkType type;
  private final boolean fills;
  private final Runnable onNull;
  private final ToLongFunction<InternalRow> highHalf;
  private final Object[] values;
  private final InternalRow copy;
  private long lowHalf;

  /**
   * Takes the schema of rows that have the column.
   *
   * @param ofWrite the high half by which the commit knows the fresh ids
   * @param onNull runs for each null that stays
   */
  public NullIds(
      LaneSettings settings,
      StructType schema,
      boolean fills,
      long ofWrite,
      long taskId,
      Runnable onNull) {
    this.fields = schema.fields();
    this.column = position(schema);
    this.type = SparkType.of(fields[column].dataType());
    this.fills = fills && (type == SparkType.STRING || type == SparkType.BINARY);
    this.onNull = onNull;
    this.values = new Object[fields.length];
    this.copy = new GenericInternalRow(values);
    this.lowHalf = taskId << Integer.SIZE;
    if (areOfStream(schema)) {
      this.highHalf =
          RowIds.highHalves(
              new FlatSchema(settings.options(), schema),
              fields[column].metadata().getString(OF_STREAM));
    } else {
      this.highHalf = row -> ofWrite;
    }
  }

  /** Whether {@code sf_row_id} is one of these names. */
  public static boolean isAmong(Collection<String> names) {
    return names.stream().map(Names::fold).anyMatch(TableSpec.ROW_ID::equals);
  }

  /** Whether the rows are those of a repair; see {@link #OF_STREAM}. */
  public static boolean areOfStream(StructType schema) {
    int at = position(schema);
    return at >= 0 && schema.fields()[at].metadata().contains(OF_STREAM);
  }

  /** The position of the column, or -1. */
  public static int position(StructType schema) {
    List<String> names = Stream.of(schema.fieldNames()).map(Names::fold).toList();
    return names.indexOf(TableSpec.ROW_ID);
  }

  /** Adds the column to a frame that lacks it, and gives a bare NULL the column's type. */
  public static StructType withColumn(StructType frame) {
    int at = position(frame);
    if (at < 0) {
      return FlatSchema.withRowId(frame);
    }
    StructField[] typed = frame.fields().clone();
    if (SparkType.of(typed[at].dataType()) == SparkType.NULL) {
      typed[at] = FlatSchema.withRowId(new StructType()).fields()[0];
    }
    return new StructType(typed);
  }

  /** Whether a null in a key that identifies rows fails a write. */
  public static boolean areRejected(LaneSettings settings) {
    return (!settings.isStaged() || settings.staged().appends())
        && !settings.options().allowed().lifts(ErrorCode.NULL_DEDUP_KEY);
  }

  /** The error of an appended row without an ID. */
  public static SfException rejection(LaneSettings settings) {
    return Allowed.rejection(
        ErrorCode.NULL_DEDUP_KEY,
        ("A row for %s has a null sf_row_id. That is a deduplication key, so the row would replace"
                + " others with its timestamp and no ID. To give such rows IDs, %s.")
            .formatted(
                settings.options().target(),
                settings.isInStream()
                    ? "drop the column sf_row_id and set exactly_once=on"
                    : "fill the column with coalesce(sf_row_id, uuid()) and set atomic=on"),
        "To store the nulls");
  }

  /** False if the column is known to be no deduplication key of a write's table. */
  public static boolean mayBeKey(LaneSettings settings) {
    return settings.times() == null // the driver has not seen the table
        || isAmong(settings.keys())
        || isAmong(settings.options().list(SfOption.DEDUP_KEYS));
  }

  /** Takes a row, which may end before the column. The result is valid until the next call. */
  public InternalRow apply(InternalRow row) {
    if (column < row.numFields() && !row.isNullAt(column)) {
      return row;
    }
    if (!fills) {
      onNull.run();
      return row;
    }
    for (int i = 0; i < fields.length; i++) {
      values[i] = i == column || row.isNullAt(i) ? null : row.get(i, fields[i].dataType());
    }
    long high = highHalf.applyAsLong(row);
    values[column] =
        type == SparkType.BINARY
            ? ByteBuffer.allocate(2 * Long.BYTES).putLong(high).putLong(lowHalf++).array()
            : UTF8String.fromString(new UUID(high, lowHalf++).toString());
    return copy;
  }

  /** How the rows of an append get IDs of their own. */
  public static String renewal(LaneSettings settings) {
    return settings.isInStream()
        ? "drop the column sf_row_id and set exactly_once=on"
        : "fill the column sf_row_id with uuid() and set atomic=on";
  }
}
