package org.questdbsf.spark.options;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The table of other connectors' options. They are refused, because few mean exactly the same here;
 * {@link BorrowedOptions} has the exceptions. A corrected statement leaves one out only if that
 * changes neither the rows nor their protection.
 */
public final class ForeignOptions {
  private static final String JDBC = "JDBC's";
  private static final String DELTA = "Delta's";
  private static final String ICEBERG = "Iceberg's";
  private static final String KAFKA = "Kafka's";
  private static final String MONGO = "MongoDB's";
  private static final String CLIENT = "the QuestDB client's";
  private static final String OTHER = "another connector's";
  private static final String KEYS =
      "a row replaces the one with the same timestamp and keys, which a new table gets from"
          + " dedup_keys, and an existing one from ALTER TABLE … DEDUP ENABLE"
          + " UPSERT KEYS(…)";

  private static final Pattern SUBQUERY =
      Pattern.compile("(?is)\\s*+\\((.*)\\)\\s*+(?:as\\s++)?\\w*+\\s*+");

  private static final Pattern TABLE_CLAUSES =
      Pattern.compile(
          "(?i)(?:TIMESTAMP ?\\((?<time>\\w+)\\) ?)?(?:PARTITION BY (?<unit>[a-z]++) ?)?"
              + "(?:TTL (?<ttl>\\d+ ?[a-z]++) ?)?(?:WAL ?)?"
              + "(?:DEDUP UPSERT KEYS ?\\((?<keys>[\\w, ]+)\\))?;?");

  /** Patterns of SQL's types, each with QuestDB's name. */
  private static final Map<String, String> SQL_TYPES =
      Map.of(
          "(VAR)?CHAR ?\\(\\d+\\)|TEXT|STRING",
          "VARCHAR",
          "BIGINT",
          "LONG",
          "INTEGER",
          "INT",
          "SMALLINT",
          "SHORT",
          "TINYINT",
          "BYTE",
          "REAL",
          "FLOAT",
          "DOUBLE PRECISION",
          "DOUBLE");

  private ForeignOptions() {}

  /** All entries. The first that matches a name applies. */
  public static List<ForeignOption> all() {
    return Stream.of(ofServers(), ofTables(), ofWrites(), ofReads(), ofFiles(), ofTuning())
        .flatMap(List::stream)
        .toList();
  }

  public static Optional<ForeignOption> named(String name) {
    String squeezed = ForeignOption.squeezed(name);
    return all().stream().filter(option -> squeezed.matches(option.pattern())).findFirst();
  }

  private static List<ForeignOption> ofServers() {
    return List.of(
        new ForeignOption(
            OTHER,
            "url uri jdbcUrl connection.uri connection.url bootstrap.servers address endpoint"
                + " server servers hosts es.nodes sfUrl dsn",
            "use addr=HOST:PORT with QuestDB's HTTP port, usually 9000",
            ForeignAddress::translate),
        renamed(OTHER, "hostname serverName *connection.host", "host"),
        new ForeignOption(
            CLIENT,
            "conf config conf_str from_conf client.conf client.conf.string connectionString",
            "use connect_string, which begins with ws:: or wss::",
            ForeignAddress::translate),
        renamed(OTHER, "uid httpUsername sfUser connection.user", "username"),
        renamed(OTHER, "pwd passwd httpPassword sfPassword connection.password", "password"),
        renamed(OTHER, "accessToken authToken bearerToken httpToken apiKey", "token"),
        new ForeignOption(
            OTHER,
            "ssl sslmode useSSL enableTls ssl.enabled encrypt secure security.protocol protocol"
                + " scheme",
            "use tls=on or tls=off",
            ForeignAddress::translateTls),
        renamed(OTHER, "sslrootcert ssl.truststore.location ssl.ca.location", "tls_roots"),
        renamed(KAFKA, "ssl.truststore.password", "tls_roots_password"),
        new ForeignOption(
            OTHER,
            "ssl*",
            "use tls=on, with tls_roots, client_cert and client_key as needed",
            (draft, value) -> {
              draft.doubtConnection();
              draft.leaveToUser();
            }),
        byHand(
            OTHER,
            "sasl.* keytab principal authSource authMechanism",
            "authenticate with username and password, or with token"),
        needless(
            JDBC, "driver connectionProvider stringtype ApplicationName", "no JDBC driver is used"),
        needless(
            OTHER,
            "database db dbname keyspace namespace currentSchema sfDatabase sfSchema",
            "QuestDB has one database, and a schema is a prefix of the table's name"));
  }

