package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.ShellWord;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.options.ShownConnection;
import org.questdbsf.spark.report.Amounts;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.report.Verdict.State;
import org.questdbsf.spark.store.driver.WaitingSlot;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.status.SenderState;

/**
 * Writes the texts that users read when a query is unhealthy. Most methods build a {@link Verdict}.
 *
 * <p>A dead letter is a row that was saved to a file because it could not be written.
 */
public final class Advice {
  private static final String TIMEOUT_OPTION = "reconnect_max_duration_millis";
  private static final int MAX_NAMED_TABLES = 5;

  private Advice() {}

  /**
   * How long a write goes on trying.
   *
   * @param millis 0 for no limit
   * @param from when that time began to run; null if no start is known
   */
  record Timeout(long millis, @Nullable Instant from) {
    String sentence(String ifUnlimited) {
      if (millis == 0) {
        return ifUnlimited;
      }
      if (from == null) {
        return "Retries stop after rows have waited for %s (%s)."
            .formatted(Amounts.seconds(millis), TIMEOUT_OPTION);
      }
      return "The connector keeps retrying. It gives up at %s (%s)."
          .formatted(from.plusMillis(millis), TIMEOUT_OPTION);
    }
  }

  /**
   * The verdict on a write whose worst sender, slot or connection has this health.
   *
   * @param where follows the cause, as in {@code " (executor 2)"}; may be empty
   * @param waitsSince when the reconnect timeout began to run; null if no start is known
   */
  static Verdict of(Health health, String where, WriteSpec write, @Nullable Instant waitsSince) {
    return Verdict.of(health, where, adviceForWrite(health, write, waitsSince));
  }

  private static String adviceForWrite(
      Health health, WriteSpec write, @Nullable Instant waitsSince) {
    SfOptions options = write.options();
    SenderConfig config = write.settings().config();
    String server = ShownConnection.toReach(config);
    Timeout timeout = new Timeout(config.reconnectMaxDurationMillis(), waitsSince);
    String meanwhile = whatHappensMeanwhile(health, options, timeout);
    if (isUnknownRejection(health)) {
      return investigate(server) + meanwhile;
    }
    if (health.kind() == SenderState.Kind.RECONNECTING && health.causeKind() == CauseKind.LOGIN) {
      return "Authentication failed. Correct the login credentials (username and password,"
          + " or token) in the job or on the server, or the write fails with AUTH_FAILED. A"
          + " secret in a file is reloaded without a restart.";
    }
    return switch (health.kind()) {
      case RECONNECTING -> reconnect(server) + meanwhile;
      case UNANSWERED ->
          "If the cause is HTTP 401, renew the login credentials. Otherwise check the"
              + " server's log and disk space. "
              + meanwhile;
      case REJECTING ->
          "Look up the server's error message in questdb-sf manual troubleshooting. " + meanwhile;
      case BACKPRESSURE ->
          "Restore the server or increase its write throughput. To continue in the"
              + " meantime, increase sf_max_total_bytes or free disk space.";
      default -> adviceForFailedSender(health, options);
    };
  }

  private static String whatHappensMeanwhile(Health health, SfOptions options, Timeout timeout) {
    if (options.commitOn().onDisk()) {
      return "Rows are kept on disk. "
          + timeout.sentence(/* ifUnlimited= */ "They are sent when the cause is gone.");
    }
    return timeout.sentence(/* ifUnlimited= */ outlook(health, "write"));
  }

  private static String adviceForFailedSender(Health health, SfOptions options) {
    Optional<ErrorCode> code = FailureCause.codeIn(String.valueOf(health.cause()));
    return fixFor(code, /* otherwise= */ "Fix the cause.")
        + options.text(SfOption.SF_DIR).map(Advice::restartOrRepair).orElse("");
  }

  /** An outage ends by itself, but a server that rejects the write may do so indefinitely. */
  private static String outlook(Health health, String subject) {
    if (health.kind() == SenderState.Kind.RECONNECTING && !isUnknownRejection(health)) {
      return "The outage loses no rows, and the %s resumes by itself.".formatted(subject);
    }
    return "Pending rows are kept, but the %s is blocked until the cause is fixed."
        .formatted(subject);
  }

  /** Whether the server has rejected the write for a reason that this release does not know. */
  private static boolean isUnknownRejection(Health health) {
    return health.causeKind() == CauseKind.UNKNOWN_REFUSAL;
  }

  private static String investigate(String server) {
    return "Check the server's log, and run questdb-sf check %s. A newer QuestDB may need a newer questdb-sf. "
        .formatted(server);
  }

