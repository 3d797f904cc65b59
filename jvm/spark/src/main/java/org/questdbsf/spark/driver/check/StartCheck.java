package org.questdbsf.spark.driver.check;

import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.NewTableCheck;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableCompatibility;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.sender.BuildInfo;
import org.questdbsf.spark.deadletter.DeadLetterCheck;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.BatchResults;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.StreamPlan;
import org.questdbsf.spark.internals.StreamPlan.Grouping;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.WritePlan;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionErrors;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.EnclosingBatch;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.ImpliedOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.OwnTimestamps;
import org.questdbsf.spark.plan.RecordedColumns;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.plan.TextColumns;
import org.questdbsf.spark.report.QueryLabel;
import org.questdbsf.staged.recovery.SwapRecovery;
import org.questdbsf.staged.recovery.UnfinishedRewrite;
import org.questdbsf.staged.request.Replaced;
import org.slf4j.Logger;

/**
 * Runs on the driver before the first row of a query run: checks the options and the schema, and
 * makes one bounded attempt to reach a server. Fails if a server refuses the query or the settings
 * fit no server. If no server answers, it logs one warning and the query continues. {@link
 * #preview} takes the same steps, but creates nothing. An instance serves one call.
 */
public final class StartCheck {
  private static final Logger LOG = EscapingLogger.of(StartCheck.class);

  private final FlatSchema flat;
  private final StructType schema;
  private final boolean streaming;
  private final String queryId;
  @Nullable private final EnclosingBatch enclosing;
  private final List<Warning> warnings = new ArrayList<>();

  @Nullable private Replaced replaced; // null for an append
  @Nullable private OmittedColumns omitted;
  private Runnable queryRules = () -> {};
  private SfOptions options;
  private SenderConfig config;
  private ServerProbe probe;
  @Nullable private Endpoint server; // the host that has answered
  private String connectFailure;
  private String tableState = WritePreview.UNKNOWN;
  private String note = "no server was asked";
  private TableDescription live;
  private TableDescription admitted; // the table after any creation
  private boolean postponed;
  private boolean staged;
  private long number; // of the run; 0 for a preview
  private RowPlan plan;
  private RecordedColumns recorded;
  private DeadLetterDir letters;
  @Nullable private TableSpec spec; // unless the rows name the tables
  private LaneSettings.Times times;
  private TableState state;
  private Long lookupBegan; // all checks share one lookup

  /**
   * Prepares the checks.
   *
   * @param frame the schema of the rows as Spark has them
   * @throws SfException NAME_INVALID if two columns would have the same name
   */
  public StartCheck(SfOptions given, StructType frame, boolean streaming, String queryId) {
    this.flat = new FlatSchema(given, frame);
    this.options = flat.options();
    this.schema = flat.schema();
    this.streaming = streaming;
    this.queryId = queryId;
    this.enclosing = streaming ? null : MicroBatches.enclosingBatch();
  }

  /**
   * Runs the checks, tries to connect and plans the write.
   *
   * @param number above that of every earlier run
   * @throws SfException if a check fails; the message includes the remedy
   */
  public LaneSettings run(long number, StreamPlan stream) throws InterruptedException {
    this.number = number;
    check(streaming ? stream : SparkRules.impliedBy(options), Reach.CREATE);
    log();
    return settings();
  }

  /**
   * Plans a stream that has no input yet, far enough to send the rows of earlier runs. It asks no
   * server, creates nothing and logs nothing.
   *
   * @throws SfException if a check fails
   */
  public LaneSettings withoutServer(long number) throws InterruptedException {
    this.number = number;
    check(SparkRules.impliedBy(options), Reach.NONE);
    return settings();
  }

  /** Runs the checks of a batch write, but creates nothing and logs nothing. */
  public void rehearse() throws InterruptedException {
    if (enclosing != null) {
      SparkRules.checkReplacement(options);
    }
    check(SparkRules.impliedBy(options), Reach.READ);
  }

  private LaneSettings settings() {
    boolean mustStay =
        server != null && spec != null && options.is(SfOption.ON_MISSING_TABLE, "fail");
    return new LaneSettings(
        options,
        config,
        plan,
        streaming,
        queryId,
        number,
        senderId(),
        mustStay ? OnMissingTable.FAIL : onMissing(), // it exists now; losing it is an error
        times,
        live == null ? List.of() : List.copyOf(live.dedupKeys()),
        null,
        recorded,
        letters,
        enclosing);
  }

