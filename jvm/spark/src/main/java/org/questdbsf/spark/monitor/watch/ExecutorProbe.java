package org.questdbsf.spark.monitor.watch;

import javax.annotation.Nullable;
import org.apache.spark.api.java.function.Function;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.check.ServerProbe.Unreachable;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.write.plan.LaneSettings;

/** A task that tests whether a lane could connect from its executor. */
public record ExecutorProbe(LaneSettings lanes, WorkedPaths worked)
    implements Function<Object, String> {

  public ExecutorProbe(LaneSettings lanes) {
    this(lanes, WorkedPaths.of(lanes));
  }

  /** Returns an answer for {@link #decode}. Any driver and any serializer can read a text. */
  @Override
  public String call(Object ignored) throws InterruptedException {
    worked.learn();
    try {
      lanes.requireSecrets();
    } catch (SfException e) {
      return ""; // this is no outage, and the tasks will say what is missing
    }
    ServerProbe probe = ServerProbe.tried(lanes.config().connectSettings());
    return probe.outage().or(probe::rotation).map(ExecutorProbe::encode).orElse("");
  }

  static String encode(Unreachable why) {
    return why.causeKind().name() + " " + why.cause();
  }

  /** Why a lane would wait for this host; null if a lane would not wait. */
  @Nullable
  public static Unreachable decode(String answer, String host) {
    if (answer.isEmpty()) {
      return null;
    }
    String[] kindAndCause = answer.split(" ", 2);
    return new Unreachable(host, kindAndCause[1], CauseKind.valueOf(kindAndCause[0]));
  }
}
