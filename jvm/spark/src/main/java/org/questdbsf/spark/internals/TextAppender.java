package org.questdbsf.spark.internals;

import java.util.Arrays;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.JoinedRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.StringType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Adds a last field of text to rows, and gives them Spark's binary form. A row that has that form
 * already is copied in one piece, which is much faster than field by field. Not thread-safe.
 *
 * <p>The binary form has the null bits, a word for each field, and then the values that fit no
 * word. The word of such a value has its offset in the high half, and its length in the low half.
 */
public final class TextAppender {
  private static final Set<String> WORD_TYPES =
      Set.of(
          "BOOLEAN",
          "TINYINT",
          "SMALLINT",
          "INT",
          "BIGINT",
          "FLOAT",
          "DOUBLE",
          "DATE",
          "TIMESTAMP",
          "TIMESTAMP_NTZ");

  private final int fields;
  private final int[] fieldsWithOffset;
  private final byte[] text;
  private final UnaryOperator<InternalRow> byField;
  private final UnsafeRow result; // null if every row is copied field by field
  private byte[] bytes = {};

  /**
   * Prepares for rows of one schema.
   *
   * @param text the new field as UTF-8, which the caller may change between rows
   */
  public TextAppender(StructType schema, byte[] text) {
    StructField[] columns = schema.fields();
    this.fields = columns.length;
    this.fieldsWithOffset =
        IntStream.range(0, fields).filter(i -> hasOffset(columns[i].dataType())).toArray();
    this.text = text;
    UnaryOperator<InternalRow> join = joining(text);
    UnaryOperator<InternalRow> copy = UnsafeRows.copier(schema.add("text", DataTypes.StringType));
    this.byField = row -> copy.apply(join.apply(row));
    boolean knowsTypes =
        Stream.of(columns).map(StructField::dataType).allMatch(TextAppender::isKnown);
    boolean hasSpareNullBit = fields % Long.SIZE != 0;
    boolean inOnePiece = knowsTypes && hasSpareNullBit && RowMemory.isReadable();
    this.result = inOnePiece ? RowMemory.newRow(fields + 1) : null;
  }

  /** Adds the field without a copy, for rows that need not have the binary form. */
  public static UnaryOperator<InternalRow> joining(byte[] text) {
    InternalRow last = new GenericInternalRow(new Object[] {UTF8String.fromBytes(text)});
    JoinedRow joined = new JoinedRow();
    return row -> joined.apply(row, last);
  }

  private static boolean isKnown(DataType type) {
    return WORD_TYPES.contains(type.sql()) || type instanceof DecimalType || hasOffset(type);
  }

  private static boolean hasOffset(DataType type) {
    if (type instanceof DecimalType decimal) {
      return decimal.precision() > Decimal.MAX_LONG_DIGITS();
    }
    return type instanceof StringType
        || type instanceof ArrayType
        || type.equals(DataTypes.BinaryType);
  }

  /** Returns a row that is valid until the next call. */
  public InternalRow append(InternalRow row) {
    if (result != null && row instanceof UnsafeRow packed && RowMemory.fields(packed) == fields) {
      return inOnePiece(packed);
    }
    return byField.apply(row);
  }

  private InternalRow inOnePiece(UnsafeRow row) {
    int textAt = RowMemory.size(row) + Long.BYTES;
    int textWords = (text.length + Long.BYTES - 1) / Long.BYTES;
    int size = textAt + textWords * Long.BYTES;
    if (size > bytes.length) {
      bytes = new byte[Math.max(size, 2 * bytes.length)];
    }
    // The values move back by the new field's word, while the null bits and the old words stay.
    RowMemory.copy(row, bytes, Long.BYTES);
    int wordsEnd = RowMemory.headerBytes(fields) + fields * Long.BYTES;
    System.arraycopy(bytes, Long.BYTES, bytes, 0, wordsEnd);
    System.arraycopy(text, 0, bytes, textAt, text.length);
    Arrays.fill(bytes, textAt + text.length, size, (byte) 0);
    RowMemory.point(result, bytes, RowMemory.arrayOffset(), size);
    InternalRow words = result;
    for (int field : fieldsWithOffset) {
      if (!words.isNullAt(field)) {
        words.setLong(field, words.getLong(field) + ((long) Long.BYTES << Integer.SIZE));
      }
    }
    words.setLong(fields, (long) textAt << Integer.SIZE | text.length);
    return result;
  }
}
