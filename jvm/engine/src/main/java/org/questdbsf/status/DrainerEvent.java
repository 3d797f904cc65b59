package org.questdbsf.status;

import org.questdbsf.Stable;
import org.questdbsf.error.SfException;

/**
 * A step in sending a slot that a sender has adopted through {@code drain_orphans}.
 *
 * @param slot the name of the slot's folder in {@code sf_dir}
 * @param ackedFsn its highest acknowledged frame; −1 if there is none, or the slot did not open
 * @param publishedFsn its last frame; −1 if there is none, or the slot did not open
 * @param error the cause of {@link Kind#RETRYING} or {@link Kind#FAILED}, and otherwise null
 */
@Stable
public record DrainerEvent(
    Kind kind, String slot, long ackedFsn, long publishedFsn, SfException error) {
  /** What has happened to the slot. */
  @Stable
  public enum Kind {
    /** It is locked, and its frames are being sent. */
    STARTED,
    /** More of its frames are acknowledged. */
    PROGRESS,
    /** All its frames are acknowledged or have become dead letters, and it is released. */
    DRAINED,
    /** It is released with its frames, and is tried again later if the sender is still open. */
    RETRYING,
    /** It keeps its frames and is marked {@code .failed}, so it needs an operator. */
    FAILED
  }
}
