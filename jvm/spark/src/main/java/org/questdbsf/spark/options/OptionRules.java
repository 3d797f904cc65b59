package org.questdbsf.spark.options;

import java.io.File;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/** Rules for combinations of options. Each message names both sides and says what to do. */
public final class OptionRules {
  static final String NO_ADDR =
      "addr is not set; set it to the server, for example addr=host:9000, or put a connect string"
          + " in QDB_CLIENT_CONF before the driver starts.";

  public static final String NOT_A_ZONE =
      "is not a time zone; use a name such as Europe/Paris or UTC";

  private OptionRules() {}

  static void requireAddr(SfOptions options) {
    if (!options.isSet(SfOption.ADDR)) {
      throw missing(NO_ADDR);
    }
  }

  /** Checks the rules common to streams and batch writes. */
  static void check(SfOptions options) {
    OptionErrors refusals = new OptionErrors();
    refusals.check(() -> requireAddr(options));
    broken(options, Combination.Kind.OR).forEach(rule -> refusals.add(missing(rule.message())));
    broken(options, Combination.Kind.EXCLUDES)
        .forEach(rule -> refusals.add(conflict(rule.message())));
    refusals.check(options::allowed);
    refusals.check(() -> durable(options));
    refusals.check(() -> slots(options));
    refusals.check(() -> versions(options));
    refusals.check(() -> exactlyOnce(options));
    broken(options, Combination.Kind.NEEDS).forEach(rule -> refusals.add(missing(rule.message())));
    refusals.check(() -> zone(options));
    refusals.throwIfAny(""); // their cures may bring an option into its scope
    for (SfOption option : SfOption.values()) {
      refusals.check(() -> checkScope(options, option));
    }
    refusals.throwIfAny("");
  }

  /** Checks only the rules without which the columns of a write cannot be worked out. */
  public static void checkForColumns(SfOptions options) {
    for (Combination rule : Combination.all()) {
      boolean ofColumns = rule.kind() == Combination.Kind.OR || rule.first().startsWith("json_");
      if (ofColumns && rule.isBrokenBy(options)) {
        throw missing(rule.message());
      }
    }
    zone(options);
  }

  /** Checks the additional rules for a stream. */
  public static void checkStream(SfOptions options) {
    refuseScope(options, SfOption.Where.BATCH, "batch writes");
    if (options.on(SfOption.ATOMIC)) {
      throw conflict("atomic=on applies only to batch writes; remove it.");
    }
    // These shape the rows before the table is known.
    if (options.on(SfOption.EXACTLY_ONCE)
        || options.isSet(SfOption.VERSION_COLUMN)
        || options.isSet(SfOption.JSON_COLUMN)) {
      requireTimestamp(options);
    }
  }

  /** Rejects a stream whose timestamp neither an option nor its table names. */
  public static void requireTimestamp(SfOptions options) {
    if (!options.isSet(SfOption.TIMESTAMP) && !options.on(SfOption.SERVER_TIMESTAMP)) {
      throw missing(
          "timestamp is not set; set it to the designated timestamp column. Without it, resent rows"
              + " get a new timestamp and cannot be deduplicated. A table with timestamp=none needs"
              + " that option only while its server is unavailable. "
              + Cures.withoutTimestamps(options));
    }
  }

  /** Checks the additional rules for a batch write. */
  public static void checkBatch(SfOptions options) {
    refuseScope(options, SfOption.Where.STREAM, "streams");
    if (lacksSenderId(options)) {
      throw missing(
          "sender_id is not set; a batch write with sf_dir needs it to find the slots of earlier"
              + " runs. Use the same name for every run, for example sender_id=nightly_load.");
    }
  }

  private static boolean lacksSenderId(SfOptions options) {
    boolean slots =
        options.commitOn() == CommitOn.STORE
            || options.isSet(SfOption.SF_DIR) && !options.is(SfOption.DRAIN_ORPHANS, "off");
    return slots && !options.isSet(SfOption.SENDER_ID);
  }

