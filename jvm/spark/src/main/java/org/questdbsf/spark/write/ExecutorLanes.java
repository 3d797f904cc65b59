package org.questdbsf.spark.write;

import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.monitor.watch.WorkedPaths;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.Parcel;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TaskSlots;

/** Reaches a run's lanes: by a call in local mode, and by a short job on a cluster. */
final class ExecutorLanes implements WriteSpec.Lanes {
  private final SparkContext context;
  private final WriteFeatures features;
  private final WeakReference<SparkSession>
      session; // the driver remembers runs long after their end

  ExecutorLanes(SparkSession session, WriteFeatures features) {
    this.features = features;
    this.context = session.sparkContext();
    this.session = new WeakReference<>(session);
  }

  /** The task of a look. An adopter needs the budget of connections before any task brings it. */
  private record Look(
      WriteFeatures features, LaneSettings settings, ConnectionBudget budget, WorkedPaths worked)
      implements Function<Object, String> {
    TaskReport here() throws InterruptedException {
      worked.learn();
      features.pools().limitConnectionsUnlessKnown(settings, budget);
      return features.pools().look(settings);
    }

    @Override
    public String call(Object ignored) throws InterruptedException {
      return Parcel.line(here());
    }
  }

  @Override
  public Optional<TaskReport> report(LaneSettings settings) {
    return features.pools().report(settings); // they stay empty unless tasks run in this JVM
  }

  @Override
  public List<TaskReport> look(LaneSettings settings) throws InterruptedException {
    int most =
        settings
            .options()
            .number(SfOption.MAX_CONNECTIONS)
            .orElse((long) ConnectionBudget.DEFAULT)
            .intValue();
    Look look =
        new Look(
            features,
            settings,
            new ConnectionBudget(most, TaskSlots.executors(1)),
            WorkedPaths.of(settings));
    if (context.isLocal()) {
      return List.of(look.here());
    }
    context.setJobDescription("questdb-sf: looking at sf_dir for " + settings.options().target());
    int tasks = Math.max(1, Sessions.executors().size());
    Supplier<String> job = () -> Sessions.askExecutors(context, tasks, look);
    try {
      SparkSession own = session.get();
      return Parcel.openLines(
          own == null ? job.get() : Sessions.withArtifacts(own, job), TaskReport.class);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) { // Scala throws checked exceptions without declaring them
      throw new IllegalStateException(e);
    }
  }
}
