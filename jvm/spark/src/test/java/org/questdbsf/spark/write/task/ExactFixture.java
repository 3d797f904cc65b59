package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.losses.CommitHistory;
import org.questdbsf.spark.losses.LedgerFiles;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.write.pool.LanePools;

/** A table without keys behind a {@link CommitRelay}, and the checkpoint of a stream to it. */
public abstract class ExactFixture extends WithTestServer {
  private static final Configuration HADOOP = new Configuration();

  private long millis = 1_767_225_600_000L;
  final String stream = UUID.randomUUID().toString();
  public final LanePools pools = new LanePools(EngineContext.shared(), SlotLogs::new);
  public CommitRelay relay;
  @TempDir Path checkpoint;

  @BeforeEach
  void createTable() throws IOException {
    server.sql("CREATE TABLE " + table + " " + ExactWrite.COLUMNS);
    relay = new CommitRelay(server.port());
    Files.createDirectories(checkpoint.resolve("offsets"));
    Files.writeString(checkpoint.resolve("metadata"), "{}");
  }

  @AfterEach
  void dropTables() throws IOException {
    pools.close();
    relay.close();
    server.sql("DROP TABLE IF EXISTS " + table);
    temporaryTables("").forEach(name -> server.sql("DROP TABLE IF EXISTS " + name));
  }

  public List<String> temporaryTables(String kind) {
    return server
        .query("SELECT table_name FROM tables() WHERE table_name ~ '^questdb_sf_(fenced|append)_'")
        .stream()
        .map(row -> row[0].toString())
        .filter(name -> name.contains(kind))
        .toList();
  }

  public ExactWrite write(long share, String... options) throws InterruptedException {
    String[] all =
        Stream.concat(Stream.of("table", table), Stream.of(options)).toArray(String[]::new);
    return new ExactWrite(pools, relay.addr(), share, all);
  }

  public static List<Long> values(long from, long to) {
    return LongStream.range(from, to).boxed().toList();
  }

  /** Another client adds rows that are identical to those of the values. */
  public void insertCopies(List<Long> values) {
    server.sql(
        "INSERT INTO "
            + table
            + " VALUES "
            + values.stream()
                .map(v -> "(%s, 'w%s', %s)".formatted(1_767_225_600_000_000L + v, v % 7, v))
                .collect(Collectors.joining(",")));
  }

  /** Asserts that the table has exactly these rows, each as often as the lists together. */
  public void assertRows(List<?>... lists) {
    List<Long> stored = new ArrayList<>();
    for (Object[] row :
        queryApplied("SELECT v, who, ts::long - 1767225600000000L FROM " + table + " ORDER BY v")) {
      stored.add((Long) row[0]);
      assertEquals(List.of("w" + (Long) row[0] % 7, row[0]), List.of(row[1].toString(), row[2]));
    }
    assertEquals(Stream.of(lists).flatMap(List::stream).sorted().toList(), stored);
  }

  /** Plans a micro-batch, as Spark does before its first attempt. */
  void plan(long batch, String offsets) throws IOException {
    String head = "v1\n{\"batchTimestampMs\":%s}\n".formatted(++millis);
    Files.writeString(checkpoint.resolve("offsets/" + batch), head + offsets);
  }

  /** Starts a run of the stream, whose first trigger begins now. */
  CommitHistory newRun() throws IOException {
    long began = ++millis;
    return new CommitHistory(
        new LedgerFiles(checkpoint.toString(), HADOOP), () -> Optional.of(began));
  }

  long commit(ExactWrite write, CommitHistory run, long batch, AppendKey.Kind kind, long writer)
      throws InterruptedException {
    CommitHistory.Batch known = run.of(batch);
    return write.commit(new AppendKey(kind, stream, batch, writer, known.input()), known.history());
  }

  /** The one alert in the checkpoint. */
  Path alert() throws IOException {
    try (Stream<Path> files = Files.list(checkpoint.resolve("questdb-sf"))) {
      List<Path> alerts = files.filter(file -> file.toString().endsWith(".txt")).toList();
      assertEquals(1, alerts.size(), alerts::toString);
      return alerts.get(0);
    }
  }

  public static SfException assertFails(ErrorCode code, Executable write) {
    SfException error = assertThrows(SfException.class, write);
    assertEquals(code, error.code(), error::getMessage);
    return error;
  }
}
