package org.questdbsf.spark.catalog.table;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;

/** Looks up tables that a statement knows to exist. */
public final class ExistingTables {
  private ExistingTables() {}

  /** Describes a table that the catalog has just created or altered. */
  public static TableDescription require(ServerTables server, String table) {
    return server.describe(table).orElseThrow(() -> dropped(table));
  }

  public static SfException dropped(String table) {
    return new SfException(
        ErrorCode.TABLE_MISSING,
        "table '" + table + "' was dropped during this statement; run the statement again.");
  }
}
