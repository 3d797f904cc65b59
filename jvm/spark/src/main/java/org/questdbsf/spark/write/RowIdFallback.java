package org.questdbsf.spark.write;

import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.start.StartCheck;

/**
 * Runs a {@link StartCheck}, and again with the column {@code sf_row_id} if an overwrite may lack
 * only that deduplication key.
 */
final class RowIdFallback {
  private final WriteRequest request;
  private StructType written;

  RowIdFallback(WriteRequest request) {
    this.request = request;
    this.written = request.schema();
  }

  /** The write's schema, with {@code sf_row_id} if a check has added that column. */
  StructType written() {
    return written;
  }

  Checked run(StartCheck check, long number) throws InterruptedException {
    try {
      return runOnce(check, number);
    } catch (SfException e) {
      boolean ofKeys =
          e.code() == ErrorCode.TABLE_MISMATCH
              || e.code() == ErrorCode.CONFIG_INVALID_VALUE; // of dedup_keys
      if (!request.overwrites() || !ofKeys || !lacksIds()) {
        throw e;
      }
    }
    if (NullIds.position(request.schema()) < 0) {
      request.table().readsIn(request.plan()).rejectLossOfIds(request.options().target());
    }
    written = NullIds.withColumn(request.schema());
    StartCheck again = new StartCheck(request.options(), written, false, request.queryId());
    again.forStagedWrite();
    return runOnce(again, number);
  }

  private Checked runOnce(StartCheck check, long number) throws InterruptedException {
    check.replaces(request.replaced());
    check.rowsFrom(request.plan().rows());
    LaneSettings settings = check.run(number, request.plan().stream());
    return new Checked(settings, check.warnings(), check.omittedColumns());
  }

  private boolean lacksIds() {
    FlatSchema flat = new FlatSchema(request.options(), request.schema());
    return !NullIds.withColumn(flat.schema()).equals(flat.schema())
        && request
            .table()
            .firstSeen()
            .filter(found -> NullIds.isAmong(found.dedupKeys()))
            .isPresent();
  }
}
