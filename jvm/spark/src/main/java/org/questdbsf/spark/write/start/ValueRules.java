package org.questdbsf.spark.write.start;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.ZeroFills;
import org.slf4j.Logger;

/**
 * Rejects a write that would invent or erase values, because its columns differ from the table's. A
 * write that has exactly the table's columns costs no request.
 *
 * <p>Whether an upsert erases a value depends on its keys, which only its tasks see. So if an
 * omitted column has values, an append is staged, and its commit compares the keys. A stream cannot
 * be staged, so a new one fails at its start.
 *
 * <p>A column that is added while a stream runs must not stop it. Each write in {@code
 * foreachBatch} is checked, so the later ones take the verdict of the first. A restarted stream
 * runs until it has a row with the keys of such a column's value.
 *
 * @param schema the one that the plan was made of
 */
record ValueRules(StoredValues stored, SfOptions options, RowPlan plan, StructType schema) {
  private static final Logger LOG = EscapingLogger.of(ValueRules.class);
  private static final int MAX_WRITERS = 4096;

  /** For each write in a {@code foreachBatch}, what its first check has found. */
  private static final PerContext<Map<Writer, Verdict>> VERDICTS =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_WRITERS)));

  private record Writer(String run, String table, List<String> columns, boolean upserts) {}

  /**
   * Sorts the omitted columns.
   *
   * @param kept those whose values the commits must keep
   * @param checked those that need no warning
   */
  private record Verdict(List<String> kept, List<String> checked) {}

  /** Rejects a new BOOLEAN, BYTE or SHORT column if the table has rows. */
  void checkNewColumns() throws InterruptedException {
    Optional<SfException> rejection = ZeroFills.ofNewColumns(options, plan, table());
    if (rejection.isPresent() && stored.mayHaveRows()) {
      throw rejection.get();
    }
  }

  /**
   * Checks the columns that the rows of a stream lack.
   *
   * @param resumes whether the stream may have run before they were added
   */
  RowGuards checkStream(boolean resumes) throws InterruptedException {
    checkZeros(resumes);
    Answer hasValues = mayErase() && omitted().streamsUpsert() ? hasErasableValues() : Answer.NO;
    RowGuards.Values values = null;
    if (hasValues == Answer.YES) {
      values = guardOfRestart(resumes).orElseThrow(() -> erasure("A stream"));
    }
    List<String> checked = hasValues == Answer.UNKNOWN ? List.of() : withoutZeroFills();
    warnOfOthers(checked);
    return new RowGuards(checked, values, Set.of());
  }

  /** Empty for a new stream, and if the server does not tell where the values are. */
  private Optional<RowGuards.Values> guardOfRestart(boolean resumes) throws InterruptedException {
    try {
      boolean isCurrent = resumes && stored.awaitApplied();
      TimeSpan times = resumes ? omitted().timesOfValues(stored) : TimeSpan.NONE;
      if (times.isEmpty() || times.oldestMicros() == Long.MIN_VALUE) {
        return Optional.empty();
      }
      OmittedColumns omitted = omitted();
      return Optional.of(
          new RowGuards.Values(
              omitted.names(), times, isCurrent, omitted.toString(), omitted.adviceToKeep()));
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for the range of values in table '{}'.", table().name(), e);
      return Optional.empty();
    }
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
    Map<Writer, Verdict> verdicts = VERDICTS.in(EngineContext.shared());
    Verdict verdict = verdicts.get(writer);
    if (verdict == null) {
      checkZeros(batch.number() > 0);
      boolean erases = upserts && mayErase() && omitted().streamsUpsert();
      verdict = new Verdict((erases ? toKeep() : none()).names(), withoutZeroFills());
      verdicts.put(writer, verdict);
    }
    if (upserts) {
      warnOfOthers(verdict.checked());
    }
    return omitted().only(verdict.kept()::contains);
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
    if (rejection.isPresent() && (!resumes || hasValues(missing) == Answer.YES)) {
      throw rejection.get();
    }
  }

  private OmittedColumns toKeep() throws InterruptedException {
    if (options.isSet(SfOption.SF_DIR) || options.isSet(SfOption.LINGER_MILLIS)) {
      Answer hasValues = hasErasableValues();
      if (hasValues == Answer.YES) {
        throw erasure("A write with sf_dir or linger_millis"); // its rows may outlast the job
      } else if (hasValues == Answer.UNKNOWN) {
        warnOfOthers(List.of());
      }
      return none();
    }
    try {
      boolean isCurrent = stored.awaitApplied();
      return !isCurrent || stored.anyRow(omitted().valueConditions()) ? omitted() : none();
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for values in table '{}'.", table().name(), e);
      if (e.isNoSql()) { // a user who may not read the table cannot compare its keys either
        warnOfOthers(List.of());
        return none();
      }
      return omitted();
    }
  }

  private SfException erasure(String subject) {
    return new SfException(
        ErrorCode.COLUMNS_OMITTED,
        ("the rows lack the %s, where values are stored. %s may replace any row that has its"
                + " deduplication keys, which would erase them. %s")
            .formatted(omitted(), subject, omitted().adviceToKeep()));
  }

  private Answer hasErasableValues() throws InterruptedException {
    Answer found = hasValues(omitted());
    return found == Answer.YES && stored.skipsRepeatedKeys() ? Answer.NO : found;
  }

  /** A failed query must not stop a stream, which is made to outlast outages. */
  private Answer hasValues(OmittedColumns columns) throws InterruptedException {
    try {
      boolean isCurrent = stored.awaitApplied();
      if (stored.anyRow(columns.valueConditions())) {
        return Answer.YES;
      }
      return isCurrent ? Answer.NO : Answer.UNKNOWN;
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for values in table '{}'.", table().name(), e);
      return Answer.UNKNOWN;
    }
  }

  /** The omitted columns in which new rows get a null, or a zero that the options allow. */
  private List<String> withoutZeroFills() {
    List<String> zeros = omitted().zeroFilled(SenderSettings.rules(options)).names();
    return omitted().except(zeros).names();
  }

  private void warnOfOthers(List<String> checked) {
    if (!isAllowed()) {
      omitted().except(checked).warn(stored.sql(), stored.host(), SenderSettings.rules(options));
    }
  }
}
