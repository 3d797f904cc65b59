package org.questdbsf.spark.json.frame;

import java.time.ZoneId;
import java.util.Arrays;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.json.MessageRows;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.ImpliedOptions;
import org.questdbsf.spark.write.plan.MessageColumn;
import org.questdbsf.spark.write.plan.SenderSettings;

/**
 * Makes of each message the rows that the sink would store, and one more row if the sink would
 * write a dead letter. Not thread-safe.
 */
final class ParsedRows {
  private final FlatSchema flat;
  private final MessageColumn column;
  private final MessageRows messages;
  private final TrialEncoder encoder;
  private final int[] ordinals; // of the fields, in the flat schema
  private final ParsedValues[] fields;
  private final ParsedValues[] withNanos;
  private final int width;

  ParsedRows(StructType frame, SfOptions given, ZoneId zone) {
    this.flat = new FlatSchema(given, frame);
    SfOptions options = ImpliedOptions.of(flat.options(), flat.schema(), null, false);
    StructField[] columns = flat.schema().fields();
    this.column = flat.message().orElseThrow();
    this.messages = new MessageRows(flat, options, zone);
    this.encoder = new TrialEncoder(flat, options);
    this.ordinals = IntStream.range(0, columns.length).filter(flat::isInMessage).toArray();
    ConversionRules rules = SenderSettings.rules(options);
    this.fields =
        IntStream.of(ordinals)
            .mapToObj(i -> new ParsedValues(columns[i], encoder.cell(i), rules))
            .toArray(ParsedValues[]::new);
    this.withNanos = Stream.of(fields).filter(ParsedValues::hasNanos).toArray(ParsedValues[]::new);
    this.width = schema().length();
  }

  /** The fields, their nanoseconds, the reason and the message. */
  StructType schema() {
    StructType schema = new StructType();
    for (ParsedValues field : fields) {
      schema = schema.add(field.name(), field.type());
    }
    for (ParsedValues field : withNanos) {
      schema = schema.add(unused(field.name() + "_nanos"), DataTypes.LongType);
    }
    return schema
        .add(unused("sf_error"), DataTypes.StringType)
        .add(unused("sf_message"), column.column().dataType());
  }

  private String unused(String name) {
    if (Stream.of(flat.schema().fieldNames()).map(Names::fold).anyMatch(Names.fold(name)::equals)) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          "the parser adds a column '%s', but a column or a field has that name; rename or drop it. json_fields lets a field have another name than its key."
              .formatted(name));
    }
    return name;
  }

  /** The rows of {@link #schema} for a row of the frame. */
  Object[] of(InternalRow row) {
    int count;
    try {
      byte[] message = messages.unlessTombstone(row);
      count = message == null ? 0 : messages.parse(row, message);
    } catch (RowFault fault) {
      return new Object[] {refused(row, fault.reason())};
    }
    Object[] rows = new Object[count];
    int good = 0;
    String first = null;
    for (int position = 0; position < count; position++) {
      try {
        rows[good] = accepted(messages.row(position));
        good++;
      } catch (RowFault fault) {
        if (first == null) {
          first = (messages.splits() ? "position " + position + ", " : "") + fault.reason();
        }
      }
    }
    if (first == null) {
      return rows;
    }
    String share = count > 1 ? " (%s of %s rows refused)".formatted(count - good, count) : "";
    rows[good] = refused(row, first + share);
    return Arrays.copyOf(rows, good + 1);
  }

  private InternalRow accepted(InternalRow parsed) {
    encoder.encode(parsed);
    Object[] values = new Object[width];
    for (int i = 0; i < fields.length; i++) {
      values[i] = fields[i].read(parsed, ordinals[i]);
    }
    for (int i = 0; i < withNanos.length; i++) {
      values[fields.length + i] = withNanos[i].nanos();
    }
    return new GenericInternalRow(values);
  }

  private InternalRow refused(InternalRow row, String reason) {
    Object[] values = new Object[width];
    values[width - 2] = UTF8String.fromString(reason);
    values[width - 1] = row.get(column.ordinal(), column.column().dataType());
    return new GenericInternalRow(values);
  }
}