  private static String reconnect(String server) {
    return "Start the server, or test the connection with questdb-sf check %s. ".formatted(server);
  }

  private static String restartOrRepair(String sfDir) {
    return " Then restart the query, or run questdb-sf doctor "
        + ShellWord.of(sfDir)
        + " on the executor's host.";
  }

  /** Follows the name of the first of several slots. */
  private static String andMore(int others) {
    return others == 0 ? "" : " and " + others + " more";
  }

  /** The verdict on a stream whose read from QuestDB waits for its server. */
  static Verdict of(ReadWait read) {
    Timeout timeout = new Timeout(read.limitMillis(), read.health().since());
    Health health = read.health();
    String fix = isUnknownRejection(health) ? investigate(health.host()) : reconnect(health.host());
    return Verdict.of(health, /* where= */ "", fix + timeout.sentence(outlook(health, "stream")));
  }

  /** The verdict on a query that an error has ended, with the fix for that error. */
  public static Verdict failed(Instant at, String cause, boolean isStream) {
    return failed(at, WriteFailure.of(cause), isStream);
  }

  static Verdict failed(Instant at, WriteFailure failure, boolean isStream) {
    String forForeignError =
        "This is not the sink's error. Find its stack trace in the driver log, and fix"
            + " the cause.";
    Optional<ErrorCode> code = leadingCode(failure.cause());
    String advice = failure.advice();
    if (advice == null) {
      advice =
          code.orElse(null) == ErrorCode.OUTCOME_UNKNOWN
              ? "Follow the message before you repeat the write." // each case has its own step
              : fixFor(code, forForeignError) + howToRepeat(failure, isStream);
    }
    if (isStream && failure.table() != null) {
      advice += " A restart repeats the stream's unfinished micro-batch, including all its writes.";
    }
    return Verdict.of(State.FAILED, at, failure.cause(), advice);
  }

  /** Says how to repeat the failed write or stream, and what that may duplicate. */
  private static String howToRepeat(WriteFailure failure, boolean isStream) {
    String repeat =
        isStream ? " Then restart from the same checkpoint." : " Then run the write again.";
    if (failure.table() == null) {
      return repeat
          + " Only an at-least-once write, as with atomic=off or commit_on=store, can then leave"
          + " rows duplicated, unless the table has deduplication keys.";
    }
    return failure.table() == TargetState.UNCHANGED
        ? repeat + " The failed write changed no rows, so a rerun creates no duplicates."
        : " The table may already contain the new rows, so check the table before you"
            + " repeat the write.";
  }

  /** Empty unless the error is the sink's own, whose text begins with its code. */
  private static Optional<ErrorCode> leadingCode(String cause) {
    return FailureCause.codeOf(String.valueOf(cause));
  }

  /** The fix for an error code, without its Markdown. */
  private static String fixFor(Optional<ErrorCode> code, String otherwise) {
    return code.map(ErrorCode::advice).map(Advice::withoutMarkdown).orElse(otherwise);
  }

  private static String withoutMarkdown(String text) {
    // "[words](losses.md#part)" becomes "words (questdb-sf manual losses)".
    String withoutLinks =
        text.replaceAll("\\[([^]]*)]\\(([\\w-]+)[^)]*\\)", "$1 (questdb-sf manual $2)");
    // "`losses.md`" becomes "questdb-sf manual losses".
    return withoutLinks.replaceAll("`([\\w-]+)\\.md`", "questdb-sf manual $1").replace("`", "");
  }

  /**
   * The verdict on tables whose write-ahead log QuestDB has stopped applying.
   *
   * @param tables empty if the names are not known
   */
  public static Verdict suspended(Instant since, Collection<String> tables) {
    String names =
        tables.stream()
            .limit(MAX_NAMED_TABLES)
            .map(name -> "'" + name + "'")
            .collect(Collectors.joining(", "));
    return Verdict.of(
        State.SUSPENDED,
        since,
        "QuestDB acknowledges the rows of %s, but does not show them."
            .formatted(tables.isEmpty() ? "a table" : "table " + names),
        "Fix the error that wal_tables() reports, and run ALTER TABLE %s RESUME WAL. The rows stay in the WAL until then."
            .formatted(tables.size() == 1 ? Sql.identifier(tables.iterator().next()) : "…"));
  }

