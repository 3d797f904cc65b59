package org.questdbsf.spark.options;

import static org.questdbsf.config.Use.EVERYWHERE;
import static org.questdbsf.config.Use.EVERY_WRITE;
import static org.questdbsf.config.Use.JSON;
import static org.questdbsf.config.Use.MERGE;
import static org.questdbsf.config.Use.READ;
import static org.questdbsf.config.Use.REPAIR;
import static org.questdbsf.config.Use.REPAIR_COPY;
import static org.questdbsf.config.Use.WRITE;
import static org.questdbsf.config.Use.in;
import static org.questdbsf.config.ValueType.Kind.LIST;
import static org.questdbsf.config.ValueType.Kind.SECRET;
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
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.Option;
import org.questdbsf.config.PythonLiteral;
import org.questdbsf.config.Setting;
import org.questdbsf.config.Use;
import org.questdbsf.config.ValueType;
import org.questdbsf.metadata.PartitionUnit;

/**
 * Declares the options of the sink: type and range, default, {@link Use uses}, scope, description
 * and aliases. The option's name is the constant's name in lower case.
 *
 * <p>An option that the engine also has is bound to its {@link ConnectKey}. It has the key's uses
 * and aliases, and by default its type and description. If its description begins with the key's,
 * the options page describes the two together.
 */
public enum SfOption implements Option {
  // Server
  CONNECT_STRING(
      of(SECRET),
      null,
      EVERYWHERE,
      "Connect string (ws::... or wss::...) of up to 64 KiB. It can set any other option."),
  ADDR(
      ConnectKey.ADDR,
      ConnectKey.ADDR.doc()
          + " In Spark, you can instead set connect_string, the options host and port, or the"
          + " driver's environment variable QDB_CLIENT_CONF."),
  TLS(ConnectKey.TLS),
  TLS_VERIFY(ConnectKey.TLS_VERIFY),
  TLS_CA(ConnectKey.TLS_CA),
  TLS_ROOTS(
      ConnectKey.TLS_ROOTS,
      ConnectKey.TLS_ROOTS.doc() + " In Spark, the driver and every executor need the file."),
  TLS_ROOTS_PASSWORD(ConnectKey.TLS_ROOTS_PASSWORD),
  USERNAME(ConnectKey.USERNAME),
  PASSWORD(ConnectKey.PASSWORD),
  TOKEN(ConnectKey.TOKEN),
  OWNED_BY(ConnectKey.OWNED_BY),
  CLIENT_CERT(ConnectKey.CLIENT_CERT),
  CLIENT_KEY(ConnectKey.CLIENT_KEY),
  CLIENT_KEY_PASSWORD(ConnectKey.CLIENT_KEY_PASSWORD),
  PROXY(ConnectKey.PROXY),
  PROXY_USERNAME(ConnectKey.PROXY_USERNAME),
  PROXY_PASSWORD(ConnectKey.PROXY_PASSWORD),

