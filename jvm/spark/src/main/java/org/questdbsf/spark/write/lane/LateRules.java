package org.questdbsf.spark.write.lane;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.admission.KnownTables;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.OwnTimestamps;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.TextColumns;
import org.questdbsf.spark.write.plan.ZeroFills;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.rowid.NullKafkaKeys;

/**
 * Applies the rules of a write's start to what the driver could not see: the rows, the tables that
 * they name, and a table whose server was unavailable. Tasks do so before they publish rows. A
 * write that breaks no rule costs no request.
 *
 * @param known runs the requests
 */
record LateRules(LaneSettings settings, KnownTables known) {
  /** How often to look for the recorded types of a table that may just have been created. */
  private static final int LOOKS_FOR_RECORD = 5;

  /** Whether a table may break a rule. Asks no server. */
  boolean suspects(@Nullable TableState state) {
    return isUnchecked(state)
        && (ofTimestamps(state).isPresent()
            || (state.table() != null
                && (ofColumns(state.table()).isPresent()
                    || ofZones(state.table(), state.recorded()).isPresent()
                    || ofNewColumns(state.table()).isPresent()
                    || ofOmissions(state.table()).isPresent())));
  }

  /** Throws the first rule that a table breaks. Takes a fresh lookup, and may ask the server. */
  void checkTable(@Nullable TableState state) throws InterruptedException {
    if (!isUnchecked(state)) {
      return;
    }
    reject(ofTimestamps(state));
    if (state.table() != null) {
      reject(ofColumns(state.table()));
      rejectUnlessCleared(state, ofZones(state.table(), state.recorded()), this::getsRecord);
      rejectUnlessCleared(state, ofNewColumns(state.table()), this::mayAddColumns);
      rejectUnlessCleared(state, ofOmissions(state.table()), this::erasesNothing);
    }
  }

  /**
   * Checks rows before they are published.
   *
   * @param keys gives their table's deduplication keys, as far as the lane knows them
   */
  void checkRows(TableBlock block, Supplier<List<String>> keys) {
    if (TableLookups.driverSawTable(settings) || !KafkaKeys.areAmong(keys.get())) {
      return;
    }
    if (settings.guards().keySources().contains(Names.fold(block.table()))) {
      throw RowGuards.copiedKeys(block.table());
    }
    if (NullIds.areRejected(settings)
        && block.columns().stream()
            .filter(column -> KafkaKeys.COLUMNS.contains(Names.fold(column.name())))
            .anyMatch(column -> column.hasNulls(0, block.rows()))) {
      throw NullKafkaKeys.rejection(settings);
    }
  }

  private boolean isUnchecked(@Nullable TableState state) {
    return state != null && !TableLookups.driverSawTable(settings);
  }

  private Optional<SfException> ofTimestamps(TableState state) {
    return new OwnTimestamps(settings.options(), settings.plan(), state.table())
        .rejection()
        .filter(any -> state.table() != null || settings.onMissing().creates());
  }

  /** A task cannot tell whether these have changed under a running stream, which must go on. */
  private Optional<SfException> ofColumns(TableDescription table) {
    if (settings.isInStream()) {
      return Optional.empty();
    }
    List<TextColumn> texts = TextColumns.of(settings.plan(), table);
    return texts.isEmpty()
        ? ZeroFills.rejection(ZeroFills.ofNewRows(settings.options(), settings.plan(), table))
        : Optional.of(TextColumns.rejection(texts, settings.config().connectSettings()));
  }

  private Optional<SfException> ofZones(
      TableDescription table, @Nullable Map<String, RecordedType> types) {
    SfOptions options = settings.options();
    if (types == null || settings.isStaged() || !options.on(SfOption.RECORD_TYPES)) {
      return Optional.empty();
    }
    RowPlan plan = settings.plan().fittedTo(table);
    return settings.recorded().missingZone(plan, options, table, types);
  }

  private Optional<SfException> ofNewColumns(TableDescription table) {
    return !settings.isStaged()
        ? ZeroFills.ofNewColumns(settings.options(), settings.plan(), table)
        : Optional.empty();
  }

  /** Only a staged write could compare its keys with the stored ones, so any value counts. */
  private Optional<SfException> ofOmissions(TableDescription table) {
    if (settings.isInStream()
        || settings.isStaged()
        || settings.options().allowed().lifts(ErrorCode.COLUMNS_OMITTED)) {
      return Optional.empty();
    }
    return Optional.of(omitted(table))
        .filter(columns -> !columns.isEmpty() && columns.streamsUpsert())
        .map(columns ->
            new SfException(
                ErrorCode.COLUMNS_OMITTED,
                ("the rows lack the %s, where values are stored. With table_column, or after"
                        + " a start during an outage, a write cannot tell whether it would"
                        + " replace those rows, and erase their values. %s")
                    .formatted(columns, columns.adviceToKeep())));
  }

  private OmittedColumns omitted(TableDescription table) {
    RowPlan plan = settings.plan();
    return OmittedColumns.of(table, plan.columns().stream().map(ColumnPlan::name).toList())
        .only(column -> !plan.hasOnlyNullsIn(column));
  }

  private boolean erasesNothing(StoredValues stored) throws SqlFailure, InterruptedException {
    stored.awaitApplied(); // a live feed may never let it catch up
    return !stored.anyRow(omitted(stored.table()).valueConditions()) || stored.skipsRepeatedKeys();
  }

  /** A lane records a new table before it sends rows, so only an empty one is worth waiting for. */
  private boolean getsRecord(StoredValues stored) throws SqlFailure, InterruptedException {
    for (int look = 0; look < LOOKS_FOR_RECORD; look++) {
      boolean isSettled = !settings.onMissing().creates() || stored.mayHaveRows();
      var types = RecordedTypes.afterCreation(stored.sql(), stored.host(), stored.table());
      if (ofZones(stored.table(), types).isEmpty()) {
        return true;
      } else if (isSettled) {
        break;
      }
    }
    return false;
  }

  /** The rows of an empty table may by now be those of another task, which has added the column. */
  private boolean mayAddColumns(StoredValues stored) throws SqlFailure, InterruptedException {
    if (!stored.mayHaveRows()) {
      return true;
    }
    TableState now = TableCache.of(stored.sql(), stored.host()).current(stored.table().name());
    return now.table() == null || ofNewColumns(now.table()).isEmpty();
  }

  private interface Clearance {
    boolean isGiven(StoredValues stored) throws SqlFailure, InterruptedException;
  }

  /** Without an answer, the rejection stands. It names a way out. */
  private void rejectUnlessCleared(
      TableState state, Optional<SfException> rejection, Clearance clearance)
      throws InterruptedException {
    if (rejection.isPresent()) {
      AtomicBoolean isCleared = new AtomicBoolean();
      known.inquire(state, stored -> isCleared.set(clearance.isGiven(stored)));
      reject(rejection.filter(any -> !isCleared.get()));
    }
  }

  private static void reject(Optional<SfException> rejection) {
    if (rejection.isPresent()) {
      throw rejection.get();
    }
  }
}
