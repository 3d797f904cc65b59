package org.questdbsf.sender;

import java.util.Arrays;

/**
 * Remembers which columns had values in a sender's last rows, by the hash of their table and
 * deduplication keys. SQL may not show those rows yet. Adding a row only appends it to a ring; the
 * index is built when someone asks, so a sender that omits no column never pays for it. Producer's
 * thread only.
 */
final class RecentRows {
  static final int MOST = 1 << 16;

  private static final long NONE = -1;

  private long[] entries; // a hash and its columns, for each row
  private long[] newest; // for each bucket, the number of its last row
  private long[] earlier; // for each row, the number of the one before it in its bucket
  private long added;
  private long indexed;
  private long seeds;

  /** A start for the hashes of one table's rows, which keeps them apart from all earlier ones. */
  long newSeed() {
    return ++seeds * 0xD1342543DE82EF95L;
  }

  /** Takes a bit for each column with a value. */
  void add(long hash, long columns) {
    if (entries == null) {
      entries = new long[2 * MOST];
    }
    int at = 2 * place(added++);
    entries[at] = hash;
    entries[at + 1] = columns;
  }

  /** The columns of the last row with this hash; 0 if there is none. */
  long columnsOf(long hash) {
    if (newest == null) {
      newest = new long[MOST];
      earlier = new long[MOST];
      Arrays.fill(newest, NONE);
    }
    long first = Math.max(0, added - MOST);
    for (indexed = Math.max(indexed, first); indexed < added; indexed++) {
      int bucket = place(entries[2 * place(indexed)]);
      earlier[place(indexed)] = newest[bucket];
      newest[bucket] = indexed;
    }
    for (long row = newest[place(hash)]; row >= first; row = earlier[place(row)]) {
      if (entries[2 * place(row)] == hash) {
        return entries[2 * place(row) + 1];
      }
    }
    return 0;
  }

  private static int place(long number) {
    return (int) number & MOST - 1;
  }
}
