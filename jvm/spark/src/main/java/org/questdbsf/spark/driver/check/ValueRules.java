package org.questdbsf.spark.driver.check;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.EnclosingBatch;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.ZeroFills;
import org.slf4j.Logger;

/**
 * Rejects a write that would invent or erase values, because its columns differ from the table's. A
 * write that has exactly the table's columns costs no request.
 *
 * <p>Whether an upsert erases a value depends on its keys, which only its tasks see. So if an
 * omitted column has values, an append is staged, and its commit compares the keys. A stream cannot
 * be staged, and fails at its start.
 *
 * <p>A column that is added while a stream runs must not stop it. Each write in {@code
 * foreachBatch} is checked, so the later ones take the verdict of the first. A restart passes while
 * nothing is stored in such a column.
 *
 * @param schema the one that the plan was made of
 */
record ValueRules(StoredValues stored, SfOptions options, RowPlan plan, StructType schema) {
  private static final Logger LOG = EscapingLogger.of(ValueRules.class);
  private static final int MAX_WRITERS = 4096;

  /** For each write in a {@code foreachBatch}, the columns whose values its commits must keep. */
  private static final PerContext<Map<Writer, List<String>>> VERDICTS =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_WRITERS)));

  private record Writer(String run, String table, List<String> columns, boolean upserts) {}

  /** Rejects a new BOOLEAN, BYTE or SHORT column if the table has rows. */
  void checkNewColumns() throws InterruptedException {
    Optional<ColumnPlan> added =
        plan.columns().stream()
            .filter(column -> table().columnType(column.name()).isEmpty())
            .filter(column -> ZeroFills.areForbidden(options, column.target().type()))
            .findFirst();
    if (added.isPresent() && stored.mayHaveRows()) {
      QwpType type = added.get().target().type();
      String how = options.isSet(SfOption.JSON_COLUMN) ? "declare the field as" : "cast it to";
      throw ZeroFills.rejection(
          table().name(),
          added.get().name(),
          type,
          type == QwpType.BOOLEAN ? how : "change its entry in column_types to",
          "");
    }
  }

  /**
   * Checks the columns that the rows of a stream lack.
   *
   * @param resumes whether the stream may have run before they were added
   */
  void checkStream(boolean resumes) throws InterruptedException {
    checkZeros(resumes);
    if (mayErase() && omitted().streamsUpsert()) {
      rejectIfAnyValue("A stream");
    }
    warn();
  }

  /**
   * Checks the columns that the rows of a batch write lack.
   *
   * @param upserts false for an overwrite, which is meant to remove the old values
   * @param batch null outside {@code foreachBatch}
   * @return the columns whose values a staged commit must keep; if none, it need not be staged
   */
  OmittedColumns checkBatch(boolean upserts, @Nullable EnclosingBatch batch)
      throws InterruptedException {
    if (batch == null) {
      checkZeros(/* resumes= */ false);
      return upserts && mayErase() ? toKeep() : none();
    }
    var writer =
        new Writer(
            batch.streamId() + batch.runId(),
            stored.host() + table().identity(),
            List.of(schema.fieldNames()),
            upserts);
    Map<Writer, List<String>> verdicts = VERDICTS.in(EngineContext.shared());
    List<String> kept = verdicts.get(writer);
    if (kept == null) {
      checkZeros(batch.number() > 0);
      kept = (upserts && mayErase() && omitted().streamsUpsert() ? toKeep() : none()).names();
      verdicts.put(writer, kept);
    }
    if (upserts && !kept.containsAll(omitted().names())) {
      warn();
    }
    return omitted().only(kept::contains);
  }

  private TableDescription table() {
    return stored.table();
  }

  /** A column of bare nulls is not written, but the user has stated its values. */
  private OmittedColumns omitted() {
    return OmittedColumns.of(table(), List.of(schema.fieldNames()));
  }

  private OmittedColumns none() {
    return new OmittedColumns(table(), List.of());
  }

  private boolean isAllowed() {
    return options.allowed().lifts(ErrorCode.COLUMNS_OMITTED);
  }

  private boolean mayErase() {
    return !table().dedupKeys().isEmpty() && !omitted().isEmpty() && !isAllowed();
  }

  /** Rejects rows that lack a BOOLEAN, BYTE or SHORT column. */
  void checkZeros(boolean resumes) throws InterruptedException {
    OmittedColumns missing = ZeroFills.ofNewRows(options, plan, table());
    Optional<SfException> rejection = ZeroFills.rejection(missing);
    if (rejection.isPresent() && (!resumes || isKnownToHaveValues(missing))) {
      throw rejection.get();
    }
  }

  private OmittedColumns toKeep() throws InterruptedException {
    if (options.isSet(SfOption.SF_DIR) || options.isSet(SfOption.LINGER_MILLIS)) {
      rejectIfAnyValue("A write with sf_dir or linger_millis"); // its rows may outlast the job
      warn();
      return none();
    }
    try {
      boolean isCurrent = stored.awaitApplied();
      return !isCurrent || stored.anyRow(omitted().valueConditions()) ? omitted() : none();
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for values in table '{}'.", table().name(), e);
      if (e.isNoSql()) { // a user who may not read the table cannot compare its keys either
        warn();
        return none();
      }
      return omitted();
    }
  }

  private void rejectIfAnyValue(String subject) throws InterruptedException {
    OmittedColumns omitted = omitted();
    if (isKnownToHaveValues(omitted) && !stored.skipsRepeatedKeys()) {
      throw new SfException(
          ErrorCode.COLUMNS_OMITTED,
          ("the rows lack the %s, where values are stored. %s may replace any row that has its"
                  + " deduplication keys, which would erase them. %s")
              .formatted(omitted, subject, omitted.adviceToKeep()));
    }
  }

  /** A failed query must not stop a stream, which is made to outlast outages. */
  private boolean isKnownToHaveValues(OmittedColumns columns) throws InterruptedException {
    try {
      stored.awaitApplied();
      return stored.anyRow(columns.valueConditions());
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for values in table '{}'.", table().name(), e);
      return false;
    }
  }

  private void warn() {
    if (!isAllowed()) {
      omitted().warn(stored.sql(), stored.host(), SenderSettings.rules(options));
    }
  }
}
