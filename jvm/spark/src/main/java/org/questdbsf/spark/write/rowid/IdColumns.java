package org.questdbsf.spark.write.rowid;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.JoinedRow;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.UnsafeRows;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.MessageColumn;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * The part that each column of a frame has in the ids of {@code exactly_once}. Rows are numbered
 * within a group: those with the same time, and with {@code json_column} those with the same
 * message. A time within a message takes no part, so that a bad message has an id too, which no
 * correction of the parser's settings changes. Not thread-safe.
 */
final class IdColumns {
  /** Spreads adjacent times, because the rows of a message take the numbers after its group's. */
  private static final long TIME_FACTOR = 0x9E3779B97F4A7C15L;

  /**
   * A column or a nested field.
   *
   * @param path gives its quoted name in a frame
   * @param reader gives its value in a row of the frame
   */
  record Column(
      StructField field, Function<StructType, String> path, Function<InternalRow, Object> reader) {}

  private final FlatSchema flat;
  private final List<Column> group = new ArrayList<>();
  private final List<Column> sorted = new ArrayList<>();
  private final List<Column> unsorted = new ArrayList<>();

  private Column tableName; // null unless a column of the frame names the tables

  IdColumns(FlatSchema flat) {
    this(flat, Set.of());
  }

  /** Takes the names of the {@link RandomColumns}, which decide the order last or not at all. */
  IdColumns(FlatSchema flat, Set<String> random) {
    this.flat = flat;
    StructField[] fields = flat.schema().fields();
    String time = Names.fold(flat.options().text(SfOption.TIMESTAMP).orElse(""));
    int timeAt = Stream.of(fields).map(field -> Names.fold(field.name())).toList().indexOf(time);
    if (timeAt < 0) {
      return;
    }
    if (!flat.isInMessage(timeAt)) {
      group.add(outer(timeAt, fields[timeAt]));
    }
    flat.message().map(IdColumns::message).ifPresent(group::add);
    sorted.addAll(group);
    // Under a collation several groups tie, and a further column would interleave their rows.
    boolean groupsDiffer = group.stream().allMatch(column -> hasOrder(column.field.dataType()));
    List<StructField> unwritten =
        SchemaCheck.columns(flat.options(), flat.schema(), null).stream()
            .filter(match -> match.target() == null)
            .map(SchemaCheck.ColumnMatch::column)
            .toList();
    String tableColumn = Names.fold(flat.options().text(SfOption.TABLE_COLUMN).orElse(""));
    List<Column> last = new ArrayList<>();
    for (int i = 0; i < fields.length; i++) {
      String name = fields[i].name();
      if (i == timeAt
          || flat.isInMessage(i)
          || unwritten.contains(fields[i])
          || name.equals(TableSpec.ROW_ID)) {
        continue;
      }
      Column column = outer(i, fields[i]);
      if (Names.fold(name).equals(tableColumn)) {
        tableName = column;
      }
      boolean sortable = groupsDiffer && hasOrder(fields[i].dataType());
      if (!random.contains(name)) {
        (sortable ? sorted : unsorted).add(column);
      } else if (sortable) {
        last.add(column);
      }
    }
    if (!groupsDiffer) {
      unsorted.addAll(group);
    }
    if (unsorted.isEmpty()) { // or Spark's sort would put chance before the unsorted columns
      sorted.addAll(last);
    }
  }

  /** The column that names each row's table, or null. */
  Column tableName() {
    return tableName;
  }

  /** The columns that make a group; empty without a designated timestamp. */
  List<Column> group() {
    return group;
  }

  /** The columns that Spark sorts by, those of the group first. */
  List<Column> sorted() {
    return sorted;
  }

  /** The columns whose values Spark's sort does not tell apart. */
  List<Column> unsorted() {
    return unsorted;
  }

  /** Gives the number of a row's group. Ids hold that number, so it must never change. */
  ToLongFunction<InternalRow> groupNumbers() {
    ToLongFunction<InternalRow> first = numbers(group.get(0));
    if (group.size() == 1) {
      return first;
    }
    ToLongFunction<InternalRow> message = numbers(group.get(1));
    return row -> first.applyAsLong(row) * TIME_FACTOR + message.applyAsLong(row);
  }

  private static ToLongFunction<InternalRow> numbers(Column column) {
    ToLongFunction<Object> hash = UnsafeRows.hasher(column.field);
    return row -> {
      Object value = column.reader.apply(row);
      if (value == null) {
        return Long.MIN_VALUE;
      } else if (value instanceof Long || value instanceof Integer) {
        return ((Number) value).longValue();
      } else if (value instanceof Double || value instanceof Float) {
        return Double.doubleToLongBits(((Number) value).doubleValue() + 0.0); // -0.0 ties with 0.0
      }
      return hash.applyAsLong(value);
    };
  }

  private static Column message(MessageColumn message) {
    int at = message.ordinal();
    DataType type = message.column().dataType();
    // The typed getters spare each message a search of the types.
    Function<InternalRow, Object> reader =
        SparkType.of(type) == SparkType.BINARY
            ? row -> row.getBinary(at)
            : row -> row.getUTF8String(at);
    return new Column(
        message.column(),
        frame -> "`" + frame.fields()[at].name().replace("`", "``") + "`",
        row -> row.isNullAt(at) ? null : reader.apply(row));
  }

  private Column outer(int at, StructField field) {
    Function<InternalRow, Object> reader = flat.reader(at);
    if (IntStream.range(0, at).anyMatch(flat::isInMessage)) {
      // The reader expects the message's fields in place of the message.
      InternalRow shift =
          new GenericInternalRow(flat.message().orElseThrow().fields().length() - 1);
      JoinedRow shifted = new JoinedRow();
      reader = reader.compose(row -> shifted.apply(shift, row));
    }
    return new Column(field, frame -> flat.pathIn(frame, at), reader);
  }

  private static boolean hasOrder(DataType type) {
    if (type instanceof StructType struct) {
      return Stream.of(struct.fields()).allMatch(field -> hasOrder(field.dataType()));
    } else if (type instanceof ArrayType array) {
      return hasOrder(array.elementType());
    }
    return switch (SparkType.of(type)) {
      case MAP, VARIANT, UNKNOWN -> false;
      case STRING -> !type.sql().contains(" COLLATE ") || type.sql().endsWith(" UTF8_BINARY");
      default -> true;
    };
  }
}
