package org.questdbsf.read;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.filter.Hints;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/** Rejects a query or any kind of view before it is read, if its rows may be wrong. */
public final class SourceCheck {
  private static final Pattern WITH = Pattern.compile("(?i)\\bwith\\b");

  /** A row of a plan whose operator or attribute, before any of the user's names, says so. */
  private static final Pattern COVERING = Pattern.compile("(?i)[^:'\\[]*covering");

  /** The row after it, for the only use that is known to be right: the lookup of one value. */
  private static final Pattern ONE_VALUE = Pattern.compile(" *+filter: [^'=]++='[^']*+'");

  private SourceCheck() {}

  /**
   * Runs the checks, and returns the tables that it has found behind the source.
   *
   * @throws SfException QUERY_FAILED
   */
  public static SourceTables run(ReadSource source, SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    SourceTables behind = SourceTables.of(source, sql, host);
    if (WITH.matcher(source.from() + " " + String.join(" ", behind.viewQueries())).find()) {
      checkPlan(source, sql, host);
    }
    return behind;
  }

  /**
   * Refuses a view or a query that the server would answer wrongly from a covering index. The hint
   * against that does not reach the WITH clause of a stored view, so only the server's plan tells.
   */
  private static void checkPlan(ReadSource source, SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    String explain = "EXPLAIN SELECT " + Hints.FOR_FILTERS + " * FROM " + source.from();
    List<List<Object>> plan = sql.queryAside(host, explain).rows();
    if (mayCoverWrongly(plan.stream().map(row -> String.valueOf(row.get(0))).toList())) {
      throw new SfException(
          ErrorCode.QUERY_FAILED,
          ("the %s uses a covering index in a way for which QuestDB can give wrong"
                  + " rows. Begin the queries in its WITH clause with SELECT %s.")
              .formatted(source, Hints.FOR_FILTERS));
    }
  }

  /** Whether a plan uses a covering index in any way that is not known to be right. */
  public static boolean mayCoverWrongly(List<String> plan) {
    return IntStream.range(0, plan.size())
        .filter(row -> COVERING.matcher(plan.get(row)).lookingAt())
        .anyMatch(row -> row + 1 == plan.size() || !ONE_VALUE.matcher(plan.get(row + 1)).matches());
  }
}
