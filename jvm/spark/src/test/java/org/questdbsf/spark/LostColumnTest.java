package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.spark.TestSpark.SERVER;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** A stream fails if a column that it writes disappears, and continues after a restart. */
@ExtendWith(TestSpark.class)
class LostColumnTest {
  private final String table = TestSpark.uniqueTable();
  @TempDir private Path work;

  private StreamingQuery start(boolean inForeachBatch, String column) throws Exception {
    var writer =
        TestSpark.SESSION
            .readStream()
            .text(Files.createDirectories(work.resolve("in")).toString())
            .selectExpr(
                "timestamp_seconds(int(value)) ts", "int(value) id", "value + 0.5D " + column)
            .writeStream()
            .option("checkpointLocation", work.resolve("checkpoint").toString());
    if (inForeachBatch) {
      VoidFunction2<Dataset<Row>, Long> save =
          (rows, batch) -> TestSpark.batch(rows, SERVER.port(), table).save();
      return writer.foreachBatch(save).start();
    }
    writer.format("questdb-sf").option("addr", "127.0.0.1:" + SERVER.port());
    return writer.option("timestamp", "ts").start(table);
  }

  private void write(StreamingQuery query, int id) throws IOException {
    Path file = Files.writeString(work.resolve("next"), "" + id);
    Files.move(file, work.resolve("in/" + id), StandardCopyOption.ATOMIC_MOVE);
    query.processAllAvailable();
  }

  private void alter(String changes) {
    for (String change : changes.split(";")) {
      SERVER.sql("ALTER TABLE %s %s".formatted(table, change));
      SERVER.awaitApplied(table);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, RENAME COLUMN dbl TO amount,           amount, 1.5 2.5 3.5",
    "true,  DROP COLUMN dbl;ADD COLUMN dbl DOUBLE, dbl,    null null 3.5"
  })
  void theNextMicroBatchFailsUntilARestart(
      boolean inForeachBatch, String loss, String column, String values) throws Exception {
    TestSpark.create(table, "");
    StreamingQuery query = start(inForeachBatch, "dbl");
    write(query, 1);
    alter("DROP COLUMN sym;RENAME COLUMN txt TO note;ADD COLUMN n INT;ALTER COLUMN id TYPE DOUBLE");
    write(query, 2);
    alter(loss);

    SfException error = Errors.within(assertThrows(Exception.class, () -> write(query, 3)));

    assertEquals(ErrorCode.TABLE_MISMATCH, error.code());
    Errors.says(error.getMessage(), "'dbl'", "dropped or renamed");
    assertEquals(2, TestSpark.count(table));

    StreamingQuery restarted = start(inForeachBatch, column);
    restarted.processAllAvailable();
    restarted.stop();

    SERVER.awaitApplied(table);
    assertEquals(
        List.of(values.split(" ")),
        SERVER.query("SELECT %s FROM %s".formatted(column, table)).stream()
            .map(row -> String.valueOf(row[0]))
            .toList());
  }
}
