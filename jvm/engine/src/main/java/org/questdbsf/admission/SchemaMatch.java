package org.questdbsf.admission;

import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.questdbsf.admission.TableSpec.Column;
import org.questdbsf.admission.TableSpec.Origin;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.convert.ConvertedFrame.Step;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * Compares the schema of some rows with one description of their table. It tells whether the table
 * can accept the rows, and which columns must be converted. The start of a write, the producer and
 * the send loop all use it, so they apply the same rules. Immutable.
 */
public final class SchemaMatch {
  private static final Logger LOG = EscapingLogger.of(SchemaMatch.class);

  private final TableSpec spec;
  private final TableState state;
  private final TableDescription facts;
  private final Map<String, RecordedCast> casts = new HashMap<>();
  private final List<String> recordFaults = new ArrayList<>();
  private final TableRules table;
  private final DiscardedTimes times;
  private final Set<String> keys = new HashSet<>();
  private final Map<String, List<Column>> declared;
  private final String designated;
  private final UncheckedFrames unchecked; // null if the producer has checked all rows

  /** Compares a table with the rows that a spec describes. */
  public SchemaMatch(TableSpec spec, TableState state) {
    this(spec, state, new HeldValues());
  }

  SchemaMatch(TableSpec spec, TableState state, HeldValues held) {
    this.spec = spec;
    this.state = state;
    this.facts = state.table();
    this.unchecked =
        spec.rules().unchecked() == null ? null : new UncheckedFrames(spec, facts, held);
    this.table = new TableRules(state);
    this.times = new DiscardedTimes(state);
    this.declared =
        spec.columns().stream().collect(Collectors.groupingBy(c -> Names.fold(c.name())));
    this.designated = facts == null ? "" : facts.designated().orElse("");
    if (facts != null) {
      facts.dedupKeys().forEach(key -> keys.add(Names.fold(key)));
      keys.remove(Names.fold(designated));
      keys.removeIf(key -> spec.rules().isGivenAsNull(key) && storesNull(key));
    }
    if (!spec.uncastZones().isEmpty() && state.recorded() != null) {
      state
          .recorded()
          .forEach((name, type) -> {
            addCast(Names.fold(name), type);
            if (isDesignated(name)) {
              addCast(TableSpec.DESIGNATED, type);
            }
          });
    }
  }

  private void addCast(String column, RecordedType type) {
    ZoneId zone = spec.uncastZones().get(column);
    if (zone == null) {
      return;
    }
    if (type.fault() != null) {
      recordFaults.add(type.fault());
    } else if (type.isTime() && !type.equals(spec.sparkTypes().get(column))) {
      casts.put(column, new RecordedCast(type, zone));
    }
  }

  /** A column's rules, with its recorded type only if that limits these rows; or null. */
  private ColumnRules rulesOf(String column) {
    ColumnRules rules = table.column(column);
    if (rules == null || rules.recorded() == null) {
      return rules;
    }
    boolean limits =
        spec.leavesRecordToLoop()
            ? rules.hasLength() || rules.holdsDays()
            : rules.hasLength() && !spec.uncastZones().isEmpty();
    return limits ? rules.under(spec.rules()) : ColumnRules.of(rules.name(), rules.type());
  }

  private boolean isLimited(String column) {
    ColumnRules rules = rulesOf(column);
    return rules != null && rules.recorded() != null;
  }

  /** What distinguishes the table from others that have had its name; null if it is unknown. */
  public String identity() {
    return facts == null ? null : facts.identity();
  }

  /** Whether the frames hold times that are not cast to their recorded types yet. */
  public boolean casts() {
    return !casts.isEmpty();
  }

  /** False only if the table is known to have no keys. */
  public boolean mayHaveKeys() {
    return facts == null || !facts.dedupKeys().isEmpty();
  }

  /** Whether the table has keys. If it cannot be looked up, the spec's keys count. */
  public boolean deduplicates() {
    return facts == null ? spec.expectsKeys() : !facts.dedupKeys().isEmpty();
  }

