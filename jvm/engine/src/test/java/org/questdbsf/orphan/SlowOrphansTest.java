package org.questdbsf.orphan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.OrphanSlots;
import org.questdbsf.fixture.StuckDisk;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.target.SlotTarget;

/** Tests orphans that are slow to read or release. */
class SlowOrphansTest extends OrphanSlots {
  private final List<EngineContext> contexts = new ArrayList<>();

  @AfterEach
  void closeContexts() throws Exception {
    for (EngineContext context : contexts) {
      context.close();
    }
  }

  private DrainerPool pool(StuckDisk disk, String... more) {
    SenderConfig config = config(ConfigPreset.SINK, address(), more);
    SlotTarget own = SlotTarget.of(config, List.of(), "adopter");
    DrainerPoolBuilder builder = DrainerPool.builder(config, own).listener(listener);
    EngineContext context = new EngineContext(Clock.SYSTEM, disk.io());
    contexts.add(context);
    return builder.scanMillis(50).context(context).start();
  }

  @Test
  void aSlowRecoveryDelaysNoOtherSlotPoolOrClose() throws Exception {
    orphan("app-0", own());
    StuckDisk disk = new StuckDisk("open", "app-0", 1);
    DrainerPool pool = pool(disk);
    disk.awaitStuck();
    orphan("app-1", own());
    event("drained app-1");
    orphan("other-0", own());
    try (DrainerPool other = pool(config(ConfigPreset.SINK, address(), "sender_id", "other"))) {
      event("drained other-0");
      assertEquals(1, other.succeeded());
    }
    pool.close(); // the disk is stuck as before
    assertEquals(0, pool.active());
    disk.letGo();
    await(() -> !info("app-0").locked());
    assertTrue(info("app-0").hasSegments());
    assertRows("app-1", "other-0");
  }

  @Test
  void aSlowReleaseDelaysNoOtherSlot() throws Exception {
    orphan("app-0", own());
    StuckDisk disk = new StuckDisk("delete", "app-0", 1);
    try (DrainerPool pool = pool(disk, "max_background_drainers", "1")) {
      disk.awaitStuck(); // its frames are acknowledged: the slot is emptied
      orphan("app-1", own());
      event("drained app-1");
      assertEquals(1, pool.succeeded(), "app-0 is not given back yet");
      disk.letGo();
      event("drained app-0");
      assertEquals(2, pool.succeeded());
    }
    assertRows("app-0", "app-1");
  }
}
