package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.Logs;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.staged.recovery.SwapRecovery;
import org.questdbsf.staged.request.Replaced;

/** A warning of leftovers comes only with its cause. */
class WarningCausesTest extends WithDays {
  private SqlOverHttp client() {
    return gateway.client("", EngineContext.shared());
  }

  @Test
  void aStagingTableIsALeftoverOnlyAfterItsLastHeartbeat() throws Exception {
    create("");
    DrivenWrite running = prepared(new Replaced.All());
    try {
      running.chooseNumbering(List.of("k", "v"), false);
      running.open();
      server.sql("DROP TABLE " + table);
      String named = running.stagingName() + "]";
      assertFalse(lookUpMissingTable().contains(named));
      gateway.restate = query -> query.replace("now()", "dateadd('s', 11, now())");
      assertTrue(lookUpMissingTable().contains(named));
    } finally {
      running.close();
    }
  }

  private String lookUpMissingTable() throws Exception {
    return Logs.of(() -> SwapRecovery.recover(client(), gateway.endpoint(), table));
  }
}
