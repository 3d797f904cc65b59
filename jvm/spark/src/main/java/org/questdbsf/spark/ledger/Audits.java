package org.questdbsf.spark.ledger;

import java.util.List;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.audit.LogAudit.Result;
import org.questdbsf.audit.Mark;
import org.questdbsf.net.ConnectSettings;

/**
 * Detects that a server has lost a stream's rows, as after a restore from a backup. A mark is a
 * transaction that QuestDB has acknowledged, and an audit asks the server whether it still has the
 * marks. It also finds suspended tables, whose transactions QuestDB has stopped applying. Blocking.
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
      /** SQL is not available to this login, and has never been. */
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

  /** The host's database id and clock offset as of its last audit; null before the first. */
  @Nullable
  Mark.Identity identity(String host);

  /** Whether a host's marks can be audited, and no audit has been tried. */
  boolean isUnasked(String host);

  /** Whether a server is known to refuse SQL until the password or token is renewed. */
  default boolean awaitsRotation() {
    return false;
  }

  /**
   * Checks which of {@code marks} the servers still have.
   *
   * @param newest the latest marks, whose tables are also checked for suspension
   */
  Outcome audit(List<Mark> marks, List<Mark> newest) throws InterruptedException;

  /** The marks' tables that are suspended; null if a server does not tell. */
  @Nullable
  Set<String> suspended(List<Mark> marks) throws InterruptedException;
}
