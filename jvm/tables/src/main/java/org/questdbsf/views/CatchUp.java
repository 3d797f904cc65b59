package org.questdbsf.views;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.WalGoal;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.metadata.WalState;
import org.questdbsf.metadata.WalWait;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Wait;
import org.questdbsf.views.Lag.Cause;

/**
 * Waits until tables and views show what the server had acknowledged when the wait began. An
 * instance serves one wait.
 *
 * <p>Each name gets a <i>goal</i>: the transaction of its own WAL that it must apply. A table's
 * goal is the end of its WAL at the first look, so a live feed does not prolong the wait. A view
 * gets its goal later, when its base has reached its own and the view has been refreshed that far.
 * The refreshed rows are then in the view's WAL, whose end becomes the goal. A chain of views
 * repeats this step. If the user may not see a view's base, the goal of that base is what it had
 * applied at the first look.
 *
 * <p>A live view shows how far it has come only at a flush, so the wait lasts until then.
 *
 * <p>Nothing is awaited that cannot arrive by itself; see {@link Cause}.
 */
public final class CatchUp {
  private static final Pattern DEFERRED = Pattern.compile("(?s)^[^(]*\\bDEFERRED\\b");

  /** A late row makes the server flush a live view ahead of time, which gets so long to show. */
  private static final long EARLY_FLUSH_MILLIS = 2_000;

  private final SqlOverHttp sql;
  private final Endpoint host;
  private final Set<String> wanted = new LinkedHashSet<>();

  // All keys are names in lower case.
  private final Map<String, WalGoal> goals = new HashMap<>();
  private final Set<String> reached = new HashSet<>();
  private final Map<String, Lag> lags = new LinkedHashMap<>();
  private final Map<String, Boolean> deferred = new HashMap<>();

  /** How far each awaited name has come, at the last look. A change is progress. */
  private Map<String, List<Long>> pending = Map.of();

  private Wait time; // since the last progress
  private ViewList views;
  private Map<String, Status> logs;

  /**
   * Prepares a wait.
   *
   * @param views a new listing, or {@link ViewList#none} if no name is a view that stores rows
   * @param names those without a WAL are ignored
   */
  public CatchUp(SqlOverHttp sql, Endpoint host, ViewList views, Collection<String> names) {
    this.sql = sql;
    this.host = host;
    this.views = views;
    names.forEach(name -> wanted.add(Names.fold(name)));
  }

  /** Decides when a wait ends although something is still behind. */
  public interface Patience {
    /** Whether to give up, given how far the awaited names have come. */
    boolean isOver(Map<String, List<Long>> positions, Wait sinceProgress);
  }

  /** Waits, and returns what is still behind, each view after its base. */
  public List<Lag> await(Patience patience) throws SqlFailure, InterruptedException {
    if (wanted.isEmpty()) {
      return List.of();
    }
    time = Wait.doubling(sql.context().clock(), 5, 100);
    WalWait wait = WalWait.untilStalled(time);
    wait.poll(
        lookAndConfirm(wait),
        () -> {
          relist();
          return lookAndConfirm(wait);
        },
        behind -> behind.isEmpty() || patience.isOver(behind, time));
    pending.keySet().forEach(name -> add(slow(name)));
    return List.copyOf(lags.values());
  }

  /** Returns what is pending. If that is nothing, a new listing must agree. */
  private Map<String, List<Long>> lookAndConfirm(WalWait wait)
      throws SqlFailure, InterruptedException {
    do {
      look();
      wait.notePosition(pending);
    } while (pending.isEmpty() && relist());
    return pending;
  }

  /** Whether the last listing shows a refresh of an awaited view that has not ended. */
  public boolean isRefreshing() {
    return views.withBases(wanted).stream().anyMatch(MaterializedView::isRefreshing);
  }

  /**
   * Lists the views again, and returns whether one must be awaited from the start. A full refresh
   * empties a view through its WAL, so that goal may have been reached after an outdated listing.
   * And a live view can pass a transaction of its base that later makes it invalid.
   */
  private boolean relist() throws SqlFailure, InterruptedException {
    List<MaterializedView> earlier = views.withBases(wanted);
    views = earlier.isEmpty() ? views : ViewList.of(sql, host);
    boolean isAnyInDoubt = false;
    for (MaterializedView old : earlier) {
      MaterializedView now = views.find(old.name()).orElse(old);
      if (now.appliedTxn() < old.appliedTxn() || (now.isInvalid() && !old.isInvalid())) {
        goals.remove(Names.fold(old.name()));
        reached.remove(Names.fold(old.name()));
        isAnyInDoubt = true;
      }
    }
    return isAnyInDoubt;
  }

