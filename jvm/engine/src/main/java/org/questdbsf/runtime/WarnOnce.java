package org.questdbsf.runtime;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Suppresses repeated warnings, so many senders with the same problem log it once. Thread-safe. */
public final class WarnOnce {
  private record Warning(Class<?> by, Object of) {}

  private final Set<Warning> given = ConcurrentHashMap.newKeySet();

  WarnOnce() {}

  /**
   * Whether this is the first time that a class warns of something.
   *
   * @param of equal to what it warned of before where that is the same; never forgotten
   */
  public boolean isFirst(Class<?> by, Object of) {
    return given.add(new Warning(by, of));
  }
}
