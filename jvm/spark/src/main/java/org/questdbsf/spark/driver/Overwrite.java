package org.questdbsf.spark.driver;

import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.table.TableTruncation;

/** The first half of {@code mode("overwrite")}: the table is emptied before a task writes. */
public final class Overwrite {
  private Overwrite() {}

  /**
   * Empties the table of a batch write. Blocking.
   *
   * @throws SfException if the server refuses; the table is then unchanged
   */
  public static void empty(LaneSettings settings) {
    SenderConfig config = settings.config();
    try {
      TableTruncation.run(
          new SqlOverHttp(config.connectSettings()), config.endpoints(), settings.plan().table());
    } catch (InterruptedException e) {
      throw interrupted(e, "stopped while the table was emptied");
    }
  }

  /** Restores the interrupt flag and returns an exception that Spark treats as a stop. */
  public static UncheckedIOException interrupted(InterruptedException e, String when) {
    Thread.currentThread().interrupt();
    InterruptedIOException wrapped = new InterruptedIOException(when);
    wrapped.initCause(e);
    return new UncheckedIOException(wrapped);
  }
}
