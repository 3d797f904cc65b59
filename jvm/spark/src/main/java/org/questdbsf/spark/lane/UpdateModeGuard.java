package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.target.SlotTarget;

/**
 * Refuses updates by key while a slot in {@code sf_dir} holds rows for the same target: an older
 * value among them could arrive after a newer one and replace it.
 */
final class UpdateModeGuard {
  private UpdateModeGuard() {}

  /**
   * Checks a stream in update mode that has an {@code sf_dir}. The {@link Housekeeper} reads the
   * disk. Unreadable entries count only if they are slots of the same sender_id, since {@code
   * sf_dir} may contain anything.
   *
   * @throws SfException CONFIG_CONFLICT naming the slot
   */
  static void check(LaneSettings settings, SenderConfig config) throws InterruptedException {
    SfOptions options = settings.options();
    Optional<String> dir = options.text(SfOption.SF_DIR);
    boolean updates = options.isSet(SfOption.UPDATE_KEYS) && !options.commitOn().onDisk();
    if (dir.isEmpty() || !updates) {
      return; // StreamRules refuses update mode with commit_on=store
    }
    List<SlotInfo> slots;
    try {
      slots =
          Housekeeper.call(() -> SlotDirectory.list(Path.of(dir.get()), ExecutorJvm.ENGINE.disk()))
              .get();
    } catch (ExecutionException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED,
          "sf_dir=" + dir.get() + " cannot be looked at: " + e.getCause(),
          e);
    }
    SlotTarget own = SlotTarget.of(config, List.of(), "questdb-sf-spark");
    for (SlotInfo slot : slots) {
      if (slot.problem().isPresent() && slot.isOf(settings.senderId())) {
        throw OptionRules.conflict(
            ("outputMode(\"update\"): %s cannot be looked at (%s), and may hold rows for the"
                    + " same target that were not sent yet. Fix its permissions, or move it out of"
                    + " sf_dir, then start the query again.")
                .formatted(slot.directory(), slot.problem().get()));
      }
      if (slot.hasSegments() && !slot.quarantined() && isFor(own, slot)) {
        throw OptionRules.conflict(
            ("outputMode(\"update\"): slot %s holds rows for the same target that were not sent"
                 + " yet, and an older value among them could replace a newer one. Have it drained"
                 + " first (drain_orphans, or questdb-sf slots drain), then start the query again.")
                .formatted(slot.directory()));
      }
    }
  }

  private static boolean isFor(SlotTarget own, SlotInfo slot) {
    if (slot.target().isEmpty()) {
      return false;
    }
    try {
      return SlotTarget.fromMap(slot.name(), slot.target()).difference(own).isEmpty();
    } catch (SfException e) {
      return true; // unreadable target: assume it matches
    }
  }
}
