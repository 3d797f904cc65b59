package org.questdbsf.views;

import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;

/**
 * A table or a view that was still behind at the end of a {@link CatchUp}.
 *
 * @param message whole sentences that name it, and say what to do
 */
public record Lag(String name, Cause cause, String message) {
  Warning warning() {
    WarningCode code =
        switch (cause) {
          case SLOW, NOT_DUE, NOT_FLUSHED -> WarningCode.CHANGES_PENDING;
          case SUSPENDED -> WarningCode.WAL_SUSPENDED;
          case INVALID -> WarningCode.VIEW_INVALID;
        };
    return new Warning(code, message);
  }

  /** Why it is behind. A view that is behind because of its base has the base's cause. */
  public enum Cause {
    /** It is healthy, but showed no progress for as long as the wait allowed. */
    SLOW,
    SUSPENDED,
    INVALID,
    /** It is a manual, timer, period or deferred view, whose next refresh is not due. */
    NOT_DUE,
    /** It is a live view whose next flush is too far off. It may be current, but nothing tells. */
    NOT_FLUSHED
  }
}
