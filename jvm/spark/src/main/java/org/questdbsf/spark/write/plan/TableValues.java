package org.questdbsf.spark.write.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.slf4j.Logger;

/**
 * Applies the {@link ValueRules} to the columns of a write. It runs when a table is first seen,
 * before its first row: on the driver, or else in each lane, as after a start during an outage or
 * with {@code table_column}. A write that has exactly the table's columns costs no request.
 */
public record TableValues(SfOptions options, RowPlan plan, TableDescription table) {
  private static final Logger LOG = EscapingLogger.of(TableValues.class);

  /** A reason to reject the write, unless the table's rows show that it does no harm. */
  public record Objection(Supplier<SfException> error, Clearance clearance) {
    /** One that stands whatever the rows are. */
    public static Objection of(Supplier<SfException> error) {
      return new Objection(error, stored -> false);
    }
  }

  /** Asks the server. A failed query is the answer that is safe for the write. */
  public interface Clearance {
    boolean isGiven(StoredValues stored) throws InterruptedException;
  }

  /** What the rules of a write depend on, beside its columns. */
  public enum Fact {
    /** The table's rows stay, so a new column would be filled in for them. */
    KEEPS_ROWS,
    /** A stream has written before, perhaps when the table had fewer columns. */
    RESUMES,
    /** A running stream may have passed with this table, and a new column must not stop it. */
    HAS_PASSED,
    /** Tasks have already sent rows in this run, so a column that becomes text only warns. */
    IS_RUNNING
  }

  /** The objections to the write's first row, in the order in which they are reported. */
  public List<Objection> objections(Set<Fact> facts, ConnectSettings servers) {
    List<Objection> all = new ArrayList<>();
    new OwnTimestamps(options, plan, table)
        .rejection()
        .ifPresent(error -> all.add(Objection.of(() -> error)));
    List<TextColumn> texts = TextColumns.of(plan, table);
    if (!texts.isEmpty() && !facts.contains(Fact.IS_RUNNING)) {
      all.add(Objection.of(() -> TextColumns.rejection(texts, servers)));
    }
    if (facts.contains(Fact.KEEPS_ROWS)) {
      ofNewColumns().ifPresent(error -> all.add(new Objection(() -> error, this::mayAddColumns)));
    }
    if (!zeroFilled().isEmpty() && !facts.contains(Fact.HAS_PASSED)) {
      all.add(
          new Objection(
              () -> ZeroFills.rejection(zeroFilled()),
              stored ->
                  facts.contains(Fact.RESUMES) && !hasValues(stored, zeroFilled()).orElse(false)));
    }
    return all;
  }

  /**
   * The objection to a write that cannot compare its keys with the stored ones, so that any value
   * in an omitted column counts.
   *
   * @param subject names the write, at the start of a sentence
   */
  public Optional<Objection> ofErasure(String subject) {
    return Optional.of(erasable())
        .filter(columns -> !columns.isEmpty())
        .map(columns ->
            new Objection(
                () -> erasure(columns, subject),
                stored -> !hasErasable(stored, columns).orElse(true)));
  }

  /** COLUMNS_OMITTED for such a write. */
  public static SfException erasure(OmittedColumns columns, String subject) {
    return new SfException(
        ErrorCode.COLUMNS_OMITTED,
        "the rows lack the %s, where values are stored. %s may replace any row that has its deduplication keys, which would erase them. %s"
            .formatted(columns, subject, columns.adviceToKeep()));
  }

  /** A column of bare nulls is not written, but the user has stated its values. */
  public OmittedColumns omitted() {
    return OmittedColumns.of(table, plan.statedColumns());
  }

  /** The omitted columns whose stored values an upsert must keep. */
  public OmittedColumns erasable() {
    return rules().protectsStoredValues() ? omitted() : new OmittedColumns(table, List.of());
  }

  /** The columns in which new rows would get a false or 0 that the options do not allow. */
  public OmittedColumns zeroFilled() {
    return rules()
        .zeroFilled(
            OmittedColumns.of(table, plan.columns().stream().map(ColumnPlan::name).toList()));
  }

  private ValueRules rules() {
    return ZeroFills.rules(options, table);
  }

  private Optional<SfException> ofNewColumns() {
    ValueRules rules = rules();
    return plan.columns().stream()
        .filter(column -> rules.fillsOnAdding(column.name(), column.target().type()))
        .findFirst()
        .map(column -> ZeroFills.ofNewColumn(options, table.name(), column));
  }

  /** The rows of an empty table may by now be those of another task, which has added the column. */
  private boolean mayAddColumns(StoredValues stored) throws InterruptedException {
    if (!stored.mayHaveRows()) {
      return true;
    }
    try {
      TableDescription now =
          TableCache.of(stored.sql(), stored.host()).current(table.name()).table();
      return now == null || new TableValues(options, plan, now).ofNewColumns().isEmpty();
    } catch (SqlFailure e) {
      LOG.debug("Cannot look up table '{}' again.", table.name(), e);
      return false;
    }
  }

  /** As {@link #hasValues}, but false for a table that never replaces a row. */
  public static Optional<Boolean> hasErasable(StoredValues stored, OmittedColumns columns)
      throws InterruptedException {
    Optional<Boolean> found = hasValues(stored, columns);
    return found.orElse(false) && stored.skipsRepeatedKeys() ? Optional.of(false) : found;
  }

  /** Whether a visible row has a value in these columns; empty if the query fails. */
  private static Optional<Boolean> hasValues(StoredValues stored, OmittedColumns columns)
      throws InterruptedException {
    try {
      stored.awaitApplied(); // a live feed may never let it catch up
      return Optional.of(stored.anyRow(columns.valueConditions()));
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for values in table '{}'.", columns.table().name(), e);
      return Optional.empty();
    }
  }
}