  // Rows and columns
  TABLE(
      of(STRING),
      null,
      EVERYWHERE,
      "Table to write to or read from. You can also pass the name to save(), start() or load(). A"
          + " write requires either table or table_column."),
  TABLE_COLUMN(
      of(STRING),
      null,
      in(WRITE, MERGE, REPAIR),
      "String column that holds the name of each row's target table. The column itself is not"
          + " written."),
  TIMESTAMP(
      of(STRING),
      null,
      in(WRITE, MERGE, REPAIR),
      "Column to use as the designated timestamp. It can be a Timestamp, TimestampNTZ, Date, ISO"
          + " 8601 string, Int, Long, Double or Decimal (see timestamp_unit), or a field of a"
          + " struct, such as window.start. The value none creates a table with one row for each"
          + " combination of dedup_keys, unless a column has that name. Default: the column with"
          + " the same name as the table's designated timestamp. For a new table, the connector"
          + " chooses a column as the catalog does."),
  SERVER_TIMESTAMP(
      bool(),
      "off",
      in(WRITE, REPAIR),
      "Let the server assign the designated timestamp. Resent rows then cannot be deduplicated,"
          + " so you cannot combine this option with dedup_keys, update_keys, version_column or"
          + " exactly_once. Unless you set it to off, a batch write whose rows have no timestamp"
          + " column at all uses the server's clock and logs a warning."),
  TIMESTAMP_UNIT(
      oneOf("s", "ms", "us", "ns"),
      "us",
      in(WRITE, REPAIR),
      "Unit of numeric values that are written as timestamps. If unset, the connector rejects an"
          + " integer that looks like epoch seconds or milliseconds, or would be within a year of"
          + " the epoch, and any number that spells a date. It infers the unit of a Double, a"
          + " Decimal or a JSON number from its magnitude."),
  TIMESTAMP_UNITS(
      of(STRING),
      null,
      in(WRITE, REPAIR),
      "Timestamp units of individual columns, for example \"created s, updated ms\". Overrides"
          + " timestamp_unit."),
  TIME_PRECISION(
      oneOf("exact", "truncate"),
      "exact",
      in(WRITE, MERGE, REPAIR),
      "How to handle a timestamp that is more precise than its column. exact: reject the row."
          + " truncate: drop the extra digits."),
  JSON_COLUMN(
      of(STRING),
      null,
      in(WRITE, REPAIR, JSON),
      "String or binary column that holds one JSON message per row. The connector parses the"
          + " message and replaces the column with the fields of json_schema. Rows with a null"
          + " message (tombstones) are counted and skipped."),
  JSON_SCHEMA(
      of(STRING),
      null,
      in(WRITE, REPAIR, JSON),
      "Schema of the messages in json_column as a Spark DDL string, for example \"at TIMESTAMP,"
          + " fare DOUBLE\". All other options treat its fields as columns."),
  JSON_ROWS(
      of(STRING),
      null,
      in(WRITE, REPAIR, JSON),
      "Path to the rows within a JSON message, such as payload.after, or $ for the whole message."
          + " Each array on the path is exploded into rows, and so is an object that is followed"
          + " by [each]."),
  JSON_FIELDS(
      of(STRING),
      null,
      in(WRITE, REPAIR, JSON),
      "JSON paths for fields of json_schema, for example \"bid b, price [0], pair $.s, n #\". A"
          + " path is relative to the row, or to the message if it starts with $. # is the row's"
          + " position, [#] is the row's element of a parallel array, and [key] is the row's key"
          + " in an exploded object."),
  JSON_FORMATS(
      of(STRING),
      null,
      in(WRITE, REPAIR, JSON),
      "Formats of individual JSON fields, for example \"at 'dd/MMM/yyyy:HH:mm:ss Z', born days\"."
          + " Use a pattern, days or ticks for a date or timestamp, base64 for a DECIMAL, and"
          + " number for a BOOLEAN."),
  JSON_NULLS(
      of(STRING),
      null,
      in(WRITE, REPAIR, JSON),
      "Values to read as null in any field of a JSON message, for example \"'', -, N/A\"."),
  COLUMN_NAMES(
      oneOf("error", "clean"),
      "error",
      in(WRITE, REPAIR),
      "How to handle column names that are invalid in QuestDB. error: fail the query. clean:"
          + " replace the invalid characters, so that avg(v) becomes avg_v. Other options accept"
          + " either name."),
  SYMBOLS(
      of(LIST), null, in(WRITE, REPAIR), "String columns to write as SYMBOL instead of VARCHAR."),
  COLUMN_TYPES(
      of(STRING),
      null,
      in(READ, WRITE, REPAIR),
      "QuestDB types of individual columns, for example \"dev UUID, ip IPV4, h LONG256, g"
          + " GEOHASH(6c)\". Order of precedence: this option, the type in the existing table,"
          + " questdb.type in the column's metadata, the default mapping."),
  NULLS_BOOLEAN(
      ConnectKey.NULLS_BOOLEAN.type(),
      "error",
      in(WRITE, MERGE, REPAIR),
      nulls("BOOLEAN", "false")),
  NULLS_BYTE(ConnectKey.NULLS_BYTE.type(), "error", in(WRITE, MERGE, REPAIR), nulls("BYTE", "0")),
  NULLS_SHORT(
      ConnectKey.NULLS_SHORT.type(), "error", in(WRITE, MERGE, REPAIR), nulls("SHORT", "0")),
  NULLS_CHAR(oneOf("error", "zero"), "error", in(WRITE, MERGE, REPAIR), nulls("CHAR", "0")),
  SENTINEL_VALUES(
      oneOf("error", "null"),
      "error",
      in(WRITE, MERGE, REPAIR),
      "How to handle values that QuestDB reads as null: the minimum Int and Long, infinities, the"
          + " address 0.0.0.0 and the CHAR U+0000. error: reject the row. null: write null."),
  UNSUPPORTED(
      oneOf("error", "skip", "json", "flatten"),
      "error",
      in(WRITE, REPAIR),
      "How to handle columns that have no QuestDB type (struct, map, variant, interval, some"
          + " arrays). error: fail the query. skip: omit the columns. json: write the values as"
          + " JSON strings. flatten: write each field of a struct as its own column (a.b becomes"
          + " a_b), and write maps, variants and arrays that cannot be DOUBLE[] as JSON strings."),
  NTZ_ZONE(
      ConnectKey.NTZ_ZONE.type(),
      "UTC",
      in(READ, WRITE, MERGE, REPAIR),
      "Time zone used to convert TimestampNTZ values. A column with a recorded type keeps its"
          + " recorded time zone. Outside a UTC session, [dates and local"
          + " times](types.md#dates-and-time-zones) for any other timestamp column need this"
          + " option."),
  RECORD_TYPES(
      ConnectKey.RECORD_TYPES.type(),
      "on",
      in(READ, WRITE, MERGE, REPAIR),
      "Record the Spark types of new columns in the table questdb_sf_types, so that reads return"
          + " the same types. Applies to Date, TimestampNTZ, nanosecond timestamps, and strings"
          + " with a length or a collation. off: record no types, and ignore existing records."),
  DECIMALS_DOUBLE(
      of(LIST),
      null,
      in(WRITE, REPAIR),
      "Decimal columns to write as DOUBLE, which can lose precision. Listing a DOUBLE field of"
          + " json_schema allows the connector to round its values."),

