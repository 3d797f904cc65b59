package org.questdbsf.staged.request;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;

/**
 * What a statement asks of a staged write.
 *
 * @param names has the target in the user's spelling
 * @param replaced which old rows go; None for an append
 * @param ifTableExists null unless the write creates its table
 */
public record StagedRequest(StagingTables names, Replaced replaced, IfNameTaken ifTableExists) {
  /** An overwrite, a DELETE or an atomic append. */
  public static StagedRequest replacing(String table, Replaced replaced) {
    return new StagedRequest(StagingTables.fresh(table), replaced, /* ifTableExists= */ null);
  }

  /** A write that creates its table. */
  public static StagedRequest creating(String table, IfNameTaken ifTableExists) {
    return new StagedRequest(StagingTables.fresh(table), new Replaced.All(), ifTableExists);
  }

  public String table() {
    return names.target();
  }

  public boolean isCreation() {
    return ifTableExists != null;
  }

  /** Completes a dynamic overwrite by the partition columns that its table has recorded. */
  public StagedRequest withPartitioning(StagingSql db, TargetTable target)
      throws SqlFailure, InterruptedException {
    return replaced instanceof Replaced.Touched days
        ? new StagedRequest(
            names, days.by(WrittenPartitions.recorded(db, target.table())), ifTableExists)
        : this;
  }

  /** The request as it applies to a table. Without a visible time column, there are no days. */
  public StagedRequest fittedTo(TargetTable target) {
    boolean hasNoDays =
        replaced instanceof Replaced.Touched days
            && days.isByTimeAlone()
            && DynamicMode.isTimeless(target.table());
    Replaced fitted = hasNoDays ? new Replaced.All() : replaced;
    if (replaced instanceof Replaced.Matching rows) {
      fitted = new Replaced.Matching(rows.ranges(), rows.filter().withListsIn(names.values()));
    }
    return new StagedRequest(
        new StagingTables(target.name(), names.staging()), fitted, ifTableExists);
  }

  /** The error of a write that has failed before it had a staging table. */
  public Obstacle withoutStaging(boolean wasAnswered, String why) {
    String change = replaced instanceof Replaced.None ? "append to" : "overwrite";
    return Obstacle.of(
            wasAnswered ? ErrorCode.TABLE_MISMATCH : ErrorCode.CONNECT_FAILED,
            "cannot %s table '%s', because no staging table could be created: %s"
                .formatted(isCreation() ? "create" : change, table(), why))
        .advising(
            "This write needs a server that lets this user create, alter, rename and drop tables;"
                + " or use a plain mode(\"append\") with all columns of the table.");
  }

  /** As the above, for a statement that has failed. */
  public Obstacle withoutStaging(SqlFailure failure) {
    if (failure.denial().isPresent()) {
      return Obstacle.of(
              ErrorCode.SERVER_REJECTED,
              "cannot write to table '%s': %s".formatted(table(), failure.withoutFix()))
          .advising(failure.denial().get().fix() + ".");
    }
    return withoutStaging(failure.httpStatus() != 0, failure.getMessage());
  }
}
