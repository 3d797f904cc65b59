package org.questdbsf.spark.options;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.metadata.Sql;
import org.questdbsf.runtime.StandIns;

/**
 * Advice that several messages share. Each text names every step that the write's options make
 * necessary, so that the next run meets no second refusal. {@code make mistakes} follows them all.
 */
public final class Cures {
  /** How a running session gets the catalog. */
  public static final String ADD_CATALOG =
      "If the session lacks the catalog, call spark.conf.set(\"spark.sql.catalog.questdb\","
          + " \"org.questdbsf.spark.QuestDbCatalog\") and"
          + " spark.conf.set(\"spark.sql.catalog.questdb.addr\", \"HOST:9000\"), and set tls,"
          + " tls_roots, any proxy and the credentials in the same way.";

  /** Where to run the SQL that Spark cannot pass on. */
  public static final String IN_QUESTDB =
      "With questdb-sf sql or QuestDB's web console, not in Spark";

  /** The conditions by which rows can be replaced or deleted. */
  public static final String EXACT_CONDITIONS =
      "Combine these with AND, OR and NOT: comparisons of the designated timestamp or its to_date,"
          + " year or date_trunc, and of numeric, boolean, date and timestamp columns, with"
          + " constants; =, IN and prefix, suffix or substring matches on strings; IS NULL. CHAR(n)"
          + " and collated columns are not supported. For any other condition, read a time range,"
          + " filter it in Spark, and overwrite that range with the rows to keep; see `questdb-sf"
          + " manual overwriting`.";

  /** The timestamp with which the results of a group replace each other. */
  public static final String TIMESTAMP_OF_GROUP =
      "The timestamp is part of the key, so it must be a time that the query groups by, such as"
          + " window.start. If the query groups by no timestamp, set timestamp=none.";

  /** What to do if rows with deduplication keys have no timestamp. Only the user knows the aim. */
  public static final String KEYS_WITHOUT_TIMESTAMPS =
      "The timestamp is part of the key, so current_timestamp() would add a row with each write. To"
          + " keep one row for each key, set timestamp=none and dedup_keys for a new table."
          + " To keep a history of each key, name the column with the event's time instead, as in"
          + " option(\"timestamp\", \"event_time\").";

  private Cures() {}

  /**
   * The statement that stores the results of complete mode, in the syntax that Python and Scala
   * share. It names the static mode, because a session's dynamic one would keep outdated days.
   */
  public static String overwriteEachBatch(SfOptions options, String table) {
    String stated =
        Stream.of(SfOption.ADDR, SfOption.TIMESTAMP)
            .filter(options::isSet)
            .map(option -> ".option(\"%s\", \"%s\")".formatted(option.key(), options.get(option)))
            .collect(Collectors.joining());
    return ("call this in foreachBatch, and add any other options for the connection and the"
                + " columns:"
                + " df.write.format(\"questdb-sf\").mode(\"overwrite\")%s.option(\"partitionOverwriteMode\","
                + " \"static\").save(\"%s\")")
        .formatted(stated, StandIns.shown(table));
  }

  /** The statement that gives an existing table keys, and where to run it. */
  public static String enableKeys(String table, String keysAsSql) {
    return "%s, run: ALTER TABLE %s DEDUP ENABLE UPSERT KEYS(%s)"
        .formatted(IN_QUESTDB, Sql.identifier(StandIns.shown(table)), keysAsSql);
  }

  /** How a table gets a key. The option {@code dedup_keys} alone changes no existing table. */
  public static String giveKey(SfOptions options) {
    return ("A new table gets its key from dedup_keys, and an existing one"
            + " from ALTER TABLE %s DEDUP ENABLE UPSERT KEYS(…) with the designated timestamp"
            + " and the key columns. Rows with equal values in these deduplication keys replace"
            + " each other.")
        .formatted(options.text(SfOption.TABLE).map(Sql::identifier).orElse("…"));
  }

