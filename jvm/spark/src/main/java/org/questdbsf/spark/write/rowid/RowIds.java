package org.questdbsf.spark.write.rowid;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.internals.TextAppender;
import org.questdbsf.spark.internals.UnsafeRows;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Adds the column of {@code exactly_once} to rows that come in the {@link RowIdOrder}. Not
 * thread-safe.
 *
 * <p>The low half of the UUID is the micro-batch and the row's position in its group of {@link
 * IdColumns}. The high half is the query's id, which a checkpoint keeps, mixed with the group's
 * number. Times that differ in Spark may become equal when they are stored, and their rows then
 * still have different ids. A message gets the id of its first row, from which {@link
 * org.questdbsf.message.MessageIds} derives the others. A checkpoint may be resumed by a later
 * release, so this must never change.
 */
public final class RowIds {
  private static final long MAX_NUMBER = 0xFFFF_FFFFL;
  private static final byte[] DIGITS = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

  /** Where the digits are in the text of a UUID: the high half, then the low one. */
  private static final int[] PLACES = {
    0, 1, 2, 3, 4, 5, 6, 7, 9, 10, 11, 12, 14, 15, 16, 17, 19, 20, 21, 22, 24, 25, 26, 27, 28, 29,
    30, 31, 32, 33, 34, 35
  };

  private final ToLongFunction<InternalRow> highHalf;
  private final UnaryOperator<InternalRow> withId;
  private final long batch;
  private final ToLongFunction<InternalRow> tableHash; // null unless a column names the tables
  private final byte[] text = new UUID(0, 0).toString().getBytes(StandardCharsets.US_ASCII);

  private long lastHigh;
  private long lastLow;
  private long position = -1;
  private long groupsHash;
  private long letters;
  private long destinationsHash;

  public RowIds(LaneSettings settings, StructType frame, long epoch) {
    FlatSchema flat = new FlatSchema(settings.options(), frame);
    IdColumns.Column tableName = new IdColumns(flat).tableName();
    this.tableHash = tableName == null ? null : TieHash.ofColumns(List.of(tableName));
    this.highHalf = highHalves(flat, settings.idOwner());
    // The binary form lets rows be encoded in runs, which messages never are.
    this.withId =
        flat.message().isPresent()
            ? TextAppender.joining(text)
            : new TextAppender(frame, text)::append;
    this.batch = settings.microBatch(epoch);
  }

  /** Returns a function from a row of the frame to the high half of its id. */
  static ToLongFunction<InternalRow> highHalves(FlatSchema flat, String queryId) {
    ToLongFunction<InternalRow> group = new IdColumns(flat).groupNumbers();
    long query =
        UUID.nameUUIDFromBytes(queryId.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits();
    return row -> query ^ group.applyAsLong(row);
  }

  /** Returns the task's next row with its id. The result is valid until the next call. */
  public InternalRow addTo(InternalRow row) {
    long high = highHalf.applyAsLong(row);
    position = high == lastHigh ? position + 1 : 0;
    if (position > MAX_NUMBER || batch > MAX_NUMBER) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          ("exactly_once=on numbers at most %s micro-batches, and as many rows with one time in"
                  + " each. Use smaller micro-batches, or a new checkpoint.")
              .formatted(MAX_NUMBER + 1));
    }
    long idHash = UnsafeRows.mix(high, position);
    groupsHash += idHash;
    if (tableHash != null) {
      destinationsHash += UnsafeRows.mix(tableHash.applyAsLong(row), idHash);
    }
    long low = batch << Integer.SIZE | position;
    putDigits(high, high ^ lastHigh, PLACES.length / 2);
    putDigits(low, low ^ lastLow, PLACES.length);
    lastHigh = high;
    lastLow = low;
    return withId.apply(row);
  }

  /** Notes that a row, whose last column is its id, has become a dead letter. */
  public void refused(InternalRow row) {
    UUID ofRow = UUID.fromString(row.getUTF8String(row.numFields() - 1).toString());
    letters++;
    destinationsHash +=
        UnsafeRows.mix(ofRow.getMostSignificantBits(), ofRow.getLeastSignificantBits());
  }

  /** Sums up the ids that were given so far, and where their rows went. */
  public IdDigest digest() {
    return new IdDigest(groupsHash, letters, destinationsHash);
  }

  /** Writes only up to the highest changed digit, since adjacent ids share most of their text. */
  private void putDigits(long half, long changedBits, int end) {
    int digits = (Long.SIZE - Long.numberOfLeadingZeros(changedBits) + 3) / 4;
    for (int i = 0; i < digits; i++) {
      text[PLACES[end - 1 - i]] = DIGITS[(int) (half >>> (4 * i)) & 0xF];
    }
  }
}
