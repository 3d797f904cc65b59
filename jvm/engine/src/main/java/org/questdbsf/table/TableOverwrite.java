package org.questdbsf.table;

import static org.questdbsf.metadata.Sql.literal;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.ShownLog;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.WalProgress;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.slf4j.Logger;

/**
 * Replaces all rows of a table. The new rows go to a staging table of the same definition, which
 * then takes the table's name. Renaming copies no row, so it takes no longer for a large table, and
 * unlike TRUNCATE it can be undone. Blocking and interruptible; one thread at a time.
 */
public final class TableOverwrite {
  private static final Logger LOG = ShownLog.of(TableOverwrite.class);
  private static final long PAUSE_MILLIS = 50;
  private static final int RENAME_ATTEMPTS = 20;
  private static final int DROP_ATTEMPTS = 10;
  private static final long DROP_PAUSE_MILLIS = 1500;

  /** With four bytes each and a suffix, these still fit the server's limit for a name. */
  private static final int NAME_CHARACTERS = 24;

  private final SqlOverHttp sql;
  private final String staging;
  private final long patienceMillis;
  private Endpoint host;
  private TableFacts original;
  private TableFacts staged; // null until the staging table exists, and once it is the table
  private boolean keepStaging;

  /**
   * Touches no server yet.
   *
   * @param staging see {@link #stagingName}
   * @param patienceMillis how long the server may apply nothing, or not answer; 0 for no limit
   */
  public TableOverwrite(SqlOverHttp sql, String staging, long patienceMillis) {
    this.sql = sql;
    this.staging = staging;
    this.patienceMillis = patienceMillis;
  }

  /** The staging table of the write with this id. */
  public static String stagingName(String table, String writeId) {
    int kept = Math.min(NAME_CHARACTERS, table.codePointCount(0, table.length()));
    return "%s_staging_%08x"
        .formatted(table.substring(0, table.offsetByCodePoints(0, kept)), writeId.hashCode());
  }

  /**
   * Creates the staging table on the first host that allows it, since replicas do not.
   *
   * @throws SfException TABLE_MISSING; TABLE_MISMATCH if a host refused; CONNECT_FAILED if none
   *     answered
   */
  public void begin(List<Endpoint> hosts, String table) throws InterruptedException {
    begin(hosts, table, null);
  }

  /**
   * As {@link #begin(List, String)}, for a table that also gets a new definition.
   *
   * @param create the statement that creates the staging table; null for one like the table
   */
  public void begin(List<Endpoint> hosts, String table, String create) throws InterruptedException {
    List<String> failures = new ArrayList<>();
    boolean refused = false;
    for (Endpoint candidate : hosts) {
      host = candidate;
      try {
        original = find(table).orElseThrow(() -> missing(table));
        awaitApplied(original.table()); // LIKE does not see an ALTER that is still in the log
        original = find(table).orElseThrow(() -> missing(table));
        String like = statement("CREATE TABLE %s (LIKE %s)", staging, original.table());
        sql.query(host, create == null ? like : create);
        staged = find(staging).orElse(null);
        RecordedTypes.copy(server(), original.recorded(), staging);
        LOG.info("New rows of table '{}' go to staging table '{}' on {}", table, staging, host);
        return;
      } catch (SqlFailure e) {
        failures.add(host + ": " + e.describe());
        refused |= e.httpStatus() != 0;
      }
    }
    throw new SfException(
        refused ? ErrorCode.TABLE_MISMATCH : ErrorCode.CONNECT_FAILED,
        ("cannot overwrite table '%s', because no staging table could be created: %s. The table is"
                + " unchanged. An overwrite needs a server that lets this user create, rename and"
                + " drop tables; or use mode(\"append\").")
            .formatted(table, String.join("; ", failures)));
  }

  private static SfException missing(String table) {
    return new SfException(
        ErrorCode.TABLE_MISSING,
        "cannot overwrite table '%s': it does not exist. Create it, or use mode(\"append\")."
            .formatted(table));
  }

  /**
   * Waits until the server has applied all rows of the staging table, and puts it in the table's
   * place. Call it when all rows are acknowledged.
   *
   * @throws SfException TABLE_MISMATCH or CONNECT_FAILED; the message says where the rows are
   */
  public void commit() throws InterruptedException {
    String table = original.table();
    List<String> views;
    TableFacts replaced;
    try {
      if (!awaitApplied(staging)) {
        throw notReplaced(
            ErrorCode.TABLE_MISMATCH, "the server did not apply the new rows (see its log)", null);
      }
      if (staged == null
          || find(staging).filter(now -> now.identity().equals(staged.identity())).isEmpty()) {
        throw notReplaced(ErrorCode.TABLE_MISMATCH, "its staging table was dropped", null);
      }
      replaced = find(table).filter(this::isUnaltered).orElse(null);
      if (replaced == null) {
        throw notReplaced(ErrorCode.TABLE_MISMATCH, "it was altered or dropped meanwhile", null);
      }
      views = validViews(table);
    } catch (SqlFailure e) {
      throw notReplaced(code(e), e.describe(), e);
    }
    String old = staging + "_old";
    swap(table, old);
    staged = null;
    if (tidy("The old rows are still in table '" + old + "'", "DROP TABLE %s", old)) {
      RecordedTypes.forget(server(), replaced.recorded());
    }
    views.forEach(this::refresh);
    LOG.info("Table '{}' was overwritten on {}", table, host);
  }

  private boolean isUnaltered(TableFacts now) {
    return now.columns().equals(original.columns())
        && now.dedupKeys().equals(original.dedupKeys())
        && now.ttl().value() == original.ttl().value()
        && now.ttl().unit().equals(original.ttl().unit());
  }

