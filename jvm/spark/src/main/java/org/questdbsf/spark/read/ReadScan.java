package org.questdbsf.spark.read;

import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.Statistics;
import org.apache.spark.sql.connector.read.SupportsReportStatistics;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.metadata.ServerLimits;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.read.CursorSettings;
import org.questdbsf.read.ReadPlan;
import org.questdbsf.read.Select;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;

/**
 * One read with all that was pushed into it. It is planned once, on one server. Its tasks use only
 * that server, because another may not have the rows that were waited for.
 */
final class ReadScan implements Batch, SupportsReportStatistics {
  /** One task reads a limit of up to this many rows. */
  private static final long SMALL_LIMIT = 1_000_000;

  /**
   * The outcome of planning.
   *
   * @param identity of the table that the ranges were planned on; null for a single range
   * @param execution the id of the SQL execution that waited for the WAL; null outside of one
   */
  private record Planned(Endpoint host, ReadPlan plan, String identity, String execution) {}

  private final ReadTable table;
  private final ReadOptions options;
  private final Select select;
  private final Projection projection;
  private final Set<ReadColumn> used;
  private final Translation filter;
  private final boolean aggregated;
  private final SparkContext spark = SparkSession.active().sparkContext();
  private Planned planned;
  private Statistics estimate;

  /**
   * Touches no server yet.
   *
   * @param select all rows of the read, without bounds
   * @param used the table's columns that it depends on
   */
  ReadScan(
      ReadTable table,
      ReadOptions options,
      Select select,
      Projection projection,
      Set<ReadColumn> used,
      Translation filter,
      boolean aggregated) {
    this.table = table;
    this.options = options;
    this.select = select;
    this.projection = projection;
    this.used = used;
    this.filter = filter;
    this.aggregated = aggregated;
  }

  @Override
  public StructType readSchema() {
    return ReadTable.schemaOf(projection.output());
  }

  /** Shown by {@code explain()}. Each task adds its range. */
  @Override
  public String description() {
    return select.sql();
  }

  @Override
  public Batch toBatch() {
    return this;
  }

  @Override
  public ColumnarSupportMode columnarSupportMode() {
    return ColumnarSupportMode.SUPPORTED;
  }

  @Override
  public CustomMetric[] supportedCustomMetrics() {
    return ReadMetrics.supported();
  }

  @Override
  public InputPartition[] planInputPartitions() {
    return planned().plan().selects(select).stream()
        .map(ReadPartition::new)
        .toArray(InputPartition[]::new);
  }

  @Override
  public PartitionReaderFactory createReaderFactory() {
    Planned made = planned();
    CursorSettings settings =
        new CursorSettings(
            pinned(),
            made.identity(),
            made.plan().rowBytes(),
            options.maxBatchRows(),
            options.compressionLevel());
    boolean waits = options.on(ReadOption.WAIT_FOR_WAL);
    return new ReaderFactory(table.source(), settings, projection, waits, made.execution());
  }

  private SenderConfig pinned() {
    return options.connection().with(ConnectKey.ADDR, planned().host().toString());
  }

  /** An upper bound: it allows for the time range and the limit, but for no other filter. */
  @Override
  public synchronized Statistics estimateStatistics() {
    if (estimate == null) {
      estimate = table.raised(this::estimate);
    }
    return estimate;
  }

  private Statistics estimate() {
    OptionalLong stored = table.shape().isOnDisk() ? planned().plan().rows() : OptionalLong.empty();
    OptionalLong rows = aggregated ? OptionalLong.of(1) : stored;
    if (select.limit() >= 0) {
      rows = OptionalLong.of(Math.min(select.limit(), rows.orElse(Long.MAX_VALUE)));
    }
    ServerTables server = new ServerTables(pinned().connectSettings());
    return SizeEstimate.of(projection.output(), rows, timeRange(), stored, server);
  }

  private synchronized Planned planned() {
    if (planned == null) {
      planned = table.raised(() -> ReadTable.serverOf(options).run(this::plan));
    }
    return planned;
  }

  private Planned plan(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    String execution = spark.getLocalProperty(ReaderFactory.EXECUTION_ID);
    if (options.on(ReadOption.WAIT_FOR_WAL)) {
      table.source().awaitApplied(sql, host);
    }
    TableDescription now = table.source().describe(sql, host);
    table.checkUnchanged(sql, host, now, used);
    if (now.name() == null) {
      table.source().checkPlan(sql, host);
    }
    if (aggregated || now.name() == null) {
      return new Planned(host, ReadPlan.UNCUT, null, execution);
    }
    if (filter.keepsNone()) {
      return new Planned(host, new ReadPlan(List.of(), OptionalLong.of(0), 0), null, execution);
    }
    boolean few = select.limit() >= 0 && select.limit() <= SMALL_LIMIT;
    int cores = spark.defaultParallelism();
    long most = few ? 1 : mostTasks(sql, host, cores);
    LongUnaryOperator tasks = rows -> few ? 1 : options.tasks(rows, cores, most);
    ReadPlan plan = ReadPlan.of(statement -> sql.query(host, statement), timeRange(), tasks);
    return new Planned(host, plan, plan.cuts().isEmpty() ? null : now.identity(), execution);
  }

  /**
   * Limits the tasks where more could run at once than there are connections for. A task needs
   * three at worst: its own, one for SQL on its executor, and one if it also writes.
   */
  private long mostTasks(SqlOverHttp sql, Endpoint host, int cores) throws InterruptedException {
    int budget = options.maxConnections();
    if (budget == 0) {
      budget = ServerLimits.maxConnections(sql, host).orElse(ConnectionBudget.DEFAULT);
    }
    int atOnce = Math.max(1, (budget - 1) / 3);
    boolean mayGrow = spark.conf().getBoolean("spark.dynamicAllocation.enabled", false);
    return cores > atOnce || mayGrow ? atOnce : Long.MAX_VALUE;
  }

  /** All rows in the filter's range of time. */
  private Select timeRange() {
    Long lower = aggregated ? null : filter.lower();
    Long upper = aggregated ? null : filter.upper();
    return new Select(
        select.table(),
        List.of(),
        select.from(),
        null,
        select.designated(),
        lower,
        upper,
        false,
        -1);
  }

  /**
   * Spark runs equal scans of one statement only once, so that all their uses see the same rows.
   */
  @Override
  public boolean equals(Object other) {
    return other instanceof ReadScan that
        && select.equals(that.select)
        && projection.equals(that.projection)
        && options.equals(that.options);
  }

  @Override
  public int hashCode() {
    return select.hashCode();
  }
}