  /**
   * Previews the result of {@link #run} without changing anything on a server. A missing table that
   * may not be created is a result, not an error.
   *
   * @param connects false if it is known that no server answers
   * @throws SfException if a check fails
   */
  public WritePreview preview(boolean connects) throws InterruptedException {
    check(SparkRules.impliedBy(options), connects ? Reach.READ : Reach.NONE);
    String ddl = tableState.equals(WritePreview.MISSING) ? spec.createDdl() : null;
    return new WritePreview(
        options,
        plan,
        tableState,
        note,
        ddl,
        warnings.stream().filter(one -> !options.ignoredWarnings().hides(one.code())).toList());
  }

  /**
   * The result of {@link #createTable}.
   *
   * @param outage why no server has checked the table; null if one has
   * @param outageMillis how long the write would wait for a server; 0 for no limit
   * @param newColumns the statements that add the columns which the rows would add
   */
  public record Setup(@Nullable String outage, long outageMillis, List<String> newColumns) {}

  /**
   * Checks and creates the table as {@link #run} does, and records the types of its new columns.
   *
   * @throws SfException if a check fails
   */
  public Setup createTable() throws InterruptedException {
    check(SparkRules.impliedBy(options), Reach.TABLE);
    return new Setup(
        server == null || postponed ? note : null,
        config.reconnectMaxDurationMillis(),
        admitted == null ? List.of() : spec.additionsTo(admitted));
  }

  /**
   * Adds rules that need the write's query. {@link #run} applies them once it has looked the table
   * up, and before it creates the table.
   */
  public void alsoCheck(Runnable rules) {
    queryRules = rules;
  }

  /** Within {@link #alsoCheck}: rejects upserts that do not fit the sink's aggregation. */
  public void checkGrouping(StreamPlan stream, @Nullable StreamingQuery query) {
    List<String> keys =
        options.isSet(SfOption.UPDATE_KEYS)
            ? inFrame(options.list(SfOption.UPDATE_KEYS))
            : tableKeys().orElse(List.of());
    stream
        .grouping()
        .or(() -> keys.isEmpty() || query == null ? Optional.empty() : Grouping.of(query))
        .map(grouping -> new GroupingRules(options, grouping, isMissing()))
        .ifPresent(
            rules -> {
              rules.checkKeys(keys, stream.updateMode() == Answer.YES);
              if (stream.updateMode() == Answer.YES) {
                rules.checkFilter();
              }
            });
  }

  /** Within {@link #alsoCheck}: applies the {@link ForeachBatchRules}, on whichever thread. */
  public void checkForeachBatch(StreamingQuery stream, WritePlan write, StructType frame) {
    var rules = new ForeachBatchRules(options, tableKeys(), enclosing != null, sparkConf());
    warnings.addAll(
        BatchResults.of(stream, write, frame)
            .map(results -> rules.ofResults(results, isMissing()))
            .orElseGet(rules::ofRows));
  }

  /** The table as the checks have last seen it, after any creation. */
  public Optional<TableDescription> table() {
    return Optional.ofNullable(admitted == null ? live : admitted);
  }

  /** The columns of the rows, once the checks have planned them. */
  public RowPlan plan() {
    return plan;
  }

  /** The addresses of the write, once the checks have begun. */
  public List<Endpoint> servers() {
    return config.endpoints();
  }

  /** Whether the table was missing when the checks looked it up. */
  public boolean isMissing() {
    return tableState.equals(WritePreview.MISSING);
  }

  /** The keys that the table has, must have or is created with; absent if they are unknown. */
  private Optional<List<String>> tableKeys() {
    boolean declared = options.isSet(SfOption.DEDUP_KEYS);
    boolean creates = options.createsTable() && (!options.isSet(SfOption.TABLE) || isMissing());
    if (live == null && !creates && !declared) {
      return Optional.empty();
    }
    Collection<String> keys =
        live == null || declared ? options.list(SfOption.DEDUP_KEYS) : live.dedupKeys();
    Set<String> folded = keys.stream().map(Names::fold).collect(Collectors.toSet());
    List<String> columns = // in the DataFrame's order and spelling, whoever has named them
        Stream.of(schema.fieldNames()).filter(name -> folded.contains(Names.fold(name))).toList();
    return Optional.of(keys.isEmpty() ? List.of() : inFrame(columns));
  }

