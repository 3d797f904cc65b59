package org.questdbsf.testserver;

import io.questdb.cairo.CairoEngine;
import io.questdb.cairo.CairoException;
import io.questdb.cairo.TableToken;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import org.questdbsf.qwp.decode.DecodedTable;

/**
 * The tables that one connection has written to. Each writer stays open until the connection ends.
 * Not thread-safe.
 *
 * <p>These cached writers are why 10.0 loses rows. After a DROP, rows still go to the old writer.
 * Its next commit silently discards them, and only then is the writer evicted. A writer also keeps
 * seeing dropped or renamed columns until its next commit.
 *
 * <p>10.1 checks the writer before each block: it replaces one whose table is gone, and brings any
 * other up to date. It first commits the deferred rows of a table that was renamed, and so splits
 * their transaction. If rows are discarded, it refuses the message.
 */
final class ConnectionTables implements AutoCloseable {
  /** The default limit of tables per connection. */
  static final int MAX_TABLES = 10_000;

  private final CairoEngine engine;
  private final Script script;
  private final int maxTables;
  private final Map<String, OpenTable> open = new LinkedHashMap<>();
  private final Map<String, Reported> reported = new HashMap<>();

  /** The transactions of renamed tables, which the next OK names. */
  private final Map<String, Long> salvaged = new LinkedHashMap<>();

  /** The last number reported for a name, and how far it is above the table's own. */
  private record Reported(int tableId, long shift, long number) {}

  ConnectionTables(CairoEngine engine, Script script) {
    this.engine = engine;
    this.script = script;
    this.maxTables = script.maxTables();
  }

  /** Appends a block to its table, creating that if needed. */
  void write(DecodedTable block) throws RefusedException {
    OpenTable table = of(block);
    TableToken token = table.token();
    if (script.suspendedWritesDenied() && engine.getTableSequencerAPI().isSuspended(token)) {
      throw writeError(
          "table is suspended [dirName=%s, tableName=%s]"
              .formatted(token.getDirName(), token.getTableName()));
    }
    table.write(block, script.maxUncommittedRows());
  }

  private OpenTable of(DecodedTable block) throws RefusedException {
    String key = block.name().toLowerCase(Locale.ROOT);
    if (script.like() != Release.V10_0 && open.containsKey(key)) {
      refresh(key);
    }
    OpenTable table = open.get(key);
    if (table == null) {
      if (open.size() >= maxTables) {
        throw writeError("too many distinct tables, limit: " + maxTables);
      }
      table = new OpenTable(engine.getWalWriter(TableMaker.tableOf(block, engine)));
      open.put(key, table);
    }
    return table;
  }

  /**
   * A writer whose table was renamed stays as it is until another table takes the name, so that its
   * commits fail.
   */
  private void refresh(String key) throws RefusedException {
    OpenTable table = open.get(key);
    TableToken token = table.token();
    TableToken named = engine.getTableTokenIfExists(token.getTableName());
    boolean dropped = engine.getTableTokenByDirName(token.getDirName()) == null;
    if (token.equals(named)) {
      table.catchUp();
      if (!table.name().equals(token.getTableName())) {
        throw writeError(
            "table is being renamed, cannot ingest [table=" + token.getTableName() + "]");
      }
    } else if (dropped || named != null) {
      if (table.hasRows() && dropped) {
        throw discarded(table);
      } else if (table.hasRows()) {
        table.catchUp();
        table.commit();
        salvaged.put(table.name(), table.lastTxn());
      }
      open.remove(key).close();
    }
  }

  private static RefusedException discarded(OpenTable table) {
    return writeError("dropped table discarded buffered rows, cannot acknowledge: " + table.name());
  }

  private static RefusedException writeError(String text) {
    return new RefusedException(RefusedException.WRITE_ERROR, text);
  }

  /**
   * Commits each table in turn. If one fails, earlier commits stand. Rows for a dropped table are
   * discarded, which 10.0 does not report, and later releases report after the last table.
   *
   * @param committed receives each committed table's canonical name and sequencer transaction
   *     number
   */
  void commit(ObjLongConsumer<String> committed) throws RefusedException {
    salvaged.forEach(committed::accept);
    salvaged.clear();
    RefusedException discarded = null;
    for (Iterator<OpenTable> tables = open.values().iterator(); tables.hasNext(); ) {
      OpenTable table = tables.next();
      if (!table.hasRows() && (!table.wasForced() || script.like() == Release.V10_0)) {
        continue;
      }
      try {
        table.commit();
        committed.accept(table.name(), numberOf(table));
      } catch (CairoException e) {
        if (!e.isTableDropped()) {
          throw e;
        }
        discarded = discarded == null ? discarded(table) : discarded;
        tables.remove();
        table.close();
      }
    }
    if (discarded != null && script.like() != Release.V10_0) {
      throw discarded;
    }
  }

  /** 10.2 counts on from the last reported number when a name moves to another table. */
  private long numberOf(OpenTable table) {
    String key = table.name().toLowerCase(Locale.ROOT);
    int id = table.token().getTableId();
    Reported last = reported.get(key);
    long shift = 0;
    if (last != null && script.like() == Release.V10_2) {
      shift = last.tableId() == id ? last.shift() : last.number();
    }
    long number = shift + table.lastTxn();
    reported.put(key, new Reported(id, shift, number));
    return number;
  }

  /** Discards uncommitted rows and closes the writers. */
  @Override
  public void close() {
    open.values().forEach(OpenTable::close);
    open.clear();
  }
}
