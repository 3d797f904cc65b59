package org.questdbsf.reject;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.questdbsf.net.ws.ServerReply.TableTxn;

/**
 * Tracks when the servers last accepted rows for each table, across all senders of a context. If a
 * frame is refused while others for its table succeed, the frame is at fault. If none succeeds, the
 * table or server is at fault and waiting helps. Thread-safe.
 */
public final class TableActivity {

  private final Map<String, Long> lastAccepted = new ConcurrentHashMap<>();
  private final AtomicBoolean nameless = new AtomicBoolean();

  /** Records that rows of these tables were accepted at {@code now} (nanoseconds). */
  public void accepted(List<TableTxn> tables, long now) {
    for (TableTxn table : tables) {
      lastAccepted.put(table.table(), now);
    }
  }

  /** Whether these servers ever named a table in an acknowledgement. */
  public boolean namesTables() {
    return !lastAccepted.isEmpty();
  }

  /** Whether these servers were found to acknowledge without naming tables. */
  public boolean isNameless() {
    return nameless.get();
  }

  /**
   * Records that these servers acknowledge without naming tables.
   *
   * @return true on the first call only
   */
  public boolean foundNameless() {
    return nameless.compareAndSet(false, true);
  }

  /** Whether rows of a table were accepted after {@code since} (nanoseconds). */
  public boolean acceptedSince(String table, long since) {
    // The server and the frame may spell the name in different case. Rarely called, so scan.
    return lastAccepted.entrySet().stream()
        .anyMatch(last -> last.getKey().equalsIgnoreCase(table) && last.getValue() - since > 0);
  }
}
