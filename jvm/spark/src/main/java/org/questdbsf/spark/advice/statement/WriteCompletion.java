package org.questdbsf.spark.advice.statement;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.options.Combination;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.WriteMode;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Adds to the draft of a refused write what its rows, its table and its mode need, and then puts
 * the draft through the checks of a real write. An instance serves one refusal.
 */
final class WriteCompletion {
  private final FormatWrite write;
  private final WriteMode mode;
  private final SfException refusal;
  private final OptionDraft draft;
  private boolean tableIsMissing;
  @Nullable private TableDescription live; // null if the table is missing, or nobody has told

  WriteCompletion(FormatWrite write, WriteMode mode, SfException refusal) {
    this.write = write;
    this.mode = mode;
    this.refusal = refusal;
    boolean inStream = mode.isStream() || Streams.isOnThisThread();
    this.draft =
        new OptionDraft(write.options(), inStream ? OptionDraft.Use.STREAM : OptionDraft.Use.BATCH);
  }

  /** Takes each step even if an earlier one has failed, so that the error names every problem. */
  OptionDraft complete() {
    draft.check(draft::requireAddr);
    draft.check(this::replacePath);
    draft.check(this::findTable);
    draft.check(this::completeCreation);
    draft.check(this::completeWindow);
    draft.check(this::removeAutoSymbols);
    draft.check(this::nameTimeByPosition);
    draft.check(this::completeColumns);
    draft.check(this::completeTime);
    draft.check(this::askForUnit);
    draft.check(this::completeKeys);
    draft.check(this::completeMode);
    return draft;
  }

  /** Runs the checks of the write's start, or only those of its options if a decision is open. */
  void verify(Consumer<SfOptions> rulesOfMode) {
    if (!draft.needsUser()) {
      draft.check(() -> rehearse(rulesOfMode));
    } else if (!draft.hasWrongValue()) {
      draft.check(() -> SfOptions.of(draft.options()));
    }
  }

  private void rehearse(Consumer<SfOptions> rulesOfMode) {
    SfOptions options = SfOptions.of(draft.options());
    rulesOfMode.accept(options);
    // An overwrite adds the column of row ids itself, and these checks would miss it in the rows.
    boolean addsIds =
        mode == WriteMode.OVERWRITE && live != null && live.dedupKeys().contains(TableSpec.ROW_ID);
    boolean hasExamples = Stream.of("table", "dedup_keys", "update_keys").anyMatch(draft::isAsked);
    boolean connects = draft.mayConnect() && !hasExamples && !addsIds;
    Correction.rehearse(options, write.schema(), mode.isStream(), connects);
  }

  private boolean lacks(SfOption... any) {
    SfOptions options = draft.parsed();
    return Stream.of(any).noneMatch(option -> options.isSet(option) || draft.has(option.key()));
  }

  /** Sets an option, and says why unless the refusal has advised it. */
  private void add(SfOption option, String value, String why) {
    draft.set(option.key(), value);
    if (!refusal.detail().contains(option + "=" + value)) {
      draft.note("set %s=%s, %s.".formatted(option, Escaping.excerpt(value), why));
    }
  }

  private void replacePath() {
    if (draft.options().getOrDefault("path", "").contains("/")) {
      draft.remove("path");
      draft.note("the sink writes no files, so remove the path.");
    }
  }

  private void findTable() {
    SfOptions options = draft.parsed();
    if (lacks(SfOption.TABLE, SfOption.TABLE_COLUMN)) {
      draft.note(Combination.NO_TABLE);
      draft.ask("table", "any");
    } else if (draft.mayConnect() && options.isSet(SfOption.TABLE)) {
      ServerProbe probe = new ServerProbe(ReadOptions.connectionOf(options).connectSettings());
      try {
        live = new ServerTables(probe.bounded()).describe(options.get(SfOption.TABLE)).orElse(null);
        tableIsMissing = live == null;
      } catch (SfException e) {
        tableIsMissing = false; // the rehearsal tells a wrong login or port from an outage
      }
    }
  }

