package org.questdbsf.spark.report;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;

/**
 * The metrics of the SQL tab, with labels and units. Spark instantiates them by class name in the
 * process that shows them, so each needs a public class and constructor.
 *
 * <p>Tasks report only their rows and bytes, which so grow while a batch runs. Lanes also count
 * between tasks, and the driver counts too. So all the rest comes from the driver's state when a
 * batch ends, and the batches add up to its counters.
 */
public final class SfCustomMetrics {
  private static final List<TabMetric> ALL =
      List.of(
          new RowsWritten(),
          new BytesWritten(),
          new FramesWritten(),
          new FramesSent(),
          new FramesAcked(),
          new AckWaitMillis(),
          new FramesReplayed(),
          new AcksRejected(),
          new ReconnectAttempts(),
          new ReconnectsSucceeded(),
          new ServerErrors(),
          new BackpressureStalls(),
          new RowsDropped(),
          new RowsReplayed(),
          new DriverWaitMillis(),
          new UndeliveredRows());

  private static final Set<SfMetric> OF_TASKS =
      Set.of(SfMetric.ROWS_WRITTEN, SfMetric.BYTES_WRITTEN);

  private SfCustomMetrics() {}

  /** All metrics, in the order in which the SQL tab should show them. */
  public static CustomMetric[] all() {
    return ALL.toArray(new CustomMetric[0]);
  }

  /** The values that a task reports. */
  public static CustomTaskMetric[] ofTask(MetricValues values) {
    return ALL.stream()
        .filter(shown -> OF_TASKS.contains(shown.metric))
        .map(shown -> new Value(shown.name, values.get(shown.metric)))
        .toArray(CustomTaskMetric[]::new);
  }

  /** The values of a task, or else those of the driver, by the class name of their metric. */
  public static Map<String, Long> byClass(MetricValues values, boolean ofTask) {
    return ALL.stream()
        .filter(shown -> OF_TASKS.contains(shown.metric) == ofTask)
        .collect(
            Collectors.toMap(
                shown -> shown.getClass().getName(), shown -> values.get(shown.metric)));
  }

  private record Value(String name, long value) implements CustomTaskMetric {}

  abstract static class TabMetric implements CustomMetric {
    private final SfMetric metric;
    private final String name;

    /** Users see only the label. Spark orders the tab by hashes of the names, hence the numbers. */
    TabMetric(SfMetric metric, String name) {
      this.metric = metric;
      this.name = name;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public String description() {
      return metric.label().orElseThrow();
    }

    /** Sums and formats the tasks' values. */
    @Override
    public String aggregateTaskMetrics(long[] values) {
      long sum = Arrays.stream(values).sum();
      return switch (metric.unit()) {
        case "bytes" -> Amounts.bytes(sum);
        case "milliseconds" -> Amounts.seconds(sum);
        default -> Amounts.count(sum);
      };
    }
  }

  /** {@link SfMetric#ROWS_WRITTEN}. */
  public static final class RowsWritten extends TabMetric {
    public RowsWritten() {
      super(SfMetric.ROWS_WRITTEN, "rows_written41");
    }
  }

  /** {@link SfMetric#BYTES_WRITTEN}. */
  public static final class BytesWritten extends TabMetric {
    public BytesWritten() {
      super(SfMetric.BYTES_WRITTEN, "bytes_written3");
    }
  }

  /** {@link SfMetric#FRAMES_WRITTEN}. */
  public static final class FramesWritten extends TabMetric {
    public FramesWritten() {
      super(SfMetric.FRAMES_WRITTEN, "frames_written13");
    }
  }

  /** {@link SfMetric#FRAMES_SENT}. */
  public static final class FramesSent extends TabMetric {
    public FramesSent() {
      super(SfMetric.FRAMES_SENT, "frames_sent33");
    }
  }

  /** {@link SfMetric#FRAMES_ACKED}. */
  public static final class FramesAcked extends TabMetric {
    public FramesAcked() {
      super(SfMetric.FRAMES_ACKED, "frames_acked17");
    }
  }

  /** {@link SfMetric#ACK_WAIT_MILLIS}. */
  public static final class AckWaitMillis extends TabMetric {
    public AckWaitMillis() {
      super(SfMetric.ACK_WAIT_MILLIS, "ack_wait_millis3");
    }
  }

  /** {@link SfMetric#FRAMES_REPLAYED}. */
  public static final class FramesReplayed extends TabMetric {
    public FramesReplayed() {
      super(SfMetric.FRAMES_REPLAYED, "frames_replayed31");
    }
  }

  /** {@link SfMetric#ACKS_REJECTED}. */
  public static final class AcksRejected extends TabMetric {
    public AcksRejected() {
      super(SfMetric.ACKS_REJECTED, "acks_rejected38");
    }
  }

  /** {@link SfMetric#RECONNECT_ATTEMPTS}. */
  public static final class ReconnectAttempts extends TabMetric {
    public ReconnectAttempts() {
      super(SfMetric.RECONNECT_ATTEMPTS, "reconnect_attempts25");
    }
  }

  /** {@link SfMetric#RECONNECTS_SUCCEEDED}. */
  public static final class ReconnectsSucceeded extends TabMetric {
    public ReconnectsSucceeded() {
      super(SfMetric.RECONNECTS_SUCCEEDED, "reconnects_succeeded11");
    }
  }

  /** {@link SfMetric#SERVER_ERRORS}. */
  public static final class ServerErrors extends TabMetric {
    public ServerErrors() {
      super(SfMetric.SERVER_ERRORS, "server_errors72");
    }
  }

  /** {@link SfMetric#BACKPRESSURE_STALLS}. */
  public static final class BackpressureStalls extends TabMetric {
    public BackpressureStalls() {
      super(SfMetric.BACKPRESSURE_STALLS, "backpressure_stalls34");
    }
  }

  /** {@link SfMetric#ROWS_DROPPED}. */
  public static final class RowsDropped extends TabMetric {
    public RowsDropped() {
      super(SfMetric.ROWS_DROPPED, "rows_dropped79");
    }
  }

  /** {@link SfMetric#ROWS_REPLAYED}. */
  public static final class RowsReplayed extends TabMetric {
    public RowsReplayed() {
      super(SfMetric.ROWS_REPLAYED, "rows_replayed65");
    }
  }

  /** {@link SfMetric#DRIVER_WAIT_MILLIS}. */
  public static final class DriverWaitMillis extends TabMetric {
    public DriverWaitMillis() {
      super(SfMetric.DRIVER_WAIT_MILLIS, "driver_wait_millis5");
    }
  }

  /** {@link SfMetric#UNDELIVERED_ROWS}. */
  public static final class UndeliveredRows extends TabMetric {
    public UndeliveredRows() {
      super(SfMetric.UNDELIVERED_ROWS, "undelivered_rows2");
    }
  }
}
