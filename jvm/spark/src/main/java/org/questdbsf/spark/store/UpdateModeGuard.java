package org.questdbsf.spark.store;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.target.SlotTarget;

/**
 * Refuses a write that updates rows by key while unsent rows for the same target database are on
 * this executor's disk: an older value could arrive late and replace a newer value. Such rows are
 * in {@linkplain org.questdbsf.spark slots}. Thread-safe.
 */
final class UpdateModeGuard {
  private final LaneSettings settings;
  private final SlotTarget target;
  private final Housekeeper housekeeper;
  private final EngineContext engine;
  private volatile boolean passed;

  UpdateModeGuard(
      LaneSettings settings, SlotTarget target, Housekeeper housekeeper, EngineContext engine) {
    this.settings = settings;
    this.target = target;
    this.housekeeper = housekeeper;
    this.engine = engine;
  }

  /**
   * Throws if {@code sf_dir} holds unsent rows for this target. Does nothing once it has passed.
   * Unreadable entries count only if they are slots of the same sender_id, since {@code sf_dir} may
   * contain anything.
   *
   * @throws SfException CONFIG_CONFLICT naming the slot
   */
  void check() throws InterruptedException {
    SfOptions options = settings.options();
    Optional<String> dir = options.text(SfOption.SF_DIR);
    boolean hasUpdateOptions =
        options.isSet(SfOption.UPDATE_KEYS) || options.isSet(SfOption.VERSION_COLUMN);
    if (passed || dir.isEmpty() || !hasUpdateOptions) {
      return;
    }
    if (options.commitOn().onDisk()) {
      // This is an append: commit_on=store is refused with update mode and with version_column.
      return;
    }
    List<SlotInfo> slots;
    try {
      // Only worker threads touch a slot's files, because Spark may interrupt a task's thread.
      slots = housekeeper.call(() -> SlotDirectory.list(Path.of(dir.get()), engine.disk())).get();
    } catch (ExecutionException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED, "sf_dir=" + dir.get() + " cannot be read: " + e.getCause(), e);
    }
    for (SlotInfo slot : slots) {
      if (slot.problem().isPresent() && slot.isOf(settings.senderId())) {
        throw OptionRules.conflict(
            ("outputMode(\"update\") or version_column: %s cannot be read (%s), and may hold rows"
                    + " for the same target that were not sent yet. Fix its permissions, or move it"
                    + " out of sf_dir, then restart the query.")
                .formatted(slot.directory(), slot.problem().get()));
      }
      // Segments are the files that hold rows. A quarantined slot was set aside, and is not sent.
      if (slot.hasSegments() && !slot.quarantined() && isFor(target, slot)) {
        throw OptionRules.conflict(
            ("outputMode(\"update\") or version_column: slot %s holds rows for the same target that"
                    + " were not sent yet, and an older value among them could replace a newer one."
                    + " Drain it first (drain_orphans, or questdb-sf slots drain), then restart the"
                    + " query.")
                .formatted(slot.directory()));
      }
    }
    passed = true;
  }

  /** Whether the slot's {@code .target} file names the same target as this write. */
  private static boolean isFor(SlotTarget target, SlotInfo slot) {
    if (slot.target().isEmpty()) {
      return false;
    }
    try {
      return SlotTarget.fromMap(slot.name(), slot.target()).difference(target).isEmpty();
    } catch (SfException e) {
      return true; // unreadable target: assume it matches
    }
  }
}
