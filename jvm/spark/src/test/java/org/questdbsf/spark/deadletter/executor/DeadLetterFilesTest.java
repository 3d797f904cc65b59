package org.questdbsf.spark.deadletter.executor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.Policy;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.deadletter.Origin;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.FrameRows;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RecordedColumns;
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SenderSettings;

/** Dead letters contain row data, so other users on the host must not be able to read them. */
class DeadLetterFilesTest {
  private static final StructType SCHEMA = new StructType().add("x", DataTypes.LongType);

  @TempDir Path temporary;

  @Test
  void rowsAreForTheirOwnerOnly() throws Exception {
    Path dir = temporary.resolve("rows");
    LaneSettings settings = settings(dir);
    TaskRef task = RowDeadLetters.task(settings, 5, 3, 1);
    RowDeadLetters letters = new RowDeadLetters(settings, task, SCHEMA, new ManualClock());
    SfException reason = new SfException(ErrorCode.VALUE_INVALID, "no");
    letters.add(new GenericInternalRow(new Object[] {7L}), 1, 0, null, reason);
    assertOwnersOnly(dir);
    assertTrue(letters.event().isEmpty(), "reported before the task has committed");
    letters.commit();
    letters.abort(); // the driver may rely on a committed file
    assertOwnersOnly(dir);
    String line = Files.readString(dir.resolve("rows-q-5-3-a_0-1.jsonl"));
    assertEquals(
        "\"table\":\"t\",\"column\":null,\"code\":\"VALUE_INVALID\",\"reason\":\"no\","
            + "\"query_id\":\"q\",\"batch\":5,\"partition\":3,\"row_number\":1,"
            + "\"timestamp\":\"x\",\"table_column\":null,\"types\":{\"x\":\"INTEGER\"},",
        line.substring(line.indexOf("\"table\""), line.indexOf("\"rules\"")));
    assertTrue(line.endsWith(",\"row\":{\"x\":7}}\n"), line);
    String told = letters.event().orElseThrow().message();
    assertTrue(told.startsWith("1 row of partition 3, batch 5 went to file:" + dir), told);
  }

  @Test
  void framesAreForTheirOwnerOnly() throws Exception {
    Path dir = temporary.resolve("above/frames");
    SenderError error =
        new SenderError(
            Category.WRITE_ERROR, Policy.DROP, 9, 0, 0, 0, "t", 1, "no", "h", Instant.EPOCH, null);
    String location =
        new FrameDeadLetters(new ManualClock())
            .ofLane(settings(dir), new FrameRows(), warning -> {})
            .store("slot", 0, new byte[] {1}, error);
    assertTrue(Files.exists(Path.of(location)), location);
    assertOwnersOnly(dir);
  }

  private static LaneSettings settings(Path dir) throws IOException {
    SfOptions options = SfOptions.of(Map.of("addr", "h", "table", "t", "timestamp", "x"));
    return new LaneSettings(
        options,
        SenderSettings.of(options, true, "family", 1),
        SchemaCheck.plan(options, SCHEMA, null),
        true,
        "q",
        1,
        "family",
        OnMissingTable.FAIL,
        LaneSettings.Times.ALL,
        List.of(),
        Route.Held.EXACT,
        new RecordedColumns(ZoneOffset.UTC, null),
        new DeadLetterDir(dir.toString(), new Configuration(), new Origin("q", -1, "a", "0")),
        null,
        RowGuards.NONE);
  }

  private static void assertOwnersOnly(Path dir) throws Exception {
    assertEquals("rwx------", permissions(dir));
    try (Stream<Path> files = Files.list(dir)) {
      List<Path> letters = files.filter(file -> !file.toString().endsWith(".crc")).toList();
      assertFalse(letters.isEmpty());
      for (Path letter : letters) {
        assertEquals("rw-------", permissions(letter), letter.toString());
      }
    }
  }

  private static String permissions(Path path) throws Exception {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
