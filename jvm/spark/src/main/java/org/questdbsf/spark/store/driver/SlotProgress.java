package org.questdbsf.spark.store.driver;

import java.util.HashMap;
import java.util.Map;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;

/**
 * Remembers on the driver how far the rows of each {@linkplain org.questdbsf.spark slot} have been
 * delivered. Executors' reports may repeat or arrive out of order, so only the highest numbers are
 * kept.
 */
public final class SlotProgress {
  /** Lower than any incarnation. */
  private static final long NEVER_DRAINED = Long.MIN_VALUE;

  /**
   * Bounds the maps that remember a slot's progress, which may be reported before the task's
   * commit. Eviction is safe: the rows count as waiting until the next report.
   */
  private static final int MAX_PROGRESS = 16_384;

  /** Lower than the FSN of any frame. */
  private static final long NOTHING_ACKED = -1;

  /** A slot's directory on one host. */
  public record Place(String host, String slot) {}

  /**
   * Identifies a backlog that adopters send, so that its rows count once even if several adopters
   * take turns.
   *
   * @param drainedBelow the incarnation at which the slot was last drained. It changes only when
   *     the slot is emptied, so all adopters of one backlog get the same key
   */
  public record Adoption(Place place, long drainedBelow) {}

  /** Identifies one use of a slot. */
  public record LaneKey(Place place, long incarnation) {
    public static LaneKey of(Snapshot from, String slot, long incarnation) {
      return new LaneKey(new Place(from.executor().host(), slot), incarnation);
    }
  }

  /** The highest FSN that any report has shown as acknowledged. */
  private final Map<LaneKey, Long> ackedFsns = new LruMap<>(MAX_PROGRESS);

  /** All lanes of the slot with a lower incarnation than this have had their rows delivered. */
  private final Map<Place, Long> drainedBelow = new LruMap<>(MAX_PROGRESS);

  /** The adopters that reports have shown. Only the keys are used. */
  private final Map<LaneKey, Long> seenAdopters = new LruMap<>(MAX_PROGRESS);

  public void recordAcknowledged(LaneKey lane, long fsn) {
    ackedFsns.merge(lane, fsn, Math::max);
  }

  public void recordDrained(Place place, long incarnation) {
    drainedBelow.merge(place, incarnation, Math::max);
  }

  /** The FSN up to which a lane's frames are delivered; the highest possible if all of them are. */
  public long deliveredThrough(LaneKey lane) {
    boolean drained = lane.incarnation < drainedBelow.getOrDefault(lane.place, NEVER_DRAINED);
    return drained ? Long.MAX_VALUE : ackedFsns.getOrDefault(lane, NOTHING_ACKED);
  }

  /**
   * Records a snapshot's adoptions. Returns the row count of each adoption that is new or is still
   * being sent.
   */
  public Map<Adoption, Long> recordAdoptions(Snapshot snapshot) {
    Map<Adoption, Long> rowsByAdoption = new HashMap<>();
    for (SlotStatus slot : snapshot.slots(SlotStatus.State.ADOPTED)) {
      LaneKey adopter = LaneKey.of(snapshot, slot.slot(), slot.incarnation());
      long lastDrainedAt = drainedBelow.getOrDefault(adopter.place, NEVER_DRAINED);
      boolean isFirstReport = seenAdopters.put(adopter, slot.rows()) == null;
      // An adopter with incarnation n sends the rows of the lanes below n.
      boolean isStillDraining = lastDrainedAt < slot.incarnation();
      if (isFirstReport || isStillDraining) {
        rowsByAdoption.put(new Adoption(adopter.place, lastDrainedAt), slot.rows());
      }
    }
    return rowsByAdoption;
  }
}