  private void completeCreation() {
    SfOptions options = draft.parsed();
    if (tableIsMissing && !options.mayCreateTable()) {
      draft.leaveToUser("the options forbid creating the missing " + options.target() + ".");
    } else if (live != null
        && options.isSet(SfOption.DEDUP_KEYS)
        && !hasKeys(options.list(SfOption.DEDUP_KEYS))) {
      draft.leaveToUser(
          "the table exists without these dedup_keys; add the keys to the table in QuestDB, and"
              + " remove the option.");
    }
  }

  private boolean hasKeys(List<String> keys) {
    Set<String> wanted =
        Stream.concat(keys.stream(), live.designated().stream())
            .map(Names::fold)
            .collect(Collectors.toSet());
    return wanted.equals(live.dedupKeys().stream().map(Names::fold).collect(Collectors.toSet()));
  }

  /** The column of Spark's {@code window(...)} is a struct, whose start can order a table. */
  private void completeWindow() {
    boolean hasWindow = Stream.of(write.schema().fields()).anyMatch(WriteCompletion::isWindow);
    if (hasWindow && lacks(SfOption.TIMESTAMP, SfOption.SERVER_TIMESTAMP, SfOption.UNSUPPORTED)) {
      add(
          SfOption.TIMESTAMP,
          "window.start",
          "to use the window start as the designated timestamp");
      if (mode.isStream() && lacks(SfOption.UPDATE_KEYS, SfOption.DEDUP_KEYS)) {
        askForGroups();
      }
    }
  }

  /** A window's struct is refused before Spark tells the output mode or the grouping. */
  private void askForGroups() {
    draft.note(
        "a query with windows needs outputMode(\"update\"), with update_keys set to the other"
            + " grouping columns, or to window.start if there are none. With a watermark,"
            + " outputMode(\"append\") works too, without update_keys.");
    if (live != null && live.dedupKeys().isEmpty()) {
      draft.leaveToUser(
          "update mode needs a table with deduplication keys. " + Cures.giveKey(draft.parsed()));
    } else {
      draft.ask("update_keys", "window.start");
    }
  }

  private void completeKeys() {
    if (!draft.lacksKeys()) {
      return;
    }
    SfOptions options = draft.parsed();
    if (live == null && options.isSet(SfOption.TIMESTAMP)) {
      draft.note(
          "set dedup_keys to the columns that identify a row together with its timestamp. Rows with"
              + " equal values in these columns replace each other.");
      draft.ask("dedup_keys", options.get(SfOption.TIMESTAMP));
    } else if (live != null && live.dedupKeys().isEmpty()) {
      draft.note("the table has no deduplication keys. " + Cures.giveKey(options));
    }
  }

  private static boolean isWindow(StructField field) {
    return field.name().equals("window")
        && field.dataType() instanceof StructType parts
        && List.of(parts.fieldNames()).equals(List.of("start", "end"));
  }

  /** QuestDB's Python client takes pandas' categories for symbols, and Spark has no such type. */
  private void removeAutoSymbols() {
    boolean namesColumn = List.of(write.schema().fieldNames()).contains("auto");
    if ("auto".equals(draft.options().get("symbols")) && !namesColumn) {
      draft.remove("symbols");
      draft.note("symbols=auto has no meaning in Spark; remove it, or list the columns.");
    }
  }

  /** QuestDB's Python client also takes the position of a column, from either end. */
  private void nameTimeByPosition() {
    String given = draft.options().getOrDefault("timestamp", "");
    List<String> names = List.of(write.schema().fieldNames());
    if (!given.matches("-?\\d{1,4}") || names.contains(given)) {
      return;
    }
    int position = Integer.parseInt(given);
    if (position >= -names.size() && position < names.size()) {
      add(
          SfOption.TIMESTAMP,
          names.get(Math.floorMod(position, names.size())),
          "because Spark options refer to columns by name");
    }
  }

