package org.questdbsf.spark.write;

import java.io.Serializable;
import java.util.HashSet;
import java.util.Set;
import org.questdbsf.convert.ClockChange;

/**
 * What the input of a task, or of a batch, has shown apart from its rows.
 *
 * @param blanks the JSON messages that had only white space
 * @param messages the other JSON messages, good or bad, without tombstones
 * @param clockChanges those that have repeated or skipped a designated timestamp
 */
record InputSummary(long blanks, long messages, Set<ClockChange> clockChanges)
    implements Serializable {
  static final InputSummary NONE = new InputSummary(0, 0, Set.of());

  InputSummary plus(InputSummary other) {
    Set<ClockChange> changes = new HashSet<>(clockChanges);
    changes.addAll(other.clockChanges);
    return new InputSummary(blanks + other.blanks, messages + other.messages, changes);
  }

  /** Whether the feed is broken. A message without rows, such as an empty array, is not blank. */
  boolean isWhollyBlank() {
    return blanks > 0 && messages == 0;
  }
}
