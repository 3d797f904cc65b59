package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.fixture.Logs;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/**
 * Tests what reading the record of types costs a server, and what a login without a grant hears.
 */
class RecordCostTest extends WithTestServer {
  private static final RecordedType DATE = new RecordedType("DATE", "UTC");

  private final SqlGateway gateway = new SqlGateway();
  private final EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);
  private final SqlOverHttp sql = gateway.client("", context);
  private final ServerTables tables = new ServerTables(sql, List.of(gateway.endpoint()));

  @AfterEach
  void stop() throws Exception {
    context.close();
    gateway.close();
  }

  private void create(String name, boolean recorded) {
    server.sql(
        "CREATE TABLE "
            + name
            + " (ts TIMESTAMP, due TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    server.sql("INSERT INTO " + name + " VALUES (0, 0)");
    RecordedTypes.record(tables, name, recorded ? Map.of("due", DATE) : Map.of());
  }

  private Map<String, RecordedType> typesOf(String name) throws Exception {
    TableState state = TableCache.of(sql, gateway.endpoint()).current(name);
    return RecordedTypes.forWrite(sql, gateway.endpoint(), state);
  }

  /** The server runs in this process. */
  private static long mappedPartitions(String year) throws IOException {
    return Files.readAllLines(Path.of("/proc/self/maps")).stream()
        .filter(line -> line.contains(RecordedTypes.TABLE) && line.contains("/" + year + "-"))
        .count();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void noLookupOpensThePartitionsOfOtherTables() throws Exception {
    create(table, true);
    server.sql(
        "INSERT INTO questdb_sf_types SELECT dateadd('h', x::int, '1999-01-01'::timestamp),"
            + " (300000 + x)::int, 'other', 'other_' || x, 'c', 'DATE', 'DATE', 'UTC'"
            + " FROM long_sequence(60)");
    server.awaitApplied(RecordedTypes.TABLE);
    try {
      final long before = mappedPartitions("1999");
      create(table + "_recorded", true);
      create(table + "_plain", false);
      assertEquals(Map.of("due", DATE), typesOf(table));
      assertEquals(Map.of(), typesOf(table + "_plain"));
      assertTrue(mappedPartitions("1999") <= before);
    } finally {
      server.sql("ALTER TABLE questdb_sf_types DROP PARTITION WHERE table_key >= '1999'");
      server.awaitApplied(RecordedTypes.TABLE);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLoginThatCannotReadTheRecordIsToldTheGrant(boolean hidden) throws Exception {
    create(table, true);
    String build = "Build Information: QuestDB Enterprise " + (hidden ? "4.1.0" : "4.0.1");
    gateway.answer(
        "FROM questdb_sf_types",
        hidden ? Answer.error(400, "table does not exist") : Answer.error(403, "Access denied"));
    gateway.rewrite =
        body ->
            body.replaceAll("Build Information: [^,]*", build)
                .replace("\"questdb_sf_types\"", hidden ? "\"unseen\"" : "\"questdb_sf_types\"");
    String said = Logs.of(() -> assertEquals(Map.of(), typesOf(table)));
    assertTrue(said.contains("GRANT SELECT ON questdb_sf_types"), said);
    assertTrue(RecordedTypes.problem(sql, gateway.endpoint(), ServerRelease.of(build)).isPresent());
    gateway.rule = statement -> null;
    assertFalse(
        RecordedTypes.problem(sql, gateway.endpoint(), ServerRelease.of(build)).isPresent());
  }
}
