package org.questdbsf.spark.driver;

import org.apache.spark.api.java.function.Function;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.check.ServerProbe.Unreachable;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.plan.LaneSettings;

/** A task that tests whether a lane could connect from its executor. */
record ExecutorProbe(LaneSettings lanes) implements Function<Object, String> {
  /** Returns why a lane would wait, or no text. Any driver and any serializer can read a text. */
  @Override
  public String call(Object ignored) throws InterruptedException {
    try {
      lanes.requireSecrets();
    } catch (SfException e) {
      return ""; // this is no outage, and the tasks will say what is missing
    }
    return ServerProbe.outage(lanes.config().connectSettings()).map(Unreachable::cause).orElse("");
  }
}