  /** The WALs are read after the views, so a view's WAL has the refresh that the listing shows. */
  private void look() throws SqlFailure, InterruptedException {
    Set<String> all = new LinkedHashSet<>(wanted);
    views.withBases(wanted).forEach(view -> all.add(Names.fold(view.base())));
    logs = WalMetadata.statusOfSome(sql, host, all);
    pending = new LinkedHashMap<>();
    for (MaterializedView view : views.withBases(wanted)) {
      if (view.isInvalid() && !hasFailed(Names.fold(view.name()))) {
        lag(view.name(), Cause.INVALID, ViewRestart.warning(sql, host, view).message());
      }
    }
    for (String name : wanted) {
      isSettled(name, new ArrayList<>());
    }
  }

  /**
   * Whether a name needs no further wait. Otherwise it is now among the pending ones.
   *
   * @param path the views that have led here, in case they form a circle
   */
  private boolean isSettled(String name, List<String> path)
      throws SqlFailure, InterruptedException {
    Status log = logs.get(name);
    boolean isGivenUp = hasFailed(name) && !goals.containsKey(name);
    if (log == null || reached.contains(name) || isGivenUp || path.contains(name)) {
      return true;
    }
    path.add(name);
    MaterializedView view = views.find(name).orElse(null);
    boolean isRefreshed = view == null || goals.containsKey(name) || isRefreshed(view, path);
    if (isRefreshed && goal(name).check(log) == WalState.APPLIED) {
      reached.add(name);
      return true;
    }
    if (log.suspended()) {
      goals.remove(name);
      lag(log.table(), Cause.SUSPENDED, view == null ? suspended(log.table()) : suspended(view));
      return true;
    }
    // A view's own WAL moves with a feed, so only a refresh that is due counts as progress.
    boolean awaitsBase = !isRefreshed && pending.containsKey(Names.fold(view.base()));
    long untilFlush = !isRefreshed && view.isLive() ? view.live().millisUntilFlush() : 0;
    boolean isFarOff = untilFlush > ServerTables.TIMEOUT_MILLIS;
    if (isFarOff && !awaitsBase && time.millis() >= EARLY_FLUSH_MILLIS) {
      lag(view.name(), Cause.NOT_FLUSHED, notFlushed(view));
      return true;
    }
    long refreshed = view == null ? 0 : view.appliedTxn();
    long countdown = isFarOff ? 0 : untilFlush; // progress, but only toward a flush that is awaited
    pending.put(name, awaitsBase ? List.of() : List.of(log.applied(), refreshed, countdown));
    return false;
  }

  /** Whether the view's WAL has all that it will get in this wait. */
  private boolean isRefreshed(MaterializedView view, List<String> path)
      throws SqlFailure, InterruptedException {
    String base = Names.fold(view.base());
    if (!view.immediate() || isDeferred(view)) {
      if (views.withBases(List.of(view.name())).stream().anyMatch(this::isBehindBase)) {
        if (logs.get(Names.fold(view.name())).suspended()) {
          lag(view.name(), Cause.SUSPENDED, suspended(view));
        } else {
          lag(view.name(), Cause.NOT_DUE, notDue(view));
        }
      }
      return true;
    }
    if (!isSettled(base, path)) {
      return false;
    }
    Lag ofBase = lags.get(base);
    if (ofBase != null) {
      lag(view.name(), ofBase.cause(), behindWithBase(view));
    }
    if (!logs.containsKey(base)) { // this user may not see it, so only the view's row tells
      goal(base).lowerTo(Math.max(0, view.baseTxn()));
    }
    // A base without any transaction has nothing to show.
    long goal = goals.containsKey(base) ? goals.get(base).transaction() : 0;
    return goal == 0 || view.appliedTxn() >= goal;
  }

  private WalGoal goal(String name) {
    return goals.computeIfAbsent(name, unused -> WalGoal.endOfWal());
  }