  /** The timestamp, these keys and any table column, by their names in the DataFrame. */
  private List<String> inFrame(List<String> keys) {
    Map<String, String> paths = new HashMap<>();
    flat.renamed().forEach((path, name) -> paths.put(Names.fold(name), path));
    List<String> columns = Stream.of(schema.fieldNames()).map(Names::fold).toList();
    return Stream.of(
            options.text(SfOption.TIMESTAMP).stream().toList(),
            keys,
            options.text(SfOption.TABLE_COLUMN).stream().toList()) // keeps groups apart too
        .flatMap(List::stream)
        .filter(key -> columns.contains(Names.fold(key))) // not the table's name for its time
        .map(key -> paths.getOrDefault(Names.fold(key), key))
        .distinct()
        .toList();
  }

  /** How each column fits a table, also after a check has failed. */
  public List<SchemaCheck.ColumnMatch> columns(TableDescription table) {
    return SchemaCheck.columns(ImpliedOptions.of(options, schema, table, false), schema, table);
  }

  /** The options with the defaults that the checks have filled in so far. */
  public SfOptions options() {
    return options;
  }

  /** What the checks may do on a server. */
  private enum Reach {
    NONE,
    READ,
    /** Creates the table, but does not begin a write. */
    TABLE,
    CREATE
  }

  private void check(StreamPlan stream, Reach reach) throws InterruptedException {
    checkOptions(stream);
    letters = DeadLetterCheck.run(options, queryId, reach == Reach.CREATE);
    boolean waitsForever = streaming || (enclosing != null && options.commitOn().onDisk());
    config = SenderSettings.of(options, waitsForever, senderId(), TaskSlots.lanes(options));
    if (reach != Reach.NONE) {
      connect();
    }
    String table = options.text(SfOption.TABLE).orElse(null);
    if (staged && server != null) {
      recoverOverwrite(table);
    }
    boolean answers = table != null && server != null && readTable(table);
    options = ImpliedOptions.of(options, schema, live, SparkRules.updates(options, stream));
    options = SparkRules.withLinger(options, stream);
    List<String> keys = live == null ? null : live.dedupKeys();
    SparkRules.duplicatesWarning(options, stream, keys).ifPresent(warnings::add);
    if (streaming && reach == Reach.CREATE) {
      SparkRules.appendWarning(options, stream, live).ifPresent(warnings::add);
    }
    plan = SchemaCheck.plan(options, schema, live);
    if (plan.designated() == null) {
      chooseTimestamp(table);
    }
    requireKeysForVersions();
    fitToRecord();
    collectWarnings();
    queryRules.run();
    if (table == null) {
      note = "rows name the tables";
      SenderSettings.table(
          options, plan, "<table_column>", onMissing()); // validates the DDL options
      return;
    }
    spec = SenderSettings.table(options, plan, table, onMissing());
    if (answers) {
      if (reach == Reach.CREATE && !staged) {
        MarkerCheck.run(
            options,
            new SqlOverHttp(probe.bounded()),
            server,
            live,
            tableState.equals(WritePreview.MISSING));
      }
      admit(reach);
    }
    checkValues(reach);
    if (reach == Reach.CREATE && live != null && !staged) { // a staged write finds out by itself
      warnOfMissingRows();
    }
  }

  /** Gives a new table the rows' only timestamp column. */
  private void chooseTimestamp(@Nullable String table) {
    var own = new OwnTimestamps(options, plan, /* table= */ null);
    boolean creates = tableState.equals(WritePreview.MISSING) && options.createsTable();
    if (creates && own.only().isPresent()) {
      options = options.with(SfOption.TIMESTAMP, own.only().get());
      plan = SchemaCheck.plan(options, schema, null);
      return;
    }
    OptionRules.checkServerTime(options);
    if ((creates || table == null) && own.rejection().isPresent()) {
      throw own.rejection().get();
    }
  }