  /** Other clients count nanoseconds, and a wrong unit would show only in a task. */
  private void askForUnit() {
    String time = draft.parsed().text(SfOption.TIMESTAMP).orElse("");
    boolean isCount =
        Stream.of(write.schema().fields())
            .filter(field -> field.name().equalsIgnoreCase(time))
            .anyMatch(field -> SparkType.of(field.dataType()).valueKind() == ValueKind.INTEGER);
    if (isCount && draft.isChanged() && lacks(SfOption.TIMESTAMP_UNIT, SfOption.TIMESTAMP_UNITS)) {
      draft.note("set timestamp_unit to s, ms, us or ns, because the timestamps are numbers.");
      draft.ask("timestamp_unit", "us");
    }
  }

  private void completeColumns() {
    Optional<SfException> fault = columnFault(Map.of());
    if (fault.isEmpty()) {
      return;
    }
    draft.note(fault.get().detail());
    for (Map<SfOption, String> cure : columnCures()) {
      if (lacks(cure.keySet().toArray(SfOption[]::new)) && columnFault(cure).isEmpty()) {
        cure.forEach((option, value) -> draft.set(option.key(), value));
        return;
      }
    }
    draft.leaveToUser();
  }

  /** Options that make rejected columns acceptable without losing a value, the fewest first. */
  private List<Map<SfOption, String>> columnCures() {
    boolean hasStruct =
        Stream.of(write.schema().fields())
            .anyMatch(field -> field.dataType() instanceof StructType);
    String form = hasStruct || !lacks(SfOption.JSON_COLUMN) ? "flatten" : "json";
    return List.of(
        Map.of(SfOption.COLUMN_NAMES, "clean"),
        Map.of(SfOption.UNSUPPORTED, form),
        Map.of(SfOption.COLUMN_NAMES, "clean", SfOption.UNSUPPORTED, form));
  }

  private Optional<SfException> columnFault(Map<SfOption, String> cure) {
    SfOptions options = draft.parsed();
    for (Map.Entry<SfOption, String> entry : cure.entrySet()) {
      options = options.with(entry.getKey(), entry.getValue());
    }
    try {
      FlatSchema flat = flat(options);
      SchemaCheck.precheck(flat.options(), flat.schema());
      return Optional.empty();
    } catch (SfException e) {
      return Optional.of(e);
    }
  }

  private FlatSchema flat(SfOptions options) {
    OptionRules.checkForColumns(options);
    return new FlatSchema(options, write.schema());
  }

  private void completeTime() {
    SfOptions options = draft.parsed();
    if (!lacks(SfOption.TIMESTAMP)
        || options.on(SfOption.SERVER_TIMESTAMP)
        || HiddenTime.isConstantIn(live)) {
      return;
    }
    StructType rows = flat(options).schema();
    boolean isHidden = live != null && HiddenTime.hides(live.designated());
    if (!options.on(SfOption.EXACTLY_ONCE)
        && (isHidden || (!mode.isStream() && tableDecidesTime(rows)))) {
      return;
    }
    List<String> times = timeColumns(rows);
    List<String> keys =
        options.list(
            options.isSet(SfOption.DEDUP_KEYS) ? SfOption.DEDUP_KEYS : SfOption.UPDATE_KEYS);
    String version = options.text(SfOption.VERSION_COLUMN).orElse(null);
    if (live == null && !times.isEmpty() && ValueRules.areOfUser(keys)) {
      List<String> named =
          times.stream().filter(time -> keys.stream().anyMatch(time::equalsIgnoreCase)).toList();
      if (named.isEmpty()) {
        askForTimeOfKeys(options, keys, times);
        return;
      }
      times = named;
    }
    if (times.size() == 1 && times.get(0).equalsIgnoreCase(version)) {
      draft.leaveToUser(
          "a version cannot be the designated timestamp; set timestamp to another column, or to"
              + " none.");
    } else if (times.size() == 1) {
      add(SfOption.TIMESTAMP, times.get(0), "to use this column as the designated timestamp");
    } else if (!times.isEmpty()) {
      if (!refusal.has(Reason.SEVERAL_TIMESTAMPS)) {
        draft.note("set timestamp to the designated timestamp column, one of " + times + ".");
      }
      draft.ask("timestamp", times.get(0));
    } else if (!tableIsMissing
        || draft.lacksKeys()
        || !lacks(
            SfOption.DEDUP_KEYS,
            SfOption.UPDATE_KEYS,
            SfOption.EXACTLY_ONCE,
            SfOption.SERVER_TIMESTAMP)) {
      boolean hasKeys =
          live != null
              && !live.dedupKeys().isEmpty()
              && !live.dedupKeys().contains(TableSpec.ROW_ID);
      String cure = hasKeys ? Cures.KEYS_WITHOUT_TIMESTAMPS : Cures.withoutTimestamps(options);
      draft.leaveToUser(
          "no column has a timestamp type; if one holds timestamps as text or as numbers, name it"
              + " in timestamp, and give the unit of numbers in timestamp_unit. Text must be ISO"
              + " 8601 with an offset; for any other form, the write then shows the conversion."
              + (refusal.detail().contains(cure) ? "" : " " + cure));
    }
  }

