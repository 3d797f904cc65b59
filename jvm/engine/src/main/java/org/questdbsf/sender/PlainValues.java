package org.questdbsf.sender;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.admission.HeldValues;
import org.questdbsf.admission.HeldValues.Effect;
import org.questdbsf.admission.KnownTables;
import org.questdbsf.admission.RowKeys;
import org.questdbsf.admission.TableSpec.Origin;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.sender.RowValidator.Rows;

/**
 * Applies the {@link ValueRules} to the rows of one table. They protect the columns that the table
 * had at its first use, and those that this sender has written. So a column that someone else adds
 * does not stop a running sender. Producer's thread only.
 */
final class PlainValues {
  /** A column that a row may not leave out. */
  private static final class Guarded {
    final String name;
    final int index; // its place in the block, or -1
    final QwpType needed; // its type if that has no null; null if only stored values are at risk
    long emptyAfter = Long.MAX_VALUE; // it is known to have no values after this time

    Guarded(String name, int index, QwpType needed) {
      this.name = name;
      this.index = index;
      this.needed = needed;
    }
  }

  /** The outcome for some rows. Without an error, they are accepted. */
  record Verdict(SfException error, boolean checked) {
    static final Verdict PASSED = new Verdict(null, true);
    static final Verdict UNCHECKED = new Verdict(null, false);
  }

  /** How long an upsert waits for the delivery of the blocks whose values it could erase. */
  private static final long DELIVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final KnownTables tables;
  private final Delivery delivery;
  private final RecentRows recent;
  private final Set<QwpType> zeros;
  private final Allowed allowed;

  // All names are folded.
  private String identity; // null until the table is seen
  private final Set<String> first = new HashSet<>();
  private final Map<String, QwpType> written = new HashMap<>();
  private final Map<String, TimeSpan> inBlocks = new HashMap<>(); // which SQL may not show yet
  private final Set<String> addedByOthers = new HashSet<>();
  private HeldValues held = new HeldValues();
  private OwnValues own;
  private MessageEncoder encoder; // null until a row's keys are needed
  private boolean hasRows;
  private Layout accepted = new Layout(null);

  // Valid for one block's columns and one description.
  private Layout prepared = new Layout(null);
  private TableState state;
  private ValueRules rules;
  private final List<Guarded> guarded = new ArrayList<>();
  private final List<Integer> suspects = new ArrayList<>(); // new without a null, or not text
  private final List<String> added = new ArrayList<>(); // new columns that have not passed yet
  private boolean lacksGuarded;
  private boolean protects;
  private Integer rowIds; // their place in the block, or -1; null if the table needs none

  PlainValues(
      KnownTables tables,
      Delivery delivery,
      RecentRows recent,
      Set<QwpType> zeros,
      Allowed allowed) {
    this.tables = tables;
    this.delivery = delivery;
    this.recent = recent;
    this.own = new OwnValues(recent);
    this.zeros = zeros;
    this.allowed = allowed;
  }

  /** Asks the server only about an added column, or an omitted one that may have values. */
  @SuppressWarnings("ReferenceEquality") // asked for each row, so it must be cheap
  Verdict check(Rows rows, TableState now) throws InterruptedException {
    if (now != state || !prepared.isOf(rows.block())) {
      prepare(rows.block(), now);
    }
    if (rowIds != null
        && (rowIds < 0 || rows.block().columns().get(rowIds).hasNulls(rows.from(), rows.to()))) {
      return rejected(rules.nullRowId());
    }
    Verdict verdict = added.isEmpty() ? Verdict.PASSED : checkAdded();
    for (int i = 0; verdict.error == null && i < suspects.size(); i++) {
      verdict = worse(verdict, checkGiven(rows, rows.block().columns().get(suspects.get(i))));
    }
    if (lacksGuarded || !guarded.isEmpty() && !rows.fillAllColumns()) {
      long oldest = rows.block().oldestPossibleMicros(rows.from(), rows.to());
      for (int i = 0; verdict.error == null && i < guarded.size(); i++) {
        Guarded column = guarded.get(i);
        if (column.needed != null || oldest <= column.emptyAfter) {
          verdict = worse(verdict, checkOmitted(rows, column));
        }
      }
    }
    String erased = protects && verdict.error == null ? own.erasedBy(rows) : null;
    return erased == null ? verdict : rejected(rules.erased(erased));
  }

