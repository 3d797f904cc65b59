package org.questdbsf.spark.monitor.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.monitor.state.WrittenTables.OnServer;

class ViewsWaitTest extends WithTestServer {
  private final List<String> warnings = new ArrayList<>();

  private Optional<String> require(String... names) throws InterruptedException {
    ConnectSettings login =
        SenderConfig.parse("ws::addr=127.0.0.1:" + server.port() + ";").connectSettings();
    Endpoint host = login.endpoints().get(0);
    Wait time = Wait.doubling(EngineContext.shared().clock(), 10, 250).atMost(30_000);
    OnServer written = new OnServer(login, Set.of(host), Set.of(Names.fold(table)));
    return new ViewsWait(
            time,
            /* isRequired= */ true,
            List.of(names),
            warning -> warnings.add(warning.message()))
        .await(() -> new SqlOverHttp(login), host, written);
  }

  @Test
  void aManualViewThatIsNotNamedCausesNoWarning() throws InterruptedException {
    String own = table + "_own";
    String manual = table + "_manual";
    String view = "CREATE MATERIALIZED VIEW %s %s AS (SELECT ts, count() n FROM %s SAMPLE BY 1h)";
    server.sql("CREATE TABLE " + table + " (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    server.sql(view.formatted(own, "", table));
    server.sql(view.formatted(manual, "REFRESH MANUAL DEFERRED", table));
    server.sql("INSERT INTO " + table + " VALUES ('2026-01-10')");

    assertEquals(Optional.empty(), require(own));
    assertEquals(1L, server.query("SELECT sum(n) FROM " + own).get(0)[0]);
    assertEquals(List.of(), warnings);

    assertTrue(require().orElseThrow().contains(manual));
    assertTrue(require(own, manual).orElseThrow().contains(manual));
    assertTrue(require(own, table + "_typo").orElseThrow().contains("_typo"));
  }
}
