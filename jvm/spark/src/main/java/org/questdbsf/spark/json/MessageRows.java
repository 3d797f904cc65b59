package org.questdbsf.spark.json;

import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.encode.RowFault;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.MessageColumn;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.SparkType;

/** Turns the rows of one task into rows of their {@link FlatSchema}. Not thread-safe. */
public final class MessageRows {
  private final FlatSchema flat;
  private final StructField[] frame;
  private final int ordinal;
  private final int fields;
  private final boolean binary;
  private final String table;
  private final ZoneId zone;
  private final Map<List<String>, String> columnsByPath = new HashMap<>();
  private final UnaryOperator<InternalRow> flatten;
  private final MessageParser parser;
  private int time = -1; // the designated timestamp's place, if the message has it

  /**
   * Prepares the readers.
   *
   * @param flat must have a message
   * @param options as {@link FlatSchema#options} gives them
   * @param zone of times without an offset
   */
  public MessageRows(FlatSchema flat, SfOptions options, ZoneId zone) {
    MessageColumn message = flat.message().orElseThrow();
    this.flat = flat;
    this.zone = zone;
    this.frame = message.frame().fields();
    this.ordinal = message.ordinal();
    this.fields = message.fields().fields().length;
    this.binary = SparkType.of(message.column().dataType()) == SparkType.BINARY;
    this.table = options.text(SfOption.TABLE).orElse(null);
    this.flatten = flat.rows();
    String timestamp = options.text(SfOption.TIMESTAMP).map(Names::fold).orElse(null);
    String[] names = flat.schema().fieldNames();
    for (int i = 0; i < names.length; i++) {
      if (!flat.pathInMessage(i).isEmpty()) {
        columnsByPath.put(flat.pathInMessage(i), names[i]);
        time = Names.fold(names[i]).equals(timestamp) ? i : time;
      }
    }
    var scalars = new ScalarReaders(SenderSettings.rules(options), zone);
    var readers = new NestedReaders(scalars, this::columnOf);
    this.parser = new MessageParser(new NestedReaders.Fields(readers, message.fields(), List.of()));
  }

  private String columnOf(List<String> path) {
    for (int length = path.size(); length > 0; length--) {
      String column = columnsByPath.get(path.subList(0, length));
      if (column != null) {
        return column;
      }
    }
    return String.join(".", path); // a struct that was taken apart
  }

  /** Whether a row's message is null, which is how Kafka marks a deleted key. */
  public boolean isTombstone(InternalRow row) {
    return row.isNullAt(ordinal);
  }

  /**
   * Returns the row with its message's fields. It is valid as long as the given row, and until the
   * next call.
   *
   * @throws RowFault if the message is malformed, or a value does not fit its declared type
   */
  public InternalRow parse(InternalRow row) {
    Object[] values = otherColumns(row);
    try {
      parser.parse(message(row), values, ordinal);
      InternalRow parsed = flatten.apply(new GenericInternalRow(values));
      if (time >= 0 && parsed.isNullAt(time)) {
        String fault = NestedReaders.MISSING + ", but it is the designated timestamp";
        throw new FieldFault(flat.pathInMessage(time), fault);
      }
      return parsed;
    } catch (FieldFault e) {
      throw fault(columnOf(e.path()), "field '" + String.join(".", e.path()) + "'", e);
    } catch (SfException e) {
      throw fault(frame[ordinal].name(), "column '" + frame[ordinal].name() + "'", e);
    }
  }

  private RowFault fault(String column, String place, SfException e) {
    String prefix = table == null ? "" : "table '" + table + "', ";
    return new RowFault(e.code(), table, column, prefix + place + ": " + e.fault(), null);
  }

  byte[] message(InternalRow row) {
    return binary ? row.getBinary(ordinal) : row.getUTF8String(ordinal).getBytes();
  }

  /** As {@link #parse}, with null in each field of the message. */
  InternalRow unparsed(InternalRow row) {
    return flatten.apply(new GenericInternalRow(otherColumns(row)));
  }

  private Object[] otherColumns(InternalRow row) {
    Object[] values = new Object[frame.length - 1 + fields];
    for (int i = 0; i < frame.length; i++) {
      if (i != ordinal && !row.isNullAt(i)) {
        values[i < ordinal ? i : i - 1 + fields] = row.get(i, frame[i].dataType());
      }
    }
    return values;
  }

  /** Prepares the dead letters of these rows. */
  public MessageLetters letters() {
    return new MessageLetters(this, flat, zone);
  }
}