  // Tables
  CREATE_TABLE(
      bool(),
      "on",
      in(WRITE, REPAIR),
      "Create the table at the start if it does not exist, using partition_by, ttl and dedup_keys."
          + " A table that a stream has already written is created again only if you set this"
          + " option to on yourself."),
  PARTITION_BY(
      oneOf(Stream.of(PartitionUnit.values()).map(PartitionUnit::sql).toArray(String[]::new)),
      "DAY",
      in(WRITE, MERGE, REPAIR),
      "Partition size of a table that the connector creates. Partitions of minutes require"
          + " QuestDB 10.3."),
  PARTITION_COLUMNS(
      of(LIST),
      null,
      in(WRITE, MERGE, REPAIR),
      "Partition columns of a table that the connector creates, by which a dynamic overwrite"
          + " replaces rows. partitionBy and PARTITIONED BY set this option, except in a stream"
          + " with start(), for which Spark does not pass them on."),
  TTL(
      of(STRING),
      null,
      in(WRITE, MERGE, REPAIR),
      "Time to live (retention period) of a table that the connector creates, such as 30 DAYS."),
  DEDUP_KEYS(
      of(LIST),
      null,
      in(WRITE, MERGE, REPAIR),
      "Deduplication keys (DEDUP UPSERT KEYS) of a table that the connector creates, in addition"
          + " to the designated timestamp. An existing table must have the same keys. Default:"
          + " update_keys."),
  ON_MISSING_TABLE(
      oneOf("fail", "create"),
      null,
      in(WRITE, REPAIR),
      "What to do if the table is missing at startup or is dropped while the query runs. fail: fail"
          + " the query, even if the connector cannot look the table up through SQL. create: create"
          + " the table as configured. If in-flight rows made the server recreate the table without"
          + " deduplication keys, the connector enables dedup_keys on it. By default, create_table"
          + " decides."),
  NEW_COLUMNS(
      oneOf("add", "error"),
      "add",
      in(WRITE, MERGE, REPAIR),
      "Schema evolution: how to handle a column that the existing table does not have. add: add"
          + " the column to the table. error: reject the rows, which catches misspelled names. In"
          + " the catalog, the default is error. Delta Lake's mergeSchema=true means add, and"
          + " mergeSchema=false means error."),
  REQUIRE_DEDUP(
      bool(),
      "off",
      in(WRITE, MERGE, REPAIR),
      "Fail the write if the table has no deduplication keys (DEDUP UPSERT KEYS)."),
  ALLOW_TRUNCATE(
      bool(),
      "on",
      in(WRITE, MERGE, REPAIR),
      Where.BATCH,
      "Allow overwrites and deletes to remove rows from the table. Old rows are removed only"
          + " after the server has applied all new rows. Set it to off to reject them."),
  PARTITION_OVERWRITE_MODE(
      oneOf("static", "dynamic"),
      null,
      in(WRITE, MERGE, REPAIR),
      Where.BATCH,
      "Which rows mode(\"overwrite\") replaces. static: all rows. dynamic: each local day that"
          + " receives new rows, or each partition if it is shorter. Also spelled overwrite-mode or"
          + " partitionOverwriteMode. Default: spark.sql.sources.partitionOverwriteMode.",
      "partitionoverwritemode",
      "overwrite-mode"),
  REPLACE_WHERE(
      of(STRING),
      null,
      in(WRITE, MERGE, REPAIR),
      Where.BATCH,
      "Selective overwrite: make mode(\"overwrite\") replace only the rows that match this Spark"
          + " SQL condition, as in Delta Lake. All new rows must match the condition. Overrides"
          + " spark.sql.sources.partitionOverwriteMode. Also spelled replaceWhere. Set this option"
          + " on a single write, not on a catalog or in a connect string.",
      "replacewhere"),
  OVERWRITE_SCHEMA(
      bool(),
      "off",
      in(WRITE, MERGE, REPAIR),
      Where.BATCH,
      "Reject an overwrite that would not leave the table with the DataFrame's columns. save() can"
          + " only add columns, whereas saveAsTable replaces them. Also spelled overwriteSchema.",
      "overwriteschema"),
  ATOMIC(
      bool(),
      null,
      in(WRITE, MERGE, REPAIR),
      "By default, an append to a table without deduplication keys is committed by the driver, and"
          + " is exactly once. With off, tasks write to the table directly, so a retry can"
          + " duplicate rows. With on, a batch append is one transaction, also if it is large or"
          + " the table has keys; on cannot be combined with sf_dir or table_column."),
  TXN_APP_ID(
      of(STRING),
      null,
      in(WRITE, MERGE, REPAIR),
      Where.BATCH,
      "Name of the job that makes an idempotent append, as in Delta Lake. Requires txn_version."
          + " Also spelled txnAppId.",
      "txnappid"),
  TXN_VERSION(
      of(STRING),
      null,
      in(WRITE, MERGE, REPAIR),
      Where.BATCH,
      "Whole number that identifies an append of that job. An append with the same txn_app_id,"
          + " version, table and rows is skipped for 90 days. Requires a table without"
          + " deduplication keys. Also spelled txnVersion.",
      "txnversion"),
  ATOMIC_MAX_BYTES(
      ValueType.size(1),
      "1g",
      EVERY_WRITE,
      Where.BATCH,
      "Maximum size of an append with atomic=on, in encoded bytes. The server merges the whole"
          + " append in memory, as one transaction."),
  VERSION_COLUMN(
      of(STRING),
      null,
      in(WRITE, REPAIR),
      "Column that decides which row is kept if several rows have the same deduplication keys. The"
          + " highest value wins, and an append skips a row if the stored row has a higher one. It"
          + " cannot be a key. Spark shuffles and sorts the batch. Requires a table with"
          + " deduplication keys, and commit_on=ack."),
  EXACTLY_ONCE(
      bool(),
      "off",
      in(WRITE),
      "Give each row of an append-mode stream an ID, for store-and-forward or repairs. Other"
          + " streams are exactly once without it. The column sf_row_id must be the table's"
          + " deduplication key together with the designated timestamp. Spark shuffles and sorts"
          + " each micro-batch. Also works in foreachBatch. The option gets no new features."),
  UPDATE_KEYS( // a merge takes it only to reject it, as any batch write does
      of(LIST),
      null,
      in(WRITE, MERGE),
      Where.STREAM,
      "Columns that identify the row to replace in outputMode(\"update\"), in addition to the"
          + " designated timestamp. Must match the table's deduplication keys. Required for a"
          + " stateful query in update mode, where the default is dedup_keys."),

