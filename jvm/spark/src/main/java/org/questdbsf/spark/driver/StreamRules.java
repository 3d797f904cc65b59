package org.questdbsf.spark.driver;

import java.lang.reflect.InvocationTargetException;
import java.util.Map;
import java.util.UUID;
import org.apache.spark.SparkConf;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refuses unsupported uses of Spark, each with a message that says what to do. */
public final class StreamRules {
  private static final Logger LOG = LoggerFactory.getLogger(StreamRules.class);

  private StreamRules() {}

  /** Spark's description of a running query; unknown values are null. */
  record Running(String outputMode, String trigger) {}

  /** Returns the error for a continuous trigger. */
  public static SfException continuous() {
    return new SfException(
        ErrorCode.SPARK_UNSUPPORTED,
        "Cannot write with a continuous trigger: its tasks have no end at which rows could be"
            + " acknowledged. Use trigger(processingTime=...) or trigger(availableNow=True).");
  }

  /** Returns the error for complete mode, which would overwrite the table. */
  public static SfException complete(SfOptions options) {
    return new SfException(
        ErrorCode.SPARK_UNSUPPORTED,
        "Cannot write with outputMode(\"complete\"), which would empty "
            + options.target()
            + " at each micro-batch: use outputMode(\"append\"), or outputMode(\"update\") with"
            + " update_keys on a table with DEDUP UPSERT KEYS.");
  }

  /**
   * Looks the query up outside the sink interfaces, the only way to distinguish append from update.
   * Uses internals that exist in Spark 3.5 to 4.3.
   */
  static Running running(String queryId) {
    try {
      Map<?, ?> queries = SparkSession.active().sharedState().activeStreamingQueries();
      Object query = queries.get(UUID.fromString(queryId));
      if (query != null) {
        return new Running(asked(query, "outputMode"), asked(query, "trigger"));
      }
    } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
      LOG.warn("Cannot tell the output mode of query {}; it is taken as append.", queryId, e);
    }
    // A continuous query builds its write before it is registered, on the thread of start().
    boolean continuous = SparkUse.onStack(name -> name.endsWith(".ContinuousExecution"));
    return new Running(null, continuous ? "ContinuousTrigger" : null);
  }

  private static String asked(Object query, String what)
      throws NoSuchMethodException, IllegalAccessException, InvocationTargetException {
    return String.valueOf(query.getClass().getMethod(what).invoke(query));
  }

  /** Refuses unsupported output modes and triggers. */
  static void check(SfOptions options, Running running) {
    if (running.trigger() != null && running.trigger().startsWith("ContinuousTrigger")) {
      throw continuous();
    }
    boolean keys = options.isSet(SfOption.UPDATE_KEYS);
    if (!"Update".equalsIgnoreCase(running.outputMode())) {
      if (keys && running.outputMode() != null) {
        throw OptionRules.conflict(
            "update_keys is set, but the stream's output mode is "
                + running.outputMode().toLowerCase(java.util.Locale.ROOT)
                + "; drop it, or use outputMode(\"update\").");
      }
      return;
    }
    if (!keys) {
      throw OptionRules.missing(
          "outputMode(\"update\") needs update_keys, equal to the table's DEDUP UPSERT KEYS:"
              + " without such keys each update would be one more row. Set it, or use"
              + " outputMode(\"append\").");
    }
    if (options.commitOn() == CommitOn.STORE) {
      throw OptionRules.conflict(
          "outputMode(\"update\") with commit_on=store is refused: an older value that waits in a"
              + " slot could arrive after a newer one and replace it. Use commit_on=ack.");
    }
  }

  /**
   * Refuses a jar that came with a session ({@code addArtifacts} of Spark Connect). Spark's own
   * threads do not see its classes, so the rows would arrive, and then the write would fail when
   * the driver reads the task reports. The lanes would also outlive their class loader, which Spark
   * closes with the session.
   *
   * @throws SfException SPARK_UNSUPPORTED
   */
  public static void checkJar(SparkSession session) {
    String artifacts;
    try {
      artifacts = "/" + asked(session, "sessionUUID") + "/"; // a directory for each session
    } catch (ReflectiveOperationException e) {
      LOG.debug("Cannot tell whether the jar came with a session.", e);
      return;
    }
    BuildInfo jar = BuildInfo.loaded();
    if (jar.place().contains(artifacts)) {
      throw new SfException(
          ErrorCode.SPARK_UNSUPPORTED,
          "The sink's jar came with this session, by addArtifacts: Spark's driver could not read"
              + " what its tasks report. Start the Spark server with the jar instead: --packages"
              + " org.questdbsf:questdb-sf-bundle:"
              + jar.version()
              + ", or --jars.");
    }
  }

  /** Refuses slots on disks that Spark may take away before they are sent. */
  static void checkDisks(SfOptions options, SparkConf conf) {
    if (options.commitOn() != CommitOn.STORE || options.on(SfOption.SF_DIR_IS_PERSISTENT)) {
      return;
    }
    String master = conf.get("spark.master", "");
    String why =
        conf.getBoolean("spark.dynamicAllocation.enabled", false)
            ? "dynamic allocation (spark.dynamicAllocation.enabled)"
            : master.startsWith("k8s") ? "Kubernetes" : master.startsWith("yarn") ? "YARN" : null;
    if (why != null) {
      throw OptionRules.conflict(
          "commit_on=store with "
              + why
              + " is refused: rows are committed when they are in sf_dir on the executor, which"
              + " Spark may take away before they are sent. Use commit_on=ack; or, if "
              + options.get(SfOption.SF_DIR)
              + " outlives the executors and they come back to it, set sf_dir_is_persistent=on.");
    }
  }
}
