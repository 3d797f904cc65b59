package org.questdbsf.spark.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;

/** The way of a job's rows to one table: the settings, the slots, and the table's log. */
final class Route {
  /** Parsing options would take most of a seed's time. */
  private static final Map<String, LaneSettings> SETTINGS = new ConcurrentHashMap<>();

  /** A directory on a host's disk, which outlasts executors and drivers. */
  static final class Slot {
    final String host;
    final String path;
    final long createdMillis;
    final Deque<Rows> waiting = new ArrayDeque<>();

    Slot(String host, String path, long createdMillis) {
      this.host = host;
      this.path = path;
      this.createdMillis = createdMillis;
    }

    long rows() {
      return waiting.stream().mapToLong(rows -> rows.count).sum();
    }
  }

  final Job job;
  final String table;
  final LaneSettings settings;
  final List<Slot> slots = new ArrayList<>();

  /** The pools of the running executors, by host. */
  final Map<String, Pool> pools = new TreeMap<>();

  /** Transaction n is at index n - 1. */
  final List<Rows> log = new ArrayList<>();

  int applied;
  boolean suspended;
  boolean wasSuspended;

  /** Whether the tasks of this run's last batch have dropped all rows. */
  boolean droppedLastBatch;

  /** The rows of the last write, if the user's function has caught its error. No table has them. */
  int skippedRows;

  /** The rows that this run's tasks have written, and the backlog of earlier runs. */
  long rowsOfRun;

  /** The bad rows that this run's tasks have dropped since they last wrote a row. */
  long badAtEnd;

  /** The expired rows that this run's tasks have dropped since they last wrote a row. */
  long expiredAtEnd;

  Route(Job job, String table) {
    this.job = job;
    this.table = table;
    this.settings = settings(table, job.stores, job.login);
  }

  static LaneSettings settings(String table, boolean stores, String login) {
    return SETTINGS.computeIfAbsent(
        table + stores + login,
        key ->
            stores
                ? Planned.batch(
                    table,
                    "table",
                    table,
                    "commit_on",
                    "store",
                    "sf_dir",
                    "/sf/" + table,
                    "token",
                    login)
                : Planned.batch(table, "table", table, "commit_on", "ack", "token", login));
  }

  /** A table is granted only to the login that writes it. */
  boolean isListedFor(ConnectSettings login) {
    return login.credentials().equals(login().credentials());
  }

  ConnectSettings login() {
    return settings.config().connectSettings();
  }

  void forgetDropsAtEnd() {
    badAtEnd = 0;
    expiredAtEnd = 0;
  }

  void apply() {
    applied = suspended ? applied : log.size();
  }

  void restore(int transactions) {
    List<Rows> gone = log.subList(transactions, log.size());
    for (Rows rows : gone) {
      rows.lost = true;
      rows.reportedBeforeLoss = rows.reported;
    }
    gone.clear();
    applied = Math.min(applied, transactions);
  }

  /** Whether no lane of a running executor has a slot. An adopter may have the slot. */
  boolean isOrphan(Slot slot) {
    return !pools.containsKey(slot.host) || pools.get(slot.host).adopted.contains(slot);
  }
}
