package org.questdbsf.spark.monitor.state;

import java.util.List;

/**
 * Records whether {@link org.questdbsf.spark await_visible} is done with one batch write. Until the
 * write is confirmed, each such wait asks the server about its table.
 */
final class Confirmation {

  /** Never becomes false again. */
  private boolean confirmed;

  private boolean threwForRefusedLogin;
  private List<String> possibleStreams = List.of();

  boolean isConfirmed() {
    return confirmed;
  }

  /** Records that a wait has seen the write's rows. */
  void confirm() {
    confirmed = true;
  }

  /** Records that a wait has thrown because the server refuses SQL to the write's login. */
  void recordRefusedLogin() {
    threwForRefusedLogin = true;
  }

  /** Confirms the write unseen if its login was refused, so that it fails no later wait. */
  void giveUpIfLoginWasRefused() {
    if (threwForRefusedLogin) {
      confirmed = true;
    }
  }

  /**
   * Records the streams whose {@code foreachBatch} may have made the write on another thread. A
   * wait for such a stream covers the write, if the stream has no known write of its own.
   */
  void setPossibleStreams(List<String> streamIds) {
    possibleStreams = streamIds;
  }

  boolean mayBelongTo(String streamId) {
    return possibleStreams.contains(streamId);
  }
}
