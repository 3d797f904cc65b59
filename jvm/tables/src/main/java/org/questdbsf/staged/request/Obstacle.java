package org.questdbsf.staged.request;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * A reason why a staged write cannot go on. It claims nothing about the table's rows, which its
 * thrower may not know. {@code Ending} adds that.
 */
public final class Obstacle extends SfException {
  private static final long serialVersionUID = 1L;

  private final boolean isConflict;

  private Obstacle(ErrorCode code, String reason, boolean isConflict) {
    super(code, reason);
    this.isConflict = isConflict;
  }

  public static Obstacle of(String reason) {
    return of(ErrorCode.TABLE_MISMATCH, reason);
  }

  public static Obstacle of(ErrorCode code, String reason) {
    return new Obstacle(code, reason, /* isConflict= */ false);
  }

  /** Another writer is in the way. */
  public static Obstacle conflict(String reason) {
    return new Obstacle(ErrorCode.TABLE_MISMATCH, reason, /* isConflict= */ true);
  }

  public boolean isConflict() {
    return isConflict;
  }
}
