package org.questdbsf.ack;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import org.questdbsf.ack.InFlight.IntQueue;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.frame.FramePeek;

/**
 * Tracks, in send order, the tables that each in-flight message commits rows to. A frame commits
 * its own tables. The last frame of a deferred group commits those of the whole group. Empty
 * blocks, dictionary messages and frames inside a group commit nothing. Allocates nothing for
 * single-table frames, the only kind this client writes. Loop thread only.
 */
final class FrameCommits {
  /** Called for a table that a message commits rows to. */
  @FunctionalInterface
  interface Visitor {
    void commits(int table, int rows, int sentMillis);
  }

  /** Sentinel table number: the message commits nothing. */
  static final int NOTHING = -1;

  /** Sentinel table number: the message's tables are queued in {@link #several}. */
  static final int SEVERAL = -2;

  /**
   * At this many rows of a table, the server commits early regardless of the frame's flags, and the
   * OK omits the table. This is the default of {@code qwp.max.uncommitted.rows}.
   */
  private static final int ROWS_COMMITTED_EARLY = 1_000_000;

  private final FramePeek peek = new FramePeek();
  private final IntQueue commits = new IntQueue();
  private final IntQueue sentMillis = new IntQueue();
  private final IntQueue rows = new IntQueue(); // of each commit, in their order
  private final ArrayDeque<int[]> several = new ArrayDeque<>();
  private final Set<Integer> group = new TreeSet<>();
  private TableNumbers tables = new TableNumbers();
  private long[] groupRows = new long[16];
  private int[] commitsOf = new int[16]; // in flight, by table number
  private boolean unreadable;
  private boolean allSimple;
  private byte[] frame;
  private int offset;
  private int length;

  /** Resets the state for a new connection. */
  void begin() {
    commits.clear();
    sentMillis.clear();
    rows.clear();
    several.clear();
    group.clear();
    Arrays.fill(groupRows, 0);
    Arrays.fill(commitsOf, 0);
    tables = new TableNumbers();
    unreadable = false;
    allSimple = true;
  }

  /**
   * Whether no frame on this connection was deferred or had several tables. Otherwise an OK may
   * name a commit of a later frame.
   */
  boolean areAllSimple() {
    return allSimple;
  }

  /** Whether the tables of all frames sent on this connection are known. */
  boolean knowsTables() {
    return !unreadable;
  }

  /** The numbering of the tables seen on this connection. */
  TableNumbers tables() {
    return tables;
  }

  /** Records that a dictionary message was sent. */
  void sentDictionary(int millis) {
    commits.add(NOTHING);
    sentMillis.add(millis);
  }

  /** Inspects the next frame. Its bytes must not change until {@link #sent} is called. */
  void next(byte[] bytes, int from, int size) {
    frame = bytes;
    offset = from;
    length = size;
    peek.read(bytes, from, size);
  }

  /**
   * The table that the next frame commits rows to: its number, {@link #NOTHING}, or {@link
   * #SEVERAL} if the frame is malformed, belongs to a group or has more than one table.
   */
  int tableOfNext() {
    boolean alone = group.isEmpty() && !isDeferred() && peek.tableCount() < 2 && !peek.broken();
    if (!alone) {
      return SEVERAL;
    }
    if (peek.rows() == 0) {
      return NOTHING;
    }
    int table = tables.of(frame, peek.nameAt(), peek.nameLength());
    return peek.rows() < ROWS_COMMITTED_EARLY ? table : NOTHING;
  }

  /** Whether the next frame continues an open deferred group. */
  boolean isInGroup() {
    return !group.isEmpty();
  }

  /** Returns the number of in-flight commits to a table. */
  int commitsOf(int table) {
    return table < commitsOf.length ? commitsOf[table] : 0;
  }

  private boolean isDeferred() {
    return MessageHeader.isQwp(frame, offset, length) && MessageHeader.isDeferred(frame, offset);
  }

  /** Records that the frame passed to {@link #next} was sent. */
  void sent(int millis) {
    sentMillis.add(millis);
    int table = tableOfNext();
    if (table != SEVERAL) {
      commits.add(table);
      addCommit(table, 1);
      if (table >= 0) {
        rows.add(peek.rows());
      }
      return;
    }
    allSimple = false;
    gather();
    if (isDeferred()) {
      commits.add(NOTHING);
    } else {
      endGroup();
    }
  }

  private void addCommit(int table, int difference) {
    if (table >= commitsOf.length) {
      commitsOf = Arrays.copyOf(commitsOf, Math.max(table + 1, 2 * commitsOf.length));
    }
    if (table >= 0) {
      commitsOf[table] += difference;
    }
  }

  /** Adds the frame's tables to those awaiting a commit. */
  private void gather() {
    if (peek.hasOneTable()) {
      gather(tables.of(frame, peek.nameAt(), peek.nameLength()), peek.rows());
    } else if (peek.tableCount() > 1) {
      var blocks = peek.tables();
      if (blocks.isPresent()) {
        blocks.get().forEach(table -> gather(tables.add(table.name()), table.rows()));
      } else {
        // The server decides whether to accept the frame. Its commits are unknown.
        group.clear();
        unreadable = true;
      }
    }
  }

  private void gather(int table, int count) {
    if (table >= groupRows.length) {
      groupRows = Arrays.copyOf(groupRows, Math.max(table + 1, 2 * groupRows.length));
    }
    if (count > 0) {
      group.add(table);
      groupRows[table] += count;
    }
  }

  private void endGroup() {
    int[] committed =
        group.stream()
            .mapToInt(Integer::intValue)
            .filter(table -> groupRows[table] < ROWS_COMMITTED_EARLY)
            .toArray();
    Arrays.stream(committed).forEach(table -> rows.add((int) groupRows[table]));
    group.clear();
    Arrays.fill(groupRows, 0);
    if (committed.length == 0) {
      commits.add(NOTHING);
    } else {
      commits.add(SEVERAL);
      several.add(committed);
      for (int table : committed) {
        addCommit(table, 1);
      }
    }
  }

  /** Removes the oldest message and visits the tables that it commits to. */
  void removeFirst(Visitor visitor) {
    int entry = commits.removeFirst();
    int millis = sentMillis.removeFirst();
    if (entry >= 0) {
      addCommit(entry, -1);
      visitor.commits(entry, rows.removeFirst(), millis);
    } else if (entry == SEVERAL) {
      for (int table : several.removeFirst()) {
        addCommit(table, -1);
        visitor.commits(table, rows.removeFirst(), millis);
      }
    }
  }
}
