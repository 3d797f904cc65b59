package org.questdbsf.exact;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What the writes of one micro-batch know of each other, in one run. Guarded by its own monitor.
 */
public final class BatchHistory {
  /** Null if the write has no checkpoint. */
  final Alerts alerts;

  /** Whether an earlier attempt may have stored rows without a marker. */
  final boolean mayBeUnmarked;

  /** The attempts of this run, apart from those that have ended in doubt. */
  final Set<Long> ownAttempts = ConcurrentHashMap.newKeySet();

  /** Each marker stands for one write, so it is used once. */
  final Set<Marker.Id> used = new HashSet<>();

  /** Those of them that have served a write with other values. */
  final Map<Marker, Part> usedLoosely = new HashMap<>();

  /** The alerts whose answers a write has followed. */
  final Set<String> answeredAlerts = ConcurrentHashMap.newKeySet();

  /** The tables that get rows again which were stored, and have since been removed. */
  final Set<String> restoredTables = ConcurrentHashMap.newKeySet();

  /** The highest micro-batch that may have markers of another run; negative if none has. */
  volatile long highestStored;

  /**
   * Begins a history.
   *
   * @param before that of the run's previous micro-batch; null for its first
   */
  public BatchHistory(BatchHistory before, boolean mayBeUnmarked, Alerts alerts) {
    this.highestStored = before == null ? Long.MAX_VALUE : before.highestStored;
    this.mayBeUnmarked = mayBeUnmarked;
    this.alerts = alerts;
  }

  /** The history of a write outside a stream. */
  public BatchHistory() {
    this(null, /* mayBeUnmarked= */ false, null);
  }

  /** Whether another run, or an attempt in doubt, may have stored a write. */
  public boolean mayHave(AppendKey key) {
    return key.kind() == AppendKey.Kind.VERSION
        || key.stream() != null && key.batch() <= highestStored;
  }

  /**
   * Forgets the user's answers, once all writes of the micro-batch are done. An earlier write of a
   * {@code foreachBatch} needs its answer again if a later one stops the stream.
   */
  public void forgetAnswers() {
    answeredAlerts.forEach(alert -> alerts.clear(alert));
    answeredAlerts.clear();
  }

  /** Returns the tables whose removed rows were sent again since the last call. */
  public List<String> takeRestoredTables() {
    List<String> taken = restoredTables.stream().sorted().toList();
    taken.forEach(restoredTables::remove);
    return taken;
  }
}
