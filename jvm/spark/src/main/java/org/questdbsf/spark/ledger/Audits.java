package org.questdbsf.spark.ledger;

import java.util.List;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.audit.LogAudit.Result;
import org.questdbsf.audit.Mark;
import org.questdbsf.net.ConnectSettings;

/**
 * Asks the servers whether they still have a ledger's marks, which are acknowledged transactions.
 * Blocking.
 */
public interface Audits {
  /**
   * The outcome of an audit of all marks.
   *
   * @param failure why some server was not asked
   */
  record Outcome(Result result, Set<String> suspended, @Nullable Failure failure) {}

  /** Why an audit has failed. */
  record Failure(Kind kind, String cause) {
    /** Of the failures of several servers, the first kind in this order decides on the retry. */
    public enum Kind {
      LOGIN_REFUSED,
      /** The server is away or busy. */
      PASSING,
      /** The server refuses a statement, or its answer cannot be read. */
      REFUSED,
      /** SQL has never served this login. */
      NO_SQL,
      /** The user has set {@code sql_path=off}. */
      TURNED_OFF
    }
  }

  /**
   * Learns how to reach some hosts.
   *
   * @param all whether the stream has no other server, so that these hosts have taken the place of
   *     any that an earlier run wrote to
   */
  void use(ConnectSettings settings, boolean all);

  /** What the last audit has found of a host. */
  @Nullable
  Mark.Identity identity(String host);

  /** Whether a host's marks can be audited, and no audit has been tried. */
  boolean isUnasked(String host);

  /** Whether this process has found that a server refuses its SQL until a secret is rotated. */
  default boolean awaitsRotation() {
    return false;
  }

  /** Judges all marks, and finds the suspended tables among the newest marks. */
  Outcome audit(List<Mark> marks, List<Mark> newest) throws InterruptedException;

  /** The marks' tables that are suspended; null if a server does not tell. */
  @Nullable
  Set<String> suspended(List<Mark> marks) throws InterruptedException;
}