  /** Whether only a stream can have these options. */
  public static boolean needStream(SfOptions options) {
    return options.isSet(SfOption.UPDATE_KEYS)
        || options.on(SfOption.EXACTLY_ONCE)
        || lacksSenderId(options);
  }

  /** Checks the additional rules for rows that get their time from the server. */
  public static void checkServerTime(SfOptions options) {
    boolean asked = options.on(SfOption.SERVER_TIMESTAMP);
    for (SfOption keys :
        List.of(SfOption.DEDUP_KEYS, SfOption.UPDATE_KEYS, SfOption.VERSION_COLUMN)) {
      if (options.isSet(keys)) {
        String why =
            " The designated timestamp is always a key. With the server's time, different rows"
                + " would be merged and resent rows would not. "
                + Cures.withoutTimestamps(options);
        throw asked
            ? conflict(
                keys
                    + " and server_timestamp=on are both set; set timestamp instead of"
                    + " server_timestamp."
                    + why)
            : missing(keys + " needs timestamp; set it to the designated timestamp column." + why);
      }
    }
    if (!asked && options.isSet(SfOption.SERVER_TIMESTAMP)) {
      throw missing(
          "timestamp is not set, and server_timestamp=off forbids the server's time; set timestamp"
              + " to the designated timestamp column.");
    }
  }

  /** Checks the additional rules for an overwrite. */
  public static void checkOverwrite(SfOptions options) {
    if (!options.on(SfOption.ALLOW_TRUNCATE)) {
      throw unsupported(
          ("Cannot overwrite %s, or delete from it: allow_truncate=off forbids removing rows. Set"
                  + " allow_truncate=on to allow it, or use mode(\"append\").")
              .formatted(options.target()));
    }
    checkStaged(options, "mode(\"overwrite\")");
  }

  /** Checks the additional rules for a write that removes no rows. */
  public static void checkAppend(SfOptions options) {
    if (options.isSet(SfOption.REPLACE_WHERE)) {
      throw conflict(
          ("replaceWhere applies only to an overwrite, but this write adds rows to %s. To replace"
                  + " the matching rows, use mode(\"overwrite\"). To append, remove replaceWhere.")
              .formatted(options.target()));
    }
  }

  /** Checks the additional rules for a write through a staging table. */
  public static void checkStaged(SfOptions options, String mode) {
    if (options.isSet(SfOption.TABLE_COLUMN)) {
      throw conflict(
          mode
              + " cannot be used with table_column: the tables are not"
              + " known in advance. Write each table separately, using the table option.");
    }
    if (options.isSet(SfOption.SF_DIR)) {
      throw conflict(
          mode
              + " cannot be used with sf_dir: rows left in a slot by an earlier run"
              + " could arrive after this write has ended. Remove "
              + Cures.slotOptions(options)
              + " from this write, or from its catalog. If rows wait in sf_dir, first send them"
              + " with questdb-sf slots drain.");
    }
  }

  private static void refuseScope(SfOptions options, SfOption.Where scope, String writes) {
    for (SfOption option : SfOption.values()) {
      if (option.where() == scope && options.isSet(option)) {
        throw conflict(
            option
                + " applies only to "
                + writes
                + "; remove it."
                + (option == SfOption.UPDATE_KEYS
                    ? " Rows then replace each other by the table's key. " + Cures.giveKey(options)
                    : ""));
      }
    }
  }

  private static List<Combination> broken(SfOptions options, Combination.Kind kind) {
    return Combination.all().stream()
        .filter(rule -> rule.kind() == kind && rule.isBrokenBy(options))
        .toList();
  }

  private static void durable(SfOptions options) {
    if (options.on(SfOption.REQUEST_DURABLE_ACK) && options.commitOn() != CommitOn.DURABLE) {
      throw conflict(
          "request_durable_ack=%s means commit_on=durable, but commit_on=%s is set; keep one."
              .formatted(options.get(SfOption.REQUEST_DURABLE_ACK), options.commitOn().text()));
    }
  }

