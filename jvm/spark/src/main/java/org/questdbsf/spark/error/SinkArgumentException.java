package org.questdbsf.spark.error;

import org.questdbsf.error.SfException;

/** A write refused because of its options, rows, table or servers. */
public final class SinkArgumentException extends IllegalArgumentException implements SinkException {
  private static final long serialVersionUID = 1L;

  private final SfException error;

  SinkArgumentException(SfException error, Throwable cause, StackTraceElement[] trace) {
    super(error.getMessage(), cause);
    this.error = error;
    super.setStackTrace(trace);
  }

  /** Keeps an omitted stack trace empty when Spark 4 sets its own. */
  @Override
  public void setStackTrace(StackTraceElement[] trace) {
    if (getStackTrace().length > 0) {
      super.setStackTrace(trace);
    }
  }

  @Override
  public SfException error() {
    return error;
  }
}
