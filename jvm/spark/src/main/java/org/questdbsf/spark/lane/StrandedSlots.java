package org.questdbsf.spark.lane;

import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ShellWord;
import org.questdbsf.net.Endpoint;
import org.questdbsf.orphan.OrphanScanner.Orphan;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.target.SlotTarget;

/**
 * Explains why a query does not send a slot's rows, and builds the shell command that does. A slot
 * is a directory below {@code sf_dir} that holds one sender's log of unacknowledged rows. A slot is
 * stranded if it has rows that nobody will send. Its <em>target</em> is the database and login that
 * it was written for. Not thread-safe.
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
   * The command sends a slot to the server that the slot was written for, which need not be the
   * query's.
   */
  private String drainCommand(SlotInfo slot, Orphan comparison) {
    String environment = "QDB_CLIENT_CONF=" + ShellWord.of(connectString(comparison));
    String flags = comparison.target().isPresent() ? "" : "--any-target ";
    String directory = ShellWord.of(slot.directory().toString());
    return environment + " questdb-sf slots drain " + flags + directory;
  }

  private String connectString(Orphan comparison) {
    SenderConfig own = settings.config();
    boolean sameTarget = comparison.mismatch() == null;
    String scheme = sameTarget && own.tls() ? "wss" : "ws";
    if (comparison.target().isEmpty()) {
      return scheme + "::addr=HOST:PORT;"; // the slot's target is missing or unreadable
    }
    SlotTarget stored = comparison.target().get();
    String addr = addr(sameTarget ? own.endpoints() : stored.hosts());
    String idKey = stored.targetId().map(name -> "target_id=" + name + ";").orElse("");
    String user = Objects.requireNonNullElse(stored.user(), "");
    return scheme + "::addr=" + addr + ";" + idKey + loginKeys(user);
  }

  /** The keys of a connect string for a slot's user, with a placeholder for the secret. */
  private static String loginKeys(String user) {
    if (user.startsWith("basic:")) {
      String name = user.substring("basic:".length()).replace(";", ";;");
      return "username=" + name + ";password=PASSWORD;";
    }
    return user.equals("token") ? "token=TOKEN;" : "";
  }

  private static String addr(List<Endpoint> hosts) {
    return hosts.stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }
}
