package org.questdbsf.statement;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.sqltext.StoredQuery;
import org.questdbsf.sqltext.WindowQuery;
import org.questdbsf.staged.refresh.BaseChange;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.refresh.Views.Change;
import org.questdbsf.views.BucketLength;
import org.questdbsf.views.KnownViews;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ShortTtl;
import org.questdbsf.views.ViewList;
import org.questdbsf.views.ViewStops;

/**
 * Rejects a statement in QuestDB's SQL that would leave a materialized or live view wrong. It
 * describes the statement to {@link Views}, which applies the same rule as to an overwrite.
 */
public final class ViewGuard {
  private static final Pattern TTL = Pattern.compile("set\\sttl (\\d{1,9}) ?([hdwmy])[a-z]*");
  private static final Pattern COLUMN_CHANGE =
      Pattern.compile("(drop|rename) column .*|alter column .* type .*");
  private static final Pattern NEW_METADATA =
      Pattern.compile("(add|alter|rename|dedup\\w*|drop\\scolumn|set\\s(ttl|param|format))\\s.*");

  /** The catalog looks a table up just before it alters it, which also counts the views. */
  private static final Duration RECENT_LOOKUP = Duration.ofSeconds(1);

  private static final Pattern TYPE = Pattern.compile(".* type (\\w+(?: \\( [^)]* \\))?).*");
  private static final Map<String, ChronoUnit> UNITS =
      Map.of(
          "h", ChronoUnit.HOURS,
          "d", ChronoUnit.DAYS,
          "w", ChronoUnit.WEEKS,
          "m", ChronoUnit.MONTHS,
          "y", ChronoUnit.YEARS);

  private final StatementText statement;
  private final String clause;
  private final StagingSql db;
  private final Allowed allowed;
  private final Consumer<Warning> warnings;

  private ViewList listed; // null until a check needs it

  ViewGuard(
      StatementText statement,
      SqlOverHttp sql,
      Endpoint host,
      Allowed allowed,
      Consumer<Warning> warnings) {
    this.statement = statement;
    this.clause = String.join(" ", statement.clause());
    this.db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    this.allowed = allowed;
    this.warnings = warnings;
  }

  /** Checks a statement that the caller sends itself, and returns what must follow it. */
  public static Runnable check(
      String statement, ServerTables server, Allowed allowed, Consumer<Warning> warnings) {
    StatementViews views = new StatementViews(new StatementText(statement), warnings);
    return server.run((sql, host) -> {
      views.check(sql, host, allowed);
      return () -> views.after(sql, host, /* waits= */ true);
    });
  }

  /**
   * Returns the refreshes that must follow the statement. Only a statement that can harm a view
   * costs a request.
   *
   * @param names the tables and views that it changes or creates
   * @throws org.questdbsf.error.SfException VIEW_HISTORY_LOST or VIEW_LEFT_STALE
   */
  List<Runnable> check(List<String> names) throws SqlFailure, InterruptedException {
    List<Runnable> refreshes = new ArrayList<>();
    Matcher ttl = TTL.matcher(clause);
    try {
      if (names.isEmpty()) {
        return refreshes;
      }
      for (String name : names) {
        checkLiveViews(name);
      }
      if (statement.beginsWith("create", "materialized", "view")) {
        checkNewView(names.get(0));
      } else if (statement.beginsWith("rename", "table")) {
        checkRename(names.get(0));
      } else if (statement.isAlter() && ttl.matches()) {
        if (!allowed.lifts(ErrorCode.VIEW_HISTORY_LOST)) {
          long count = Long.parseLong(ttl.group(1));
          ShortTtl.checkTtl(views(), names.get(0), count, UNITS.get(ttl.group(2)));
        }
      } else if (changesStoredRows()) {
        for (String table : names) {
          checkChange(table).ifPresent(refreshes::add);
        }
      }
    } catch (SqlFailure e) {
      if (!e.isDenied() && !e.isNoSql()) { // a user who may not see views cannot refresh them
        throw e;
      }
    }
    return refreshes;
  }

