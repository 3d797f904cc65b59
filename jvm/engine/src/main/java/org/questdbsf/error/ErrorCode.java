package org.questdbsf.error;

import org.questdbsf.Stable;

/**
 * Stable codes of every error this project raises, each with its meaning and what to do; the page
 * {@code docs/errors.md} is generated from them. A code never changes its meaning; new ones are
 * added at the end of their group.
 */
@Stable
public enum ErrorCode {
  // Settings
  CONFIG_UNKNOWN_KEY(
      "An option or a connect string key is not recognized.",
      "Use the spelling that the message suggests. `options.md` lists all keys."),
  CONFIG_INVALID_VALUE(
      "An option's value has the wrong type, is out of range, or names a column that does not"
          + " exist.",
      "Set the option to one of the values that the message lists."),
  CONFIG_CONFLICT(
      "Two options conflict, or an option has no effect in combination with the others.",
      "Change or remove the option that the message names."),
  CONFIG_MISSING("A required option is not set.", "Set the option that the message names."),
  SECRET_UNRESOLVED(
      "A `${env:NAME}` or `${file:/path}` reference cannot be resolved on this host.",
      "Set the environment variable, or make the file readable, on the driver and every executor. A"
          + " file is read again for each connection, so you can rotate its secret without a"
          + " restart."),

  // Rows
  NAME_INVALID(
      "A table or column name is not valid in QuestDB.",
      "Rename the column or the table. To rename columns automatically in Spark or in"
          + " `Sender.write`, set `column_names=clean`."),
  VALUE_INVALID(
      "A value cannot be stored in its column without being altered.",
      "Fix the value, or set `on_row_error=dead_letter` and `dead_letter_dir` to save invalid"
          + " records for a replay. The message names any other fix. For the conversion rules, see"
          + " `types.md`."),
  TYPE_CONFLICT(
      "Values of two different types were written to the same column.",
      "Use one type for each column of a table."),
  TYPE_UNSUPPORTED(
      "A column's type has no QuestDB equivalent, or cannot be converted to the requested type.",
      "Convert the column, or set the option that the message suggests. A plain cast may alter"
          + " values."),
  FRAME_TOO_LARGE(
      "A row or a pending frame is larger than a segment, or than the size limit of every server.",
      "Make the row smaller, raise `sf_max_segment_bytes`, or raise the server's receive buffer"
          + " (`http.recv.buffer.size`)."),
  LIMIT_EXCEEDED(
      "A write has too many columns, rows or tables, or exceeds `atomic_max_bytes` or"
          + " `max_buf_size`. This code is also raised if an SQL statement exceeds 1 MiB, if the"
          + " result of `execute` is too large, or if the rows of a query become too wide for the"
          + " server.",
      "The message names the limit. Select fewer columns, split the write, shorten the statement,"
          + " or set `max_batch_rows`."),
  MESSAGE_MALFORMED(
      "A QWP message or a dead-letter record is malformed. Only the tools that decode frames and"
          + " dead-letter records raise this code.",
      "Check the file or the record that the message names. To inspect a slot, run `questdb-sf"
          + " slots show`."),
  SYMBOLS_EXHAUSTED(
      "The symbol dictionary of a connection or slot is full.",
      "Remove high-cardinality columns from `symbols`, so that they are written as VARCHAR."),

  // Slots and disks
  SLOT_LOCKED(
      "Another process holds the lock on the slot.",
      "Give each sender its own `sender_id`, or stop the process that the message names."),
  SLOT_REFUSED(
      "The slot is corrupted, or was written for a different server. The slot was not modified.",
      "Run `questdb-sf slots show SLOT`. If the slot is corrupted, save its rows with `slots"
          + " extract SLOT FILE`, and then run `slots repair SLOT`. To send the rows to a different"
          + " server, run `slots drain --any-target SLOT`. See `questdb-sf manual"
          + " store-and-forward`."),
  SLOT_NEWER_FORMAT(
      "A newer release or another client wrote the slot in an unknown format. The slot was not"
          + " modified.",
      "Drain the slot with the program that wrote it, or use a different `sender_id`."),
  SLOT_FILESYSTEM(
      "`sf_dir` is on Windows or on an unsupported file system such as NFS, or the native locking"
          + " library cannot be loaded.",
      "Use a local disk. On Windows, remove `sf_dir` and `commit_on=store`. If the library cannot"
          + " be loaded, set `-Djna.tmpdir=DIR` to a directory that allows execution."),
  DISK_FULL(
      "The disk has no space for a new slot, or for the files of a slot repair.",
      "Free disk space, or restore the server so that the slots drain. Rows that are already in"
          + " slots are safe."),
  DISK_FAILED(
      "A file cannot be read, written or synced, or `dead_letter_dir` is not writable.",
      "Check the path and its permissions, and look for disk errors in the kernel log. After a"
          + " failed sync, a slot accepts no new frames, but still sends its existing frames."),
  BACKPRESSURE_TIMEOUT(
      "The buffer (`sf_max_total_bytes`) stayed full for longer than `sf_append_deadline_millis`."
          + " Only the plain `Sender` raises this code; a Spark task waits instead.",
      "Restore the server that the message reports as unavailable, or raise `sf_max_total_bytes`."),

