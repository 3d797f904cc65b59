package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

class SqlPathsTest {
  private static final String OLD = "/exec";
  private static final String NEW = "/api/v1/sql/execute";

  private final List<String> paths = new CopyOnWriteArrayList<>();
  private final EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);
  private final RawServer proxy = new RawServer(this::answer);
  private volatile Map<String, Integer> routes = Map.of();

  SqlPathsTest() throws IOException {}

  @AfterEach
  void close() throws Exception {
    context.close();
    proxy.close();
  }

  private void answer(RawServer.Peer peer) throws IOException {
    String path = peer.readRequest().line().split("[ ?]", -1)[1];
    paths.add(path);
    int status = routes.getOrDefault(path, 404);
    String body = status == 200 ? "{\"columns\":[],\"dataset\":[]}" : "";
    String head = "HTTP/1.1 %s X\r\nConnection: close\r\nContent-Length: %s\r\n\r\n";
    peer.write(head.formatted(status, body.length()) + body);
  }

  private void run(String statement, String afterAddress) throws Exception {
    SenderConfig config = SenderConfig.parse("ws::addr=" + proxy.endpoint() + afterAddress);
    new SqlOverHttp(config.connectSettings(), context).query(config.endpoints().get(0), statement);
  }

  private SqlFailure failure(String statement) {
    return assertThrows(SqlFailure.class, () -> run(statement, ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/qdb"})
  void theNewPathIsFoundOnce(String prefix) throws Exception {
    routes = Map.of(prefix + NEW, 200);
    run("SELECT 1", prefix);
    run("DROP TABLE t", prefix);
    assertEquals(List.of(prefix + OLD, prefix + NEW, prefix + NEW), paths);
  }

  @Test
  void aClientFollowsAnUpgradeAndItsReversal() throws Exception {
    for (String path : List.of(OLD, NEW, OLD)) {
      routes = Map.of(path, 200);
      run("SELECT 1", "");
    }
    assertEquals(List.of(OLD, OLD, NEW, NEW, OLD), paths);
  }

  @Test
  void neitherARefusalNorAPathOfTheUserIsBypassed() {
    routes = Map.of(OLD, 403, NEW, 200);
    failure("SELECT 1");
    assertThrows(SqlFailure.class, () -> run("SELECT 1", ";sql_path=/own"));
    assertEquals(List.of(OLD, "/own"), paths);
  }

  @ParameterizedTest
  @CsvSource({"404, 404, true", "302, 404, true", "401, 401, true", "503, 503, false"})
  void aFirstFailureIsThatWhichSaysMore(int atNew, int reported, boolean noSql) {
    routes = Map.of(NEW, atNew);
    SqlFailure failure = failure("SELECT 1");
    assertEquals(reported, failure.httpStatus());
    assertEquals(noSql, failure.isNoSql());
  }

  @ParameterizedTest
  @ValueSource(ints = {302, 401, 403, 404, 502})
  void aWithdrawnRouteStaysAnOutageWhateverTheOtherSays(int atNew) throws Exception {
    routes = Map.of(OLD, 200);
    run("SELECT 1", "");
    routes = Map.of(NEW, atNew);
    assertFalse(failure("SELECT 1").isNoSql());
    assertFalse(failure("DROP TABLE t").mayHaveRun());
  }
}
