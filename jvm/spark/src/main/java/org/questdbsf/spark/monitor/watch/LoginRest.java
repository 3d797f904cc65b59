package org.questdbsf.spark.monitor.watch;

import java.util.Objects;
import org.questdbsf.net.Backoff;
import org.questdbsf.net.Credentials;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;

/**
 * The growing pause after a refused login, so that no account is locked. A changed secret ends it.
 */
final class LoginRest {
  private static final long FIRST_MILLIS = 2000;
  private static final long MAX_MILLIS = 30_000;

  private final Credentials login;
  private final int secretHash;
  private final Wait time;

  /** Call this before the attempt, during which the secret may change. */
  LoginRest(Credentials login, int earlierRefusals, Clock clock) {
    this.login = login;
    this.secretHash = secretHash();
    long millis = Backoff.doubled(FIRST_MILLIS, MAX_MILLIS, earlierRefusals);
    this.time = Wait.every(clock, 0).atMost(millis);
  }

  boolean isOver() {
    return time.isOver() || secretHash() != secretHash;
  }

  private int secretHash() {
    try {
      return Objects.hashCode(login.authorization());
    } catch (RuntimeException e) {
      return 0; // the file is being replaced
    }
  }
}
