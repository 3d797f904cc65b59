package org.questdbsf.spark.json;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.TreeSet;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.spark.write.encode.JsonText;

/**
 * What a dead letter keeps of a row with a message: the message as it came, the other columns, and
 * the layout by which a replay parses the corrected message.
 */
public final class MessageLetters {
  /**
   * The rows of a message that were not stored, while its others were.
   *
   * @param count how many it has
   */
  public record Part(List<Integer> positions, int count) {}

  private final MessageRows rows;
  private final ObjectNode layout = JsonNodeFactory.instance.objectNode();
  private final int[] others;
  private final StructType saved;

  MessageLetters(
      MessageRows rows, MessageLayout given, String column, int[] others, StructType kept) {
    this.rows = rows;
    this.others = others;
    this.saved = kept.add(column, DataTypes.StringType);
    layout.put("column", column).setAll(new ObjectMapper().<ObjectNode>valueToTree(given.stored()));
  }

  /**
   * The value of the letter's key {@code json}; {@code part} is of the last message, or null for
   * all rows.
   */
  public ObjectNode layout(Part part) {
    ObjectNode own = layout.objectNode().setAll(layout);
    if (!rows.lateKeys().isEmpty()) { // so that a replay rejects the uncorrected message too
      new TreeSet<>(rows.lateKeys()).forEach(own.putArray("keys")::add);
    }
    if (part == null) {
      return own;
    }
    part.positions.forEach(own.put("count", part.count).putArray("positions")::add);
    String keys = rows.keysDigest(part.positions);
    return keys == null ? own : own.put("keys_digest", keys);
  }

  /** Appends the value of the letter's key {@code row}, given a row of the frame. */
  public void appendRow(StringBuilder to, InternalRow row) {
    InternalRow flat = rows.unparsed(row);
    Object[] values = new Object[others.length + 1];
    for (int i = 0; i < others.length; i++) {
      values[i] = flat.get(others[i], saved.fields()[i].dataType());
    }
    values[others.length] = UTF8String.fromBytes(rows.message(row));
    JsonText.struct(to, new GenericInternalRow(values), saved, JsonText.Invalid.SHOWN);
  }
}
