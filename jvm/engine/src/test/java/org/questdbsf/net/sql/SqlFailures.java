package org.questdbsf.net.sql;

/** Builds the failures that an HTTP exchange reports, for a transport that stands in for one. */
public final class SqlFailures {
  private SqlFailures() {}

  /** No response came. */
  public static SqlFailure unanswered(String why) {
    return new SqlFailure(0, why, null);
  }

  /** A gateway has answered with a status that may pass. */
  public static SqlFailure unavailable() {
    return new SqlFailure(503, "service unavailable", null);
  }

  /** An unexpected exception in the server. */
  public static SqlFailure internal() {
    return new SqlFailure(500, "internal error", null);
  }

  /** QuestDB has refused the statement in these words. */
  public static SqlFailure refused(String text) {
    return new SqlFailure(SqlFailure.Source.QUESTDB, 400, text, text, text);
  }

  /** This login gets no SQL, with a status such as 401 or 404. */
  public static SqlFailure denied(int status, boolean afterSuccess) {
    SqlFailure failure = new SqlFailure(SqlFailure.Source.NO_SQL, status, "no SQL", null, null);
    failure.afterSuccess = afterSuccess;
    return failure;
  }
}
