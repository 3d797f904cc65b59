package org.questdbsf.deliver;

import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.QwpConnection;

/**
 * A connection that has passed the admission check.
 *
 * @param connection the connection
 * @param number identifies its events in the mailbox
 * @param admissionVersion version of the admission check that admitted it
 */
record AdmittedConnection(QwpConnection connection, int number, long admissionVersion) {
  Endpoint endpoint() {
    return connection.endpoint();
  }

  String host() {
    return connection.endpoint().toString();
  }

  /** Whether a message of this size exceeds the server's cap. */
  boolean tooLarge(long bytes) {
    int cap = connection.maxBatchBytes();
    return cap > 0 && bytes > cap;
  }
}
