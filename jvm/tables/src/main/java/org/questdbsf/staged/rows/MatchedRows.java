package org.questdbsf.staged.rows;

import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.BeforeImage;

/**
 * Notices changes of the stored rows that have the keys of some new rows, and of no others. The new
 * rows' keys must be distinct.
 *
 * @param span includes all new rows
 * @param listed a further condition for the stored rows, which speeds their search; may be empty
 */
public record MatchedRows(KeyCover keys, TimeRanges span, List<TimeRanges> slices, String listed) {
  /** The server quotes this text when it rejects a statement for the {@link #guard}. */
  public static final String CHANGED = "questdb_sf_matched_rows_have_changed";

  /** Keeps 36 bits of each hash, so that their sum does not overflow. */
  private static final String FINGERPRINT = "coalesce(sum(o.h % 68719476736L), 0L)";

  /** Plans the queries. */
  public static MatchedRows of(KeyCover keys, TimeRanges span)
      throws SqlFailure, InterruptedException {
    List<TimeRanges> slices =
        keys.db().counts().slices(keys.staging(), span, keys.rows().count(), KeyCover.SLICE_ROWS);
    String listed = slices.size() == 1 ? ReplacedRows.listedTimes(keys, span) : "";
    return new MatchedRows(keys, span, slices, listed);
  }

  /**
   * Whether another writer has changed or added one of these rows since the image was taken.
   *
   * @param updates how many of them the statement has read
   * @param stored how many of them the table has now
   */
  public boolean differFrom(BeforeImage image, long updates, long stored)
      throws SqlFailure, InterruptedException {
    image.requireNotRevoked();
    long unchanged =
        sum(slice ->
            "SELECT count() FROM (%s INTERSECT SELECT o.h FROM %s)"
                .formatted(image.hashes(slice), join(RowSet.of(slice))));
    // A surplus row is new only if the read would have returned it. Otherwise ON has missed it.
    return unchanged < updates
        || (stored > unchanged
            && sum(slice -> "SELECT count() FROM " + join(image.rows().within(slice))) > unchanged);
  }

  /**
   * Reads the rows, and returns the start of a FROM clause that fails its statement if they have
   * changed by then. It sees only transactions that the server has applied.
   */
  public String guard() throws SqlFailure, InterruptedException {
    keys.db().requireApplied(keys.table().name());
    long now = sum(slice -> "SELECT %s FROM %s".formatted(FINGERPRINT, join(RowSet.of(slice))));
    return "(SELECT 1 FROM (SELECT %s f FROM %s) WHERE %s) m CROSS JOIN "
        .formatted(FINGERPRINT, join(RowSet.of(span)), Sql.failsIf("f != " + now + "L", CHANGED));
  }

  /**
   * These rows as a filter. A server has {@code IN (SELECT ...)} only for symbols, so it joins.
   *
   * @param shown describes the rows in a message, after "where"
   */
  public RowSet asRowSet(String shown) {
    List<String> names = keys.table().dedupKeys();
    StringJoiner selected = new StringJoiner(", ");
    StringJoiner on = new StringJoiner(" AND ");
    for (int i = 0; i < names.size(); i++) {
      selected.add("%s _staged_key%s".formatted(NewRows.columnSql(names.get(i)), i));
      on.add("%s = listed._staged_key%s".formatted(NewRows.columnSql(names.get(i)), i));
    }
    RowFilter.Join join =
        times ->
            " LEFT JOIN (SELECT %s, s.%s _staged_listed FROM %s) listed ON %s"
                .formatted(
                    selected,
                    Numbering.COLUMN,
                    keys.rows().stagingFromClause(keys.table(), times.hull()),
                    on);
    // The CASE keeps the server from moving the test into the subquery.
    String isListed = "CASE WHEN true AND _staged_listed IS NULL THEN 0 ELSE 1 END = 1";
    return RowSet.of(span, new RowFilter(isListed, shown, Set.copyOf(names), List.of(), join));
  }

  private long sum(Slices.Query<String> query) throws SqlFailure, InterruptedException {
    return Slices.sum(
        slices, slice -> (Long) keys.db().readAfterReplay(query.of(slice)).get(0).get(0));
  }

  private String join(RowSet stored) {
    return ReplacedRows.join(
        keys, stored, listed, ", " + Checksums.shortHash(keys.table()) + " h", "");
  }
}
