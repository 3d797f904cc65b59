package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.BatchHistory;
import org.questdbsf.exact.ExactAppend;
import org.questdbsf.exact.TemporaryTables;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.SfWriterFactory;
import org.questdbsf.spark.write.commit.DriverRows;
import org.questdbsf.spark.write.commit.LargeAppend;
import org.questdbsf.spark.write.lane.HeldFrame;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.lane.Holding;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.questdbsf.spark.write.start.StartCheck;

/** Runs the tasks and the driver's commit of an exactly-once append, without a Spark session. */
public final class ExactWrite {
  public static final String COLUMNS =
      "(ts TIMESTAMP, who SYMBOL, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL";
  public static final long HELD = 1 << 20;
  public static final long STAGED = 0;

  private static final AtomicLong RUNS = new AtomicLong();
  public static final StructType SCHEMA = StructType.fromDDL("ts TIMESTAMP, who STRING, v LONG");

  private final LanePools pools;
  private final StructType schema;
  private final LaneSettings settings;
  private Holding holding;
  private LargeAppend large;
  private final List<HeldOutput.Result> results = new CopyOnWriteArrayList<>();
  private TaskReport report;

  /** Where a write goes, with the share of each task, and options in pairs. */
  public record Target(LanePools pools, String addr, long share, List<String> options) {
    public Target(LanePools pools, String addr, long share, String... options) {
      this(pools, addr, share, List.of(options));
    }
  }

  public ExactWrite(LanePools pools, String addr, long share, String... options)
      throws InterruptedException {
    this(new Target(pools, addr, share, options), SCHEMA, Set.of());
  }

  ExactWrite(Target target, StructType schema, Set<String> varying) throws InterruptedException {
    Map<String, String> all =
        new HashMap<>(
            Map.of(
                "addr",
                target.addr,
                "timestamp",
                "ts",
                "symbols",
                "who",
                "reconnect_initial_backoff_millis",
                "1"));
    for (int i = 0; i < target.options.size(); i += 2) {
      all.put(target.options.get(i), target.options.get(i + 1));
    }
    if (all.containsKey("table_column")) {
      all.remove("symbols");
    }
    this.pools = target.pools;
    this.schema = schema;
    this.settings =
        new StartCheck(SfOptions.of(all), schema, false, UUID.randomUUID().toString())
            .run(RUNS.incrementAndGet(), null);
    this.holding =
        new Holding(
            1000,
            target.share,
            Long.MAX_VALUE,
            null,
            TemporaryTables.newStagingPrefix(pools.clock()),
            true,
            varying);
  }

  /** Lets the tasks spill to a folder, for at most so many groups. */
  public ExactWrite inGroups(Path folder, int connections) {
    String prefix = holding.stagingPrefix();
    large = new LargeAppend(pools, settings, AppendKey.PLAIN, prefix, folder, connections);
    holding =
        new Holding(
            1000,
            holding.shareBytes(),
            Long.MAX_VALUE,
            large::put,
            prefix,
            true,
            holding.varying());
    return this;
  }

  /** Lets full groups leave before the commit. */
  public ExactWrite early() {
    large.sendEarly(holding.tasks(), seen -> results.stream().skip(seen).toList());
    return this;
  }

  boolean hasSpilled() {
    return results.stream().flatMap(task -> task.frames().stream()).anyMatch(HeldFrame::isSpilled);
  }

  /** Ends the write as a failed job does. */
  public void abort() {
    large.close();
  }

  /** The row of a value. Equal values give identical rows. */
  public static InternalRow row(long value) {
    return new GenericInternalRow(
        new Object[] {
          1_767_225_600_000_000L + value, UTF8String.fromString("w" + value % 7), value
        });
  }

  /** Runs a task that Spark accepts. */
  public ExactWrite task(List<Long> values) throws IOException {
    return taskOfRows(values.stream().map(ExactWrite::row).toList());
  }

  ExactWrite taskOfRows(List<InternalRow> rows) throws IOException {
    results.add(attempt(results.size(), rows));
    return this;
  }

  /** Runs an attempt whose result Spark ignores. */
  public ExactWrite lostTask(List<Long> values) throws IOException {
    attempt(999, values.stream().map(ExactWrite::row).toList());
    return this;
  }

  private HeldOutput.Result attempt(int partition, List<InternalRow> rows) throws IOException {
    WriteTask task =
        WriteTask.current(
            pools, settings, schema, partition, partition, WriteTask.NO_EPOCH, null, null);
    UnsafeProjection asSparkHasIt = UnsafeProjection.create(schema);
    try (SfDataWriter writer =
        SfWriterFactory.innermost(Features.ALL, task.with(holding), TaskIds.none())) {
      for (InternalRow row : rows) {
        writer.write(asSparkHasIt.apply(row));
      }
      writer.commit();
      return writer.held().orElseThrow();
    }
  }

  public void commit() throws InterruptedException {
    commit(AppendKey.PLAIN, new BatchHistory());
  }

  /** Returns the rows that were skipped. */
  long commit(AppendKey key, BatchHistory history) throws InterruptedException {
    ConnectSettings servers = settings.config().connectSettings();
    SqlOverHttp sql = new SqlOverHttp(servers);
    DriverRows rows =
        new DriverRows(
            pools,
            settings,
            holding,
            results,
            large,
            new ConnectionBudget(ConnectionBudget.DEFAULT, 1),
            () -> {});
    ExactAppend append =
        new ExactAppend(
            sql,
            servers,
            settings.config().reconnectMaxDurationMillis(),
            key,
            history,
            rows,
            ExactWrites.durability(settings.options()));
    try (rows) {
      return append.run();
    } finally {
      report = rows.report();
      if (rows.mayHaveStaged() && !append.keepsStagingTables()) {
        TemporaryTables.dropStaging(sql, servers.endpoints(), holding.stagingPrefix());
      }
    }
  }

  /** A lane of the driver, as a commit borrows it. */
  TaskLanes driverLanes() {
    return new TaskLanes(pools, settings.forCommits(128 << 10));
  }

  /** A counter of the driver's lane, after the commit. */
  public long counted(SfMetric metric) {
    return report.snapshot().metrics().get(metric);
  }
}
