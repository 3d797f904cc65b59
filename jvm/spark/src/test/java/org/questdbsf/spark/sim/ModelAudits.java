package org.questdbsf.spark.sim;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.audit.LogAudit.Result;
import org.questdbsf.audit.Mark;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.spark.losses.Audits;

/** Answers a ledger's questions from the logs of a job's tables. */
final class ModelAudits implements Audits {
  private final World world;
  private final List<Route> routes;
  private boolean asked;

  ModelAudits(World world, List<Route> routes) {
    this.world = world;
    this.routes = routes;
  }

  @Override
  public void use(ConnectSettings settings, boolean all) {}

  @Override
  @Nullable
  public Mark.Identity identity(String host) {
    return null;
  }

  @Override
  public boolean isUnasked(String host) {
    return !asked;
  }

  @Override
  public Outcome audit(List<Mark> marks, List<Mark> newest) {
    asked = true;
    Result result = new Result();
    if (!world.accepts(routes.get(0).job)) {
      var kind = world.isServerUp() ? Failure.Kind.LOGIN_REFUSED : Failure.Kind.PASSING;
      return failed(kind, "no connection");
    } else if (world.refusesAudits) {
      return failed(Failure.Kind.REFUSED, "Invalid column");
    }
    for (Mark mark : marks) {
      if (isInLog(mark)) {
        result.confirmed().put(mark, mark);
      } else {
        result.lost().add(mark);
      }
    }
    return new Outcome(result, suspended(newest), null);
  }

  private static Outcome failed(Failure.Kind kind, String cause) {
    return new Outcome(new Result(), Set.of(), new Failure(kind, cause));
  }

  private boolean isInLog(Mark mark) {
    List<Rows> log = routes.get((int) mark.tableId()).log;
    if (mark.transaction() > log.size()) {
      return false;
    }
    long age = world.clock.nanoTime() - log.get((int) mark.transaction() - 1).receipt.atNanos();
    return world.clock.epochMillis() - TimeUnit.NANOSECONDS.toMillis(age) <= mark.atMillis();
  }

  @Override
  @Nullable
  public Set<String> suspended(List<Mark> marks) {
    if (!world.accepts(routes.get(0).job)) {
      return null;
    }
    return marks.stream()
        .filter(mark -> routes.get((int) mark.tableId()).suspended)
        .map(Mark::table)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
