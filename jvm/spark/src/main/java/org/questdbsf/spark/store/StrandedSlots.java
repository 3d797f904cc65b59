package org.questdbsf.spark.store;

import java.util.List;
import javax.annotation.Nullable;
import org.questdbsf.error.ShellWord;
import org.questdbsf.orphan.OrphanScanner.Orphan;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.ShownConnection;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.target.SlotTarget;

/**
 * Explains why a query does not send a {@linkplain org.questdbsf.spark slot}'s rows, and builds the
 * shell command that does. A slot's <em>target</em> is the database and login that it was written
 * for. Not thread-safe.
 */
final class StrandedSlots {
  private final LaneSettings settings;

  /** The query's own target. Made on first use, because that looks up this host's name. */
  @Nullable private SlotTarget ownTarget;

  StrandedSlots(LaneSettings settings) {
    this.settings = settings;
  }

  /** Whether this query is responsible for the slot. */
  boolean isInScope(SlotInfo slot) {
    return settings.options().is(SfOption.DRAIN_ORPHANS, "all") || slot.isOf(settings.senderId());
  }

  /** Whether the slot was written for this query's target. */
  boolean hasOwnTarget(SlotInfo slot) {
    return compareTarget(slot).mismatch() == null;
  }

  /**
   * Compares the target that a slot was written for with this query's. The result's {@code
   * mismatch()} describes the difference, and is null if there is none.
   */
  private Orphan compareTarget(SlotInfo slot) {
    if (ownTarget == null) {
      ownTarget = SlotTargets.of(SenderSettings.ofAdopter(settings, /* lanes= */ 1), List.of());
    }
    return Orphan.of(slot, ownTarget);
  }

  /** The reason and the cure for a slot that the caller has found stranded. */
  SlotStatus.Stranding explain(SlotInfo slot) {
    Orphan comparison = compareTarget(slot);
    String reason;
    if (comparison.mismatch() != null) {
      reason = comparison.mismatch();
    } else if (isInScope(slot)) {
      reason = "drain_orphans is off";
    } else {
      reason = "it has another sender_id, of an earlier checkpoint or of another job";
    }
    return new SlotStatus.Stranding(
        slot.isOf(settings.senderId()), reason, drainCommand(slot, comparison));
  }

  /**
   * A slot does not record whether its server has TLS or a proxy. So the command has a connect
   * string only if that server is the query's own.
   */
  private String drainCommand(SlotInfo slot, Orphan comparison) {
    boolean hasTarget = comparison.target().isPresent();
    String connectString =
        hasTarget && comparison.mismatch() == null
            ? ShownConnection.connectString(settings.config())
            : ShownConnection.UNKNOWN;
    return "QDB_CLIENT_CONF=%s questdb-sf slots drain %s%s"
        .formatted(
            connectString,
            hasTarget ? "" : "--any-target ",
            ShellWord.of(slot.directory().toString()));
  }
}
