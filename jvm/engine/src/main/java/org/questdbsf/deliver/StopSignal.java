package org.questdbsf.deliver;

import org.questdbsf.runtime.Clock;

/**
 * Signals the loop's thread to stop. The thread is interrupted only when that is safe (connecting,
 * running the admission check), never while it writes a file.
 */
final class StopSignal {
  /** How to treat in-flight frames when stopping. */
  enum Stop {
    /** Close gracefully and process the remaining acknowledgements. */
    CLOSE,
    /** Close quickly and send nothing more. */
    DISCARD
  }

  /** Work that is safe to interrupt. */
  @FunctionalInterface
  interface Interruptible<T, X extends Exception> {
    T run() throws X, InterruptedException;
  }

  private final Mailbox mailbox;
  private final Clock clock;
  private volatile Stop stop;
  private Thread interruptible;

  StopSignal(Mailbox mailbox, Clock clock) {
    this.mailbox = mailbox;
    this.clock = clock;
  }

  /** Asks the loop to stop; any thread. A discard overrides a close. */
  void stop(Stop how) {
    synchronized (this) {
      if (stop != Stop.DISCARD) {
        stop = how;
      }
      if (interruptible != null) {
        interruptible.interrupt();
      }
    }
    mailbox.wake();
  }

  boolean stopping() {
    return stop != null;
  }

  /** The requested stop mode, or null if not stopping. */
  Stop how() {
    return stop;
  }

  /**
   * Runs work that {@link #stop} may interrupt. Loop's thread only.
   *
   * @throws InterruptedException when stopping
   */
  <T, X extends Exception> T interruptibly(Interruptible<T, X> work)
      throws X, InterruptedException {
    synchronized (this) {
      if (stop != null) {
        throw new InterruptedException("stopping");
      }
      interruptible = Thread.currentThread();
    }
    try {
      return work.run();
    } finally {
      synchronized (this) {
        interruptible = null;
        // Clear a late interrupt so that it cannot affect later work.
        Thread.interrupted();
      }
    }
  }

  /**
   * Waits {@code nanos}.
   *
   * @throws InterruptedException when stopping
   */
  void pause(long nanos) throws InterruptedException {
    long end = clock.nanoTime() + nanos;
    for (long left = nanos; left > 0 && !stopping(); left = end - clock.nanoTime()) {
      mailbox.await(left, this::stopping);
    }
    if (stopping()) {
      throw new InterruptedException("stopping");
    }
  }
}
