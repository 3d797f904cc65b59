package org.questdbsf.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;

/** The table has had one insert and one statement. */
class StatementCountTest extends WithTestServer {
  private static final String CREATE =
      "CREATE TABLE {} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL";
  private static final String INSERT = "INSERT INTO {} VALUES (0, 1)";
  private static final String HISTORY = CREATE + ";" + INSERT + ";TRUNCATE TABLE {}";
  private static final String COUNTER = "wal_tx_count";

  private final SqlGateway gateway = new SqlGateway();
  private final SqlOverHttp sql = gateway.client("", EngineContext.shared());

  @BeforeEach
  void createTable() {
    run(HISTORY);
  }

  @AfterEach
  void closeGateway() {
    gateway.close();
  }

  @Test
  void oneReadingIsEnoughIfNothingWasCommittedSinceTheLastLookup() throws Exception {
    lookUp();
    assertEquals(1, baseline());
    assertEquals(1, readings());
  }

  @Test
  void aTableThatWasNeverLookedUpIsReadTwice() throws Exception {
    assertEquals(1, baseline());
    assertEquals(2, readings());
  }

  @Test
  void aRecreatedTableIsReadTwice() throws Exception {
    lookUp();
    run("DROP TABLE {};" + HISTORY);
    assertEquals(1, baseline());
    assertEquals(2, readings());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aCommitThatIsLoggedButNotCountedYetIsNoStatement(int duringReading) throws Exception {
    lookUp();
    run(INSERT);
    AtomicInteger reading = new AtomicInteger();
    gateway.restate =
        query ->
            query.contains(COUNTER) && reading.incrementAndGet() == duringReading
                ? query.replace(COUNTER, COUNTER + " - 1")
                : query;
    assertEquals(1, baseline());
    assertEquals(2, reading.get());
  }

  private void run(String statements) {
    for (String statement : statements.replace("{}", table).split(";", -1)) {
      server.sql(statement);
    }
    server.awaitApplied(table);
  }

  private void lookUp() throws SqlFailure, InterruptedException {
    TableCache.of(sql, gateway.endpoint()).current(table);
  }

  private long baseline() throws SqlFailure, InterruptedException {
    String name = Names.fold(table);
    return StatementCount.baseline(sql, gateway.endpoint(), List.of(name)).get(name).statements();
  }

  private long readings() {
    return gateway.statements.stream().filter(one -> one.contains(COUNTER)).count();
  }
}
