package org.questdbsf.spark.report;

import org.questdbsf.error.ErrorCode;

/** Maps each error code to its SQLSTATE. */
public final class SqlState {
  private SqlState() {}

  /** Five characters; the first two are the class of the SQL standard. */
  public static String of(ErrorCode code) {
    return switch (code) {
      case CONFIG_UNKNOWN_KEY, CONFIG_INVALID_VALUE, CONFIG_CONFLICT, CONFIG_MISSING -> "42616";
      case SECRET_UNRESOLVED, AUTH_FAILED -> "28000";
      case NAME_INVALID -> "42602";
      case VALUE_INVALID -> "22023";
      case TYPE_CONFLICT, TABLE_MISMATCH -> "42804";
      case TYPE_UNSUPPORTED, DURABLE_ACK_UNAVAILABLE, SPARK_UNSUPPORTED -> "0A000";
      case FRAME_TOO_LARGE, LIMIT_EXCEEDED, SYMBOLS_EXHAUSTED -> "54000";
      case MESSAGE_MALFORMED -> "22000";
      case SLOT_LOCKED, SLOT_REFUSED, SLOT_NEWER_FORMAT, SENDER_CLOSED, VERSION_MISMATCH -> "55000";
      case SLOT_FILESYSTEM, DISK_FAILED -> "58030";
      case DISK_FULL -> "53100";
      case BACKPRESSURE_TIMEOUT -> "53000";
      case CONNECT_FAILED -> "08001";
      case OUTAGE_BUDGET_EXHAUSTED -> "08006";
      case PROTOCOL_VIOLATION -> "08P01";
      case SERVER_REJECTED, POISON_FRAME -> "58000";
      case TABLE_MISSING -> "42P01";
      case INTERNAL_FAULT -> "XX000";
    };
  }
}
