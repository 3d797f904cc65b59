package org.questdbsf.spark.monitor.ui;

import java.time.Instant;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

/** A write with all that the tab shows of it. Whether it is well is the driver's verdict. */
record Shown(QuerySnapshot write, Timeline timeline) {
  /** What the user knows the write by. */
  String title() {
    return write.name() != null
        ? write.name()
        : (write.isStream() ? "Stream to " : "Batch write to ") + write.target();
  }

  /** A write that has used its table's lanes before another shows no backlog of that one. */
  long get(SfMetric metric) {
    return metric.kind() == SfMetric.Kind.GAUGE && write.superseded() ? 0 : write.get(metric);
  }

  private Verdict verdict() {
    return write.verdict();
  }

  private boolean isOver() {
    return !write.isActive() && !write.isIll();
  }

  /** The first word of its health, or {@code ended}. */
  String state() {
    return isOver() ? "ended" : verdict().state().word();
  }

  String headline() {
    if (verdict().state() != Verdict.State.OK) {
      return verdict().state().headline();
    }
    return !write.running()
        ? "the remaining rows are being drained from disk"
        : get(SfMetric.FRAMES_ACKED) + get(SfMetric.DRAINERS_SUCCEEDED) > 0
            ? Verdict.State.OK.headline()
            : "no rows yet";
  }

  /** The class of its colour. */
  String css() {
    if (isOver()) {
      return "sf-quiet";
    }
    return switch (verdict().state()) {
      case OK -> "sf-good";
      case UNKNOWN -> "sf-quiet";
      case STRANDED, SUSPENDED, BACKPRESSURE, UNANSWERED -> "sf-warning";
      default -> "sf-bad";
    };
  }

  /** Null if it is not known. */
  Instant since() {
    return !isOver() ? verdict().since() : write.end() == null ? null : write.end().at();
  }

  /** What a write of unknown health waits for; null for any other. */
  String until() {
    return verdict().state() == Verdict.State.UNKNOWN
        ? "The health remains " + verdict().health()
        : null;
  }

  /** Null if nothing is wrong, as is the advice. */
  String cause() {
    return isOver() ? null : verdict().cause();
  }

  String advice() {
    return isOver() ? null : verdict().advice();
  }

  /** Whether both cannot reach the same servers. */
  boolean sharesOutageWith(Shown other) {
    return state().equals(Verdict.State.RECONNECTING.word())
        && state().equals(other.state())
        && write.servers().equals(other.write.servers());
  }
}