  // Delivery
  COMMIT_ON(
      oneOf("ack", "store", "durable"),
      "ack",
      EVERY_WRITE,
      "When a task commits. ack: after the server has acknowledged the rows. store: after the"
          + " rows are synced to a slot in sf_dir. durable: after the server has confirmed that"
          + " the rows are replicated, or with request_durable_ack=local, that they are on its"
          + " disk. Must be set explicitly if sf_dir is set."),
  REQUEST_DURABLE_ACK(
      ConnectKey.REQUEST_DURABLE_ACK,
      ConnectKey.REQUEST_DURABLE_ACK.doc()
          + " In Spark, any value other than off implies commit_on=durable."),
  SF_DIR(
      ConnectKey.SF_DIR,
      "Directory for slots on each executor's local disk. Required for commit_on=store. The other"
          + " modes use the directory only to drain slots from earlier runs."),
  SF_DIR_IS_PERSISTENT(
      bool(),
      "off",
      in(WRITE),
      Where.STORE,
      "Confirm that sf_dir is on persistent storage that outlives executors. Required with"
          + " Kubernetes, YARN, a managed platform or dynamic allocation."),
  SENDER_ID(
      ConnectKey.SENDER_ID,
      of(STRING),
      null,
      Where.ANY,
      "Prefix for slot names, made of letters, digits, _ and -. Default: spark- followed by the"
          + " query ID. Required for a batch write with sf_dir, except in foreachBatch, or if"
          + " drain_orphans is off and commit_on is not store. In foreachBatch, it also"
          + " identifies a write among several to the same table."),
  TARGET_ID(ConnectKey.TARGET_ID, Where.SF_DIR),
  SF_DURABILITY(
      ConnectKey.SF_DURABILITY,
      oneOf("memory", "periodic", "flush"),
      "flush",
      Where.STORE,
      "When to sync rows to disk. flush: at every task commit. periodic: every"
          + " sf_sync_interval_millis. memory: never. With periodic or memory, a power failure on"
          + " the executor's host can lose committed rows."),
  SF_SYNC_INTERVAL_MILLIS(ConnectKey.SF_SYNC_INTERVAL_MILLIS, Where.STORE),
  SF_MAX_TOTAL_BYTES(
      ConnectKey.SF_MAX_TOTAL_BYTES,
      "Maximum size of an executor's unacknowledged data. Writes with the same servers, sf_dir"
          + " and limit share this budget. Orphaned slots do not count toward it. Default: 128m,"
          + " or 10g with commit_on=store."),
  SF_MAX_SEGMENT_BYTES(
      ConnectKey.SF_MAX_SEGMENT_BYTES,
      ConnectKey.SF_MAX_SEGMENT_BYTES.type(),
      null,
      "Size of a buffer segment. Default: 4m, reduced if necessary so that two segments per lane"
          + " (pooled writer) fit in half of sf_max_total_bytes."),
  SF_MIN_FREE_BYTES(ConnectKey.SF_MIN_FREE_BYTES, Where.STORE),
  SF_FORMAT(ConnectKey.SF_FORMAT, Where.STORE),
  DRAIN_ORPHANS(
      ConnectKey.DRAIN_ORPHANS,
      Where.SF_DIR,
      "Which orphaned slots (slots of stopped processes) to drain. off: none. own: slots with the"
          + " same sender_id. all or on: every slot in sf_dir. Slots for other servers are"
          + " skipped."),
  MAX_LANES(
      ints(1, 4096),
      null,
      in(WRITE, MERGE, REPAIR),
      "Maximum number of pooled writers (lanes) per executor for this query, which limits how"
          + " many of its tasks write concurrently. Default: no limit."),
  MAX_CONNECTIONS(
      ints(3, 1_000_000),
      null,
      EVERYWHERE,
      "Maximum number of connections to one server, shared by all writes of the application. Each"
          + " scan of a read can use a third of this number. Default: three quarters of the"
          + " server's http.net.connection.limit, or 192 if the server does not report its limit."),
  DRAIN_ON_STOP_MILLIS(
      ValueType.millis(0),
      "5000",
      in(WRITE, MERGE, REPAIR),
      "How long an executor keeps draining its slots at shutdown. The deadline applies to all"
          + " lanes together."),
  FRAME_ROWS(ConnectKey.FRAME_ROWS),
  FRAME_BYTES(ConnectKey.FRAME_BYTES),
  LINGER_MILLIS(
      ValueType.millis(0),
      null,
      in(WRITE, MERGE),
      "How long a task buffers a row before it sends a partly filled frame. Each frame is a"
          + " transaction. Default: 100 in Real-Time Mode. Otherwise, rows are buffered until the"
          + " frame is full or the task ends. A table without deduplication keys requires"
          + " atomic=off."),

