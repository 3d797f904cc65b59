package org.questdbsf.table;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;

class SqlTableWatchTest {
  private static final Endpoint ONE = new Endpoint("127.0.0.1", 1);
  private static final Endpoint OTHER = new Endpoint("127.0.0.1", 2);

  /** It is asked for each OK, and a frame has one table. */
  @Test
  void knowsWhetherItIdentifiesAllTablesWithoutVisitingThem() {
    SqlOverHttp sql = new SqlOverHttp(SenderConfig.parse("ws::addr=" + ONE).connectSettings());
    TableChangeDetector changes = new TableChangeDetector(Clock.SYSTEM);
    SqlTableWatch watch =
        new SqlTableWatch(
            sql,
            changes,
            new KnownTables(sql),
            new SuspendedTables(),
            () -> fail("visits the tables"),
            () -> 2,
            (endpoint, spec) -> fail("checks a table"));
    changes.absent(ONE, "a", 0);
    changes.absent(ONE, "A", 0);
    changes.absent(OTHER, "b", 0);
    assertFalse(watch.identifiesTables(ONE));
    changes.absent(ONE, "b", 0);
    assertTrue(watch.identifiesTables(ONE));
    assertFalse(watch.identifiesTables(OTHER));
    changes.forget(ONE, "B");
    assertFalse(watch.identifiesTables(ONE));
  }
}
