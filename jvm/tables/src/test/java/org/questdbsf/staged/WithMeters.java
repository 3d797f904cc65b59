package org.questdbsf.staged;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.questdbsf.error.Warning;
import org.questdbsf.fixture.HurriedClock;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.staged.recovery.UnfinishedRewrite;
import org.questdbsf.staged.request.Replaced;

/** The table of {@link WithDays}, with a second key 'b' of the value 100 in each hour. */
abstract class WithMeters extends WithDays {
  /** The third day in Berlin, which lies in two partitions. */
  static final TimeRanges LOCAL_DAY = times("2026-01-11T23:00:00Z", "2026-01-12T23:00:00Z");

  static final long ALL = 120 * 101;

  /** Pauses take a tenth of their time, so that no test waits for quiet or for a takeover. */
  private final EngineContext hurried = new EngineContext(new HurriedClock(), DiskIo.PRODUCTION);

  /** For views and heartbeats, which the clock of a write does not drive. */
  boolean needsRealTime;

  @AfterEach
  void closeContext() throws Exception {
    hurried.close();
  }

  @Override
  DrivenWrite prepared(Replaced replaced) throws InterruptedException {
    return needsRealTime
        ? super.prepared(replaced)
        : prepared(replaced, gateway.endpoint().toString(), /* timeoutMillis= */ 0, hurried);
  }

  void createMeters(String clauses) {
    create(clauses);
    sql("INSERT INTO {} SELECT ts, 'b', 100, NULL FROM {}");
  }

  static Replaced meter(String key, TimeRanges times) {
    String condition = "k = '" + key + "'";
    return new Replaced.Matching(times, new RowFilter(condition, condition, Set.of("k")));
  }

  /** Replaces the local day by the value 2 for meter 'a' alone. */
  void replaceLocalDay() throws InterruptedException {
    commit(prepared(new Replaced.Times(LOCAL_DAY)), "2026-01-11T23:00", 24, "a", 2);
  }

  void delete(Replaced rows) throws InterruptedException {
    prepared(rows).delete();
  }

  List<String> unfinished() throws Exception {
    return unfinishedWarnings().stream().map(Warning::message).toList();
  }

  List<Warning> unfinishedWarnings() throws Exception {
    SqlOverHttp sql = gateway.client("", EngineContext.shared());
    StagingSql db = new StagingSql(sql, gateway.endpoint(), 60_000);
    return UnfinishedRewrite.warnings(sql, gateway.endpoint(), db.require(table));
  }
}
