package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.questdbsf.spark.losses.LedgerFiles;
import org.questdbsf.spark.write.history.CommitHistory;

/** Does to a stream's checkpoint what Spark and the user would. */
final class Checkpoint {
  private static final Configuration HADOOP = new Configuration();

  private final Path folder;
  private long millis = 1_767_225_600_000L;

  Checkpoint(Path folder) throws IOException {
    this.folder = folder;
    Files.createDirectories(folder.resolve("offsets"));
    Files.writeString(folder.resolve("metadata"), "{}");
  }

  /** Plans a micro-batch, as Spark does before its first attempt. */
  void plan(long batch, String offsets) throws IOException {
    String head = "v1\n{\"batchTimestampMs\":%s}\n".formatted(++millis);
    Files.writeString(folder.resolve("offsets/" + batch), head + offsets);
  }

  /** Starts a run of the stream, whose first trigger begins now. */
  CommitHistory newRun() throws IOException {
    long began = ++millis;
    return new CommitHistory(new LedgerFiles(folder.toString(), HADOOP), () -> Optional.of(began));
  }

  /** Answers the one alert, and returns its name. */
  String answer(boolean skips) throws IOException {
    try (Stream<Path> files = Files.list(folder.resolve("questdb-sf"))) {
      List<Path> alerts = files.filter(file -> file.toString().endsWith(".txt")).toList();
      assertEquals(1, alerts.size(), alerts::toString);
      Path alert = alerts.get(0);
      if (skips) {
        Files.move(alert, Path.of(alert.toString().replace(".txt", ".skip")));
      } else {
        Files.delete(alert);
      }
      return alert.getFileName().toString();
    }
  }
}
