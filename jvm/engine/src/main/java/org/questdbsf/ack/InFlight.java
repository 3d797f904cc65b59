package org.questdbsf.ack;

/**
 * Maps the current connection's sequence numbers to FSNs. The server numbers the messages of a
 * connection from 0; frames are sent in the order of their FSN, after any dictionary messages, so
 * that {@code fsn = fsnAtZero + sequence} (docs/internals/protocol.md, "Order"). Loop thread only.
 */
public final class InFlight {
  private long nextFsn;
  private long nextSequence;
  private long dictionaryMessages;
  private long okFsn;
  private long partsFrom = -1;
  private long partsTo = -1;

  /** Sizes in bytes of the frames from FSN {@link #firstSize} to the last one sent. */
  private final IntQueue sizes = new IntQueue();

  private long firstSize;

  /** Resets the state for a new connection that starts at {@code fsn}. */
  public void begin(long fsn) {
    nextSequence = 0;
    dictionaryMessages = 0;
    partsFrom = -1;
    partsTo = -1;
    skipTo(fsn);
  }

  /** Records that a dictionary message was sent. Allowed only before the first frame. */
  public void sentDictionary() {
    nextSequence++;
    dictionaryMessages++;
  }

  /**
   * Records that the next frame takes this many messages before the one that {@link #sentFrame}
   * counts. All earlier frames must be acknowledged, except in a transaction.
   */
  public void sentParts(int parts) {
    partsFrom = nextSequence;
    nextSequence += parts;
    partsTo = nextSequence;
  }

  /** Records a message that commits the frames before it. An OK for it covers the last of them. */
  public void sentCommit() {
    nextSequence++;
  }

  /** Returns the FSN of the frame that a refused message belongs to. */
  public long refusedFsn(long sequence) {
    return fsnOf(sequence >= partsFrom && sequence < partsTo ? partsTo : sequence);
  }

  /** Records that the next frame was sent, and its size. */
  public void sentFrame(int bytes) {
    sizes.add(bytes);
    nextSequence++;
    nextFsn++;
  }

  /** Releases the sent frames up to {@code fsn} and returns their total size. Counts each once. */
  public long releaseBytes(long fsn) {
    long bytes = 0;
    for (; firstSize <= fsn && firstSize < nextFsn; firstSize++) {
      bytes += sizes.removeFirst();
    }
    return bytes;
  }

  /** Skips ahead to a later frame. All sent frames must be acknowledged. */
  public void skipTo(long fsn) {
    nextFsn = fsn;
    okFsn = fsn - 1;
    sizes.clear();
    firstSize = fsn;
  }

  /** The next frame to send. */
  public long nextFsn() {
    return nextFsn;
  }

  /** Whether no frame was sent on this connection yet. */
  public boolean fresh() {
    return nextSequence == dictionaryMessages;
  }

  /** The sequence number of the last message sent, −1 if none. */
  public long lastSequence() {
    return nextSequence - 1;
  }

  /** Whether this sequence number belongs to a dictionary message. */
  public boolean isDictionary(long sequence) {
    return sequence < dictionaryMessages;
  }

  /**
   * Returns the FSN for a sequence number. For a dictionary message, or a frame sent before a skip,
   * returns an arbitrary FSN below the first unacknowledged one.
   */
  public long fsnOf(long sequence) {
    return nextFsn - (nextSequence - sequence);
  }

  /** Records an OK that covers all frames up to {@code fsn}. */
  public void ok(long fsn) {
    okFsn = Math.max(okFsn, fsn);
  }

  /** Highest FSN covered by an OK; initially one below this connection's first frame. */
  public long okFsn() {
    return okFsn;
  }

  /** Whether a frame was sent on this connection. */
  public boolean sent(long fsn) {
    return fsn < nextFsn && !fresh();
  }

  /** A queue of ints that allocates only when it grows. Not thread-safe. */
  static final class IntQueue {
    private int[] items = new int[64]; // a power of two
    private int first;
    private int size;

    void add(int item) {
      if (size == items.length) {
        int[] grown = new int[2 * size];
        for (int i = 0; i < size; i++) {
          grown[i] = items[first + i & size - 1];
        }
        items = grown;
        first = 0;
      }
      items[first + size & items.length - 1] = item;
      size++;
    }

    /** Removes and returns the oldest item. The queue must not be empty. */
    int removeFirst() {
      int item = items[first];
      first = first + 1 & items.length - 1;
      size--;
      return item;
    }

    void clear() {
      first = 0;
      size = 0;
    }
  }
}