  private static void versions(SfOptions options) {
    if (options.isSet(SfOption.VERSION_COLUMN) && options.commitOn().onDisk()) {
      throw conflict(
          "version_column with commit_on=store is not supported: an older version that waits in a"
              + " slot could arrive after a newer one and replace it. "
              + Cures.useAck(options)
              + ".");
    }
  }

  private static void exactlyOnce(SfOptions options) {
    if (!options.on(SfOption.EXACTLY_ONCE)) {
      return;
    }
    if (options.on(SfOption.SERVER_TIMESTAMP)) {
      throw conflict(
          "exactly_once=on cannot be used with server_timestamp=on: a row that is sent again would"
              + " get a different timestamp. Remove server_timestamp, and set timestamp to a column"
              + " from the source. If the source has no timestamp, add a column with"
              + " current_timestamp() before writeStream, and name it in timestamp. A repeated"
              + " micro-batch keeps that timestamp, but a repair after data loss does not.");
    }
    for (SfOption keys :
        List.of(SfOption.DEDUP_KEYS, SfOption.UPDATE_KEYS, SfOption.VERSION_COLUMN)) {
      if (options.isSet(keys)) {
        throw conflict(
            ("exactly_once=on and %s are both set, but a table has only one set of keys. If the"
                    + " rows have a unique key, deduplication already stores each row once: remove"
                    + " exactly_once. %s")
                .formatted(keys, Cures.giveKey(options)));
      }
    }
  }

  private static void slots(SfOptions options) {
    boolean dir = options.isSet(SfOption.SF_DIR);
    if (dir && File.separatorChar != '/') {
      throw new SfException(
          ErrorCode.SLOT_FILESYSTEM,
          "sf_dir: slots on disk are not supported on Windows; remove sf_dir and commit_on=store.");
    }
    if (dir && !Path.of(options.get(SfOption.SF_DIR)).isAbsolute()) {
      throw invalid(
          "sf_dir=%s must be an absolute path: executors' working directories are temporary."
              .formatted(Escaping.excerpt(options.get(SfOption.SF_DIR))));
    }
  }

  static void zone(SfOptions options) {
    String zone = options.get(SfOption.NTZ_ZONE);
    try {
      ZoneId.of(zone);
    } catch (DateTimeException e) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "ntz_zone=%s %s.".formatted(Escaping.excerpt(zone), NOT_A_ZONE),
          e);
    }
  }

  private static void checkScope(SfOptions options, SfOption option) {
    List<String> needed = option.where().settings();
    if (!options.isSet(option)
        || needed.isEmpty()
        || needed.stream().anyMatch(setting -> Combination.has(options, setting))) {
      return;
    }

    String problem =
        option.where() == SfOption.Where.STORE
            ? "with commit_on=" + options.commitOn().text() + "; remove it or set commit_on=store"
            : "without " + needed.get(0) + "; remove it";
    throw conflict(option + " has no effect " + problem + ".");
  }

  /** Returns the error for use as a table in Spark's catalog. */
  public static SfException catalog() {
    return unsupported(
        "Cannot keep a QuestDB table in Spark's own catalog (CREATE TABLE, saveAsTable, toTable)."
            + " Set spark.sql.catalog.questdb=org.questdbsf.spark.QuestDbCatalog and name it"
            + " questdb.TABLE (see `questdb-sf manual catalog`), or set the table option and call"
            + " save() or start(). With the catalog, remove addr and table from the statement, as"
            + " well as the credentials, url and dbtable. A table that already exists in QuestDB"
            + " needs no CREATE TABLE. "
            + Cures.ADD_CATALOG
            + " Without the catalog, save() needs mode(\"append\"), and SQL reads through CREATE"
            + " TEMPORARY VIEW.");
  }

  public static SfException unsupported(String message) {
    return new SfException(ErrorCode.SPARK_UNSUPPORTED, message);
  }

  public static SfException missing(String message) {
    return new SfException(ErrorCode.CONFIG_MISSING, message);
  }

  public static SfException conflict(String message) {
    return new SfException(ErrorCode.CONFIG_CONFLICT, message);
  }

  public static SfException invalid(String message) {
    return new SfException(ErrorCode.CONFIG_INVALID_VALUE, message);
  }
}
