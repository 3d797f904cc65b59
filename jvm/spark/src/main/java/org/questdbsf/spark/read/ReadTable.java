package org.questdbsf.spark.read;

import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskKilledException;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.MetadataColumn;
import org.apache.spark.sql.connector.catalog.SupportsMetadataColumns;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.RowCensus;
import org.questdbsf.read.ServerChoice;
import org.questdbsf.read.SourceLookup;
import org.questdbsf.read.SourceWait;
import org.questdbsf.read.SwapRetry;
import org.questdbsf.read.TableLayout;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.spark.internals.CancellableWait;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.read.catalyst.StreamedReads;
import org.questdbsf.spark.read.catalyst.ViewInserts;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.ReadWarning;

/** A table, a view or a query to read, with the columns that it had when it was loaded. */
public final class ReadTable implements SupportsRead, SupportsMetadataColumns, OwnReads.Reader {
  static final String STREAM_ID = "sql.streaming.queryId";

  /**
   * What a scan has seen of its source.
   *
   * @param stored null unless it was asked for
   * @param execution the id of the SQL execution that waited for the WAL; null outside of one
   * @param floors see {@link SourceLookup.Current}, also for {@code bases}
   */
  record Look(
      Endpoint host,
      TableDescription shape,
      RowCensus stored,
      String execution,
      Map<String, Long> floors,
      Set<String> bases) {}

  private final Function<SfException, RuntimeException> forSpark;
  private final ReadOptions options;
  private final ReadSource source;
  private final TableDescription described;
  private final TableDescription shape;
  private final Map<String, RecordedType> recorded;
  private final ReadSchema columns;
  private final Optional<IdColumn> ids;
  private final long loadedAt = EngineContext.shared().clock().nanoTime();

  private ReadTable(
      Map<String, String> given,
      StructType schema,
      boolean respell,
      Function<SfException, RuntimeException> forSpark) {
    this.forSpark = forSpark;
    ReadOptions asked = ReadOptions.of(given);
    IgnoredWarnings ignored = asked.ignoredWarnings();
    ReadSource named =
        asked
            .table()
            .map(ReadSource::named)
            .orElseGet(() -> ReadSource.query(asked.query().orElseThrow()));
    SourceLookup.Loaded loaded =
        ignored.during(() ->
            SourceLookup.load(
                named,
                schemaServerOf(asked),
                asked.on(ReadOption.WAIT_FOR_WAL),
                asked.usesRecordedTypes()));
    described = loaded.table();
    options = respell ? asked.with(Map.of("table", described.name())) : asked;
    source = respell ? ReadSource.named(described.name()) : named;
    shape = shapeOf(described);
    recorded = loaded.recorded();
    try (var scope = ignored.open()) {
      columns = new ReadSchema(source, shape, recorded, options, schema);
    }
    ids = schema == null ? IdColumn.of(shape, columns.declared()) : Optional.empty();
  }

  /**
   * Asks a server for the columns. Options that only writes use are ignored.
   *
   * @param forSpark converts the errors of later planning into those that Spark shows well
   * @throws SfException TABLE_MISSING, CONFIG_*, or an error of {@link ServerTables}
   */
  public static ReadTable of(
      Map<String, String> options, Function<SfException, RuntimeException> forSpark) {
    return new ReadTable(options, null, false, forSpark);
  }

  /** As {@link #of(Map, Function)}, with the columns and types that a user has asked for. */
  public static ReadTable of(
      Map<String, String> options,
      StructType schema,
      Function<SfException, RuntimeException> forSpark) {
    return new ReadTable(options, schema, false, forSpark);
  }