  // Errors
  ON_SCHEMA_ERROR(ConnectKey.ON_SCHEMA_ERROR, false),
  ON_PARSE_ERROR(ConnectKey.ON_PARSE_ERROR, false),
  ON_SECURITY_ERROR(ConnectKey.ON_SECURITY_ERROR, false),
  ON_WRITE_ERROR(ConnectKey.ON_WRITE_ERROR, true),
  ON_INTERNAL_ERROR(ConnectKey.ON_INTERNAL_ERROR, true),
  ON_UNKNOWN_ERROR(ConnectKey.ON_UNKNOWN_ERROR, true),
  ON_SERVER_ERROR(
      ConnectKey.ON_SERVER_ERROR,
      ConnectKey.ON_SERVER_ERROR.type(),
      null,
      ConnectKey.ON_SERVER_ERROR.doc()),
  ON_ROW_ERROR(
      oneOf("fail", "dead_letter"),
      "fail",
      in(WRITE, REPAIR, REPAIR_COPY),
      "How to handle an invalid record, which has a value that its column cannot store. fail:"
          + " fail the task. dead_letter: write the record to dead_letter_dir and continue."),
  DEAD_LETTER_DIR(
      of(STRING),
      null,
      in(WRITE, REPAIR, REPAIR_COPY),
      "Directory of the dead-letter queue (DLQ) for rejected rows and frames. Can be any Hadoop"
          + " path. Required with on_row_error=dead_letter, and with any drop policy, such as"
          + " on_server_error=drop."),
  DEAD_LETTER_DIR_IS_PERSISTENT(
      bool(),
      "off",
      in(WRITE, REPAIR, REPAIR_COPY),
      "Confirm that a local dead_letter_dir is on persistent storage that outlives executors."
          + " Required for a local directory on any cluster or managed platform."),
  MAX_DEAD_LETTER_ROWS(
      ints(1, Integer.MAX_VALUE),
      "10000",
      in(WRITE, REPAIR, REPAIR_COPY),
      "Maximum number of rows that one task can send to the dead-letter queue through"
          + " on_row_error before the task fails. If unset, a stream only logs a warning, unless"
          + " most messages of the micro-batch are invalid. A slot that is drained after its lane"
          + " or process has ended halts above this limit if most of its rows are invalid. In a"
          + " batch job, or if this option is set, a run of mostly invalid rows from one task can"
          + " also halt the slot."),
  MAX_FRAME_REJECTIONS(ConnectKey.MAX_FRAME_REJECTIONS),
  POISON_MIN_ESCALATION_WINDOW_MILLIS(ConnectKey.POISON_MIN_ESCALATION_WINDOW_MILLIS),

