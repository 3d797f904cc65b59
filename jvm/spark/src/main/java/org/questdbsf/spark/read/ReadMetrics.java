package org.questdbsf.spark.read;

import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomSumMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;

/** The metrics of a scan in the SQL tab. Spark creates each from its class name. */
public final class ReadMetrics {
  private static final String ROWS = "questdbRowsRead";
  private static final String BYTES = "questdbBytesRead";
  private static final String RESUMES = "questdbResumes";

  private ReadMetrics() {}

  /** The value for {@code Scan.supportedCustomMetrics}. */
  public static CustomMetric[] supported() {
    return new CustomMetric[] {new Rows(), new Bytes(), new Resumes()};
  }

  static CustomTaskMetric[] of(long rows, long bytes, long resumes) {
    return new CustomTaskMetric[] {
      new Value(ROWS, rows), new Value(BYTES, bytes), new Value(RESUMES, resumes)
    };
  }

  private record Value(String name, long value) implements CustomTaskMetric {}

  /** Rows handed to Spark. */
  public static final class Rows extends CustomSumMetric {
    @Override
    public String name() {
      return ROWS;
    }

    @Override
    public String description() {
      return "rows read from QuestDB";
    }
  }

  /** Bytes of the server's messages. */
  public static final class Bytes extends CustomSumMetric {
    @Override
    public String name() {
      return BYTES;
    }

    @Override
    public String description() {
      return "bytes read from QuestDB";
    }
  }

  /** Queries that were sent to repeat or continue an earlier one. */
  public static final class Resumes extends CustomSumMetric {
    @Override
    public String name() {
      return RESUMES;
    }

    @Override
    public String description() {
      return "queries resumed";
    }
  }
}
