package org.questdbsf.spark.options;

import static org.questdbsf.config.ValueType.Kind.STRING;
import static org.questdbsf.config.ValueType.bool;
import static org.questdbsf.config.ValueType.ints;
import static org.questdbsf.config.ValueType.of;
import static org.questdbsf.config.ValueType.oneOf;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.config.Option;
import org.questdbsf.config.Use;
import org.questdbsf.config.ValueType;

/** Declares the options that only reads have. The name is the constant's name in lower case. */
public enum ReadOption implements Option {
  QUERY(
      of(STRING),
      null,
      "SELECT statement to read instead of a table. A single task reads the result."),
  NANOS(
      oneOf("long", "timestamp", "truncate"),
      "long",
      "How to read TIMESTAMP_NS columns. long: as epoch nanoseconds. timestamp: as"
          + " Timestamp, and fail if a value has sub-microsecond digits. truncate: as"
          + " Timestamp, rounded down to microseconds."),
  TASKS(
      ints(1, ReadOptions.MAX_TASKS),
      null,
      "Maximum number of tasks that read a table with a designated timestamp."
          + " Default: one per core, with 500,000 to 4 million rows per task, and with no"
          + " more concurrent tasks than a third of max_connections. In a stream: one task"
          + " per 4 million rows."),
  PUSHDOWN(
      bool(),
      "on",
      "Enable predicate, limit and aggregate pushdown (count, min, max, sum, avg and"
          + " DISTINCT). off: use only column pruning."),
  WAIT_FOR_WAL(
      bool(),
      "on",
      "Wait for all acknowledged rows, also in materialized views, and for a running overwrite or"
          + " DELETE. A read fails if its rows would be incomplete or outdated. off: read the rows"
          + " that are currently visible. Also applies to execute."),
  MAX_BATCH_ROWS(
      ints(1, 1 << 20),
      "16384",
      "Maximum number of rows in each batch that the server sends. Batches of wide"
          + " rows are smaller."),
  TARGET(
      oneOf("primary", "replica", "any"),
      null,
      "Which server in addr to read from. primary: the primary, and fail if there is"
          + " none. replica: a replica, or the primary if no replica responds. any: any"
          + " server, preferring one that matches zone. Default: the primary, or the only"
          + " server in addr."),
  ZONE(
      of(STRING),
      null,
      "Preferred zone. Among the servers that match target, the connector prefers one"
          + " that reports this zone."),
  COMPRESSION(
      oneOf("raw", "zstd", "auto"),
      "raw",
      "Compression of query results. zstd or auto: let the server compress results,"
          + " which helps on a slow network."),
  COMPRESSION_LEVEL(
      ints(1, 22), "1", "Compression level for zstd. The server uses at most level 9.");

  /** The options that QuestDB's own clients have too, and that a connect string may hold. */
  static final Set<String> IN_CONNECT_STRING =
      Set.of("max_batch_rows", "target", "zone", "compression", "compression_level");

  private final ValueType type;
  private final String defaultValue;
  private final String doc;

  ReadOption(ValueType type, String defaultValue, String doc) {
    this.type = type;
    this.defaultValue = defaultValue;
    this.doc = doc;
  }

  /** Finds an option by its name, in any case. */
  public static Optional<ReadOption> named(String name) {
    return Stream.of(values()).filter(option -> option.key().equalsIgnoreCase(name)).findAny();
  }

  @Override
  public String key() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public ValueType type() {
    return type;
  }

  @Override
  public String defaultValue() {
    return defaultValue;
  }

  @Override
  public List<String> aliases() {
    return List.of();
  }

  @Override
  public Set<Use> uses() {
    return Use.in(Use.READ);
  }

  @Override
  public String doc() {
    return doc;
  }
}
