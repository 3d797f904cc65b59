package org.questdbsf.overwrite;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.overwrite.StagingTables.statement;

import java.util.UUID;
import java.util.function.LongPredicate;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.slf4j.Logger;

/**
 * Drops the table that a failed statement has created, unless another job may have written to it.
 */
public final class Rollback {
  private static final Logger LOG = EscapingLogger.of(Rollback.class);

  private final ServerTables server;
  private final TableDescription created;
  private String name;

  public Rollback(ServerTables server, TableDescription created) {
    this.server = server;
    this.created = created;
    this.name = created.name();
  }

  /**
   * Never throws, which would hide why the statement failed.
   *
   * @param areOwn whether the statement accounts for this many rows
   */
  public void run(LongPredicate areOwn) {
    try {
      if (server.describe(name).filter(now -> now.identity().equals(created.identity())).isPresent()
          && !drop(areOwn)) {
        warn("it may have rows of another job");
      }
    } catch (SfException e) {
      warn(e.getMessage());
    }
  }

  private boolean drop(LongPredicate areOwn) {
    long counted = transactions();
    long rows = received();
    if (rows > 0 && !areOwn.test(rows)) {
      return false;
    }
    // No row can arrive under the new name, so none is lost between this check and the drop.
    rename("failed_" + UUID.randomUUID().toString().replace("-", ""));
    if (transactions() > counted + 1) { // the rename is one
      rename(created.name());
      return false;
    }
    server.execute(statement("DROP TABLE %s", name));
    RecordedTypes.forget(server, created);
    return true;
  }

  private long transactions() {
    return server.run((sql, host) -> new Statements(sql, host, 0).logged(name));
  }

  /** The table's rows, and those that its keys have merged since the server started. */
  private long received() {
    server.awaitApplied(name);
    long rows = number(statement("SELECT count() FROM %s", name));
    return rows == 0 || created.dedupKeys().isEmpty()
        ? rows
        : rows
            + number(
                "SELECT wal_dedup_row_count_since_start FROM tables() WHERE table_name = "
                    + literal(name));
  }

  private long number(String query) {
    return server.query(query).rows().stream()
        .mapToLong(row -> row.get(0) instanceof Long n ? n : 0)
        .sum();
  }

  private void rename(String to) {
    server.execute(StagingTables.rename(name, to));
    name = to;
  }

  private void warn(String why) {
    LOG.warn(
        "Table '{}' of the failed statement stays{}: {}. If you need none of its rows, run: {}",
        created.name(),
        name.equals(created.name()) ? "" : " as '" + name + "'",
        why,
        statement("DROP TABLE %s", name));
  }
}
