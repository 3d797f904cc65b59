package org.questdbsf.testserver;

import io.questdb.cairo.CairoEngine;
import io.questdb.cairo.CairoException;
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
 * <p>These cached writers are why the server loses rows. After a DROP, rows still go to the old
 * writer. Its next commit silently discards them, and only then is the writer evicted. A writer
 * also keeps seeing dropped or renamed columns until its next commit.
 */
final class ConnectionTables implements AutoCloseable {
  /** The default limit of tables per connection. */
  static final int MAX_TABLES = 10_000;

  private final CairoEngine engine;
  private final int maxTables;
  private final Map<String, OpenTable> open = new LinkedHashMap<>();

  ConnectionTables(CairoEngine engine, int maxTables) {
    this.engine = engine;
    this.maxTables = maxTables;
  }

  /** Returns the block's table, creating it if needed. */
  OpenTable of(DecodedTable block) throws RefusedException {
    String key = block.name().toLowerCase(Locale.ROOT);
    OpenTable table = open.get(key);
    if (table == null) {
      if (open.size() >= maxTables) {
        throw new RefusedException(
            RefusedException.WRITE_ERROR, "too many distinct tables, limit: " + maxTables);
      }
      table = new OpenTable(engine.getWalWriter(TableMaker.tableOf(block, engine)));
      open.put(key, table);
    }
    return table;
  }

  /**
   * Commits each table in turn. If one fails, earlier commits stand. Rows for a dropped table are
   * silently discarded.
   *
   * @param committed receives each committed table's canonical name and sequencer transaction
   *     number
   */
  void commit(ObjLongConsumer<String> committed) {
    for (Iterator<OpenTable> tables = open.values().iterator(); tables.hasNext(); ) {
      OpenTable table = tables.next();
      if (!table.hasRows()) {
        continue;
      }
      try {
        table.commit();
        committed.accept(table.name(), table.lastTxn());
      } catch (CairoException e) {
        if (!e.isTableDropped()) {
          throw e;
        }
        tables.remove();
        table.close();
      }
    }
  }

  /** Discards uncommitted rows and closes the writers. */
  @Override
  public void close() {
    open.values().forEach(OpenTable::close);
    open.clear();
  }
}