  // Servers
  CONNECT_FAILED(
      "No server accepted a connection.",
      "Fix the cause that the message gives for each server: a closed port, a timeout, an unknown"
          + " host, an untrusted certificate, the server's role, or a host name that is missing"
          + " from the server's `http.allowed.hosts`."),
  AUTH_FAILED(
      "Authentication failed with HTTP 401 or 403. The sink tries every server first, whereas a"
          + " `Sender` stops at the first rejection. If a secret from a file worked before, the"
          + " sink waits up to five minutes for it to be rotated. A batch read or a catalog lookup"
          + " waits 30 seconds, unless `reconnect_max_duration_millis` is set.",
      "Check `username` and `password`, or `token`, and the user's permissions."),
  DURABLE_ACK_UNAVAILABLE(
      "No server supports the requested durable acknowledgements.",
      "Set `request_durable_ack` to a tier that the servers support, or use `commit_on=ack`."),
  ATOMIC_UNAVAILABLE(
      "A write to a table without deduplication keys cannot be exactly once, because the user may"
          + " not use the marker tables, the driver cannot reach QuestDB, or a write with"
          + " replicated acknowledgements is too large. No row was stored.",
      "Grant the permissions that the message names, or give the table deduplication keys. To"
          + " accept duplicates after a retry, set `atomic=off`."),
  OUTAGE_BUDGET_EXHAUSTED(
      "No server was reachable, or none accepted the next frame, within"
          + " `reconnect_max_duration_millis`.",
      "Restore a server, or fix the error that it reported, and then restart. Rows that are stored"
          + " in a slot are kept."),
  SERVER_REJECTED(
      "The server rejected a frame or one of the connector's own SQL statements, and a retry cannot"
          + " succeed or is disabled (`on_*_error`).",
      "Read the server's error in the message, and look up [its"
          + " cause](troubleshooting.md#server-errors). Fix the table, the rows, the statement or"
          + " the server. To save rejected frames to the dead-letter queue, set `on_*_error=drop`"
          + " and `dead_letter_dir` (or `sf_dir` for a plain `Sender`)."),
  POISON_FRAME(
      "The server repeatedly rejected the same frame, either with a permanent error or while it"
          + " accepted other frames. A `Sender` also raises this code for a persistent error whose"
          + " cause is unknown.",
      "See `SERVER_REJECTED`. The message includes the server's last error."),
  PROTOCOL_VIOLATION(
      "The server sent an invalid reply, or closed the connection with a protocol error.",
      "Check that `addr` points to a QuestDB server that supports QWP, and that no proxy alters"
          + " WebSocket traffic. If the error persists, report it."),
  ROWS_ABANDONED(
      "A `Sender` was closed while it had unacknowledged rows in memory. With"
          + " `close_flush_timeout_millis=0`, `close` does not raise this code.",
      "Write the rows again; the message gives their number. To prevent the error, call `drain`"
          + " before `close`, or set `sf_dir` to keep such rows on disk."),

