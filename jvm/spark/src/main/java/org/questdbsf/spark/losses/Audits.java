package org.questdbsf.spark.losses;

import java.util.List;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.audit.LogAudit.Result;
import org.questdbsf.audit.Mark;
import org.questdbsf.net.ConnectSettings;

/**
 * Detects that a server has lost a stream's rows, as after a restore from a backup. An {@linkplain
 * org.questdbsf.spark.losses audit} also finds suspended tables, whose transactions QuestDB has
 * stopped applying. {@link #audit} and {@link #suspended} block on the network.
 */
public interface Audits {
  /**
   * The outcome of an audit of all marks.
   *
   * @param result which marks are present, and which are lost
   * @param suspended the names of the suspended tables
   * @param failure why a server could not be audited; null if none has failed
   */
  record Outcome(Result result, Set<String> suspended, @Nullable Failure failure) {}

  /** Why an audit has failed. */
  record Failure(Kind kind, String cause) {
    /** Ordered by priority: if several servers fail, the earliest kind decides when to retry. */
    public enum Kind {
      LOGIN_REFUSED,
      /** A transient failure: the server is unreachable or busy. */
      PASSING,
      /** The server refuses a statement, or its answer cannot be read. */
      REFUSED,
      /** SQL is not available to this login, and has never been. */
      SQL_UNAVAILABLE,
      /** The user has set {@code sql_path=off}. */
      AUDITS_DISABLED
    }
  }

  /**
   * Registers the addresses and the login to audit with.
   *
   * @param areOnlyHosts true if the stream writes to no other server. Marks from the addresses of
   *     earlier runs are then checked against these hosts too
   */
  void use(ConnectSettings settings, boolean areOnlyHosts);

  /** The host's database id and clock offset as of its last audit; null before the first. */
  @Nullable
  Mark.Identity identity(String host);

  /** Whether the host awaits its first audit. False if no registered host can answer for it. */
  boolean isUnasked(String host);

  /** Whether a server is known to refuse SQL until the password or token is renewed. */
  default boolean awaitsRotation() {
    return false;
  }

  /**
   * Checks which of {@code marks} the servers still have.
   *
   * @param newestMarks the most recent of {@code marks}, at most one for each table, newest first.
   *     Their tables are also checked for suspension
   */
  Outcome audit(List<Mark> marks, List<Mark> newestMarks) throws InterruptedException;

  /** The marks' tables that are suspended; null if a server could not be queried. */
  @Nullable
  Set<String> suspended(List<Mark> marks) throws InterruptedException;
}
