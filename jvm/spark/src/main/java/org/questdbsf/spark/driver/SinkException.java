package org.questdbsf.spark.driver;

import java.util.function.Supplier;
import org.apache.spark.SparkThrowable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.report.SqlState;

/**
 * A sink error in Spark's format, with an error condition ({@code QUESTDB_SF.} plus the {@link
 * ErrorCode}) and an SQLSTATE. Both implementations extend an exception that PySpark shows as one
 * sentence. Compiled against Spark 3.5; methods added later are matched by name.
 */
public interface SinkException extends SparkThrowable {

  /** The error as the sink raised it, with its own stack trace. */
  SfException error();

  /** Spark 4's name for {@link #getErrorClass}. */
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

  /** Runs a step on a user's thread and converts its error, keeping the stack trace. */
  static <T> T raised(Supplier<T> step) {
    try {
      return step.get();
    } catch (SfException e) {
      throw of(e);
    }
  }

  /**
   * Runs a step on a query thread and converts its error. Drops the stack trace except for internal
   * faults: it contains no user code, and Spark would log all of it.
   */
  static <T> T raisedInQuery(Supplier<T> step) {
    try {
      return step.get();
    } catch (SfException e) {
      throw e.code() == ErrorCode.INTERNAL_FAULT ? of(e) : of(e, null, new StackTraceElement[0]);
    }
  }

  /** Converts an error for Spark's callers. Throw the result immediately. */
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
