package org.questdbsf.spark.sim;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.annotation.Nullable;
import org.questdbsf.spark.monitor.state.Caller;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.QueryTable;
import org.questdbsf.spark.monitor.state.Visibility;
import org.questdbsf.spark.monitor.state.WrittenTables;
import org.questdbsf.spark.report.Verdict;

/**
 * One call of {@code await_visible}: the steps of {@code VisibilityWait}, while the world goes on.
 */
final class AwaitVisible {
  private static final int MAX_PAUSES = 3;

  private final World world;
  private final Job job;
  private List<QueryState> queries = List.of();
  private int pauses;

  /** The jobs whose rows the call covers: one, or all with writes of the session. */
  private List<Job> jobs;

  @Nullable private String timeout;

  AwaitVisible(World world, Job job) {
    this.world = world;
    this.job = job;
    this.jobs = List.of(job);
  }

  /** Has the oracle judge the outcome. Returns the obstacle if the time has run out. */
  Optional<String> call() {
    world.note("await", job);
    if (!job.isStream() && world.oneIn(2)) {
      jobs =
          world.jobs.stream()
              .filter(other -> other.queryId != null && other.isOfSession())
              .toList();
    }
    Map<Job, List<Rows>> due = new LinkedHashMap<>();
    jobs.forEach(one -> due.put(one, one.rows.stream().filter(rows -> rows.committed).toList()));
    if (job.isStream() ? forStream() : forBatches()) {
      world.note("await returned");
      due.forEach(world.oracle::checkRowsVisible);
      if (job.isStream()) {
        world.oracle.checkStreamWhole(job, due.get(job));
      }
    }
    return Optional.ofNullable(timeout);
  }

  /** As for a caller without the stream's handle, who depends on the state alone. */
  private boolean forStream() {
    queries = job.find();
    if (queries.isEmpty()) {
      return true;
    }
    world.join(job.checks.settle(false));
    while (job.checks.isUnread()) {
      if (!pause("the ledger is unread")) {
        return false;
      }
      world.join(job.checks.settle(false));
    }
    long cut = world.clock.nanoTime();
    return acknowledged(cut) && applied(List.of()) && audited() && acknowledged(cut);
  }

  private boolean forBatches() {
    String table = jobs.size() == 1 ? job.routes.get(0).table : null;
    QueryTable.Unconfirmed writes =
        world.ask(state -> state.queries().unconfirmed(Caller.APPLICATION, table));
    queries = writes.queries();
    boolean visible = acknowledged(world.clock.nanoTime()) && applied(writes.evicted());
    if (visible) {
      world.post(state -> state.queries().confirmed(writes));
    }
    return visible;
  }

  private boolean acknowledged(long cut) {
    while (true) {
      if (pauses > 0 || world.oneIn(2)) { // a look runs beside the wait
        jobs.forEach(one -> one.look(queries));
      }
      List<QuerySnapshot> now = world.ask(state -> queries.stream().map(state::snapshot).toList());
      Verdict hopeless = Visibility.worst(now, rows -> rows.failure(cut));
      if (hopeless.needsAttention()) {
        world.note("await raised", hopeless.health());
        world.oracle.checkRaised(jobs, hopeless);
        if (hopeless.state() == Verdict.State.DROPPING && job.isStream()) {
          world.post(state -> state.queries().dropsWereRaised(queries.get(0)));
          job.lettersWereRaised();
        }
        return false;
      }
      Optional<String> obstacle =
          now.stream().flatMap(query -> query.visibility().obstacle(cut).stream()).findFirst();
      if (obstacle.isEmpty() || !pause(obstacle.get())) {
        return obstacle.isEmpty();
      }
    }
  }

  private boolean applied(List<WrittenTables.OnServer> evicted) {
    for (var server : world.ask(state -> state.queries().tables(queries, evicted))) {
      for (Route route : jobs.stream().flatMap(one -> one.routes.stream()).toList()) {
        if (server.covers(route.table) && route.isListedFor(server.login())) {
          if (!world.accepts(route.job) || route.suspended) {
            return false;
          }
          route.apply();
        }
      }
    }
    return true;
  }

  private boolean audited() {
    while (true) {
      String obstacle = world.join(job.checks.settle(true));
      if (obstacle == null || !pause(obstacle)) {
        return obstacle == null;
      }
    }
  }

  private boolean pause(String obstacle) {
    if (pauses++ == MAX_PAUSES) {
      world.note("await timed out", obstacle);
      timeout = obstacle;
      return false;
    }
    world.background(job);
    return true;
  }
}
