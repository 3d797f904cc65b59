package org.questdbsf.spark.read;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.Statistics;
import org.apache.spark.sql.connector.read.SupportsReportStatistics;
import org.apache.spark.sql.connector.read.SupportsRuntimeV2Filtering;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.metadata.ServerLimits;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.read.BatchSize;
import org.questdbsf.read.Conditions;
import org.questdbsf.read.CursorSettings;
import org.questdbsf.read.ReadPlan;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.RowCensus;
import org.questdbsf.read.ScanRuns;
import org.questdbsf.read.Select;
import org.questdbsf.read.SourceCheck;
import org.questdbsf.read.SourceLookup;
import org.questdbsf.read.SourceTables;
import org.questdbsf.read.SwapRetry;
import org.questdbsf.read.TableLayout;
import org.questdbsf.read.TableVersion;
import org.questdbsf.read.Translation;
import org.questdbsf.read.Watched;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.query.QuestDbRead;
import org.questdbsf.spark.read.ReadTable.Look;
import org.questdbsf.staged.request.Replaced;

/**
 * One read with all that was pushed into it. It is planned once, on one server. Its tasks use only
 * that server, because another may not have the rows that were waited for.
 *
 * <p>A join passes on up to 1,000 keys. Beyond that, the server gets the range of numbers or times
 * that covers them, and no filter for texts. Spark 3.5 passes on no keys of rows that the driver
 * holds, such as a VALUES list. Spark 4.3 also passes on the value of a subquery.
 */
