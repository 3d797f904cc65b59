package org.questdbsf.spark.write;

import java.util.Map;
import java.util.Set;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.driver.QueryRegistry;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.driver.SparkRules;
import org.questdbsf.spark.driver.WriteRun;
import org.questdbsf.spark.lane.HaltedSlots;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.report.Health;

/**
 * The target of writes: options and a schema. The constructor checks both, so {@code start()}
 * reports their errors. Checks that need a server or the output mode run when a {@link WriteRun}
 * begins. Immutable: Spark may use a table for several writes.
 */
public final class SfTable implements Table, SupportsRead, SupportsWrite, ReportsSinkMetrics {
  private static final Set<TableCapability> CAPABILITIES =
      Set.of(
          TableCapability.BATCH_READ, // only to refuse it in clear words
          TableCapability.BATCH_WRITE,
          TableCapability.STREAMING_WRITE,
          TableCapability.TRUNCATE,
          TableCapability.ACCEPT_ANY_SCHEMA);

  private final StructType schema;
  private final SfOptions options;
  private HaltedSlots halted; // created on first use
  private final SparkSession session;

  public SfTable(StructType schema, Map<String, String> properties) {
    this(SparkSession.active(), schema, SfOptions.of(properties));
  }

  public SfTable(SparkSession session, StructType schema, SfOptions options) {
    this.schema = schema;
    this.session = session;
    SparkRules.checkJar(session);
    this.options = options;
    FlatSchema flat = new FlatSchema(options, schema);
    SchemaCheck.precheck(flat.options(), flat.schema());
  }

  @Override
  public String name() {
    return "questdb-sf " + options.target();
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

  /** A read gets this table only if the provider has mistaken it for a write. */
  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap ignored) {
    throw SinkException.of(
        OptionRules.unsupported(
            "Cannot read with schema(...) here. Remove it, and name the types in column_types."));
  }

  SfOptions options() {
    return options;
  }

  SparkSession session() {
    return session;
  }

  /**
   * The metrics of the newest stream to this table, in {@code StreamingQueryProgress.sink.metrics}.
   * In local mode they are current; otherwise they come from the latest reports.
   */
  @Override
  public Map<String, String> metrics() {
    return QueryRegistry.shared().metrics(this, options, this::idleHealth);
  }

  /**
   * Spark starts no task for a restarted stream until it has new rows, so no executor reports. In
   * local mode the driver can look at the slots itself.
   */
  private synchronized Health idleHealth() {
    SparkContext context = session().sparkContext();
    if (halted == null && context.isLocal()) {
      String senderId = options.senderId(context.getLocalProperty("sql.streaming.queryId"));
      halted = new HaltedSlots(EngineContext.shared(), options, senderId);
    }
    return halted == null ? Health.OK : halted.scan();
  }

  /** Shown as the sink's description in the query's progress. */
  @Override
  public String toString() {
    return WriteRun.describe(options);
  }
}
