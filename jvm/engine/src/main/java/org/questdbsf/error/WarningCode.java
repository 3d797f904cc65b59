package org.questdbsf.error;

import org.questdbsf.Stable;

/**
 * The codes of all warnings, each with its cause and its fix. The page {@code docs/warnings.md} is
 * generated from them. A code keeps its meaning, and may be removed together with its cause.
 */
@Stable
public enum WarningCode {
  // Configuration
  OPTION_IGNORED(
      Kind.RISK,
      "An option or a connect string key has no effect on this read or write, or applies to no"
          + " column.",
      "Remove the option, or correct the column that it names."),
  OPTION_CAPPED(
      Kind.RISK,
      "An option's value is above what is safe with a server, so a lower value is used.",
      "Set the value that the message names."),
  WARNING_NOT_IGNORED(
      Kind.RISK,
      "`ignore_warnings` lists a code that this release does not know, or one that cannot be"
          + " ignored.",
      "Correct the code, or remove it from the list."),
  TEMPORARY_DISK(
      Kind.RISK,
      "`sf_dir` is on storage that may be emptied or removed, together with its rows.",
      "Use a persistent volume for `sf_dir`."),
  SF_DIR_NOT_USED(
      Kind.RISK,
      "The write that creates a table cannot buffer its rows in `sf_dir`, because it may have to be"
          + " rolled back.",
      "Append with the option `timestamp`."),
  SPECULATION_ENABLED(
      Kind.RISK,
      "With `spark.speculation=true`, the slower copy of a task can replace newer values with older"
          + " ones.",
      "Set `spark.speculation=false`."),
  CONNECTION_LIMIT(
      Kind.RISK,
      "The executors need more connections than the server allows, so rows wait for one.",
      "Raise the server's connection limit, and `max_connections` if you have set it."),
  SMALL_TASKS(
      Kind.RISK,
      "Many tasks wrote few rows each directly to a table, each in its own transaction.",
      "Call `coalesce` before the write, or lower `spark.sql.shuffle.partitions`. See"
          + " `performance.md`."),
  JAR_VERSIONS_DIFFER(
      Kind.RISK,
      "The class path has several versions of the connector, or the jar and the Python package"
          + " differ.",
      "Keep one jar, of the same version as the Python package."),

  // Duplicates and deduplication keys
  NO_DEDUP_KEYS(
      Kind.RISK,
      "An at-least-once stream has no deduplication keys, so a restart or a retry can duplicate"
          + " rows.",
      "Remove the [setting that makes it at least once](exactly-once.md#at-least-once-writes), or"
          + " write to a new table with `exactly_once=on`."),
  POSSIBLE_DUPLICATES(
      Kind.RISK,
      "An at-least-once write sent rows again, or its rerun would, and the table does not"
          + " deduplicate them.",
      "Check the table for duplicates. To prevent them, see `exactly-once.md`."),

  DEDUP_KEYS_ENABLED(
      Kind.RISK,
      "The server created the table without deduplication keys, and the connector has enabled"
          + " them.",
      "Check the rows that were stored before for duplicates."),
  UPDATES_OUT_OF_ORDER(
      Kind.RISK,
      "An older row that waits in a slot can arrive after a newer one, and replace it.",
      "Follow the steps in the message, and use `commit_on=ack` for upserts."),
  COLUMNS_OMITTED(
      Kind.RISK,
      "The rows lack some of the table's columns, and the write was not rejected. A BOOLEAN, BYTE"
          + " or SHORT that is added while a stream runs gets false or 0. An upsert whose user may"
          + " not read the table erases values there.",
      "Write all columns."),
  NULL_ROW_ID(
      Kind.RISK,
      "Rows have no `sf_row_id`, so those with the same timestamp replace each other.",
      "Give each row an ID of its own, as the message shows."),
  EXACTLY_ONCE_BROKEN(
      Kind.LOSS,
      "A repeated micro-batch differs from its first attempt, so rows may be duplicated or"
          + " replaced.",
      "Stop the stream, and overwrite the time range of those micro-batches. See"
          + " `overwriting.md`."),
  DELETED_ROWS_MAY_RETURN(
      Kind.RISK,
      "A repeated micro-batch or a repair writes rows again that a `DELETE` or an overwrite may"
          + " have removed.",
      "If you have run such a statement in the meantime, repeat it."),

