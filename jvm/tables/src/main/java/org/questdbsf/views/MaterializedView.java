package org.questdbsf.views;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerUnits;
import org.questdbsf.qwp.Names;
import org.questdbsf.sqltext.StoredQuery;

/**
 * The state of a materialized view or a live view at one moment, from a {@link ViewListing}.
 *
 * <p>A materialized view stores an aggregate of another table or view, its <i>base</i>, by
 * intervals of time called <i>buckets</i>. Its <i>history</i> is the rows whose source rows are
 * gone, as after a TTL. A <i>full refresh</i>, or rebuild, computes the whole view again, and so
 * erases history. A refresh <i>in place</i> computes only the changed buckets. Times older than a
 * view's REFRESH LIMIT are <i>frozen</i>: the server does not refresh them. A view is
 * <i>invalid</i> when the server has stopped refreshing it.
 *
 * <p>A <i>live view</i> stores the results of window functions, one for each row of its base. It
 * has no buckets, no statement refreshes it, and no view that stores rows can be computed from it.
 * The server reports its progress only at a <i>flush</i>, once in each FLUSH EVERY interval.
 *
 * @param base the table or view from which this view is computed
 * @param whyInvalid the server's reason, or null
 * @param appliedTxn the last transaction of the base that the view has seen; negative if none
 * @param baseTxn the last transaction that the base has applied
 * @param lastStart when the last refresh began; null if none has since the server started
 * @param lastFinish when the last refresh ended, or the view became invalid; may be null
 * @param immediate whether the server refreshes the view after each transaction
 * @param live null unless it is a live view
 */
public record MaterializedView(
    String name,
    String base,
    boolean isInvalid,
    String whyInvalid,
    long appliedTxn,
    long baseTxn,
    Object lastStart,
    Object lastFinish,
    boolean immediate,
    String sql,
    RefreshLimit limit,
    Live live) {
  private static final Pattern OTHER_TABLE =
      Pattern.compile("(?i)\\bJOIN\\b|\\bIN\\s*\\(\\s*SELECT\\b");

  /** A REFRESH LIMIT, of 0 units if there is none, and the server's time at the listing. */
  public record RefreshLimit(long count, String unit, long nowMicros) {}

  /**
   * What only a live view has.
   *
   * @param millisUntilFlush 0 if the server may flush it now
   * @param start the first timestamp that it reads of its base; null if it reads all
   */
  public record Live(long millisUntilFlush, Instant start) {}

  public boolean isLive() {
    return live != null;
  }

  /** Its kind and its name, to begin a sentence. */
  public String title() {
    return "%s view '%s'".formatted(isLive() ? "Live" : "Materialized", name);
  }

  /** The server writes both times in one format, which sorts as text. */
  boolean isRefreshing() {
    if (isLive()) {
      return appliedTxn < 0 && !isInvalid; // it is computing the rows from before its creation
    }
    return lastStart != null
        && (lastFinish == null || lastStart.toString().compareTo(lastFinish.toString()) > 0);
  }

  /** Whether its query has a join, or filters by a subquery. */
  public boolean mayJoin() {
    return OTHER_TABLE.matcher(sql).find();
  }

  /** The tables and views that its query reads besides the base, in lower case. */
  public List<String> otherSources() {
    return StoredQuery.of(sql).tables().stream()
        .filter(name -> !name.equalsIgnoreCase(base))
        .toList();
  }

  /** Whether its query reads this table, which is not its base. */
  public boolean joins(String table) {
    return otherSources().contains(Names.fold(table));
  }

  /** The server's time at the listing. */
  Instant listedAt() {
    return Instant.EPOCH.plus(limit.nowMicros, ChronoUnit.MICROS);
  }

  /**
   * The time before which the view may be frozen; empty without a REFRESH LIMIT.
   *
   * @throws SfException TABLE_MISMATCH if this release does not know the limit's unit
   */
  public Optional<Instant> frozenBefore() {
    return frozenBefore(listedAt());
  }

  /** As the other {@code frozenBefore}, for a limit that counts from this time, if it is past. */
  public Optional<Instant> frozenBefore(Instant newest) {
    if (limit.count <= 0) {
      return Optional.empty();
    }
    ChronoUnit unit = ServerUnits.parse(limit.unit, "the REFRESH LIMIT of view '" + name + "'");
    Instant from = newest.isBefore(listedAt()) ? newest : listedAt();
    return Optional.of(from.atOffset(ZoneOffset.UTC).minus(limit.count, unit).toInstant());
  }
}
