package org.questdbsf.staged;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * The rows of a staging table that are to reach the target: each row of a committed task, once.
 *
 * @param attempts the task attempts whose rows count; empty if all rows count
 * @param restamped whether resent rows may have got another time from the server, and so are there
 *     twice
 * @param count the number of rows, before the table's keys merge rows of different tasks
 * @param cuts the times at which the rows are cut into transactions
 */
record NewRows(
    String staging, List<Long> attempts, boolean restamped, long count, List<Instant> cuts) {
  static NewRows none(String staging) {
    return new NewRows(staging, List.of(), false, 0, List.of());
  }

  /** These rows within some times, for a FROM clause. */
  String from(TableDescription table, TimeRanges times) {
    String committed = "";
    if (!attempts.isEmpty()) {
      String list = attempts.stream().map(String::valueOf).collect(Collectors.joining(","));
      committed = " AND %s IN (%s)".formatted(Numbering.ATTEMPT, list);
    }
    String once = "";
    if (restamped) {
      String time = table.designated().orElseThrow();
      once = statement(" LATEST ON %s PARTITION BY %s", time, Numbering.COLUMN);
    }
    return statement("%s s WHERE ", staging) + times.sql(table) + committed + once;
  }

  /** A column of {@link #from}, in SQL. */
  static String value(String column) {
    return "s." + identifier(column);
  }

  /** The times of each transaction. */
  List<TimeRanges> parts(TimeRanges times) {
    return count == 0 ? List.of() : times.cutAt(cuts);
  }

  /**
   * Whether the staging table still has all these rows. True under a TTL, where a count cannot
   * tell.
   */
  boolean areStaged(StagingSql db, TableDescription table) throws SqlFailure, InterruptedException {
    return table.ttl().isPresent() || db.count(from(table, TimeRanges.all())) >= count;
  }
}
