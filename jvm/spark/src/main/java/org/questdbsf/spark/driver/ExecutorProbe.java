package org.questdbsf.spark.driver;

import org.apache.spark.api.java.function.Function;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.check.ServerProbe.Unreachable;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.plan.LaneSettings;

/** A task that tests whether a lane could connect from its executor. */
record ExecutorProbe(LaneSettings lanes, WorkedPaths worked) implements Function<Object, String> {

  ExecutorProbe(LaneSettings lanes) {
    this(lanes, WorkedPaths.of(lanes));
  }

  /** Returns why a lane would wait, or no text. Any driver and any serializer can read a text. */
  @Override
  public String call(Object ignored) throws InterruptedException {
    worked.learn();
    try {
      lanes.requireSecrets();
    } catch (SfException e) {
      return ""; // this is no outage, and the tasks will say what is missing
    }
    ServerProbe probe = ServerProbe.tried(lanes.config().connectSettings());
    return probe.outage().or(probe::rotation).map(Unreachable::cause).orElse("");
  }
}
