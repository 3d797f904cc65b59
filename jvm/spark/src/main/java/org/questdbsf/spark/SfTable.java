package org.questdbsf.spark;

import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.spark.driver.BatchRun;
import org.questdbsf.spark.driver.DriverLedger;
import org.questdbsf.spark.driver.QueryRegistry;
import org.questdbsf.spark.driver.QueryRun;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.driver.SparkRules;
import org.questdbsf.spark.driver.StartCheck;
import org.questdbsf.spark.lane.LanePool;
import org.questdbsf.spark.lane.LanePools;
import org.questdbsf.spark.lane.TelemetryPublisher;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.SchemaCheck;

/**
 * One run of one query: Spark asks for a table once per run, and for a write once per micro-batch.
 * The constructor checks options and schema, so {@code start()} reports their errors. Checks that
 * need a server or the output mode run at the first write.
 */
public final class SfTable implements Table, SupportsWrite, ReportsSinkMetrics {
  private static final Set<TableCapability> CAPABILITIES =
      Set.of(
          TableCapability.BATCH_WRITE,
          TableCapability.STREAMING_WRITE,
          TableCapability.TRUNCATE,
          TableCapability.ACCEPT_ANY_SCHEMA);

  private final StructType schema;
  private final SfOptions options;
  private final QueryRun run;
  private final SparkSession session;
  private LaneSettings started;

  SfTable(StructType schema, Map<String, String> properties) {
    this.schema = schema;
    this.session = SparkSession.active();
    SparkRules.checkJar(session);
    this.options = SfOptions.of(properties);
    SchemaCheck.plan(options, schema, null);
    this.run = new QueryRun(options, this::refresh);
  }

  @Override
  public String name() {
    return QuestDbSfProvider.SHORT_NAME + " " + options.target();
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return schema;
  }

  @Override
  public Set<TableCapability> capabilities() {
    return CAPABILITIES;
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
    return new SfWriteBuilder(this, info, false);
  }

  /**
   * Runs the start checks on the first call. Later micro-batches reuse the result.
   *
   * @param overwrite whether the table will be emptied before the first task writes
   */
  synchronized LaneSettings start(LogicalWriteInfo info, boolean streaming, boolean overwrite) {
    if (started == null) {
      StartCheck check = new StartCheck(options, info.schema(), streaming, info.queryId());
      String table = options.text(SfOption.TABLE).orElse(null);
      try (var scope = LogContext.ofQuery(info.queryId(), table).open()) {
        LaneSettings checked = check.run();
        if (session.sparkContext().isLocal()) {
          LanePools.prepareDisk(options);
        }
        started = overwrite ? checked.forEmptied() : checked;
      } catch (InterruptedException e) {
        throw new UncheckedIOException(SinkException.interrupted(e, "interrupted during startup"));
      }
      run.usesLanes(started.identity());
      run.ledger().setQueryId(info.queryId());
      TelemetryPublisher.connect(QueryRegistry::receive); // in local mode, lanes of this JVM use it
      QueryRegistry.listenForRemovedExecutors(session.sparkContext());
      if (streaming) {
        QueryRegistry.begin(info.queryId(), run);
      }
      check.connectFailure().ifPresent(run.ledger()::unreachableAtStart);
      if (streaming) {
        QueryRegistry.listenForEnd(session, info.queryId(), run.ledger());
      }
    }
    return started;
  }

  /** Begins a batch write. Call it on the thread that will start the job. */
  BatchRun beginBatch(LaneSettings settings) {
    return BatchRun.begin(session.sparkContext(), settings.queryId(), run);
  }

  SfOptions options() {
    return options;
  }

  DriverLedger ledger() {
    return run.ledger();
  }

  /**
   * The metrics of this run, in {@code StreamingQueryProgress.sink.metrics}. In local mode they are
   * current; otherwise they come from the latest reports.
   */
  @Override
  public Map<String, String> metrics() {
    return run.metrics();
  }

  /** Reads the state of lanes in this JVM directly, without waiting for a task. */
  private synchronized void refresh() {
    LanePool pool = started == null ? null : LanePools.present(started);
    if (pool != null) {
      run.ledger().merge(pool.report());
    }
  }

  /** Shown as the sink's description in the query's progress. */
  @Override
  public String toString() {
    return run.toString();
  }
}
