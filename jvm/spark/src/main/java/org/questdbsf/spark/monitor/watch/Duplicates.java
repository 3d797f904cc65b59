package org.questdbsf.spark.monitor.watch;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.spark.report.SentRows;

/**
 * An upper bound for the duplicates that the task attempts of one batch may have caused.
 *
 * <p>A batch that commits needs the rows of one attempt of each task, once. Everything else that
 * was sent may be a duplicate. If a batch does not commit, everything that was sent is duplicated
 * when it runs again.
 *
 * <p>An attempt tells what it has sent when it ends. One that was lost with its executor, or that
 * still runs, counts with the rows of the attempt that committed its partition. Without such an
 * attempt, it has no bound.
 *
 * @param ofTasks the rows of the attempts that do not count, by table
 * @param ofConnections the rows that were sent again after a lost connection, by table
 * @param unbounded the number of attempts that have no bound
 */
public record Duplicates(
    Map<String, Long> ofTasks, Map<String, Long> ofConnections, int unbounded) {

  /**
   * An attempt of a task.
   *
   * @param sent null if it has not told; otherwise empty or one report
   */
  record Attempt(long taskId, int partition, @Nullable List<SentRows> sent) {}

  /**
   * Computes the bound.
   *
   * @param committed the ids of the attempts that count; empty if the batch did not commit
   * @param reports what the driver has received, which includes the attempts that count
   * @param attempts as far as Spark's events have shown them
   */
  static Duplicates of(Set<Long> committed, List<SentRows> reports, Collection<Attempt> attempts) {
    Map<Long, SentRows> byId = new HashMap<>();
    reports.forEach(report -> byId.put(report.taskId(), report));
    for (Attempt attempt : attempts) {
      if (attempt.sent() != null) {
        attempt.sent().forEach(report -> byId.put(report.taskId(), report));
      }
    }
    Map<String, Long> ofTasks = new HashMap<>();
    Map<String, Long> ofConnections = new HashMap<>();
    Map<Integer, SentRows> finished = new HashMap<>();
    for (SentRows report : byId.values()) {
      add(ofConnections, report.again());
      if (committed.contains(report.taskId())) {
        finished.put(report.partition(), report);
      } else {
        add(ofTasks, report.once());
      }
    }
    int unbounded = 0;
    for (int partition : silent(byId, attempts, finished.values())) {
      if (finished.containsKey(partition)) {
        add(ofTasks, finished.get(partition).once());
      } else if (committed.isEmpty()) { // otherwise the partition has no rows that matter
        unbounded++;
      }
    }
    return new Duplicates(ofTasks, ofConnections, unbounded);
  }

  /** The partition of each attempt that has not told what it has sent. */
  private static List<Integer> silent(
      Map<Long, SentRows> reports, Collection<Attempt> attempts, Collection<SentRows> finished) {
    List<Integer> silent = new ArrayList<>();
    Map<Integer, Set<Long>> known = new HashMap<>();
    for (SentRows report : reports.values()) {
      known.computeIfAbsent(report.partition(), key -> new HashSet<>()).add(report.taskId());
    }
    for (Attempt attempt : attempts) {
      known.computeIfAbsent(attempt.partition(), key -> new HashSet<>()).add(attempt.taskId());
      if (attempt.sent() == null && !reports.containsKey(attempt.taskId())) {
        silent.add(attempt.partition());
      }
    }
    // Spark drops events under load, but an attempt's number shows how many came before it.
    for (SentRows last : finished) {
      for (int seen = known.get(last.partition()).size(); seen <= last.attempt(); seen++) {
        silent.add(last.partition());
      }
    }
    return silent;
  }

  /** The bound by table, whatever the cause. */
  public Map<String, Long> byTable() {
    Map<String, Long> all = new HashMap<>(ofTasks);
    add(all, ofConnections);
    return all;
  }

  private static void add(Map<String, Long> sums, Map<String, Long> rows) {
    rows.forEach((table, count) -> sums.merge(table, count, Long::sum));
  }
}
