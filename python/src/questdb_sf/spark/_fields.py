"""The fields of SinkOptions and of Counters. Made from the JVM's tables by `make reference`: change them there."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal

_Policy = Literal["auto", "halt", "terminal", "drop", "retry", "retriable", "retriable_other"]


@dataclass(frozen=True, kw_only=True, repr=False)
class OptionFields:
    """One field an option of the sink; ``None`` leaves it at its default."""

    connect_string: str | None = None
    """Connect string (ws::... or wss::...) of up to 64 KiB. It can set any other option."""

    addr: str | Sequence[str] | None = None
    """Server addresses, as host[:port] or URLs. The default port is 9000. Enclose an IPv6
    address in brackets. For a reverse proxy, add its path prefix after the port. In Spark, you
    can instead set connect_string, the options host and port, or the driver's environment
    variable QDB_CLIENT_CONF.
    """

    tls: bool | None = None
    """Whether to use TLS. A scheme, such as wss or ws, also sets it. Required with a password or
    token, unless all servers have loopback addresses. Default: off.
    """

    tls_verify: Literal["on", "unsafe_off"] | None = None
    """Whether to verify the server's certificate and host name. Default: on."""

    tls_ca: Literal["webpki_roots", "os_roots", "webpki_and_os_roots", "pem_file"] | None = None
    """Which certificate authorities to trust. webpki_roots: the JVM's trust store. os_roots and
    webpki_and_os_roots: the system's CA bundle (SSL_CERT_FILE, or the bundle in /etc), or the
    JVM's trust store if there is no bundle. pem_file: the certificates in tls_roots.
    """

    tls_roots: str | os.PathLike[str] | None = None
    """File of trusted certificates: PEM, PKCS12 or JKS, up to 4 MiB. Default: the JVM's trust
    store. In Spark, the driver and every executor need the file.
    """

    tls_roots_password: str | None = None
    """Password for the tls_roots file, up to 64 KiB."""

    username: str | None = None
    """User for HTTP basic authentication. Requires password."""

    password: str | None = None
    """Password for HTTP basic authentication, up to 64 KiB. Requires username."""

    token: str | None = None
    """Bearer token, up to 64 KiB. Cannot be combined with username and password."""

    owned_by: str | None = None
    """Group, user or service account that gets the permissions on each table, view and column
    that the connector creates. A user who logs in through OIDC must name one of their groups.
    Requires QuestDB Enterprise 4.2.2 or later.
    """

    client_cert: str | os.PathLike[str] | None = None
    """Client certificate and its chain, for a proxy that requires mutual TLS: a PEM, PKCS12 or
    JKS file of up to 4 MiB. Each process reads the file whenever it connects.
    """

    client_key: str | os.PathLike[str] | None = None
    """PEM file with the private key for client_cert. Not needed if client_cert contains the key."""

    client_key_password: str | None = None
    """Password for an encrypted client_key, or for the key store in client_cert."""

    proxy: str | None = None
    """Forward proxy, as http://HOST:PORT. system: use the proxy from the JVM's settings, or else
    from the environment. disable (the default): connect directly.
    """

    proxy_username: str | None = None
    """User for basic authentication at the proxy. Requires proxy_password."""

    proxy_password: str | None = None
    """Password for basic authentication at the proxy. Requires proxy_username."""

    table: str | None = None
    """Table to write to or read from. You can also pass the name to save(), start() or load(). A
    write requires either table or table_column.
    """

    table_column: str | None = None
    """String column that holds the name of each row's target table. The column itself is not
    written.
    """

    timestamp: str | None = None
    """Column to use as the designated timestamp. It can be a Timestamp, TimestampNTZ, Date, ISO
    8601 string, Int, Long, Double or Decimal (see timestamp_unit), or a field of a struct, such
    as window.start. The value none creates a table with one row for each combination of
    dedup_keys, unless a column has that name. Default: the column with the same name as the
    table's designated timestamp. For a new table, the connector chooses a column as the catalog
    does.
    """

    server_timestamp: bool | None = None
    """Let the server assign the designated timestamp. Resent rows then cannot be deduplicated,
    so you cannot combine this option with dedup_keys, update_keys, version_column or
    exactly_once. Unless you set it to off, a batch write whose rows have no timestamp column at
    all uses the server's clock and logs a warning. Default: off.
    """

    timestamp_unit: Literal["s", "ms", "us", "ns"] | None = None
    """Unit of numeric values that are written as timestamps. If unset, the connector rejects an
    integer that looks like epoch seconds or milliseconds, or would be within a year of the
    epoch, and any number that spells a date. It infers the unit of a Double, a Decimal or a JSON
    number from its magnitude. Default: us.
    """

    timestamp_units: str | None = None
    """Timestamp units of individual columns, for example "created s, updated ms". Overrides
    timestamp_unit.
    """

    time_precision: Literal["exact", "truncate"] | None = None
    """How to handle a timestamp that is more precise than its column. exact: reject the row.
    truncate: drop the extra digits. Default: exact.
    """

    json_column: str | None = None
    """String or binary column that holds one JSON message per row. The connector parses the
    message and replaces the column with the fields of json_schema. Rows with a null message
    (tombstones) are counted and skipped.
    """

    json_schema: str | None = None
    """Schema of the messages in json_column as a Spark DDL string, for example "at TIMESTAMP,
    fare DOUBLE". All other options treat its fields as columns.
    """

    json_rows: str | None = None
    """Path to the rows within a JSON message, such as payload.after, or $ for the whole message.
    Each array on the path is exploded into rows, and so is an object that is followed by [each].
    """

    json_fields: str | None = None
    """JSON paths for fields of json_schema, for example "bid b, price [0], pair $.s, n #". A
    path is relative to the row, or to the message if it starts with $. # is the row's position,
    [#] is the row's element of a parallel array, and [key] is the row's key in an exploded
    object.
    """

    json_formats: str | None = None
    """Formats of individual JSON fields, for example "at 'dd/MMM/yyyy:HH:mm:ss Z', born days".
    Use a pattern, days or ticks for a date or timestamp, base64 for a DECIMAL, and number for a
    BOOLEAN.
    """

    json_nulls: str | None = None
    """Values to read as null in any field of a JSON message, for example "'', -, N/A"."""

    column_names: Literal["error", "clean"] | None = None
    """How to handle column names that are invalid in QuestDB. error: fail the query. clean:
    replace the invalid characters, so that avg(v) becomes avg_v. Other options accept either
    name. Default: error.
    """

    symbols: str | Sequence[str] | None = None
    """String columns to write as SYMBOL instead of VARCHAR."""

    column_types: str | None = None
    """QuestDB types of individual columns, for example "dev UUID, ip IPV4, h LONG256, g
    GEOHASH(6c)". Order of precedence: this option, the type in the existing table, questdb.type
    in the column's metadata, the default mapping.
    """

    nulls_boolean: Literal["error", "zero"] | None = None
    """How to handle nulls, which BOOLEAN cannot store. error: reject the row. zero: write false.
    Also needed to omit such a column, or to add one to a table with rows. Default: error.
    """

    nulls_byte: Literal["error", "zero"] | None = None
    """How to handle nulls, which BYTE cannot store. error: reject the row. zero: write 0. Also
    needed to omit such a column, or to add one to a table with rows. Default: error.
    """

    nulls_short: Literal["error", "zero"] | None = None
    """How to handle nulls, which SHORT cannot store. error: reject the row. zero: write 0. Also
    needed to omit such a column, or to add one to a table with rows. Default: error.
    """

    nulls_char: Literal["error", "zero"] | None = None
    """How to handle nulls, which CHAR cannot store. error: reject the row. zero: write 0.
    Default: error.
    """

    sentinel_values: Literal["error", "null"] | None = None
    """How to handle values that QuestDB reads as null: the minimum Int and Long, infinities, the
    address 0.0.0.0 and the CHAR U+0000. error: reject the row. null: write null. Default: error.
    """

    unsupported: Literal["error", "skip", "json", "flatten"] | None = None
    """How to handle columns that have no QuestDB type (struct, map, variant, interval, some
    arrays). error: fail the query. skip: omit the columns. json: write the values as JSON
    strings. flatten: write each field of a struct as its own column (a.b becomes a_b), and write
    maps, variants and arrays that cannot be DOUBLE[] as JSON strings. Default: error.
    """

    ntz_zone: str | None = None
    """Time zone used to convert TimestampNTZ values. A column with a recorded type keeps its
    recorded time zone. Outside a UTC session, [dates and local
    times](types.md#dates-and-time-zones) for any other timestamp column need this option.
    Default: UTC.
    """

    record_types: bool | None = None
    """Record the Spark types of new columns in the table questdb_sf_types, so that reads return
    the same types. Applies to Date, TimestampNTZ, nanosecond timestamps, and strings with a
    length or a collation. off: record no types, and ignore existing records. Default: on.
    """

    decimals_double: str | Sequence[str] | None = None
    """Decimal columns to write as DOUBLE, which can lose precision. Listing a DOUBLE field of
    json_schema allows the connector to round its values.
    """

    create_table: bool | None = None
    """Create the table at the start if it does not exist, using partition_by, ttl and
    dedup_keys. A table that a stream has already written is created again only if you set this
    option to on yourself. Default: on.
    """

    partition_by: (
        Literal[
            "5 MINUTES",
            "10 MINUTES",
            "15 MINUTES",
            "20 MINUTES",
            "30 MINUTES",
            "HOUR",
            "DAY",
            "WEEK",
            "MONTH",
            "YEAR",
        ]
        | None
    ) = None
    """Partition size of a table that the connector creates. Partitions of minutes require
    QuestDB 10.3. Default: DAY.
    """

    partition_columns: str | Sequence[str] | None = None
    """Partition columns of a table that the connector creates, by which a dynamic overwrite
    replaces rows. partitionBy and PARTITIONED BY set this option, except in a stream with
    start(), for which Spark does not pass them on.
    """

    ttl: str | None = None
    """Time to live (retention period) of a table that the connector creates, such as 30 DAYS."""

    dedup_keys: str | Sequence[str] | None = None
    """Deduplication keys (DEDUP UPSERT KEYS) of a table that the connector creates, in addition
    to the designated timestamp. An existing table must have the same keys. Default: update_keys.
    """

    on_missing_table: Literal["fail", "create"] | None = None
    """What to do if the table is missing at startup or is dropped while the query runs. fail:
    fail the query, even if the connector cannot look the table up through SQL. create: create
    the table as configured. If in-flight rows made the server recreate the table without
    deduplication keys, the connector enables dedup_keys on it. By default, create_table decides.
    """

    new_columns: Literal["add", "error"] | None = None
    """Schema evolution: how to handle a column that the existing table does not have. add: add
    the column to the table. error: reject the rows, which catches misspelled names. In the
    catalog, the default is error. Delta Lake's mergeSchema=true means add, and mergeSchema=false
    means error. Default: add.
    """

    require_dedup: bool | None = None
    """Fail the write if the table has no deduplication keys (DEDUP UPSERT KEYS). Default: off."""

    allow_truncate: bool | None = None
    """Allow overwrites and deletes to remove rows from the table. Old rows are removed only
    after the server has applied all new rows. Set it to off to reject them. Batch writes only.
    Default: on.
    """

    partition_overwrite_mode: Literal["static", "dynamic"] | None = None
    """Which rows mode("overwrite") replaces. static: all rows. dynamic: each local day that
    receives new rows, or each partition if it is shorter. Also spelled overwrite-mode or
    partitionOverwriteMode. Default: spark.sql.sources.partitionOverwriteMode. Batch writes only.
    """

    replace_where: str | None = None
    """Selective overwrite: make mode("overwrite") replace only the rows that match this Spark
    SQL condition, as in Delta Lake. All new rows must match the condition. Overrides
    spark.sql.sources.partitionOverwriteMode. Also spelled replaceWhere. Set this option on a
    single write, not on a catalog or in a connect string. Batch writes only.
    """

    overwrite_schema: bool | None = None
    """Reject an overwrite that would not leave the table with the DataFrame's columns. save()
    can only add columns, whereas saveAsTable replaces them. Also spelled overwriteSchema. Batch
    writes only. Default: off.
    """

    atomic: bool | None = None
    """By default, an append to a table without deduplication keys is committed by the driver,
    and is exactly once. With off, tasks write to the table directly, so a retry can duplicate
    rows. With on, a batch append is one transaction, also if it is large or the table has keys;
    on cannot be combined with sf_dir or table_column.
    """

    txn_app_id: str | None = None
    """Name of the job that makes an idempotent append, as in Delta Lake. Requires txn_version.
    Also spelled txnAppId. Batch writes only.
    """

    txn_version: str | None = None
    """Whole number that identifies an append of that job. An append with the same txn_app_id,
    version, table and rows is skipped for 90 days. Requires a table without deduplication keys.
    Also spelled txnVersion. Batch writes only.
    """

    atomic_max_bytes: int | str | None = None
    """Maximum size of an append with atomic=on, in encoded bytes. The server merges the whole
    append in memory, as one transaction. Batch writes only. Default: 1g.
    """

    version_column: str | None = None
    """Column that decides which row is kept if several rows have the same deduplication keys.
    The highest value wins, and an append skips a row if the stored row has a higher one. It
    cannot be a key. Spark shuffles and sorts the batch. Requires a table with deduplication
    keys, and commit_on=ack.
    """

    exactly_once: bool | None = None
    """Give each row of an append-mode stream an ID, for store-and-forward or repairs. Other
    streams are exactly once without it. The column sf_row_id must be the table's deduplication
    key together with the designated timestamp. Spark shuffles and sorts each micro-batch. Also
    works in foreachBatch. The option gets no new features. Default: off.
    """

    update_keys: str | Sequence[str] | None = None
    """Columns that identify the row to replace in outputMode("update"), in addition to the
    designated timestamp. Must match the table's deduplication keys. Required for a stateful
    query in update mode, where the default is dedup_keys. Streams only.
    """

    commit_on: Literal["ack", "store", "durable"] | None = None
    """When a task commits. ack: after the server has acknowledged the rows. store: after the
    rows are synced to a slot in sf_dir. durable: after the server has confirmed that the rows
    are replicated, or with request_durable_ack=local, that they are on its disk. Must be set
    explicitly if sf_dir is set. Default: ack.
    """

    request_durable_ack: bool | str | None = None
    """Keep frames until the server has written them to its disk (local) or has replicated them
    (on, replicated). In Spark, any value other than off implies commit_on=durable. Default: off.
    """

    sf_dir: str | os.PathLike[str] | None = None
    """Directory for slots on each executor's local disk. Required for commit_on=store. The other
    modes use the directory only to drain slots from earlier runs.
    """

    sf_dir_is_persistent: bool | None = None
    """Confirm that sf_dir is on persistent storage that outlives executors. Required with
    Kubernetes, YARN, a managed platform or dynamic allocation. Only with commit_on=store.
    Default: off.
    """

    sender_id: str | None = None
    """Prefix for slot names, made of letters, digits, _ and -. Default: spark- followed by the
    query ID. Required for a batch write with sf_dir, except in foreachBatch, or if drain_orphans
    is off and commit_on is not store. In foreachBatch, it also identifies a write among several
    to the same table.
    """

    target_id: str | None = None
    """Stable identifier of the database, which lets its slots be drained even after its
    addresses have changed. Only with sf_dir.
    """

    sf_durability: Literal["memory", "periodic", "flush"] | None = None
    """When to sync rows to disk. flush: at every task commit. periodic: every
    sf_sync_interval_millis. memory: never. With periodic or memory, a power failure on the
    executor's host can lose committed rows. Only with commit_on=store. Default: flush.
    """

    sf_sync_interval_millis: int | None = None
    """Sync interval for sf_durability=periodic. Only with commit_on=store. Default: 5000."""

    sf_max_total_bytes: int | str | None = None
    """Maximum size of an executor's unacknowledged data. Writes with the same servers, sf_dir
    and limit share this budget. Orphaned slots do not count toward it. Default: 128m, or 10g
    with commit_on=store.
    """

    sf_max_segment_bytes: int | str | None = None
    """Size of a buffer segment. Default: 4m, reduced if necessary so that two segments per lane
    (pooled writer) fit in half of sf_max_total_bytes.
    """

    sf_min_free_bytes: int | str | None = None
    """Minimum free disk space that is required to create a new segment. Only with
    commit_on=store. Default: 1g.
    """

    sf_format: Literal["1", "2"] | None = None
    """File format of new slots. QuestDB's own clients use format 2. Format 1 repeats all symbols
    in each frame. A slot keeps its format until it is empty. Only with commit_on=store. Default:
    2.
    """

    drain_orphans: Literal["off", "false", "own", "all", "on", "true"] | None = None
    """Which orphaned slots (slots of stopped processes) to drain. off: none. own: slots with the
    same sender_id. all or on: every slot in sf_dir. Slots for other servers are skipped. Only
    with sf_dir. Default: own.
    """

    max_lanes: int | None = None
    """Maximum number of pooled writers (lanes) per executor for this query, which limits how
    many of its tasks write concurrently. Default: no limit.
    """

    max_connections: int | None = None
    """Maximum number of connections to one server, shared by all writes of the application. Each
    scan of a read can use a third of this number. Default: three quarters of the server's
    http.net.connection.limit, or 192 if the server does not report its limit.
    """

    drain_on_stop_millis: int | None = None
    """How long an executor keeps draining its slots at shutdown. The deadline applies to all
    lanes together. Default: 5000.
    """

    frame_rows: int | None = None
    """Maximum number of rows per frame. A value above 999999 is reduced to 999999, with a
    warning in the log. Default: 65536.
    """

    frame_bytes: int | str | None = None
    """Maximum frame size. Capped at 90% of the server's limit, or at 120k until that limit is
    known. Default: 1m.
    """

    linger_millis: int | None = None
    """How long a task buffers a row before it sends a partly filled frame. Each frame is a
    transaction. Default: 100 in Real-Time Mode. Otherwise, rows are buffered until the frame is
    full or the task ends. A table without deduplication keys requires atomic=off.
    """

    on_schema_error: _Policy | None = None
    """Overrides on_server_error for a frame whose rows do not match the table's schema. Default:
    halt.
    """

    on_parse_error: _Policy | None = None
    """Overrides on_server_error for a frame that the server cannot parse. Default: halt."""

    on_security_error: _Policy | None = None
    """Overrides on_server_error for a frame that the user has no permission to write. Default:
    halt.
    """

    on_write_error: _Policy | None = None
    """Overrides on_server_error for a frame that the server fails to write to the table.
    Default: retry.
    """

    on_internal_error: _Policy | None = None
    """Overrides on_server_error for a frame that fails with an internal server error. Default:
    retry.
    """

    on_unknown_error: _Policy | None = None
    """Overrides on_server_error for a frame that the server rejects with an unknown status.
    Default: retry.
    """

    on_server_error: _Policy | None = None
    """Policy for frames that the server rejects. Applies to each error category whose own option
    is unset or auto. halt or terminal: fail with the server's message. drop: save the frame in
    the dead-letter queue and continue. retry or retriable: resend the frame with backoff while
    it can still succeed. retriable_other: retry on another server. Unless you set a policy,
    errors that are known to be permanent are not retried.
    """

    on_row_error: Literal["fail", "dead_letter"] | None = None
    """How to handle an invalid record, which has a value that its column cannot store. fail:
    fail the task. dead_letter: write the record to dead_letter_dir and continue. Default: fail.
    """

    dead_letter_dir: str | None = None
    """Directory of the dead-letter queue (DLQ) for rejected rows and frames. Can be any Hadoop
    path. Required with on_row_error=dead_letter, and with any drop policy, such as
    on_server_error=drop.
    """

    dead_letter_dir_is_persistent: bool | None = None
    """Confirm that a local dead_letter_dir is on persistent storage that outlives executors.
    Required for a local directory on any cluster or managed platform. Default: off.
    """

    max_dead_letter_rows: int | None = None
    """Maximum number of rows that one task can send to the dead-letter queue through
    on_row_error before the task fails. If unset, a stream only logs a warning, unless most
    messages of the micro-batch are invalid. A slot that is drained after its lane or process has
    ended halts above this limit if most of its rows are invalid. In a batch job, or if this
    option is set, a run of mostly invalid rows from one task can also halt the slot. Default:
    10000.
    """

    max_frame_rejections: int | None = None
    """Number of times that the server must reject a frame before retries stop with POISON_FRAME.
    poison_min_escalation_window_millis must also have elapsed. Default: 4.
    """

    poison_min_escalation_window_millis: int | None = None
    """How long the server must keep rejecting a frame before retries stop with POISON_FRAME.
    max_frame_rejections must also be reached. Default: 300000.
    """

    initial_connect: Literal["fail", "wait"] | None = None
    """What to do if the driver's first connection attempt suggests a configuration error: an
    unknown host, a port without QWP, a TLS mismatch, an untrusted certificate, or a missing file
    or environment variable. fail: stop with an error. wait: retry as in an outage, for jobs that
    start before their server or its DNS name exists. The connector always retries if the server
    is merely unavailable, or if these errors occur after the first connection. Default: fail.
    """

    connect_timeout: int | None = None
    """Timeout for opening a TCP connection. Default: 5000."""

    auth_timeout_ms: int | None = None
    """Timeout for the TLS handshake and WebSocket upgrade, and for each table lookup. Increase
    it if the server responds slowly to SQL. Default: 15000.
    """

    sql_path: str | None = None
    """Path of the server's HTTP endpoint for SQL, after any prefix in addr. If /exec returns
    404, the connector uses /api/v1/sql/execute. off: run no SQL, which disables all table
    checks. The server can then silently round values and discard rows. Required for a write if
    SQL is blocked. Default: /exec.
    """

    ack_timeout_millis: int | None = None
    """How long to wait for an acknowledgement before reconnecting, even if the server still
    responds to pings. The timeout for a durable acknowledgement is ten times as long. For a read
    or execute, this is how long to wait for the server to respond, and the default is ten
    minutes. Default: 30000.
    """

    reconnect_initial_backoff_millis: int | None = None
    """Initial backoff before reconnecting, after all servers have failed. Default: 100."""

    reconnect_max_backoff_millis: int | None = None
    """Maximum backoff before reconnecting, after all servers have failed. Random jitter can make
    the actual delay up to twice as long. Default: 5000.
    """

    reconnect_max_duration_millis: int | None = None
    """How long to retry during an outage or a transient server error before failing. 0 means no
    limit. Default: 0 for streams, their reads and commit_on=store in foreachBatch, 300000 for
    other batch writes, and 30000 for other reads.
    """

    durable_ack_keepalive_interval_millis: int | None = None
    """Interval between pings while durable acknowledgements are pending. 0 disables the pings.
    Default: 200.
    """

    error_inbox_capacity: int | None = None
    """Capacity of the error queue. A full queue drops its oldest error. Default: 256."""

    max_symbols_per_slot: int | None = None
    """Number of distinct symbol values after which a writer starts a new symbol dictionary. The
    lane then opens a new connection or slot. Default: 200000.
    """

    max_name_len: int | None = None
    """Maximum length of table and column names in UTF-8 bytes. A value above 127 is reduced to
    127, with a warning in the log. Default: 127.
    """

    allow: str | Sequence[str] | None = None
    """Error codes of the [rules](errors.md#rules-that-allow-lifts) to lift, if the rejected
    result is what you intend. Adds to the catalog's list, which SQL can
    [change](catalog.md#lift-a-rejection-in-sql).
    """

    ignore_warnings: str | Sequence[str] | None = None
    """Codes of the [warnings](warnings.md) to leave out of the log, the events and the UI.
    Applies to reads and statements too, and adds to the catalog's list. A warning of missing
    rows cannot be ignored.
    """


