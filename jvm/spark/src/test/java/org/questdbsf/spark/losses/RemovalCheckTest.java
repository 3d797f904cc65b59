package org.questdbsf.spark.losses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.fixture.WithTestServer;

/** Each check stands for one run of a stream, and all share a checkpoint. */
class RemovalCheckTest extends WithTestServer {
  private static final String CREATE =
      "CREATE TABLE {} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL";
  private static final String INSERT = "INSERT INTO {} VALUES (0, 1)";
  private static final String DELETE = "ALTER TABLE {} DROP PARTITION LIST '1970-01-01'";
  private static final long DOWNTIME_MILLIS = 600_000;

  private final SqlGateway gateway = new SqlGateway();
  private final ManualClock clock = new ManualClock();
  private final List<Warning> warnings = new ArrayList<>();
  @TempDir private Path checkpoint;

  @BeforeEach
  void createTableWithAnEarlierDelete() throws IOException {
    Files.createDirectory(checkpoint.resolve("offsets"));
    Files.writeString(checkpoint.resolve("metadata"), "{}");
    sql(String.join(";", CREATE, INSERT, DELETE));
  }

  @AfterEach
  void closeGateway() {
    gateway.close();
  }

  private void sql(String statements) {
    for (String statement : statements.replace("{}", table).split(";", -1)) {
      server.sql(statement);
    }
    server.awaitApplied(table);
  }

  private RemovalCheck newRun() throws IOException {
    LedgerFiles files = new LedgerFiles(checkpoint.toString(), new Configuration());
    return new RemovalCheck(files, clock, () -> Optional.of(clock.epochMillis()), warnings::add);
  }

  /** Plans the batch unless an earlier run has, and writes its row. */
  private void attempt(RemovalCheck run, long batch) throws IOException, InterruptedException {
    Path offsets = checkpoint.resolve("offsets/" + batch);
    if (!Files.exists(offsets)) {
      Files.writeString(offsets, "v1\n{\"batchTimestampMs\":%s}\n1".formatted(clock.epochMillis()));
    }
    var settings = SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";").connectSettings();
    run.check(batch, settings, "table 't'", List.of(table));
    sql(INSERT);
  }

  private void restartAt(long batch) throws IOException, InterruptedException {
    clock.passMillis(DOWNTIME_MILLIS);
    attempt(newRun(), batch);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0|" + INSERT,
        "0|ALTER TABLE {} ADD COLUMN w INT;ALTER TABLE {} DROP COLUMN w",
        "1|" + DELETE + ";" + INSERT,
        "1|ALTER TABLE {} ADD COLUMN w INT;ALTER TABLE {} DROP COLUMN w;TRUNCATE TABLE {}",
        "1|DROP TABLE {};" + CREATE + ";" + INSERT + ";" + DELETE
      })
  void aRepeatedBatchWarnsOnceIfRowsWereRemovedSinceItsFirstAttempt(int expected, String meanwhile)
      throws IOException, InterruptedException {
    attempt(newRun(), 7);
    sql(meanwhile);
    restartAt(7);
    restartAt(7);
    assertEquals(expected, warnings.size(), warnings::toString);
    warnings.forEach(one ->
        Warnings.assertOnly(
            List.of(one),
            WarningCode.DELETED_ROWS_MAY_RETURN,
            "Micro-batch 7 ",
            "2026-01-01T00:00:00Z"));
  }

  @Test
  void aDeleteBeforeTheFirstAttemptIsNoCause() throws IOException, InterruptedException {
    attempt(newRun(), 0);
    sql(DELETE);
    clock.passMillis(DOWNTIME_MILLIS);
    RemovalCheck run = newRun();
    attempt(run, 1);
    sql(DELETE);
    int asked = gateway.statements.size();
    attempt(run, 2);
    assertEquals(asked, gateway.statements.size());
    clock.passMillis(RemovalCheck.INTERVAL_MILLIS);
    attempt(run, 3);
    restartAt(3);
    assertEquals(List.of(), warnings);
  }

  @Test
  void theStoredCountsOfThisReleaseStayReadable() throws IOException, InterruptedException {
    attempt(newRun(), 0);
    Path file = checkpoint.resolve("questdb-sf/statements.json");
    String format = "\\{\"\\w+\":\\{\"tableId\":\\d+,\"logged\":2,\"statements\":1}}\n";
    assertTrue(Files.readString(file).matches(format), Files.readString(file));
  }

  @Test
  void withoutStoredCountsAnyStatementIsACause() throws IOException, InterruptedException {
    attempt(newRun(), 0);
    Files.writeString(checkpoint.resolve("questdb-sf/statements.json"), "{\"cut");
    Files.deleteIfExists(checkpoint.resolve("questdb-sf/.statements.json.crc"));
    restartAt(0);
    assertEquals(1, warnings.size());
  }

  @ParameterizedTest
  @CsvSource({"503, busy, 1", "400, Access denied, 0"})
  void aServerThatCannotTellIsACauseUnlessItNeverCan(int status, String words, int expected)
      throws IOException, InterruptedException {
    gateway.answer("wal_tx_count", SqlGateway.Answer.error(status, words));
    attempt(newRun(), 0);
    assertEquals(List.of(), warnings);
    restartAt(0);
    assertEquals(expected, warnings.size());
  }
}