  private static List<ForeignOption> ofTables() {
    return List.of(
        new ForeignOption(
            JDBC, "dbtable", "use table, or query to read a SELECT", ForeignOptions::tableOrQuery),
        renamed(CLIENT, "table_name measurement hoodie.table.name", "table"),
        renamed(CLIENT, "table_name_col", "table_column"),
        renamed(KAFKA, "topic topics", "table"),
        renamed(OTHER, "es.resource", "table"),
        renamed(MONGO, "collection", "table"),
        new ForeignOption(
            CLIENT,
            "at",
            "use timestamp for a column, or server_timestamp=on",
            ForeignOptions::time),
        renamed(
            OTHER,
            "timestamp.field.name timestampField timestampColumn timestampCol timeField timeColumn"
                + " timeseries.timeField designatedTimestamp ts tsColumn",
            "timestamp"),
        renamed(OTHER, "tags tagColumns symbolColumns metaField", "symbols"),
        renamed(
            OTHER,
            "auto.create autoCreateTable createTableIfNotExists createIfNotExists",
            "create_table"),
        new ForeignOption(
            JDBC,
            "createTableOptions",
            "put the clauses into timestamp, partition_by, ttl and"
                + " dedup_keys, as in partition_by=DAY",
            ForeignOptions::tableClauses),
        new ForeignOption(
            JDBC,
            "createTableColumnTypes",
            "use column_types, with QuestDB's types",
            ForeignOptions::columnTypes),
        byHand(
            OTHER,
            "expireAfterSeconds retention retention.ms",
            "set ttl to the same period, as a number of HOURS or DAYS"),
        new ForeignOption(
            DELTA,
            "merge-schema",
            "a write adds columns with new_columns=add, and a read needs no option",
            ForeignOptions::newColumns),
        new ForeignOption(
            OTHER,
            "auto.evolve *accept-any-schema",
            "use new_columns=add",
            ForeignOptions::newColumns),
        needless(OTHER, "tableComment userMetadata", "QuestDB keeps no comments"));
  }

