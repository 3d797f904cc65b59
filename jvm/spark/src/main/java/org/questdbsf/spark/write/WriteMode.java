package org.questdbsf.spark.write;

/** How the rows are written. */
public enum WriteMode {
  /** A batch write whose mode Spark has not told yet. */
  UNTOLD,
  APPEND,
  OVERWRITE,
  STREAM,
  /** A stream that is known to be in update mode. */
  UPDATE;

  public boolean isStream() {
    return this == STREAM || this == UPDATE;
  }
}