  // Connection
  INITIAL_CONNECT(
      oneOf("fail", "wait"),
      "fail",
      in(WRITE, MERGE, REPAIR),
      "What to do if the driver's first connection attempt suggests a configuration error: an"
          + " unknown host, a port without QWP, a TLS mismatch, an untrusted certificate, or a"
          + " missing file or environment variable. fail: stop with an error. wait: retry as in an"
          + " outage, for jobs that start before their server or its DNS name exists. The"
          + " connector always retries if the server is merely unavailable, or if these errors"
          + " occur after the first connection."),
  CONNECT_TIMEOUT(ConnectKey.CONNECT_TIMEOUT),
  AUTH_TIMEOUT_MS(ConnectKey.AUTH_TIMEOUT_MS),
  SQL_PATH(ConnectKey.SQL_PATH),
  ACK_TIMEOUT_MILLIS(
      ConnectKey.ACK_TIMEOUT_MILLIS,
      ConnectKey.ACK_TIMEOUT_MILLIS.doc()
          + " For a read or execute, this is how long to wait for the server to respond, and the"
          + " default is ten minutes."),
  RECONNECT_INITIAL_BACKOFF_MILLIS(ConnectKey.RECONNECT_INITIAL_BACKOFF_MILLIS),
  RECONNECT_MAX_BACKOFF_MILLIS(ConnectKey.RECONNECT_MAX_BACKOFF_MILLIS),
  RECONNECT_MAX_DURATION_MILLIS(
      ConnectKey.RECONNECT_MAX_DURATION_MILLIS,
      ConnectKey.RECONNECT_MAX_DURATION_MILLIS.type(),
      null,
      ConnectKey.RECONNECT_MAX_DURATION_MILLIS.doc()
          + " Default: 0 for streams, their reads and commit_on=store in foreachBatch, 300000 for"
          + " other batch writes, and 30000 for other reads."),
  DURABLE_ACK_KEEPALIVE_INTERVAL_MILLIS(ConnectKey.DURABLE_ACK_KEEPALIVE_INTERVAL_MILLIS),
  ERROR_INBOX_CAPACITY(ConnectKey.ERROR_INBOX_CAPACITY),
  MAX_SYMBOLS_PER_SLOT(
      ConnectKey.MAX_SYMBOLS_PER_SLOT,
      ConnectKey.MAX_SYMBOLS_PER_SLOT.doc() + " The lane then opens a new connection or slot."),
  MAX_NAME_LEN(ConnectKey.MAX_NAME_LEN),

