package org.questdbsf.runtime;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Suppresses repeated warnings, so many senders with the same problem log it once. Thread-safe. */
public final class WarnOnce {
  private record Warning(Class<?> source, Object subject) {}

  private final Set<Warning> logged = ConcurrentHashMap.newKeySet();

  WarnOnce() {}

  /**
   * Records a warning and returns whether the class is issuing it for the first time.
   *
   * @param subject the warning's subject; compared with {@code equals} and retained forever
   */
  public boolean isFirst(Class<?> source, Object subject) {
    return logged.add(new Warning(source, subject));
  }
}
