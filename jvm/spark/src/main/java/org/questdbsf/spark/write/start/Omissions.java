package org.questdbsf.spark.write.start;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.annotation.Nullable;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.TableValues;
import org.slf4j.Logger;

/**
 * Decides on the driver how an upsert keeps the stored values of the columns that it omits.
 *
 * <p>Whether an upsert erases a value depends on its keys, which only its tasks see. So if an
 * omitted column has values, an append is staged, and its commit compares the keys. A stream cannot
 * be staged, so a new one fails at its start. A running or restarted stream goes on until its tasks
 * find a row with the keys of such a value. So do the later writes of a {@code foreachBatch} whose
 * first write found no value.
 *
 * @param batch null outside {@code foreachBatch}
 * @param upserts false for an overwrite, which is meant to remove the old values
 */
record Omissions(
    StoredValues stored, TableValues values, @Nullable EnclosingBatch batch, boolean upserts) {
  private static final Logger LOG = EscapingLogger.of(Omissions.class);
  private static final int MAX_WRITERS = 4096;

  /** For each write in a {@code foreachBatch}, whether its first check has found values. */
  private static final PerContext<Map<Writer, Boolean>> KEPT =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_WRITERS)));

  private record Writer(String run, String table, List<String> columns, boolean upserts) {}

  /** Whether an earlier micro-batch of this run has passed with the same write. */
  boolean hasPassed() {
    return batch != null && KEPT.in(EngineContext.shared()).containsKey(writer());
  }

  private Writer writer() {
    return new Writer(
        batch.streamId() + batch.runId(),
        stored.host() + table().identity(),
        values.plan().columns().stream().map(ColumnPlan::name).toList(),
        upserts);
  }

  /**
   * Checks a stream, and returns where a restarted one must not write without the server.
   *
   * @param resumes whether the stream may have run before the columns were added
   */
  @Nullable
  RowGuards.Values checkStream(boolean resumes) throws InterruptedException {
    warnOfZeros();
    OmittedColumns erasable = values.erasable();
    // A failed query must not stop a stream, which is made to outlast outages.
    if (erasable.isEmpty() || !TableValues.hasErasable(stored, erasable).orElse(false)) {
      return null;
    }
    Optional<RowGuards.Values> guard = resumes ? guardOfRestart(erasable) : Optional.empty();
    return guard.orElseThrow(() -> TableValues.erasure(erasable, "A stream"));
  }

  /** Empty if the server does not tell where the values are. */
  private Optional<RowGuards.Values> guardOfRestart(OmittedColumns omitted)
      throws InterruptedException {
    try {
      boolean isCurrent = stored.awaitApplied();
      TimeSpan times = omitted.timesOfValues(stored);
      return times.isEmpty() || times.oldestMicros() == Long.MIN_VALUE
          ? Optional.empty()
          : Optional.of(
              new RowGuards.Values(times, isCurrent, omitted.toString(), omitted.adviceToKeep()));
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for the range of values in table '{}'.", table().name(), e);
      return Optional.empty();
    }
  }

  /** Checks a batch write. Returns the columns whose values a staged commit must keep. */
  OmittedColumns checkBatch() throws InterruptedException {
    if (batch == null) { // a backfill may also replace the rows of row IDs or Kafka's keys
      return !upserts || table().dedupKeys().isEmpty() || isAllowed()
          ? none()
          : toKeep(values.omitted());
    }
    Map<Writer, Boolean> known = KEPT.in(EngineContext.shared());
    Boolean isStaged = known.get(writer());
    if (isStaged == null) {
      isStaged = upserts && !toKeep(values.erasable()).isEmpty();
      known.put(writer(), isStaged);
    }
    if (upserts) {
      warnOfZeros();
    }
    return isStaged ? values.erasable() : none();
  }

  private OmittedColumns toKeep(OmittedColumns omitted) throws InterruptedException {
    if (omitted.isEmpty()) {
      return omitted;
    }
    SfOptions options = values.options();
    if (options.isSet(SfOption.SF_DIR) || options.isSet(SfOption.LINGER_MILLIS)) {
      Optional<Boolean> hasValues = TableValues.hasErasable(stored, omitted);
      if (hasValues.orElse(false)) { // its rows may outlast the job
        throw TableValues.erasure(omitted, "A write with sf_dir or linger_millis");
      } else if (hasValues.isEmpty()) {
        warn(omitted, /* mayErase= */ true);
      }
      return none();
    }
    try {
      boolean isCurrent = stored.awaitApplied();
      return !isCurrent || stored.anyRow(omitted.valueConditions()) ? omitted : none();
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for values in table '{}'.", table().name(), e);
      if (e.isNoSql()) { // a user who may not read the table cannot compare its keys either
        warn(omitted, /* mayErase= */ true);
        return none();
      }
      return omitted;
    }
  }

  /** A stream that has written before goes on beside a new column without a null. */
  private void warnOfZeros() {
    if (!isAllowed()) {
      warn(values.omitted(), /* mayErase= */ false);
    }
  }

  private void warn(OmittedColumns columns, boolean mayErase) {
    columns.warn(stored.sql(), stored.host(), SenderSettings.rules(values.options()), mayErase);
  }

  private TableDescription table() {
    return stored.table();
  }

  private OmittedColumns none() {
    return new OmittedColumns(table(), List.of());
  }

  private boolean isAllowed() {
    return values.options().allowed().lifts(ErrorCode.COLUMNS_OMITTED);
  }
}
