package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.write.history.CommitHistory;
import org.questdbsf.spark.write.pool.LanePools;

/** A table without keys behind a {@link CommitRelay}, and the checkpoint of a stream to it. */
public abstract class ExactFixture extends WithTestServer {
  final String stream = UUID.randomUUID().toString();
  public final LanePools pools = new LanePools(EngineContext.shared(), SlotLogs::new);
  public CommitRelay relay;
  Checkpoint checkpoint;

  @BeforeEach
  void createTable(@TempDir Path folder) throws IOException {
    server.sql("CREATE TABLE " + table + " " + ExactWrite.COLUMNS);
    relay = new CommitRelay(server.port());
    checkpoint = new Checkpoint(folder);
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
    return new ExactWrite(target(share, options), ExactWrite.SCHEMA, Set.of());
  }

  ExactWrite.Target target(long share, String... options) {
    String[] all =
        Stream.concat(Stream.of("table", table), Stream.of(options)).toArray(String[]::new);
    return new ExactWrite.Target(pools, relay.addr(), share, all);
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

  /** Removes rows as a DELETE does, by a rewrite. */
  void delete(String condition) {
    server.awaitApplied(table);
    server.sql(
        "CREATE TABLE kept AS (SELECT * FROM %s WHERE NOT (%s))".formatted(table, condition));
    server.sql("TRUNCATE TABLE " + table);
    server.sql("INSERT INTO %s SELECT * FROM kept".formatted(table));
    server.sql("DROP TABLE kept");
  }

  long commit(ExactWrite write, CommitHistory run, long batch, AppendKey.Kind kind, long writer)
      throws InterruptedException {
    CommitHistory.Batch known = run.of(batch);
    return write.commit(known.key(kind, stream, writer), known.history());
  }

  public static SfException assertFails(ErrorCode code, Executable write) {
    SfException error = assertThrows(SfException.class, write);
    assertEquals(code, error.code(), error::getMessage);
    return error;
  }
}