  // Tables
  TABLE_MISSING(
      "The table does not exist, and the operation cannot create it.",
      "Create the table, set `create_table=on`, or correct the `table` option."),
  TABLE_MISMATCH(
      "The table's schema is incompatible with the rows, or the table lacks the required"
          + " deduplication keys or designated timestamp. An overwrite, `DELETE`, `MERGE` or"
          + " `UPDATE` also fails with this code if it conflicts with a concurrent writer.",
      "If the message names another writer, keep the schema and follow the message. Otherwise"
          + " change the table or the option that the message names. You can run an `ALTER TABLE`"
          + " with `questdb_sf.spark.execute` or `questdb-sf sql`. It takes effect only after the"
          + " server has [applied it](troubleshooting.md#the-write-fails)."),
  TABLE_SUSPENDED(
      "A read would miss acknowledged changes, because the server has stopped applying the table's"
          + " WAL, a materialized view is invalid or stays behind, or an overwrite or a `DELETE`"
          + " has not finished. A write that replaces rows of a suspended table also fails with"
          + " this code.",
      "Run the statements in the message. For a suspended table, first fix the cause that"
          + " `wal_tables()` shows. To read only the rows that are already visible, set"
          + " `wait_for_wal=off`. After `execute`, follow the message: it says whether the"
          + " statement [must be skipped](catalog.md#handle-a-failed-statement), or takes effect"
          + " when the table resumes."),

  // Reads
  QUERY_FAILED(
      "The server rejected a query or a statement from `execute`, skipped partitions that the"
          + " statement names, or failed while it ran.",
      "Read the server's error in the message. If the query timed out, raise the server's"
          + " `query.timeout`."),
  READ_INTERRUPTED(
      "A query ended early and could not be resumed without missing or duplicating rows, or the"
          + " table was replaced or repeatedly rewritten during the read.",
      "Load the DataFrame again, and rerun the job. If the table is overwritten while jobs read it,"
          + " set `tasks=1`. If the job consumes rows too slowly for the server's `query.timeout`,"
          + " raise that setting, or call `localCheckpoint()` on the DataFrame before the slow"
          + " step."),

  // Rules that the option allow lifts
  KEYS_DIFFER_FROM_GROUPING(
      "The results of a streaming aggregation are upserted by other columns than the query groups"
          + " by, so groups would replace each other or get several rows.",
      "Use the grouping columns as the deduplication keys. As the timestamp, use a time that the"
          + " query groups by, or else `timestamp=none`."),

  FILTERED_RESULTS_KEPT(
      "In update mode, a filter on an aggregated value or a limit follows the aggregation, so a"
          + " group that drops out would keep its outdated row.",
      "Write all groups, and filter when you read. See `streaming-writes.md`."),

  UPDATES_OUT_OF_ORDER(
      "`foreachBatch` upserts the results of a stateful query with `commit_on=store`, so an older"
          + " result that waits in a slot could replace a newer one.",
      "Drain the slots, and write with `commit_on=ack`, without the disk options."),

  ROW_ID_NONDETERMINISTIC(
      "With `exactly_once`, a repeated micro-batch would get other timestamps or row IDs, because"
          + " they depend on a random function, or on the clock in `foreachBatch`.",
      "Compute the value from the input alone. Call `current_timestamp()` on the stream, before"
          + " `foreachBatch`."),

  CHECKPOINT_COPIED(
      "With `exactly_once`, the checkpoint is a copy of one that writes to the same table, and both"
          + " generate the same row IDs.",
      "Write the copy to another table. If the original has not run since the copy and never will,"
          + " lift the rule for one start."),

  DYNAMIC_OVERWRITE_CUTS_DAYS(
      "A dynamic overwrite of local days would delete rows of a UTC day that gets no new row, as"
          + " when a job loads UTC days in another time zone.",
      "Name the time range in `replaceWhere`. With `allow`, whole local days are replaced."),

  DYNAMIC_OVERWRITE_KEEPS_DAYS(
      "A dynamic overwrite would replace several days of a week, month or year by which the table"
          + " is partitioned, and keep old rows of its other days. Or it would keep other days of a"
          + " partition, in a table whose partition columns omit its timestamp.",
      "Name the time range in `replaceWhere`. If no partition column is a date or a timestamp,"
          + " name those columns in the write instead, as with `partitionBy`. With `allow`, the"
          + " other days keep their rows."),

  VIEW_HISTORY_LOST(
      "A view could follow a statement only by losing its results for rows that have"
          + " expired, or a TTL is shorter than a view's buckets.",
      "Limit the statement to later times, or allow this code to give up the history. See"
          + " `views.md`."),

