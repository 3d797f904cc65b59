package org.questdbsf.testserver;

import io.questdb.cairo.CairoException;
import java.util.function.ObjLongConsumer;
import org.questdbsf.qwp.decode.DecodedTable;
import org.questdbsf.qwp.decode.QwpMessage;

/**
 * Applies one connection's messages to WAL tables, and turns QuestDB's errors into refusals. After
 * a refusal the caller must {@link #close} it. Not thread-safe.
 */
final class MessageApplier implements AutoCloseable {
  private final ConnectionTables tables;

  MessageApplier(ConnectionTables tables) {
    this.tables = tables;
  }

  /** Discards uncommitted rows. */
  @Override
  public void close() {
    tables.close();
  }

  void append(QwpMessage message) throws RefusedException {
    try {
      for (DecodedTable block : message.tables()) {
        tables.write(block);
      }
    } catch (CairoException e) {
      throw refusal(e);
    } catch (RuntimeException | AssertionError e) {
      throw new RefusedException(
          RefusedException.INTERNAL_ERROR, "unexpected error: " + e.getMessage());
    }
  }

  /** Calls {@code committed} for each committed table, even if a later table fails. */
  void commit(ObjLongConsumer<String> committed) throws RefusedException {
    try {
      tables.commit(committed);
    } catch (CairoException e) {
      throw refusal(e);
    } catch (RuntimeException | AssertionError e) {
      throw new RefusedException(
          RefusedException.INTERNAL_ERROR, "commit error: " + e.getMessage());
    }
  }

  /** Copies the message immediately, because QuestDB reuses one exception per thread. */
  private static RefusedException refusal(CairoException e) {
    int status = RefusedException.WRITE_ERROR;
    if (e.isAuthorizationError()) {
      status = RefusedException.SECURITY_ERROR;
    } else if (e.isCritical()) {
      status = RefusedException.INTERNAL_ERROR;
    }
    return new RefusedException(status, e.getFlyweightMessage().toString());
  }
}
