package org.questdbsf.testserver;

import io.questdb.cairo.wal.WalWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.questdbsf.qwp.decode.DecodedTable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection's cached WAL writer for a table. */
final class OpenTable implements AutoCloseable {
  /** Reaching this many rows forces a commit, without an ack, even for deferred messages. */
  static final int MAX_UNCOMMITTED_ROWS = 1_000_000;

  /** QuestDB has no public accessor for a writer's last transaction number. */
  private static final VarHandle LAST_TXN = lastTxnField();

  private static final Logger LOG = LoggerFactory.getLogger(OpenTable.class);

  private final WalWriter writer;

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

  boolean hasRows() {
    return writer.getUncommittedRowCount() > 0;
  }

  /** Appends the rows of a block. */
  void write(DecodedTable block) throws RefusedException {
    BlockWriter.write(block, writer);
    if (writer.getUncommittedRowCount() >= MAX_UNCOMMITTED_ROWS) {
      writer.commit();
    }
  }

  void commit() {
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