  private static List<ForeignOption> ofWrites() {
    return List.of(
        new ForeignOption(
            JDBC,
            "truncate confirm.truncate",
            "mode(\"overwrite\") keeps the table's definition",
            ForeignOptions::overwrite),
        needless(JDBC, "cascadeTruncate", "QuestDB has no foreign keys"),
        new ForeignOption(
            OTHER,
            "mode saveMode",
            "remove it; a write calls mode(\"append\"), or mode(\"overwrite\")",
            ForeignOptions::mode),
        new ForeignOption(
            KAFKA,
            "enable.idempotence transactional.id",
            "use exactly_once=on in a stream, or give the table dedup_keys",
            ForeignOptions::once),
        new ForeignOption(
            OTHER,
            "isolationLevel transaction transactional",
            "atomic=on makes a batch write store all rows or none, and anything else needs no"
                + " option",
            ForeignOptions::atomic),
        new ForeignOption(
            OTHER,
            "idFieldList primaryKey primaryKeys pk.fields keys keyColumns upsertKeys"
                + " dedupUpsertKeys mergeKey mergeKeys *recordkey.field es.mapping.id"
                + " identifier-fields equality-field-columns",
            "use dedup_keys: " + KEYS,
            ForeignOptions::keys),
        new ForeignOption(
            OTHER,
            "operationType upsertDocument replaceDocument upsert dedup insert.mode"
                + " *write.operation *upsert.enabled",
            "remove it, and set dedup_keys if rows are to replace each other",
            ForeignOptions::upsert),
        needless(MONGO, "shardKey", "QuestDB has no shards"),
        renamed(OTHER, "*precombine.field", "version_column"),
        new ForeignOption(
            OTHER,
            "badRecordsPath",
            "use dead_letter_dir with on_row_error=dead_letter",
            ForeignOptions::badRecords),
        byHand(KAFKA, "errors.*", "use dead_letter_dir with on_row_error=dead_letter"),
        byHand(MONGO, "convertJson", "use json_column and json_schema"),
        byHand(
            MONGO,
            "ignoreNullValues",
            "remove it if a new row may replace the whole old one, also with its nulls"),
        byHand(
            OTHER,
            "sessionInitStatement prepareQuery preActions postActions",
            "remove it. If its SQL deletes the rows that this write loads again, use"
                + " mode(\"overwrite\"), and set replaceWhere to the same"
                + " condition. Run other SQL with questdb_sf.spark.execute"),
        byHand(
            OTHER,
            "datePartition replaceUsing replaceOn",
            "in its place, set replaceWhere to a condition that matches the same rows. Without"
                + " either option, an overwrite deletes all rows of the table"),
        byHand(
            OTHER,
            "timestampFormat dateFormat timestamp.string.format",
            "remove it, and convert the column with to_timestamp"),
        new ForeignOption(
            OTHER,
            "checkpoint checkpointDir checkpoint_location",
            "use checkpointLocation",
            (draft, value) -> draft.offer("checkpointlocation", value)));
  }

  private static List<ForeignOption> ofReads() {
    return List.of(
        renamed(OTHER, "sql", "query"),
        needless(
            OTHER,
            "partitionColumn lowerBound upperBound partitioner*",
            "a read is split into tasks by time"),
        new ForeignOption(
            OTHER,
            "numPartitions minPartitions",
            "for a read, use tasks. To limit the connections of a write, set max_connections, or"
                + " call coalesce(n) on its DataFrame",
            ForeignOptions::tasks),
        renamed(JDBC, "pushDownPredicate", "pushdown"),
        needless(
            JDBC,
            "pushDownAggregate pushDownLimit pushDownOffset pushDownTableSample",
            "pushdown is on by default"),
        byHand(
            OTHER,
            "customSchema schemaHints preferTimestampNTZ",
            "remove it, and name the columns that need another type in column_types. The other"
                + " columns keep their types"),
        needless(
            OTHER,
            "inferSchema sampleSize header sql.inferSchema.*",
            "a table has names and types for its columns"),
        byHand(
            MONGO,
            "pipeline aggregation.*",
            "remove it, and call filter(...), or set query to a SELECT instead of table"),
        byHand(MONGO, "readPreference*", "use target=primary or target=replica"),
        byHand(
            DELTA,
            "versionAsOf timestampAsOf readChangeFeed startingVersion endingVersion",
            "QuestDB keeps no old versions and gives no stream, so remove it, read with spark.read,"
                + " and filter on the designated timestamp"),
        new ForeignOption(
            KAFKA,
            "subscribe",
            "use table with spark.read, since a table cannot be read as a stream",
            (draft, value) -> draft.offer("table", value)),
        byHand(
            OTHER,
            "subscribePattern assign startingOffsets* endingOffsets* startingTimestamp"
                + " endingTimestamp change.stream.*",
            "a table cannot be read as a stream, so remove it, read with spark.read, and filter"
                + " on the designated timestamp"),
        needless(
            OTHER,
            "*PerTrigger failOnDataLoss includeHeaders ignoreChanges ignoreDeletes"
                + " skipChangeCommits group.id",
            "it belongs to a stream's source, which a QuestDB table cannot be"));
  }