  // Timestamps and types
  SERVER_TIMESTAMP_USED(
      Kind.RISK,
      "The rows have no timestamp column, so they get the server's time as their designated"
          + " timestamp.",
      "If a column holds timestamps as text or as numbers, name it in `timestamp`. Otherwise set"
          + " `server_timestamp=on`."),
  TIMESTAMP_CHOSEN(
      Kind.RISK,
      "The connector chose the designated timestamp of a table among several columns.",
      "Confirm the column with the option or table property `timestamp`. Another column needs a new"
          + " table."),
  TIMESTAMP_UNIT_GUESSED(
      Kind.RISK,
      "Numbers are written as timestamps, and no option gives their unit.",
      "Set `timestamp_unit` or `timestamp_units`."),
  AMBIGUOUS_LOCAL_TIME(
      Kind.RISK,
      "A clock change repeats the local time of some designated timestamps, in a replay or in rows"
          + " that were stored during an outage.",
      "Compare that period with the source, and let the source send timestamps with their offset."),
  STORED_AS_TEXT(
      Kind.RISK,
      "Numbers, booleans or timestamps went to a text column that could not be checked before the"
          + " write.",
      "Change the column's type, or confirm the text in `column_types`."),
  SPARK_TYPE_NOT_RECORDED(
      Kind.RISK,
      "A column has no recorded Spark type, so its dates or local times are read as timestamps.",
      "Name the type in `column_types`. See `types.md`."),
  SPARK_TYPES_UNREADABLE(
      Kind.RISK,
      "The table of recorded Spark types cannot be read.",
      "Grant `SELECT` on `questdb_sf_types`."),
  DATE_READ_AS_TIMESTAMP(
      Kind.RISK,
      "A QuestDB DATE is read as a timestamp, which may show another day outside UTC.",
      "If the column holds days, name it as `DATE` in `column_types`."),

  // Messages and the dead-letter queue
  NEW_JSON_FIELDS(
      Kind.RISK,
      "Stored messages have new keys that no field reads, so their values are discarded.",
      "Add the fields to `json_schema`. See `json.md`."),
  JSON_FIELDS_MISSING(
      Kind.RISK,
      "No recently stored message has a declared field, so its column is null.",
      "Correct the field's name, or its path in `json_fields`."),
  BLANK_MESSAGES(
      Kind.RISK,
      "All messages of a batch were blank, so it wrote no rows.",
      "Check the source that fills `json_column`."),
  DEAD_LETTERS_WRITTEN(
      Kind.LOSS,
      "Rows went to the dead-letter queue instead of the table.",
      "Fix the cause, and replay the records. See `invalid-records.md`."),
  MANY_DEAD_LETTERS(
      Kind.LOSS,
      "A task of a stream has sent more rows to the dead-letter queue than the default limit.",
      "Fix the cause, and replay the records. See `invalid-records.md`."),
  DEAD_LETTERS_DUPLICATED(
      Kind.RISK,
      "The dead-letter file of an earlier attempt could not be deleted, so records may be"
          + " duplicated.",
      "Delete the duplicate records before you replay them."),

  // Delivery
  DATA_LOSS(
      Kind.LOSS,
      "The server lacks rows that it had acknowledged, or a slot with undelivered rows is gone.",
      "Backfill the affected micro-batches. See `losses.md`."),
  LOSS_DETECTION_OFF(
      Kind.RISK,
      "The connector cannot check whether the server still has the acknowledged rows.",
      "Fix the cause that the message names. See `losses.md`."),
  ROWS_EXPIRED(
      Kind.LOSS,
      "Rows were not stored, because they are older than the table's TTL allows.",
      "Filter such rows, or raise the TTL and write them again."),
  ROWS_DROPPED(
      Kind.LOSS,
      "Rows were rejected and dropped, as the error policy allows.",
      "Fix the cause, and replay the dead-letter records or write the rows again."),
  ROWS_UNDELIVERED(
      Kind.LOSS,
      "A write or a sender ended before the server had acknowledged all of its rows.",
      "If the rows are in a slot, start the job again or run `questdb-sf slots drain`. Otherwise"
          + " write them again."),
  SLOT_STRANDED(
      Kind.LOSS,
      "A slot has rows that no running write sends.",
      "Send them with the command in the message. See `store-and-forward.md`."),
  SLOT_RECOVERED(
      Kind.LOSS,
      "A slot had damaged or incomplete files when it was opened.",
      "Read in the message what was discarded. If the host has lost power, compare the table with"
          + " its source."),
  WRITE_FAILED(
      Kind.LOSS,
      "A batch write failed. The message says which of its rows the table has.",
      "Fix the error, and check the table before you run an append again."),
  WRITE_STOPPED(
      Kind.LOSS,
      "A cancelled overwrite, atomic append or `DELETE` has outlived its statement.",
      "Read its outcome in the driver log before you run it again."),
  SERVER_UNAVAILABLE(
      Kind.RISK,
      "No server was reachable at the start, so the job waits or buffers its rows.",
      "If the outage is unexpected, run `questdb-sf check`."),
  WAL_SUSPENDED(
      Kind.RISK,
      "A table or view is suspended, so it does not show its latest changes.",
      "Fix the cause that `wal_tables()` shows, and run `RESUME WAL`."),
  TABLE_NOT_CHECKED(
      Kind.RISK,
      "A query about a table failed, so a check was postponed or left out.",
      "Fix the cause that the message names, usually a missing grant or expired credentials."),
  ACK_INCOMPLETE(
      Kind.RISK,
      "The server left commits out of an acknowledgement, so each one is verified with SQL.",
      "Lower `frame_rows` below the server's `qwp.max.uncommitted.rows`."),

