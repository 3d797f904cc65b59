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
 * <p>A process has one, {@link #shared}; a test that wants a clock or a disk of its own, or to know
 * nothing of what other tests did, makes another and closes it.
 */
public final class EngineContext implements AutoCloseable {
  private static final EngineContext SHARED = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);

  private final Clock clock;
  private final DiskIo disk;
  private final WarnOnce warnOnce = new WarnOnce();
  private final Map<PerContext<?>, Object> held = new ConcurrentHashMap<>();
  private final Deque<AutoCloseable> toClose = new ArrayDeque<>(); // newest first

  /** A context that shares nothing with another one. */
  public EngineContext(Clock clock, DiskIo disk) {
    this.clock = clock;
    this.disk = disk;
  }

  /** The one of this process, with the system's clock and the real disk; never closed. */
  public static EngineContext shared() {
    return SHARED;
  }

  public Clock clock() {
    return clock;
  }

  /** Where slots are. */
  public DiskIo disk() {
    return disk;
  }

  /** What was warned about. */
  public WarnOnce warnOnce() {
    return warnOnce;
  }

  /** What there is one of in this context, made at the first call. */
  <T> Object held(PerContext<T> key, Function<EngineContext, T> maker) {
    Object there = held.get(key);
    return there != null ? there : make(key, maker);
  }

  // Not computeIfAbsent: a maker may ask for what another one makes.
  private synchronized <T> Object make(PerContext<T> key, Function<EngineContext, T> maker) {
    Object there = held.get(key);
    if (there == null) {
      there = maker.apply(this);
      held.put(key, there);
      if (there instanceof AutoCloseable part) {
        toClose.push(part);
      }
    }
    return there;
  }

  /**
   * Ends the threads of a context whose senders are closed.
   *
   * @throws IllegalStateException for the one that is shared
   */
  @Override
  public synchronized void close() throws Exception {
    if (this == SHARED) {
      throw new IllegalStateException("the context of the process is not closed");
    }
    while (!toClose.isEmpty()) {
      toClose.pop().close();
    }
  }
}
