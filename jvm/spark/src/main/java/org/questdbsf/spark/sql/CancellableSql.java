package org.questdbsf.spark.sql;

import java.util.Map;
import javax.annotation.Nullable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * One call of {@link SfSql} from Python. After Ctrl-C, Python leaves the call, and the JVM would go
 * on waiting for the server and send the statement later. Thread-safe.
 */
public final class CancellableSql {
  @Nullable private Thread running;
  private boolean isCancelled;

  /** As {@link SfSql#execute(SparkSession, String, Map)}. */
  public Dataset<Row> execute(SparkSession spark, String sql, Map<String, String> options) {
    begin();
    try {
      return SfSql.execute(spark, sql, options);
    } finally {
      end();
    }
  }

  /** Interrupts the call. A statement that has been sent may still take effect. */
  public synchronized void cancel() {
    isCancelled = true;
    if (running != null) {
      running.interrupt();
    }
  }

  private synchronized void begin() {
    if (isCancelled) {
      throw new IllegalStateException("cancelled");
    }
    running = Thread.currentThread();
  }

  private synchronized void end() {
    running = null;
    if (isCancelled) {
      boolean unused = Thread.interrupted(); // the thread may serve another call
    }
  }
}
