package org.questdbsf.sender;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableRules;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.UncheckedRows;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableState;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.sender.PlainValues.Verdict;
import org.questdbsf.target.SlotTargetFile;
import org.slf4j.Logger;

/**
 * Registers a plain sender's tables for checking. A table's spec grows as the rows bring new
 * columns, and is forgotten with the table. One that the user has declared is kept. Producer's
 * thread only.
 */
final class PlainTables {
  private static final Logger LOG = EscapingLogger.of(PlainTables.class);

  /** A table that is evicted counts as used for the first time again. */
  private static final int MOST_REMEMBERED = 1024;

  private static final long BUFFERED = Long.MAX_VALUE;

  private final TableCheck check;
  private final Delivery delivery;
  private final RowValidator validator; // null if the user has asked for rows to be dropped instead
  private final SlotTargetFile targetFile; // null for an in-memory ring
  private final boolean ignoresRecord;
  private final Set<QwpType> zeros;
  private final Allowed allowed;
  private final Map<String, PlainValues> values = new LruMap<>(MOST_REMEMBERED);
  private final RecentRows recent = new RecentRows();
  private final Map<String, Known> tables = new HashMap<>();

  /** The specs of idle tables that are to be created if they get rows again and are missing. */
  private final Map<String, TableSpec> declared = new LinkedHashMap<>();

  private String lastName; // spares most rows the folding of their table's name
  private Known last;
  private boolean unrecorded; // the target file lacks some requirements
  private final Set<Known> withNewNulls = new HashSet<>(); // or with other unchecked rows
  private final Set<Known> withBufferedUnchecked = new HashSet<>();

  /** The columns of all blocks of a table. A column may appear with more than one type. */
  private static final class Known {
    final Set<TableSpec.Column> columns = new LinkedHashSet<>();
    final Set<String> nullInRows = new HashSet<>(); // folded names, as below
    final Set<String> nullInBlocks = new HashSet<>();
    final Set<String> typed = new HashSet<>(); // the columns of its frames and requests
    final DateColumns dates = new DateColumns();
    PlainValues values;
    Set<String> givenByAll; // see UncheckedRows; null if there are none
    long uncheckedUntil; // the last frame that may have such rows, or BUFFERED
    Layout fullUnchecked = new Layout(null); // of the last such row, if it had all its values
    UncheckedRows inherited; // from an earlier process of the slot; or null
    boolean keysUnchecked; // create() has not seen the table
    QwpType designated;
    TableRules rules; // of the table as it was last asked for
    TableSpec recorded; // from create(), or from an earlier process of the slot; or null
    boolean requested; // whether it is from create()
    boolean required; // whether the check has its spec
    boolean ignoresRecord; // whether frames of an earlier process do

    /** Later dates do not decide the types of a spec's columns. */
    void settleTypes(TableSpec spec) {
      spec.columns().forEach(column -> typed.add(Names.fold(column.name())));
      typed.add(TableSpec.DESIGNATED);
    }

    /** Prefer nanoseconds: a column that accepts them also accepts microseconds. */
    void designated(QwpType type) {
      designated = designated == QwpType.TIMESTAMP_NANOS ? designated : type;
    }

    /**
     * The columns that were explicitly set to null. A null in a whole block always counts as
     * explicit, so its column is listed only if single rows also set it.
     */
    Set<String> givenAsNull() {
      Set<String> names = new HashSet<>(nullInRows);
      columns.stream()
          .filter(column -> column.origin() == TableSpec.Origin.SPARSE)
          .map(column -> Names.fold(column.name()))
          .filter(nullInBlocks::contains)
          .forEach(names::add);
      return names;
    }
  }

  /** The tables that an earlier process recorded in the slot are checked if they have frames. */
  PlainTables(TableCheck check, Delivery delivery, RowValidator validator, SenderConfig config) {
    this.ignoresRecord = !config.recordTypes();
    this.zeros = config.zeroForNull();
    this.allowed = config.allowed();
    this.validator = validator;
    this.check = check;
    this.delivery = delivery;
    this.targetFile = delivery.targetFile();
    if (targetFile != null) {
      targetFile.tables().forEach(this::resume);
      targetFile.tables().forEach(this::warnIfRecordStaysIgnored);
    }
  }

