package org.questdbsf.spark.driver;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.config.ClearCredentials;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.table.AdmissionDenied;
import org.questdbsf.table.RetentionFloor;
import org.questdbsf.table.TableCheck;
import org.questdbsf.table.TableFacts;
import org.questdbsf.table.TableSpec;
import org.questdbsf.table.TableSpec.OnMissingTable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs on the driver before the first row of a query run: checks the options and the schema, and
 * makes one bounded attempt to reach a server. Fails if a server refuses the query or the settings
 * fit no server. If no server answers, it logs one warning and the query continues.
 */
public final class StartCheck {
  private static final Logger LOG = LoggerFactory.getLogger(StartCheck.class);

  private final SfOptions options;
  private final StructType schema;
  private final boolean streaming;
  private final String queryId;

  private String connectFailure;
  private long ttlFloorMicros = RetentionFloor.NONE;

  public StartCheck(SfOptions options, StructType schema, boolean streaming, String queryId) {
    this.options = options;
    this.schema = schema;
    this.streaming = streaming;
    this.queryId = queryId;
  }

  /**
   * Runs the checks, tries to connect and plans the write.
   *
   * @param number see {@link QueryRegistry#nextRunNumber}
   * @throws SfException if a check fails; the message includes the remedy
   */
  public LaneSettings run(long number) throws InterruptedException {
    checkOptions();
    if (streaming) {
      SparkRules.check(options, SparkRules.running(queryId));
    }
    SparkConf conf = SparkEnv.get() == null ? new SparkConf() : SparkEnv.get().conf();
    SparkRules.checkDisks(options, conf);
    String senderId = options.text(SfOption.SENDER_ID).orElse("spark-" + queryId);
    int lanes = TaskSlots.lanes(options);
    SenderConfig config = SenderSettings.of(options, streaming, senderId, lanes);
    RowPlan plan = SchemaCheck.plan(options, schema, null);
    OnMissingTable onMissing = options.createsTable() ? OnMissingTable.CREATE : OnMissingTable.FAIL;
    if (plan.table() != null) {
      SenderSettings.table(options, plan, plan.table(), onMissing); // validate before any request
    }
    ClearCredentials.warn(config, EngineContext.shared().warnOnce());
    FirstConnect connect = new FirstConnect(config.connectSettings());
    Optional<Endpoint> reached = reach(connect);
    if (reached.isEmpty()) {
      LOG.warn(
          "No server was reached at the start: {}. The {} continues and {}.",
          connectFailure,
          streaming ? "stream" : "batch write",
          options.commitOn().onDisk()
              ? "its rows wait in " + options.get(SfOption.SF_DIR)
              : "waits for the server");
    } else if (plan.table() != null) {
      plan = checkTable(connect.bounded(1), reached.get(), plan, onMissing);
      if (options.is(SfOption.ON_MISSING_TABLE, "fail")) {
        onMissing = OnMissingTable.FAIL; // the table exists now; losing it is an error
      }
    }
    LOG.info(
        "{} {} to {} at {}. {}",
        streaming ? "Query" : "Batch write",
        queryId,
        options.target(),
        config.endpoints(),
        options.commitOn().describe());
    warnOfOtherJars();
    LOG.info("Columns: {}", plan.describe());
    if (!plan.skipped().isEmpty()) {
      LOG.warn("Columns that are not written to {}: {}.", options.target(), plan.skipped());
    }
    if (!options.isSet(SfOption.TIMESTAMP_UNIT) && !plan.numbersAsTimes().isEmpty()) {
      LOG.warn(
          "Long columns are written as times and read as microseconds, because timestamp_unit is"
              + " not set: {}.",
          plan.numbersAsTimes());
    }
    return new LaneSettings(
        options,
        config,
        plan,
        streaming,
        queryId,
        number,
        senderId,
        onMissing,
        ttlFloorMicros,
        false);
  }