  /** Whether a check has found that the statement concerns no view. */
  boolean hasRuledOutViews(List<String> names) {
    return listed != null && !ViewStops.mayConcern(listed, names);
  }

  private ViewList views() throws SqlFailure, InterruptedException {
    listed = listed == null ? ViewList.ifAllowed(db.sql(), db.host()) : listed;
    return listed;
  }

  /** Rejects what stops a live view for good, or what it ignores. A removal has its own rules. */
  private void checkLiveViews(String name) throws SqlFailure, InterruptedException {
    String words = String.join(" ", statement.outerNames());
    boolean altersView = statement.beginsWith("alter", "materialized");
    if (words.matches("(?s)drop (table|materialized view) .*")) {
      leave(name, views().liveOver(name), "it would stop without its base");
    } else if (words.matches("(?s)refresh .* full")) {
      leave(name, views().liveOver(name), "it would stop at a full refresh");
    } else if (statement.beginsWith("create", "live", "view")) {
      checkNewLiveView(name);
    } else if (!statement.isAlter()) {
      if (statement.outerNames().contains("insert") && !views().liveOn(name).isEmpty()) {
        checkLiveHistory(db.require(name), /* expires= */ false, "insert rows by SQL into");
      }
    } else if (clause.matches("rebase .*|set type bypass .*")) {
      leave(name, views().liveOver(name), "it would stop without the table's WAL");
    } else if (clause.startsWith("attach ") || (altersView && clause.startsWith("drop part"))) {
      leave(name, views().liveOn(name), "it ignores changes of whole partitions");
    } else if (COLUMN_CHANGE.matcher(clause).matches()) {
      for (String column : changedColumns()) {
        List<MaterializedView> readers =
            views().liveOn(name).stream()
                .filter(view -> new WindowQuery(view.sql()).mayRead(column))
                .toList();
        leave(name, readers, "it reads column '%s', and would stop".formatted(column));
      }
    }
    if (statement.isAlter() && NEW_METADATA.matcher(clause).matches()) {
      checkDefinition(name);
    }
  }

  private void checkNewLiveView(String name) throws SqlFailure, InterruptedException {
    if (LiveHistory.isGivenUp(allowed) || db.find(name).isPresent()) {
      return;
    }
    for (String base : StoredQuery.of(statement.after("as")).tables()) {
      TableDescription table = db.find(base).orElse(null);
      if (table != null && table.ttl().isPresent() && db.release().mayEraseLiveHistory()) {
        throw LiveHistory.toCome(name)
            .rejection("create a live view beside the TTL of", table.name());
      }
    }
  }

  private void checkDefinition(String name) throws SqlFailure, InterruptedException {
    if (listed == null && (clause.startsWith("add ") || clause.startsWith("dedup"))) {
      long since = db.clock().nanoTime() - RECENT_LOOKUP.toNanos();
      listed = KnownViews.unlessUnrelated(db.sql(), db.host(), Names.fold(name), since);
    }
    if (!views().liveOn(name).isEmpty()) {
      TableDescription table = db.require(name);
      Matcher ttl = TTL.matcher(clause);
      boolean expires = ttl.matches() ? Long.parseLong(ttl.group(1)) > 0 : table.ttl().isPresent();
      checkLiveHistory(table, expires, "alter");
    }
  }

  private void checkLiveHistory(TableDescription table, boolean expires, String change)
      throws SqlFailure, InterruptedException {
    if (!LiveHistory.isGivenUp(allowed) && !views().liveOn(table.name()).isEmpty()) {
      Optional<SfException> objection =
          LiveHistory.objection(db.sql(), db.host(), table, expires, change);
      if (objection.isPresent()) {
        throw objection.get();
      }
    }
  }

