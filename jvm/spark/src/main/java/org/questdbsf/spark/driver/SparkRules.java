package org.questdbsf.spark.driver;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.spark.SparkConf;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.deadletter.DeadLetterCheck;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.Refusals;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.slf4j.Logger;

/** Refuses unsupported uses of Spark, each with a message that says what to do. */
public final class SparkRules {
  private static final Logger LOG = EscapingLogger.of(SparkRules.class);

  /** Short enough for rows to be visible within 100 ms, long enough for few transactions. */
  private static final String REAL_TIME_LINGER_MILLIS = "100";

  /** The names of the operators that keep state if their input is a stream, except joins. */
  private static final Pattern STATEFUL =
      Pattern.compile("Aggregate|Distinct|Deduplicate.*|GlobalLimit|.*WithState.*");

  private SparkRules() {}

  /**
   * Spark's description of a running query; unknown values are null.
   *
   * @param stateless whether the query is known to keep no state, so that it emits each row once
   */
  record Running(String outputMode, String trigger, boolean stateless) {
    Running(String outputMode, String trigger) {
      this(outputMode, trigger, false);
    }

    /** The query that the options imply, for checks that run without one. */
    static Running impliedBy(SfOptions options) {
      return new Running(options.isSet(SfOption.UPDATE_KEYS) ? "Update" : null, null);
    }

    boolean inUpdateMode() {
      return "Update".equalsIgnoreCase(outputMode);
    }

    /** Whether rows replace earlier ones. Otherwise update mode is the same as append mode. */
    boolean updates(SfOptions options) {
      return inUpdateMode() && (!stateless || options.isSet(SfOption.UPDATE_KEYS));
    }

    boolean realTime() {
      return trigger != null && trigger.startsWith("RealTime");
    }
  }

  /** Returns the error for a continuous trigger. */
  public static SfException continuous() {
    return OptionRules.unsupported(
        "Cannot write with a continuous trigger: its tasks never finish, so their rows cannot be"
            + " committed. Use trigger(processingTime=...) or trigger(availableNow=True).");
  }

