package org.questdbsf.replay;

import java.util.List;
import java.util.Set;
import org.questdbsf.net.Endpoint;

/**
 * Frames that a server must commit together, and only once. The send loop defers their commit, and
 * encloses them in messages that the producer supplies.
 *
 * <p>The loop never repeats a transaction by itself, because the server may have committed it. On
 * each connection it offers a {@link Turn}, and sends nothing until the producer has given its
 * {@link Verdict}. A ring has one transaction at a time, and no other unacknowledged frames.
 * Thread-safe.
 */
public final class Transaction {
  /**
   * A committing message that was sent.
   *
   * @param number counts them from 1
   * @param answered whether the server has replied, so that the message cannot take effect later
   */
  public record Commit(int number, Endpoint host, boolean answered) {}

  /** How far a connection has come. */
  public enum Stage {
    /** It asks what to send. */
    CONNECTED,
    /** The server has taken its frames, and it asks whether to commit them. */
    SENT,
    /** As {@link #SENT}, after a {@link Verdict#PING}. */
    PINGED
  }

  /**
   * A connection that is ready for the transaction.
   *
   * @param number counts the turns from 1
   * @param last null if no earlier connection can have committed
   * @param refusals how often a server has rejected one of the producer's own messages
   */
  public record Turn(int number, Endpoint host, Commit last, int refusals, Stage stage) {
    public boolean hasSent() {
      return stage != Stage.CONNECTED;
    }
  }

  /**
   * What a connection sends.
   *
   * @param leftOut the tables whose frames are stored already, in lower case
   * @param opening the messages before the frames
   * @param closing the message that commits
   * @param asksAgain whether the connection offers a second turn, just before that message
   */
  public record Verdict(
      Set<String> leftOut, List<byte[]> opening, byte[] closing, boolean asksAgain) {
    /** For a second turn: the connection commits. */
    public static final Verdict COMMIT = new Verdict(Set.of(), List.of(), new byte[0]);

    /**
     * For a second turn: the connection offers another once the server has answered a PING. A
     * commit at that turn leaves at once, so the producer must have checked the tables itself.
     */
    public static final Verdict PING =
        new Verdict(Set.of(), List.of(), new byte[0], /* asksAgain= */ true);

    /** For a second turn: the connection ends, and the server rolls its frames back. */
    public static final Verdict ROLL_BACK = new Verdict(Set.of(), List.of(), null);

    public Verdict(Set<String> leftOut, List<byte[]> opening, byte[] closing) {
      this(leftOut, opening, closing, /* asksAgain= */ false);
    }
  }

  private final long first;
  private final long last;
  private final Runnable wakeLoop;

  private int turns;
  private int refusals;
  private boolean hasTooManyTables;
  private Commit commit; // null until one is sent
  private Turn open; // null without a connection
  private Verdict verdict; // for the open turn; null until it is given

  /** Takes the numbers that the first and the last frame get. */
  public Transaction(long first, long last, Runnable wakeLoop) {
    this.first = first;
    this.last = last;
    this.wakeLoop = wakeLoop;
  }

  public long first() {
    return first;
  }

  public long last() {
    return last;
  }

  public boolean contains(long fsn) {
    return fsn >= first && fsn <= last;
  }

  /** The turn that awaits a verdict, or null. */
  public synchronized Turn turn() {
    return verdict == null ? open : null;
  }

  /** See {@link Turn#refusals}. */
  public synchronized int refusals() {
    return refusals;
  }

  /** Whether a server allows one connection fewer tables than the frames and messages have. */
  public synchronized boolean hasTooManyTables() {
    return hasTooManyTables;
  }

  /** The last committing message, or null. */
  public synchronized Commit lastCommit() {
    return commit;
  }

  /** Lets the connection of a turn send. Has no effect if that connection has ended. */
  public void answer(Turn turn, Verdict given) {
    synchronized (this) {
      verdict = turn.equals(open) ? given : verdict;
    }
    wakeLoop.run();
  }

  /** For the loop: begins a turn of a connection. */
  public synchronized void offer(Endpoint host, Stage stage) {
    open = new Turn(++turns, host, commit, refusals, stage);
    verdict = null;
  }

  /** For the loop: the verdict for its connection, or null. */
  public synchronized Verdict verdict() {
    return verdict;
  }

  /** For the loop: its connection has ended. */
  public synchronized void withdraw() {
    open = null;
    verdict = null;
  }

  /** For the loop, before it sends the committing message. */
  public synchronized void committing() {
    commit = new Commit(commit == null ? 1 : commit.number + 1, open.host, /* answered= */ false);
  }

  /** For the loop: the server has replied to that message. */
  public synchronized void answered() {
    commit = new Commit(commit.number, commit.host, /* answered= */ true);
  }

  /** For the loop: see {@link #hasTooManyTables}. */
  public synchronized void exceededTableLimit() {
    hasTooManyTables = true;
  }

  /** For the loop: counts a rejection of the producer's messages, and returns their number. */
  public synchronized int refused() {
    return ++refusals;
  }
}
