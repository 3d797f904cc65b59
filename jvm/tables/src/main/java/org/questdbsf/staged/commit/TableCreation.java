package org.questdbsf.staged.commit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.claim.Heartbeat;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.rows.RowChecks;
import org.questdbsf.staged.rows.Staging;
import org.slf4j.Logger;

/**
 * Creates a table together with its rows, as for CREATE TABLE AS SELECT. The rows are first written
 * to a temporary staging table. Once that table is finished, {@code commit} renames it, so the new
 * table appears with all its rows.
 *
 * <p>The rest of this class deals with a rival: another writer that creates the same table at the
 * same time. {@link #await} waits for a rival that has started earlier. If a rival takes the name
 * first, {@code IfNameTaken} says what happens, and {@code whyIncompatible} whether its table can
 * take the rows.
 */
public final class TableCreation {
  private static final Logger LOG = EscapingLogger.of(TableCreation.class);

  private static final Set<String> TEXTS = Set.of("VARCHAR", "STRING", "SYMBOL");

  private TableCreation() {}

  /**
   * Renames the finished table. If the name is taken by now, the outcome is UNCHANGED without a
   * failure.
   */
  static Outcome commit(StagingSql db, TableDescription finished, String table) {
    AtomicBoolean answerWasLost = new AtomicBoolean();
    // Runs only after a lost answer. The rename is sent again unless the id shows that it worked.
    SqlOverHttp.Statements<Boolean> isRenamed =
        () -> {
          answerWasLost.set(true);
          return db.find(table).filter(now -> now.id() == finished.id()).isPresent();
        };
    try {
      db.runUntilDone(isRenamed, StagingTables.rename(finished.name(), table));
      return renamed(db, finished, table);
    } catch (SqlFailure e) {
      return answerWasLost.get()
          ? resolveLostRename(db, finished, table, e)
          : refused(db, table, e);
    } catch (InterruptedException e) {
      return unknown(finished, e);
    }
  }

  private static Outcome renamed(StagingSql db, TableDescription finished, String table) {
    RecordedTypes.renameTable(db.server(), finished, table);
    return Outcome.done(new Change.Creation(finished.name()));
  }

