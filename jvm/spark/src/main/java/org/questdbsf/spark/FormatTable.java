package org.questdbsf.spark;

import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.advice.statement.FormatWrite;
import org.questdbsf.spark.advice.statement.ReadCorrection;
import org.questdbsf.spark.advice.statement.UnplannedWrite;
import org.questdbsf.spark.catalog.SecondChoice;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.options.DerivedOptions;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.read.OwnReads;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.read.catalyst.StreamedReads;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.SfTable;
import org.questdbsf.spark.write.WriteMode;
import org.questdbsf.spark.write.start.SparkRules;

/**
 * The table of {@code format(...)} with a given schema: the target of a write, or the source of a
 * read with {@code schema(...)}. Spark does not say which, so each side is opened at its first use.
 * Thread-safe.
 */
final class FormatTable implements SupportsRead, WriteTarget, ReportsSinkMetrics, OwnReads.Reader {
  private static final Set<TableCapability> CAPABILITIES =
      Set.of(
          TableCapability.BATCH_READ,
          TableCapability.BATCH_WRITE,
          TableCapability.STREAMING_WRITE,
          TableCapability.TRUNCATE,
          TableCapability.ACCEPT_ANY_SCHEMA);

  private final SparkSession session = SparkSession.active();
  private final StructType schema;
  private final Transform[] partitioning;
  private final Map<String, String> options;
  private final FormatWrite stated;
  private final SecondChoice choice;
  private ReadTable source;
  private SfTable sink;
  private volatile boolean streaming;

  FormatTable(StructType schema, Transform[] partitioning, Map<String, String> options) {
    this.schema = schema;
    this.partitioning = partitioning;
    this.choice =
        new SecondChoice(
            SinkException.raised(
                () -> TableProperties.withPartitionColumns(options, partitioning)));
    this.options = choice.isSecondWrite() ? choice.ofWrite() : choice.options();
    this.stated = new FormatWrite(this.options, schema);
  }

  @Override
  public synchronized ReadTable readTable() {
    if (source == null) {
      source =
          ReadCorrection.loading(
              options, schema, () -> ReadTable.of(options, schema, SinkException::of));
    }
    return source;
  }

  private synchronized SfTable sink() {
    if (sink == null) {
      try {
        sink =
            new SfTable(
                session,
                schema,
                DerivedOptions.apply(SfOptions.of(options), options),
                Features.ALL,
                stated);
      } catch (SfException e) {
        WriteMode mode = streaming ? WriteMode.STREAM : WriteMode.UNTOLD;
        throw SinkException.of(stated.corrected(e, mode, any -> {}));
      }
    }
    return sink;
  }

  /**
   * The question whether a side is supported is its first use, so that {@code load()} and {@code
   * start()} report their errors at once. The answers are always the same.
   */
  @Override
  public Set<TableCapability> capabilities() {
    return new AbstractSet<>() {
      @Override
      public boolean contains(Object capability) {
        open(capability);
        return StreamedReads.ofFormat(CAPABILITIES, SinkException::of).contains(capability);
      }

      @Override
      public Iterator<TableCapability> iterator() {
        return CAPABILITIES.iterator();
      }

      @Override
      public int size() {
        return CAPABILITIES.size();
      }
    };
  }

  private synchronized void open(Object capability) {
    if (source != null || sink != null) {
      return;
    }
    streaming = capability == TableCapability.STREAMING_WRITE;
    if (capability == TableCapability.BATCH_READ) {
      readTable();
    } else if (streaming) {
      sink();
      UnplannedWrite.setStream(stated);
    } else if (capability == TableCapability.BATCH_WRITE) {
      sink();
      UnplannedWrite.setBatch(stated);
    }
  }

  /** Spark compares this with {@code partitionBy}. The write itself compares it with the table. */
  @Override
  public Transform[] partitioning() {
    return partitioning.clone();
  }

  @Override
  public synchronized String name() {
    return source != null ? source.name() : sink().name();
  }

  @Override
  @SuppressWarnings("deprecation")
  public synchronized StructType schema() {
    return source != null ? source.schema() : schema;
  }

  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap more) {
    return readTable().newScanBuilder(more);
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    if (streaming && !info.queryId().equals(Streams.current())) { // built by start() itself
      throw SinkException.of(SparkRules.continuous());
    }
    UnplannedWrite.clear();
    return choice.isSecondWrite()
        ? SinkException.raised(() -> choice.replacing(sink(), info, plan))
        : sink()
            .newWriteBuilder(
                info, plan, write -> choice.watched(write, sink(), info.schema(), plan));
  }

  @Override
  public SparkSession session() {
    return session;
  }

  @Override
  public boolean isReadBy(WritePlan plan) {
    return sink().readsIn(plan).mayExist();
  }

  @Override
  public String destination() {
    return sink().options().target();
  }

  @Override
  public RuntimeException unsupported(String message) {
    return SinkException.of(OptionRules.unsupported(message));
  }

  @Override
  public Map<String, String> metrics() {
    return sink().metrics();
  }

  /** Shown as the sink's description in a query's progress. */
  @Override
  public synchronized String toString() {
    return sink != null ? sink.toString() : QuestDbSfProvider.SHORT_NAME;
  }
}