  // Reads and statements
  CHANGES_PENDING(
      Kind.RISK,
      "A table or view did not catch up with its acknowledged changes in time.",
      "Check `wal_tables()` and `materialized_views()`."),
  PUSHDOWN_FAILED(
      Kind.RISK,
      "QuestDB did not compute an aggregate, so Spark reads the rows instead.",
      "The result is right. If the read is too slow, fix the cause that the message names."),

  // Overwrites and deletes
  OVERWRITE_UNFINISHED(
      Kind.LOSS,
      "An overwrite or `DELETE` has not finished, so the table may lack rows or keep old ones.",
      "If that write has failed, run it again, and keep its staging table until then. See"
          + " `overwriting.md`."),
  OVERWRITE_RECOVERED(
      Kind.RISK,
      "This write has finished or cleaned up an earlier one that had failed.",
      "If you have deleted rows of those times since the failure, delete them again."),
  CONCURRENT_WRITE(
      Kind.LOSS,
      "Another job used the table while its rows were replaced, and rows of that job may be"
          + " missing, or lack its changes.",
      "Check the time range or the table that the message names, and write any such rows"
          + " again."),
  TABLE_CREATED_CONCURRENTLY(
      Kind.RISK,
      "Another job created the table first. The message says what became of this write's rows.",
      "Create the table before you start the jobs."),
  TABLE_SETTINGS_LOST(
      Kind.RISK,
      "A new definition has replaced the table, without some settings of the old one.",
      "Apply the settings that the message names again."),
  ROW_ORDER_CHANGED(
      Kind.RISK,
      "Rows with equal timestamps may be in another order, which affects `first`, `last` and"
          + " `LATEST ON`.",
      "Order such rows by another column in your queries."),
  RESTORED_VALUES_OUTDATED(
      Kind.RISK,
      "Restored rows may hold the values of a column that was dropped and added again.",
      "In that case, set the column to null with `UPDATE`."),
  PARQUET_NOT_RESTORED(
      Kind.RISK,
      "Rewritten partitions were Parquet, and may now have the native format.",
      "Convert them with the statement in the message."),
  TEMPORARY_TABLE_LEFT(
      Kind.RISK,
      "A temporary table of this or an earlier write could not be dropped.",
      "Drop the table once you no longer need its rows."),

  // Materialized views
  VIEW_INVALID(
      Kind.RISK,
      "A materialized or live view is invalid, could not be refreshed, or was left to the user.",
      "Run the statements in the message. See `views.md`."),
  VIEW_ROWS_LOST(
      Kind.LOSS,
      "An append has made QuestDB refresh a view for times whose source rows may have expired.",
      "Check the times that the message names. See `views.md`."),
  VIEW_NOT_CHECKED(
      Kind.RISK,
      "The state or the query of a view could not be read.",
      "Check the view in `materialized_views()`."),

  // The process, Python and Sender
  SPARK_HOOK_FAILED(
      Kind.PROCESS,
      "The connector cannot use an internal part of this Spark. The message names the consequence.",
      "See `deployment.md`."),
  HANDLER_FAILED(
      Kind.PROCESS,
      "An error or event handler threw an exception, or did not return in time.",
      "Fix the handler."),
  METRICS_INCOMPLETE(
      Kind.PROCESS,
      "Counters or charts could not be updated. The rows are not affected.",
      "Report the logged exception if it recurs."),
  CLEANUP_FAILED(
      Kind.PROCESS,
      "A task, a sender or a slot could not be closed cleanly.",
      "Fix the logged cause. The next start recovers the slot."),
  SLOT_IO_FAILED(
      Kind.PROCESS,
      "A file of a slot cannot be read or written.",
      "Check the free space and the permissions of `sf_dir`."),
  PLUGIN_MISSING(
      Kind.PROCESS,
      "The Spark session was started without the connector's plugin.",
      "Call `configure` before the first session."),
  FILES_NOT_CHECKED(
      Kind.PROCESS,
      "`check_files` cannot read a checkpoint through Spark Connect.",
      "Call it in the process that runs the driver."),
  REPAIR_MAY_DIFFER(
      Kind.PROCESS,
      "The rows that a repair writes may differ from those that the stream wrote.",
      "Check the rows that the message names. See `losses.md`."),
  FORK_UNSAFE(
      Kind.PROCESS,
      "A forked child of this process may hang when it exits.",
      "End the child with `os._exit()`.");

  private enum Kind {
    /** Something that the owner of a read or write may accept. */
    RISK,
    /** The table or view lacks rows, or may lack them. */
    LOSS,
    /** Belongs to no read or write, so no option applies. */
    PROCESS
  }

  private final Kind kind;
  private final String cause;
  private final String fix;

  WarningCode(Kind kind, String cause, String fix) {
    this.kind = kind;
    this.cause = cause;
    this.fix = fix;
  }

  /** What has happened, in Markdown. */
  public String cause() {
    return cause;
  }

  /** What to do, in Markdown. */
  public String fix() {
    return fix;
  }

  /** Whether the option {@code ignore_warnings} can turn it off. */
  public boolean isIgnorable() {
    return kind == Kind.RISK;
  }

  /** Whether it reports rows that a table or view lacks, or may lack. */
  public boolean isLoss() {
    return kind == Kind.LOSS;
  }
}
