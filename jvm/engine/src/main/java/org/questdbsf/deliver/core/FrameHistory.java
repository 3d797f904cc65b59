package org.questdbsf.deliver.core;

import java.util.BitSet;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.questdbsf.admission.RetentionFloor;

/** What a machine remembers of its unacknowledged frames from one connection to the next. */
final class FrameHistory {
  /** Frames behind the head that a server has stored, while an earlier one must be sent again. */
  private final NavigableSet<Long> stored = new TreeSet<>();

  /** The rows already dropped from each frame, which a second attempt must not report again. */
  private final NavigableMap<Long, BitSet> dropped = new TreeMap<>();

  /** The earliest time that each frame for a staging table could have when it was first sent. */
  private final NavigableMap<Long, Long> keptFrom = new TreeMap<>();

  private long highestSent = -1;
  private int headRejections;
  private int leftOut;

  /** The last frame whose rows an ended connection may have stored. */
  private long lastInDoubt = -1;

  /** The same for the current connection. */
  private long lastOfConnection = -1;

  /** Forgets the frames through this one, which the watermark has passed. */
  void release(long fsn) {
    headRejections = 0;
    if (!stored.isEmpty() || !dropped.isEmpty() || !keptFrom.isEmpty()) {
      stored.headSet(fsn, true).clear();
      dropped.headMap(fsn, true).clear();
      keptFrom.headMap(fsn, true).clear();
    }
  }

  /** Records that a frame is sent, and returns whether it was sent before. */
  boolean isReplay(long fsn) {
    boolean again = fsn <= highestSent;
    highestSent = Math.max(highestSent, fsn);
    lastOfConnection = fsn;
    return again;
  }

  void connectionBegins() {
    markInDoubt(lastOfConnection);
    lastOfConnection = -1;
  }

  /** Records that the server has stored neither this frame nor a later one of its connection. */
  void rejected(long fsn) {
    lastOfConnection = Math.min(lastOfConnection, fsn - 1);
  }

  /**
   * Records that rows of the frames through this one may be stored, whatever the server answers.
   */
  void markInDoubt(long fsn) {
    lastInDoubt = Math.max(lastInDoubt, fsn);
  }

  /** Whether sending a frame may duplicate its rows. */
  boolean isInDoubt(long fsn) {
    return fsn <= lastInDoubt;
  }

  /** Records that a dropped frame stays in the ring until its transaction is acknowledged. */
  void leaveOut(long fsn) {
    markStored(fsn);
    leftOut++;
  }

  /** How many frames were left out since the last call. */
  int takeLeftOut() {
    int count = leftOut;
    leftOut = 0;
    return count;
  }

  void markStored(long fsn) {
    stored.add(fsn);
  }

  /** Whether a frame's rows are in their table, although the watermark has not passed it. */
  boolean isStored(long fsn) {
    return !stored.isEmpty() && stored.contains(fsn);
  }

  /** The rows that were dropped from a frame. The caller adds to the set. */
  BitSet droppedRows(long fsn) {
    return dropped.computeIfAbsent(fsn, key -> new BitSet());
  }

  /** Keeps a frame's retention floor as it was when the frame was first sent. */
  long pinFloor(long fsn, long floor) {
    if (fsn > highestSent) {
      keptFrom.put(fsn, floor);
    }
    return keptFrom.getOrDefault(fsn, RetentionFloor.NONE);
  }

  /** How many OKs were rejected since the watermark last moved. */
  int headRejections() {
    return headRejections;
  }

  void countRejection() {
    headRejections++;
  }
}
