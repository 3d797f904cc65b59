package org.questdbsf.spark.json.write;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.json.FieldWatch;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.json.MessageRows;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.task.InputPosition;
import org.questdbsf.spark.write.task.LaneWriter;
import org.questdbsf.spark.write.task.RowErrorPolicy;
import org.questdbsf.spark.write.task.RowInput;
import org.questdbsf.spark.write.task.WriteTask;

/**
 * The input of a task with {@code json_column}. Writes the table rows of each JSON message, and
 * rejects the message, or those of its rows that are bad. Not thread-safe.
 */
public final class MessageInput implements RowInput {
  private final WriteTask task;
  private final MessageRows messages;
  private final UnaryOperator<InternalRow> withId;
  private final InputPosition position;
  private final LaneWriter output;
  private final RowErrorPolicy errors;
  private long tombstones;
  private long blanks;
  private long others;

  /** Passes each row of a message through {@code withId} before the row is encoded. */
  public MessageInput(
      WriteTask task,
      MessageRows messages,
      UnaryOperator<InternalRow> withId,
      InputPosition position,
      LaneWriter output,
      RowErrorPolicy errors) {
    this.task = task;
    this.messages = messages;
    this.withId = withId;
    this.position = position;
    this.output = output;
    this.errors = errors;
  }

  /** Creates a task's parser. The schema must have a message. */
  public static MessageRows parser(WriteTask task, FlatSchema flat) {
    LaneSettings settings = task.settings();
    MessageRows messages = new MessageRows(flat, settings);
    if (settings.options().on(SfOption.EXACTLY_ONCE) || NullIds.areOfStream(task.schema())) {
      messages.deriveIds(NullIds.position(flat.schema()));
    }
    return messages;
  }

  @Override
  public void write(InternalRow row) throws InterruptedException {
    task.failIfKilled();
    position.advance(1);
    byte[] message = messages.unlessTombstone(row);
    if (message == null) {
      tombstones++;
      blanks += messages.isNull(row) ? 0 : 1;
      return;
    }
    others++;
    int count;
    try {
      count = messages.parse(row, message);
    } catch (RowFault malformed) {
      errors.reject(row, malformed);
      return;
    }
    if (count > 1) {
      messages.requireDistinctKeys(output.keysOfLastTable());
    }
    writeParsed(row, count);
  }

  private void writeParsed(InternalRow row, int count) throws InterruptedException {
    RowFault first = null;
    List<Integer> rejected = null;
    for (int index = 0; index < count && (first == null || !errors.failsTask()); index++) {
      RowFault fault = append(index);
      if (fault != null) {
        if (first == null) {
          first = inMessage(fault, index);
          rejected = new ArrayList<>();
        }
        rejected.add(index);
      }
    }
    if (count > 1) { // the lane may have told the table's keys only now
      messages.requireDistinctKeys(output.keysOfLastTable());
    }
    if (first != null) {
      messages.reject(rejected);
      errors.reject(
          row, messages.splits() ? new MessageLetters.Part(rejected, count) : null, first);
    }
  }

  /** Appends a row of the last message. Returns its fault, or null. */
  @Nullable
  private RowFault append(int index) throws InterruptedException {
    InternalRow row;
    try {
      output.ensureLane(); // first, so that a bad row does not hide the error of a lane
      row = messages.row(index);
      if (task.settings().times() == null && messages.hasNullField(index)) {
        messages.requireKeys(index, output.keysFor(row)); // the driver has not seen the table
      }
      row = withId.apply(row);
    } catch (SfException e) {
      return output.faultOrThrow(e);
    }
    return output.append(row, position.number());
  }

  private RowFault inMessage(RowFault fault, int index) {
    if (!messages.splits()) {
      return fault;
    }
    String text = "position %s of the message, %s".formatted(index, fault.detail());
    return fault.reworded(text);
  }

  @Override
  public void writeAtOnce(InternalRow row) throws InterruptedException {
    write(row);
  }

  @Override
  public void flush() {
    task.failIfKilled(); // no message is kept
  }

  @Override
  public long tombstones() {
    return tombstones;
  }

  @Override
  public long blanks() {
    return blanks;
  }

  @Override
  public long messages() {
    return others;
  }

  @Override
  public FieldWatch.Seen fieldsSeen() {
    return messages.seen();
  }
}
