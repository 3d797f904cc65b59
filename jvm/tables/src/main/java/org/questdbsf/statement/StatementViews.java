package org.questdbsf.statement;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.Warning;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.views.LenientWait;
import org.questdbsf.views.RequestedRefresh;
import org.questdbsf.views.ViewList;
import org.questdbsf.views.ViewStops;

/** Follows what one statement does to materialized and live views. */
final class StatementViews {
  /** The clauses of ALTER that can stop a view. RESUME WAL may apply one of the others. */
  private static final Set<String> STOPPING =
      Set.of("attach", "detach", "drop", "rebase", "rename", "resume", "type");

  private static final Pattern SKIP = Pattern.compile("alter .* resume wal from \\w+ (\\d{1,18})");

  private final StatementText statement;
  private final List<String> words;
  private final Consumer<Warning> warnings;
  private RequestedRefresh refresh;
  private List<Runnable> refreshes = List.of();
  private boolean concernsNoView;

  StatementViews(StatementText statement, Consumer<Warning> warnings) {
    this.statement = statement;
    this.words = statement.outerNames();
    this.warnings = warnings;
  }

  /**
   * Call this before a statement that waits is sent. Nothing shows the end of a range's refresh.
   */
  void before(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    if (removesRows()) {
      new LenientWait(sql, host, warnings).awaitViewsOver(ViewList.ifAllowed(sql, host), changed());
    }
    boolean isIncremental = words.get(words.size() - 1).equals("incremental");
    if (words.get(0).equals("refresh")
        && !changed().isEmpty()
        && (isFullRefresh() || isIncremental)) {
      refresh =
          RequestedRefresh.prepare(sql, host, changed().get(0), isFullRefresh(), warnings)
              .orElse(null);
    }
  }

  /** Call this just before any statement is sent; see {@link ViewGuard}. */
  void check(SqlOverHttp sql, Endpoint host, Allowed allowed)
      throws SqlFailure, InterruptedException {
    ViewGuard guard = new ViewGuard(statement, sql, host, allowed, warnings);
    refreshes = guard.check(changed());
    concernsNoView = guard.hasRuledOutViews(changed());
  }

  /** Call this when the tables have applied the statement. Never fails. */
  void after(SqlOverHttp sql, Endpoint host, boolean waits) {
    if (concernsNoView) {
      return;
    }
    ViewStops stops = new ViewStops(sql, host, warnings);
    if (refresh != null) {
      stops.afterRefresh(refresh);
    }
    Matcher skip = SKIP.matcher(String.join(" ", words));
    if (skip.matches()) {
      stops.afterSkip(changed(), Long.parseLong(skip.group(1)) - 1);
    }
    if (!refreshes.isEmpty()) {
      refreshes.forEach(Runnable::run);
    } else if (mayStopViews()) {
      stops.afterChange(changed(), waits);
    } else {
      stops.afterAddition(changed());
    }
  }

  private boolean isFullRefresh() {
    return words.get(words.size() - 1).equals("full");
  }

  /** A full refresh counts too, because the end of a running refresh would pass for its own. */
  boolean removesRows() {
    return switch (words.get(0)) {
      case "truncate" -> true;
      case "alter" ->
          String.join(" ", statement.clause())
              .matches("(set\\sttl|(drop|detach)\\spartition)\\s.*");
      case "refresh" -> isFullRefresh();
      default -> statement.isUpdate();
    };
  }

  private boolean mayStopViews() {
    return switch (words.get(0)) {
      case "drop", "rename", "truncate", "update" -> true;
      case "with" -> !words.contains("insert");
      case "alter" -> words.stream().anyMatch(STOPPING::contains);
      case "refresh" -> isFullRefresh(); // it empties the base of other views
      default -> false;
    };
  }

  /** The tables and views that the statement changes, creates or drops. */
  private List<String> changed() {
    List<String> names = new ArrayList<>(statement.loggedIn());
    if (names.isEmpty() && words.get(0).matches("alter|create|drop|refresh|rename")) {
      words.stream()
          .dropWhile(word -> !word.matches("table|view"))
          .skip(1)
          .dropWhile(word -> word.matches("if|not|exists"))
          .limit(words.get(0).equals("rename") ? 3 : 1)
          .filter(word -> !word.equals("to"))
          .forEach(names::add);
    }
    return names;
  }
}
