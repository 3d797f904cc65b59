package org.questdbsf.staged.server;

import static org.questdbsf.server.StagingSql.statement;

import java.util.Optional;
import java.util.stream.Collectors;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/** A dropped partition returns in its table's default format. This class makes it Parquet again. */
public record ParquetFormat(StagingSql db, TableDescription table) {
  /**
   * Converts those of these partitions that have rows. Never throws, because the rows are in place.
   *
   * @return a warning if some are not Parquet afterwards
   */
  public Optional<Warning> restore(TimeRanges partitions) {
    TimeRanges left = partitions;
    String why = "the server did not convert them; see its log";
    try {
      left = notParquet(partitions);
      for (TimeRanges piece : left.pieces()) {
        db.runRepeatable(convertSql(piece));
      }
      left = notParquet(left);
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      why = e instanceof SqlFailure failure ? failure.describe() : e.toString();
    }
    if (left.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.PARQUET_NOT_RESTORED,
            ("The partitions %s of table '%s' were Parquet, and may now have the native format,"
                    + " which needs more disk space (%s). To convert them, run: %s")
                .formatted(
                    left,
                    table.name(),
                    why,
                    left.pieces().stream()
                        .map(this::convertSql)
                        .collect(Collectors.joining("; ")))));
  }

  private TimeRanges notParquet(TimeRanges partitions) throws SqlFailure, InterruptedException {
    if (partitions.isEmpty()) {
      return partitions;
    }
    db.requireApplied(table.name());
    Partitions now = new Partitions(db, table);
    return partitions.and(now.filled()).minus(now.parquet());
  }

  /** Unlike a list of names, a condition does not suspend the table if a partition has expired. */
  private String convertSql(TimeRanges partitions) {
    return statement("ALTER TABLE %s CONVERT PARTITION TO PARQUET WHERE ", table.name())
        + partitions.sql(table);
  }
}
