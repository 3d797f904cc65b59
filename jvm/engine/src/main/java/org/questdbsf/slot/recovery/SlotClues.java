package org.questdbsf.slot.recovery;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.questdbsf.slot.files.SlotWitness;
import org.questdbsf.slot.files.SlotWitness.Testimony;

/**
 * Evidence for recovery from the files next to a slot's segments.
 *
 * @param watermark FSN in the watermark file, empty when it holds none
 * @param witness the record in {@code .witness}, empty if there is no valid one
 * @param ours whether this engine created the slot. A {@code .target} proves this even if an
 *     earlier version wrote no witness. This engine never leaves a gap at the front
 * @param setAside names of segments that another client set aside as damaged
 */
record SlotClues(
    OptionalLong watermark, Optional<Testimony> witness, boolean ours, List<String> setAside) {

  /**
   * Highest FSN that either file records as acknowledged. Frames up to it may be missing at the end
   * of the log.
   */
  long released() {
    return Math.max(watermark.orElse(-1), witness.isPresent() ? byWitness() : -1);
  }

  /**
   * Highest FSN that need not be sent: the lower of watermark and witness, because resending is
   * safe. A witness without a watermark may refer to earlier frames with the same FSNs.
   */
  long acked() {
    long byWatermark = watermark.orElse(-1);
    return witness.isPresent() ? Math.min(byWatermark, byWitness()) : byWatermark;
  }

  /**
   * Whether a client without witness support has emptied the slot and left the old witness behind.
   * Such clients delete the watermark when they empty a slot, and may start a new one. This engine
   * forces the watermark before the first frame and always writes it before the witness.
   *
   * <p>Routine writes force neither file, so a power cut may keep the newer witness and lose the
   * newer watermark. After a reboot a lower watermark therefore proves nothing, and all forced
   * frames must exist. This rule does not refuse a slot that another client emptied: that slot has
   * no watermark, and a power cut never removes one. It does refuse a slot that the client then
   * reused, until the slot is emptied, is repaired, or holds as many frames as were forced.
   */
  boolean witnessIsStale() {
    if (witness.isEmpty() || watermark.isEmpty()) {
      return witness.isPresent();
    }
    return witness.get().sameBoot() && watermark.getAsLong() < byWitness();
  }

  /** Describes a watermark that is missing or below the witness. */
  String watermarkFault() {
    return watermark.isEmpty() ? "missing" : "below what " + SlotWitness.FILE + " says";
  }

  private long byWitness() {
    return witness.get().marks().acked();
  }
}