  /** Whether any slot's designated times may be cast to a recorded type when they are sent. */
  public boolean mayCastTime() {
    ColumnRules time = facts == null ? null : table.column(designated);
    RecordedType type = time == null ? null : time.recorded();
    return type == null ? state.lacksRecord() : type.isDate() || type.isWallClock();
  }

  public ReadOnlyPartitions readOnly() {
    return state.readOnly();
  }

  public DiscardedTimes times() {
    return times;
  }

  /**
   * Whether the column's type can store a null. If not, a null DEDUP key would become zero, and its
   * row would replace the one whose key is zero.
   */
  private boolean storesNull(String column) {
    return target(column).filter(type -> type.hasNull() || type.type() == QwpType.CHAR).isPresent();
  }

  /** Whether this was made from exactly these objects. */
  @SuppressWarnings("ReferenceEquality") // asked for each frame, so it must be cheap
  public boolean isOf(TableSpec otherSpec, TableState otherState) {
    return spec == otherSpec && state == otherState;
  }

  public ConversionRules rules() {
    return spec.rules();
  }

  /** Why the table takes none of the rows that the spec describes; empty if it may take some. */
  public List<String> problems() {
    List<String> problems =
        problems(spec.columns().stream().map(Column::name).toList(), spec.designatedType() != null);
    for (Column column : spec.columns()) {
      String type = table.typeOf(column.name());
      if (type != null && !ColumnType.find(type).filter(column::mayFit).isPresent()) {
        problems.add(
            "column '%s' is %s and the rows carry %s; change one of them (%s, a cast, or ALTER TABLE)"
                .formatted(
                    column.name(),
                    type,
                    column.sqlType(),
                    spec.isPlain() ? "types" : "column_types"));
      }
    }
    return problems;
  }

  /** Why the table takes no row with these columns, whatever their values. */
  private List<String> problems(List<String> names, boolean hasTime) {
    List<String> problems = new ArrayList<>();
    if (facts == null) {
      names.stream()
          .filter(TableCompatibility.DEFAULT_TIMESTAMP::equalsIgnoreCase)
          .forEach(name -> problems.add(TableCompatibility.secondTimestamp(name)));
      return problems;
    }
    problems.addAll(TableCompatibility.unwritable(facts));
    problems.addAll(recordFaults);
    if (!problems.isEmpty()) {
      return problems;
    }
    Set<String> lacking = new TreeSet<>(keys);
    List<String> added = new ArrayList<>();
    for (String name : names) {
      String type = table.typeOf(name);
      lacking.remove(Names.fold(name));
      if (isDesignated(name)) {
        problems.add(
            "column '%s' is its designated timestamp but an ordinary column in the rows; write that column as the designated timestamp"
                .formatted(name));
      } else if (type == null) {
        added.add("'" + name + "'");
      } else if (table.column(name) == null) {
        problems.add(
            "column '%s' is %s, which rows cannot carry; leave it out".formatted(name, type));
      } else if (isLimited(name) && rulesOf(name).recorded().fault() != null) {
        problems.add(rulesOf(name).recorded().fault());
      }
    }
    if (hasTime && isLimited("") && rulesOf("").recorded().fault() != null) {
      problems.add(rulesOf("").recorded().fault());
    }
    // A frame leaves out a column of some types if all its values are null.
    lacking.removeIf(
        key -> declared.getOrDefault(key, List.of()).stream().anyMatch(this::isOmittedIfNull));
    problems.addAll(MissingKeys.describe(lacking, spec, facts));
    if (!hasTime && needsTime()) {
      problems.add(MissingKeys.ofTimestamp(spec, facts));
    }
    if (!added.isEmpty() && spec.rules().refusesNewColumns()) {
      problems.add(
          "it has no column %s, and new_columns=error; correct the name, or ALTER TABLE … ADD COLUMN"
              .formatted(String.join(", ", added)));
    }
    return problems;
  }

  private boolean isOmittedIfNull(Column column) {
    ValueKind kind = ValueKind.of(column.type());
    return !spec.isPlain() && (kind == ValueKind.DECIMAL || kind == ValueKind.GEOHASH);
  }

