package org.questdbsf.table;

/** How to handle a missing table: {@code on_missing_table}. */
public enum OnMissingTable {
  /** Nothing is sent; the sender fails with an error that names the table. */
  FAIL,
  /** The table is created with the requested DDL. */
  CREATE,
  /**
   * The server creates the table from the first rows. Plain senders use this; the sink does not.
   */
  BY_SERVER
}
