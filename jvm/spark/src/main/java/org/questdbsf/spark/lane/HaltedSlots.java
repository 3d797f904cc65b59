package org.questdbsf.spark.lane;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.Health;
import org.questdbsf.status.SenderState;

/**
 * Finds the slots of a query whose sender stopped with frames left. Reads the disk, so it does not
 * matter which process stopped, nor which one drains the slot. Thread-safe.
 */
public final class HaltedSlots {
  private static final String NO_CAUSE = "no reason is recorded, as on a full disk; see the log";

  private final EngineContext engine;
  private final Path sfDir; // null without slots
  private final String senderId;
  private final boolean all;
  private final ReentrantLock scanning = new ReentrantLock();
  private volatile Health health = Health.OK;

  /** Watches the slots of a {@code sender_id}, or all with {@code drain_orphans=all}. */
  public HaltedSlots(EngineContext engine, SfOptions options, String senderId) {
    this.engine = engine;
    this.sfDir = options.text(SfOption.SF_DIR).map(Path::of).orElse(null);
    this.senderId = senderId;
    this.all = options.is(SfOption.DRAIN_ORPHANS, "all");
  }

  /** The result of the last scan: the first halted slot and its cause. Never waits. */
  Health health() {
    return health;
  }

  /** Scans on one worker thread. Skips those that are being scanned, whose disk may be stuck. */
  static void scanSoon(List<HaltedSlots> all, Housekeeper housekeeper) {
    if (all.stream().anyMatch(HaltedSlots::mayScan)) {
      housekeeper.runAsync(
          () -> all.stream().filter(HaltedSlots::mayScan).forEach(HaltedSlots::scan));
    }
  }

  private boolean mayScan() {
    return sfDir != null && !scanning.isLocked();
  }

  /** Scans now and returns the result. May block on the disk. */
  public Health scan() {
    scanning.lock();
    try {
      List<String> halted = sfDir == null ? List.of() : causes();
      if (halted.isEmpty()) {
        health = Health.OK;
      } else {
        Instant since = health.isOk() ? engine.clock().now() : health.since();
        String more = halted.size() == 1 ? "" : " (" + halted.size() + " slots are halted)";
        health = new Health(SenderState.Kind.FAILED, since, halted.get(0) + more, null, 0);
      }
      return health;
    } catch (IOException | SfException e) {
      return health; // a slot was emptied meanwhile, or lanes and adopter report the disk
    } finally {
      scanning.unlock();
    }
  }

  private List<String> causes() throws IOException {
    List<String> causes = new ArrayList<>();
    if (SlotDirectory.names(sfDir, engine.disk()).stream()
        .noneMatch(name -> SlotDirectory.hasError(sfDir.resolve(name), engine.disk()))) {
      return causes; // the usual case, without reading any slot
    }
    for (SlotInfo slot : SlotDirectory.list(sfDir, engine.disk())) {
      if (SlotDirectory.hasError(slot.directory(), engine.disk()) && isInScope(slot)) {
        String text = SlotDirectory.error(slot.directory(), engine.disk());
        causes.add(describe(slot.directory().toString(), text.isEmpty() ? NO_CAUSE : text));
      }
    }
    return causes;
  }

  static String describe(String slot, String cause) {
    return "slot " + slot + " is halted: " + cause;
  }

  private boolean isInScope(SlotInfo slot) {
    return slot.hasSegments() && !slot.quarantined() && (all || slot.isOf(senderId));
  }
}
