package org.questdbsf.views;

import java.util.Optional;
import java.util.function.Predicate;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.ViewCensus;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/** A host's last list of views, which saves a write to a table without views one request. */
public final class KnownViews {
  private record Listing(ViewCensus census, ViewList views) {}

  private volatile Listing last; // null before the first

  private KnownViews() {}

  /**
   * Lists the views, or returns none if a lookup of the table shows that it has none.
   *
   * @param since how new that lookup must be, in clock nanoseconds
   */
  public static ViewList unlessUnrelated(SqlOverHttp sql, Endpoint host, String table, long since)
      throws SqlFailure, InterruptedException {
    return unless(sql, host, table, since, views -> views.over(table).isEmpty());
  }

  /** Whether a table has a valid live view. Usually only such a table costs a request. */
  public static boolean hasLiveView(SqlOverHttp sql, Endpoint host, String table, long since)
      throws SqlFailure, InterruptedException {
    Predicate<ViewList> hasNone = views -> views.liveOn(table).isEmpty();
    return !hasNone.test(unless(sql, host, table, since, hasNone));
  }

  private static ViewList unless(
      SqlOverHttp sql, Endpoint host, String table, long since, Predicate<ViewList> hasNone)
      throws SqlFailure, InterruptedException {
    KnownViews known = sql.server().host(host).part(KnownViews.class, KnownViews::new);
    Optional<ViewCensus> census = TableCache.of(sql, host).viewCensus(table, since);
    if (census.isPresent() && known.rulesOut(census.get(), hasNone)) {
      return ViewList.none();
    }
    ViewList views = ViewList.of(sql, host);
    // A server counts a view that is being created before it lists it.
    census
        .filter(seen -> seen.count() == views.withDependents(view -> true).size())
        .ifPresent(seen -> known.last = new Listing(seen, views));
    return views;
  }

  private boolean rulesOut(ViewCensus census, Predicate<ViewList> hasNone) {
    Listing listing = last;
    if (listing == null || !listing.census.equals(census)) {
      return census.count() == 0;
    }
    return hasNone.test(listing.views);
  }
}
