package org.questdbsf.net.sql;

import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Server;

/**
 * Chooses the path of a host's SQL. QuestDB has deprecated {@code /exec}, but gateways may pass
 * only that. So with the default {@code sql_path}, a 404 at either of QuestDB's paths leads to a
 * try at the other, and the newer one comes first once it has answered.
 *
 * <p>A 404 may also be a proxy's answer during an outage. That proxy may forbid the other path for
 * good, which must not turn the outage into "no SQL", since rows would then go unchecked. So such a
 * refusal leaves the 404 standing.
 *
 * @param configured the value of {@code sql_path}
 */
record SqlPaths(String configured, Server.Host host) {
  private static final String DEPRECATED = ConnectSettings.DEFAULT_SQL_PATH;
  private static final String CURRENT = "/api/v1/sql/execute";
  private static final int UNAUTHORIZED = 401;
  private static final int NOT_FOUND = 404;

  /** Runs a statement at one path. */
  interface Attempt {
    SqlResult at(String path, String sql) throws SqlFailure, InterruptedException;
  }

  /** The path that a statement tries first. */
  String preferred() {
    return host.hasServed(CURRENT) ? CURRENT : configured;
  }

  /**
   * Runs a statement where the host takes it.
   *
   * @param repeatable false for a change. It goes to the other path only after a query has worked
   *     there, because an unclear answer would leave its outcome unknown.
   */
  SqlResult run(String sql, boolean repeatable, Attempt attempt)
      throws SqlFailure, InterruptedException {
    String first = preferred();
    SqlFailure missing;
    try {
      return attempt.at(first, sql);
    } catch (SqlFailure e) {
      if (e.httpStatus() != NOT_FOUND || !configured.equals(DEPRECATED)) {
        throw e;
      }
      missing = e;
    }
    String other = first.equals(CURRENT) ? DEPRECATED : CURRENT;
    try {
      if (repeatable) {
        return attempt.at(other, sql);
      }
      attempt.at(other, "SELECT 1");
    } catch (SqlFailure e) {
      throw repeatable && saysMore(e, missing) ? e : missing;
    }
    return attempt.at(other, sql);
  }

  private static boolean saysMore(SqlFailure atOther, SqlFailure missing) {
    boolean refusesLogin = atOther.httpStatus() == UNAUTHORIZED || atOther.isDenied();
    return !atOther.isNoSql() || missing.isNoSql() && refusesLogin;
  }
}
