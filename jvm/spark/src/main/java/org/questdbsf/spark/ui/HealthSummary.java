package org.questdbsf.spark.ui;

import java.time.Instant;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.spark.driver.WriteView;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;

/**
 * What a write's health means to somebody who was paged.
 *
 * @param state the first word of its health; or {@code suspended} or {@code ended}
 * @param since null if it is not known
 * @param cause null if nothing is wrong, as is the advice
 */
record HealthSummary(
    String state, Level level, String headline, Instant since, String cause, String advice) {

  /** From best to worst. */
  enum Level {
    QUIET,
    GOOD,
    WARNING,
    BAD;

    String css() {
      return "sf-" + name().toLowerCase(Locale.ROOT);
    }
  }

  /** The form of {@code health}, which Python reads too. */
  private static final Pattern HEALTH =
      Pattern.compile(
          "(\\w+) since (\\S+Z)(?:, host [^\\s,]+?(?=,|: | \\(|$))?(?:, \\d+ attempts?)?:? ?(.*)",
          Pattern.DOTALL);

  static HealthSummary of(WriteView write) {
    SfEvent end = write.end();
    if (end != null && end.kind() == SfEvent.Kind.FAILED) {
      String advice =
          "Look up the code with questdb-sf manual errors, and fix the cause. Then "
              + (write.isStream() ? "restart from the same checkpoint." : "run the write again.");
      return new HealthSummary(
          "failed", Level.BAD, "the write failed", end.at(), end.message(), advice);
    }
    if (!write.isActive()) {
      String headline = write.isStream() ? "stopped" : "finished";
      return new HealthSummary(
          "ended", Level.QUIET, headline, end == null ? null : end.at(), null, null);
    }
    Matcher health = HEALTH.matcher(write.health());
    return health.matches()
        ? unhealthy(write, health.group(1), Instant.parse(health.group(2)), health.group(3))
        : healthy(write);
  }

  private static HealthSummary healthy(WriteView write) {
    if (write.get(SfMetric.SUSPENDED_TABLES) > 0) {
      return new HealthSummary(
          "suspended",
          Level.WARNING,
          "QuestDB has suspended a table",
          null,
          "The server acknowledges rows, but does not show them.",
          "The events below name the table, and wal_tables() has the cause. Fix that, and run ALTER"
              + " TABLE … RESUME WAL.");
    }
    String headline =
        !write.running()
            ? "the last rows are being sent from disk"
            : write.get(SfMetric.FRAMES_ACKED) > 0 ? "rows arrive" : "no rows yet";
    return new HealthSummary("ok", Level.GOOD, headline, null, null, null);
  }

  private static HealthSummary unhealthy(
      WriteView write, String state, Instant since, String cause) {
    String meanwhile =
        write.stores()
            ? " Rows are kept on disk, and will be sent."
            : write.isStream()
                ? " No row is lost, and the stream resumes by itself."
                : " The write resumes by itself, unless reconnect_max_duration_millis runs out.";
    String[] words =
        switch (state) {
          case "reconnecting" ->
              new String[] {
                "QuestDB cannot be reached",
                "Start the server, or test the network with questdb-sf check %s."
                        .formatted(write.servers())
                    + meanwhile
              };
          case "unanswered" ->
              new String[] {
                "rows wait for an answer from QuestDB",
                "After a 401, renew the login. Otherwise check the server's log and disk."
                    + meanwhile
              };
          case "rejecting" ->
              new String[] {
                "QuestDB refuses rows",
                "Look up the server's message with questdb-sf manual troubleshooting." + meanwhile
              };
          case "backpressure" ->
              new String[] {
                "tasks wait because the buffer is full",
                "Make the server faster. To go on meanwhile, raise sf_max_total_bytes or free disk"
                    + " space."
              };
          case "orphaned" ->
              new String[] {
                "rows wait on the disk of a removed executor",
                "Let another executor run on that host, or run questdb-sf slots drain there."
              };
          default ->
              new String[] {
                "rows are stuck on disk",
                "Run questdb-sf doctor SF_DIR on the executor's host, and fix the cause that it"
                    + " shows."
              };
        };
    Level level =
        state.equals("backpressure") || state.equals("unanswered") ? Level.WARNING : Level.BAD;
    return new HealthSummary(state, level, words[0], since, cause, words[1]);
  }

  boolean needsAttention() {
    return level.compareTo(Level.WARNING) >= 0;
  }
}