  private SfException notReplaced(ErrorCode code, String why, SqlFailure cause) {
    return new SfException(
        code,
        "table '%s' was not overwritten and keeps its rows: %s. Run the write again."
            .formatted(original.table(), why),
        cause);
  }

  private void swap(String table, String old) throws InterruptedException {
    keepStaging = true; // from here on it may be all that there is under a known name
    boolean movedAside = false;
    try {
      rename(table, old);
      movedAside = true;
      rename(staging, table);
      keepStaging = false;
    } catch (SqlFailure e) {
      boolean inPlace = movedAside ? undo(old, table) : e.httpStatus() != 0;
      throw new SfException(code(e), unfinished(table, old, inPlace, e.describe()), e);
    } catch (InterruptedException e) {
      LOG.error("{}", unfinished(table, old, movedAside && undo(old, table), "interrupted"));
      throw e;
    }
  }

  private boolean undo(String old, String table) throws InterruptedException {
    try {
      rename(old, table);
      return true;
    } catch (SqlFailure e) {
      return false;
    }
  }

  private String unfinished(String table, String old, boolean inPlace, String why) {
    String where =
        inPlace
            ? "The table keeps its old rows, and all new rows are in table '%s'. To finish, run"
                .formatted(staging)
            : ("No row is lost: the new rows are in table '%s', or in '%s' if that is gone, and the"
                    + " old rows in '%s' if that exists. To finish, run what has not happened of")
                .formatted(staging, table, old);
    String statements =
        statement("RENAME TABLE %s TO %s; ", table, old)
            + statement("RENAME TABLE %s TO %s; DROP TABLE %s;", staging, table, old);
    return "the last step of overwriting table '%s' failed on %s: %s. %s: %s"
        .formatted(table, host, why, where, statements);
  }

  /** Retries while the table is busy. After a lost answer, the tables show whether it ran. */
  private void rename(String from, String to) throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        run("RENAME TABLE %s TO %s", from, to);
        return;
      } catch (SqlFailure e) {
        if (find(from).isEmpty() && find(to).isPresent()) {
          return;
        }
        if (e.isPermanent() || attempt == RENAME_ATTEMPTS) {
          throw e;
        }
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  /** The materialized views of a table that are valid. The server invalidates them at the swap. */
  private List<String> validViews(String table) throws SqlFailure, InterruptedException {
    String query =
        ("SELECT view_name FROM materialized_views() WHERE lower(base_table_name) = lower(%s)"
                + " AND view_status != 'invalid'")
            .formatted(literal(table));
    return sql.query(host, query).rows().stream().map(row -> (String) row.get(0)).toList();
  }

  private void refresh(String view) {
    String refresh = "REFRESH MATERIALIZED VIEW %s FULL";
    String invalid = "Materialized view '" + view + "' is invalid after the overwrite";
    if (original.ttl().value() == 0) {
      tidy(invalid, refresh, view);
    } else { // the view may be the only record of rows that the TTL has removed
      LOG.warn("{}. To rebuild it from the new rows, run: {}", invalid, statement(refresh, view));
    }
  }

  /** Runs a statement whose failure does not undo the overwrite. Returns whether it ran. */
  private boolean tidy(String otherwise, String template, String name) {
    try {
      run(template, name);
      return true;
    } catch (SqlFailure | InterruptedException e) {
      keepInterrupt(e);
      LOG.warn("{} ({}). Run: {}", otherwise, e.toString(), statement(template, name));
      return false;
    }
  }

  /**
   * Drops the staging table, unless a failed {@link #commit} has told the user to finish with it.
   * Works on an interrupted thread too, and never throws.
   */
  public void dropStaging() {
    if (keepStaging || original == null) {
      return;
    }
    boolean interrupted = Thread.interrupted();
    try {
      // The server creates the table again for frames of killed tasks that it has yet to read.
      for (int i = 0; i < DROP_ATTEMPTS && find(staging).isPresent(); i++) {
        run("DROP TABLE IF EXISTS %s", staging);
        Thread.sleep(DROP_PAUSE_MILLIS);
      }
      if (staged != null && !isKept(staged)) {
        RecordedTypes.forget(server(), staged.recorded().withRecord());
      }
    } catch (SqlFailure | InterruptedException e) {
      keepInterrupt(e);
      String drop = statement("DROP TABLE IF EXISTS %s", staging);
      LOG.warn("The staging table may be left on {} ({}). Run: {}", host, e.toString(), drop);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Whether a table still exists, perhaps under another name. */
  private boolean isKept(TableFacts table) throws SqlFailure, InterruptedException {
    String query = "SELECT id FROM tables() WHERE id = " + table.recorded().id();
    return !sql.query(host, query).rows().isEmpty();
  }

  private ServerTables server() {
    return new ServerTables(sql, List.of(host));
  }

  private static void keepInterrupt(Exception e) {
    if (e instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for what a table's log holds now. Returns false if it is suspended, or is stuck. */
  private boolean awaitApplied(String table) throws SqlFailure, InterruptedException {
    return WalProgress.await(sql, host, table, patienceMillis) == WalProgress.APPLIED;
  }

  private Optional<TableFacts> find(String table) throws SqlFailure, InterruptedException {
    return TableLookup.find(sql, host, table);
  }

  private void run(String template, String... names) throws SqlFailure, InterruptedException {
    sql.query(host, statement(template, names));
  }

  private static String statement(String template, String... names) {
    return template.formatted(Stream.of(names).map(Sql::identifier).toArray());
  }

  private static ErrorCode code(SqlFailure e) {
    return e.httpStatus() == 0 ? ErrorCode.CONNECT_FAILED : ErrorCode.TABLE_MISMATCH;
  }
}
