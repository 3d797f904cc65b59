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
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.read.ReadPlan;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.Select;
import org.questdbsf.read.ServerChoice;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;

/**
 * One read with all that was pushed into it. It is planned once, on one server. Its tasks use only
 * that server, because another may not have the rows that were waited for.
 */
final class ReadScan implements Batch, SupportsReportStatistics {
  /** One task reads a limit of up to this many rows. */
  private static final long SMALL_LIMIT = 1_000_000;

  /** What Spark's own estimates add to each row. */
  private static final int ROW_OVERHEAD_BYTES = 8;

  /**
   * The outcome of planning.
   *
   * @param execution the id of the SQL execution that waited for the WAL; null outside of one
   */
  private record Planned(Endpoint host, ReadPlan plan, String execution) {}

  private record Estimate(OptionalLong sizeInBytes, OptionalLong numRows) implements Statistics {}

  private final ReadTable table;
  private final ReadOptions options;
  private final Select select;
  private final List<ReadColumn> output;
  private final Set<String> used;
  private final Translation filter;
  private final boolean aggregated;
  private final SparkContext spark = SparkSession.active().sparkContext();
  private Planned planned;

  /**
   * Touches no server yet.
   *
   * @param select all rows of the read, without bounds
   * @param used the names of the table's columns that it depends on
   */
  ReadScan(
      ReadTable table,
      ReadOptions options,
      Select select,
      List<ReadColumn> output,
      Set<String> used,
      Translation filter,
      boolean aggregated) {
    this.table = table;
    this.options = options;
    this.select = select;
    this.output = output;
    this.used = used;
    this.filter = filter;
    this.aggregated = aggregated;
  }

  @Override
  public StructType readSchema() {
    return ReadTable.schemaOf(output);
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
    SenderConfig pinned = options.connection().with(ConnectKey.ADDR, planned().host().toString());
    ReaderFactory readers = table.raised(() -> new ReaderFactory(pinned, output));
    return options.on(ReadOption.WAIT_FOR_WAL)
        ? new WaitingReaderFactory(readers, table.source(), planned().execution())
        : readers;
  }

  /** An upper bound: it allows for the time range and the limit, but for no other filter. */
  @Override
  public Statistics estimateStatistics() {
    OptionalLong rows = aggregated ? OptionalLong.of(1) : planned().plan().rows();
    if (select.limit() >= 0) {
      rows = OptionalLong.of(Math.min(select.limit(), rows.orElse(Long.MAX_VALUE)));
    }
    long width = ROW_OVERHEAD_BYTES + (long) readSchema().defaultSize();
    return new Estimate(rows.stream().map(count -> count * width).findAny(), rows);
  }

  private synchronized Planned planned() {
    if (planned == null) {
      ServerTables servers = ServerChoice.of(options.connection().connectSettings());
      planned = table.raised(() -> servers.run(this::plan));
    }
    return planned;
  }

  private Planned plan(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    String execution = spark.getLocalProperty(WaitingReaderFactory.EXECUTION_ID);
    if (options.on(ReadOption.WAIT_FOR_WAL)) {
      table.source().awaitApplied(sql, host);
    }
    ReadSource.Shape now = table.source().describe(sql, host);
    table.checkUnchanged(now, used);
    if (aggregated || now.table() == null) {
      return new Planned(host, ReadPlan.UNCUT, execution);
    }
    if (filter.equals(Translation.NONE)) {
      return new Planned(host, new ReadPlan(List.of(), OptionalLong.of(0)), execution);
    }
    Select times =
        new Select(
            now.table(),
            List.of(),
            select.from(),
            null,
            select.designated(),
            filter.lower(),
            filter.upper(),
            false,
            -1);
    boolean few = select.limit() >= 0 && select.limit() <= SMALL_LIMIT;
    LongUnaryOperator tasks = rows -> few ? 1 : options.tasks(rows, spark.defaultParallelism());
    SqlOverHttp.Session session = sql.session(host);
    long begin = sql.context().clock().nanoTime();
    ReadPlan plan = ReadPlan.of(statement -> session.query(statement, begin), times, tasks);
    return new Planned(host, plan, execution);
  }
}