  private static List<ForeignOption> ofFiles() {
    return List.of(
        needless(
            ICEBERG,
            "check-nullability check-ordering",
            "columns are matched by name, and none is declared NOT NULL"),
        needless(
            ICEBERG,
            "write-format write.format.default format-version fanout-enabled *distribution-mode"
                + " *target-file-size-bytes split-size vectorization-enabled snapshot-property.*",
            "QuestDB manages its own files"),
        byHand(
            ICEBERG,
            "snapshot-id start-snapshot-id end-snapshot-id as-of-timestamp stream-from-timestamp"
                + " branch tag",
            "QuestDB keeps no snapshots or branches, so remove it to use the table as it is now"),
        byHand(
            OTHER,
            "parquet.encryption.* orc.encrypt",
            "remove it if the server may store the rows without encryption"),
        needless(
            OTHER,
            "parquet.* orc.* codec *compression-codec *RebaseMode sep delimiter quote quoteAll"
                + " escape encoding lineSep multiLine basePath recursiveFileLookup"
                + " ignoreCorruptFiles ignoreMissingFiles",
            "the connector reads and writes no files"),
        byHand(
            OTHER,
            "pathGlobFilter modifiedAfter modifiedBefore",
            "remove it, and filter on the designated timestamp"));
  }

  private static List<ForeignOption> ofTuning() {
    return List.of(
        tuning(
            OTHER,
            "batchsize maxBatchSize reWriteBatchedInserts rewriteBatchedStatements",
            "frame_rows"),
        tuning(JDBC, "fetchsize", "max_batch_rows"),
        tuning(CLIENT, "autoFlush* disableAutoFlush", "frame_rows"),
        tuning(CLIENT, "bufferCapacity maxBufferCapacity initBufSize maxBufSize", "frame_bytes"),
        waiting("retryTimeout retryTimeoutMillis", "reconnect_max_duration_millis"),
        waiting("requestTimeout httpTimeoutMillis", "ack_timeout_millis"),
        waiting("retryMaxBackoff maxBackoff maxBackoffMillis", "reconnect_max_backoff_millis"),
        needless(CLIENT, "minRequestThroughput requestMinThroughput", "it applies only to HTTP"),
        needless(CLIENT, "protocolVersion", "the version is negotiated"),
        tuning(KAFKA, "linger.ms", "linger_millis"),
        tuning(KAFKA, "max.request.size", "frame_bytes"),
        tuning(KAFKA, "buffer.memory", "sf_max_total_bytes"),
        tuning(OTHER, "acks writeConcern*", "commit_on"),
        tuning(
            OTHER,
            "retries maxRetries retryWrites delivery.timeout.ms",
            "reconnect_max_duration_millis"),
        tuning(
            OTHER, "timeout queryTimeout socketTimeout request.timeout.ms", "ack_timeout_millis"),
        tuning(JDBC, "connectTimeout loginTimeout connectionTimeout", "connect_timeout"),
        needless(MONGO, "ordered", "QuestDB orders rows by their designated timestamp"),
        needless(
            OTHER,
            "optimizeWrite autoCompact maxRecordsPerFile delta.autoOptimize.* compression.type",
            "QuestDB manages its own files"),
        needless(
            KAFKA, "kafka.* key.serializer value.serializer", "the rows do not pass through Kafka"),
        byHand(
            OTHER,
            "dataChange delta.* spark.mongodb.* hoodie.*",
            "this connector has no equivalent, so remove it"));
  }

  private static ForeignOption renamed(String owner, String names, String key) {
    return new ForeignOption(owner, names, "use " + key, (draft, value) -> draft.offer(key, value));
  }

  /** A wait of QuestDB's clients has another name here, and the same unit. */
  private static ForeignOption waiting(String names, String key) {
    return new ForeignOption(
        CLIENT, names, "use " + key, (draft, millis) -> draft.carryWait(key, millis));
  }

  private static ForeignOption needless(String owner, String names, String why) {
    return new ForeignOption(owner, names, "remove it: " + why, (draft, value) -> {});
  }

