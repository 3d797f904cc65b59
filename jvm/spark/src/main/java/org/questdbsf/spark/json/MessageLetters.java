package org.questdbsf.spark.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.spark.encode.JsonText;
import org.questdbsf.spark.plan.FlatSchema;

/**
 * What a dead letter keeps of a row with a message: the message as it came, the other columns, and
 * the layout by which a replay parses the corrected message.
 */
public final class MessageLetters {
  private final MessageRows rows;
  private final ObjectNode layout = JsonNodeFactory.instance.objectNode();
  private final List<Integer> others = new ArrayList<>();
  private final StructType saved;

  MessageLetters(MessageRows rows, FlatSchema flat, ZoneId zone) {
    this.rows = rows;
    String name = flat.message().orElseThrow().column().name();
    ArrayNode fields = layout.put("column", name).put("zone", zone.getId()).putArray("fields");
    StructType kept = new StructType();
    StructField[] columns = flat.schema().fields();
    for (int i = 0; i < columns.length; i++) {
      if (flat.pathInMessage(i).isEmpty()) {
        others.add(i);
        kept = kept.add(columns[i]);
      } else {
        ObjectNode field = fields.addObject().put("name", columns[i].name());
        flat.pathInMessage(i).forEach(field.putArray("path")::add);
        field.putRawValue("type", new RawValue(columns[i].dataType().json()));
        field.put("nullable", columns[i].nullable());
      }
    }
    this.saved = kept.add(name, DataTypes.StringType);
  }

  /** The value of the letter's key {@code json}. */
  public ObjectNode layout() {
    return layout;
  }

  /** Appends the value of the letter's key {@code row}, given a row of the frame. */
  public void appendRow(StringBuilder to, InternalRow row) {
    InternalRow flat = rows.unparsed(row);
    Object[] values = new Object[others.size() + 1];
    for (int i = 0; i < others.size(); i++) {
      values[i] = flat.get(others.get(i), saved.fields()[i].dataType());
    }
    values[others.size()] = UTF8String.fromBytes(rows.message(row));
    JsonText.struct(to, new GenericInternalRow(values), saved, JsonText.Invalid.SHOWN);
  }
}