  /** A table has one spec, so its new rows share the setting of those that wait in the slot. */
  private void warnIfRecordStaysIgnored(TableSpec spec) {
    if (spec.rules().ignoresRecord() && !ignoresRecord) {
      WarningLog.warn(
          LOG,
          WarningCode.OPTION_IGNORED,
          "The slot has rows for table '{}' that were written with record_types=off, so this"
              + " sender writes that table with record_types=off too. To end that, open it again"
              + " when the slot is empty.",
          spec.table());
    }
  }

  private boolean ignoresRecord(Known known) {
    return ignoresRecord || known.ignoresRecord;
  }

  /**
   * Refuses rows that their table is known to reject; see {@link RowValidator#check}. For accepted
   * rows, records the columns with explicit nulls, which the send loop needs.
   */
  void validate(RowValidator.Rows rows, long firstNumber) throws InterruptedException {
    TableBlock block = rows.block();
    Known known = known(block.table());
    TableState state = null;
    try {
      state =
          validator == null
              ? check.known().seen(block.table(), rows.times().oldestMicros())
              : validator.check(rows, firstNumber, ignoresRecord(known));
    } catch (SfException e) {
      // The validator assumes that the server creates a missing table. Ignore its refusal if the
      // send loop has yet to create the table as requested.
      if (!known.requested || check.facts(block.table()).isPresent()) {
        throw e;
      }
    }
    Verdict verdict = judge(rows, known, state);
    if (verdict.error() != null) { // the table may have been corrected since it was last seen
      state = check.known().recheck(block.table(), rows.times().oldestMicros());
      verdict = state == null ? verdict : judge(rows, known, state);
    }
    if (verdict.error() != null) {
      throw verdict.error();
    }
    known.values.accept(rows);
    if (!verdict.checked()) {
      noteUnchecked(rows, known);
    }
    if (rows.origin() != TableSpec.Origin.SPARSE || !rows.nulls().isEmpty()) {
      noteNulls(rows, known);
    }
    if (rows.cells() != null && block.hasNewColumns()) {
      for (Cell cell : rows.cells()) {
        if (cell.type == QwpType.TIMESTAMP || cell.type == QwpType.TIMESTAMP_NANOS) {
          noteDates(block.table(), cell.name, cell.isDate());
        }
      }
    }
  }

  private Verdict judge(RowValidator.Rows rows, Known known, TableState state)
      throws InterruptedException {
    if (state == null || state.table() == null && known.requested) {
      return Verdict.UNCHECKED;
    }
    if (known.keysUnchecked) {
      SfException error = ValueRules.otherKeys(known.recorded, state.table()).orElse(null);
      if (error != null) {
        return new Verdict(error, true);
      }
      known.keysUnchecked = false;
    }
    return known.values.check(rows, state);
  }

  /** Leaves accepted rows to the checks of the send loop, until they are acknowledged. */
  private void noteUnchecked(RowValidator.Rows rows, Known known) {
    known.uncheckedUntil = BUFFERED;
    withBufferedUnchecked.add(known);
    boolean full = rows.fillAllColumns() && rows.nulls().isEmpty();
    if (full && known.givenByAll != null && known.fullUnchecked.isOf(rows.block())) {
      return;
    }
    known.fullUnchecked = full ? new Layout(rows.block()) : new Layout(null);
    Set<String> given = new HashSet<>(rows.nulls());
    given.addAll(known.values.addedByOthers());
    for (ColumnBuffer column : rows.block().columns()) {
      if (rows.origin() != TableSpec.Origin.SPARSE || !column.hasNulls(rows.from(), rows.to())) {
        given.add(Names.fold(column.name()));
      }
    }
    if (known.givenByAll == null) {
      known.givenByAll = given;
      withNewNulls.add(known);
    } else if (known.givenByAll.retainAll(given)) {
      withNewNulls.add(known);
    }
  }

  /** Notes a column's kind of times, unless earlier frames have had the column. */
  void noteDates(String table, String column, boolean areDates) {
    Known known = known(table);
    if (!ignoresRecord && !known.typed.contains(Names.fold(column))) {
      known.dates.note(column, areDates);
    }
  }

