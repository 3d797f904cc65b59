package org.questdbsf.spark.command;

import java.util.Set;
import java.util.function.Consumer;
import org.apache.spark.sql.Dataset;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.ReadWarning;
import org.questdbsf.spark.write.start.DryRun;
import org.questdbsf.statement.StatementRun;
import org.questdbsf.statement.ViewSetup;

/**
 * One call of {@code SfTables.prepare}. A {@link DryRun} of the write creates the table. Each step
 * is idempotent, so an outage only makes all of them begin again. Blocking.
 */
public final class TablePreparation {
  private static final long LOG_MILLIS = 30_000;

  /** How a statement fails in an outage, or while another job creates the same view. */
  private static final Set<ErrorCode> MAY_PASS =
      Set.of(ErrorCode.CONNECT_FAILED, ErrorCode.OUTCOME_UNKNOWN, ErrorCode.QUERY_FAILED);

  /** A failure is final if it recurs this often, although the server passes the checks. */
  private static final int ATTEMPTS = 4;

  private final EngineContext context = EngineContext.shared();
  private final Consumer<Warning> warnings;
  private final Dataset<?> frame;
  private final SfOptions options;
  private final ViewSetup views;
  private int failures;
  private long nextLog;

  public TablePreparation(Dataset<?> frame, SfOptions options, ViewSetup views) {
    this.frame = frame;
    this.options = options;
    this.views = views;
    this.warnings = ReadWarning.ofStatement(options.ignoredWarnings());
  }

  /** Creates the table and the views that are missing. */
  public void run() throws InterruptedException {
    if (options.isSet(SfOption.TABLE_COLUMN)) {
      throw OptionRules.conflict(
          "prepare sets up one table, but table_column is set. Call prepare once for each table,"
              + " with the option table and without the column that names it.");
    }
    try (var scope = options.ignoredWarnings().open()) {
      prepare();
    }
  }

  private void prepare() throws InterruptedException {
    Wait wait = Wait.doubling(context.clock(), 100, 1000);
    while (true) {
      var check = new DryRun(options, frame.schema(), frame.isStreaming(), "prepare");
      DryRun.Setup setup = check.createTable(frame);
      wait.atMost(setup.outageMillis());
      if (setup.outage() != null) {
        reportOutage(setup, wait);
      } else if (tryComplete(setup, wait)) {
        return;
      }
      wait.pause();
    }
  }

  private boolean tryComplete(DryRun.Setup setup, Wait wait) throws InterruptedException {
    SenderConfig config = ReadOptions.connectionOf(options);
    try {
      setup.newColumns().forEach(alter -> StatementRun.run(alter, config, context, true, warnings));
      views.run(config, context, warnings);
      return true;
    } catch (SfException e) {
      failures++;
      if (!MAY_PASS.contains(e.code()) || failures == ATTEMPTS || wait.isOver()) {
        throw e;
      }
      return false;
    }
  }

  private void reportOutage(DryRun.Setup setup, Wait wait) {
    String cause = setup.outage().replaceFirst("\\.$", "");
    if (frame.sparkSession().sparkContext().isStopped()) {
      throw OptionRules.unsupported("prepare: the Spark session was stopped during the wait.");
    }
    if (wait.isOver()) {
      throw new SfException(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          ("%s was not prepared, because no server was available for %s ms"
                  + " (reconnect_max_duration_millis): %s. Check addr, and that the server is"
                  + " running.")
              .formatted(options.target(), setup.outageMillis(), cause));
    }
    if (wait.millis() >= nextLog) {
      nextLog = wait.millis() + LOG_MILLIS;
      warnings.accept(
          new Warning(
              WarningCode.SERVER_UNAVAILABLE,
              "Waiting for QuestDB to prepare %s, %s s so far: %s."
                  .formatted(options.target(), wait.millis() / 1000, cause)));
    }
  }
}
