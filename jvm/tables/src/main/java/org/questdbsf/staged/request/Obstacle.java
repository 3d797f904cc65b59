package org.questdbsf.staged.request;

import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * A reason why a staged write cannot go on. It claims nothing about the table's rows, which its
 * thrower may not know. {@code Ending} adds that.
 */
public final class Obstacle extends SfException {
  private static final long serialVersionUID = 1L;

  private final boolean isConflict;
  private final String advice; // null if a rerun is the fix

  private Obstacle(ErrorCode code, String reason, boolean isConflict, String advice) {
    super(code, reason);
    this.isConflict = isConflict;
    this.advice = advice;
  }

  public static Obstacle of(String reason) {
    return of(ErrorCode.TABLE_MISMATCH, reason);
  }

  public static Obstacle of(ErrorCode code, String reason) {
    return new Obstacle(code, reason, /* isConflict= */ false, /* advice= */ null);
  }

  /** Another writer is in the way. */
  public static Obstacle conflict(String reason) {
    return new Obstacle(
        ErrorCode.TABLE_MISMATCH, reason, /* isConflict= */ true, /* advice= */ null);
  }

  /**
   * The same obstacle with its own fix, which takes the place of "Run the write again".
   *
   * @param advice whole sentences, which claim nothing about the table's rows either
   */
  public Obstacle advising(String advice) {
    Obstacle advised = new Obstacle(code(), detail(), isConflict, advice);
    advised.withFactsOf(this);
    return advised;
  }

  /** What to do; empty if it is enough to run the write again. */
  public Optional<String> advice() {
    return Optional.ofNullable(advice);
  }

  public boolean isConflict() {
    return isConflict;
  }
}
