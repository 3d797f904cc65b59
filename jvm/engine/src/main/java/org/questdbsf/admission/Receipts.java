package org.questdbsf.admission;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;

/**
 * The latest transactions that servers have acknowledged to a group of senders. With them, somebody
 * can later ask whether a server still has those rows. A transaction is recorded before its frames
 * count as acknowledged, and recording it allocates nothing. Thread-safe.
 */
public final class Receipts {
  private static final int MOST = 16;

  /**
   * A table's next transaction replaces the last one only if it follows within this time. After a
   * longer pause the server may have been restored, and the earlier number is the evidence.
   */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * A server has acknowledged rows, up to this transaction of the table with this id and directory.
   *
   * @param atNanos when, by the sender's clock
   */
  public record Receipt(
      Endpoint host, String table, long tableId, String directory, long transaction, long atNanos)
      implements Serializable {
    static Receipt of(Endpoint host, TableDescription table, long transaction, long atNanos) {
      return new Receipt(host, table.name(), table.id(), table.directory(), transaction, atNanos);
    }
  }

  private static final class Entry {
    Endpoint host;
    TableDescription table; // null while the entry is unused
    long transaction;
    long atNanos;
  }

  private final Entry[] entries = new Entry[MOST];

  /** Creates an empty record. */
  public Receipts() {
    for (int i = 0; i < MOST; i++) {
      entries[i] = new Entry();
    }
  }

  /** Records a transaction, unless its table is a temporary one. */
  public synchronized void add(Endpoint host, TableDescription table, long transaction, long now) {
    if (Names.isOfAppends(table.name())) {
      return;
    }
    Entry oldest = entries[0];
    for (Entry entry : entries) {
      if (entry.table == null) {
        oldest = entry;
        break;
      }
      if (entry.table.id() == table.id()
          && now - entry.atNanos < PAUSE_NANOS
          && entry.host.equals(host)) {
        entry.transaction = Math.max(entry.transaction, transaction);
        entry.atNanos += Math.max(0, now - entry.atNanos); // senders do not come here in order
        return;
      }
      oldest = entry.atNanos - oldest.atNanos < 0 ? entry : oldest;
    }
    oldest.host = host;
    oldest.table = table;
    oldest.transaction = transaction;
    oldest.atNanos = now;
  }

  /** The latest receipts, in no order. */
  public synchronized List<Receipt> latest() {
    List<Receipt> latest = new ArrayList<>();
    for (Entry one : entries) {
      if (one.table != null) {
        latest.add(Receipt.of(one.host, one.table, one.transaction, one.atNanos));
      }
    }
    return latest;
  }
}