  private void leave(String table, List<MaterializedView> views, String why) {
    if (!views.isEmpty() && !allowed.lifts(ErrorCode.VIEW_LEFT_STALE)) {
      throw Views.cannotFollow(table, views.get(0).title(), why);
    }
  }

  private List<String> clauseWords() {
    return statement.clause().stream().map(word -> word.replaceAll("^['\"`]|['\"`]$", "")).toList();
  }

  private List<String> changedColumns() {
    List<String> words = clauseWords();
    return words.subList(2, words.get(0).equals("drop") ? words.size() : 3).stream()
        .filter(word -> !word.matches("[,;]"))
        .toList();
  }

  private void checkNewView(String name) throws SqlFailure, InterruptedException {
    String query = statement.after("as");
    BucketLength length = BucketLength.of(query).orElse(null);
    if (length == null || db.find(name).isPresent()) {
      return;
    }
    if (length.mayBeginAtClockChange(Instant.EPOCH.plus(db.nowMicros(), ChronoUnit.MICROS))
        && !allowed.lifts(ErrorCode.VIEW_LEFT_STALE)) {
      throw Allowed.rejection(
          ErrorCode.VIEW_LEFT_STALE,
          ("materialized view '%s' was not created, because its buckets begin at midnight in %s,"
                  + " where clocks go back at midnight. QuestDB may never finish its refresh at"
                  + " that change, and then refreshes no other view. Use hourly buckets in UTC"
                  + " instead, and sum those to local days in your query.")
              .formatted(name, length.zone()),
          "If your server has fixed this");
    }
    List<String> words = statement.outerNames();
    int named = Collections.indexOfSubList(words, List.of("with", "base"));
    List<String> bases =
        named < 0 ? StoredQuery.of(query).tables() : words.subList(named + 2, words.size());
    if (!bases.isEmpty() && !allowed.lifts(ErrorCode.VIEW_HISTORY_LOST)) {
      ShortTtl.checkView(db.sql(), db.host(), name, bases.get(0), query);
    }
  }

  private void checkRename(String table) throws SqlFailure, InterruptedException {
    List<MaterializedView> valid =
        views().over(table).stream().filter(view -> !view.isInvalid()).toList();
    leave(table, valid, "its query has the old name");
  }

  private boolean changesStoredRows() {
    return statement.isUpdate()
        || statement.beginsWith("truncate")
        || statement.beginsWith("alter", "table")
            && (COLUMN_CHANGE.matcher(clause).matches()
                || clause.matches("(force drop|drop|detach|attach) partition .*"));
  }

  private Optional<Runnable> checkChange(String name) throws SqlFailure, InterruptedException {
    boolean hasViews = !views().over(name).isEmpty() || !views().joining(name).isEmpty();
    TableDescription table = hasViews ? db.find(name).orElse(null) : null;
    BaseChange change = table == null ? null : describe(table);
    if (change == null) {
      return Optional.empty();
    }
    if (statement.isUpdate()) {
      leave(name, views().liveOn(name), "it would stop. Use Spark's UPDATE, which is an upsert");
    }
    if (table.suspended()) {
      if (!allowed.lifts(ErrorCode.VIEW_LEFT_STALE)) {
        throw Views.cannotFollow(table.name(), "Its views", "the table is suspended");
      }
      return Optional.empty();
    }
    // Once the statement has run, a short outage must not leave a view stopped.
    SqlOverHttp patient = db.sql().with(Retry.within(ServerTables.TIMEOUT_MILLIS));
    Views views =
        new Views(new StagingSql(patient, db.host(), db.timeoutMillis()), table.name(), warnings);
    views.allow(allowed);
    List<String> rebuildable = views.check(change);
    return Optional.of(() -> views.refreshAfterChange(rebuildable));
  }

