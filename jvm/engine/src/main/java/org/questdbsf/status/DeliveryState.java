package org.questdbsf.status;

import java.time.Instant;
import org.questdbsf.error.CauseKind;
import org.questdbsf.status.SenderState.Kind;

/** The components of the public {@link SenderState}, and the kind of its cause. */
public record DeliveryState(
    Kind kind, Instant since, String cause, CauseKind causeKind, String host, int attempts) {
  /** The state as the public API shows it. */
  public SenderState toSenderState() {
    return new SenderState(kind, since, cause, host, attempts);
  }
}
