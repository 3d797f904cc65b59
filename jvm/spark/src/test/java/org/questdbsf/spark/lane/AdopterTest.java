package org.questdbsf.spark.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;

/** How pools report the work of their adopter. */
@Timeout(300)
class AdopterTest {
  // An adopter never stops scanning its directory.
  @TempDir(cleanup = CleanupMode.NEVER)
  Path dir;

  private Adopter adopter() {
    String config = "ws::addr=127.0.0.1:1;drain_orphans=on;sf_dir=" + dir + ";";
    return new Adopter(SenderConfig.of(ConnectString.parse(config)), null);
  }

  private static long dropped(LaneTelemetry pool) {
    return pool.totals(List.of())[SfMetric.ERROR_NOTIFICATIONS_DROPPED.ordinal()];
  }

  @Test
  void poolsThatShareAnAdopterCountItOnce() {
    Adopter adopter = adopter();
    LaneTelemetry first = new LaneTelemetry(adopter, "first");
    LaneTelemetry second = new LaneTelemetry(adopter, "second");
    SfException error = new SfException(ErrorCode.DISK_FAILED, "unreadable");
    IntStream.range(0, 300).forEach(n -> adopter.failed("slot", error, false));
    assertEquals(List.of(0L, 44L), List.of(dropped(first), dropped(second)));
    first.usedBy("first");
    adopter.failed("slot", error, false);
    assertEquals(List.of(1L, 44L), List.of(dropped(first), dropped(second)));
  }

  @Test
  void aPoolStaysOpenWhileItsAdopterDrains() throws Exception {
    String sfDir = dir.toString();
    LaneSettings noAdopter =
        Pools.settings(
            Pools.NOWHERE, "commit_on", "store", "sf_dir", sfDir, "drain_orphans", "off");
    Lane orphan = Pools.borrow(noAdopter).lane();
    Pools.publishRow(orphan);
    orphan.end();
    LanePool draining =
        LanePools.create(
            Pools.settings(
                Pools.NOWHERE, "commit_on", "store", "sf_dir", sfDir, "drain_orphans", "all"));
    LanePool idle =
        LanePools.create(Pools.settings(Pools.NOWHERE, "commit_on", "store", "sf_dir", sfDir));
    while (draining.gauges()[SfMetric.DRAINERS_ACTIVE.ordinal()] == 0) {
      Thread.sleep(5);
    }
    long later = System.nanoTime() + TimeUnit.HOURS.toNanos(2);
    assertFalse(draining.closeIfUnused(later));
    assertTrue(idle.closeIfUnused(later), "the slot has another sender_id");
  }

  private static TaskReport report(LaneTelemetry pool) {
    return pool.report(TaskReport.Output.NONE, List.of(), List.of(), 0);
  }

  @Test
  void aPoolWithoutLanesReportsADrain() {
    Adopter adopter = adopter();
    LaneTelemetry pool = new LaneTelemetry(adopter, "query");
    report(pool);
    assertTrue(pool.isQuiet());
    adopter.drained("slot", 9);
    assertFalse(pool.isQuiet());
    pool.undelivered(report(pool));
    assertFalse(pool.isQuiet(), "the report was lost");
    assertEquals(1, report(pool).adopted().size());
    assertTrue(pool.isQuiet());
  }
}
