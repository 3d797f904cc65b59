package org.questdbsf.spark.error;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.function.Supplier;
import org.apache.spark.SparkThrowable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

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
    return sqlState(error().code());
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

  /** The SQLSTATE: five characters; the first two are the class of the SQL standard. */
  static String sqlState(ErrorCode code) {
    return switch (code) {
      case CONFIG_UNKNOWN_KEY, CONFIG_INVALID_VALUE, CONFIG_CONFLICT, CONFIG_MISSING -> "42616";
      case SECRET_UNRESOLVED, AUTH_FAILED -> "28000";
      case NAME_INVALID -> "42602";
      case VALUE_INVALID -> "22023";
      case TYPE_CONFLICT, TABLE_MISMATCH -> "42804";
      case TYPE_UNSUPPORTED, DURABLE_ACK_UNAVAILABLE, ATOMIC_UNAVAILABLE, SPARK_UNSUPPORTED ->
          "0A000";
      case FRAME_TOO_LARGE, LIMIT_EXCEEDED, SYMBOLS_EXHAUSTED -> "54000";
      case MESSAGE_MALFORMED -> "22000";
      case SLOT_LOCKED, SLOT_REFUSED, SLOT_NEWER_FORMAT, SENDER_CLOSED, VERSION_MISMATCH -> "55000";
      case SLOT_FILESYSTEM, DISK_FAILED -> "58030";
      case DISK_FULL -> "53100";
      case BACKPRESSURE_TIMEOUT -> "53000";
      case CONNECT_FAILED -> "08001";
      case OUTAGE_BUDGET_EXHAUSTED, READ_INTERRUPTED -> "08006";
      case ROWS_ABANDONED, OUTCOME_UNKNOWN, ROWS_NOT_VISIBLE -> "08007";
      case FAILED_AFTER_COMMIT -> "58000"; // not class 40, which clients retry
      case PROTOCOL_VIOLATION -> "08P01";
      case SERVER_REJECTED, POISON_FRAME, QUERY_FAILED -> "58000";
      case TABLE_MISSING -> "42P01";
      case TABLE_SUSPENDED -> "55000";
      case KEYS_DIFFER_FROM_GROUPING,
          FILTERED_RESULTS_KEPT,
          UPDATES_OUT_OF_ORDER,
          ROW_ID_NONDETERMINISTIC,
          CHECKPOINT_COPIED,
          DYNAMIC_OVERWRITE_CUTS_DAYS,
          DYNAMIC_OVERWRITE_KEEPS_DAYS,
          VIEW_HISTORY_LOST,
          VIEW_LEFT_STALE,
          COLUMNS_OMITTED,
          AMBIGUOUS_LOCAL_TIME,
          ROWS_MERGED,
          NULL_DEDUP_KEY,
          KAFKA_KEYS_COPIED ->
          "23000";
      case INTERNAL_FAULT -> "XX000";
    };
  }

  /** Restores the interrupt flag and returns an exception that Spark treats as a stop. */
  static IOException interrupted(InterruptedException e, String when) {
    Thread.currentThread().interrupt();
    InterruptedIOException wrapped = new InterruptedIOException(when);
    wrapped.initCause(e);
    return wrapped;
  }
}
