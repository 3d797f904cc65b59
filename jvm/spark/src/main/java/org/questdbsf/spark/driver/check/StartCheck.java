package org.questdbsf.spark.driver.check;

import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.WarningLog;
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
import org.questdbsf.spark.plan.ConstantTime;
import org.questdbsf.spark.plan.EnclosingBatch;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.ImpliedOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.OwnTimestamps;
import org.questdbsf.spark.plan.RecordedColumns;
import org.questdbsf.spark.plan.RowGuards;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.plan.TextColumns;
import org.questdbsf.spark.report.QueryLabel;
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
  private final StructType frame;
  private final StructType schema;
  private final boolean streaming;
  private final String queryId;
  @Nullable private final EnclosingBatch enclosing;
  private final List<Warning> warnings = new ArrayList<>();
  private final TargetLookup target = new TargetLookup(warnings::add);

  @Nullable private Replaced replaced; // null for an append
  @Nullable private OmittedColumns omitted;
  private RowGuards guards = RowGuards.NONE;
  private Runnable queryRules = () -> {};
  private Supplier<Optional<Dataset<?>>> rows = Optional::empty;
  @Nullable private NewTableTime newTime; // null unless the connector chooses a new table's time
  private OnMissingTable onMissing;
  private boolean isIdle; // a stream without input
  private SfOptions options;
  private SenderConfig config;
  @Nullable private TableDescription live; // the table before any creation
  private boolean staged;
  private long number; // of the run; 0 for a preview
  private RowPlan plan;
  private RecordedColumns recorded;
  private DeadLetterDir letters;
  @Nullable private TableSpec spec; // unless the rows name the tables

  /**
   * Prepares the checks.
   *
   * @param frame the schema of the rows as Spark has them
   * @throws SfException NAME_INVALID if two columns would have the same name
   */
  public StartCheck(SfOptions given, StructType frame, boolean streaming, String queryId) {
    this.flat = new FlatSchema(given, frame);
    this.options = flat.options();
    this.frame = frame;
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
   * Plans a stream that has no input yet, far enough to send the rows of earlier runs. It creates
   * nothing, logs nothing, and asks a server only if the options lack the timestamp.
   *
   * @throws SfException if a check fails
   */
  public LaneSettings withoutServer(long number) throws InterruptedException {
    this.number = number;
    isIdle = true;
    takeConstantFromTable();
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
        (target.server() != null && spec != null && options.is(SfOption.ON_MISSING_TABLE, "fail"))
            || (onMissing == OnMissingTable.CREATE_ONCE && target.times() != null);
    return new LaneSettings(
        options,
        config,
        plan,
        streaming,
        queryId,
        number,
        senderId(),
        mustStay ? OnMissingTable.FAIL : onMissing, // it exists now; losing it is an error
        target.times(),
        live == null ? List.of() : List.copyOf(live.dedupKeys()),
        null,
        recorded,
        letters,
        enclosing,
        guards);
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
    String ddl = isMissing() ? spec.createDdl() : null;
    return new WritePreview(
        options,
        plan,
        target.status(),
        spec == null ? "rows name the tables" : target.note(),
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
        target.outage(),
        config.reconnectMaxDurationMillis(),
        target.admitted() == null ? List.of() : spec.additionsTo(target.admitted()));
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
    List<String> keys = keys().ofUpdates();
    stream
        .grouping()
        .or(() -> keys.isEmpty() || query == null ? Optional.empty() : Grouping.of(query))
        .map(grouping -> new GroupingRules(options, grouping, isMissing()))
        .ifPresent(rules -> {
          rules.checkKeys(keys, stream.updateMode() == Answer.YES);
          if (stream.updateMode() == Answer.YES) {
            rules.checkFilter();
          }
        });
  }

  /** Within {@link #alsoCheck}: applies the {@link ForeachBatchRules}, on whichever thread. */
  public void checkForeachBatch(StreamingQuery stream, WritePlan write, StructType frame) {
    var rules = new ForeachBatchRules(options, keys().ofTable(), enclosing != null, sparkConf());
    warnings.addAll(
        BatchResults.of(stream, write, frame)
            .map(results -> rules.ofResults(results, isMissing()))
            .orElseGet(rules::ofRows));
  }

  /** The table as the checks have last seen it, after any creation. */
  public Optional<TableDescription> table() {
    return Optional.ofNullable(target.admitted() == null ? live : target.admitted());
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
    return target.isMissing();
  }

  private FrameKeys keys() {
    return new FrameKeys(options, flat, live, isMissing());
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
    if (reach != Reach.NONE) {
      takeConstantFromTable();
    }
    checkOptions(stream);
    boolean appends = reach == Reach.CREATE && replaced == null; // only a run knows the save mode
    if (appends) {
      VersionRules.checkOptions(options);
    }
    letters = DeadLetterCheck.run(options, queryId, reach == Reach.CREATE);
    boolean waitsForever = streaming || (enclosing != null && options.commitOn().onDisk());
    config = SenderSettings.of(options, waitsForever, senderId(), TaskSlots.lanes(options));
    if (reach != Reach.NONE) {
      boolean waits = options.is(SfOption.INITIAL_CONNECT, "wait");
      target.connect(config.connectSettings(), waits, number);
    }
    String table = options.text(SfOption.TABLE).orElse(null);
    if (staged && target.server() != null) {
      target.recoverOverwrite(table);
    }
    boolean answers = table != null && target.server() != null && target.lookUp(table, staged);
    live = target.live();
    onMissing = onMissing(table, answers);
    if (isMissing() && onMissing.creates()) {
      defineNewTable();
    }
    options = ImpliedOptions.of(options, schema, live, SparkRules.updates(options, stream));
    options = SparkRules.withLinger(options, stream);
    List<String> keys = live == null ? null : live.dedupKeys();
    SparkRules.duplicatesWarning(options, stream, keys).ifPresent(warnings::add);
    if (streaming && reach == Reach.CREATE) {
      SparkRules.appendWarning(options, stream, live).ifPresent(warnings::add);
    }
    if (live != null && replaced != null && options.on(SfOption.OVERWRITE_SCHEMA)) {
      Map<String, RecordedType> types =
          options.on(SfOption.RECORD_TYPES)
              ? new ServerTables(config.connectSettings())
                  .run((sql, host) -> RecordedTypes.of(sql, host, live))
              : Map.of();
      SchemaOverwrite.check(options, schema, live, types);
    }
    plan = SchemaCheck.plan(options, schema, live);
    if (plan.designated() == null) {
      checkServerTime(table);
    }
    requireKeysForVersions();
    if (appends) {
      VersionRules.checkColumn(options, plan);
    }
    fitToRecord();
    if (newTime == null) {
      StartWarnings.ofServerTime(
              new OwnTimestamps(options, plan, live), connectFailure().isPresent())
          .ifPresent(warnings::add);
    }
    StartWarnings.ofUnits(options, plan).ifPresent(warnings::add);
    queryRules.run();
    if (table == null) {
      SenderSettings.table(options, plan, "<table_column>", onMissing); // validates the DDL options
      return;
    }
    spec = SenderSettings.table(options, plan, table, onMissing);
    if (answers) {
      if (reach == Reach.CREATE && !staged) {
        MarkerCheck.run(options, target.sql(), target.server(), live, isMissing());
      }
      admit(reach);
    }
    if (newTime != null && target.admitted() != null) {
      newTime.record(new ServerTables(config.connectSettings()), target.admitted());
    }
    var partitions = new PartitionColumns(options, schema);
    if (partitions.areNamed() && target.admitted() != null && reach != Reach.READ) {
      partitions.settle(new ServerTables(config.connectSettings()), target.admitted(), replaced);
    }
    checkValues(reach);
    if (reach == Reach.CREATE && live != null && !staged) { // a staged write finds out by itself
      target.warnOfMissingRows();
    }
  }

  /** A stream needs neither its timestamp nor its keys as options if the table has the constant. */
  private void takeConstantFromTable() {
    boolean hasKeys = options.isSet(SfOption.DEDUP_KEYS) || options.isSet(SfOption.UPDATE_KEYS);
    boolean isComplete =
        options.isSet(SfOption.TIMESTAMP)
            ? hasKeys || !ConstantTime.isAskedBy(options)
            : options.on(SfOption.SERVER_TIMESTAMP);
    if (!streaming || isComplete || !options.isSet(SfOption.TABLE)) {
      return;
    }
    TableDescription table = TargetLookup.peek(options).orElse(null);
    options = ConstantTime.impliedBy(table, options);
    if (!hasKeys && HiddenTime.isConstantIn(table) && !table.dedupKeys().isEmpty()) {
      options = options.with(SfOption.DEDUP_KEYS, String.join(",", table.dedupKeys()));
    }
  }

  /**
   * By default, a table is created only once. A stream that is past its first micro-batch has
   * written its table, and a new one would hide the loss of those rows. The function of {@code
   * foreachBatch} may name a new table at any time, so its caller checks a missing one.
   */
  private OnMissingTable onMissing(@Nullable String table, boolean answers) {
    if (options.createsTable()) {
      return OnMissingTable.CREATE;
    }
    boolean mayBeNew =
        table == null
            || (answers ? isMissing() && !(streaming && resumes()) : !isIdle && !resumes());
    return options.mayCreateTable() && mayBeNew ? OnMissingTable.CREATE_ONCE : OnMissingTable.FAIL;
  }

  private boolean resumes() {
    EnclosingBatch batch = streaming ? MicroBatches.enclosingBatch() : enclosing;
    return batch != null && batch.number() > 0;
  }

  /** Within {@link #alsoCheck}: whether the table is about to be created, and no option says so. */
  public boolean createsByDefault() {
    return isMissing() && onMissing == OnMissingTable.CREATE_ONCE;
  }

  private void defineNewTable() {
    if (!options.createsTable()) { // another spelling would give later writes other lanes
      options = options.with(SfOption.CREATE_TABLE, "on");
    }
    boolean namesTime = options.isSet(SfOption.TIMESTAMP) || options.on(SfOption.SERVER_TIMESTAMP);
    Optional<String> date = new PartitionColumns(options, schema).date();
    if (!namesTime && date.isPresent()) {
      options = options.with(SfOption.TIMESTAMP, date.get());
    } else if (!namesTime) {
      newTime =
          new NewTableTime(flat, frame, streaming ? null : rows.get().orElse(null), streaming);
      options = newTime.addTo(options);
      newTime.warning().ifPresent(warnings::add);
    }
  }

  /** Rejects rows that must not get the server's time. */
  private void checkServerTime(@Nullable String table) {
    if (isMissing() && !onMissing.creates() && options.mayCreateTable()) {
      return; // the loss of the table is the error to report
    }
    boolean isHidden = newTime != null || (live != null && HiddenTime.hides(live.designated()));
    if (streaming && !isIdle && (!isHidden || options.isSet(SfOption.UPDATE_KEYS))) {
      OptionRules.requireTimestamp(options);
    }
    OptionRules.checkServerTime(options);
    Optional<SfException> unused = new OwnTimestamps(options, plan, /* table= */ null).rejection();
    if (table == null && unused.isPresent()) {
      throw unused.get();
    }
  }

  /** Gives the rows of a batch write, which are read if they decide a new table's time. */
  public void rowsFrom(Supplier<Optional<Dataset<?>>> source) {
    rows = source;
  }

  /** Rejects a write that would invent or erase values. Comes after the table's own checks. */
  private void checkValues(Reach reach) throws InterruptedException {
    TableDescription table = live == null ? target.admitted() : live;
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
    var stored = new StoredValues(target.sql(), target.server(), table);
    var rules = new ValueRules(stored, options, plan, schema);
    boolean mayReplaceAll = // a preview is not told the save mode
        reach == Reach.READ
            ? options.isSet(SfOption.ALLOW_TRUNCATE) && options.on(SfOption.ALLOW_TRUNCATE)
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
      guards = rules.checkStream(resumes());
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

  /** Accepts any lookup of the table since this time, in clock nanoseconds. */
  public void asOf(long time) {
    target.asOf(time);
  }

  /** Since when the checks have accepted a lookup of the table; null if they needed none. */
  @Nullable
  public Long lookupBegan() {
    return target.lookupBegan();
  }

  /** Makes these the checks of a staged write. */
  public void forStagedWrite() {
    staged = true;
  }

  /** If the record cannot be read now, each lane asks for it again. */
  private void fitToRecord() throws InterruptedException {
    ZoneId session = Sessions.zone();
    recorded = new RecordedColumns(session, null);
    if (live == null || !recorded.mustLookUp(plan, options, live)) {
      return;
    }
    try {
      var types = RecordedTypes.forWrite(target.sql(), target.server(), target.state());
      if (recorded.missingZone(plan, options, live, types).isPresent()) {
        types = RecordedTypes.afterCreation(target.sql(), target.server(), live);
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
    // The driver commits rows with versions, and ignores the slower copy of a task.
    if (streaming
        && SparkRules.updates(options, stream)
        && !options.isSet(SfOption.VERSION_COLUMN)) {
      SparkRules.speculationWarning("outputMode(\"update\") runs", conf).ifPresent(warnings::add);
    }
  }

  private static SparkConf sparkConf() {
    return SparkEnv.get() == null ? new SparkConf() : SparkEnv.get().conf();
  }

  private void requireKeysForVersions() {
    boolean keyless =
        live != null
            ? live.dedupKeys().isEmpty()
            : isMissing() && options.createsTable() && !options.isSet(SfOption.DEDUP_KEYS);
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

  private void log() {
    // The state logs a stream's outage, but learns of a staged write only after its wait.
    if (connectFailure().isPresent() && (enclosing == null || staged)) {
      WarningLog.warn(
          LOG,
          WarningCode.SERVER_UNAVAILABLE,
          "No server was reached at the start: {}. The {} continues and {}. Try: questdb-sf check"
              + " {}",
          connectFailure().orElseThrow().describe(),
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
    StartWarnings.ofJars().ifPresent(all::add);
    all.addAll(options.ignoredWarnings().withoutEffect());
    all.addAll(warnings);
    return all;
  }

  /** Why no server was reached, after {@link #run}; empty if one was. */
  public Optional<HostRound> connectFailure() {
    return target.connectFailure();
  }

  /** Checks the table against the plan. */
  private void admit(Reach reach) throws InterruptedException {
    if (reach == Reach.READ && isMissing()) {
      if (options.createsTable()) {
        target.verifyNew(spec);
      }
      return;
    }
    OnMissingTable action = reach == Reach.READ ? OnMissingTable.FAIL : onMissing;
    // Tasks cannot ask about old rows if they write to a staging table, or store in an outage.
    boolean expires = live != null && live.ttl().isPresent();
    target.admit(
        SenderSettings.table(options, plan, spec.table(), action),
        /* backfilled= */ staged || (expires && options.commitOn().onDisk()));
  }

  /** After {@link #run}: the omitted columns whose values a staged commit must keep, if any. */
  public Optional<OmittedColumns> omittedColumns() {
    return Optional.ofNullable(omitted).filter(columns -> !columns.isEmpty());
  }

  /** The login that the checks have failed for; empty if they have failed for another reason. */
  public Optional<ConnectSettings> refusedLogin(SfException failure) {
    return failure.code() == ErrorCode.AUTH_FAILED && config != null
        ? Optional.of(config.connectSettings())
        : Optional.empty();
  }
}
