package org.questdbsf.config;

import java.io.Serializable;

/**
 * Decides which value of a {@link ConnectFileSecret} a process uses. Thread-safe.
 *
 * <p>An executor learns the secret from the driver, and from its own file if it has one. That file
 * may be a mount that follows a rotation, or a copy that never changes. Once the file has changed,
 * it alone counts, because a task that waits hears nothing from the driver. Until then, each change
 * on the driver counts too.
 */
final class LatestSecret {

  /**
   * What the process that has parsed the connect string knows.
   *
   * @param first the secret that it read first, which is what a copy of its file still holds
   * @param nanos by its clock; tasks may arrive out of order
   */
  record Sent(String current, String first, long nanos) implements Serializable {
    @Override
    public String toString() {
      return "***";
    }
  }

  private String secret;
  private Sent newest;
  private String inFile; // null until the file here has been read
  private boolean followsFile;

  LatestSecret(Sent sent) {
    secret = sent.current();
    newest = sent;
  }

  synchronized String get() {
    return secret;
  }

  synchronized Sent toSend(long nanos) {
    return new Sent(secret, newest.first(), nanos);
  }

  synchronized void parsedHere(String parsed) {
    followsFile = true;
    foundInFile(parsed);
  }

  synchronized void received(Sent sent) {
    if (followsFile || sent.nanos() - newest.nanos() <= 0) {
      return;
    }
    if (!sent.current().equals(newest.current())) {
      secret = sent.current();
    }
    newest = sent;
  }

  synchronized void foundInFile(String found) {
    boolean isFirstRead = inFile == null;
    followsFile |= !isFirstRead && !found.equals(inFile);
    boolean mayBeNewer = isFirstRead && !found.equals(newest.first());
    if (followsFile || mayBeNewer) {
      secret = found;
    }
    inFile = found;
  }
}