  /** Null if the views need nothing. */
  private BaseChange describe(TableDescription table) throws SqlFailure, InterruptedException {
    if (statement.beginsWith("truncate")) {
      return BaseChange.of(Change.DELETES, RowSet.of(TimeRanges.all()));
    }
    Optional<PartitionChange> removal =
        PartitionChange.of(statement).filter(PartitionChange::removes);
    if (removal.isPresent()) {
      return describe(removal.get(), table);
    }
    // Before QuestDB 10.4, the other statements stop every view.
    Change how = db.release().keepsViewsValid() ? Change.ADDS : Change.REPLACES;
    BaseChange change = BaseChange.of(how, RowSet.of(TimeRanges.none()));
    if (statement.isUpdate()) {
      TimeRanges updated =
          table.suspended() ? TimeRanges.all() : updatedPartitions(new Partitions(db, table));
      if (updated.isEmpty()) {
        return null;
      }
      return how == Change.ADDS ? BaseChange.ofUpsert(updated) : change.rewriting(updated);
    }
    return clause.startsWith("attach") ? change : change.redefining(columnsAfter(table));
  }

  /** Removing only the oldest partitions is retention, which views are meant to outlive. */
  private BaseChange describe(PartitionChange removal, TableDescription table)
      throws SqlFailure, InterruptedException {
    Optional<PartitionChange.Listing> before =
        removal.lookBefore(
            db.sql(), db.host(), TableCache.of(db.sql(), db.host()).entry(table.name()));
    if (before.isEmpty()) {
      checkLiveHistory(table, /* expires= */ true, "remove partitions of");
      return BaseChange.of(Change.DELETES, RowSet.of(TimeRanges.all())).asRetention();
    }
    List<String> all = before.get().withRows();
    List<String> removed = removal.selected(before.get());
    boolean isRetention =
        !removed.isEmpty()
            && removed.size() < all.size()
            && removed.equals(all.subList(0, removed.size()));
    if (isRetention) {
      checkLiveHistory(table, /* expires= */ true, "remove the oldest partitions of");
    }
    boolean staysValid =
        db.release().keepsViewsValid() || removal.action() == PartitionChange.Action.FORCE_DROP;
    if (staysValid && (isRetention || removed.isEmpty())) {
      return null;
    }
    Partitions partitions = new Partitions(db, table);
    TimeRanges times =
        TimeRanges.union(removed.stream().map(partitions::rangeOfPartition).toList());
    BaseChange change = BaseChange.of(Change.DELETES, RowSet.of(times));
    return isRetention ? change.asRetention() : change;
  }

  /** All partitions, unless the UPDATE's condition can be run by itself. */
  private TimeRanges updatedPartitions(Partitions table) throws SqlFailure, InterruptedException {
    if (statement.condition().isPresent() && table.table().designated().isPresent()) {
      String condition = statement.condition().get();
      RowFilter filter = new RowFilter(condition, condition, Set.of());
      try {
        return TimeRanges.union(table.withRows(RowSet.of(TimeRanges.all(), filter)));
      } catch (SqlFailure e) {
        if (!e.isStatementError()) {
          throw e;
        }
      }
    }
    return table.filled();
  }

  /** A query of the table with its future columns. A WAL table changes one at a time. */
  private String columnsAfter(TableDescription table) {
    List<String> words = clauseWords();
    Matcher type = TYPE.matcher(String.join(" ", statement.normalized()));
    List<String> columns = new ArrayList<>();
    for (String name : table.columns().keySet()) {
      String column = identifier(name);
      if (!name.equalsIgnoreCase(words.get(2))) {
        columns.add(column);
      } else if (words.get(0).equals("rename")) {
        columns.add(column + " " + identifier(words.get(words.size() - 1)));
      } else if (words.get(0).equals("alter") && type.matches()) {
        columns.add("cast(%s AS %s) %s".formatted(column, type.group(1), column));
      }
    }
    return "SELECT %s FROM %s".formatted(String.join(", ", columns), identifier(table.name()));
  }
}
