package org.questdbsf.spark.write;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.ui.QuestDbTab;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.read.OwnReads;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.start.SparkRules;
import org.questdbsf.spark.write.start.StartCheck;
import org.slf4j.Logger;

/**
 * The target of writes: options and a schema. The constructor checks both, so {@code start()}
 * reports their errors. Checks that need a server or the output mode run when a {@link WriteRun}
 * begins. Spark may use a table for several writes.
 */
public final class SfTable implements ReportsSinkMetrics {
  private static final Logger LOG = EscapingLogger.of(SfTable.class);

  private final SfOptions options;
  private final StructType schema;
  private volatile WriteRun.Stream unplanned; // one whose settings fail without a server
  private TableDescription seen; // null until it was found
  private final SparkSession session;
  private final WriteFeatures features;
  @Nullable private final StatedWrite stated;

  public SfTable(
      SparkSession session, StructType schema, SfOptions options, WriteFeatures features) {
    this(session, schema, options, features, null);
  }

  /** Takes the write as its user has stated it, unless the catalog has chosen the options. */
  public SfTable(
      SparkSession session,
      StructType schema,
      SfOptions options,
      WriteFeatures features,
      @Nullable StatedWrite stated) {
    this.features = features;
    this.stated = stated;
    this.session = session;
    this.schema = schema;
    SparkRules.checkJar(session);
    this.options = options;
    FlatSchema flat = new FlatSchema(options, schema);
    SchemaCheck.precheck(flat.options(), flat.schema());
  }

  /** Begins a write, and adds the corrections to a refusal; see {@link StatedWrite#corrected}. */
  WriteRun correcting(
      Supplier<WriteRun> start, Supplier<WriteMode> mode, Consumer<SfOptions> rulesOfMode) {
    try {
      return start.get();
    } catch (SfException e) {
      throw stated == null ? e : stated.corrected(e, mode.get(), rulesOfMode);
    }
  }

  public String name() {
    return "questdb-sf " + options.target();
  }

  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    return newWriteBuilder(info, plan, UnaryOperator.identity());
  }

  /** Takes what wraps the batch of an overwrite. */
  public WriteBuilder newWriteBuilder(
      LogicalWriteInfo info, WritePlan plan, UnaryOperator<BatchWrite> ofOverwrite) {
    return new SfWriteBuilder(this, info, plan, false, ofOverwrite);
  }

  /** The reads of this table in the plan of a write. */
  public OwnReads readsIn(WritePlan plan) {
    return new OwnReads(
        plan,
        options.text(SfOption.TABLE).orElse(null),
        () -> ReadOptions.connectionOf(options).connectSettings());
  }

  /**
   * The table as a read with the options of this {@code save()} sees it. If the rows have
   * timestamps for a column of nanoseconds, it shows timestamps too, and not numbers.
   */
  ReadTable asRead() {
    Map<String, String> ofRead = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    ofRead.putAll(Objects.requireNonNull(stated, "the catalog reads its own tables").options());
    ofRead.remove("path");
    ofRead.put(SfOption.TABLE.key(), options.get(SfOption.TABLE));
    ReadTable read = ReadTable.of(ofRead, error -> error);
    Set<String> numbers = namesOfType(read.schema(), DataTypes.LongType);
    if (Collections.disjoint(numbers, namesOfType(schema, DataTypes.TimestampType))) {
      return read;
    }
    ofRead.put(ReadOption.NANOS.key(), "truncate");
    return ReadTable.of(ofRead, error -> error);
  }

  private static Set<String> namesOfType(StructType columns, DataType type) {
    return Stream.of(columns.fields())
        .filter(field -> field.dataType().equals(type))
        .map(field -> Names.fold(field.name()))
        .collect(Collectors.toSet());
  }

  /** The table as it was first found; empty while it is missing or its server does not answer. */
  public synchronized Optional<TableDescription> firstSeen() {
    try {
      if (seen == null) {
        ServerTables server = new ServerTables(ReadOptions.connectionOf(options).connectSettings());
        seen = options.text(SfOption.TABLE).flatMap(server::describe).orElse(null);
      }
      return Optional.ofNullable(seen);
    } catch (SfException e) {
      return Optional.empty(); // the write itself waits, or reports it
    }
  }

  public SfOptions options() {
    return options;
  }

  WriteFeatures features() {
    return features;
  }

  SparkSession session() {
    return session;
  }

  /**
   * The metrics of the newest stream to this table, in {@code StreamingQueryProgress.sink.metrics}.
   * In local mode they are current; otherwise they come from the latest reports. Spark asks for
   * them after each trigger, so this is also where a stream without input gets its run.
   */
  @Override
  public Map<String, String> metrics() {
    String queryId = Streams.current(session);
    return Optional.ofNullable(queryId)
        .flatMap(this::runOf)
        .map(WriteRun::metricsOfTrigger)
        .orElseGet(() -> QueryRegistry.shared().metrics(this, options));
  }

  /** Identifies the current run of a stream to this table. */
  WriteRun.Stream stream(String queryId) {
    StreamingQuery query = session.streams().get(queryId);
    return new WriteRun.Stream(this, query == null ? null : query.runId());
  }

  /**
   * The run of the stream whose thread calls. The first call registers it, has it look at {@code
   * sf_dir}, and opens its ledger. That fails no stream: if the options are wrong, there is no run,
   * and the checks of the first micro-batch say why.
   */
  Optional<WriteRun> runOf(String queryId) {
    QueryRegistry registry = QueryRegistry.shared();
    WriteRun.Stream stream = stream(queryId);
    Optional<WriteRun> known = registry.find(queryId, stream);
    if (known.isPresent() || stream.equals(unplanned)) {
      return known;
    }
    try {
      LaneSettings settings =
          new StartCheck(options, schema, true, queryId).withoutServer(registry.nextRunNumber());
      registry.register(session, newRun(settings, stream));
      QuestDbTab.show(session.sparkContext(), registry);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the stream
    } catch (RuntimeException e) {
      LOG.debug("Query {} has no run until its first micro-batch.", queryId, e);
      unplanned = stream;
    }
    return registry.find(queryId, stream);
  }

  /** Creates a run, and the ways by which its reports reach it. */
  WriteRun newRun(LaneSettings settings, WriteRun.Stream stream) {
    QueryRegistry registry = QueryRegistry.shared();
    if (session.sparkContext().isLocal()) {
      features.pools().publisher().connect(registry::receive);
    }
    registry.listenToExecutors(session.sparkContext());
    return new WriteRun(registry, settings, stream, new ExecutorLanes(session, features));
  }

  /** Shown as the sink's description in the query's progress. */
  @Override
  public String toString() {
    return WriteRun.describe(options);
  }
}