  /**
   * Whether every frame with these column names and types fits as it is, if it {@link
   * DiscardedTimes#takesTimes}.
   */
  public boolean takesAnyLike(StoredFrame frame) {
    return casts.isEmpty()
        && unchecked == null
        && !watchesIds()
        && problems(frame).isEmpty()
        && frame.columns().stream().allMatch(this::takesAnyLike);
  }

  private boolean takesAnyLike(StoredColumn column) {
    Origin origin = origin(column);
    if (isLimited(column.name())) {
      return false;
    }
    if (column.name().isEmpty()) {
      boolean mayBeNull = spec.isPlain();
      return holds("", ColumnType.of(column.type())) && !(mayBeNull && needsValue("", origin));
    }
    if (isUnchecked(column.type(), origin)
        || needsValue(column.name(), origin)
        || isDesignated(column.name())) {
      return false;
    }
    List<Column> like = like(column);
    return target(column.name()).isEmpty()
        || !like.isEmpty()
            && like.stream().allMatch(c -> c.values().filter(v -> holds(c.name(), v)).isPresent());
  }

  /** Whether the rows are dead letters, which must not be retired unless the table keeps them. */
  public boolean isReplay() {
    return spec.isReplay();
  }

  /** The types that a frame gives the columns that the table lacks, by folded name. */
  public Map<String, ColumnType> newColumns(StoredFrame frame) {
    Map<String, ColumnType> added = new HashMap<>();
    for (StoredColumn column : frame.columns()) {
      if (table.nameOf(column.name()) == null) {
        added.put(Names.fold(column.name()), target(column.name()).orElse(typeOf(column)));
      }
    }
    return added;
  }

  /** Converts a frame of the spec's producer; empty if it fits as it is. */
  public Optional<ConvertedFrame> convert(StoredFrame frame) {
    return convert(frame, RetentionFloor.NONE);
  }

  /** As {@link #convert(StoredFrame)}, and refuses the rows before a time. */
  public Optional<ConvertedFrame> convert(StoredFrame frame, long keptFrom) {
    return convert(frame, this::origin, keptFrom);
  }

  /** As {@link #convert(StoredFrame)}, for rows that are not published yet. */
  public Optional<ConvertedFrame> convert(
      StoredFrame frame, Function<StoredColumn, Origin> origins) {
    return convert(frame, origins, RetentionFloor.NONE);
  }

  private Optional<ConvertedFrame> convert(
      StoredFrame frame, Function<StoredColumn, Origin> origins, long keptFrom) {
    List<String> problems = problems(frame);
    if (!problems.isEmpty()) {
      SfException error = new SfException(ErrorCode.TABLE_MISMATCH, String.join("; ", problems));
      return Optional.of(
          ConvertedFrame.refusing(
              frame, frame.columns().stream().map(c -> Step.casting(cast(c))).toList(), error));
    }
    List<Step> steps =
        frame.columns().stream()
            .map(c -> step(c, origins.apply(c), frame.rows(), keptFrom))
            .toList();
    if (watchesIds()) {
      warnOfNullIds(frame, origins);
    }
    boolean asItIs =
        steps.stream()
            .allMatch(step ->
                step.converter() == null && step.nullFault() == null && step.timeCheck() == null);
    IntFunction<ConvertedFrame.Fault> faults = unchecked == null ? null : unchecked.faults(frame);
    return asItIs && faults == null
        ? Optional.empty()
        : Optional.of(ConvertedFrame.of(frame, steps, faults == null ? row -> null : faults));
  }

  /** All other writers reject null ids before they store a row. */
  private boolean watchesIds() {
    return spec.isReplay()
        && facts != null
        && facts.dedupKeys().stream().anyMatch(TableSpec.ROW_ID::equalsIgnoreCase);
  }

  private void warnOfNullIds(StoredFrame frame, Function<StoredColumn, Origin> origins) {
    boolean sendsNull =
        frame.columns().stream()
            .filter(column -> column.name().equalsIgnoreCase(TableSpec.ROW_ID))
            .allMatch(ids -> ids.hasNulls() && !needsValue(ids.name(), origins.apply(ids)));
    if (sendsNull && EngineContext.shared().warnOnce().isFirst(SchemaMatch.class, spec.table())) {
      WarningLog.warn(
          LOG,
          WarningCode.NULL_ROW_ID,
          "Rows for table '{}' have a null sf_row_id, which is a key. Such rows replace each other,"
              + " and older rows without an ID, if their timestamps are equal. Give each row a UUID"
              + " of its own.",
          StandIns.shown(spec.table()));
    }
  }

