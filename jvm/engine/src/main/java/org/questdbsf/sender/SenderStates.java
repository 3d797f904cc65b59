package org.questdbsf.sender;

import org.questdbsf.status.DeliveryState;

/** Gives the sink more of a sender's state than the public API has. */
public final class SenderStates {
  private SenderStates() {}

  /** As {@link Sender#state}, with the kind of the cause. Any thread. */
  public static DeliveryState detailed(Sender sender) {
    return sender.detailedState();
  }
}
