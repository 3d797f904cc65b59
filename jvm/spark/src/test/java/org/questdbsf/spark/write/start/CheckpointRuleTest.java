package org.questdbsf.spark.write.start;

import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.options.SfOptions;

@ExtendWith(TestSpark.class)
class CheckpointRuleTest {
  @ParameterizedTest
  @CsvSource({
    "false, false, ,                   true",
    "false, true,  ,                   true",
    "true,  false, ,                   true",
    "true,  true,  ,                   false",
    "true,  false, checkpointLocation, false",
    "false, false, CHECKPOINTLOCATION, false"
  })
  void rowIdsAreRejectedUnlessARestartFindsTheCheckpoint(
      boolean ofSession, boolean named, String option, boolean rejects, @TempDir Path work)
      throws TimeoutException {
    SparkSession session = TestSpark.SESSION.newSession();
    if (ofSession) {
      session.conf().set("spark.sql.streaming.checkpointLocation", work.toString());
    }
    var writer =
        session.readStream().text(work.resolve("none*").toString()).writeStream().format("noop");
    if (named) {
      writer.queryName(TestSpark.uniqueTable());
    }
    if (option != null) { // as Spark would name it
      writer.option(option, work.resolve(UUID.randomUUID().toString()).toString());
    }
    StreamingQuery stream = writer.start();
    stream.stop();
    SfOptions options = SfOptions.of(Map.of("addr", "h", "table", "t", "timestamp", "ts"));

    if (rejects) {
      Errors.of(
          ErrorCode.CONFIG_MISSING,
          () -> SparkRules.checkCheckpoint(options, stream),
          "option(\"checkpointLocation\"");
    } else {
      SparkRules.checkCheckpoint(options, stream);
    }
  }
}