  /**
   * The verdict on a write that drops most of its rows.
   *
   * @param rows begins the message, as in "80% of the latest rows"
   * @param drops tells the expired rows, which are too old for the TTL, from the otherwise bad rows
   */
  static Verdict dropping(
      Instant since, String rows, DropTotals drops, @Nullable String lastReason, WriteSpec write) {
    if (drops.expired() > drops.bad()) { // a replay would be rejected for the same reason
      String which = drops.bad() == 0 ? "because" : "mostly because";
      return Verdict.of(
          State.DROPPING,
          since,
          "%s were dropped, %s they are older than the table's TTL allows.".formatted(rows, which),
          "No action is needed if the job is catching up on expired data. Otherwise"
              + " correct the rows' timestamps, or raise the TTL. "
              + TableDescription.Ttl.COPY_VIEWS_FIRST
              + ".");
    }
    String server = ShownConnection.toWrite(write.settings().config());
    String deadLetterDir =
        write
            .options()
            .text(SfOption.DEAD_LETTER_DIR)
            .map(DeadLetterDir::shown)
            .map(ShellWord::of)
            .orElse("DIR");
    String reason = "";
    if (lastReason != null) {
      // The replacement adds a full stop if the reason lacks one.
      reason = " The last reason was: " + lastReason.replaceFirst("\\.?$", ".");
    }
    return Verdict.of(
        State.DROPPING,
        since,
        "%s were dropped, and are not in the table.%s".formatted(rows, reason),
        "Fix the source data or the table. Then replay the dead-letter records with questdb-sf dlq replay %s --to %s."
            .formatted(deadLetterDir, server));
  }

  static Verdict stranded(Instant since, List<WaitingSlot> slots) {
    WaitingSlot first = slots.get(0);
    return Verdict.of(
        State.STRANDED,
        since,
        "%s rows are stranded in slot %s%s, which this write does not send: %s."
            .formatted(
                slots.stream().mapToLong(WaitingSlot::rows).sum(),
                first.place(),
                andMore(slots.size() - 1),
                first.stranding().reason()),
        placeholder(first)
            + "The rows stay on disk until you drain the slot. On the slot's host, send them"
            + " with: "
            + first.stranding().command());
  }

  static Warning strandedWarning(WaitingSlot slot) {
    return new Warning(
        WarningCode.SLOT_STRANDED,
        "%s rows are stranded in slot %s, because %s. %sSend them with: %s"
            .formatted(
                slot.rows(),
                slot.place(),
                slot.stranding().reason(),
                placeholder(slot),
                slot.stranding().command()));
  }

  private static String placeholder(WaitingSlot slot) {
    return slot.stranding().command().startsWith("QDB_CLIENT_CONF=" + ShownConnection.UNKNOWN)
        ? ShownConnection.UNKNOWN
            + " stands for the connect string of the slot's server, with its TLS, proxy and"
            + " credentials. "
        : "";
  }

  /** The verdict on the orphaned ones among these slots; OK if there is none. */
  static Verdict orphaned(List<WaitingSlot> slots, SfOptions options) {
    Map<String, Long> bySlot = WaitingSlot.byPlace(slots, WaitingSlot::isOrphaned);
    if (bySlot.isEmpty()) {
      return Verdict.OK;
    }
    boolean isDrainingOff = options.is(SfOption.DRAIN_ORPHANS, "off");
    String whoSends =
        isDrainingOff
            ? "No executor drains the rows, because drain_orphans=off is set;"
            : "An executor with the same disk will drain the rows; if there is none,";
    return Verdict.of(
        State.ORPHANED,
        Collections.min(
            slots.stream().map(WaitingSlot::orphanedAt).filter(Objects::nonNull).toList()),
        "%s rows were unacknowledged when Spark removed their executor, in slot %s%s. %s run questdb-sf slots drain on that host"
            .formatted(
                WaitingSlot.rows(slots, WaitingSlot::isOrphaned),
                Escaping.message(bySlot.keySet().iterator().next()),
                andMore(bySlot.size() - 1),
                whoSends),
        isDrainingOff
            ? "Run questdb-sf slots drain on the slot's host."
            : "Start another executor on the slot's host, or run questdb-sf slots drain there.");
  }

  /** The log line, after the query's id, for a write that has reached no server at its start. */
  static String outageAtStart(Health health, WriteSpec write) {
    return ", driver: health is %s. %s"
        .formatted(
            health.text(), of(health, /* where= */ "", write, /* waitsSince= */ null).advice());
  }

  /** The log line, after the query's id, for a query that has ended with rows on disk. */
  static String endedWithRows(long rows, Map<String, Long> bySlot) {
    return " ended with %s rows in slots, unacknowledged at the last report: %s. Running executors keep draining the slots, unless a slot has failed. To send the remaining rows, run the job again with the same sf_dir and the same checkpoint or sender_id, or run questdb-sf slots drain."
        .formatted(rows, bySlot);
  }
}
