package org.questdbsf.statement;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.SourceTables;

/**
 * Finds the statements that QuestDB accepts, but that lose or alter rows. Only statements of such a
 * form cost a request.
 */
record StatementHazards(
    StatementText statement, SqlOverHttp sql, Endpoint host, Consumer<Warning> warnings) {

  /**
   * Call this before the statement is sent.
   *
   * @throws SfException QUERY_FAILED if it would change other rows than it names
   */
  void check() throws SqlFailure, InterruptedException {
    for (String target : statement.loggedIn()) {
      if (statement.isUpdate()) {
        rejectSubqueries(target);
      } else if (statement.beginsWith("create")) {
        for (String source : statement.namesAfterFrom()) {
          warnOfLostTypes(source);
        }
      } else if (statement.contains("insert") && !statement.contains("rnd_uuid4")) {
        rejectSharedIds(target);
      }
    }
  }

  /** When the server applies an UPDATE from the WAL, it takes each name for the updated table. */
  private void rejectSubqueries(String target) throws SqlFailure, InterruptedException {
    for (String source : statement.namesInSubqueries()) {
      if (readsOtherTable(source, target)
          && describe(target).filter(TableDescription::walEnabled).isPresent()) {
        throw new SfException(
            ErrorCode.QUERY_FAILED,
            ("the UPDATE was not sent, because QuestDB would read table '%s' in place of '%s' in"
                    + " its subquery, and change the wrong rows. Run the subquery first, and put"
                    + " its values into the statement.")
                .formatted(target, source));
      }
    }
  }

  /** The server expands a plain view, so its tables count. */
  private boolean readsOtherTable(String source, String target)
      throws SqlFailure, InterruptedException {
    if (source.equals(Names.fold(target))) {
      return false;
    }
    Optional<TableDescription> found = describe(source);
    if (found.isEmpty() || found.get().kind() != TableDescription.Kind.VIEW) {
      return found.isPresent();
    }
    for (String name : SourceTables.ofStatement(Sql.identifier(source), sql, host).names()) {
      if (!name.equals(Names.fold(target))
          && describe(name).filter(one -> one.kind() != TableDescription.Kind.VIEW).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private void rejectSharedIds(String target) throws SqlFailure, InterruptedException {
    boolean listsColumns = String.join(" ", statement.clause()).startsWith("( ) ");
    boolean readsTarget = statement.namesAfterFrom().contains(Names.fold(target));
    // The statement that restores a gap reads the target only to leave its rows out.
    if ((!listsColumns && !readsTarget)
        || statement.normalized().contains(Names.ROW_ID)
        || statement.contains("_staged_hash")) {
      return;
    }
    List<String> keys = describe(target).map(TableDescription::dedupKeys).orElse(List.of());
    if (keys.stream().anyMatch(Names.ROW_ID::equalsIgnoreCase)) {
      throw new SfException(
          ErrorCode.QUERY_FAILED,
          ("the INSERT into table '%s' was not sent, because it %s. List the column sf_row_id, and"
                  + " fill it with rnd_uuid4() to add each row.")
              .formatted(
                  target,
                  listsColumns
                      ? "gives its rows no sf_row_id, so those with the same timestamp would"
                          + " replace each other"
                      : "may copy sf_row_id from that table, so a new row would replace the"
                          + " stored row with its timestamp and ID"));
    }
  }

  private void warnOfLostTypes(String table) throws SqlFailure, InterruptedException {
    List<String> columns;
    try {
      TableDescription found = describe(table).orElse(null);
      if (found == null) {
        return;
      }
      columns =
          RecordedTypes.of(sql, host, found).entrySet().stream()
              .filter(one -> one.getValue().isTime())
              .map(one -> Names.fold(one.getKey()))
              .sorted()
              .toList();
    } catch (SqlFailure | SfException e) {
      return; // a read of that table says why its types are unknown
    }
    if (!columns.isEmpty()) {
      warnings.accept(
          new Warning(
              WarningCode.SPARK_TYPE_NOT_RECORDED,
              ("QuestDB's SQL does not carry over the recorded Spark types of the columns %s of"
                      + " table '%s'. Spark reads a copied column as a plain timestamp, so"
                      + " its dates and local times shift with the session's time zone, also in the"
                      + " condition of a DELETE. To keep the types, run such a statement with"
                      + " spark.sql and the catalog.")
                  .formatted(columns, table)));
    }
  }

  /** Empty also if this user cannot tell. The statement itself then reports what is wrong. */
  private Optional<TableDescription> describe(String name) throws SqlFailure, InterruptedException {
    try {
      return TableCache.of(sql, host).describe(name);
    } catch (SqlFailure e) {
      if (!e.isOfServer() && !e.isNoSql() && !e.isDenied()) {
        throw e; // an outage, after which the check begins again
      }
      return Optional.empty();
    } catch (SfException e) {
      return Optional.empty();
    }
  }
}
