package org.questdbsf.staged.request;

import static org.questdbsf.server.StagingSql.statement;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Reason;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.views.ViewList;

/**
 * A snapshot of the definition of the user's table, taken when a staged write begins. Such a write
 * collects its rows in a temporary table, and changes this target only at the end. The snapshot
 * tells what the target supports, and whether someone has altered it since. One thread at a time.
 */
public final class TargetTable {
  /**
   * What comparisons of definitions ignore: the table's name, which a rename changes, and symbol
   * capacities, which the server raises itself.
   */
  private static final Pattern INCIDENTAL = Pattern.compile("^[^(]*| CAPACITY [0-9]+");

  public static final String ALTERED = "it was altered, dropped or recreated meanwhile";

  private final StagingSql db;
  private final String name;
  private final TableDescription table; // null if the write creates the table
  private final String ddl; // the definition without INCIDENTAL; empty if unknown

  private TargetTable(StagingSql db, String name, TableDescription table)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.name = name;
    this.table = table;
    this.ddl = table == null ? "" : ddl(name);
  }

  /** Looks a table up, or throws TABLE_MISSING. */
  public static TargetTable existing(StagingSql db, String given)
      throws SqlFailure, InterruptedException {
    String name = db.require(given).name();
    // The temporary table is made by CREATE TABLE (LIKE ...), which does not see an ALTER that is
    // still in the write-ahead log.
    requireApplied(db, name);
    return db.repeatIfServerCrashed(
        Sql.identifier(name), () -> new TargetTable(db, name, db.require(name)));
  }

  /** A target that the write has yet to create. */
  public static TargetTable absent(StagingSql db, String name)
      throws SqlFailure, InterruptedException {
    return new TargetTable(db, name, null);
  }

  public String name() {
    return name;
  }

  /** Null if the write creates the table. */
  public TableDescription table() {
    return table;
  }

  public Partitions partitions() {
    return new Partitions(db, table);
  }

  /** Whether the table keeps the first row of each key, and not the last. */
  public boolean keepsFirstRowPerKey() {
    return ServerTables.skipsKeys(ddl);
  }

  /** Whether a new row is known to replace an old row with the same keys. */
  public boolean supportsUpsert() {
    return !table.dedupKeys().isEmpty() && !ddl.isEmpty() && !keepsFirstRowPerKey();
  }

  /** What would be lost if another table took the name of this one, as phrases for a warning. */
  public List<String> lostOnSwap() throws SqlFailure, InterruptedException {
    List<String> found = new ArrayList<>();
    if (db.mayBeEnterprise()) {
      found.add("its grants");
    }
    String clauses = ddl.substring(ddl.indexOf("\n)") + 1); // after the columns and their names
    if (clauses.contains("IN VOLUME ")) {
      found.add("its place on a volume");
    }
    if (clauses.contains("STORAGE POLICY")) {
      found.add("its storage policy");
    }
    ViewList views = ViewList.of(db.sql(), db.host());
    views.liveOn(name).forEach(view -> found.add("its live view '" + view.name() + "'"));
    if (views.hidesLiveViews()) {
      found.add("any live views");
    }
    return found;
  }

  /** Whether another table is known to have the same definition. */
  public boolean isLike(String other) throws SqlFailure, InterruptedException {
    return !ddl.isEmpty() && ddl(other).equals(ddl);
  }

  /**
   * Throws if the table has another definition by now, or the server does not apply its write-ahead
   * log.
   */
  public void requireSameDefinition() throws SqlFailure, InterruptedException {
    requireApplied(db, name);
    boolean altered =
        db.repeatIfServerCrashed(Sql.identifier(name), () -> isAltered(db.find(name).orElse(null)));
    if (altered) {
      throw Obstacle.conflict(ALTERED).with(Reason.TABLE_ALTERED);
    }
  }

  /** Whether the table is gone or has another definition by now. A new name does not count. */
  public boolean isAltered(TableDescription now) throws SqlFailure, InterruptedException {
    return now == null
        || now.id() != table.id()
        || !now.columns().equals(table.columns())
        || !now.dedupKeys().equals(table.dedupKeys())
        || !now.ttl().equals(table.ttl())
        || !ddl(now.name()).equals(ddl);
  }

  /**
   * Throws if the table is suspended: the server would accept a change, but apply it at some
   * unknown later time.
   */
  public void requireNotSuspended() throws SqlFailure, InterruptedException {
    if (!db.rows(WalMetadata.suspendedSql(name)).isEmpty()) {
      throw Obstacle.of(
          ErrorCode.TABLE_SUSPENDED, "it is suspended, so first run " + resumeSql(name));
    }
  }

  /**
   * Waits until the table's log is applied. It may hold an ALTER that was acknowledged, and that no
   * query shows yet.
   */
  private static void requireApplied(StagingSql db, String name)
      throws SqlFailure, InterruptedException {
    if (!db.awaitApplied(name)) {
      String reason =
          "the server does not apply its write-ahead log, which may hold an ALTER TABLE. If it is"
              + " suspended, run "
              + resumeSql(name);
      throw Obstacle.of(reason);
    }
  }

  private static String resumeSql(String name) {
    return statement("ALTER TABLE %s RESUME WAL", name);
  }

  private String ddl(String tableName) throws SqlFailure, InterruptedException {
    return INCIDENTAL
        .matcher(ServerTables.definition(db.sql(), db.host(), tableName))
        .replaceAll("");
  }
}
