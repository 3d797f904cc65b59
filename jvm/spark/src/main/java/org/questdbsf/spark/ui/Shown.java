package org.questdbsf.spark.ui;

import org.questdbsf.spark.driver.WriteView;
import org.questdbsf.spark.report.SfMetric;

/** A write with all that the tab shows of it. */
record Shown(WriteView write, HealthSummary condition, Timeline timeline) {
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
}
