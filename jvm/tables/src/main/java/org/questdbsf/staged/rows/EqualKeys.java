package org.questdbsf.staged.rows;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Obstacle;

/**
 * Rejects a staged write whose rows differ but have equal deduplication keys, because the table
 * would keep only one of them. It runs only for keys that are known to repeat, and before {@link
 * KeyWinners} makes such rows identical.
 *
 * @param version the column by which each task has sorted the rows of a key, or null. With it, only
 *     a tie for the highest version is rejected
 * @param keepsIdentical whether identical rows must stay apart too, as those with row IDs do
 */
public record EqualKeys(String version, boolean keepsIdentical) {
  /** A slice that the server rejects is split by so many hex digits of a hash of its keys. */
  private static final int MAX_DIGITS = 2;

  static boolean hasRowIds(TableDescription table) {
    return table.dedupKeys().stream().map(Names::fold).anyMatch(Names.ROW_ID::equals);
  }

  /** Checks the new rows, which are all in these times. */
  void check(KeyCover keys, TimeRanges times) throws SqlFailure, InterruptedException {
    if (version != null && keys.staging().columnType(version).isEmpty()) {
      return; // it has ordered the rows, but is not stored
    }
    long count = keys.db().counts().count(keys.staging(), times);
    for (TimeRanges slice :
        keys.db().counts().slices(keys.staging(), times, count, KeyCover.SLICE_ROWS)) {
      if (keys.mayRepeatIn(slice)) {
        check(keys, slice, /* hashPrefix= */ "");
      }
    }
  }

  private void check(KeyCover keys, TimeRanges slice, String hashPrefix)
      throws SqlFailure, InterruptedException {
    List<List<Object>> found = List.of();
    try {
      found = keys.db().readAfterReplay(firstConflict(keys, slice, hashPrefix));
    } catch (SqlFailure e) {
      if (e.serverMessage() == null || e.isDenied() || hashPrefix.length() == MAX_DIGITS) {
        throw e;
      }
      for (char digit : "0123456789abcdef".toCharArray()) { // as when memory is short
        check(keys, slice, hashPrefix + digit);
      }
    }
    if (!found.isEmpty()) {
      Instant time = TimeRanges.time((Long) found.get(0).get(0), keys.staging());
      throw rejection(keys.table(), "%s new rows at %s".formatted(found.get(0).get(1), time));
    }
  }

  /** For a staging table that has merged so many rows itself, which can no longer be compared. */
  void checkMerged(TableDescription table, long merged) {
    if (merged > 0 && version == null) {
      throw rejection(table, "at least two new rows");
    }
  }

  /** The SQL for the timestamp of a key whose rows conflict, and for their number. */
  private String firstConflict(KeyCover keys, TimeRanges slice, String hashPrefix) {
    TableDescription staging = keys.staging();
    List<String> compared = new ArrayList<>(staging.columns().keySet());
    compared.remove(Numbering.COLUMN);
    String rows =
        "SELECT cast(%s AS long) t, %s k, %s v, %s h, s.%s _staged_number FROM %s"
            .formatted(
                NewRows.columnSql(staging.designated().orElseThrow()),
                Checksums.hash(staging, keys.table().dedupKeys()),
                version == null ? "0" : Checksums.hash(staging, List.of(version)),
                keepsIdentical ? "s." + Numbering.COLUMN : Checksums.hash(staging, compared),
                Numbering.COLUMN,
                keys.rows().stagingFromClause(keys.table(), slice));
    String versions =
        "SELECT t, k, v, count_distinct(h) c, max(_staged_number) sent FROM (%s)%s"
            .formatted(
                rows,
                hashPrefix.isEmpty() ? "" : " WHERE starts_with(k, '%s')".formatted(hashPrefix));
    // The highest version of a key is the one that was sent last.
    String winners =
        ("SELECT t, c FROM (SELECT t, c, sent, max(sent) OVER (PARTITION BY k) latest FROM (%s))"
                + " WHERE sent = latest")
            .formatted(versions);
    return "SELECT t, c FROM (%s) WHERE c > 1 LIMIT 1"
        .formatted(version == null ? versions : winners);
  }

  private SfException rejection(TableDescription table, String rows) {
    String inSql =
        " In SQL, first run SET spark.sql.catalog.NAME.allow=%s, with your catalog's name."
            .formatted(ErrorCode.ROWS_MERGED);
    return Obstacle.of(
            ErrorCode.ROWS_MERGED,
            "%s have the same deduplication keys %s%s, and the table would keep only one of them"
                .formatted(
                    rows,
                    table.dedupKeys(),
                    version == null ? "" : " and the same '%s'".formatted(version)))
        .advising(
            "%s To keep the last row that a task sends, set allow=%s.%s"
                .formatted(advice(table), ErrorCode.ROWS_MERGED, inSql))
        .with(new AdvisedSettings(AdvisedSettings.allow(ErrorCode.ROWS_MERGED).values(), inSql));
  }

  private String advice(TableDescription table) {
    if (version != null) {
      return "Set version_column to a column that orders them, such as a sequence number.";
    }
    if (hasRowIds(table)) {
      return "If they are derived from one stored row, give each its own ID: fill the column"
          + " sf_row_id with uuid().";
    }
    if (KafkaKeys.areAmong(table.dedupKeys())) {
      return "If one Kafka message has several rows, the table needs their position as another"
          + " key. Otherwise "
          + KafkaKeys.RECIPE
          + ".";
    }
    return "If they are versions of one row, set version_column to a column that is highest in"
        + " the row to keep. If they are different events, the table needs another key that"
        + " tells them apart.";
  }
}
