package org.questdbsf.spark.report;

import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import org.questdbsf.error.Escaping;
import org.questdbsf.status.SenderState;

/**
 * Whether the rows of a write arrive, and what to do if they do not. The counters, the tab, the
 * progress, the events and the gauge all show this one result, and have no rules of their own. A
 * verdict is a health state with its cause and advice.
 *
 * @param since null if nothing is wrong, as are the cause and the advice
 * @param health the text of {@code health}: the state's word, and then since when and why
 */
public record Verdict(State state, Instant since, String health, String cause, String advice) {
  public static final Verdict OK = new Verdict(State.OK, null, "ok", null, null);

  /** Of a stream that has had no rows, and so has not tried to connect. */
  public static final Verdict NO_ROWS_YET =
      unknown("until the first rows: no server has been asked yet");

  /** From the best to the worst. Alerts compare the codes, so these never change. */
  public enum State {
    OK(0, "rows are being delivered"),
    UNKNOWN(1, "the health is not known yet"),
    STRANDED(2, "rows on disk are not being sent"),
    DROPPING(3, "most rows are being dropped"),
    SUSPENDED(4, "QuestDB has suspended a table"),
    ORPHANED(5, "rows are waiting on a disk that has no executor"),
    BACKPRESSURE(6, "tasks are blocked because the buffer is full"),
    UNANSWERED(7, "rows are waiting for QuestDB"),
    REJECTING(8, "QuestDB is rejecting rows"),
    RECONNECTING(9, "QuestDB is unreachable"),
    LOST(10, "committed rows were lost"),
    /** An error has stopped the sending of a slot. Users know it as {@code failed}. */
    HALTED(11, "an error has stopped the delivery of rows on disk"),
    FAILED(11, "the write failed");

    private final int code;
    private final String headline;

    State(int code, String headline) {
      this.code = code;
      this.headline = headline;
    }

    /** The state of a write whose worst lane is in this state. */
    public static State of(SenderState.Kind lane) {
      return lane == SenderState.Kind.FAILED ? HALTED : valueOf(lane.name());
    }

    /** The value of the gauge {@code health_code}. */
    public int code() {
      return code;
    }

    /** The first word of {@code health}. */
    public String word() {
      return this == HALTED ? FAILED.word() : name().toLowerCase(Locale.ROOT);
    }

    public String headline() {
      return headline;
    }

    /** Whether it is about a connection, and so ends when no more rows are to be sent. */
    public boolean isOfConnection() {
      return compareTo(BACKPRESSURE) >= 0 && compareTo(RECONNECTING) <= 0;
    }
  }

  /** A verdict that needs attention. */
  public static Verdict of(State state, Instant since, String cause, String advice) {
    String shown = Escaping.message(cause);
    return new Verdict(
        state, since, state.word() + " since " + since + ": " + shown, shown, advice);
  }

  /**
   * The verdict on a lane, a slot or a connection of the driver that is not well.
   *
   * @param where follows the cause, as in {@code " (executor 2)"}
   */
  public static Verdict of(Health health, String where, String advice) {
    String cause = health.cause() == null ? "" : Escaping.message(health.cause());
    return new Verdict(
        State.of(health.kind()),
        health.since(),
        health.text() + where,
        (cause + where).strip(),
        advice);
  }

  /** Takes what follows the word in {@code health}. */
  public static Verdict unknown(String until) {
    return new Verdict(State.UNKNOWN, null, State.UNKNOWN.word() + " " + until, null, null);
  }

  /** Its entries in the metrics of a progress report. */
  public Map<String, String> asMetrics() {
    return Map.of(
        "health",
        health,
        "advice",
        advice == null ? "" : advice,
        SfMetric.HEALTH_CODE.key(),
        Integer.toString(state.code()));
  }

  public Verdict withAdvice(String other) {
    return new Verdict(state, since, health, cause, other);
  }

  public boolean needsAttention() {
    return state.compareTo(State.UNKNOWN) > 0;
  }

  /** Returns the worse of the two, and this one if they are equally bad. */
  public Verdict or(Verdict other) {
    return other.state.compareTo(state) > 0 ? other : this;
  }
}
