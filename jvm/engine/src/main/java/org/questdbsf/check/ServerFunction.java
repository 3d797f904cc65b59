package org.questdbsf.check;

import org.questdbsf.metadata.WalMetadata;

/** The server's functions that the connector reads, each with the columns that it uses. */
enum ServerFunction {
  TABLES(
      "tables()",
      "SELECT table_name, id, directoryName, table_type, partitionBy, walEnabled, ttlValue,"
          + " ttlUnit, designatedTimestamp, dedup, table_suspended, maxUncommittedRows, wal_txn,"
          + " wal_tx_count, wal_tx_size_max, wal_dedup_row_count_since_start FROM tables() LIMIT 1",
      "All reads, and the checks of all writes, need it"),
  WAL_TABLES(
      "wal_tables()",
      WalMetadata.PROBE_OF_TABLES,
      "Reads, await_visible and the checks of writes need it"),
  TABLE_COLUMNS(
      "table_columns()",
      "SELECT \"column\", type, designated, upsertKey FROM table_columns(%1$s) LIMIT 1",
      "All reads, and the checks of all writes, need it"),
  TABLE_PARTITIONS(
      "table_partitions()",
      "SELECT index, name, minTimestamp, maxTimestamp, numRows, diskSize, readOnly, attached,"
          + " detached, attachable FROM table_partitions(%1$s) LIMIT 1",
      "Reads, overwrites and the check for read-only partitions need it"),
  WAL_TRANSACTIONS(
      "wal_transactions()",
      WalMetadata.PROBE_OF_TRANSACTIONS,
      "A stream needs it to notice lost rows, and await_visible and overwrites need it too"),
  DEFINITION(
      "SHOW CREATE TABLE",
      "SHOW CREATE TABLE %1$s",
      "Overwrites, exactly_once, version_column and update mode need it"),
  ALL_COLUMNS(
      "questdb_columns()",
      "SELECT table_name, column_name, data_type FROM information_schema.questdb_columns() LIMIT 1",
      "Writes to many tables are slower without it"),
  MATERIALIZED_VIEWS(
      "materialized_views()",
      "SELECT view_name, base_table_name, view_status, invalidation_reason, view_sql,"
          + " refresh_base_table_txn, last_refresh_start_timestamp, last_refresh_finish_timestamp,"
          + " refresh_type, period_length, refresh_limit, refresh_limit_unit, base_table_txn FROM"
          + " materialized_views() LIMIT 1",
      "Overwrites, deletes and reads of materialized views need it"),
  VIEWS(
      "views()",
      "SELECT view_name, view_sql FROM views() LIMIT 1",
      "Reads of views and queries need it"),
  LIVE_VIEWS(
      "live_views()",
      "SELECT view_name, base_table_name, view_status, invalidation_reason, view_sql,"
          + " last_processed_seqtxn, lag_seqtxn, lag_micros, flush_every_interval,"
          + " flush_every_interval_unit, view_lower_bound_timestamp FROM live_views() LIMIT 1",
      "Reads of live views, and changes of their tables, need it"),
  ACTIVITY(
      "query_activity()",
      "SELECT query_id, query FROM query_activity() LIMIT 1",
      "Overwrites and atomic appends need it after a lost connection"),
  READERS(
      "reader_pool()",
      "SELECT table_name, last_access_timestamp FROM reader_pool() LIMIT 1",
      "Without it, a staged append whose INSERT never reaches the server fails with"
          + " OUTCOME_UNKNOWN"),
  DATA_ID(
      "current_data_id()",
      "SELECT systimestamp(), current_data_id()",
      "A stream needs it to notice that its database was replaced"),
  START_TIME(
      "pg_postmaster_start_time()",
      "SELECT pg_postmaster_start_time()",
      "A commit whose answer is lost needs it, and so do the recorded types of a rebased table"),
  PARAMETERS(
      "SHOW PARAMETERS",
      "SELECT property_path, value FROM (SHOW PARAMETERS) LIMIT 1",
      "Without it, max_connections does not follow the server's limit");

  final String title;

  /** Takes a table's name as a literal, and its id. Its cost does not grow with the table. */
  final String statement;

  final String purpose;

  ServerFunction(String title, String statement, String purpose) {
    this.title = title;
    this.statement = statement;
    this.purpose = purpose;
  }

  boolean needsTable() {
    return statement.contains("%1$s");
  }
}