  /** Counts the rows of the renamed table again. The rename stands if that is not possible. */
  static Outcome confirm(StagingSql db, Staging staging, TableDescription finished, String table) {
    Change change = new Change.Creation(finished.name());
    try {
      StagingSql brief = db.withShortRetries();
      TableDescription now = brief.awaitApplied(table) ? brief.find(table).orElse(null) : null;
      if (now != null && now.id() == finished.id() && !staging.isIntact(now)) {
        return new Outcome(TargetState.INCOMPLETE, change, Obstacle.of(RowChecks.LOST));
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      LOG.info("Table '{}' was created, but could not be counted again ({}).", table, e.toString());
    }
    return Outcome.done(change);
  }

  private static Outcome refused(StagingSql db, String table, SqlFailure refusal) {
    try {
      boolean rivalHasName = db.find(table).isPresent();
      return rivalHasName ? Outcome.NOTHING : Outcome.stopped(refusal);
    } catch (SqlFailure | InterruptedException e) {
      return Outcome.stopped(e);
    }
  }

  private static Outcome unknown(TableDescription finished, Exception failure) {
    return new Outcome(TargetState.UNKNOWN, new Change.Creation(finished.name()), failure);
  }

  /** Looks up who has the name. While it is free, the rename may still be on its way. */
  private static Outcome resolveLostRename(
      StagingSql db, TableDescription finished, String table, SqlFailure failure) {
    try {
      Map<String, Long> ids =
          StagingTables.listTargetAndTemporaryTables(db.withShortRetries().sql(), db.host(), table);
      if (Objects.equals(ids.get(table), finished.id())) {
        return renamed(db, finished, table);
      }
      if (ids.containsKey(table) && ids.containsKey(finished.name())) {
        return Outcome.NOTHING;
      }
    } catch (SqlFailure | InterruptedException e) {
      LOG.debug("Cannot tell which table has the name '{}'.", table, e);
    }
    return unknown(finished, failure);
  }

  /** Why another writer's table cannot take the finished rows unchanged; empty if it can. */
  static Optional<String> whyIncompatible(
      StagingSql db, TableDescription finished, TableDescription rival)
      throws SqlFailure, InterruptedException {
    if (rival.kind() != TableDescription.Kind.TABLE || !rival.walEnabled()) {
      return Optional.of("it is no table with a write-ahead log");
    } else if (!designated(rival).equals(designated(finished))) {
      return Optional.of("it has another designated timestamp");
    } else if (!finished.dedupKeys().isEmpty() && !keys(finished).equals(keys(rival))) {
      return Optional.of("it has other keys");
    }
    Map<String, RecordedType> ours = sparkTypes(db, finished);
    Map<String, RecordedType> theirs = sparkTypes(db, rival);
    for (Map.Entry<String, String> column : finished.columns().entrySet()) {
      String name = Names.fold(column.getKey());
      String from = column.getValue();
      String to = rival.columnType(name).orElse(null);
      if (to == null) {
        continue; // the column will be added to the rival's table
      }
      if (!copiesUnchanged(from, to)) {
        return Optional.of("its column '%s' is %s, and not %s".formatted(name, to, from));
      } else if (!Objects.equals(ours.get(name), theirs.get(name))) {
        return Optional.of("its column '%s' has another Spark type".formatted(name));
      }
    }
    return Optional.empty();
  }

  /**
   * Whether each value of the type {@code from} stays the same in a column of the type {@code to}.
   */
  private static boolean copiesUnchanged(String from, String to) {
    boolean bothAreText = TEXTS.containsAll(List.of(from, to));
    boolean widens = from.equals("INT") && to.equals("LONG");
    return from.equals(to) || bothAreText || widens;
  }

  private static Optional<String> designated(TableDescription table) {
    return table.designated().map(Names::fold);
  }

  private static Set<String> keys(TableDescription table) {
    return table.dedupKeys().stream().map(Names::fold).collect(Collectors.toSet());
  }

  /** The Spark types that the connector has stored for a table's columns, by lower-case name. */
  private static Map<String, RecordedType> sparkTypes(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    Map<String, RecordedType> types = new HashMap<>();
    RecordedTypes.of(db.sql(), db.host(), table)
        .forEach((column, type) -> types.put(Names.fold(column), type));
    return types;
  }

  /**
   * Waits, for a bounded time, while another statement is creating a table. Spark's {@code
   * saveAsTable} asks to create a missing table without passing on the save mode. Once the rival's
   * table exists, Spark applies that mode itself.
   *
   * <p>A live statement regularly logs a transaction in its staging table, as a heartbeat. The wait
   * ends when the table exists, no staging table is left, or all heartbeats have stopped.
   *
   * @return whether there was such a statement
   */
  public static boolean await(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    Map<StagingTables, Long> transactionsSeen = new HashMap<>();
    Wait heartbeatTimeout = db.newWait().atMost(Heartbeat.SILENCE_MILLIS);
    Wait overallTimeout = db.newWait();
    while (!heartbeatTimeout.isOver() && !overallTimeout.isOver()) {
      Set<String> tables = StagingTables.listTargetAndTemporaryTables(sql, host, table).keySet();
      if (tables.isEmpty() || tables.contains(table)) {
        break;
      }
      if (transactionsSeen.isEmpty()) {
        LOG.info("Waiting for another statement that may be creating table '{}'.", table);
      }
      List<StagingTables> rivals = StagingTables.groupByWrite(table, tables);
      if (rivals.isEmpty()) {
        break;
      }
      for (StagingTables rival : rivals) {
        Long transactions = db.transactionCount(rival.staging());
        Long previousTransactions = transactionsSeen.put(rival, transactions);
        if (!transactions.equals(previousTransactions)) { // a new rival, or a heartbeat
          heartbeatTimeout.extend();
        }
      }
      overallTimeout.pause();
    }
    return !transactionsSeen.isEmpty();
  }
}