  private boolean isBehindBase(MaterializedView view) {
    Status base = logs.get(Names.fold(view.base()));
    return (base == null ? view.baseTxn() : base.logged()) > Math.max(0, view.appliedTxn());
  }

  /** Such a view has no first refresh until its base changes. Only its definition tells. */
  private boolean isDeferred(MaterializedView view) throws SqlFailure, InterruptedException {
    if (view.isLive() || view.appliedTxn() >= 0 || view.lastStart() != null) {
      return false;
    }
    if (!deferred.containsKey(view.name())) {
      deferred.put(view.name(), DEFERRED.matcher(definition(view)).find());
    }
    return deferred.get(view.name());
  }

  /** From its REFRESH clause on; empty if the user may not see it. */
  private String definition(MaterializedView view) throws SqlFailure, InterruptedException {
    try {
      String query = "SHOW CREATE MATERIALIZED VIEW " + identifier(view.name());
      String text = String.valueOf(sql.query(host, query).rows().get(0).get(0));
      return text.substring(Math.max(0, text.indexOf(" REFRESH ")));
    } catch (SqlFailure e) {
      if (e.isPermanent() || e.isDenied()) {
        return "";
      }
      throw e;
    }
  }

  private void lag(String name, Cause cause, String message) {
    add(new Lag(name, cause, message));
  }

  /** Keeps the first cause, except that a lag by design must not hide another. */
  private void add(Lag lag) {
    if (!hasFailed(Names.fold(lag.name()))) {
      lags.put(Names.fold(lag.name()), lag);
    }
  }

  private boolean hasFailed(String name) {
    return lags.containsKey(name) && lags.get(name).cause() != Cause.NOT_DUE;
  }

  private Lag slow(String name) {
    String table = logs.get(name).table();
    MaterializedView view = views.find(name).orElse(null);
    String message;
    if (view == null) {
      message =
          "Table '%s' has not yet applied changes that QuestDB has acknowledged. Check wal_tables()."
              .formatted(table);
    } else if (pending.containsKey(Names.fold(view.base()))) {
      message = behindWithBase(view);
    } else {
      message = notRefreshed(view);
    }
    return new Lag(table, Cause.SLOW, message);
  }

  private static String notFlushed(MaterializedView view) {
    return ("%s is not known to have the latest rows of '%s' until its next flush, in %s seconds."
            + " Try again then, or create the view with a FLUSH EVERY of at most a minute.")
        .formatted(view.title(), view.base(), view.live().millisUntilFlush() / 1000);
  }

  static String notRefreshed(MaterializedView view) {
    if (view.isLive()) {
      return "%s has not yet been refreshed with the latest rows of '%s'. Check live_views()."
          .formatted(view.title(), view.base());
    }
    return ("Materialized view '%s' has not yet been refreshed with the latest rows of '%s'. If"
            + " materialized_views() shows no refresh in progress, start one with REFRESH"
            + " MATERIALIZED VIEW %s INCREMENTAL. If that has no effect, QuestDB has stopped the"
            + " view although it lists it as valid. Restart it as `questdb-sf manual views`"
            + " shows.")
        .formatted(view.name(), view.base(), identifier(view.name()));
  }

  private static String behindWithBase(MaterializedView view) {
    return "%s is behind, because its base '%s' is.".formatted(view.title(), view.base());
  }

  private static String suspended(String table) {
    return suspended("Table '%s'".formatted(table), "TABLE", table);
  }

  static String suspended(MaterializedView view) {
    return suspended(view.title(), view.isLive() ? "LIVE VIEW" : "MATERIALIZED VIEW", view.name());
  }

  private static String suspended(String title, String kind, String name) {
    return ("%s is suspended, so it does not show its latest changes. Fix the cause that"
            + " wal_tables() shows, then run ALTER %s %s RESUME WAL.")
        .formatted(title, kind, identifier(name));
  }

  private static String notDue(MaterializedView view) {
    return ("Materialized view '%s' lacks the latest changes of '%s', because its refresh is"
            + " manual, timed or deferred. To refresh it now, run: REFRESH MATERIALIZED VIEW %s"
            + " INCREMENTAL")
        .formatted(view.name(), view.base(), identifier(view.name()));
  }
}
