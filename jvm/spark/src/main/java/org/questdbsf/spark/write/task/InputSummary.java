package org.questdbsf.spark.write.task;

import java.io.Serializable;

/**
 * What the input of a task, or of a batch, has shown apart from its rows.
 *
 * @param blanks the JSON messages that had only white space
 * @param messages the other JSON messages, good or bad, without tombstones
 */
public record InputSummary(long blanks, long messages) implements Serializable {
  public static final InputSummary NONE = new InputSummary(0, 0);

  public InputSummary plus(InputSummary other) {
    return new InputSummary(blanks + other.blanks, messages + other.messages);
  }

  /** Whether the feed is broken. A message without rows, such as an empty array, is not blank. */
  public boolean isWhollyBlank() {
    return blanks > 0 && messages == 0;
  }
}