  /**
   * The fix for a stream's missing keys if it can have row IDs. The table exists when the user
   * reads it, and row IDs in that table would merge the rows of its other writers. A write with
   * {@code dedup_keys} rejects row IDs, and gets {@link #addUniqueKey}.
   *
   * @param options must have a timestamp
   * @param inBatch whether it is a batch write, for which the catalog creates no table with row IDs
   */
  public static String useRowIds(SfOptions options, boolean inBatch) {
    if (options.isSet(SfOption.DEDUP_KEYS)) {
      return addUniqueKey(options);
    }
    return ("To store each row once, write to a new table with %stimestamp=%s, create_table=on and"
            + " exactly_once=on. Earlier rows stay in this one. To keep this table, see"
            + " `questdb-sf manual exactly-once`.")
        .formatted(inBatch ? "format(\"questdb-sf\"), " : "", options.get(SfOption.TIMESTAMP));
  }

  /** The fix for duplicates that only {@code atomic=off} allows. */
  public static String useExactWrites() {
    return "To store each later row once, remove atomic=off.";
  }

  /** The fix for a stream's missing keys if it cannot have row IDs. */
  public static String addUniqueKey(SfOptions options) {
    return ("If the rows have a unique key, run ALTER TABLE %s DEDUP ENABLE UPSERT KEYS(…) in"
            + " QuestDB, with the designated timestamp and that key. Rows with equal keys replace"
            + " each other.")
        .formatted(options.text(SfOption.TABLE).map(Sql::identifier).orElse("…"));
  }

  /**
   * What replaces a dynamic overwrite whose table lacks its partitioning.
   *
   * @param columns the partitioning, as text for a message
   */
  public static String keepOtherPartitions(String columns) {
    return ("Without it, an overwrite would also delete the rows with other values"
            + " of %1$s. To reload only some values, set replaceWhere to a condition on those"
            + " values and the time range, in place of the partitioning and the option"
            + " partitionOverwriteMode. In SQL, use INSERT INTO ... REPLACE WHERE.")
        .formatted(columns);
  }

  /** What to do if the rows have no timestamp. The server's time never suits a table with keys. */
  public static String withoutTimestamps(SfOptions options) {
    if (Stream.of(SfOption.DEDUP_KEYS, SfOption.UPDATE_KEYS, SfOption.VERSION_COLUMN)
        .anyMatch(options::isSet)) {
      return KEYS_WITHOUT_TIMESTAMPS;
    }
    return options.isSet(SfOption.SERVER_TIMESTAMP) || options.on(SfOption.EXACTLY_ONCE)
        ? "This write needs a timestamp in each row."
        : "Use server_timestamp=on only if the rows have no timestamp of their own.";
  }

  /**
   * Asks for the timestamp of a new table whose keys name none of its time columns. A version is
   * never offered, since it would become a key.
   */
  public static String chooseTimeForKeys(SfOptions options, List<String> keys, List<String> times) {
    String version = options.text(SfOption.VERSION_COLUMN).orElse(null);
    List<String> offered = times.stream().filter(name -> !name.equalsIgnoreCase(version)).toList();
    return "timestamp is not set. The designated timestamp of the new %s will be a deduplication key too, but its keys %s name no timestamp column. To keep one row for each key, set timestamp=none.%s"
        .formatted(
            options.target(),
            keys,
            offered.isEmpty()
                ? ""
                : " To keep a row for each key and time, as for events, set %s."
                    .formatted(
                        offered.size() == 1
                            ? "timestamp=" + offered.get(0)
                            : "timestamp to one of " + offered));
  }

  /** What identifies the rows of JSON messages that have no key of their own. */
  public static String messageKey(SfOptions options) {
    return "Kafka's topic, partition and offset"
        + (options.isSet(SfOption.JSON_ROWS)
            ? ", with a field whose path in json_fields is #"
            : "");
  }

  /** How to leave {@code commit_on=store}. The write keeps {@code sf_dir}, to send waiting rows. */
  public static String useAck(SfOptions options) {
    String unused =
        names(
            Stream.of(SfOption.values())
                .filter(option -> option.where() == SfOption.Where.STORE && options.isSet(option)));
    return "Use commit_on=ack" + (unused.isEmpty() ? "" : " and remove " + unused);
  }

  /** The options that must go together with {@code sf_dir}, and that option first. */
  public static String slotOptions(SfOptions options) {
    SfOptions rest = options.withoutSlots();
    Stream<SfOption> gone =
        Stream.of(SfOption.values()).filter(option -> options.isSet(option) && !rest.isSet(option));
    return names(Stream.concat(Stream.of(SfOption.SF_DIR), gone).distinct());
  }

  private static String names(Stream<SfOption> options) {
    return options.map(SfOption::key).collect(Collectors.joining(", "));
  }
}
