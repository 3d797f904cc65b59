package org.questdbsf.table;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;

class SqlTableWatchTest {
  private static final Endpoint ONE = new Endpoint("127.0.0.1", 1);
  private static final Endpoint OTHER = new Endpoint("127.0.0.1", 2);

  private final SqlOverHttp sql =
      new SqlOverHttp(SenderConfig.parse("ws::addr=" + ONE).connectSettings());
  private final SqlTableWatch watch =
      new SqlTableWatch(
          sql,
          SqlTableWatch.Schedule.USUAL,
          new KnownTables(sql),
          new SuspendedTables(),
          () -> 2,
          (endpoint, table) -> fail("checks a table"));

  @Test
  void knowsWhetherItIdentifiesAllTablesOfAServer() {
    watch.checked(ONE, "a", null, 0);
    watch.checked(ONE, "A", null, 0);
    watch.checked(OTHER, "b", null, 0);
    assertFalse(watch.identifiesTables(ONE));
    watch.checked(ONE, "b", null, 0);
    assertTrue(watch.identifiesTables(ONE));
    assertFalse(watch.identifiesTables(OTHER));
    watch.forget(ONE, "B");
    assertFalse(watch.identifiesTables(ONE));
  }

  /** A doubt is answered by a check at the next connect, and holds up nobody who goes elsewhere. */
  @Test
  void aDoubtAboutOneServerCausesNoLookupOnAnother() {
    TableDescription snapshot = TableDescription.ofQuery(Map.of());
    watch.checked(ONE, "t", snapshot, 0);
    watch.checked(OTHER, "t", snapshot, 0);
    long now = System.nanoTime();
    watch.begin(now);
    watch.unproven(ONE, "t");
    assertTrue(watch.failedAudit(ONE, "t"));
    assertFalse(watch.failedAudit(OTHER, "t"));
    assertFalse(watch.isDue(true, now) || watch.isDue(false, now));
  }
}
