package org.questdbsf.spark.deadletter.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.RowReceiver;
import org.questdbsf.spark.deadletter.executor.LetterLimit;
import org.questdbsf.spark.deadletter.executor.RowDeadLetters;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.json.SampleFeed;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.keys.KeyHashes;
import org.questdbsf.spark.write.lane.Destinations;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.task.InputSummary;
import org.questdbsf.spark.write.task.OneTask;
import org.questdbsf.spark.write.task.SfCommitMessage;

/**
 * Under a stream's default limit of 10,000 rows, a message counts by the share of its rows that are
 * bad.
 */
class BadMessagesTest {
  @RegisterExtension final RowReceiver receiver = new RowReceiver();
  @TempDir Path dir;

  private OneTask task;
  private LaneSettings settings;

  private record Message(int badRows, int goodRows) {
    String text() {
      List<String> rows = new ArrayList<>(Collections.nCopies(badRows, "{\"ts\":\"never\"}"));
      rows.addAll(Collections.nCopies(goodRows, "{\"ts\":\"2026-01-05T00:00:00Z\"}"));
      return "{\"data\":[" + String.join(",", rows) + "]}";
    }

    MessageLetters.Part refusedPart() {
      return new MessageLetters.Part(IntStream.range(0, badRows).boxed().toList(), allRows());
    }

    int allRows() {
      return badRows + goodRows;
    }
  }

  @BeforeEach
  void planStream() throws Exception {
    var options = receiver.options(SampleFeed.parsing("ts TIMESTAMP"));
    options.put("json_rows", "data");
    options.put("on_row_error", "dead_letter");
    options.put("dead_letter_dir", dir.toString());
    task = OneTask.ofStream(SampleFeed.FRAME, options);
    settings = task.settings();
  }

  @Test
  void aTaskCountsItsMessagesAndTheirBadShares() throws Exception {
    var messages = Stream.of(new Message(4, 0), new Message(1, 3), new Message(0, 2));
    LetterLimit.Tally tally =
        task.runTask(SampleFeed.frameOf(messages.map(Message::text).toList())).tally();
    assertEquals(3, tally.messages());
    assertEquals(1.25, tally.bad());
  }

  @Test
  void blankMessagesCountAsNeitherGoodNorBad() throws Exception {
    var lines = List.of(new Message(1, 0).text(), "", " ");
    LetterLimit.Tally tally = task.runTask(SampleFeed.frameOf(lines)).tally();
    assertEquals(1, tally.messages());
    assertEquals(1, tally.bad());
  }

  @Test
  void aLimitThatIsSetIsHardAlthoughItEqualsTheDefault() throws Exception {
    var options = receiver.options(Map.of("timestamp", "ts", "max_dead_letter_rows", "10000"));
    options.putAll(Map.of("on_row_error", "dead_letter", "dead_letter_dir", dir.toString()));
    OneTask limited = OneTask.ofStream(StructType.fromDDL("ts TIMESTAMP, id LONG"), options);
    List<InternalRow> rows = new ArrayList<>();
    for (long id = 0; id < 3 * 10_001; id++) {
      Long time = id < 10_001 ? null : (1_767_603_600 + id) * 1_000_000;
      rows.add(new GenericInternalRow(new Object[] {time, id}));
    }
    Errors.of(
        ErrorCode.VALUE_INVALID,
        () -> limited.write(rows),
        "max_dead_letter_rows=10000 rows of this task");
  }

  /**
   * Saves the letters as a task's writer does. A writer would take seconds to refuse so many rows.
   */
  private List<SfCommitMessage> batchOf(List<Message> messages) {
    TaskRef attempt = RowDeadLetters.task(settings, 0, 0, 0);
    var letters =
        new RowDeadLetters(settings, attempt, new StructType(), EngineContext.shared().clock());
    SfException reason = new SfException(ErrorCode.VALUE_INVALID, "no time");
    for (Message message : messages) {
      if (message.badRows() > 0) {
        letters.add(InternalRow.empty(), 1, 0, message.refusedPart(), reason);
      }
    }
    int rows = messages.stream().mapToInt(Message::allRows).sum();
    LetterLimit.Tally tally = LetterLimit.of(settings, attempt).end(messages.size(), rows);
    letters.commit();
    return List.of(
        SfCommitMessage.of(
                null,
                0,
                0,
                Map.of(),
                Destinations.NONE,
                null,
                KeyHashes.NONE,
                List.of(),
                InputSummary.NONE,
                1)
            .with(tally));
  }

  private void assertOnlyWarns(List<Message> messages) {
    List<SfCommitMessage> batch = batchOf(messages);
    BadMessages.refuseIfMost(settings, batch);
    Errors.says(
        BadMessages.warning(settings, batch).orElseThrow().toString(),
        "[MANY_DEAD_LETTERS]",
        "10000 rows");
    assertEquals(1, dir.toFile().list().length, "files of letters");
  }

  @Test
  void whollyBadMessagesFailTheBatchAndLeaveNoLetters() {
    List<SfCommitMessage> batch = batchOf(Collections.nCopies(3, new Message(4000, 0)));
    Errors.of(
        ErrorCode.VALUE_INVALID,
        () -> BadMessages.refuseIfMost(settings, batch),
        "3 of 3",
        "good rows of this micro-batch again");
    assertEquals(0, dir.toFile().list().length, "files of letters");
  }

  @Test
  void mostlyGoodMessagesOnlyWarn() {
    assertOnlyWarns(Collections.nCopies(3, new Message(4000, 4001)));
  }

  @Test
  void oneHugeBadMessageOnlyWarns() {
    assertOnlyWarns(List.of(new Message(10_001, 1), new Message(0, 1), new Message(0, 1)));
  }
}
