package org.questdbsf.spark.write.lane;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.admission.KnownTables;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.OwnTimestamps;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.TableValues;
import org.questdbsf.spark.write.plan.TableValues.Fact;
import org.questdbsf.spark.write.plan.TableValues.Objection;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.rowid.NullKafkaKeys;

/**
 * Applies the rules of a write's start to what the driver could not see: the rows, the tables that
 * they name, and a table whose server was unavailable. Tasks do so before they publish rows. A
 * write that breaks no rule costs no request.
 *
 * @param known runs the requests
 * @param isOfTask false on the driver, whose rows the tasks have checked
 */
record LateRules(LaneSettings settings, KnownTables known, boolean isOfTask) {
  private static final int MAX_PASSED = 1 << 16;

  /** The tables that have passed in a stream's run, on any lane of this process. */
  private static final PerContext<Map<Passed, Boolean>> PASSED =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(MAX_PASSED)));

  private record Passed(String query, long run, String table) {}

  /** How often to look for the recorded types of a table that may just have been created. */
  private static final int LOOKS_FOR_RECORD = 5;

  /** Whether a table may break a rule. If not, it has passed. Asks no server. */
  boolean suspects(String name, @Nullable TableState state) {
    boolean isSuspect = !objections(name, state).isEmpty();
    if (!isSuspect) {
      notePassed(name, state);
    }
    return isSuspect;
  }

  private void notePassed(String name, @Nullable TableState state) {
    if (settings.streaming() && state != null && !TableLookups.driverSawTable(settings)) {
      PASSED.in(EngineContext.shared()).put(passed(name), true);
    }
  }

  private Passed passed(String name) {
    return new Passed(settings.queryId(), settings.run(), Names.fold(name));
  }

  /** Throws the first rule that a table breaks. Takes a fresh lookup, and may ask the server. */
  void checkTable(String name, @Nullable TableState state) throws InterruptedException {
    for (Objection objection : objections(name, state)) {
      AtomicBoolean isCleared = new AtomicBoolean();
      if (state.table() != null) { // without an answer, the rejection stands and names a way out
        known.inquire(state, stored -> isCleared.set(objection.clearance().isGiven(stored)));
      }
      if (!isCleared.get()) {
        throw objection.error().get();
      }
    }
    notePassed(name, state);
  }

  private List<Objection> objections(String name, @Nullable TableState state) {
    if (state == null || TableLookups.driverSawTable(settings)) {
      return List.of();
    } else if (state.table() == null) {
      return ofCreation(name).map(error -> Objection.of(() -> error)).stream().toList();
    }
    Set<Fact> facts = EnumSet.noneOf(Fact.class);
    if (!isOfTask || PASSED.in(EngineContext.shared()).get(passed(name)) != null) {
      facts.addAll(List.of(Fact.HAS_PASSED, Fact.IS_RUNNING));
    } else if (settings.guards().resumes()) {
      facts.add(Fact.RESUMES);
    }
    if (!settings.isStaged()) {
      facts.add(Fact.KEEPS_ROWS);
    }
    var values = new TableValues(settings.options(), settings.plan(), state.table());
    List<Objection> all =
        new ArrayList<>(values.objections(facts, settings.config().connectSettings()));
    ofZones(state.table(), state.recorded())
        .ifPresent(error -> all.add(new Objection(() -> error, this::getsRecord)));
    if (!settings.isInStream() && !settings.isStaged()) { // a stream compares the keys of its rows
      values
          .ofErasure("With table_column, or after a start during an outage, a write")
          .ifPresent(all::add);
    }
    return all;
  }

  private Optional<SfException> ofCreation(String name) {
    return settings
        .guards()
        .newTables()
        .objectionTo(name)
        .or(() ->
            new OwnTimestamps(settings.options(), settings.plan(), /* table= */ null).rejection())
        .filter(any -> settings.onMissing().creates());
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

  private Optional<SfException> ofZones(
      TableDescription table, @Nullable Map<String, RecordedType> types) {
    SfOptions options = settings.options();
    if (types == null || settings.isStaged() || !options.on(SfOption.RECORD_TYPES)) {
      return Optional.empty();
    }
    RowPlan plan = settings.plan().fittedTo(table);
    return settings.recorded().missingZone(plan, options, table, types);
  }

  /** A lane records a new table before it sends rows, so only an empty one is worth waiting for. */
  private boolean getsRecord(StoredValues stored) throws InterruptedException {
    for (int look = 0; look < LOOKS_FOR_RECORD; look++) {
      boolean isSettled = !settings.onMissing().creates() || stored.mayHaveRows();
      Map<String, RecordedType> types;
      try {
        types = RecordedTypes.afterCreation(stored.sql(), stored.host(), stored.table());
      } catch (SqlFailure e) {
        return false;
      }
      if (ofZones(stored.table(), types).isEmpty()) {
        return true;
      } else if (isSettled) {
        break;
      }
    }
    return false;
  }
}
