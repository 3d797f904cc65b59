package org.questdbsf.spark.write.plan;

import java.util.Objects;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.target.SlotTarget;

/**
 * Recognizes a stream that has restarted with another address or login for the same database. The
 * lanes and the adopter of its stopped run would hold their slots and keep trying the old one.
 */
public final class Moves {
  private Moves() {}

  /** Whether the adopter of a later run would send an earlier run's slots by another way. */
  public static boolean replaces(LaneSettings later, LaneSettings earlier) {
    return isRestart(later, earlier)
        && !connectsAlike(later.config(), earlier.config())
        && sharesSlots(later, earlier);
  }

  /** One run's {@code foreachBatch} may write to two addresses, which is no move. */
  private static boolean isRestart(LaneSettings later, LaneSettings earlier) {
    EnclosingBatch now = later.enclosing();
    EnclosingBatch before = earlier.enclosing();
    boolean sameRun = now != null && before != null && Objects.equals(now.runId(), before.runId());
    return later.run() > earlier.run() && streamOf(later).equals(streamOf(earlier)) && !sameRun;
  }

  private static String streamOf(LaneSettings write) {
    return write.enclosing() == null ? write.queryId() : write.enclosing().streamId();
  }

  private static boolean connectsAlike(SenderConfig one, SenderConfig other) {
    return one.endpoints().equals(other.endpoints())
        && one.tls() == other.tls()
        && one.credentials().equals(other.credentials());
  }

  private static boolean sharesSlots(LaneSettings one, LaneSettings other) {
    return one.options().isSet(SfOption.SF_DIR)
        && one.options().text(SfOption.SF_DIR).equals(other.options().text(SfOption.SF_DIR))
        && one.senderId().equals(other.senderId())
        && SlotTarget.isSame(SenderSettings.ofAdopter(one, 1), SenderSettings.ofAdopter(other, 1));
  }
}