  /**
   * The columns of a block whose values must be checked, by their folded names; see also {@link
   * #needingValues}. Empty if the table may refuse the block whatever its values are.
   */
  public Optional<Map<String, ValueCheck>> checksOf(TableBlock block) {
    QwpType time = block.designatedType();
    List<String> names = block.columns().stream().map(ColumnBuffer::name).toList();
    if (casts() || !problems(names, time != null).isEmpty()) {
      return Optional.empty();
    }
    Map<String, QwpType> types = new HashMap<>();
    block.columns().forEach(column -> types.put(column.name(), column.type()));
    types.put("", time);
    Map<String, ValueCheck> checks = new HashMap<>();
    types.forEach((name, type) -> {
      if (type != null && target(name).isPresent() && !takesAll(name, type)) {
        ColumnRules rules = rulesOrPlain(name, target(name).get());
        checks.put(Names.fold(name), new ValueCheck(type, rules, converter(rules, name)));
      }
    });
    return Optional.of(checks);
  }

  private boolean takesAll(String column, QwpType type) {
    return !isLimited(column)
        && Column.of(column, type, Origin.CHECKED)
            .values()
            .filter(v -> holds(column, v))
            .isPresent();
  }

  private ColumnRules rulesOrPlain(String column, ColumnType type) {
    return Optional.ofNullable(rulesOf(column)).orElseGet(() -> ColumnRules.of(column, type));
  }

  /** The columns of a block in which a null refuses its row. */
  public List<ColumnBuffer> needingValues(TableBlock block, Origin origin) {
    QwpType time = block.designatedType();
    return Stream.concat(block.columns().stream(), Stream.ofNullable(time).map(block::designated))
        .filter(column -> needsValue(column.name(), origin))
        .toList();
  }

  private List<String> problems(StoredFrame frame) {
    List<String> names =
        frame.columns().stream().map(StoredColumn::name).filter(name -> !name.isEmpty()).toList();
    if (names.size() < frame.columns().size()) {
      return problems(names, true);
    }
    // A frame without a designated timestamp may carry it as an ordinary column of the same name.
    List<String> others = names.stream().filter(name -> !isDesignated(name)).toList();
    return problems(others, others.size() < names.size());
  }

  private boolean isDesignated(String column) {
    return !column.isEmpty() && Names.fold(column).equals(Names.fold(designated));
  }

  private UnaryOperator<Instant> cast(StoredColumn column) {
    RecordedCast cast = casts.get(Names.fold(column.name()));
    ValueKind kind = ValueKind.of(column.type());
    if (cast == null || (kind != ValueKind.TIME && kind != ValueKind.TEXT)) {
      return null;
    }
    if (!column.name().isEmpty()) {
      return cast::ofInstant;
    }
    return time -> {
      cast.changeOfInstant(time).ifPresent(AmbiguousTimes.loggedFor(spec.table()));
      return cast.ofInstant(time);
    };
  }