  // Rules and warnings
  ALLOW(
      ConnectKey.ALLOW.type(),
      null,
      EVERYWHERE,
      "Error codes of the [rules](errors.md#rules-that-allow-lifts) to lift, if the rejected result"
          + " is what you intend. Adds to the catalog's list, which SQL can"
          + " [change](catalog.md#lift-a-rejection-in-sql)."),
  IGNORE_WARNINGS(
      of(LIST),
      null,
      in(READ, WRITE, MERGE, REPAIR),
      "Codes of the [warnings](warnings.md) to leave out of the log, the events and the UI. Applies"
          + " to reads and statements too, and adds to the catalog's list. A warning of missing"
          + " rows cannot be ignored.");

  /** The scope of an option. Setting it outside its scope is an error. */
  public enum Where {
    ANY,
    /** On a stream, not in a batch write. */
    STREAM,
    /** In a batch write, not on a stream. */
    BATCH,
    STORE("commit_on=store"),
    SF_DIR("sf_dir");

    private final List<String> settings;

    Where(String... settings) {
      this.settings = List.of(settings);
    }

    /** The settings of which an option in this scope needs one; empty if it needs none. */
    public List<String> settings() {
      return settings;
    }
  }

  private final String key = name().toLowerCase(Locale.ROOT);
  private final ConnectKey connectKey;
  private final ValueType type;
  private final Setting byDefault;
  private final Set<Use> uses;
  private final Where where;
  private final String doc;
  private final List<String> aliases;

  /** Defines a policy for rejected frames. Transient categories are retried by default. */
  SfOption(ConnectKey connectKey, boolean retried) {
    this(connectKey, connectKey.type(), retried ? "retry" : "halt", connectKey.doc());
  }

  SfOption(ConnectKey connectKey) {
    this(connectKey, Where.ANY);
  }