  /**
   * A table's rules; null if the server does not tell, or if the table is yet to be created as it
   * was requested.
   *
   * @param micros the designated time of the row at hand
   * @param anew whether to ask the server even if the table is known
   */
  @SuppressWarnings("ReferenceEquality") // asked for each row, so it must be cheap
  TableRules rules(String table, long micros, boolean anew) throws InterruptedException {
    Known known = known(table);
    TableState state =
        anew ? check.known().recheck(table, micros) : check.known().seen(table, micros);
    if (state == null || state.table() == null && known.requested) {
      return null;
    }
    if (known.rules == null || known.rules.state() != state) {
      known.rules = new TableRules(state);
    }
    return known.rules;
  }

  private void noteNulls(RowValidator.Rows rows, Known known) {
    boolean grown = known.nullInRows.addAll(rows.nulls());
    if (rows.origin() != TableSpec.Origin.SPARSE) {
      for (ColumnBuffer column : rows.block().columns()) {
        if (column.hasNulls(rows.from(), rows.to())) {
          grown |= known.nullInBlocks.add(Names.fold(column.name()));
        }
      }
    }
    if (grown) {
      withNewNulls.add(known);
    }
  }

  /** Whether a block must be {@linkplain #register registered} before it is published. Cheap. */
  boolean isNew(TableBlock block) {
    Known known = known(block.table());
    if (known.givenByAll != null && delivery.ackedFsn() >= known.uncheckedUntil) {
      known.givenByAll = null;
      known.inherited = null;
      withNewNulls.add(known);
    }
    return block.hasNewColumns()
        || unrecorded
        || !known.required
        || (!withNewNulls.isEmpty() && withNewNulls.contains(known));
  }