  /** Rejects a write that would invent or erase values. Comes after the table's own checks. */
  private void checkValues(Reach reach) throws InterruptedException {
    TableDescription table = live == null ? admitted : live;
    if (table == null) {
      return;
    }
    Optional<SfException> ofTimes = new OwnTimestamps(options, plan, table).rejection();
    if (ofTimes.isPresent()) {
      throw ofTimes.get();
    }
    if (!plan.textColumns().isEmpty()) {
      throw TextColumns.rejection(plan.textColumns(), config.connectSettings());
    }
    var stored = new StoredValues(new SqlOverHttp(probe.bounded()), server, table);
    var rules = new ValueRules(stored, options, plan, schema);
    boolean mayReplaceAll = // a preview is not told the save mode
        reach == Reach.READ
            ? options.on(SfOption.ALLOW_TRUNCATE)
            : replaced instanceof Replaced.All;
    if (!mayReplaceAll || options.isSet(SfOption.REPLACE_WHERE)) {
      rules.checkNewColumns();
    }
    if (reach == Reach.READ && !streaming && enclosing == null) {
      rules.checkZeros(/* resumes= */ false);
    }
    if (reach != Reach.CREATE) {
      return; // the other rules depend on the save mode, or on the stream's checkpoint
    }
    if (streaming) {
      EnclosingBatch first = MicroBatches.enclosingBatch();
      rules.checkStream(/* resumes= */ first != null && first.number() > 0);
      return;
    }
    omitted = rules.checkBatch(/* upserts= */ replaced == null, enclosing);
    if (!omitted.isEmpty() && !staged) {
      LOG.info("The rows lack the {}, so they are staged to check that no value is lost.", omitted);
      staged = true;
      admit(reach); // a staged write needs more of the table's description
    }
  }

  /** Says which old rows the write replaces; null for an append. */
  public void replaces(@Nullable Replaced rows) {
    replaced = rows;
  }

  /** Warns as a read does if the table lacks rows until a staged write restores them. */
  private void warnOfMissingRows() throws InterruptedException {
    try {
      SqlOverHttp sql = new SqlOverHttp(probe.bounded());
      warnings.addAll(UnfinishedRewrite.warningsAsOf(sql, server, live, lookupBegan));
    } catch (SqlFailure | RuntimeException e) {
      LOG.info(
          "Cannot tell whether a write to table '{}' is unfinished: {}", live.name(), e.toString());
    }
  }

  /** Accepts any lookup of the table since this time, in clock nanoseconds. */
  public void asOf(long time) {
    lookupBegan = time;
  }

  /** Since when the checks have accepted a lookup of the table; null if they needed none. */
  @Nullable
  public Long lookupBegan() {
    return lookupBegan;
  }

  /** Makes these the checks of a staged write. */
  public void forStagedWrite() {
    staged = true;
  }

  /** Comes first, or the checks would create a table whose name an earlier overwrite left free. */
  private void recoverOverwrite(String table) throws InterruptedException {
    try {
      SwapRecovery.recover(new SqlOverHttp(probe.bounded()), server, table);
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for earlier overwrites; this one looks again when it begins.", e);
    }
  }

  /** If the record cannot be read now, each lane asks for it again. */
  private void fitToRecord() throws InterruptedException {
    ZoneId session = Sessions.zone();
    recorded = new RecordedColumns(session, null);
    if (live == null || !recorded.mustLookUp(plan, options, live)) {
      return;
    }
    try {
      SqlOverHttp sql = new SqlOverHttp(probe.bounded());
      var types = RecordedTypes.forWrite(sql, server, state);
      if (recorded.missingZone(plan, options, live, types).isPresent()) {
        types = RecordedTypes.afterCreation(sql, server, live);
        Optional<SfException> missing = recorded.missingZone(plan, options, live, types);
        if (missing.isPresent()) {
          throw missing.get();
        }
      }
      plan = recorded.applyTo(plan, options, live, types);
      recorded = recorded.having(live);
    } catch (SqlFailure e) {
      LOG.debug("The tasks will wait for the recorded types.", e);
    }
  }

