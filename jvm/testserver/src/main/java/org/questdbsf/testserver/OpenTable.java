package org.questdbsf.testserver;

import io.questdb.cairo.TableToken;
import io.questdb.cairo.wal.WalWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.questdbsf.qwp.decode.DecodedTable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection's cached WAL writer for a table. */
final class OpenTable implements AutoCloseable {
  /** The default of {@code qwp.max.uncommitted.rows}. */
  static final int MAX_UNCOMMITTED_ROWS = 1_000_000;

  /** QuestDB has no public accessor for a writer's last transaction number. */
  private static final VarHandle LAST_TXN = lastTxnField();

  private static final Logger LOG = LoggerFactory.getLogger(OpenTable.class);

  private final WalWriter writer;
  private boolean forced;

  OpenTable(WalWriter writer) {
    this.writer = writer;
  }

  private static VarHandle lastTxnField() {
    Class<?> owner = WalWriter.class.getSuperclass();
    try {
      return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
          .findVarHandle(owner, "lastSeqTxn", long.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  /** The table's canonical name. */
  String name() {
    return writer.getTableToken().getTableName();
  }

  TableToken token() {
    return writer.getTableToken();
  }

  /** Applies the table's changes since the last commit to the writer: columns, and a new name. */
  void catchUp() {
    writer.goActive();
  }

  boolean hasRows() {
    return writer.getUncommittedRowCount() > 0;
  }

  /** Appends a block. Reaching the limit forces a commit, even if deferred. */
  void write(DecodedTable block, int maxUncommittedRows) throws RefusedException {
    BlockWriter.write(block, writer);
    if (writer.getUncommittedRowCount() >= maxUncommittedRows) {
      writer.commit();
      forced = true;
    }
  }

  /** Whether the limit has forced a commit since the last {@link #commit}. */
  boolean wasForced() {
    return forced;
  }

  void commit() {
    forced = false;
    writer.commit();
  }

  /** The sequencer's number of this writer's last transaction. */
  long lastTxn() {
    return (long) LAST_TXN.get(writer);
  }

  /** Returns the writer to QuestDB, which rolls back its uncommitted rows. */
  @Override
  public void close() {
    try {
      writer.close();
    } catch (RuntimeException e) {
      // Do not mask the original error, which the client must receive.
      LOG.warn("the writer of table {} cannot be given back", name(), e);
    }
  }
}
