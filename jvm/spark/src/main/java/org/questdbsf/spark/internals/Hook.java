package org.questdbsf.spark.internals;

import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.SparkThrowable;
import org.apache.spark.sql.AnalysisException;
import org.questdbsf.spark.options.OptionRules;

/**
 * An extra that uses internals which another Spark may lack. Each constant has what its warning
 * says about a failure. The next use tries again, because one odd plan must not cost an application
 * the extra for months.
 */
public enum Hook {
  EXTENSION("Some rules of the extension are off, as in a session without it."),
  PLAN(
      "A write looks up its own plan, and some statements are rejected, as in a session without the"
          + " extension."),
  PUSHDOWN("Spark does more of a read's work, and QuestDB less."),
  GATHER("A stream's small tasks are not shuffled to a few writers, so each is a transaction."),
  CHECKSUM(
      "A lost executor may fail a write that the sink shuffles, if its values vary between"
          + " attempts."),
  PLACEMENT("exactly_once and version_column do not check how Spark has distributed their rows."),
  STATEMENT(
      "A batch write may shuffle its rows or be rejected, and a first toTable creates its table"
          + " without its options. Only the extension then checks the order of a multi-insert."),
  STREAM(
      "A stream to the catalog may create its table and look at sf_dir only with its first rows,"
          + " and exactly_once in foreachBatch may be rejected. A temporary checkpoint gets no"
          + " warning. Only the extension then keeps the schema of USE in foreachBatch."),
  QUERIES(
      STREAM,
      "A stream is found only through its own session or the default one. A stream that is not"
          + " found gets a warning of its own."),
  CHECKPOINT(STREAM, "Streams keep no ledger, so data loss on the server is not detected."),
  MODE(
      STREAM,
      "Unless the extension reports the output mode, a stateful stream must follow the rules of"
          + " update mode, and exactly_once is rejected."),
  TRIGGER(
      STREAM,
      "A stream that ends by itself does not wait for its rows in sf_dir, and await_visible does"
          + " not wait for its end. A repeated micro-batch restores deleted rows without a"
          + " warning."),
  WALK(
      "A write is treated as if it read its own table, and shuffles its rows. A stream in update"
          + " mode counts as stateful."),
  LENGTHS("After a union, a CHAR or VARCHAR column keeps the length of the first input."),
  LINEAGE("A write from an RDD or the cache is treated as if it read its own table."),
  ROWS("The catalog chooses a new table's timestamp without a look at its rows."),
  CACHE("A change of a table may discard more of Spark's cache than it needs to."),
  WAIT(
      "In an outage, a batch write waits in its tasks, or cannot be cancelled as a job. Nor can a"
          + " DELETE or the commit of an overwrite."),
  GROUPS(
      "A large append goes through a staging table, which is slower. A large upsert compares only a"
          + " sample of its keys."),
  DISPLAY("Spark's UI, its metrics or a stream's status may lack some figures and messages."),
  EXECUTORS(
      DISPLAY,
      "The driver may overlook rows in an executor's sf_dir, and let newer rows pass them."),
  HOST(
      "An executor's host may get another name than in Spark. With sf_dir on a cluster, health may"
          + " then stay unknown."),
  UI("Spark's UI has no tab for QuestDB."),
  BYTES("Rows are encoded one at a time, which is slower."),
  HADOOP("Files are opened with the application's and the session's public settings only."),
  ZONE("A view is read in the session's time zone, even if it was created in another."),
  REDACTION(
      "Spark hides the settings that match a wide pattern of the connector instead of its own"
          + " default. Set spark.redaction.regex to choose the pattern.");

  /** The session's setting that lists the hooks that are to fail. */
  static final String DISABLED = "spark.questdb.disabledHooks";

  private static final int MAX_CAUSES = 16;

  private final String group;
  private final String consequence;

  Hook(String consequence) {
    this.group = name();
    this.consequence = consequence;
  }

  /** A hook that the setting also turns off with another. */
  Hook(Hook group, String consequence) {
    this.group = group.name();
    this.consequence = consequence;
  }