  /** See {@link Sender#createTable}. */
  boolean create(TableSpec spec, boolean connected) throws InterruptedException {
    Known known = known(spec.table());
    TableSpec request =
        spec.ignoringRecord(ignoresRecord).allowing(allowed).recording(known.dates.types());
    boolean exists = connected && check.checkNow(request);
    if (exists) {
      SfException error =
          ValueRules.otherKeys(spec, check.facts(spec.table()).orElse(null)).orElse(null);
      if (error != null) {
        throw error;
      }
    }
    if (!exists && known.requested) {
      // The first request wins, because it would have created the table had a server been
      // connected.
      if (!spec.dedupKeys().isEmpty() && !keysOf(spec).equals(keysOf(known.recorded))) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            ("Table '%s' was already requested with the deduplication keys %s, but dedup_keys now"
                    + " requests %s. Pass the same keys in both calls.")
                .formatted(spec.table(), known.recorded.dedupKeys(), spec.dedupKeys()));
      }
      return false;
    }
    List<TableSpec.Column> earlier = List.copyOf(known.columns);
    known.columns.clear();
    known.columns.addAll(spec.columns()); // first, because the first type of a name is created
    known.columns.addAll(earlier);
    known.recorded = spec;
    known.keysUnchecked = !exists;
    known.settleTypes(spec);
    require(spec.table(), known, !exists);
    record();
    known.requested = true;
    return exists;
  }

  private static Set<String> keysOf(TableSpec spec) {
    return spec.dedupKeys().stream().map(Names::fold).collect(Collectors.toSet());
  }

  private void resume(TableSpec spec) {
    Known known = known(spec.table());
    known.recorded = spec;
    known.columns.addAll(spec.columns());
    known.settleTypes(spec);
    known.nullInRows.addAll(spec.rules().givenAsNull());
    if (spec.designatedType() != null) {
      known.designated(spec.designatedType());
    }
    known.ignoresRecord = spec.rules().ignoresRecord();
    if (spec.sparkTypes() != null) {
      spec.sparkTypes().forEach((column, type) -> known.dates.note(column, type.isDate()));
    }
    UncheckedRows stored = spec.rules().unchecked();
    if (stored != null) {
      known.givenByAll = new HashSet<>(stored.givenByAll());
      known.uncheckedUntil = delivery.publishedFsn();
      known.inherited = stored;
    }
    TableSpec resumed = spec.with(spec.rules().with(unchecked(known))).allowing(allowed);
    check.require(resumed.ignoringRecord(ignoresRecord));
    known.required = true;
  }

  /** The rows of an earlier process keep what it allowed, and gain what this one allows. */
  private UncheckedRows unchecked(Known known) {
    if (known.givenByAll == null) {
      return null;
    }
    var rows = new UncheckedRows(known.givenByAll, zeros, allowed);
    UncheckedRows earlier = known.inherited;
    return earlier == null ? rows : rows.amendedBy(earlier.zeros(), earlier.allowed());
  }

  private Known known(String table) {
    if (!table.equals(lastName)) {
      last = findOrAdd(table);
      lastName = table;
    }
    return last;
  }

  private Known findOrAdd(String table) {
    Known known = tables.get(Names.fold(table));
    if (known == null) {
      known = new Known();
      known.values =
          values.computeIfAbsent(
              Names.fold(table),
              name -> new PlainValues(check.known(), delivery, recent, zeros, allowed));
      tables.put(Names.fold(table), known);
      check.known().touch(table); // so that it is forgotten even if no row of it is accepted
      TableSpec kept = declared.remove(Names.fold(table));
      if (kept != null) {
        resume(kept);
        known.requested = true;
      }
    }
    return known;
  }

  /** Forgets the idle tables, and returns their lower-case names. No rows may be buffered. */
  Set<String> forgetIdle() {
    withBufferedUnchecked.forEach(known -> known.uncheckedUntil = delivery.publishedFsn());
    withBufferedUnchecked.clear();
    List<String> idle = check.known().forgetIdle();
    for (String name : idle) {
      lastName = null;
      last = null;
      Known known = tables.remove(name);
      withNewNulls.remove(known);
      if (known != null
          && known.recorded != null
          && known.recorded.onMissing() == TableSpec.OnMissingTable.CREATE) {
        TableSpec kept = known.recorded.with(known.recorded.rules().with(null));
        declared.put(name, kept.ignoringRecord(ignoresRecord));
      }
      unrecorded = targetFile != null;
    }
    if (validator != null && !idle.isEmpty()) {
      validator.forget(block -> check.known().get(block.table()) == null);
    }
    return Set.copyOf(idle);
  }

  /** Lets go of a block that its producer has freed. */
  void forget(TableBlock block) {
    if (validator != null) {
      validator.forget(block::equals);
    }
  }

  long invisibleRows() {
    return check.known().invisibleRows();
  }

  /**
   * Registers a block's columns for checking. Call it before publishing a block that is new.
   *
   * @throws SfException DISK_FAILED if the slot cannot record the columns
   */
  void register(TableBlock block, TableSpec.Origin origin) {
    expect(block, origin);
    record();
    block.noteColumns();
  }

  /**
   * Notes the columns of a block that is about to be registered. The target file is written whole,
   * so the blocks of a flush should share one write.
   */
  void expect(TableBlock block, TableSpec.Origin origin) {
    Known known = known(block.table());
    boolean grown = withNewNulls.remove(known);
    for (ColumnBuffer column : block.columns()) {
      grown |= known.columns.add(TableSpec.Column.of(column.name(), column.type(), origin));
      grown |= known.typed.add(Names.fold(column.name()));
    }
    QwpType before = known.designated;
    if (block.designatedType() != null) {
      known.designated(block.designatedType());
      grown |= known.typed.add(TableSpec.DESIGNATED);
    }
    if (grown || before != known.designated || !known.required) {
      require(block.table(), known, false);
    }
  }

  /** With {@code atOnce}, the table is checked even if it gets no rows. */
  private void require(String table, Known known, boolean atOnce) {
    List<TableSpec.Column> columns = List.copyOf(known.columns);
    TableSpec spec =
        known.recorded == null
            ? TableSpec.leftToServer(table, columns, known.designated)
            : known.recorded.with(columns, known.designated);
    spec = spec.with(spec.rules().withNullsIn(known.givenAsNull()).with(unchecked(known)));
    spec =
        spec.ignoringRecord(ignoresRecord(known)).allowing(allowed).recording(known.dates.types());
    if (atOnce) {
      check.request(spec);
    } else {
      check.require(spec);
    }
    known.required = true;
    unrecorded = targetFile != null;
  }

  private void record() {
    if (unrecorded) {
      targetFile.require(
          Stream.concat(check.required().stream(), declared.values().stream()).toList());
      unrecorded = false;
    }
  }
}