  /**
   * As {@link #of(Map, Function)}, under the server's spelling; empty if there is no such table.
   */
  public static Optional<ReadTable> find(
      Map<String, String> options, Function<SfException, RuntimeException> forSpark) {
    try {
      return Optional.of(new ReadTable(options, null, true, forSpark));
    } catch (SfException e) {
      if (e.code() == ErrorCode.TABLE_MISSING || e.code() == ErrorCode.NAME_INVALID) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** When its lookup began, in clock nanoseconds. */
  public long loadedAt() {
    return loadedAt;
  }

  /** The servers of these settings, for the task or the driver's thread that calls. */
  public static ReadServers serversOf(SenderConfig config) {
    TaskContext task = TaskContext.get();
    String stream = task == null ? driverProperty(STREAM_ID) : task.getLocalProperty(STREAM_ID);
    Retry.Observer waits = stream == null ? null : ReadWait.observer(stream);
    if (task == null && stream != null) {
      waits = new StreamWait(stream, Thread.currentThread(), waits);
    }
    return ReadServers.of(config, waits, () -> stopIfKilled(task), EngineContext.shared());
  }

  /** By default, cancelling a job does not interrupt its threads. */
  private static void stopIfKilled(TaskContext task) {
    if (task != null && task.isInterrupted()) {
      throw new TaskKilledException("the task was killed while it read from QuestDB");
    }
  }

  static String driverProperty(String key) {
    return SparkSession.active().sparkContext().getLocalProperty(key);
  }

  /** The server that a read with these options goes to now. */
  static ServerTables serverOf(ReadOptions options) {
    return new ServerChoice(options.text(ReadOption.TARGET), options.text(ReadOption.ZONE))
        .among(serversOf(options.connection()));
  }

  /** By default a replica may tell the columns too, because each scan checks them. */
  static ServerTables schemaServerOf(ReadOptions options) {
    return options.text(ReadOption.TARGET) == null
        ? new ServerChoice("any", null).among(serversOf(options.connection()))
        : serverOf(options);
  }

  /** Runs a step that Spark has called. */
  <T> T raised(Supplier<T> step) {
    try {
      return CancellableWait.beforeChange(() -> options.ignoredWarnings().during(step));
    } catch (SfException e) {
      if (e.getCause() instanceof InterruptedException && isInStream()) {
        // Only in this form does Spark take it for the stop of the stream, and not for a failure.
        throw new UncheckedIOException(new InterruptedIOException(e.getMessage()));
      }
      throw forSpark.apply(e);
    }
  }

  /** Whether the calling thread plans a micro-batch. */
  static boolean isInStream() {
    return driverProperty(STREAM_ID) != null;
  }

  /** Runs statements about the source, and repeats them if an overwrite has made them fail. */
  <T> T ask(ServerTables server, ServerTables.Work<T> work) {
    return SwapRetry.run(source, server, () -> server.run(work));
  }

  /** A view is read as a query is, without a name. */
  private static TableDescription shapeOf(TableDescription table) {
    return table.kind() == TableDescription.Kind.VIEW
        ? TableDescription.ofQuery(table.columns())
        : table;
  }

  private Map<String, RecordedType> recordedTypes(
      SqlOverHttp sql, Endpoint host, TableDescription of) throws SqlFailure, InterruptedException {
    return of.name() != null && options.usesRecordedTypes()
        ? RecordedTypes.of(sql, host, of)
        : Map.of();
  }

  /**
   * Chooses a scan's server, waits for the WAL there, and looks at the source.
   *
   * @param examine whether to ask for a table's layout with its features
   */
  Look look(ReadOptions ofScan, boolean examine) {
    IgnoredWarnings ignored = ofScan.ignoredWarnings();
    ignored.withoutEffect().forEach(ignored.filter(ReadTable::warn));
    return ignored.during(() -> waitAndLook(ofScan, examine));
  }

  /** Sends a warning once for its stream or SQL execution. */
  private static void warn(Warning warning) {
    String execution = driverProperty(ReaderFactory.EXECUTION_ID);
    String id = execution == null ? "read" : "read-" + execution;
    new ReadWarning(Objects.requireNonNullElse(driverProperty(STREAM_ID), id), warning).send();
  }

  private Look waitAndLook(ReadOptions ofScan, boolean examine) {
    String execution = driverProperty(ReaderFactory.EXECUTION_ID);
    boolean waits = ofScan.on(ReadOption.WAIT_FOR_WAL);

    return ask(
        serverOf(ofScan),
        (sql, host) -> {
          SourceLookup.Current current =
              waits
                  ? SourceLookup.refreshed(source, new SourceWait(sql, host, () -> {}))
                  : SourceLookup.current(source, sql, host, false);
          TableDescription now = shapeOf(current.state().table());
          RowCensus stored =
              examine && now.isOnDisk()
                  ? storedRows(ofScan, host, now, TableLayout.of(sql, host, now.name(), true))
                  : null;
          return new Look(host, now, stored, execution, current.floors(), current.bases());
        });
  }

  RowCensus storedRows(
      ReadOptions ofScan, Endpoint host, TableDescription table, TableLayout layout) {
    ServerTables server = serversOf(ofScan.connection()).only(host).tables();
    return new RowCensus(
        query -> ask(server, (sql, on) -> sql.queryAside(on, query)), table, layout);
  }

  /** The table or view as it was loaded. */
  public TableDescription described() {
    return described;
  }

  @Override
  public ReadTable readTable() {
    return this;
  }

  @Override
  public String name() {
    return "questdb-sf " + source;
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return ids.map(column -> column.hiddenIn(storedSchema())).orElseGet(this::storedSchema);
  }

  /** The {@link #schema} with the metadata column, at its place in QuestDB's table. */
  public StructType storedSchema() {
    return columns.declared();
  }

  /** The {@link #schema}, followed by the metadata column. */
  public StructType schemaWithIds() {
    return ids.map(column -> schema().add(column.field())).orElseGet(this::schema);
  }

  @Override
  public MetadataColumn[] metadataColumns() {
    return ids.stream().toArray(MetadataColumn[]::new);
  }

  public static StructType schemaOf(List<ReadColumn> columns) {
    return new StructType(columns.stream().map(ReadColumn::field).toArray(StructField[]::new));
  }

  @Override
  public Set<TableCapability> capabilities() {
    return ViewInserts.refusedBy(
        StreamedReads.ofFormat(Set.of(TableCapability.BATCH_READ), forSpark), name());
  }

  /**
   * Options given here take precedence over those of {@link #of}, unless they change the schema.
   */
  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap more) {
    return raised(() -> new ReadScanBuilder(this, optionsWith(more)));
  }

  private ReadOptions optionsWith(Map<String, String> more) {
    ReadOptions merged = options.with(more);
    if (!merged.equals(options)
        && (!merged.table().equals(options.table())
            || !new ReadSchema(
                    source, shape, merged.usesRecordedTypes() ? recorded : Map.of(), merged, null)
                .all()
                .equals(columns.all()))) {
      throw OptionRules.conflict(
          "one read of a catalog's table cannot change the table or the types of its columns. Set"
              + " nanos or column_types for the catalog, or read with format(\"questdb-sf\").");
    }
    return merged;
  }

  @Override
  public boolean pushes(Map<String, String> more) {
    return shape.name() != null && raised(() -> options.with(more)).on(ReadOption.PUSHDOWN);
  }

  @Override
  public boolean isDesignated(String label) {
    return shape
        .designated()
        .filter(name -> Names.fold(name).equals(Names.fold(label)))
        .isPresent();
  }

  /** The designated timestamp, unless it is hidden. */
  public Optional<ReadColumn> designated() {
    return columns.shown().stream().filter(column -> isDesignated(column.label())).findAny();
  }

  /** The columns for which writing back what was read could store other values. */
  public List<String> alterableColumns() {
    return columns.shown().stream().filter(columns::mayAlter).map(ReadColumn::name).toList();
  }

  /** The columns in which that could turn one ordinary time into another. */
  public List<String> shiftableColumns() {
    return columns.shown().stream().filter(columns::mayShift).map(ReadColumn::name).toList();
  }

  /** The zone whose wall clock shows the times of a column. */
  public ZoneId zoneOf(String column) {
    return columns.all().stream().filter(one -> one.name().equals(column)).toList().get(0).zone();
  }

  @Override
  public RuntimeException forSpark(SfException error) {
    return forSpark.apply(error);
  }

  /** The servers that it may read from. */
  public ConnectSettings servers() {
    return options.connection().connectSettings();
  }

  ReadSource source() {
    return source;
  }

  TableDescription shape() {
    return shape;
  }

  public ReadSchema readSchema() {
    return columns;
  }

  /** Refuses to scan if one of these columns is not what Spark was told. */
  void checkUnchanged(SqlOverHttp sql, Endpoint host, TableDescription now, Set<ReadColumn> used)
      throws SqlFailure, InterruptedException {
    boolean replaced =
        now.name() != null && shape.name() != null && !now.identity().equals(shape.identity());
    Map<String, RecordedType> recordedNow = replaced ? recordedTypes(sql, host, now) : recorded;
    String change =
        used.stream()
            .map(ReadColumn::name)
            .filter(name ->
                !shape.columns().get(name).equals(now.columns().get(name))
                    || (recorded.containsKey(name)
                        && !recorded.get(name).equals(recordedNow.get(name))))
            .map(name -> "column '" + name + "' is gone or has another type")
            .findFirst()
            .orElse(null);
    if ((now.name() == null) != (shape.name() == null)) {
      change = "a view has taken the place of a table, or the reverse";
    }
    if (!now.designated().equals(shape.designated())) {
      change = "it has another designated timestamp";
    }
    if (change != null) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "the %s has changed since it was loaded: %s. Load it again.".formatted(source, change));
    }
  }
}