  /** Calls Spark; returns null if Spark has no answer. */
  @FunctionalInterface
  public interface Use<T> {
    /** Makes the calls. */
    T get() throws ReflectiveOperationException;
  }

  /** The name in warnings and in the setting. */
  public String key() {
    return name().toLowerCase(Locale.ROOT);
  }

  String consequence() {
    return consequence;
  }

  /**
   * Returns empty if the answer is unknown. An interrupt, an error of the connector and an error in
   * the user's query are no failures of the hook.
   */
  public <T> Optional<T> attempt(Use<T> use) {
    try {
      if (isDisabled()) {
        HookWarnings.shared().disabled(this);
        return Optional.empty();
      }
      return Optional.ofNullable(use.get());
    } catch (Exception | LinkageError | AssertionError e) { // Scala declares no exceptions
      Throwable cause = unwrapped(e);
      boolean ofQuery = isOwn(cause) || (plansQuery() && isAboutQuery(cause));
      // Calls by reflection only look ahead or refresh a cache, so the statement itself goes on.
      if (isInterrupt(cause) || (ofQuery && !(e instanceof InvocationTargetException))) {
        Hook.<RuntimeException>raise(cause);
      } else if (!ofQuery) {
        HookWarnings.shared().failed(this, shown(cause));
      }
      return Optional.empty();
    }
  }

  /** As {@link #attempt}, for calls without a result. Returns whether they have worked. */
  public boolean run(Runnable calls) {
    return attempt(
            () -> {
              calls.run();
              return true;
            })
        .isPresent();
  }

  /**
   * Makes calls that protect rows, and refuses the write if they fail.
   *
   * @param purpose continues "cannot"
   */
  public static <T> T require(String purpose, String cure, Use<T> use) {
    try {
      return use.get();
    } catch (ReflectiveOperationException | LinkageError e) {
      throw OptionRules.unsupported(
          "The connector cannot %s in this Spark (%s). %s"
              .formatted(purpose, shown(unwrapped(e)), cure));
    }
  }

  private boolean isDisabled() {
    String names = SessionSettings.get(DISABLED, "");
    return !names.isEmpty()
        && Stream.of(names.split(","))
            .map(String::strip)
            .anyMatch(one -> one.equalsIgnoreCase(name()) || one.equalsIgnoreCase(group));
  }

  /** Whether the hook makes Spark analyze or optimize the user's query. */
  private boolean plansQuery() {
    return switch (this) {
      case PUSHDOWN, STATEMENT, LINEAGE, ROWS, CACHE -> true;
      default -> false;
    };
  }

  private static boolean isAboutQuery(Throwable error) {
    return error instanceof AnalysisException
        || (error instanceof SparkThrowable ofSpark
            && !(error instanceof UnsupportedOperationException)
            && ofSpark.getErrorClass() != null
            && !ofSpark.isInternalError());
  }

  private static boolean isOwn(Throwable error) {
    return error.getClass().getName().startsWith("org.questdbsf.");
  }

  private static boolean isInterrupt(Throwable error) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(one ->
            one instanceof InterruptedException
                || one instanceof ClosedByInterruptException
                || (one instanceof InterruptedIOException
                    && !(one instanceof SocketTimeoutException)));
  }

  private static Throwable unwrapped(Throwable error) {
    return error instanceof InvocationTargetException && error.getCause() != null
        ? error.getCause()
        : error;
  }

  /** Only the JVM's own messages are shown, because Spark's may quote a plan with its secrets. */
  private static String shown(Throwable error) {
    if (error instanceof LinkageError
        || error instanceof ReflectiveOperationException
        || error instanceof ClassCastException) {
      return error.toString();
    }
    StackTraceElement[] trace = error.getStackTrace();
    return error.getClass().getName() + (trace.length == 0 ? "" : " at " + trace[0]);
  }

  @SuppressWarnings("unchecked")
  private static <E extends Throwable> void raise(Throwable error) throws E {
    throw (E) error;
  }
}