  private static Verdict worse(Verdict one, Verdict other) {
    return other.error != null || one.checked ? other : one;
  }

  /** Rejects only these rows, whereas the same rule in the send loop stops the sender. */
  private Verdict checkAdded() throws InterruptedException {
    List<SfException> errors = new ArrayList<>();
    tables.inquire(
        state,
        server ->
            LiveHistory.objectionToColumns(server.sql(), server.host(), server.table(), added)
                .ifPresent(errors::add));
    if (errors.isEmpty()) {
      added.clear();
      return Verdict.PASSED;
    }
    return rejected(errors.get(0));
  }

  private Verdict checkGiven(Rows rows, ColumnBuffer column) throws InterruptedException {
    String name = column.name();
    if (!rules.fillsOnAdding(name, column.type())) {
      for (int row = rows.from(); row < rows.to(); row++) {
        if (!column.hasNulls(row, row + 1) && !column.isNan(row)) {
          return rejected(rules.asText(name, column.type(), column.parameter()).orElseThrow());
        }
      }
      return Verdict.PASSED;
    }
    if (written.containsKey(Names.fold(name))) {
      return Verdict.PASSED;
    }
    TimeSpan stored = hasRows || state.table() == null ? TimeSpan.NONE : ask(name, Long.MIN_VALUE);
    if (stored == null) {
      return Verdict.UNCHECKED;
    }
    return hasRows || !stored.isEmpty()
        ? rejected(rules.added(name, column.type()))
        : Verdict.PASSED;
  }

  private Verdict checkOmitted(Rows rows, Guarded column) throws InterruptedException {
    // A null in a whole block is explicit, and its conversion judges it.
    if (column.index >= 0
        && (rows.origin() != Origin.SPARSE
            || !rows.block().columns().get(column.index).hasNulls(rows.from(), rows.to()))) {
      return Verdict.PASSED;
    } else if (column.needed != null) {
      return rejected(rules.missing(column.name, column.needed));
    }
    String folded = Names.fold(column.name);
    if (rows.nulls().contains(folded)) {
      return Verdict.PASSED;
    }
    TimeSpan times = rows.times();
    TimeSpan unseen = inBlocks.getOrDefault(folded, TimeSpan.NONE);
    boolean meetsOwn = unseen.overlaps(times);
    if (meetsOwn && !showOwnBlocks(folded)) {
      return rejected(rules.erased(column.name));
    }
    TimeSpan stored =
        first.contains(folded) ? held.of(folded, times.oldestMicros()) : TimeSpan.NONE;
    stored = stored != null ? stored : ask(column.name, times.oldestMicros());
    Effect effect =
        stored == null
            ? Effect.UNKNOWN
            : stored.overlaps(times) ? effectOn(column.name, rows) : Effect.NONE;
    if (effect == Effect.UNKNOWN && meetsOwn) {
      inBlocks.put(folded, unseen); // the send loop's lookup may be older than those blocks
      return rejected(rules.erased(column.name));
    } else if (effect != Effect.NONE) {
      return effect == Effect.ERASES ? rejected(rules.erased(column.name)) : Verdict.UNCHECKED;
    }
    long newest = Math.max(times.oldestMicros() - 1, unseen.plus(stored).newestMicros());
    column.emptyAfter = Math.min(column.emptyAfter, newest);
    return Verdict.PASSED;
  }

  /** Lets the next question to the server cover this sender's blocks. False in an outage. */
  private boolean showOwnBlocks(String column) throws InterruptedException {
    if (!delivery.awaitAcked(delivery.publishedFsn(), DELIVERY_NANOS)) {
      return false;
    }
    inBlocks.remove(column);
    first.add(column);
    held.forget(column);
    return true;
  }

