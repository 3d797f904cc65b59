package org.questdbsf.views;

import static org.questdbsf.metadata.Sql.identifier;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.Names;

/**
 * Words the advice for a view that needs a full refresh, or must be created again. Its first
 * statement always copies the view's rows, so that no history is lost if the advice is pasted
 * unread.
 */
public final class ViewRestart {
  /** Leaves room for the suffix, the time and a number within QuestDB's 127 bytes. */
  private static final int MAX_PREFIX_BYTES = 100;

  private static final int STAMP_DIGITS = "yyyyMMddHHmmssSSS".length();

  /** These types hold the same values. */
  private static final Set<String> TEXTS = Set.of("STRING", "SYMBOL", "VARCHAR");

  private ViewRestart() {}

  /** The warning for a view that is invalid, or whose next refresh will fail. */
  public static Warning warning(SqlOverHttp sql, Endpoint host, MaterializedView view)
      throws InterruptedException {
    String why = view.whyInvalid() == null ? "" : " (" + view.whyInvalid() + ")";
    return new Warning(
        WarningCode.VIEW_INVALID,
        "%s %s, so it takes no new rows and may show old ones. %s"
            .formatted(
                view.title(),
                view.isInvalid() ? "is invalid" + why : "can no longer be refreshed",
                advice(sql, host, view)));
  }

  /** Sentences that end with the statements to run. */
  public static String advice(SqlOverHttp sql, Endpoint host, MaterializedView view)
      throws InterruptedException {
    return advice(sql, host, view, List.of());
  }

  /** As the other {@code advice}, with statements to run between the copy and a full refresh. */
  public static String advice(
      SqlOverHttp sql, Endpoint host, MaterializedView view, List<String> beforeRefresh)
      throws InterruptedException {
    String copy = copySql(view);
    if (view.isLive()) {
      return adviceToCreate(view, "No statement refreshes a live view");
    }
    Optional<String> error = queryError(sql, host, view.sql());
    if (error.isPresent()) {
      return ("Its query no longer runs (%s), so a full refresh would leave it empty. Restore what"
              + " the query reads before you refresh it, or create the view again with another"
              + " query. To keep a copy of its rows first, run: %s")
          .formatted(error.get(), copy);
    }
    Optional<String> changed = changedType(sql, host, view, /* with= */ "");
    if (changed.isPresent()) {
      return adviceToCreate(view, "Its query now returns " + changed.get());
    }
    Optional<String> base = baseWithOldType(sql, host, view);
    if (base.isPresent()) {
      String cause = "First create '%s' again. This view's query may then return other types";
      return adviceToCreate(view, cause.formatted(base.get()));
    }
    List<String> statements = new ArrayList<>(List.of(copy));
    statements.addAll(beforeRefresh);
    return ("A full refresh repairs it, but erases the rows that its base can no longer produce,"
            + " and those before a REFRESH LIMIT. A copy keeps them, and also the aggregates of"
            + " deleted rows. To make one and refresh the view, run: %s; REFRESH MATERIALIZED"
            + " VIEW %s FULL")
        .formatted(String.join("; ", statements), identifier(view.name()));
  }

  /** Names a view that this one is computed from, and that must be created again. */
  private static Optional<String> baseWithOldType(
      SqlOverHttp sql, Endpoint host, MaterializedView view) throws InterruptedException {
    try {
      for (MaterializedView base : ViewList.of(sql, host).withBases(List.of(view.base()))) {
        if (changedType(sql, host, base, /* with= */ "").isPresent()) {
          return Optional.of(base.name());
        }
      }
      return Optional.empty();
    } catch (SqlFailure e) {
      return Optional.empty();
    }
  }

  /** From QuestDB 10.4 on, a definition may list the columns, with their old types. */
  private static String adviceToCreate(MaterializedView view, String cause) {
    return ("%s%s. Copy its rows, and save the result of SHOW CREATE %s VIEW."
            + " Then drop the view, and create it again%s. Only the copy then"
            + " has the rows that its base can no longer produce. To make the copy, run: %s")
        .formatted(
            cause,
            view.isLive() ? "" : ", so a full refresh may leave it empty or alter values",
            view.isLive() ? "LIVE" : "MATERIALIZED",
            view.isLive() ? "" : ", without any list of column types",
            copySql(view));
  }

  private static String copySql(MaterializedView view) {
    return "CREATE TABLE %s AS (SELECT * FROM %s)"
        .formatted(identifier(copyName(view)), identifier(view.name()));
  }

  /**
   * Why no refresh can repair the view: its query fails, or returns other types than it stores.
   *
   * @param with empty, or a WITH clause that stands for a table as it will be
   */
  public static Optional<String> obstacle(
      SqlOverHttp sql, Endpoint host, MaterializedView view, String with)
      throws InterruptedException {
    String query = with.isEmpty() ? view.sql() : with + "SELECT * FROM (" + view.sql() + "\n)";
    Optional<String> error = queryError(sql, host, query);
    return error.isPresent()
        ? error.map("its query fails (%s)"::formatted)
        : changedType(sql, host, view, with).map("its query returns %s"::formatted);
  }

  /** Names a column whose type differs from the query's, since a view keeps its first types. */
  private static Optional<String> changedType(
      SqlOverHttp sql, Endpoint host, MaterializedView view, String with)
      throws InterruptedException {
    SqlResult stored;
    SqlResult computed;
    try {
      stored = sql.query(host, "SELECT * FROM " + identifier(view.name()) + " LIMIT 0");
      computed = sql.query(host, with + "SELECT * FROM (" + view.sql() + "\n) LIMIT 0");
    } catch (SqlFailure e) {
      return Optional.empty();
    }
    List<String> computedNames = computed.columns().stream().map(Names::fold).toList();
    for (int i = 0; i < stored.columns().size(); i++) {
      // From QuestDB 10.4 on, a view may have other columns than its query, in another order.
      int source = computedNames.indexOf(Names.fold(stored.columns().get(i)));
      String was = stored.types().get(i);
      String now = source < 0 ? was : computed.types().get(source);
      if (!was.equals(now) && !(TEXTS.contains(was) && TEXTS.contains(now))) {
        return Optional.of(
            "%s for its %s column '%s'".formatted(now, was, stored.columns().get(i)));
      }
    }
    return Optional.empty();
  }

  /** Why the server rejects the view's query; empty if it does not, or cannot be asked. */
  static Optional<String> queryError(SqlOverHttp sql, Endpoint host, String query)
      throws InterruptedException {
    try {
      sql.query(host, "EXPLAIN " + query);
      return Optional.empty();
    } catch (SqlFailure e) {
      return Optional.of(e)
          .filter(failure -> failure.isStatementError() && !failure.isDenied())
          .map(SqlFailure::serverMessage);
    }
  }

  /** Ends with the time of the last refresh. A name that is cut gains a hash. */
  private static String copyName(MaterializedView view) {
    String prefix = view.name();
    String hash = "";
    while ((prefix + hash).getBytes(StandardCharsets.UTF_8).length > MAX_PREFIX_BYTES) {
      prefix = prefix.substring(0, prefix.offsetByCodePoints(prefix.length(), -1));
      hash = "_%08x".formatted(view.name().hashCode());
    }
    String stamp = String.valueOf(view.lastFinish()).replaceAll("\\D", "");
    return prefix
        + hash
        + "_copy"
        + (stamp.isEmpty() ? "" : "_" + stamp.substring(0, Math.min(STAMP_DIGITS, stamp.length())));
  }
}
