package org.questdbsf.spark.overwrite;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.ExistingTables;
import org.questdbsf.spark.catalog.table.Insertion;
import org.questdbsf.spark.catalog.table.TableDefinition;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.state.WriteFailure;
import org.questdbsf.spark.monitor.ui.QuestDbTab;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.staged.StagedWrite;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;

/**
 * The staged writes that the catalog begins itself: a DELETE, a MERGE, a CREATE TABLE AS SELECT,
 * and a REPLACE with a new definition.
 */
public final class Replacement {
  private Replacement() {}

  /** Steps of a staged write. */
  public interface Steps {
    void run() throws InterruptedException;
  }

  /** Runs steps, and converts their errors for Spark. */
  public static void run(String table, Steps steps) {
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

  /**
   * As {@link #run(String, Steps)}, and shows a staged write's failure in the tab and in health.
   */
  public static void run(CatalogOptions catalog, String table, Steps steps) {
    run(
        table,
        () -> {
          try {
            steps.run();
          } catch (StagedFailure e) {
            endOf(catalog, table, newId())
                .accept(WriteFailure.ofStaged(e.getMessage(), e, e.state()));
            throw e;
          }
        });
  }

  private static String newId() {
    return UUID.randomUUID().toString();
  }

  private static Consumer<WriteFailure> endOf(CatalogOptions catalog, String table, String id) {
    return QueryRegistry.shared()
        .endWithoutTasks(id, /* isStream= */ false, catalog.forWrite(table, Map.of(), false));
  }

  private static StagedWrite warning(StagedWrite write, String id, IgnoredWarnings ignored) {
    write.warnThrough(ignored.filter(QueryRegistry.shared().warningsOf(id)));
    return write;
  }

  /** Attaches the tab, so that it shows the steps of an application's first write. */
  private static QueryRegistry shownRegistry() {
    QuestDbTab.show(SparkSession.active().sparkContext(), QueryRegistry.shared());
    return QueryRegistry.shared();
  }

  /** Checks that a statement with these options may remove rows. */
  private static StagedWrite removing(
      CatalogOptions catalog, TableDescription table, Map<String, String> given, Replaced rows) {
    SfOptions options = catalog.forWrite(table.name(), given, false);
    OptionRules.checkOverwrite(options);
    return new StagedWrite(catalog.connection(), table.name(), rows, catalog.patienceMillis(given))
        .allowingForViews(options.allowed());
  }

  /** Runs a DELETE; see {@code PreparedWrite.delete}. */
  public static void delete(CatalogOptions catalog, TableDescription table, Replaced rows) {
    String id = newId();
    IgnoredWarnings ignored = catalog.ignoredWarnings(Map.of());
    StagedWrite write = warning(removing(catalog, table, Map.of(), rows), id, ignored);
    Consumer<WriteFailure> end = endOf(catalog, table.name(), id);
    Consumer<Throwable> report =
        error -> {
          if (error == null && !write.leavesGap()) { // otherwise the earlier failure still applies
            end.accept(null);
          } else if (error instanceof StagedFailure failure && !failure.isRejection()) {
            end.accept(WriteFailure.ofDelete(failure));
          }
        };
    run(
        table.name(),
        () -> {
          try (var scope = ignored.open()) {
            StagedRun.delete(shownRegistry().stagedRuns(), write, report);
          } catch (StagedFailure e) {
            report.accept(e);
            throw e;
          }
          StagedRun.afterCommit(() -> report.accept(null));
        });
  }

  /** Prepares the write of a REPLACE. */
  public static StagedRun replacing(
      CatalogOptions catalog, TableDescription table, Map<String, String> given)
      throws InterruptedException {
    StagedWrite write = removing(catalog, table, given, new Replaced.All());
    return StagedRun.prepare(
        shownRegistry().stagedRuns(), warning(write, newId(), catalog.ignoredWarnings(given)));
  }

  /** Prepares the write of a MERGE or an UPDATE. */
  public static StagedRun merging(CatalogOptions catalog, String table, String operation)
      throws InterruptedException {
    StagedWrite write =
        new StagedWrite(
            catalog.connection(), table, new Replaced.None(), catalog.patienceMillis(Map.of()));
    write.allowingForViews(catalog.forWrite(table, Map.of(), false).allowed());
    return StagedRun.prepare(
        shownRegistry().stagedRuns(),
        warning(write, newId(), catalog.ignoredWarnings(Map.of())),
        operation);
  }

  /** Prepares the write of a CREATE TABLE AS SELECT. */
  public static StagedRun creating(
      CatalogOptions catalog, String table, Map<String, String> given, IfNameTaken rival)
      throws InterruptedException {
    StagedWrite write =
        new StagedWrite(
            catalog.connection(),
            StagedRequest.creating(table, rival),
            catalog.patienceMillis(given),
            EngineContext.shared());
    return StagedRun.prepare(
        shownRegistry().stagedRuns(), warning(write, newId(), catalog.ignoredWarnings(given)));
  }

  /**
   * Creates the staging table with a new definition, and with the indexes that it still can have.
   */
  public static void create(
      StagedRun run, ServerTables server, TableDescription replaced, TableDefinition definition)
      throws InterruptedException {
    String staging = run.write().stagingName();
    boolean alike = definition.hasTimeOf(replaced) && definition.hasColumnsOf(replaced);
    run.defineTable(alike ? null : definition.statement(staging));
    TableDescription created = ExistingTables.require(server, staging);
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
