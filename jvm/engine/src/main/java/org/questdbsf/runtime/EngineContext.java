package org.questdbsf.runtime;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.questdbsf.slot.io.DiskIo;

/**
 * Resources shared by the senders of a process: the clock, the disk and, through {@link
 * PerContext}, threads, network and server state. The engine has no other mutable static state.
 * Thread-safe.
 *
 * <p>A process has one, {@link #shared}. A test that needs its own clock or disk, or isolation from
 * other tests, creates another and closes it.
 */
public final class EngineContext implements AutoCloseable {
  private static final EngineContext SHARED = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);

  private final Clock clock;
  private final DiskIo disk;
  private final WarnOnce warnOnce = new WarnOnce();
  private final Map<PerContext<?>, Object> values = new ConcurrentHashMap<>();
  private final Deque<AutoCloseable> toClose = new ArrayDeque<>(); // newest first

  /** Creates an independent context. */
  public EngineContext(Clock clock, DiskIo disk) {
    this.clock = clock;
    this.disk = disk;
  }

  /** The process-wide context, with the system clock and the real disk. It is never closed. */
  public static EngineContext shared() {
    return SHARED;
  }

  public Clock clock() {
    return clock;
  }

  /** The disk that holds the slots. */
  public DiskIo disk() {
    return disk;
  }

  /** Tracks the warnings already logged. */
  public WarnOnce warnOnce() {
    return warnOnce;
  }

  /** Returns this context's value for a key, creating it on first use. */
  <T> Object get(PerContext<T> key, Function<EngineContext, T> factory) {
    Object value = values.get(key);
    return value != null ? value : create(key, factory);
  }

  // Not computeIfAbsent: a factory may request another key's value.
  private synchronized <T> Object create(PerContext<T> key, Function<EngineContext, T> factory) {
    Object value = values.get(key);
    if (value == null) {
      value = factory.apply(this);
      values.put(key, value);
      if (value instanceof AutoCloseable part) {
        toClose.push(part);
      }
    }
    return value;
  }

  /**
   * Stops the context's threads. Close its senders first.
   *
   * @throws IllegalStateException if this is the shared context
   */
  @Override
  public synchronized void close() throws Exception {
    if (this == SHARED) {
      throw new IllegalStateException("the shared context cannot be closed");
    }
    while (!toClose.isEmpty()) {
      toClose.pop().close();
    }
  }
}