  /** A value that suits another database, in another unit, is not carried over. */
  private static ForeignOption tuning(String owner, String names, String key) {
    return needless(
        owner, names, "the equivalent is " + key + ", whose default is usually sufficient");
  }

  /** Only the user can translate these options, so their error shows no statement. */
  private static ForeignOption byHand(String owner, String names, String advice) {
    return new ForeignOption(owner, names, advice, (draft, value) -> draft.leaveToUser());
  }

  private static boolean isOff(String value) {
    return value.matches("(?i)false|off|none");
  }

  private static void tableOrQuery(OptionDraft draft, String value) {
    Matcher subquery = SUBQUERY.matcher(value);
    if (subquery.matches()) {
      draft.offer("query", subquery.group(1).strip());
    } else {
      draft.offer("table", value.replace("\"", "").replaceFirst("(?i)^(qdb\\.)?(public\\.)?", ""));
    }
  }

  private static void time(OptionDraft draft, String value) {
    if (value.contains("ServerTimestamp")) {
      draft.offer("server_timestamp", "on");
    } else {
      draft.offer("timestamp", value);
    }
  }

  private static void tableClauses(OptionDraft draft, String value) {
    Matcher clauses = TABLE_CLAUSES.matcher(value.strip().replaceAll("\\s+", " "));
    if (!clauses.matches()) {
      draft.leaveToUser();
      return;
    }

    Optional.ofNullable(clauses.group("time")).ifPresent(time -> draft.offer("timestamp", time));
    Optional.ofNullable(clauses.group("unit")).ifPresent(unit -> draft.offer("partition_by", unit));
    Optional.ofNullable(clauses.group("ttl")).ifPresent(ttl -> draft.offer("ttl", ttl));
    Optional.ofNullable(clauses.group("keys")).ifPresent(columns -> keys(draft, columns));
  }

  private static void columnTypes(OptionDraft draft, String value) {
    String types = value;
    for (Map.Entry<String, String> type : SQL_TYPES.entrySet()) {
      types = types.replaceAll("(?i)\\s(" + type.getKey() + ")\\s*(?=,|$)", " " + type.getValue());
    }
    draft.offer("column_types", types);
  }

  private static void newColumns(OptionDraft draft, String value) {
    if (draft.use() != OptionDraft.Use.READ) {
      draft.offer("new_columns", isOff(value) ? "error" : "add");
    }
  }

  /** For options that are of use only in an overwrite, whatever their value. */
  private static void overwrite(OptionDraft draft, String value) {
    draft.expectOverwrite();
  }

  private static void mode(OptionDraft draft, String value) {
    if (value.equalsIgnoreCase("overwrite")) {
      draft.expectOverwrite();
    } else if (!value.equalsIgnoreCase("append")) {
      draft.leaveToUser(); // the other modes protect a table that exists
    }
  }

  private static void once(OptionDraft draft, String value) {
    if (isOff(value) || draft.has("dedup_keys") || draft.has("update_keys")) {
      return;
    }
    if (draft.use() == OptionDraft.Use.STREAM) {
      draft.offer("exactly_once", "on");
    } else {
      draft.needKeys();
    }
  }

  private static void atomic(OptionDraft draft, String value) {
    if (draft.use() == OptionDraft.Use.BATCH && !isOff(value)) {
      draft.offer("atomic", "on");
    }
  }

  private static void keys(OptionDraft draft, String value) {
    draft.offer("dedup_keys", value);
  }

  private static void upsert(OptionDraft draft, String value) {
    boolean replacesRows = !isOff(value) && !value.equalsIgnoreCase("insert");
    if (replacesRows) {
      draft.needKeys();
    }
  }

  private static void badRecords(OptionDraft draft, String value) {
    draft.offer("dead_letter_dir", value);
    draft.offer("on_row_error", "dead_letter");
  }

  private static void tasks(OptionDraft draft, String value) {
    if (draft.use() == OptionDraft.Use.READ) {
      draft.offer("tasks", value);
    }
  }
}
