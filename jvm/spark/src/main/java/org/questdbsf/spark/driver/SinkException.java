package org.questdbsf.spark.driver;

import java.util.function.Supplier;
import org.apache.spark.SparkThrowable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.report.SqlState;

/**
 * An error of this sink in the form in which Spark reports its own: with an error condition, {@code
 * QUESTDB_SF.} and the {@link ErrorCode}, and an SQLSTATE. Both classes of it extend an exception
 * that PySpark shows as one sentence. Spark's interface is that of 3.5; what later versions have
 * added is here by name.
 */
public interface SinkException extends SparkThrowable {

  /** The error as the sink raised it, with its own stack trace. */
  SfException error();

  /** As {@link #getErrorClass}: the name since Spark 4. */
  default String getCondition() {
    return "QUESTDB_SF." + error().code();
  }

  @Override
  default String getErrorClass() {
    return getCondition();
  }

  @Override
  default String getSqlState() {
    return SqlState.of(error().code());
  }

  @Override
  default boolean isInternalError() {
    return error().code() == ErrorCode.INTERNAL_FAULT;
  }

  /** Runs a step on the thread of a caller of Spark, whose stack trace is kept. */
  static <T> T raised(Supplier<T> step) {
    try {
      return step.get();
    } catch (SfException e) {
      throw of(e);
    }
  }

  /**
   * Runs a step on the thread of a query. No line of a user's program is in its stack trace, and
   * Spark would log all of it below the sentence; only a fault of ours is shown with it.
   */
  static <T> T raisedInQuery(Supplier<T> step) {
    try {
      return step.get();
    } catch (SfException e) {
      throw e.code() == ErrorCode.INTERNAL_FAULT ? of(e) : of(e, null, new StackTraceElement[0]);
    }
  }

  /** The form for Spark's callers, to be thrown at once. */
  static RuntimeException of(SfException error) {
    return of(error, error.getCause(), error.getStackTrace());
  }

  private static RuntimeException of(
      SfException error, Throwable cause, StackTraceElement[] trace) {
    return error.code() == ErrorCode.SPARK_UNSUPPORTED
        ? new SinkUnsupportedException(error, cause, trace)
        : new SinkArgumentException(error, cause, trace);
  }
}
