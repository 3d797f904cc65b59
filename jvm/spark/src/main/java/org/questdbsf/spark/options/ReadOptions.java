package org.questdbsf.spark.options;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.Setting;
import org.questdbsf.config.Use;
import org.questdbsf.error.Escaping;
import org.questdbsf.runtime.IgnoredWarnings;

/**
 * The parsed options of one read. Options that only writes use are ignored, so that one set of
 * options, or one connect string, serves both. Immutable.
 */
public final class ReadOptions {
  public static final String NO_TABLE = "table is not set; set either table or query.";

  static final int MAX_TASKS = 10_000;

  private static final long MIN_TASK_ROWS = 500_000;
  private static final long MAX_TASK_ROWS = 4_000_000;

  private final Map<ReadOption, Object> values = new EnumMap<>(ReadOption.class);
  private final SenderConfig connection;
  private final Map<String, String> given = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
  private final SfOptions shared;
  private final boolean servesWrites;
  private final String table;

  private ReadOptions(Map<String, String> given) {
    this.given.putAll(given);
    Map<String, String> shared = new HashMap<>();
    String path = null;
    for (Map.Entry<String, String> entry : given.entrySet()) {
      ReadOption option = ReadOption.named(entry.getKey()).orElse(null);
      if (entry.getKey().equalsIgnoreCase("path")) {
        path = entry.getValue(); // the argument of load()
      } else if (option == null) {
        shared.put(entry.getKey(), entry.getValue());
      } else if (entry.getValue() != null) {
        values.put(option, option.type().parse(option.key(), entry.getValue()));
      }
    }
    Map<String, String> pasted = new HashMap<>();
    SfOptions options = DerivedOptions.apply(SfOptions.parse(shared, pasted), shared);
    this.shared = options.only(Use.READ);
    this.servesWrites =
        Stream.of(
                SfOption.TIMESTAMP,
                SfOption.SERVER_TIMESTAMP,
                SfOption.CREATE_TABLE,
                SfOption.SYMBOLS)
            .anyMatch(options::isSet);
    pasted.forEach((key, text) -> {
      ReadOption option = ReadOption.named(key).orElseThrow();
      values.putIfAbsent(option, option.type().parse(key, text));
    });
    OptionRules.requireAddr(options);
    OptionRules.zone(options);
    connection = connectionOf(options);
    table = options.text(SfOption.TABLE).orElse(path);
    if (path != null && !path.equalsIgnoreCase(table)) {
      throw OptionRules.conflict(
          "load() names table '%s', but the options name %s; keep one."
              .formatted(Escaping.value(path), options.target()));
    }
  }

  /**
   * Parses the options of a read.
   *
   * @param given options by case-insensitive name
   * @throws org.questdbsf.error.SfException CONFIG_UNKNOWN_KEY, CONFIG_INVALID_VALUE,
   *     CONFIG_CONFLICT, CONFIG_MISSING
   */
  public static ReadOptions of(Map<String, String> given) {
    ReadOptions options = new ReadOptions(given);
    if (options.table == null && options.query().isEmpty()) {
      throw OptionRules.missing(NO_TABLE);
    }
    if (options.table != null && options.query().isPresent()) {
      throw OptionRules.conflict("table and query are both set; keep one.");
    }
    return options;
  }

  /** Parses the options of an SQL statement, which needs neither a table nor a query. */
  public static ReadOptions ofStatement(Map<String, String> given) {
    return new ReadOptions(given);
  }

  /** The servers, TLS, credentials and time-outs among the options of a read or a write. */
  public static SenderConfig connectionOf(SfOptions options) {
    Map<ConnectKey, Setting> keys = options.connectKeys();
    keys.keySet().removeIf(key -> !key.appliesTo(Use.READ));
    options
        .text(SfOption.ALLOW) // for statements
        .ifPresent(
            text -> keys.put(ConnectKey.ALLOW, new Setting(text, options.list(SfOption.ALLOW))));
    return SenderConfig.ofParsed(keys, ConfigPreset.ENGINE);
  }

  /** Whether an option, by its lower-case name, says how to reach a server. */
  public static boolean isOfConnection(String key) {
    return key.matches("connect_string|host|port")
        || ConnectKey.named(key).filter(found -> found.appliesTo(Use.READ)).isPresent();
  }

  /** The servers, TLS, credentials and time-outs. */
  public SenderConfig connection() {
    return connection;
  }

  /** The table or view; empty if there is a {@link #query}. */
  public Optional<String> table() {
    return Optional.ofNullable(table);
  }

  public Optional<String> query() {
    return Optional.ofNullable((String) values.get(ReadOption.QUERY));
  }

  public String nanos() {
    return (String) value(ReadOption.NANOS);
  }

  /** An option that writes have too; its default if it is not set. */
  public Optional<String> shared(SfOption option) {
    return shared.text(option);
  }

  public IgnoredWarnings ignoredWarnings() {
    return shared.ignoredWarnings();
  }

  /** Whether an option is set that describes the rows of a write. */
  public boolean servesWrites() {
    return servesWrites;
  }

  /** Whether the types that are recorded in the database apply. */
  public boolean usesRecordedTypes() {
    return shared.on(SfOption.RECORD_TYPES);
  }

  /** The value of an option that has no default; null if it is not set. */
  public String text(ReadOption option) {
    return (String) values.get(option);
  }

  public int maxBatchRows() {
    return (Integer) value(ReadOption.MAX_BATCH_ROWS);
  }

  /** The level of zstd to ask for; 0 for no compression. */
  public int compressionLevel() {
    return value(ReadOption.COMPRESSION).equals("raw")
        ? 0
        : (Integer) value(ReadOption.COMPRESSION_LEVEL);
  }

  public boolean isSet(ReadOption option) {
    return values.containsKey(option);
  }

  public boolean on(ReadOption option) {
    return (Boolean) value(option);
  }

  /** The number of tasks for so many rows. */
  public long tasks(long rows, int cores, long most) {
    if (values.get(ReadOption.TASKS) instanceof Integer tasks) {
      return tasks;
    }
    long fewest = (rows + MAX_TASK_ROWS - 1) / MAX_TASK_ROWS;
    long worthwhile = Math.min(cores, rows / MIN_TASK_ROWS);
    return Math.min(Math.min(most, MAX_TASKS), Math.max(1, Math.max(fewest, worthwhile)));
  }

  /** The value of {@code max_connections}; 0 if it is not set. */
  public int maxConnections() {
    return shared.number(SfOption.MAX_CONNECTIONS).orElse(0L).intValue();
  }

  /** These options with others laid over them. */
  public ReadOptions with(Map<String, String> more) {
    Map<String, String> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    all.putAll(given);
    OptionLayers.layOver(all, more);
    return all.equals(given) ? this : of(all);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ReadOptions that && given.equals(that.given);
  }

  @Override
  public int hashCode() {
    return given.size();
  }

  private Object value(ReadOption option) {
    return values.getOrDefault(option, option.type().parse(option.key(), option.defaultValue()));
  }
}