  /** Compares the keys of rows that all omit a column with those of its stored values. */
  private Effect effectOn(String column, Rows rows) throws InterruptedException {
    encoder = encoder != null ? encoder : new MessageEncoder(1024);
    StoredFrame frame = rows.asFrame(encoder).orElse(null);
    if (frame == null) {
      return Effect.ERASES;
    }
    RowKeys keys = new RowKeys(state.table(), frame);
    String folded = Names.fold(column);
    Effect effect = Effect.NONE;
    for (int row = 0; effect == Effect.NONE && row < frame.rows(); row++) {
      effect = held.effect(folded, keys, row);
      if (effect == Effect.UNKNOWN) {
        long micros = keys.micros(row);
        tables.inquire(state, server -> held.learnKeys(server, column, micros));
        effect = held.effect(folded, keys, row);
      }
    }
    return effect;
  }

  /** Null if the server does not tell within a moment. */
  private TimeSpan ask(String column, long fromMicros) throws InterruptedException {
    tables.inquire(state, server -> held.learn(server, List.of(column), fromMicros));
    return held.of(Names.fold(column), fromMicros);
  }

  private static Verdict rejected(SfException error) {
    return new Verdict(error, true);
  }

  /** Notes rows that the sender has accepted, checked or not. */
  void accept(Rows rows) {
    hasRows = true;
    if (!accepted.isOf(rows.block())) {
      accepted = new Layout(rows.block());
      for (ColumnBuffer column : rows.block().columns()) {
        if (written.putIfAbsent(Names.fold(column.name()), column.type()) == null) {
          state = null; // there is more to protect
        }
      }
    }
    if (protects && rows.origin() == Origin.SPARSE && prepared.isOf(rows.block())) {
      own.add(rows);
    } else if (protects && rows.origin() != Origin.SPARSE) {
      TimeSpan times = rows.times();
      for (ColumnBuffer column : rows.block().columns()) {
        inBlocks.merge(Names.fold(column.name()), times, TimeSpan::plus);
      }
    }
  }

  /** The folded names of the columns that the rules do not protect. */
  Set<String> addedByOthers() {
    return addedByOthers;
  }

  private void prepare(TableBlock next, TableState now) {
    TableDescription table = now.table();
    follow(table);
    prepared = new Layout(next);
    state = now;
    rules = new ValueRules(next.table(), table, zeros, allowed);
    suspects.clear();
    added.clear();
    Map<String, Integer> places = new HashMap<>();
    for (ColumnBuffer column : next.columns()) {
      if (rules.fillsOnAdding(column.name(), column.type())
          || rules.asText(column.name(), column.type(), column.parameter()).isPresent()) {
        suspects.add(places.size());
      }
      places.put(Names.fold(column.name()), places.size());
      if (table != null
          && table.columnType(column.name()).isEmpty()
          && !written.containsKey(Names.fold(column.name()))
          && !LiveHistory.isGivenUp(allowed)) {
        added.add(column.name());
      }
    }
    rowIds = rules.needsRowIds() ? places.getOrDefault(Names.ROW_ID, -1) : null;
    guarded.clear();
    addedByOthers.clear();
    protects = rules.protectsStoredValues();
    if (protects) {
      own.prepare(next, table);
    }
    for (String name : rules.valueColumns()) {
      String folded = Names.fold(name);
      QwpType needed = rules.needingValue(name);
      if (!first.contains(folded) && !written.containsKey(folded)) {
        addedByOthers.add(folded);
      } else if (needed != null || protects) {
        guarded.add(new Guarded(name, places.getOrDefault(folded, -1), needed));
      }
    }
    written.forEach((name, type) -> {
      if (rules.fillsOnAdding(name, type)) {
        guarded.add(new Guarded(name, places.getOrDefault(name, -1), type));
      }
    });
    lacksGuarded = guarded.stream().anyMatch(column -> column.index < 0);
  }

  /** A table that was dropped or replaced is used for the first time again. */
  private void follow(TableDescription table) {
    String found = table == null ? null : table.identity();
    if (Objects.equals(found, identity)) {
      return;
    }
    if (identity != null) {
      List.of(first, written.keySet(), inBlocks.keySet()).forEach(Set::clear);
      held = new HeldValues();
      own = new OwnValues(recent);
      hasRows = false;
      accepted = new Layout(null);
    }
    identity = found;
    if (table != null) {
      table.columns().keySet().forEach(name -> first.add(Names.fold(name)));
    }
  }
}
