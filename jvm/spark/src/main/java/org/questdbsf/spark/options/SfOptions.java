package org.questdbsf.spark.options;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.config.ConnectFileSecret;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.Option;
import org.questdbsf.config.RotatingSecret;
import org.questdbsf.config.SecretRef;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.Setting;
import org.questdbsf.config.Use;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.dir.SlotInfo;
import org.slf4j.Logger;

/**
 * The parsed options of one query. Validates each value; {@link OptionRules} validates
 * combinations. Immutable. Parsed once on the driver and sent to the executors as values. {@link
 * #toString} hides secrets. Secret references are resolved only when a connection is made.
 */
public final class SfOptions implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = EscapingLogger.of(SfOptions.class);

  /** Keys that Spark adds to a sink's options, in lower case. */
  private static final Set<String> SPARK_KEYS =
      Set.of("checkpointlocation", "queryname", "outputmode", "checkpointpath");

  /** Keys that give {@code addr} and {@code table} in the form of other data sources. */
  private static final Set<String> OTHER_FORMS = Set.of("host", "port", "path");

  /** The prefix of Spark's async progress tracking options. No sink option starts with it. */
  private static final String ASYNC_PROGRESS = "asyncprogresstracking";

  /** Keys that Spark adds when it creates a table in its own catalog. */
  private static final Set<String> CATALOG_KEYS =
      Set.of("owner", "provider", "location", "is_managed_location", "external", "comment");

  private static final List<SfOption> LOGIN_SECRETS = List.of(SfOption.PASSWORD, SfOption.TOKEN);

  private final EnumMap<SfOption, Setting> values = new EnumMap<>(SfOption.class);
  private final EnumMap<ConnectKey, Setting> engineOnly = new EnumMap<>(ConnectKey.class);

  /** The options that a connect string has set. It may have been written for another client. */
  private final EnumSet<SfOption> pasted = EnumSet.noneOf(SfOption.class);

  /** The options that a catalog sets for all its tables, and the write does not. */
  private final EnumSet<SfOption> inherited = EnumSet.noneOf(SfOption.class);

  /** What a connect string says about reads, by key. Null for a write, which ignores those keys. */
  private transient Map<String, String> ofReads;

  private SfOptions() {}

  /**
   * Parses and validates the options that Spark passes. If they name no server, the connect string
   * in this process's {@code QDB_CLIENT_CONF} is added to them.
   *
   * @param given options by case-insensitive name; Spark's own are ignored
   * @throws SfException CONFIG_UNKNOWN_KEY, CONFIG_INVALID_VALUE, CONFIG_CONFLICT, CONFIG_MISSING
   */
  public static SfOptions of(Map<String, String> given) {
    SfOptions options = parse(given, null);
    for (Implication implied : Implication.ALL) {
      if (options.on(implied.whenOn()) && !options.isSet(implied.option())) {
        options.put(implied.option(), implied.value());
      }
    }
    try (var scope = options.ignoredWarnings().open()) {
      options.dropIdleSlotKeys();
    }
    options.keepOwnSlots();
    OptionRules.check(options);
    return options;
  }

  /**
   * Parses each value, without the rules of a write.
   *
   * @param ofReads for a read, receives its options from a connect string; null for a write
   */
  static SfOptions parse(Map<String, String> given, Map<String, String> ofReads) {
    SfOptions options = new SfOptions();
    options.ofReads = ofReads;
    OptionErrors refusals = new OptionErrors();
    Map<String, String> aside = new TreeMap<>();
    given.forEach((name, value) -> {
      if (value == null) {
        return; // Python's None
      }
      String lower = name.toLowerCase(Locale.ROOT);
      if (OTHER_FORMS.contains(lower)) {
        aside.put(lower, value);
      } else {
        refusals.check(() -> readOne(name, value, options.values, ofReads != null));
      }
    });
    refusals.throwIfAny("");
    Setting connectString = options.values.remove(SfOption.CONNECT_STRING);
    try (var scope = options.ignoredWarnings().open()) {
      if (connectString != null) {
        options.paste((SecretRef) connectString.value(), SfOption.CONNECT_STRING.key());
      }
      options.readHost(aside.get("host"), aside.get("port"));
      if (!options.isSet(SfOption.ADDR)) {
        options.readEnvironment();
      }
      options.readPath(aside.get("path"));
    }
    options.awaitRotations();
    return options;
  }

  /** Unlike a plain sender, Spark's reads and writes wait while a secret in a file is replaced. */
  private void awaitRotations() {
    for (SfOption option : LOGIN_SECRETS) {
      if (isSet(option) && values.get(option).value() instanceof SecretRef ref && ref.isFile()) {
        values.put(option, new Setting(ref.text(), new RotatingSecret.InFile(ref)));
      }
    }
  }

  private void readEnvironment() {
    String name = SenderConfig.ENVIRONMENT_VARIABLE;
    if (System.getenv().getOrDefault(name, "").isBlank()) {
      return;
    }
    try {
      paste(SecretRef.parse(SfOption.CONNECT_STRING.key(), "${env:" + name + "}"), name);
    } catch (SfException e) {
      throw new SfException(
          e.code(), "addr is not set, so the sink reads " + name + ": " + e.detail(), e);
    }
  }

  /** Removes the pasted keys for slots that this write does not fill. */
  private void dropIdleSlotKeys() {
    for (SfOption option : pasted) {
      if (IdleSlotKeys.isIdle(option, this)) {
        values.remove(option);
        WarningLog.warn(
            LOG,
            WarningCode.OPTION_IGNORED,
            "Ignoring {} in the connect string: only commit_on=store fills slots.",
            option);
      }
    }
  }

  /** With {@code drain_orphans=off}, other clients still send what their own slots hold. */
  private void keepOwnSlots() {
    boolean hasSlots = commitOn().onDisk() || isSet(SfOption.SENDER_ID);
    if (hasSlots && pasted.contains(SfOption.DRAIN_ORPHANS) && is(SfOption.DRAIN_ORPHANS, "off")) {
      put(SfOption.DRAIN_ORPHANS, "own");
      LOG.info("drain_orphans=off in the connect string means own: the sink's slots are sent.");
    }
  }

  private void readHost(String host, String port) {
    if (host == null && port == null) {
      return;
    }
    if (isSet(SfOption.ADDR)) {
      throw OptionRules.conflict(
          "addr and %s are both set; keep only addr=HOST:PORT."
              .formatted(host == null ? "port" : "host"));
    }
    if (host == null) {
      throw OptionRules.missing("port is set without host; set addr=HOST:PORT instead.");
    }
    List<String> entries = new ArrayList<>();
    for (String name : SfOption.ADDR.parse(host).text().split(",")) {
      String entry = name.strip().replaceFirst("/$", "");
      entry = entry.matches("[0-9A-Fa-f]*+:[0-9A-Fa-f]*+:[^/]*+") ? "[" + entry + "]" : entry;
      if (port != null && entry.matches(".*:[0-9]++")) {
        throw OptionRules.conflict("host has a port, and port is set too; keep one.");
      }
      entries.add(port == null ? entry : entry + ":" + port.strip());
    }
    put(SfOption.ADDR, String.join(",", entries));
  }

  /** Spark passes the argument of {@code save()} and {@code start()} as a path. */
  private void readPath(String path) {
    if (path == null) {
      return;
    }
    if (!isSet(SfOption.TABLE) && !isSet(SfOption.TABLE_COLUMN)) {
      put(SfOption.TABLE, path);
    } else if (path.contains("/")) { // cannot be meant as a table
      WarningLog.warn(
          LOG,
          WarningCode.OPTION_IGNORED,
          "Ignoring the path: the sink writes no files, only to {}.",
          target());
    } else if (!path.equalsIgnoreCase(text(SfOption.TABLE).orElse(null))) {
      throw OptionRules.conflict(
          "save() or start() names table '%s', but the options name %s; keep one."
              .formatted(Escaping.value(path), target()));
    }
  }

  /** Whether a lower-case key is accepted although it is no {@link SfOption}. */
  static boolean isSparksOrOtherForm(String key) {
    return key.startsWith("_")
        || key.startsWith(ASYNC_PROGRESS)
        || SPARK_KEYS.contains(key)
        || OTHER_FORMS.contains(key);
  }

  /** Whether Spark's own catalog has added a key. It repeats each of OPTIONS with a prefix. */
  static boolean isOfSparksCatalog(String key) {
    return CATALOG_KEYS.contains(key) || key.startsWith("option.");
  }

  /** The error for a lower-case key that is not accepted. Its spelling is the last resort. */
  static SfException refusal(String key, boolean ofRead) {
    Option declared = OptionTable.named(key).orElse(null);
    if (declared instanceof ConnectKey) {
      return unknown(
          "option '" + key + "' applies only to the plain sender, not the sink; remove it.");
    }
    if (CATALOG_KEYS.contains(key)) {
      return OptionRules.catalog();
    }
    if (isOfSparksCatalog(key)) {
      return unknown(OptionRules.catalog().detail());
    }
    if (declared instanceof ReadOption) {
      return unknown("option '%s' applies only to reads; remove it.".formatted(key));
    }
    Optional<ForeignOption> foreign = ForeignOptions.named(key);
    if (foreign.isPresent()) {
      return unknown("'%s' %s".formatted(Escaping.value(key), foreign.get().refusal()));
    }
    Set<String> known = new HashSet<>(extraKeys());
    known.add(SfOption.CONNECT_STRING.key());
    if (ofRead) {
      Stream.of(ReadOption.values()).map(ReadOption::key).forEach(known::add);
    }
    return ConnectString.unknown(key, known);
  }

  private static SfException unknown(String message) {
    return new SfException(ErrorCode.CONFIG_UNKNOWN_KEY, message);
  }

  private static void readOne(
      String name, String value, Map<SfOption, Setting> direct, boolean ofRead) {
    String lower = name.toLowerCase(Locale.ROOT);
    if (isSparksOrOtherForm(lower) || BorrowedOptions.isIdle(lower, ofRead)) {
      return;
    }
    boolean merges = lower.equals(BorrowedOptions.MERGE_SCHEMA);
    SfOption option =
        merges
            ? SfOption.NEW_COLUMNS
            : SfOption.named(lower).orElseThrow(() -> refusal(lower, ofRead));
    Setting setting = option.parse(merges ? BorrowedOptions.newColumns(value) : value);
    if (differs(direct.put(option, setting), setting)) {
      throw OptionRules.conflict(
          "option %s is set twice (also as '%s') with different values; keep one."
              .formatted(option, option == SfOption.NEW_COLUMNS ? "mergeSchema" : name));
    }
  }

  /** Adds the keys of a connect string; {@code source} names it in messages. */
  private void paste(SecretRef text, String source) {
    Set<String> extras = new HashSet<>(extraKeys());
    extras.addAll(ofReads == null ? Set.of() : ReadOption.IN_CONNECT_STRING);
    ConnectString parsed = ConnectString.of(text.resolve(), extras);
    parsed.values().forEach((key, value) -> readKey(key, value, source));
    parsed
        .extras()
        .forEach((name, value) ->
            SfOption.named(name)
                .ifPresentOrElse(
                    option -> merge(option, value, source), () -> ofReads.put(name, value)));
    for (SfOption option : LOGIN_SECRETS) {
      if (text.isFile()
          && pasted.contains(option)
          && values.get(option).value() instanceof SecretRef ref
          && !ref.isReference()) {
        var secret = ConnectFileSecret.of(text, parsed, option.connectKey().orElseThrow(), extras);
        values.put(option, new Setting(ref.text(), secret));
      }
    }
  }

  private void readKey(ConnectKey key, String value, String source) {
    Optional<SfOption> option = SfOption.named(key.key());
    if (option.isPresent()) {
      merge(option.get(), value, source);
    } else if (!key.appliesTo(Use.WRITE)) {
      WarningLog.warn(
          LOG,
          WarningCode.OPTION_IGNORED,
          "Ignoring {} in {}: it applies only to the plain sender.",
          key.key(),
          source);
    } else {
      engineOnly.putIfAbsent(key, key.parse(value));
    }
  }

  private void put(SfOption option, String value) {
    values.put(option, option.parse(value));
  }

  private void merge(SfOption option, String value, String source) {
    if (option == SfOption.REPLACE_WHERE || option == SfOption.TXN_VERSION) {
      throw OptionRules.conflict(
          "%s cannot be set in %s, which other writes may share. Set it as an option of the write."
              .formatted(option, source));
    }
    Setting setting = option.parse(value);
    Setting previous = values.putIfAbsent(option, setting);
    if (previous == null || option == SfOption.SENDER_ID) {
      pasted.add(option);
    }
    if (differs(previous, setting)) {
      throw OptionRules.conflict(
          option.secret()
              ? "option %s contradicts %s; keep one.".formatted(option, source)
              : "option %s=%s contradicts %s, which has %s=%s; keep one."
                  .formatted(option, previous, source, option, setting));
    }
  }

  private static boolean differs(Setting previous, Setting next) {
    return previous != null
        && !previous.text().equals(next.text())
        && !previous.value().equals(next.value());
  }

  private static Set<String> extraKeys() {
    return Stream.of(SfOption.values())
        .filter(option -> option.connectKey().isEmpty() && option != SfOption.CONNECT_STRING)
        .map(SfOption::key)
        .collect(Collectors.toSet());
  }

  /** Returns a copy with one option set. Combinations are not checked again. */
  public SfOptions with(SfOption option, String value) {
    SfOptions copy = copy();
    copy.put(option, value);
    return copy;
  }

  /** Returns a copy in which one option is not set. */
  public SfOptions without(SfOption option) {
    SfOptions copy = copy();
    copy.values.remove(option);
    return copy;
  }

  /** Returns a copy with only the options that are declared for an operation. */
  public SfOptions only(Use use) {
    return keeping(option -> option.appliesTo(use));
  }

  /** Returns a copy for one of the tables that the rows name. */
  public SfOptions forTable(String table) {
    return without(SfOption.TABLE_COLUMN).with(SfOption.TABLE, table);
  }

  /** Returns a copy for rows whose JSON messages are parsed already. */
  public SfOptions withoutJson() {
    return keeping(option -> !option.appliesTo(Use.JSON));
  }

  private SfOptions keeping(Predicate<Option> kept) {
    SfOptions copy = copy();
    copy.values.keySet().removeIf(kept.negate());
    copy.engineOnly.keySet().removeIf(kept.negate());
    return copy;
  }

  /** Returns a copy for a write that keeps its rows in memory until the server has them. */
  public SfOptions withoutSlots() {
    SfOptions copy = commitOn().onDisk() ? without(SfOption.COMMIT_ON) : copy();
    copy.values
        .keySet()
        .removeIf(option ->
            option == SfOption.SF_DIR
                || option.where() == SfOption.Where.STORE
                || option.where() == SfOption.Where.SF_DIR
                || option == SfOption.SENDER_ID);
    return copy;
  }

  /** Returns a copy in which only options with these lower-case names are the write's own. */
  public SfOptions owning(Set<String> names) {
    SfOptions copy = copy();
    copy.inherited.addAll(values.keySet());
    copy.inherited.removeIf(option -> names.contains(option.key()));
    if (names.contains(BorrowedOptions.MERGE_SCHEMA)) {
      copy.inherited.remove(SfOption.NEW_COLUMNS);
    }
    return copy;
  }

  /** As {@link #with}, for a value that the write has not asked for. */
  public SfOptions inheriting(SfOption option, String value) {
    SfOptions copy = with(option, value);
    copy.inherited.add(option);
    return copy;
  }

  /** Whether it is set for this write, and not only for its catalog. */
  public boolean isOwn(SfOption option) {
    return isSet(option) && !inherited.contains(option);
  }

  private SfOptions copy() {
    SfOptions copy = new SfOptions();
    copy.values.putAll(values);
    copy.engineOnly.putAll(engineOnly);
    copy.pasted.addAll(pasted);
    copy.inherited.addAll(inherited);
    return copy;
  }

  private Optional<Setting> setting(SfOption option) {
    return Optional.ofNullable(values.getOrDefault(option, option.byDefault()));
  }

  /** Whether the user set it, as an option or in the connect string. */
  public boolean isSet(SfOption option) {
    return values.containsKey(option);
  }

  /** The value, else the default; empty if there is neither. */
  public Optional<String> text(SfOption option) {
    return setting(option).map(Setting::text);
  }

  /** The value, else the default; throws if there is neither. */
  public String get(SfOption option) {
    return text(option).orElseThrow(() -> new IllegalStateException(option + " has no default"));
  }

  public boolean is(SfOption option, String value) {
    return text(option).map(value::equals).orElse(false);
  }

  /** The value of a boolean option. */
  public boolean on(SfOption option) {
    return setting(option).filter(setting -> !setting.value().equals(false)).isPresent();
  }

  /** The value of a number, size or time; empty if it is not set and has no default. */
  public Optional<Long> number(SfOption option) {
    return setting(option).map(setting -> ((Number) setting.value()).longValue());
  }

  /** The entries of a list; empty if it is not set. */
  @SuppressWarnings("unchecked")
  public List<String> list(SfOption option) {
    return setting(option).map(setting -> (List<String>) setting.value()).orElse(List.of());
  }

  public IgnoredWarnings ignoredWarnings() {
    return IgnoredWarnings.of(list(SfOption.IGNORE_WARNINGS));
  }

  public Allowed allowed() {
    return Allowed.of(list(SfOption.ALLOW));
  }

  /** Returns a copy that lifts one more rule. */
  public SfOptions allowing(ErrorCode rule) {
    return with(
        SfOption.ALLOW,
        Stream.concat(list(SfOption.ALLOW).stream(), Stream.of(rule.name()))
            .distinct()
            .collect(Collectors.joining(",")));
  }

  public CommitOn commitOn() {
    return CommitOn.valueOf(get(SfOption.COMMIT_ON).toUpperCase(Locale.ROOT));
  }

  /** Whether rows that their table cannot take become dead letters. */
  public boolean dropsUnfitRows() {
    boolean own = isSet(SfOption.ON_SCHEMA_ERROR) && !is(SfOption.ON_SCHEMA_ERROR, "auto");
    SfOption policy = own ? SfOption.ON_SCHEMA_ERROR : SfOption.ON_SERVER_ERROR;
    return is(SfOption.ON_ROW_ERROR, "dead_letter") || is(policy, "drop");
  }

  /** Whether an option asks for a missing table to be created, at the start or later. */
  public boolean createsTable() {
    return (isSet(SfOption.CREATE_TABLE) && on(SfOption.CREATE_TABLE))
        || is(SfOption.ON_MISSING_TABLE, "create");
  }

  /** Whether a table that is missing at the start is created, if only by default. */
  public boolean mayCreateTable() {
    return createsTable() || (!isSet(SfOption.CREATE_TABLE) && !isSet(SfOption.ON_MISSING_TABLE));
  }

  /** Returns a copy that creates a table only if an option asks for it. */
  public SfOptions forExistingTable() {
    return isSet(SfOption.CREATE_TABLE) ? this : with(SfOption.CREATE_TABLE, "off");
  }

  /** A mutable copy of the engine keys that the user set, secrets included. */
  public Map<ConnectKey, Setting> connectKeys() {
    EnumMap<ConnectKey, Setting> keys = new EnumMap<>(engineOnly);
    values.forEach((option, value) -> option.connectKey().ifPresent(key -> keys.put(key, value)));
    return keys;
  }

  /** The family of a query's slots. */
  public String senderId(String queryId) {
    return text(SfOption.SENDER_ID).orElse("spark-" + queryId);
  }

  /**
   * What precedes the number in the name of a lane's slot. A pasted {@code sender_id} may also be
   * that of another client's pool, which numbers its slots in the same way.
   */
  public String slotPrefix(String senderId) {
    return pasted.contains(SfOption.SENDER_ID) ? senderId + SlotInfo.APART : senderId;
  }

  /** The table, or the column that names it, for display. */
  public String target() {
    return text(SfOption.TABLE)
        .map(SfOptions::target)
        .orElseGet(() -> "tables named by column '" + get(SfOption.TABLE_COLUMN) + "'");
  }

  /**
   * As {@link #target()}, but names a temporary table as itself, for a record of what was written.
   */
  public String actualTarget() {
    return text(SfOption.TABLE).map(table -> "table '" + table + "'").orElseGet(this::target);
  }

  /** The {@link #target()} of a write to one table. */
  public static String target(String table) {
    return "table '" + StandIns.shown(table) + "'";
  }

  /** The options that were set, with secrets masked. */
  @Override
  public String toString() {
    return format(Setting::toString);
  }

  /** All set options, secrets included. Queries with equal identities may share connections. */
  public String identity() {
    // The writes of all versions share their lanes.
    SfOptions shared = isSet(SfOption.TXN_VERSION) ? without(SfOption.TXN_VERSION) : this;
    return shared.format(Setting::text) + slotPrefix("");
  }

  private String format(Function<Setting, String> text) {
    Map<String, String> all = new LinkedHashMap<>();
    engineOnly.forEach((key, setting) -> all.put(key.key(), text.apply(setting)));
    values.forEach((option, setting) -> all.put(option.key(), text.apply(setting)));
    return all.toString();
  }

  /** Whether any policy for the server's errors is {@code drop}. */
  public boolean dropsRefusedFrames() {
    return Stream.of(SfOption.values())
        .anyMatch(option -> option.key().startsWith("on_") && isSet(option) && is(option, "drop"));
  }
}
