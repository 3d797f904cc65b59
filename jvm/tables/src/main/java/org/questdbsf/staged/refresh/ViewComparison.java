package org.questdbsf.staged.refresh;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.views.MaterializedView;

/**
 * Compares the stored buckets of a materialized view with its query, by the number of rows, the sum
 * of each numeric column, and a checksum of the other columns but arrays and binaries. Each method
 * takes the times in which the buckets begin.
 */
record ViewComparison(
    StagingSql db, MaterializedView view, TableDescription viewTable, TableDescription base) {
  /** The types whose values do not depend on the order in which a server adds numbers. */
  private static final String EXACT_TYPES =
      "SYMBOL|STRING|VARCHAR|CHAR|TIMESTAMP.*|DATE|BOOLEAN|UUID|IPv4|LONG256|GEOHASH.*";

  /** The relative error allowed in a sum, since the order in which a server adds doubles varies. */
  private static final double TOLERANCE = 1e-9;

  /** The count and the sums of both sides. The server may give no row for an empty result. */
  record Sums(List<Object> stored, List<Object> computed) {
    boolean match() {
      return areClose(stored, computed);
    }
  }

  /** Runs the view's own query, which may read the whole base. Empty if the server rejects it. */
  private Optional<Sums> of(TimeRanges starts) throws SqlFailure, InterruptedException {
    return unlessRejected(() -> sums(starts, /* with= */ ""));
  }

  /** Shadows the base by a WITH clause, so that the view's query reads only near some buckets. */
  Sums near(TimeRanges starts, TimeRanges buckets) throws SqlFailure, InterruptedException {
    // The extra day allows for a bucket that daylight saving time has lengthened.
    TimeRanges near = TimeRanges.of(buckets.start(), buckets.end().plus(1, ChronoUnit.DAYS));
    String with =
        statement("WITH %s AS (SELECT * FROM %s WHERE ", base.name(), base.name())
            + near.sql(base)
            + ") ";
    // The client takes a statement that begins with WITH for a change, and does not retry it.
    return db.repeatIfAnswerIsLost(() -> sums(starts, with));
  }

  boolean mayDiffer(TimeRanges starts) throws SqlFailure, InterruptedException {
    return of(starts).filter(Sums::match).isEmpty();
  }

  /** As {@link #mayDiffer}, but spares a small write the view's own query if it can. */
  boolean mayDifferNearby(TimeRanges starts) throws SqlFailure, InterruptedException {
    return unlessRejected(() -> near(starts, starts)).filter(Sums::match).isEmpty()
        && mayDiffer(starts);
  }

  private static Optional<Sums> unlessRejected(SqlOverHttp.Statements<Sums> comparison)
      throws SqlFailure, InterruptedException {
    try {
      return Optional.of(comparison.run());
    } catch (SqlFailure e) {
      if (!e.isStatementError()) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private Sums sums(TimeRanges starts, String with) throws SqlFailure, InterruptedException {
    // The view comes first, so that it never has rows which are newer than the query's.
    List<Object> stored =
        db.readAfterReplay(countAndSumsSql(identifier(viewTable.name()), starts)).get(0);
    List<List<Object>> computed =
        db.readAfterReplay(with + countAndSumsSql("(\n" + view.sql() + "\n)", starts));
    return new Sums(stored, computed.isEmpty() ? List.of() : computed.get(0));
  }

  private String countAndSumsSql(String source, TimeRanges starts) {
    String sums =
        viewTable.columns().entrySet().stream()
            .filter(
                column -> column.getValue().matches("BYTE|SHORT|INT|LONG|FLOAT|DOUBLE|DECIMAL.*"))
            .map(column -> ", sum(cast(s.%s AS double))".formatted(identifier(column.getKey())))
            .collect(Collectors.joining());
    List<String> hashed =
        viewTable.columns().entrySet().stream()
            .filter(column -> column.getValue().matches(EXACT_TYPES))
            .map(Map.Entry::getKey)
            .toList();
    sums += ", sum(cast(concat('0x', %s) AS long256))".formatted(Checksums.hash(viewTable, hashed));
    return "SELECT count()%s FROM %s s WHERE %s".formatted(sums, source, starts.sql(viewTable));
  }

  private static boolean areClose(List<Object> one, List<Object> other) {
    return one.size() == other.size()
        && IntStream.range(0, one.size()).allMatch(i -> isClose(one.get(i), other.get(i)));
  }

  private static boolean isClose(Object one, Object other) {
    if (one instanceof Number a && other instanceof Number b) {
      return Math.abs(a.doubleValue() - b.doubleValue()) <= TOLERANCE * Math.abs(a.doubleValue());
    }
    return Objects.equals(one, other);
  }
}