  /** Returns the error for complete mode, which would overwrite the table. */
  public static SfException complete(SfOptions options) {
    return OptionRules.unsupported(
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
      SparkSession session = SparkSession.active();
      Map<?, ?> queries = session.sharedState().activeStreamingQueries();
      Object query = queries.get(UUID.fromString(queryId));
      if (query != null) {
        return new Running(
            invoke(query, "outputMode"), invoke(query, "trigger"), isStateless(query));
      }
      // A continuous query builds its write before it is registered, on the thread of start().
      if (!queryId.equals(session.sparkContext().getLocalProperty("sql.streaming.queryId"))) {
        return new Running(null, "ContinuousTrigger");
      }
    } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
      LOG.warn("Cannot determine the output mode of query {}; assuming append.", queryId, e);
    }
    return new Running(null, null);
  }

  /** A query whose plan cannot be read counts as stateful, which has the stricter rules. */
  private static boolean isStateless(Object query) {
    try {
      LogicalPlan plan = analyzedPlan(query);
      return IntStream.iterate(0, i -> i + 1)
          .mapToObj(plan::apply)
          .takeWhile(Objects::nonNull)
          .noneMatch(SparkRules::keepsState);
    } catch (ReflectiveOperationException | LinkageError e) {
      LOG.warn("Cannot determine whether query {} keeps state; assuming that it does.", query, e);
      return false;
    }
  }

  private static boolean keepsState(Object node) {
    if (node instanceof Join join) {
      return join.left().isStreaming() && join.right().isStreaming();
    }
    return node instanceof LogicalPlan plan
        && plan.isStreaming()
        && STATEFUL.matcher(plan.nodeName()).matches();
  }

  private static LogicalPlan analyzedPlan(Object query) throws ReflectiveOperationException {
    return (LogicalPlan) query.getClass().getMethod("analyzedPlan").invoke(query);
  }

  /**
   * The analyzed plan of a stream of micro-batches; empty for any other write. Uses internals that
   * exist in Spark 3.5 to 4.3.
   */
  public static Optional<LogicalPlan> planOfStream(SparkSession session, String queryId) {
    try {
      Map<?, ?> queries = session.sharedState().activeStreamingQueries();
      Object query = queries.get(UUID.fromString(queryId));
      if (query != null) {
        return invoke(query, "trigger").matches("(Continuous|RealTime).*")
            ? Optional.empty()
            : Optional.of(analyzedPlan(query));
      }
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      LOG.warn("Cannot find the plan of query {}.", queryId, e);
    }
    return Optional.empty();
  }

  private static String invoke(Object query, String method) throws ReflectiveOperationException {
    return String.valueOf(query.getClass().getMethod(method).invoke(query));
  }

  /** Refuses unsupported output modes and triggers. */
  static void check(SfOptions options, Running running) {
    if (running.trigger() != null && running.trigger().startsWith("ContinuousTrigger")) {
      throw continuous();
    }
    boolean keys = options.isSet(SfOption.UPDATE_KEYS);
    if (!running.updates(options)) {
      if (keys && running.outputMode() != null) {
        throw OptionRules.conflict(
            "update_keys is set, but the stream's output mode is "
                + running.outputMode().toLowerCase(Locale.ROOT)
                + "; drop it, or use outputMode(\"update\").");
      }
      return;
    }
    Refusals refusals = new Refusals();
    if (!keys && !options.isSet(SfOption.DEDUP_KEYS)) {
      refusals.add(
          OptionRules.missing(
              "outputMode(\"update\") needs update_keys, equal to the table's DEDUP UPSERT KEYS:"
                  + " the query is stateful, and without them each update adds a row. Set it"
                  + (running.realTime() ? "." : ", or use outputMode(\"append\").")));
    }
    if (options.commitOn() == CommitOn.STORE) {
      refusals.add(
          OptionRules.conflict(
              "outputMode(\"update\") with commit_on=store is refused: an older value that waits in"
                  + " a slot could arrive after a newer one and replace it. Use commit_on=ack"
                  + (running.stateless() ? ", or dedup_keys in place of update_keys." : ".")));
    }
    refusals.throwIfAny("");
  }

  /** A batch of Real-Time Mode lasts minutes, so its rows cannot wait for its end. */
  static SfOptions withLinger(SfOptions options, Running running) {
    return running.realTime() && !options.isSet(SfOption.LINGER_MILLIS)
        ? options.with(SfOption.LINGER_MILLIS, REAL_TIME_LINGER_MILLIS)
        : options;
  }

  /**
   * The warning for a stateless query in update mode whose table has no keys.
   *
   * @param tableKeys the keys of the table; null if it is missing or unknown
   */
  static Optional<String> duplicatesWarning(
      SfOptions options, Running running, List<String> tableKeys) {
    boolean keyed =
        tableKeys == null
            ? options.isSet(SfOption.DEDUP_KEYS) || options.on(SfOption.REQUIRE_DEDUP)
            : !tableKeys.isEmpty();
    if (keyed || !running.inUpdateMode() || running.updates(options)) {
      return Optional.empty();
    }
    return Optional.of(
        ("No DEDUP UPSERT KEYS are known for %s, so a restart writes the rows of the unfinished"
                + " batch again, as duplicates%s. Give the table keys; dedup_keys sets those of a"
                + " new one.")
            .formatted(
                options.target(),
                running.realTime() ? " (in Real-Time Mode also after stop())" : ""));
  }

  /** The warning for update mode beside speculation, whose losing copy of a task may send late. */
  static Optional<String> speculationWarning(boolean updates, SparkConf conf) {
    if (!updates || !conf.getBoolean("spark.speculation", false)) {
      return Optional.empty();
    }
    return Optional.of(
        "outputMode(\"update\") runs with spark.speculation=true: the slower copy of a task may"
            + " send its rows after a later micro-batch, and replace newer values with older ones."
            + " Set spark.speculation=false; see `questdb-sf manual writing`.");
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
      artifacts = "/" + invoke(session, "sessionUUID") + "/"; // a directory for each session
    } catch (ReflectiveOperationException e) {
      LOG.debug("Cannot determine whether the jar is a session artifact.", e);
      return;
    }
    BuildInfo jar = BuildInfo.loaded();
    if (jar.place().contains(artifacts)) {
      throw OptionRules.unsupported(
          "The sink's jar was added with addArtifacts, so Spark's driver cannot read the task"
              + " reports. Start the Spark server with the jar instead: --packages"
              + " org.questdbsf:questdb-sf-bundle:"
              + jar.version()
              + ", or --jars.");
    }
  }

  /** Refuses slots on disks that Spark may remove before they are sent. */
  static void checkDisks(SfOptions options, SparkConf conf) {
    if (options.commitOn() != CommitOn.STORE || options.on(SfOption.SF_DIR_IS_PERSISTENT)) {
      return;
    }
    String why = DeadLetterCheck.whyDisksGo(conf).orElse(null);
    if (why != null) {
      throw OptionRules.conflict(
          "commit_on=store with "
              + why
              + " is refused: rows are committed when they are in sf_dir on the executor, which"
              + " Spark may remove before they are sent. Use commit_on=ack; or, if "
              + options.get(SfOption.SF_DIR)
              + " outlives the executors and new executors reuse it, set sf_dir_is_persistent=on.");
    }
  }
}
