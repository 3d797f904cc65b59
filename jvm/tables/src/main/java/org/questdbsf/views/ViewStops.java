package org.questdbsf.views;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Wait;

/**
 * Names the materialized views that a statement has stopped. Call it once the table has applied the
 * statement. It never fails, because the statement has succeeded.
 */
public record ViewStops(SqlOverHttp sql, Endpoint host, Consumer<Warning> warnings) {
  /**
   * How long a view may take to turn invalid after its base has changed. The server does that in
   * the background, and nothing shows that it has decided against it.
   */
  public static final long INVALIDATION_MILLIS = 2_000;

  /** After a statement that cannot stop a view: names each invalid one, once in this process. */
  public void afterAddition(Collection<String> names) {
    leniently(
        names,
        () -> {
          List<MaterializedView> views = ViewList.ifAllowed(sql, host).withDependents(over(names));
          ViewFaults.invalid(sql, host, views).forEach(this::warnOnce);
        });
  }

  /** Waits for a refresh that a statement has requested. */
  public void afterRefresh(RequestedRefresh refresh) {
    leniently(List.of(refresh.before().name()), () -> refresh.await(sql, host).ifPresent(warnings));
  }

  /**
   * After RESUME WAL FROM TXN. If the table's last transaction was skipped, QuestDB starts no
   * refresh, so the views would count as behind until the table's next change.
   */
  public void afterSkip(Collection<String> names, long lastSkipped) {
    leniently(
        names,
        () -> {
          for (MaterializedView view : ViewList.ifAllowed(sql, host).withDependents(based(names))) {
            boolean isUnnotified = based(names).test(view) && view.baseTxn() == lastSkipped;
            if (isUnnotified && view.immediate() && !view.isInvalid() && !view.isLive()) {
              sql.query(
                  host,
                  "REFRESH MATERIALIZED VIEW %s INCREMENTAL"
                      .formatted(Sql.identifier(view.name())));
            }
          }
        });
  }

  /**
   * After a statement that is meant to end or restart a base, such as DROP TABLE.
   *
   * @param waits whether to wait for refreshes, behind which the server may have queued its verdict
   */
  public void afterChange(Collection<String> names, boolean waits) {
    leniently(names, () -> warnOfChanged(names, waits));
  }

  private void warnOfChanged(Collection<String> names, boolean waits)
      throws SqlFailure, InterruptedException {
    ViewList listed = ViewList.ifAllowed(sql, host);
    Predicate<MaterializedView> isOverThem = over(names);
    if (!mayConcern(listed, names)) {
      return;
    }
    boolean mayWait = waits && awaitViews(listed, names);
    Wait wait = Wait.doubling(sql.context().clock(), 10, 200).atMost(INVALIDATION_MILLIS);
    while (!wait.isOver()
        && !listed.withDependents(based(names)).stream().allMatch(ViewStops::hasVerdict)) {
      wait.pause();
      listed = ViewList.of(sql, host);
    }
    if (mayWait && wait.isOver()) { // the verdict travels through a view's own WAL, which may lag
      awaitViews(listed, names);
      listed = ViewList.of(sql, host);
    }
    Set<String> stopped = new HashSet<>();
    for (MaterializedView view : listed.withDependents(isOverThem.or(mentions(names)))) {
      // A view that only joins the table stays valid until its next refresh fails.
      if (view.isInvalid()
          || stopped.contains(Names.fold(view.base()))
          || (!view.isLive() && ViewRestart.queryError(sql, host, view.sql()).isPresent())) {
        stopped.add(Names.fold(view.name()));
        warnings.accept(ViewRestart.warning(sql, host, view));
      }
    }
  }

  /** A live view turns invalid while its base applies the statement, or not at all. */
  private static boolean hasVerdict(MaterializedView view) {
    return view.isInvalid() || view.isLive();
  }

  /** Whether a statement on these tables can concern any view of a listing. */
  public static boolean mayConcern(ViewList views, Collection<String> names) {
    return !views.withDependents(over(names).or(mentions(names))).isEmpty();
  }

  /** Returns false after a warning that a view is suspended, or too slow to tell. */
  private boolean awaitViews(ViewList listed, Collection<String> names)
      throws SqlFailure, InterruptedException {
    List<String> views =
        listed.withDependents(over(names)).stream().map(MaterializedView::name).toList();
    List<Lag> stuck =
        new LenientWait(sql, host, warnings)
            .awaitSilently(listed, views, () -> false).stream()
                .filter(lag -> lag.cause() == Lag.Cause.SLOW || lag.cause() == Lag.Cause.SUSPENDED)
                .toList();
    stuck.forEach(lag -> warnings.accept(lag.warning()));
    return stuck.isEmpty();
  }

  private void warnOnce(Warning warning) {
    if (sql.context().warnOnce().isFirst(ViewStops.class, List.of(host, warning))) {
      warnings.accept(warning);
    }
  }

  /** Matches the views that have one of the names, or whose base has. */
  private static Predicate<MaterializedView> over(Collection<String> names) {
    Set<String> folded = folded(names);
    return based(names).or(view -> folded.contains(Names.fold(view.name())));
  }

  private static Predicate<MaterializedView> based(Collection<String> names) {
    Set<String> folded = folded(names);
    return view -> folded.contains(Names.fold(view.base()));
  }

  private static Predicate<MaterializedView> mentions(Collection<String> names) {
    String any = folded(names).stream().map(Pattern::quote).collect(Collectors.joining("|"));
    Pattern word = Pattern.compile("(?U)(?<!\\w)(?:" + any + ")(?!\\w)");
    return view -> word.matcher(Names.fold(view.sql())).find();
  }

  private static Set<String> folded(Collection<String> names) {
    return names.stream().map(Names::fold).collect(Collectors.toSet());
  }

  private interface Check {
    void run() throws SqlFailure, InterruptedException;
  }

  private void leniently(Collection<String> names, Check check) {
    try {
      if (!names.isEmpty()) {
        check.run();
      }
    } catch (SqlFailure | SfException | InterruptedException e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      warnings.accept(
          new Warning(
              WarningCode.VIEW_NOT_CHECKED,
              "The statement has succeeded, but its effect on materialized views is unknown (%s). Check materialized_views()."
                  .formatted(e instanceof SqlFailure failure ? failure.describe() : e.toString())));
    }
  }
}
