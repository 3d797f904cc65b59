package org.questdbsf.spark.catalog;

import java.util.List;
import java.util.Map;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.staged.Replaced;
import org.questdbsf.staged.StagedWrite;
import org.questdbsf.staged.TableCreation;

/**
 * The staged writes that the catalog begins itself: a DELETE, a CREATE TABLE AS SELECT, and a
 * REPLACE with a new definition.
 */
final class Replacement {
  private Replacement() {}

  /** Steps of a staged write. */
  interface Steps {
    void run() throws InterruptedException;
  }

  /** Runs steps, and converts their errors for Spark. */
  static void run(String table, Steps steps) {
    try {
      steps.run();
    } catch (SfException e) {
      throw SinkException.of(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw SinkException.of(
          new SfException(
              ErrorCode.CONNECT_FAILED,
              "interrupted while changing table '%s'; run the statement again.".formatted(table),
              e));
    }
  }

  /** Checks that a statement with these options may remove rows, and prepares its write. */
  static StagedWrite prepared(
      CatalogOptions catalog, TableDescription table, Map<String, String> given, Replaced rows)
      throws InterruptedException {
    OptionRules.checkOverwrite(
        Insertion.byDefault(
            catalog.forWrite(table.name(), given, false), SfOption.ALLOW_TRUNCATE, "on"));
    StagedWrite write =
        new StagedWrite(catalog.connection(), table.name(), rows, catalog.patienceMillis(given));
    write.prepare();
    return write;
  }

  /** Prepares the write of a CREATE TABLE AS SELECT. */
  static StagedWrite creating(
      CatalogOptions catalog,
      String table,
      Map<String, String> given,
      TableCreation.IfNameTaken rival)
      throws InterruptedException {
    StagedWrite write =
        StagedWrite.forCreation(catalog.connection(), table, rival, catalog.patienceMillis(given));
    write.prepare();
    return write;
  }

  /**
   * Creates the staging table with a new definition, and with the indexes that it still can have.
   */
  static void create(
      StagedWrite write, ServerTables server, TableDescription replaced, TableDefinition definition)
      throws InterruptedException {
    String staging = write.stagingName();
    boolean alike = definition.hasTimeOf(replaced) && definition.hasColumnsOf(replaced);
    write.defineTable(alike ? null : definition.statement(staging));
    TableDescription created = CatalogTable.require(server, staging);
    for (String column : alike ? List.<String>of() : TableDefinition.indexed(server, replaced)) {
      if ("SYMBOL".equals(Insertion.typeOf(created, column))) {
        server.execute(
            "ALTER TABLE %s ALTER COLUMN %s ADD INDEX"
                .formatted(Sql.identifier(staging), Sql.identifier(column)));
      }
    }
    RecordedTypes.forget(server, created, created.columns().keySet());
    definition.record(server, created, replaced);
  }
}
