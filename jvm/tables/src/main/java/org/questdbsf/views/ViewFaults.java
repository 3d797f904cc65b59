package org.questdbsf.views;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/** Warns of the materialized views that do not follow new rows. Waits for nothing. */
public final class ViewFaults {
  private ViewFaults() {}

  /** For any change of these tables: the views that join one of them, and have another base. */
  public static List<Warning> joining(ViewList all, Collection<String> tables) {
    return tables.stream()
        .flatMap(table -> all.joining(table).stream().map(view -> ofJoin(view, table)))
        .toList();
  }

  /**
   * For a change of known times: leaves out each {@link TimeJoin} whose buckets cannot use them.
   * Sends requests only for such a view, and warns if they fail.
   *
   * @param oldest the first time whose rows have changed
   */
  public static List<Warning> joining(
      SqlOverHttp sql, Endpoint host, ViewList all, String table, Instant oldest) {
    return all.joining(table).stream()
        .filter(view -> mayHaveUsed(sql, host, view, table, oldest))
        .map(view -> ofJoin(view, table))
        .toList();
  }

  private static boolean mayHaveUsed(
      SqlOverHttp sql, Endpoint host, MaterializedView view, String table, Instant oldest) {
    try {
      TimeJoin join = TimeJoin.of(view, table).orElse(null);
      return join == null || join.mayHaveUsed(oldest, sql, host);
    } catch (SqlFailure | SfException e) {
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  static Warning ofJoin(MaterializedView view, String table) {
    return new Warning(
        WarningCode.VIEW_JOIN_NOT_REFRESHED,
        ("Materialized view '%s' joins table '%s', but QuestDB refreshes it only for new"
                + " rows of its base '%s'. So the buckets that it has computed do not show"
                + " this change. If they must, choose a period for which both tables still"
                + " have their rows, and run: REFRESH MATERIALIZED VIEW %s RANGE FROM"
                + " 'START' TO 'END'")
            .formatted(view.name(), table, view.base(), Sql.identifier(view.name())));
  }

  /** For a view's definition: QuestDB may loop in its refresh, which blocks all other views. */
  static Optional<Warning> atMidnightChange(MaterializedView view) {
    return BucketLength.of(view.sql())
        .filter(length -> length.mayBeginAtClockChange(view.listedAt()))
        .map(
            length ->
                new Warning(
                    WarningCode.VIEW_MIDNIGHT_BUCKETS,
                    ("Materialized view '%s' has buckets that begin at midnight in %s, where clocks"
                            + " go back at midnight. QuestDB may never finish its refresh at that"
                            + " change, and then refreshes no other view. Use a view with hourly"
                            + " buckets in UTC instead, and sum those to local days in your query.")
                        .formatted(view.name(), length.zone())));
  }

  static List<Warning> invalid(SqlOverHttp sql, Endpoint host, List<MaterializedView> views)
      throws InterruptedException {
    List<Warning> warnings = new ArrayList<>();
    for (MaterializedView view : views) {
      if (view.isInvalid()) {
        warnings.add(ViewRestart.warning(sql, host, view));
      }
    }
    return warnings;
  }
}