public final class ReadScan
    implements Batch, QuestDbRead.OfScan, SupportsReportStatistics, SupportsRuntimeV2Filtering {
  /** One task reads a limit of up to this many rows. */
  private static final long SMALL_LIMIT = 1_000_000;

  /** A server groups on all its cores, so this many of its rows weigh as one that a task reads. */
  private static final long GROUPED_ROWS = 25;

  /** More rows than this are worth a request for their width, by which batches are sized. */
  private static final long SIZED_ROWS = 10_000;

  /** What the scan has seen; {@code stored} is null if it has one task whatever the table holds. */
  private record Planned(Look look, RowCensus stored, Map<String, Long> floors, Watched watched) {}

  /**
   * What was pushed.
   *
   * @param select all rows of the read, without bounds and before they are aggregated
   * @param projection the columns of these rows
   * @param used the table's columns that the read depends on
   * @param aggregates null if there are none
   */
  record Pushed(
      Select select,
      Projection projection,
      Set<ReadColumn> used,
      Translation filter,
      Aggregates aggregates) {}

  private final ReadTable table;
  private final ReadOptions options;
  private final Look earlier;
  private final Select select;
  private final Projection projection;
  private final Set<ReadColumn> used;
  private final Translation filter;
  private final Aggregates aggregates;
  private final Function<Predicate, Optional<Translation>> translator;
  private final SparkContext spark = SparkSession.active().sparkContext();

  /**
   * One task keeps its table through an overwrite, and several may not. A failure would end a
   * stream, so a stream does not cut a scan only to use more cores.
   */
  private final int cores = ReadTable.isInStream() ? 1 : spark.defaultParallelism();

  private final ScanRuns runs = new ScanRuns(this::cachesKeepRows, this::currentIdentity);

  /**
   * The runtime filter of each thread, until that thread asks for the tasks. Several operators of a
   * plan may share a scan, and the filter of one must not take rows from another.
   */
  private final Map<Thread, Translation> runtimeFilters = new ConcurrentHashMap<>();

  private final boolean jarIsLate = Sessions.isJarLate();
  private volatile boolean takesFilters;
  private volatile Translation lastRuntimeFilter = Translation.ALL; // only sizes the batches
  private Planned planned;
  private long mostTasks; // 0 until it is asked for
  private Statistics estimate;

  /**
   * Touches no server yet.
   *
   * @param earlier what pushdown has seen, or null
   * @param translator translates runtime filters; null if the scan takes none
   */
  ReadScan(
      ReadTable table,
      ReadOptions options,
      Look earlier,
      Pushed pushed,
      Function<Predicate, Optional<Translation>> translator) {
    this.table = table;
    this.options = options;
    this.earlier = earlier;
    this.select = pushed.select;
    this.projection = pushed.projection;
    this.used = pushed.used;
    this.filter = pushed.filter;
    this.aggregates = pushed.aggregates;
    this.translator = translator;
  }

  @Override
  public StructType readSchema() {
    return ReadTable.schemaOf(projection.output());
  }

  /** Shown by {@code explain()}. Each task adds its range. */
  @Override
  public String description() {
    return (aggregates == null ? select : aggregates.grouped(select)).sql();
  }

  @Override
  public long filterableRows() {
    return translator == null ? 0 : table.raised(() -> rows(filter)).orElse(0);
  }

  @Override
  public void takeRuntimeFilters() {
    takesFilters = translator != null;
  }

  @Override
  public NamedReference[] filterAttributes() {
    return projection.output().stream()
        .filter(column -> takesFilters && Conditions.of(column, false).isPresent())
        .map(column -> Expressions.column("`" + column.label() + "`"))
        .toArray(NamedReference[]::new);
  }

  /** Spark still joins or filters the rows, so a condition may keep more than its predicate. */
  @Override
  public void filter(Predicate[] predicates) {
    List<Translation> conditions =
        Stream.of(predicates).map(translator).flatMap(Optional::stream).toList();
    runtimeFilters.put(Thread.currentThread(), Translation.allOf(conditions));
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
    return Accumulators.showable(ReadMetrics.supported());
  }

  @Override
  public InputPartition[] planInputPartitions() {
    Translation runtime =
        Objects.requireNonNullElse(runtimeFilters.remove(Thread.currentThread()), Translation.ALL);
    lastRuntimeFilter = runtime;
    ReadPlan plan = table.raised(() -> cut(runtime));
    List<ReadPartition> tasks =
        plan.selects(runtime.keepsAll() ? select : select.and(runtime.sql())).stream()
            .filter(range -> runtime.reaches(range.lower(), range.upper()))
            .map(this::task)
            .toList();
    runs.expect(tasks.stream().map(ReadPartition::rows).toList());
    return tasks.toArray(InputPartition[]::new);
  }

  /** The columns of a task's rows. Without any, the server first tries to count them. */
  private Projection ofRows() {
    return select.columns().isEmpty() ? Projection.ofPlaceholder() : projection;
  }

  private ReadPartition task(Select rows) {
    if (rows.columns().isEmpty()) {
      var count = new ReadPartition.Groups(rows, projection, false, null);
      return new ReadPartition(rows.with(ofRows().selectList()), count);
    }
    if (aggregates == null) {
      return new ReadPartition(rows, null);
    }
    Select ofNothing = isOneRow() ? aggregates.grouped(rows.none()) : null;
    return new ReadPartition(
        rows,
        new ReadPartition.Groups(
            aggregates.grouped(rows), aggregates.ofGroups(), aggregates.hasDoubts(), ofNothing));
  }

  @Override
  public PartitionReaderFactory createReaderFactory() {
    Planned made = planned();
    CursorSettings settings =
        new CursorSettings(
            isCut() ? made.look().shape().identity() : null,
            seen(),
            made.floors(),
            made.watched(),
            false,
            table.raised(this::rowBytes),
            options.maxBatchRows(),
            options.compressionLevel());
    boolean waits = options.on(ReadOption.WAIT_FOR_WAL);
    var worked = serverOf(made.look()).sql().server().worked();
    var server = new ReaderFactory.Server(options.connection(), made.look().host(), worked);
    return new ReaderFactory(
        options.ignoredWarnings(),
        table.source(),
        server,
        settings,
        ofRows(),
        waits,
        made.look().execution(),
        runs.share(spark.isLocal()),
        jarIsLate);
  }

  private boolean cachesKeepRows() {
    return JavaSparkContext.fromSparkContext(spark).getPersistentRDDs().values().stream()
        .allMatch(cached -> cached.getStorageLevel().useDisk());
  }

  /** The table that has the name now, which must still fit the plan. A local task asks. */
  private String currentIdentity() {
    return table.ask(
        serverOf(planned().look()).tables(),
        (sql, host) -> {
          SourceLookup.Current current = SourceLookup.current(table.source(), sql, host, false);
          TableDescription now = current.state().table();
          table.checkUnchanged(sql, host, now, used);
          return now.identity();
        });
  }

  private ReadServers serverOf(Look look) {
    return ReadTable.serversOf(options.connection()).only(look.host());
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
    OptionalLong stored = table.shape().isOnDisk() ? rows(filter) : OptionalLong.empty();
    OptionalLong rows = isOneRow() ? OptionalLong.of(1) : stored;
    if (select.limit() >= 0) {
      rows = OptionalLong.of(Math.min(select.limit(), rows.orElse(Long.MAX_VALUE)));
    }
    ServerTables server = serverOf(planned().look()).tables();
    return SizeEstimate.of(projection.output(), rows, this::measurable, server);
  }

  /** Rows that include those of the scan, if the server can read them at little cost. */
  private Optional<Select> measurable() {
    RowCensus stored = planned().stored();
    if (stored == null || !table.shape().isOnDisk()) {
      return Optional.empty();
    }
    Select range = filter.rangeOf(select);
    boolean few = stored.rowsUnlisted(range) <= SizeEstimate.MAX_MEASURED_ROWS;
    if (select.limit() >= 0 && select.limit() <= RowCensus.NARROW) {
      return few || filter.keepsAll() ? Optional.of(select) : Optional.empty();
    }
    return few && stored.isNarrow(range) ? Optional.of(range) : Optional.empty();
  }

  @Override
  public boolean isOneTaskOfGroups() {
    return aggregates != null && !isCut();
  }

  ReadTable table() {
    return table;
  }

  /** The designated times outside which it reads no row. */
  TimeRanges times() {
    TableDescription shape = table.described();
    if (shape.designated().isEmpty()) {
      return TimeRanges.all();
    }
    return TimeRanges.of(
        filter.lower() == null ? null : TimeRanges.time(filter.lower(), shape),
        filter.upper() == null ? null : TimeRanges.time(filter.upper(), shape));
  }

  /** The rows that the server may return, by the filter that was pushed. */
  Replaced storedRows() {
    if (filter.keepsAll() || filter.keepsNone()) {
      return new Replaced.Times(filter.keepsAll() ? TimeRanges.all() : TimeRanges.none());
    }
    return new Replaced.Matching(times(), new RowFilter(filter.sql(), "it was read", Set.of()));
  }

  /** The table's version when the scan was planned; null if it was not asked for. */
  synchronized TableVersion seen() {
    return planned == null || planned.stored() == null ? null : planned.stored().layout().version();
  }

  private boolean isOneRow() {
    return aggregates != null && aggregates.keys() == 0;
  }

  private synchronized Planned planned() {
    if (planned == null) {
      planned = table.raised(this::plan);
    }
    return planned;
  }

  private Planned plan() {
    String execution = spark.getLocalProperty(ReaderFactory.EXECUTION_ID);
    boolean fresh = earlier != null && execution != null && execution.equals(earlier.execution());
    Look look = fresh ? earlier : table.look(options, false);
    AtomicReference<Look> unused = new AtomicReference<>(look);
    return SwapRetry.run(
        table.source(),
        serverOf(look).tables(),
        () -> {
          // A look that has failed may be of a table that an overwrite has replaced since.
          Look now =
              Objects.requireNonNullElseGet(
                  unused.getAndSet(null), () -> table.look(options, false));
          return serverOf(now).tables().run((sql, host) -> plan(sql, host, now));
        });
  }

  private Planned plan(SqlOverHttp sql, Endpoint host, Look look)
      throws SqlFailure, InterruptedException {
    TableDescription now = look.shape();
    table.checkUnchanged(sql, host, now, used);
    Map<String, Long> floors = new HashMap<>(look.floors());
    Watched watched;
    if (now.kind() == TableDescription.Kind.TABLE) {
      // Only a table with a designated timestamp can have a rewrite.
      watched = now.designated().isEmpty() ? Watched.NOTHING : Watched.ofTable(now.name(), times());
    } else {
      SourceTables behind = SourceCheck.run(table.source(), sql, host);
      behind.applied().forEach(floors::putIfAbsent);
      watched = Watched.of(behind, look.bases());
    }
    watched = options.on(ReadOption.WAIT_FOR_WAL) ? watched : Watched.NOTHING;
    if (now.name() == null || (isOneRow() && !aggregates.hasDoubts()) || filter.keepsNone()) {
      return new Planned(look, null, floors, watched);
    }
    if (look.stored() != null) {
      return new Planned(look, look.stored(), floors, watched);
    }
    TableLayout layout = TableLayout.of(sql, host, now.name(), false);
    return new Planned(look, table.storedRows(options, host, now, layout), floors, watched);
  }

  private boolean hasSmallLimit() {
    return select.limit() >= 0 && select.limit() <= SMALL_LIMIT;
  }

  /** An upper bound for the rows that the server has to find; empty if they are computed. */
  private OptionalLong rows(Translation wanted) {
    RowCensus stored = planned().stored();
    if (stored == null || wanted.keepsNone()) {
      return wanted.keepsNone() ? OptionalLong.of(0) : OptionalLong.empty();
    }
    Select range = wanted.rangeOf(select);
    return OptionalLong.of(
        hasSmallLimit()
            ? Math.min(select.limit(), stored.rowsUnlisted(range))
            : stored.rows(range));
  }

  /** Whether the scan has several tasks, unless a runtime filter leaves fewer. */
  private boolean isCut() {
    return table.raised(() -> tasks(filter)) > 1;
  }

  /** Only here may a read of a whole table need a listing, which a runtime filter can spare it. */
  private ReadPlan cut(Translation runtime) {
    Translation both = filter.and(runtime);
    return isCut() && !both.keepsNone()
        ? ReadPlan.of(planned().stored(), both.rangeOf(select), tasks(both))
        : ReadPlan.UNCUT;
  }

  private long tasks(Translation wanted) {
    RowCensus stored = planned().stored();
    if (stored == null || select.designated() == null || hasSmallLimit()) {
      return 1;
    }
    long rows = stored.rows(wanted.rangeOf(select));
    long weight = aggregates != null ? rows / GROUPED_ROWS : rows;
    if (rows <= 1 || options.tasks(weight, cores, Long.MAX_VALUE) == 1) {
      return 1;
    }
    return options.tasks(weight, cores, mostTasks());
  }

  /** Asked once, because the tasks and their readers must agree on whether the scan is cut. */
  private synchronized long mostTasks() {
    if (mostTasks == 0) {
      mostTasks = serverOf(planned().look()).tables().run(this::mostTasks);
    }
    return mostTasks;
  }

  /** Rows without an order cannot be continued in batches of another size, so they always ask. */
  private long rowBytes() {
    RowCensus stored = planned().stored();
    boolean asks =
        stored != null
            && ofRows().types().stream().anyMatch(type -> BatchSize.varies(type.type()))
            && (select.designated() == null
                || ((select.limit() < 0 || select.limit() > SIZED_ROWS)
                    && rows(filter.and(lastRuntimeFilter)).orElse(0) > SIZED_ROWS));
    return asks ? stored.rowBytes() : 0;
  }

  /**
   * Limits the tasks where more could run at once than there are connections for. A task needs
   * three at worst: its own, one for SQL on its executor, and one if it also writes.
   */
  private long mostTasks(SqlOverHttp sql, Endpoint host) throws InterruptedException {
    int budget = options.maxConnections();
    if (budget == 0) {
      budget = ServerLimits.maxConnections(sql, host).orElse(ConnectionBudget.DEFAULT);
    }
    int atOnce = Math.max(1, (budget - 1) / 3);
    boolean mayGrow = spark.getConf().getBoolean("spark.dynamicAllocation.enabled", false);
    return spark.defaultParallelism() > atOnce || mayGrow ? atOnce : Long.MAX_VALUE;
  }

  /**
   * Spark runs equal scans of one statement only once, so that all their uses see the same rows.
   */
  @Override
  public boolean equals(Object other) {
    return other instanceof ReadScan that
        && select.equals(that.select)
        && projection.equals(that.projection)
        && Objects.equals(aggregates, that.aggregates)
        && options.equals(that.options);
  }

  @Override
  public int hashCode() {
    return select.hashCode();
  }
}