  VIEW_LEFT_STALE(
      "No refresh can make a view follow a statement, or a new view could block QuestDB's"
          + " refreshes.",
      "Allow this code, and repair the view yourself. That also keeps a view's history from a full"
          + " refresh. See `views.md`."),

  COLUMNS_OMITTED(
      "An upsert lacks some of the table's columns, and would erase their stored values.",
      "Write all columns, or use `MERGE`. To erase the values, write explicit nulls."),

  AMBIGUOUS_LOCAL_TIME(
      "A clock change repeats the local time of a designated timestamp. In a table with"
          + " deduplication keys, the rows of its two occurrences would replace each other.",
      "Write timestamps with their offset. If the keys tell such rows apart, set"
          + " `allow=AMBIGUOUS_LOCAL_TIME`, which stores both at the first occurrence."),

  ROWS_MERGED(
      "Different rows of one write or micro-batch have the same timestamp and deduplication keys,"
          + " and no defined order, so the table would keep only one of them.",
      "Add a key that tells the rows apart, or set `version_column`, and run the write again. With"
          + " `allow`, the row that arrives last wins."),

  NULL_DEDUP_KEY(
      "A JSON message lacks the field of a deduplication key, or an appended row has a null"
          + " `sf_row_id` or Kafka key. Such rows would replace each other.",
      "Give each row its keys, as the message shows. With `allow`, the null keys are stored."),

  KAFKA_KEYS_COPIED(
      "An append has read `topic`, `partition` and `offset` from its own table, so each row would"
          + " replace its source.",
      "Give derived rows their own keys, as the message shows. To correct rows, use `UPDATE`,"
          + " `MERGE` or `allow`."),

  // Lifecycle
  SENDER_CLOSED("The `Sender` was used after it was closed.", "Open a new `Sender`."),
  INTERNAL_FAULT(
      "The connector hit an internal error, which is a bug.",
      "Please report it with the full message."),
  SPARK_UNSUPPORTED(
      "The connector does not support this Spark feature.",
      "Use the alternative that the message gives."),
  VERSION_MISMATCH(
      "The Python package and the jar, or the driver and an executor, have different versions of"
          + " the connector.",
      "Keep only one version. The message names both versions and their locations."),
  OUTCOME_UNKNOWN(
      "The connector cannot tell whether a write or a statement took effect, as when the server's"
          + " response was lost. After `atomic=on`, the table has either all"
          + " of the new rows or none; this code is also raised if the server confirmed the append,"
          + " but the table does not show the rows. A large first `saveAsTable` may have added only"
          + " some of its rows, if another writer created the table at the same time. If the"
          + " response to the last step of creating a table was lost, the rows are either in that"
          + " table or still in the staging table.",
      "Follow the message, which may name an [alert"
          + " file](exactly-once.md#resolve-an-unknown-outcome). If it names a staging table,"
          + " compare the table with that. If only some rows are missing, copy them from the"
          + " staging table. Then drop the staging table, and run the job again only if all of its"
          + " rows are missing. After `execute` or `questdb-sf sql`, check whether the statement"
          + " took effect before you repeat it."),
  ROWS_NOT_VISIBLE(
      "`await_visible` or `execute` could not confirm that a change is visible to queries, or"
          + " `check_files` found [files that a stream has skipped](sources.md#folders).",
      "Apply the fix that the message gives. Rows that wait on disk are kept, and the next run"
          + " sends them. After `execute` or `questdb-sf sql`, QuestDB has accepted the statement,"
          + " so do not run it again."),
  FAILED_AFTER_COMMIT(
      "QuestDB has committed all rows of a `MERGE` or an `UPDATE`, but a later step failed, or the"
          + " statement may have [undone a concurrent write](merge.md#concurrent-writes).",
      "Do not repeat the statement, because it would apply its changes twice. Fix the cause that"
          + " the message names. A restarted stream repeats its micro-batch, so first make an"
          + " additive merge [idempotent](merge.md#merge-in-a-stream).");

  private final String meaning;
  private final String advice;

  ErrorCode(String meaning, String advice) {
    this.meaning = meaning;
    this.advice = advice;
  }

  /** A general description in Markdown. The exception's message gives the specifics. */
  public String meaning() {
    return meaning;
  }

  /** General advice in Markdown. */
  public String advice() {
    return advice;
  }
}
