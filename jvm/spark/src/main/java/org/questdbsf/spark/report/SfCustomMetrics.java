package org.questdbsf.spark.report;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;

/**
 * The metrics of the SQL tab, with labels and units. Spark instantiates them by class name in the
 * process that shows them, so each needs a public class and constructor.
 */
public final class SfCustomMetrics {
  private static final int PLACES = 32;

  private static final List<CustomMetric> ALL =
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
          new RowsDropped());

  /** Internal metric names; users see only the labels. */
  private static final Map<SfMetric, String> NAMES = names();

  private SfCustomMetrics() {}

  private static Map<SfMetric, String> names() {
    Map<SfMetric, String> names = new EnumMap<>(SfMetric.class);
    for (SfMetric metric : SfMetric.values()) {
      if (metric.label().isPresent()) {
        names.put(metric, nameAt(names.size(), metric.key()));
      }
    }
    return Map.copyOf(names);
  }

  /** All metrics, in the order in which the SQL tab should show them. */
  public static CustomMetric[] all() {
    return ALL.toArray(new CustomMetric[0]);
  }

  /** A value that a task reports. */
  public static CustomTaskMetric value(SfMetric metric, long value) {
    return new Value(NAMES.get(metric), value);
  }

  /**
   * Appends a number that hashes the name to the given position in the root of a Scala hash map.
   * Spark shows a node's metrics in the iteration order of such a map, keyed by name.
   */
  private static String nameAt(int place, String key) {
    int number = 0;
    while (place(key + number) != place) {
      number++;
    }
    return key + number;
  }

  /** The root index in {@code scala.collection.immutable.HashMap} of Scala 2.12 and 2.13. */
  private static int place(String name) {
    int hash = name.hashCode();
    hash += ~(hash << 9);
    hash ^= hash >>> 14;
    hash += hash << 4;
    return (hash ^ (hash >>> 10)) & (PLACES - 1);
  }

  private record Value(String name, long value) implements CustomTaskMetric {}

  private abstract static class TabMetric implements CustomMetric {
    private final SfMetric metric;

    TabMetric(SfMetric metric) {
      this.metric = metric;
    }

    @Override
    public String name() {
      return NAMES.get(metric);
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
      super(SfMetric.ROWS_WRITTEN);
    }
  }

  /** {@link SfMetric#BYTES_WRITTEN}. */
  public static final class BytesWritten extends TabMetric {
    public BytesWritten() {
      super(SfMetric.BYTES_WRITTEN);
    }
  }

  /** {@link SfMetric#FRAMES_WRITTEN}. */
  public static final class FramesWritten extends TabMetric {
    public FramesWritten() {
      super(SfMetric.FRAMES_WRITTEN);
    }
  }

  /** {@link SfMetric#FRAMES_SENT}. */
  public static final class FramesSent extends TabMetric {
    public FramesSent() {
      super(SfMetric.FRAMES_SENT);
    }
  }

  /** {@link SfMetric#FRAMES_ACKED}. */
  public static final class FramesAcked extends TabMetric {
    public FramesAcked() {
      super(SfMetric.FRAMES_ACKED);
    }
  }

  /** {@link SfMetric#ACK_WAIT_MILLIS}. */
  public static final class AckWaitMillis extends TabMetric {
    public AckWaitMillis() {
      super(SfMetric.ACK_WAIT_MILLIS);
    }
  }

  /** {@link SfMetric#FRAMES_REPLAYED}. */
  public static final class FramesReplayed extends TabMetric {
    public FramesReplayed() {
      super(SfMetric.FRAMES_REPLAYED);
    }
  }

  /** {@link SfMetric#ACKS_REJECTED}. */
  public static final class AcksRejected extends TabMetric {
    public AcksRejected() {
      super(SfMetric.ACKS_REJECTED);
    }
  }

  /** {@link SfMetric#RECONNECT_ATTEMPTS}. */
  public static final class ReconnectAttempts extends TabMetric {
    public ReconnectAttempts() {
      super(SfMetric.RECONNECT_ATTEMPTS);
    }
  }

  /** {@link SfMetric#RECONNECTS_SUCCEEDED}. */
  public static final class ReconnectsSucceeded extends TabMetric {
    public ReconnectsSucceeded() {
      super(SfMetric.RECONNECTS_SUCCEEDED);
    }
  }

  /** {@link SfMetric#SERVER_ERRORS}. */
  public static final class ServerErrors extends TabMetric {
    public ServerErrors() {
      super(SfMetric.SERVER_ERRORS);
    }
  }

  /** {@link SfMetric#BACKPRESSURE_STALLS}. */
  public static final class BackpressureStalls extends TabMetric {
    public BackpressureStalls() {
      super(SfMetric.BACKPRESSURE_STALLS);
    }
  }

  /** {@link SfMetric#ROWS_DROPPED}. */
  public static final class RowsDropped extends TabMetric {
    public RowsDropped() {
      super(SfMetric.ROWS_DROPPED);
    }
  }
}
