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
 * The rows of a staging table that count.
 *
 * @param attempts those whose rows count; empty if all do
 * @param restamped whether resent rows may have got another time from the server, and so are there
 *     twice
 * @param count how many there are, before the table's keys merge those of different tasks
 * @param cuts the times at which they are cut into transactions
 */
record NewRows(
    String staging, List<Long> attempts, boolean restamped, long count, List<Instant> cuts) {
  static NewRows none(String staging) {
    return new NewRows(staging, List.of(), false, 0, List.of());
  }

  /** These rows within some times, for a FROM clause. */
  String from(TableDescription table, TimeRanges times) {
    String committed =
        attempts.isEmpty()
            ? ""
            : " AND %s IN (%s)"
                .formatted(
                    Numbering.ATTEMPT,
                    attempts.stream().map(String::valueOf).collect(Collectors.joining(",")));
    String once =
        restamped
            ? statement(
                " LATEST ON %s PARTITION BY %s", table.designated().orElseThrow(), Numbering.COLUMN)
            : "";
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

  /** Whether the staging table still has them all. Under a TTL, a count cannot tell. */
  boolean areStaged(StagingSql db, TableDescription table) throws SqlFailure, InterruptedException {
    return table.ttl().isPresent() || db.count(from(table, TimeRanges.all())) >= count;
  }
}
