package org.questdbsf.spark.catalog;

import java.util.Map;
import java.util.UUID;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.overwrite.TableOverwrite;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * Runs a REPLACE that the sink's overwrite cannot handle: one without rows, or one that changes the
 * table's designated timestamp or its recorded types. A staging table gets the new definition, and
 * takes the table's name when it is complete. One thread at a time.
 */
public final class Replacement {
  private final ServerTables server;
  private final ConnectSettings connection;
  private final TableDescription replaced;
  private final String staging;
  private final TableOverwrite overwrite;

  /**
   * Touches no server yet.
   *
   * @param given the options of the statement
   */
  public Replacement(CatalogOptions catalog, TableDescription replaced, Map<String, String> given) {
    SfOptions options = catalog.forWrite(replaced.name(), given, false);
    OptionRules.checkOverwrite(Insertion.byDefault(options, SfOption.ALLOW_TRUNCATE, "on"));
    this.server = catalog.server();
    this.connection = catalog.connection();
    this.replaced = replaced;
    this.staging = TableOverwrite.stagingName(replaced.name(), UUID.randomUUID().toString());
    this.overwrite =
        new TableOverwrite(new SqlOverHttp(connection), staging, ServerTables.TIMEOUT_MILLIS);
  }

  /** Creates the staging table, and returns its name. */
  public String begin(TableDefinition definition) {
    String create = definition.hasTimeOf(replaced) ? null : definition.statement(staging);
    try {
      overwrite.begin(connection.endpoints(), replaced.name(), create);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
    server
        .describe(staging)
        .ifPresent(it -> RecordedTypes.forget(server, it, it.columns().keySet()));
    RecordedTypes.record(server, staging, definition.typesToRecord());
    return staging;
  }

  /** Puts the staging table in the table's place. Call it when all rows are acknowledged. */
  public void commit() {
    try {
      overwrite.commit();
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
    overwrite.dropStaging();
  }

  /** Leaves the table as it was. Never throws. */
  public void abort() {
    overwrite.dropStaging();
  }

  private SfException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return new SfException(
        ErrorCode.CONNECT_FAILED,
        "interrupted while replacing table '%s'; run the statement again."
            .formatted(replaced.name()),
        e);
  }
}
