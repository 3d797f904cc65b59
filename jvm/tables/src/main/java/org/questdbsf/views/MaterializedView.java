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
 * The state of a materialized view at one moment, from QuestDB's {@code materialized_views()}.
 *
 * <p>A materialized view stores an aggregate of another table or view, its <i>base</i>, by
 * intervals of time called <i>buckets</i>. Its <i>history</i> is the rows whose source rows are
 * gone, as after a TTL. A <i>full refresh</i>, or rebuild, computes the whole view again, and so
 * erases history. A refresh <i>in place</i> computes only the changed buckets. Times older than a
 * view's REFRESH LIMIT are <i>frozen</i>: the server does not refresh them. A view is
 * <i>invalid</i> when the server has stopped refreshing it.
 *
 * @param base the table or view from which this view is computed
 * @param whyInvalid the server's reason, or null
 * @param appliedTxn the last transaction of the base that the view has seen; negative if none
 * @param baseTxn the last transaction that the base has applied
 * @param lastStart when the last refresh began; null if none has since the server started
 * @param lastFinish when the last refresh ended, or the view became invalid; may be null
 * @param immediate whether the server refreshes the view after each transaction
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
    RefreshLimit limit) {
  static final String LIST =
      "SELECT view_name, base_table_name, view_status = 'invalid', invalidation_reason,"
          + " refresh_base_table_txn, last_refresh_start_timestamp, last_refresh_finish_timestamp,"
          + " refresh_type = 'immediate' AND period_length = 0, view_sql,"
          + " cast(refresh_limit AS long), refresh_limit_unit, cast(now() AS long),"
          + " base_table_txn FROM materialized_views()";

  private static final Pattern OTHER_TABLE =
      Pattern.compile("(?i)\\bJOIN\\b|\\bIN\\s*\\(\\s*SELECT\\b");

  /** A REFRESH LIMIT, of 0 units if there is none, and the server's time at the listing. */
  public record RefreshLimit(long count, String unit, long nowMicros) {}

  /** Parses a row of {@link #LIST}. */
  static MaterializedView of(List<Object> row) {
    return new MaterializedView(
        (String) row.get(0),
        (String) row.get(1),
        (Boolean) row.get(2),
        (String) row.get(3),
        row.get(4) instanceof Long txn ? txn : -1,
        row.get(12) instanceof Long txn ? txn : -1,
        row.get(5),
        row.get(6),
        (Boolean) row.get(7),
        (String) row.get(8),
        new RefreshLimit(
            row.get(9) instanceof Long count ? count : 0,
            (String) row.get(10),
            (Long) row.get(11)));
  }

  /** The server writes both times in one format, which sorts as text. */
  boolean isRefreshing() {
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
   * The time before which the view is frozen; empty without a REFRESH LIMIT.
   *
   * @throws SfException TABLE_MISMATCH if this release does not know the limit's unit
   */
  public Optional<Instant> frozenBefore() {
    if (limit.count <= 0) {
      return Optional.empty();
    }
    ChronoUnit unit = ServerUnits.parse(limit.unit, "the REFRESH LIMIT of view '" + name + "'");
    return Optional.of(listedAt().atOffset(ZoneOffset.UTC).minus(limit.count, unit).toInstant());
  }
}
