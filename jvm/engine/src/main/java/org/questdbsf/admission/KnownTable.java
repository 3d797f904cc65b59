package org.questdbsf.admission;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.Endpoint;

/** All that one sender knows of one table. Volatile fields are shared by producer and send loop. */
final class KnownTable {
  /**
   * A table that has passed its check on a server.
   *
   * @param seen as it was looked up
   * @param state the same, with what the check has created or added
   * @param run that of the check
   */
  record Checked(TableState seen, TableState state, long run) {
    /** The description in a result that may be null; null if there is none. */
    static TableDescription tableOf(Checked checked) {
      return checked == null ? null : checked.state.table();
    }

    /** Whether a lookup shows that a column of this check is gone or has another type. */
    boolean hasLostColumnsIn(TableState now) {
      TableDescription earlier = seen.table() == null ? state.table() : seen.table();
      return !now.table().keepsColumnsInOrderOf(earlier);
    }

    /** Whether a lookup shows that the table of this check is gone. */
    boolean isReplacedBy(TableState now) {
      return state.table() != null
          && now.failure() == null
          && (now.table() == null || !state.table().identity().equals(now.table().identity()));
    }
  }

  final String name; // in lower case
  final InvisibleRows invisible;
  volatile TableSpec spec; // null until rows are on their way
  volatile TableState state; // as last seen in this run, or null
  volatile RetentionFloor floor = new RetentionFloor();
  volatile boolean stale; // it has been idle since the state was seen
  volatile boolean requested; // to be checked even if it has no frames
  volatile boolean evicted;
  volatile boolean unrecorded; // this sender creates it, and its types are not recorded yet
  volatile HeldValues held = new HeldValues(); // for the send loop
  volatile long usedAt;
  volatile long lastFsn = -1;

  /** The earliest designated time in the frames that wait, or an earlier one. */
  volatile long oldestMicros = Long.MAX_VALUE;

  /** When a task's lookup began on which its first frame may rely; null after that frame. */
  volatile Long askedByTask;

  /** The hosts on which an OK has not accounted for its rows since its last check. */
  final Set<Endpoint> unprovenOn = ConcurrentHashMap.newKeySet();

  // Only for the lookup that is under way.
  int failedRecordings;

  // Loop's thread only.
  final Map<Endpoint, Checked> checked = new HashMap<>(2);
  private SchemaMatch match;

  KnownTable(String name, long now) {
    this.name = name;
    this.usedAt = now;
    this.invisible = new InvisibleRows(now);
  }

  /** Its description on a server as of the last check, or null. */
  TableDescription on(Endpoint endpoint) {
    return Checked.tableOf(checked.get(endpoint));
  }

  /** Whether a lookup shows that the table of the last check is gone. */
  boolean isReplacedBy(Endpoint endpoint, TableState seen) {
    Checked last = checked.get(endpoint);
    return last != null && last.isReplacedBy(seen);
  }

  /** Compares its rows with the table on a server; null if it has no requirements. */
  SchemaMatch match(Endpoint endpoint) {
    TableSpec wanted = spec;
    Checked last = checked.get(endpoint);
    TableState facts = last == null ? TableState.MISSING : last.state;
    if (wanted != null && (match == null || !match.isOf(wanted, facts))) {
      match = new SchemaMatch(wanted, facts, held);
    }
    return match;
  }
}
