package org.questdbsf.deliver;

import org.questdbsf.admission.TableWatch;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.QwpConnection;

/**
 * A connection that has passed the admission check.
 *
 * @param connection the connection
 * @param number identifies its events in the mailbox
 * @param watch follows its tables
 */
record AdmittedConnection(QwpConnection connection, int number, TableWatch watch) {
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