  private Step step(StoredColumn column, Origin origin, int rows, long keptFrom) {
    UnaryOperator<Instant> cast = cast(column);
    String name = column.name();
    ColumnType source = typeOf(column);
    ColumnRules rules = rulesOrPlain(name, target(name).orElse(source));
    // No float fits a time, and NaN leaves none to check.
    boolean days = rules.holdsDays() && ValueKind.of(source.type()).fits(rules.type().type());
    LongConsumer dayCheck = days ? rules::checkDay : null;
    LongConsumer timeCheck = micros -> table.checkTime(micros, keptFrom);
    timeCheck = days ? timeCheck.andThen(dayCheck) : timeCheck;
    ColumnRole role = table.roleOf(name);
    if (isDesignated(name)) {
      ColumnConverter time = rules.converter(name, spec.rules());
      return new Step(time, "the designated timestamp is null", false, true, cast, timeCheck, role);
    }
    String nullFault = null;
    if (needsValue(name, origin) && column.hasNulls()) {
      nullFault =
          name.isEmpty()
              ? MissingKeys.ofTimestamp(spec, facts)
              : MissingKeys.describe(name, spec, facts);
    }
    boolean checked =
        !isUnchecked(column.type(), origin)
            || !column.hasBitmap()
            || IntStream.range(0, rows).noneMatch(row -> isReserved(column, row));
    ColumnConverter converter =
        checked && cast == null && !rules.hasLength() && holds(name, source)
            ? null
            : converter(rules, name);
    boolean timed = name.isEmpty() && cast != null || !times.isKept(column, rows, keptFrom);
    // A driver warns of its tasks' rows, unless they were stored before the table was known.
    if (converter != null && !spec.uncastZones().isEmpty()) {
      table
          .asText(spec.table(), rules, source)
          .filter(text -> IntStream.range(0, rows).anyMatch(row -> !column.isNull(row)))
          .ifPresent(TextColumn::logOnce);
    }
    LongConsumer check = timed ? timeCheck : dayCheck;
    return new Step(converter, nullFault, origin == Origin.SPARSE, false, cast, check, role);
  }

  private ColumnConverter converter(ColumnRules rules, String column) {
    return rules.converter(column, spec.rules());
  }

  /** Whether a cell is one that the column's own type cannot store. */
  private static boolean isReserved(StoredColumn column, int row) {
    if (column.type() == QwpType.BOOLEAN || column.isNull(row)) {
      return column.type() == QwpType.BOOLEAN && column.isNull(row);
    }
    return column.integer(row)
        == (column.type() == QwpType.INT ? Integer.MIN_VALUE : Long.MIN_VALUE);
  }

  private static boolean isUnchecked(QwpType type, Origin origin) {
    return origin == Origin.UNCHECKED
        && (type == QwpType.BOOLEAN || type == QwpType.INT || type == QwpType.LONG);
  }

  /** The widest type that a column's values may have. */
  private static ColumnType typeOf(StoredColumn column) {
    int digits = ColumnType.digits(column.type());
    return digits > 0
        ? new ColumnType(column.type(), digits, column.parameter())
        : new ColumnType(column.type(), column.parameter(), 0);
  }

  private boolean needsValue(String column, Origin origin) {
    return column.isEmpty()
        ? needsTime()
        : origin == Origin.SPARSE && keys.contains(Names.fold(column));
  }

  /** Whether the server's time would be wrong for the table. */
  private boolean needsTime() {
    return facts != null && (!facts.dedupKeys().isEmpty() || HiddenTime.isConstantIn(facts));
  }

  /** A column that the table lacks is added with the type of its values. */
  private boolean holds(String column, ColumnType source) {
    return target(column).map(target -> target.holdsAll(source)).orElse(true);
  }

  /** A new column to which single rows have given integers and floats becomes a DOUBLE. */
  private Optional<ColumnType> target(String column) {
    if (table.nameOf(column) != null) {
      return Optional.ofNullable(table.column(column)).map(ColumnRules::type);
    }
    List<QwpType> given =
        declared.getOrDefault(Names.fold(column), List.of()).stream()
            .filter(one -> one.origin() == Origin.SPARSE)
            .map(Column::type)
            .toList();
    return Set.copyOf(given).equals(Set.of(QwpType.LONG, QwpType.DOUBLE))
        ? Optional.of(ColumnType.of(QwpType.DOUBLE))
        : Optional.empty();
  }

  private List<Column> like(StoredColumn column) {
    return declared.getOrDefault(Names.fold(column.name()), List.of()).stream()
        .filter(c -> c.type() == column.type())
        .toList();
  }

  /** Dead letters are replayed without a list of columns; other clients add columns to a list. */
  private Origin origin(StoredColumn column) {
    return like(column).stream()
        .map(Column::origin)
        .max(Comparator.naturalOrder())
        .orElse(declared.isEmpty() ? Origin.UNCHECKED : Origin.SPARSE);
  }
}
