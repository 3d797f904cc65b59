package org.questdbsf.spark.write.start;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.annotation.Nullable;
import org.apache.spark.SparkConf;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.deadletter.DeadLetterCheck;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Streams.CheckpointKind;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionErrors;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.ExactWrites;

/** Refuses unsupported uses of Spark, each with a message that says what to do. */
public final class SparkRules {

  /** Short enough for rows to be visible within 100 ms, long enough for few transactions. */
  private static final String REAL_TIME_LINGER_MILLIS = "100";

  private static final String APPEND_INSTEAD =
      " Or, if the query has a watermark, use outputMode(\"append\"), which writes each result when"
          + " it is final.";

  /** The folder of a session's jars, for a Spark that does not tell the session's id. */
  private static final Pattern OF_ANY_SESSION = Pattern.compile("/[-\\p{XDigit}]{36}/jars/");

  private SparkRules() {}

  /** The query that the options imply, for checks that run without one. */
  static StreamPlan impliedBy(SfOptions options) {
    return new StreamPlan(
        Answer.of(options.isSet(SfOption.UPDATE_KEYS)),
        Answer.UNKNOWN,
        Answer.NO,
        Optional.empty());
  }

  /** Whether rows may replace earlier ones. Otherwise update mode is the same as append mode. */
  static boolean updates(SfOptions options, StreamPlan stream) {
    return stream.updateMode() != Answer.NO
        && (stream.stateless() != Answer.YES || options.isSet(SfOption.UPDATE_KEYS));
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
            + " at each micro-batch. Use outputMode(\"update\") with update_keys, which are the"
            + " columns that the query groups by, and the table's key. "
            + (options.commitOn().onDisk() ? Cures.useAck(options) + ". " : "")
            + Cures.giveKey(options)
            + " Update mode cannot sort, and after a filter on an aggregated value it keeps"
            + " outdated rows."
            + APPEND_INSTEAD
            + options
                .text(SfOption.TABLE)
                .map(table ->
                    " Or, if no other rows are in the table, keep complete mode and replace all"
                        + " its rows with each result. To do so, "
                        + Cures.overwriteEachBatch(options, table))
                .orElse(""));
  }

  /** Refuses {@code exactly_once} in a batch write whose micro-batch is not known. */
  static void checkBatch(SfOptions options, @Nullable EnclosingBatch enclosing) {
    if (options.on(SfOption.EXACTLY_ONCE) && MicroBatches.streamAt(enclosing).isEmpty()) {
      throw unknownStream(options);
    }
    // Spark has planned the sort before the checks could take this option from the table.
    if (options.on(SfOption.EXACTLY_ONCE) && !options.isSet(SfOption.TIMESTAMP)) {
      throw OptionRules.missing(
          "exactly_once=on needs timestamp; set it to the designated timestamp column.");
    }
  }

  /** An atomic append is no cure within a stream. */
  public static SfException unknownStream(SfOptions options) {
    return OptionRules.conflict(
        "exactly_once=on needs a stream's current micro-batch, but Spark reports none for this"
            + " write. In foreachBatch, write on the function's own thread; through Spark Connect,"
            + " use writeStream.format(\"questdb-sf\") instead. If the rows have a key, remove"
            + " exactly_once. "
            + Cures.giveKey(options)
            + (Streams.isOnThisThread()
                ? ""
                : " Otherwise, outside a stream, replace exactly_once with atomic=on, and repeat"
                    + " only a write that has failed."));
  }

  /** Refuses {@code exactly_once} in an overwrite, a CREATE or a REPLACE within a stream. */
  public static void checkReplacement(SfOptions options) {
    if (options.on(SfOption.EXACTLY_ONCE) && Streams.isOnThisThread()) {
      throw OptionRules.conflict(
          "exactly_once=on applies only to an append, but this statement creates or overwrites %s. To create a table, append with format(\"questdb-sf\"). Only if you mean an overwrite, which is already idempotent, remove exactly_once."
              .formatted(options.target()));
    }
  }

  /** Refuses options that do not fit the output mode. */
  public static void check(SfOptions options, StreamPlan stream) {

    checkExactlyOnce(options, stream);
    boolean keys = options.isSet(SfOption.UPDATE_KEYS);
    if (!updates(options, stream)) {
      if (keys) {
        throw OptionRules.conflict(
            "update_keys is set, but the stream's output mode is append; use"
                + " outputMode(\"update\"), or remove update_keys and rely on the table's key. "
                + Cures.giveKey(options));
      }
      return;
    }
    OptionErrors refusals = new OptionErrors();
    if (!keys && !options.isSet(SfOption.DEDUP_KEYS)) {
      refusals.add(
          OptionRules.missing(
              "outputMode(\"update\") needs update_keys, equal to the table's DEDUP UPSERT KEYS:"
                  + " the query is stateful, and without them each update adds a row. Set"
                  + " update_keys to the columns that the query groups by. "
                  + Cures.giveKey(options)
                  + (stream.realTime() == Answer.YES ? "" : APPEND_INSTEAD)));
    }
    if (options.commitOn() == CommitOn.STORE) {
      refusals.add(
          OptionRules.conflict(
              "outputMode(\"update\") with commit_on=store is not supported: an older value that"
                  + " waits in a slot could arrive after a newer one and replace it. "
                  + Cures.useAck(options)
                  + (stream.stateless() == Answer.YES
                      ? ". Or remove update_keys and rely on the table's key. "
                          + Cures.giveKey(options)
                      : ".")));
    }
    try {
      refusals.throwIfAny("");
    } catch (SfException e) {
      throw stream.updateMode() == Answer.YES
          ? e
          : new SfException(
              e.code(),
              "Spark does not expose this stream's output mode, so the rules of update mode apply"
                  + " unless you add org.questdbsf.spark.QuestDbExtensions to spark.sql.extensions."
                  + " "
                  + e.detail());
    }
  }

  private static void checkExactlyOnce(SfOptions options, StreamPlan stream) {
    if (!options.on(SfOption.EXACTLY_ONCE) || stream.updateMode() == Answer.NO) {
      return;
    }
    throw OptionRules.conflict(
        stream.realTime() == Answer.YES
            ? ("exactly_once=on cannot be used in Real-Time Mode, which has no batch to sort. Use"
                    + " trigger(processingTime=...) with outputMode(\"append\"). Or remove"
                    + " exactly_once, and give the table a key such as %s. %s")
                .formatted(Cures.messageKey(options), Cures.giveKey(options))
            : stream.updateMode() == Answer.YES
                ? "exactly_once=on needs outputMode(\"append\"). In update mode, remove"
                    + " exactly_once and use update_keys, which store each result once. "
                    + Cures.giveKey(options)
                : "exactly_once=on needs outputMode(\"append\"), and Spark does not expose this"
                    + " stream's output mode. Add org.questdbsf.spark.QuestDbExtensions to"
                    + " spark.sql.extensions.");
  }

  /** A batch of Real-Time Mode lasts minutes, so its rows cannot wait for its end. */
  static SfOptions withLinger(SfOptions options, StreamPlan stream) {
    boolean mayBeRealTime =
        stream.realTime() == Answer.YES
            || (stream.realTime() == Answer.UNKNOWN && stream.updateMode() != Answer.NO);
    if (!mayBeRealTime) {
      return options;
    }
    String linger = options.text(SfOption.LINGER_MILLIS).orElse(REAL_TIME_LINGER_MILLIS);
    return options.with(SfOption.LINGER_MILLIS, linger).inheriting(SfOption.ATOMIC, "off");
  }

  /**
   * The warning for a stateless query in update mode whose table has no keys.
   *
   * @param tableKeys the keys of the table; null if it is missing or unknown
   */
  static Optional<Warning> duplicatesWarning(
      SfOptions options, StreamPlan stream, List<String> tableKeys) {
    boolean keyed =
        tableKeys == null
            ? options.isSet(SfOption.DEDUP_KEYS) || options.on(SfOption.REQUIRE_DEDUP)
            : !tableKeys.isEmpty();
    if (keyed
        || ExactWrites.apply(options)
        || !canHaveKeys(options)
        || stream.updateMode() == Answer.NO
        || updates(options, stream)) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.NO_DEDUP_KEYS,
            "No DEDUP UPSERT KEYS are known for %s, so a restart writes rows again, as duplicates%s. %s"
                .formatted(
                    options.target(),
                    stream.realTime() == Answer.YES ? " (also after stop())" : "",
                    Cures.addUniqueKey(options))));
  }

  /** Rows that get the server's time can have neither deduplication keys nor row IDs. */
  static boolean canHaveKeys(SfOptions options) {
    return options.isSet(SfOption.TIMESTAMP);
  }

  /**
   * The warning for a stream in append mode whose table has no keys, or will be created without.
   *
   * @param table null if it is missing or unknown
   */
  static Optional<Warning> appendWarning(
      SfOptions options, StreamPlan stream, TableDescription table) {
    boolean keyless =
        table == null
            ? options.createsTable() && !options.isSet(SfOption.DEDUP_KEYS)
            : table.dedupKeys().isEmpty();
    if (!keyless
        || ExactWrites.apply(options)
        || stream.updateMode() != Answer.NO
        || options.on(SfOption.EXACTLY_ONCE)
        || !canHaveKeys(options)) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.NO_DEDUP_KEYS,
            ("No DEDUP UPSERT KEYS are known for %s. Without deduplication keys, a restart or a"
                    + " retry may store rows twice. %s")
                .formatted(options.target(), ExactWrites.cure(options, false))));
  }

  /** Rejects row IDs that change with each start. They derive from the checkpoint's ID. */
  public static void checkCheckpoint(SfOptions options, StreamingQuery stream) {
    CheckpointKind kind = Streams.checkpointKind(stream).orElse(CheckpointKind.NAMED);
    if (kind != CheckpointKind.NAMED) {
      throw OptionRules.missing(
          "exactly_once=on needs a checkpoint that a restart finds, or the restart duplicates rows in %s. %s Add option(\"checkpointLocation\", \"DIRECTORY\") to writeStream, with a directory on durable storage. If earlier starts have stored the same input, also write to a new table."
              .formatted(
                  options.target(),
                  kind == CheckpointKind.TEMPORARY
                      ? "The stream has a temporary checkpoint, which Spark deletes."
                      : "The stream has spark.sql.streaming.checkpointLocation but no queryName, so"
                          + " Spark generates a new checkpoint for each start."));
    }
  }

  /** Rejects a sink to a table without keys whose restart would write its whole input again. */
  public static void checkGeneratedCheckpoint(SfOptions options, StreamingQuery stream) {
    if (ExactWrites.apply(options)
        && Streams.checkpointKind(stream).equals(Optional.of(CheckpointKind.GENERATED))) {
      throw OptionRules.missing(
          "The stream has spark.sql.streaming.checkpointLocation but no queryName, so Spark generates a new checkpoint for each start, and a restart duplicates rows in %s. Add option(\"checkpointLocation\", \"DIRECTORY\") to writeStream, with a directory on durable storage. A new checkpoint reads the input that earlier starts have stored, too."
              .formatted(options.target()));
    }
  }

  /** The warning for rows that replace each other, if the losing copy of a task may send late. */
  static Optional<Warning> speculationWarning(String subject, SparkConf conf) {
    if (!conf.getBoolean("spark.speculation", false)) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.SPECULATION_ENABLED,
            subject
                + " with spark.speculation=true: the slower copy of a task may send its rows after"
                + " a later batch, and replace newer values with older ones. Set"
                + " spark.speculation=false; see `questdb-sf manual streaming-writes`."));
  }

  /**
   * Refuses a jar that came with a session ({@code addArtifacts} of Spark Connect). The lanes would
   * outlive their class loader, which Spark closes with the session.
   *
   * @throws SfException SPARK_UNSUPPORTED
   */
  public static void checkJar(SparkSession session) {
    BuildInfo jar = BuildInfo.loaded();
    if (Sessions.id(session)
        .map(id -> jar.place().contains("/" + id + "/"))
        .orElseGet(() -> OF_ANY_SESSION.matcher(jar.place()).find())) {
      throw OptionRules.unsupported(
          "The sink's jar was added with addArtifacts, so Spark may unload it while rows are still"
              + " being sent. Start the Spark server with the jar instead: --packages"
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
              + " is not allowed: rows are committed when they are in sf_dir on the executor, which"
              + " Spark may remove before they are sent. "
              + Cures.useAck(options)
              + "; or, if "
              + options.get(SfOption.SF_DIR)
              + " outlives the executors and new executors reuse it, set sf_dir_is_persistent=on.");
    }
  }
}