  SfOption(ConnectKey connectKey, Where where) {
    this(connectKey, where, connectKey.doc());
  }

  SfOption(ConnectKey connectKey, String doc) {
    this(connectKey, Where.ANY, doc);
  }

  SfOption(ConnectKey connectKey, Where where, String doc) {
    this(connectKey, connectKey.type(), connectKey.defaultText(ConfigPreset.SINK), where, doc);
  }

  SfOption(ConnectKey connectKey, ValueType type, String defaultValue, String doc) {
    this(connectKey, type, defaultValue, Where.ANY, doc);
  }

  SfOption(ConnectKey connectKey, ValueType type, String defaultValue, Where where, String doc) {
    this(connectKey, type, defaultValue, connectKey.uses(), where, doc, connectKey.aliases());
  }

  SfOption(ValueType type, String defaultValue, Set<Use> uses, String doc) {
    this(type, defaultValue, uses, Where.ANY, doc);
  }

  SfOption(
      ValueType type,
      String defaultValue,
      Set<Use> uses,
      Where where,
      String doc,
      String... aliases) {
    this(null, type, defaultValue, uses, where, doc, List.of(aliases));
  }

  SfOption(
      ConnectKey connectKey,
      ValueType type,
      String defaultValue,
      Set<Use> uses,
      Where where,
      String doc,
      List<String> aliases) {
    this.connectKey = connectKey;
    this.type = type;
    this.byDefault = defaultValue == null ? null : parse(defaultValue);
    this.uses = uses;
    this.where = where;
    this.doc = doc;
    this.aliases = aliases;
  }

  private static String nulls(String type, String zero) {
    return "How to handle nulls, which %s cannot store. error: reject the row. zero: write %s.%s"
        .formatted(
            type,
            zero,
            type.equals("CHAR")
                ? ""
                : " Also needed to omit such a column, or to add one to a table with rows.");
  }

  @Override
  public String key() {
    return key;
  }

  /** The matching engine key, if any. */
  public Optional<ConnectKey> connectKey() {
    return Optional.ofNullable(connectKey);
  }

  @Override
  public ValueType type() {
    return type;
  }

  @Override
  public String defaultValue() {
    return byDefault == null ? null : byDefault.text();
  }

  public Setting byDefault() {
    return byDefault;
  }

  /** Parses a value of this option. The text of an enum value is its canonical word. */
  Setting parse(String given) {
    if (this == REPLACE_WHERE && given.isBlank()) {
      // The usual advice, to remove the option, would delete all rows.
      throw OptionRules.invalid(
          "replaceWhere is empty. Set it to the condition that selects the rows to replace.");
    }
    String value =
        type.isSecret() ? given : PythonLiteral.entries(given).map(this::joined).orElse(given);
    if ((this == IGNORE_WARNINGS || this == ALLOW) && value.isBlank()) {
      return new Setting("", List.of());
    }
    String text = type.kind() == ValueType.Kind.BOOL ? value.toLowerCase(Locale.ROOT) : value;
    Object parsed = type.parse(key, text);
    return new Setting(type.kind() == ValueType.Kind.ENUM ? (String) parsed : text, parsed);
  }

  private String joined(List<String> entries) {
    boolean list =
        type.kind() == ValueType.Kind.LIST || this == COLUMN_TYPES || this == TIMESTAMP_UNITS;
    if (!list && entries.size() > 1) {
      throw OptionRules.invalid(
          "%s takes one value, but is a list of %s; keep one.".formatted(key, entries.size()));
    }
    return String.join(",", entries);
  }

  @Override
  public Set<Use> uses() {
    return uses;
  }

  public Where where() {
    return where;
  }

  /** Whether the value must never be shown. */
  public boolean secret() {
    return type.isSecret();
  }

  @Override
  public String doc() {
    return doc;
  }

  /** Finds an option by its lower-case name or alias. */
  static Optional<SfOption> named(String name) {
    return Stream.of(values())
        .filter(option -> option.key.equals(name) || option.aliases.contains(name))
        .findAny();
  }

  @Override
  public List<String> aliases() {
    return aliases;
  }

  @Override
  public String toString() {
    return key;
  }
}