@dataclass(frozen=True, kw_only=True)
class MetricFields:
    """One field a counter or gauge of the sink."""

    rows_written: int = 0
    """Rows written by successful tasks, whether or not the server has received them. In a stream
    with linger_millis, tasks report rows while they run, so failed attempts are included. (rows)
    """

    bytes_written: int = 0
    """Encoded size of the rows in rows_written. (bytes)"""

    frames_written: int = 0
    """Frames written by tasks. (frames)"""

    frames_sent: int = 0
    """Frames sent for the first time. (frames)"""

    frames_acked: int = 0
    """Frames acknowledged by the server. (frames)"""

    ack_wait_millis: int = 0
    """Total time that tasks waited for acknowledgements before committing. (milliseconds)"""

    driver_wait_millis: int = 0
    """Total time that micro-batches and batch writes waited on the driver during outages, before
    their tasks started. (milliseconds)
    """

    connection_wait_millis: int = 0
    """Total time that lanes (pooled writers) with pending rows waited for a connection, because
    their executor had used its share of max_connections. (milliseconds)
    """

    frames_replayed: int = 0
    """Frames resent after a reconnect. (frames)"""

    rows_replayed: int = 0
    """Rows in the frames that were resent after a reconnect. (rows)"""

    frames_missing: int = 0
    """Frames found missing when a slot was opened, because of a power failure or another client.
    The server may or may not have received these frames. An event lists them. (frames)
    """

    acks_rejected: int = 0
    """Acknowledgements that the connector ignored because their table was dropped, renamed or
    recreated. The connector resent the affected rows. (acknowledgements)
    """

    reconnect_attempts: int = 0
    """Reconnect attempts, including failed ones. Excludes a lane's first attempt and reconnects
    that only start a new symbol dictionary. (attempts)
    """

    reconnects_succeeded: int = 0
    """Successful reconnects after a lost connection. Excludes reconnects that only start a new
    symbol dictionary. (connections)
    """

    server_errors: int = 0
    """Frames rejected by the server. (errors)"""

    error_notifications_delivered: int = 0
    """Errors delivered to handlers on the driver, or to the driver log if no handler is
    registered. (notifications)
    """

    error_notifications_dropped: int = 0
    """Errors that were not delivered to a handler because a queue was full. (notifications)"""

    backpressure_stalls: int = 0
    """Number of times that a task blocked because sf_max_total_bytes was reached or the disk was
    full. (stalls)
    """

    rows_dropped: int = 0
    """Rows sent to the dead-letter queue (dead_letter_dir), or discarded because they were older
    than the table's TTL. (rows)
    """

    rows_outdated: int = 0
    """Rows that were skipped because the stored row with the same deduplication keys has a
    higher value in version_column. They are included in rows_written. (rows)
    """

    rows_offered: int = 0
    """Rows that tasks received from Spark, including both written rows and dead-letter records.
    (rows)
    """

    tombstones_skipped: int = 0
    """Rows skipped because their message in json_column was null or blank. (rows)"""

    health_code: int = 0
    """Health state as a number, where higher is worse: 0 is ok, 1 is unknown, and any higher
    value needs attention. The troubleshooting page lists the codes. (code)
    """

    unacked_frames: int = 0
    """Frames awaiting acknowledgement. (frames)"""

    unacked_bytes: int = 0
    """Size of the frames awaiting acknowledgement. (bytes)"""

    oldest_unacked_millis: int = 0
    """Age of the oldest unacknowledged frame, or of a batch that is waiting for the server.
    (milliseconds)
    """

    undelivered_rows: int = 0
    """Rows committed with commit_on=store but not yet acknowledged, as of the last report.
    Includes rows that earlier runs left on disk. (rows)
    """

    failed_slots: int = 0
    """Slots marked .failed, which require manual action. (slots)"""

    stranded_slots: int = 0
    """Slots in sf_dir that no query drains, because they belong to another server or another
    sender_id, for example after a change of checkpoint. (slots)
    """

    suspended_tables: int = 0
    """Tables whose WAL is suspended. The server acknowledges their rows, but queries do not see
    the rows until you run ALTER TABLE ... RESUME WAL. Checked while rows are being sent, and
    until they are visible. (tables)
    """

    invisible_rows: int = 0
    """Rows that are acknowledged but not yet visible to queries. Reported once the server is a
    second behind in applying the table's WAL. (rows)
    """

    drainers_active: int = 0
    """Orphaned slots (slots of stopped processes) that are being drained. (drainers)"""

    drainers_succeeded: int = 0
    """Orphaned slots that were drained completely. (drainers)"""

    drainers_failed: int = 0
    """Orphaned slots that could not be drained and were marked .failed. (drainers)"""

    ack_latency_p50_millis: int = 0
    """Median acknowledgement latency. (milliseconds)"""

    ack_latency_p99_millis: int = 0
    """99th percentile of acknowledgement latency. (milliseconds)"""

    ack_latency_max_millis: int = 0
    """Maximum acknowledgement latency. (milliseconds)"""

    possible_duplicates: int = 0
    """Upper bound on the duplicates that task retries, speculative execution and lost
    connections created in at-least-once writes. For a batch that did not commit, includes the
    rows that a rerun would duplicate. (rows)
    """
