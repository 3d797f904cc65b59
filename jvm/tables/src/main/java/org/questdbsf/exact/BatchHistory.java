package org.questdbsf.exact;

import java.util.ArrayList;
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

  /** For a write with a {@code txnVersion} in {@code foreachBatch}; otherwise null. */
  BatchHistory enclosing;

  /** The key that such a write would have without its {@code txnVersion}. */
  AppendKey enclosingKey;

  /** The attempts of this run, apart from those that have ended in doubt. */
  final Set<Long> ownAttempts = ConcurrentHashMap.newKeySet();

  /** Each marker stands for one write, so it is used once. */
  final Set<Marker.Id> used = new HashSet<>();

  final List<Part> sent = new ArrayList<>();

  /** The tables that each {@code sender_id} has written to. */
  final Set<List<Object>> writers = new HashSet<>();

  /** Those of them whose write was skipped because of its {@code sender_id} alone. */
  final Map<List<Object>, Part> skippedByName = new HashMap<>();

  /** The alerts whose answers a write has followed. */
  final Set<String> answeredAlerts = ConcurrentHashMap.newKeySet();

  /** The tables that get rows again which were stored, and have since been removed. */
  final Set<String> restoredTables = ConcurrentHashMap.newKeySet();

  volatile boolean isCheckpointChecked;
  volatile boolean mayBeRepeated;

  /** Whether no write has compared the checkpoint with the markers yet, although it should. */
  public boolean awaitsCheck() {
    return mayBeRepeated && !isCheckpointChecked;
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

  /** The history of a write with a {@code txnVersion}, which any other process may have made. */
  public BatchHistory ofVersion(AppendKey withoutVersion) {
    var history = new BatchHistory(/* mayBeRepeated= */ true, /* mayBeUnmarked= */ false, alerts);
    if (withoutVersion.stream() != null) {
      history.enclosing = this;
      history.enclosingKey = withoutVersion;
    }
    return history;
  }

  /** Whether a marker is of an earlier run, and stands for no write of this one. */
  synchronized boolean isUnclaimed(Marker marker) {
    return !ownAttempts.contains(marker.attempt()) && !used.contains(marker.id());
  }

  /**
   * Begins a history.
   *
   * @param mayBeRepeated whether another run may have written this batch
   */
  public BatchHistory(boolean mayBeRepeated, boolean mayBeUnmarked, Alerts alerts) {
    this.mayBeRepeated = mayBeRepeated;
    this.mayBeUnmarked = mayBeUnmarked;
    this.alerts = alerts;
  }
}
