package org.questdbsf.table;

/** How to handle a missing table: {@code on_missing_table}. */
public enum OnMissingTable {
  /** Nothing is sent; the sender ends with an error that names the table. */
  FAIL,
  /** It is created with the requested DDL. */
  CREATE,
  /**
   * The server makes it when the first rows come, as it does for plain rows. The sink does not ask
   * for this.
   */
  BY_SERVER
}
