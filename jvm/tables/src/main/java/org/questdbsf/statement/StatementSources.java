package org.questdbsf.statement;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.SourceTables;
import org.questdbsf.read.SourceWait;
import org.questdbsf.read.Watched;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.recovery.RewriteWatch;
import org.questdbsf.views.LenientWait;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;

/**
 * Waits until the tables and views that a statement reads are current and complete, or rejects the
 * statement. For one thread.
 */
final class StatementSources {
  /** QuestDB lets a query omit {@code SELECT * FROM}, so any other word may begin one. */
  private static final Set<String> COMMANDS =
      Set.of(
          "add",
          "alter",
          "assume",
          "backup",
          "cancel",
          "checkpoint",
          "copy",
          "create",
          "drop",
          "exit",
          "explain",
          "grant",
          "insert",
          "refresh",
          "reindex",
          "remove",
          "rename",
          "revoke",
          "set",
          "snapshot",
          "truncate",
          "update",
          "vacuum");

  private static final Pattern NO_ROWS = Pattern.compile(" limit 0( \\)|$)");

  /** The copy that saves a stopped view's rows before a refresh; see {@code ViewRestart}. */
  private static final Pattern ADVISED_COPY =
      Pattern.compile("create table [^(]*copy[^(]* as \\( select \\* from [^()]+ \\)");

  private final StatementText statement;
  private final Consumer<Warning> warnings;

  private RewriteWatch rewrites; // null unless the statement reads rows
  private int repeats;

  StatementSources(StatementText statement, Consumer<Warning> warnings) {
    this.statement = statement;
    this.warnings = warnings;
  }

  /**
   * Call this before the statement is sent. Costs one request if it reads only current tables.
   *
   * @throws SfException TABLE_SUSPENDED if it would miss rows
   */
  void await(SqlOverHttp sql, Endpoint host, StatementViews views)
      throws SqlFailure, InterruptedException {
    try {
      if (hasSources()) {
        awaitSources(sql, host);
      } else if (views.removesRows()) {
        awaitRewrites(sql, host);
      }
      views.before(sql, host);
    } catch (SqlFailure e) {
      if (!e.isOfServer() && !e.isNoSql() && !e.isDenied()) {
        throw e; // an outage, after which the wait begins again
      } else if (!e.isNoSql() && !e.isDenied()) {
        warnOfFailedLookup(e.describe());
      }
    } catch (SfException e) {
      if (e.code() == ErrorCode.TABLE_SUSPENDED) {
        throw new SfException(e.code(), "the statement was not sent, because " + e.detail());
      }
      warnOfFailedLookup(e.detail());
    }
  }

  /**
   * Whether a query must run again, because an overwrite or a DELETE has begun beside it.
   *
   * @throws SfException READ_INTERRUPTED if that has happened too often
   */
  boolean mustRepeat(SqlOverHttp sql, Endpoint host, SqlResult result)
      throws SqlFailure, InterruptedException {
    boolean isInDoubt =
        rewrites != null
            && isQuery()
            && !result.columns().isEmpty()
            && rewrites.mayHaveMissedRows(sql, host);
    if (isInDoubt && repeats++ == RewriteWatch.MAX_REPEATS) {
      throw RewriteWatch.overtaken();
    }
    return isInDoubt;
  }

  private void awaitSources(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    String query = statement.sent().replaceFirst("(?i)^\\s*+copy\\b", "");
    SourceTables sources = SourceTables.ofStatement(query, sql, host);
    ViewList views =
        sources.materialized().isEmpty() ? ViewList.none() : ViewList.ifAllowed(sql, host);
    if (copiesRows() ? copiesNothing(sql, host) : onlyDefines() || statement.beginsWith("show")) {
      new LenientWait(sql, host, warnings).awaitUnread(views, sources.inDoubt(), () -> false);
      return;
    }
    try {
      awaitRows(new SourceWait(sql, host, () -> {}), sources, views);
    } catch (SfException e) {
      MaterializedView view =
          sources.materialized().stream().findAny().flatMap(views::find).orElse(null);
      boolean savesView =
          view != null && ADVISED_COPY.matcher(String.join(" ", statement.normalized())).matches();
      if (e.code() != ErrorCode.TABLE_SUSPENDED || !savesView) {
        throw e;
      }
      warnings.accept(
          new Warning(
              WarningCode.CHANGES_PENDING,
              "%s is not current, so its copy lacks the latest changes.".formatted(view.title())));
    }
  }

  private void awaitRows(SourceWait wait, SourceTables sources, ViewList views)
      throws SqlFailure, InterruptedException {
    Set<String> bases = wait.await(views, sources.inDoubt());
    rewrites = Watched.of(sources, bases).rewrites(wait.cancellation());
    if (!isQuery() || repeats > 0) {
      rewrites.awaitAllClaims();
    }
    // After a wait, the listing of the temporary tables is outdated.
    boolean mayHaveClaims = !sources.inDoubt().isEmpty() || rewrites.concerns(sources.temporary());
    while (mayHaveClaims && rewrites.await(wait.sql(), wait.host()) && !bases.isEmpty()) {
      wait.await(sources.materialized());
    }
  }

  /** A change in the gap of a rewrite would miss the rows that it has yet to restore. */
  private void awaitRewrites(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    List<String> tables = statement.loggedIn().stream().map(Names::fold).toList();
    RewriteWatch watch = new RewriteWatch(tables, TimeRanges.all(), Set.of(), () -> {});
    watch.awaitAllClaims();
    watch.await(sql, host);
  }

  private boolean isQuery() {
    return !COMMANDS.contains(statement.outerNames().get(0)) && statement.loggedIn().isEmpty();
  }

  /** The SELECT of a view's definition is stored, and the view follows its sources later. */
  private boolean onlyDefines() {
    return statement.beginsWith("create") || statement.isAlter();
  }

  private boolean copiesNothing(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    if (statement.beginsWith("create", "table", "if", "not", "exists")
        && TableCache.of(sql, host).describe(statement.loggedIn().get(0)).isPresent()) {
      return true;
    }
    String words = String.join(" ", statement.normalized());
    return words.lastIndexOf("select ") == words.indexOf("select ")
        && NO_ROWS.matcher(words).find();
  }

  private void warnOfFailedLookup(String reason) {
    warnings.accept(
        new Warning(
            WarningCode.TABLE_NOT_CHECKED,
            "The statement may miss the latest rows, because its tables could not be checked: "
                + statement.masked(reason)));
  }

  private boolean hasSources() {
    String first = statement.outerNames().get(0);
    return !COMMANDS.contains(first)
        || copiesRows()
        || (!first.equals("explain") && statement.contains("select"));
  }

  private boolean copiesRows() {
    List<String> words = statement.outerNames();
    return switch (words.get(0)) {
      case "insert" -> statement.contains("select");
      case "create" -> !statement.loggedIn().isEmpty(); // CREATE TABLE ... AS
      case "update" -> words.contains("from");
      case "with" ->
          words.contains("insert") || (words.contains("update") && words.contains("from"));
      case "copy" -> words.contains("to");
      default -> false;
    };
  }
}
