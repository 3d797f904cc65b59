package org.questdbsf.net.ws;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.net.ws.ServerReply.TableTxn;

/**
 * Tracks which frames of a connection are durable (docs/internals/protocol.md, "Order"). An OK does
 * not release its frames. It is queued until the durable watermark of each of its tables reaches
 * its transaction. One per connection; not thread-safe.
 *
 * <p>A table's transaction numbers increase. A lower number than in an earlier OK means that the
 * table was dropped and recreated, so the old watermark is discarded. A watermark that arrives
 * before its OK still counts.
 *
 * <p>Memory grows with the queued OKs, at most one per unacknowledged frame, and with their tables.
 */
public final class DurableAckLedger {
  /** Transactions by table; names in lower case. */
  private record PendingOk(long sequence, Map<String, Long> tables) {}

  private final ArrayDeque<PendingOk> waiting = new ArrayDeque<>();
  private final Map<String, Long> watermarks = new HashMap<>();
  private final Map<String, Long> acknowledged = new HashMap<>(); // last transaction of an OK
  private long covered = -1;

  /**
   * Records an OK.
   *
   * @param sequence the sequence of a message that was sent
   * @return the highest sequence that is durable, −1 for none
   */
  public long onOk(long sequence, List<TableTxn> tables) {
    PendingOk last = waiting.peekLast();
    if (last != null && sequence <= last.sequence()) {
      // A repeated OK: its transactions must also be durable before the frames are released.
      tables.forEach(table -> last.tables().merge(fold(table), table.seqTxn(), Math::max));
    } else if (sequence > covered) {
      Map<String, Long> transactions = new HashMap<>();
      for (TableTxn table : tables) {
        String name = fold(table);
        transactions.merge(name, table.seqTxn(), Math::max);
        Long before = acknowledged.put(name, table.seqTxn());
        if (before != null && table.seqTxn() < before) {
          watermarks.remove(name);
        }
      }
      waiting.addLast(new PendingOk(sequence, transactions));
    }
    return release();
  }

  /** The same as {@code Names.fold}, which this package may not use. */
  private static String fold(TableTxn table) {
    char[] name = table.table().toCharArray();
    for (int i = 0; i < name.length; i++) {
      name[i] = Character.toLowerCase(name[i]);
    }
    return new String(name);
  }

  /**
   * Records a durable acknowledgement. Never lowers a watermark.
   *
   * @return the highest sequence that is durable, −1 for none
   */
  public long onDurableAck(List<TableTxn> tables) {
    tables.forEach(table -> watermarks.merge(fold(table), table.seqTxn(), Math::max));
    return release();
  }

  /** The number of queued OKs. While it is above 0, the connection needs keepalive PINGs. */
  public int waiting() {
    return waiting.size();
  }

  private long release() {
    while (!waiting.isEmpty() && isDurable(waiting.peekFirst())) {
      covered = waiting.removeFirst().sequence();
    }
    return covered;
  }

  private boolean isDurable(PendingOk ok) {
    return ok.tables().entrySet().stream()
        .allMatch(
            t -> watermarks.containsKey(t.getKey()) && watermarks.get(t.getKey()) >= t.getValue());
  }
}
