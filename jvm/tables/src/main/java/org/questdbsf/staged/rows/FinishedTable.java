package org.questdbsf.staged.rows;

import java.util.HashMap;
import java.util.Map;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * What a table must have to take the target's name. A server that crashes can lose the table's
 * newest transactions at any moment, and with them rows or the last changes of its definition.
 *
 * @param definition has the keys and the TTL that the table must end with
 * @param rowCounts by partition if there is a TTL, which may remove some of them later
 */
record FinishedTable(TableDescription definition, Map<TimeRanges, Long> rowCounts) {
  /** Counts the rows of a table whose TTL is still turned off, apart from the expired ones. */
  static FinishedTable count(
      StagingSql db, TableDescription table, TableDescription definition, TimeRanges expired)
      throws SqlFailure, InterruptedException {
    if (definition.ttl().isEmpty()) {
      TimeRanges all = TimeRanges.all();
      return new FinishedTable(definition, Map.of(all, db.counts().count(table, all)));
    }
    Map<TimeRanges, Long> counts = new HashMap<>(new Partitions(db, table).rowCounts());
    counts.keySet().removeIf(expired::overlaps);
    return new FinishedTable(definition, counts);
  }

  long rows() {
    return rowCounts.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Whether the table has its final keys and TTL, and each row that its TTL has not removed. */
  boolean isIntact(StagingSql db, TableDescription now) throws SqlFailure, InterruptedException {
    if (!now.ttl().equals(definition.ttl()) || !now.dedupKeys().equals(definition.dedupKeys())) {
      return false;
    }
    if (now.ttl().isEmpty()) {
      return db.counts().count(now, TimeRanges.all()) >= rows();
    }
    Map<TimeRanges, Long> found = new Partitions(db, now).rowCounts();
    // Asked after the counts, because the TTL removes more as time passes.
    TimeRanges expired = new Partitions(db, now).expired();
    return rowCounts.entrySet().stream()
        .filter(partition -> !expired.overlaps(partition.getKey()))
        .allMatch(partition -> found.getOrDefault(partition.getKey(), 0L) >= partition.getValue());
  }
}