  private void checkOptions(StreamPlan stream) {
    OptionErrors refusals = new OptionErrors();
    if (streaming) {
      refusals.check(() -> OptionRules.checkStream(options));
      refusals.check(() -> SparkRules.check(options, stream));
    } else {
      refusals.check(() -> SparkRules.checkBatch(options, enclosing));
      SfOptions named = enclosing == null ? options : options.with(SfOption.SENDER_ID, senderId());
      refusals.check(() -> OptionRules.checkBatch(named));
    }
    SparkConf conf = sparkConf();
    refusals.check(() -> SparkRules.checkDisks(options, conf));
    refusals.throwIfAny("");
    if (streaming && SparkRules.updates(options, stream)) {
      SparkRules.speculationWarning("outputMode(\"update\") runs", conf).ifPresent(warnings::add);
    } else if (!staged && options.isSet(SfOption.VERSION_COLUMN)) {
      SparkRules.speculationWarning("version_column runs", conf).ifPresent(warnings::add);
    }
  }

  private static SparkConf sparkConf() {
    return SparkEnv.get() == null ? new SparkConf() : SparkEnv.get().conf();
  }

  private void requireKeysForVersions() {
    boolean keyless =
        live != null
            ? live.dedupKeys().isEmpty()
            : tableState.equals(WritePreview.MISSING)
                && options.createsTable()
                && !options.isSet(SfOption.DEDUP_KEYS);
    if (keyless && options.isSet(SfOption.VERSION_COLUMN)) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "version_column needs DEDUP UPSERT KEYS, and %s has none. %s"
              .formatted(options.target(), Cures.giveKey(options)));
    }
  }

  private String senderId() {
    return options.senderId(enclosing == null ? queryId : enclosing.streamId());
  }

  private OnMissingTable onMissing() {
    return options.createsTable() ? OnMissingTable.CREATE : OnMissingTable.FAIL;
  }

  private void collectWarnings() {
    if (new OwnTimestamps(options, plan, live).fallBackToServer()) {
      String cause =
          connectFailure == null
              ? "timestamp is not set, so"
              : "timestamp is not set, and QuestDB is unreachable. Unless a column has the name of"
                  + " the table's designated timestamp,";
      warnings.add(
          new Warning(
              WarningCode.SERVER_TIMESTAMP_USED,
              cause
                  + " rows get the server's time, and a repeated append"
                  + " duplicates them. Set timestamp to the column that holds each row's"
                  + " timestamp. Only if the rows have no such column, confirm the server's time"
                  + " with server_timestamp=on."));
    }
    ConversionRules rules = SenderSettings.rules(options);
    List<String> unitless =
        plan.numbersAsTimes().stream()
            .filter(name -> rules.unitOf(name).equals(ConversionRules.UNSET))
            .toList();
    if (!unitless.isEmpty()) {
      warnings.add(
          new Warning(
              WarningCode.TIMESTAMP_UNIT_GUESSED,
              "Long columns are written as timestamps and interpreted as microseconds, because"
                  + " timestamp_unit is not set: "
                  + unitless
                  + "."));
    }
  }

  private void log() {
    // The state logs a stream's outage, but learns of a staged write only after its wait.
    if (connectFailure != null && (enclosing == null || staged)) {
      WarningLog.warn(
          LOG,
          WarningCode.SERVER_UNAVAILABLE,
          "No server was reached at the start: {}. The {} continues and {}. Try: questdb-sf check"
              + " {}",
          connectFailure,
          streaming ? "stream" : "batch write",
          options.commitOn().onDisk()
              ? "its rows wait in " + options.get(SfOption.SF_DIR)
              : "waits for the server",
          config.endpoints().get(0));
    }
    LOG.info(
        "{} {} to {} at {}. {}",
        streaming ? "Query" : "Batch write",
        QueryLabel.of(streaming ? Streams.name(queryId) : null, queryId),
        options.target(),
        config.endpoints(),
        options.commitOn().describe());
    LOG.info("Columns: {}", plan.describe());
    if (!flat.renamed().isEmpty()) {
      LOG.info("Renamed columns: {}", flat.renamed());
    }
  }

  /** After {@link #run}: the warnings that the write gives when it begins. */
  public List<Warning> warnings() {
    List<Warning> all = new ArrayList<>();
    List<BuildInfo> jars = BuildInfo.seenBy(Thread.currentThread().getContextClassLoader());
    if (jars.stream().map(BuildInfo::version).distinct().count() > 1) {
      all.add(
          new Warning(
              WarningCode.JAR_VERSIONS_DIFFER,
              ("Several versions of this sink are on the driver's class path: %s. The driver uses"
                      + " the first; tasks fail on executors that load another. Keep only one.")
                  .formatted(jars)));
    }
    all.addAll(options.ignoredWarnings().withoutEffect());
    all.addAll(warnings);
    return all;
  }

  /** Finds the first host that accepts a connection, if any. */
  private void connect() throws InterruptedException {
    probe = new ServerProbe(config.connectSettings());
    server = probe.reach().orElse(null);
    if (server == null) {
      ConnectRefusal.throwIfPermanent(
          probe.failures(), options.is(SfOption.INITIAL_CONNECT, "wait"));
      connectFailure = probe.failures().describe();
    }
    note = server == null ? connectFailure : server.toString();
  }

  /** Why no server was reached, after {@link #run}; empty if one was. */
  public Optional<HostRound> connectFailure() {
    if (connectFailure == null) {
      return Optional.empty();
    }
    return Optional.of(probe.failures());
  }

  private TableCheck tableCheck(TableSpec required) {
    TableCheck check =
        new TableCheck(new SqlOverHttp(probe.bounded()), new SuspendedTables(), () -> lookupBegan);
    check.begin(number);
    check.require(required);
    return check;
  }

  /** Reads the live table without checking requirements. Returns whether the server answered. */
  private boolean readTable(String table) throws InterruptedException {
    if (lookupBegan == null) {
      asOf(EngineContext.shared().clock().nanoTime());
    }
    UnfinishedRewrite.watch(new SqlOverHttp(probe.bounded()), server, table);
    TableCheck check = tableCheck(TableSpec.builder(table).onMissing(OnMissingTable.FAIL).build());
    try {
      check.admitAsOfRun(server, staged);
    } catch (AdmissionDenied e) {
      if (e.error().code() == ErrorCode.TABLE_MISSING) {
        tableState = WritePreview.MISSING;
        return true;
      }
      postpone(e);
      return false;
    }
    state = check.known().get(table);
    live = state.table();
    if (live == null) {
      note = server + " does not let this user run SQL";
    } else {
      tableState = WritePreview.EXISTS;
    }
    return true;
  }

  /** Checks the table against the plan, as each connection does before it sends rows. */
  private void admit(Reach reach) throws InterruptedException {
    try {
      if (reach == Reach.READ && tableState.equals(WritePreview.MISSING)) {
        if (options.createsTable()) {
          NewTableCheck.verify(server, spec);
        }
        return;
      }
      if (!tableState.equals(WritePreview.MISSING)) {
        TableCompatibility.verifyRows(server, spec, live);
      }
      OnMissingTable onMissing = reach == Reach.READ ? OnMissingTable.FAIL : onMissing();
      TableCheck check = tableCheck(SenderSettings.table(options, plan, spec.table(), onMissing));
      check.leaveOmissions();
      // Tasks cannot ask about old rows if they write to a staging table, or store in an outage.
      boolean expires = live != null && live.ttl().isPresent();
      check.admitAsOfRun(server, staged || expires && options.commitOn().onDisk());
      admitted = check.facts(spec.table()).orElse(null);
      long nowMicros = TimeUnit.MILLISECONDS.toMicros(EngineContext.shared().clock().epochMillis());
      times =
          new LaneSettings.Times(
              check.retentionFloor(spec.table()).micros(nowMicros),
              check.known().get(spec.table()).readOnly());
    } catch (AdmissionDenied e) {
      postpone(e);
    }
  }

  /** After {@link #run}: the omitted columns whose values a staged commit must keep, if any. */
  public Optional<OmittedColumns> omittedColumns() {
    return Optional.ofNullable(omitted).filter(columns -> !columns.isEmpty());
  }

  /** Throws a refusal that will last, and leaves any other to the lanes. */
  private void postpone(AdmissionDenied denied) {
    if (denied.terminal()) {
      throw denied.error();
    }
    postponed = true;
    tableState = WritePreview.UNKNOWN;
    note = denied.getMessage();
    warnings.add(
        new Warning(
            WarningCode.TABLE_NOT_CHECKED, note + " The check is repeated before rows are sent."));
  }

  /** The login that the checks have failed for; empty if they have failed for another reason. */
  public Optional<ConnectSettings> refusedLogin(SfException failure) {
    return failure.code() == ErrorCode.AUTH_FAILED && config != null
        ? Optional.of(config.connectSettings())
        : Optional.empty();
  }
}
