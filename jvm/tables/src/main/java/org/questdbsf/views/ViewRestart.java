package org.questdbsf.views;

import static org.questdbsf.metadata.Sql.identifier;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * Words the advice for a materialized view that needs a full refresh. Its first statement always
 * copies the view's rows, so that no history is lost if the advice is pasted unread.
 */
public final class ViewRestart {
  /** Leaves room for the suffix within QuestDB's 127 bytes. */
  private static final int MAX_PREFIX_BYTES = 100;

  private static final int STAMP_DIGITS = "yyyyMMddHHmmssSSS".length();

  private ViewRestart() {}

  /** The warning for a view that is invalid, or whose next refresh will fail. */
  public static String warning(SqlOverHttp sql, Endpoint host, MaterializedView view)
      throws InterruptedException {
    String why = view.whyInvalid() == null ? "" : " (" + view.whyInvalid() + ")";
    return "Materialized view '%s' %s, so it takes no new rows and may show old ones. %s"
        .formatted(
            view.name(),
            view.isInvalid() ? "is invalid" + why : "can no longer be refreshed",
            advice(sql, host, view));
  }

  /** Sentences that end with the statements to run. */
  public static String advice(SqlOverHttp sql, Endpoint host, MaterializedView view)
      throws InterruptedException {
    String copy =
        "CREATE TABLE %s AS (SELECT * FROM %s)"
            .formatted(identifier(copyName(view)), identifier(view.name()));
    Optional<String> error = queryError(sql, host, view);
    if (error.isPresent()) {
      return ("Its query no longer runs (%s), so a full refresh would leave it empty. Restore what"
              + " the query reads before you refresh it, or create the view again with another"
              + " query. To keep a copy of its rows first, run: %s")
          .formatted(error.get(), copy);
    }
    return ("A full refresh repairs it, but erases the rows that its base can no longer produce,"
            + " and those before a REFRESH LIMIT. To keep a copy and refresh it, run: %s; REFRESH"
            + " MATERIALIZED VIEW %s FULL")
        .formatted(copy, identifier(view.name()));
  }

  /** Why the server rejects the view's query; empty if it does not, or cannot be asked. */
  static Optional<String> queryError(SqlOverHttp sql, Endpoint host, MaterializedView view)
      throws InterruptedException {
    try {
      sql.query(host, "EXPLAIN " + view.sql());
      return Optional.empty();
    } catch (SqlFailure e) {
      return Optional.of(e)
          .filter(failure -> failure.isStatementError() && !failure.isDenied())
          .map(SqlFailure::serverMessage);
    }
  }

  /** Each state of a view has its own name, so a later copy never collides with an earlier one. */
  private static String copyName(MaterializedView view) {
    String prefix = view.name();
    while (prefix.getBytes(StandardCharsets.UTF_8).length > MAX_PREFIX_BYTES) {
      prefix = prefix.substring(0, prefix.offsetByCodePoints(prefix.length(), -1));
    }
    String stamp = String.valueOf(view.lastFinish()).replaceAll("\\D", "");
    return prefix
        + "_copy"
        + (stamp.isEmpty() ? "" : "_" + stamp.substring(0, Math.min(STAMP_DIGITS, stamp.length())));
  }
}