  /**
   * Previews the result of {@link #run} without changing anything on a server.
   *
   * @throws SfException if the options, the schema or the live table are invalid
   */
  public PlanPreview preview() throws InterruptedException {
    checkOptions();
    String senderId = options.text(SfOption.SENDER_ID).orElse("preview");
    SenderConfig config = SenderSettings.of(options, streaming, senderId, TaskSlots.lanes(options));
    RowPlan plan = SchemaCheck.plan(options, schema, null);
    if (plan.table() == null) {
      return new PlanPreview(options, plan, PlanPreview.UNKNOWN, "rows name the tables", null);
    }
    FirstConnect connect = new FirstConnect(config.connectSettings());
    Optional<Endpoint> reached = reach(connect);
    if (reached.isEmpty()) {
      return new PlanPreview(options, plan, PlanPreview.UNKNOWN, connectFailure, null);
    }
    TableCheck check = new TableCheck(new SqlOverHttp(connect.bounded(1)));
    try {
      Optional<TableFacts> live = readTable(check, reached.get(), plan.table());
      if (live.isPresent()) {
        plan = SchemaCheck.plan(options, schema, live.get());
        check.require(SenderSettings.table(options, plan, plan.table(), OnMissingTable.FAIL));
        check.admit(reached.get());
        return new PlanPreview(options, plan, PlanPreview.EXISTS, reached.get().toString(), null);
      }
    } catch (AdmissionDenied e) {
      if (e.terminal()) {
        throw e.error();
      }
      return new PlanPreview(options, plan, PlanPreview.UNKNOWN, e.getMessage(), null);
    }
    String ddl =
        options.createsTable()
            ? SenderSettings.table(options, plan, plan.table(), OnMissingTable.CREATE).createDdl()
            : null;
    return new PlanPreview(options, plan, PlanPreview.MISSING, reached.get().toString(), ddl);
  }

  private void checkOptions() {
    if (streaming) {
      OptionRules.checkStream(options);
    } else {
      OptionRules.checkBatch(options);
    }
  }

  /** Warns about mixed versions: the class path order picks the jar, and may differ by host. */
  private static void warnOfOtherJars() {
    List<BuildInfo> jars = BuildInfo.seenBy(Thread.currentThread().getContextClassLoader());
    if (jars.stream().map(BuildInfo::version).distinct().count() > 1) {
      LOG.warn(
          "Several versions of this sink are on the driver's class path: {}. The driver uses the"
              + " first; tasks fail on executors that load another. Keep only one.",
          jars);
    }
  }

  /** Returns the first host that accepts a connection; empty if none answered. */
  private Optional<Endpoint> reach(FirstConnect connect) throws InterruptedException {
    Optional<Endpoint> reached = connect.reach();
    if (reached.isEmpty()) {
      connect.throwIfPermanent(options.is(SfOption.INITIAL_CONNECT, "wait"));
      connectFailure = connect.failures();
    }
    return reached;
  }

  /** Why no server was reached, after {@link #run}; empty if one was. */
  public Optional<String> connectFailure() {
    return Optional.ofNullable(connectFailure);
  }

  private RowPlan checkTable(
      ConnectSettings settings, Endpoint endpoint, RowPlan plan, OnMissingTable onMissing)
      throws InterruptedException {
    TableCheck check = new TableCheck(new SqlOverHttp(settings));
    RowPlan fitted = plan;
    try {
      Optional<TableFacts> live = readTable(check, endpoint, plan.table());
      if (live.isPresent()) {
        fitted = SchemaCheck.plan(options, schema, live.get());
      }
      check.require(SenderSettings.table(options, fitted, fitted.table(), onMissing));
      check.admit(endpoint);
      long nowMicros = TimeUnit.MILLISECONDS.toMicros(EngineContext.shared().clock().epochMillis());
      ttlFloorMicros = check.retentionFloor(fitted.table()).micros(nowMicros);
    } catch (AdmissionDenied e) {
      if (e.terminal()) {
        throw e.error();
      }
      LOG.warn("{} The check is repeated before rows are sent.", e.getMessage());
    }
    return fitted;
  }

  /** Reads the live table without checking requirements; empty if it does not exist. */
  private static Optional<TableFacts> readTable(TableCheck check, Endpoint endpoint, String table)
      throws AdmissionDenied, InterruptedException {
    TableSpec anyColumns = TableSpec.builder(table).onMissing(OnMissingTable.FAIL).build();
    check.require(anyColumns);
    try {
      check.admit(endpoint);
    } catch (AdmissionDenied e) {
      if (e.error().code() == ErrorCode.TABLE_MISSING) {
        return Optional.empty();
      }
      throw e;
    }
    return check.facts(table);
  }
}