  /** The choice decides which rows stay, so only the user can make it. */
  private void askForTimeOfKeys(SfOptions options, List<String> keys, List<String> times) {
    if (!refusal.has(Reason.SEVERAL_TIMESTAMPS)) {
      draft.note(Cures.chooseTimeForKeys(options, keys, times));
    }
    if (times.stream()
        .allMatch(options.text(SfOption.VERSION_COLUMN).orElse("")::equalsIgnoreCase)) {
      draft.set("timestamp", HiddenTime.NONE);
    } else {
      draft.ask("timestamp", HiddenTime.NONE);
    }
  }

  /**
   * Whether a batch write needs no {@code timestamp}. If the rows lack the table's designated
   * timestamp, a column that the table does not know may be that timestamp under another name.
   */
  private boolean tableDecidesTime(StructType rows) {
    if (live == null) {
      return false;
    }
    List<String> names = List.of(rows.fieldNames());
    return live.designated()
            .map(time -> names.stream().anyMatch(time::equalsIgnoreCase))
            .orElse(true)
        || names.stream().allMatch(name -> live.columnType(name).isPresent());
  }

  /** The columns of the best kind that the rows have. */
  private List<String> timeColumns(StructType rows) {
    String designated = live == null ? "" : live.designated().orElse("");
    Predicate<StructField> isTime =
        field -> SparkType.of(field.dataType()).valueKind() == ValueKind.TIME;
    Predicate<StructField> isTimestamp =
        isTime.and(field -> SparkType.of(field.dataType()) != SparkType.DATE);
    List<Predicate<StructField>> kinds =
        List.of(
            field -> field.name().equalsIgnoreCase(designated),
            isTimestamp.and(
                field -> draft.parsed().list(SfOption.PARTITION_COLUMNS).contains(field.name())),
            isTimestamp,
            isTime);
    return kinds.stream()
        .map(kind -> Stream.of(rows.fields()).filter(kind).map(StructField::name).toList())
        .filter(names -> !names.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  private void completeMode() {
    if (mode.isStream()) {
      if (!FormatWrite.hasCheckpoint(draft.options())) {
        draft.note("set checkpointLocation to a durable directory that no other stream uses.");
        draft.ask("checkpointlocation", "any");
      }
      return;
    }
    if (draft.hasCondition() && mode == WriteMode.UNTOLD) {
      draft.leaveToUser("check that you have set mode(\"overwrite\"), which replaceWhere needs.");
    } else if (mode == WriteMode.APPEND) {
      OptionRules.checkAppend(draft.parsed());
    }

    if (!Streams.isOnThisThread()) { // foreachBatch gives its writes a sender_id
      OptionRules.checkBatch(draft.parsed());
    }
  }
}
