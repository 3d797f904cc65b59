package org.questdbsf.spark.write.start;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.annotation.Nullable;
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
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.spark.deadletter.DeadLetterCheck;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.ExactWrites;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.options.TxnOptions;
import org.questdbsf.spark.query.BatchResults;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.query.StreamPlan.Grouping;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.ImpliedOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.OwnTimestamps;
import org.questdbsf.spark.write.plan.RecordedColumns;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.questdbsf.spark.write.plan.TextColumns;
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
  private final TargetLookup target = new TargetLookup(warnings::add);
  private final StartOptions ofOptions;
  private final MissingTable creation;

  @Nullable private Replaced replaced; // null for an append
  @Nullable private OmittedColumns omitted;
  private RowGuards guards = RowGuards.NONE;
  private Runnable queryRules = () -> {};
  private SfOptions options;
  private SenderConfig config;
  @Nullable private TableDescription live; // the table before any creation
  private boolean staged;
  private boolean mayHaveExpired;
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
    this.schema = flat.schema();
    this.streaming = streaming;
    this.queryId = queryId;
    this.enclosing = streaming ? null : MicroBatches.enclosingBatch();
    this.ofOptions = new StartOptions(streaming, enclosing);
    this.creation = new MissingTable(flat, frame, streaming, enclosing, target);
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
    LaneSettings settings = settings();
    StartLog.log(settings, flat, connectFailure().filter(any -> enclosing == null || staged));
    return settings;
  }

  /**
   * Plans a stream that has no input yet, far enough to send the rows of earlier runs. It creates
   * nothing, logs nothing, and asks a server only if the options lack the timestamp.
   *
   * @throws SfException if a check fails
   */
  public LaneSettings withoutServer(long number) throws InterruptedException {
    this.number = number;
    creation.forIdleStream();
    options = ofOptions.withConstantOfTable(options);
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
            || (creation.action() == OnMissingTable.CREATE_ONCE && target.times() != null);
    return new LaneSettings(
        options,
        config,
        plan,
        streaming,
        queryId,
        number,
        senderId(),
        mustStay ? OnMissingTable.FAIL : creation.action(), // it exists now; losing it is an error
        mayHaveExpired && target.times() != null ? target.times().withExpired() : target.times(),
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
    var rules =
        new ForeachBatchRules(
            options, keys().ofTable(), enclosing != null, StartOptions.sparkConf());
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

  /** Whether the table has deduplication keys. For an unknown one, the options decide. */
  public boolean hasKeys() {
    return live == null ? ExactWrites.expectKeys(options) : !live.dedupKeys().isEmpty();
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
      options = ofOptions.withConstantOfTable(options);
    }
    ofOptions.check(options, stream, senderId()).ifPresent(warnings::add);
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
    options = creation.decide(options, answers, warnings::add);
    options = ImpliedOptions.of(options, schema, live, SparkRules.updates(options, stream));
    options = SparkRules.withLinger(options, stream);
    if (!hasKeys() && replaced == null && (live != null || isMissing())) {
      ExactWrites.checkLinger(options);
    }
    if (appends && !streaming) {
      options = TxnOptions.ofAppend(options, hasKeys(), Sessions::setting);
    }
    List<String> keys = live == null ? null : live.dedupKeys();
    SparkRules.duplicatesWarning(options, stream, keys).ifPresent(warnings::add);
    if (streaming && reach == Reach.CREATE) {
      SparkRules.appendWarning(options, stream, live).ifPresent(warnings::add);
    }
    if (live != null && replaced != null && options.on(SfOption.OVERWRITE_SCHEMA)) {
      SchemaOverwrite.check(options, schema, live, config.connectSettings());
    }
    plan = SchemaCheck.plan(options, schema, live);
    if (plan.designated() == null) {
      creation.checkServerTime(options, plan);
    }
    VersionRules.requireKeys(options, live, isMissing());
    if (appends) {
      VersionRules.checkColumn(options, plan);
    }
    RecordFit fit = RecordFit.of(plan, options, target);
    plan = fit.plan();
    recorded = fit.recorded();
    if (!creation.choosesTime()) {
      StartWarnings.ofServerTime(
              new OwnTimestamps(options, plan, live), connectFailure().isPresent())
          .ifPresent(warnings::add);
    }
    StartWarnings.ofUnits(options, plan).ifPresent(warnings::add);
    queryRules.run();
    if (table == null) {
      SenderSettings.table(
          options, plan, "<table_column>", creation.action()); // validates the DDL options
      return;
    }
    spec = SenderSettings.table(options, plan, table, creation.action());
    if (answers) {
      if (reach == Reach.CREATE && !staged) {
        MarkerCheck.run(options, target.sql(), target.server(), live, isMissing());
        mayHaveExpired = MarkerCheck.mayHaveExpired(options, target.sql(), target.server(), live);
      }
      admit(reach);
    }
    creation.recordChoice(config.connectSettings());
    var partitions = new PartitionColumns(options, schema);
    if (partitions.areNamed() && target.admitted() != null && reach != Reach.READ) {
      partitions.settle(new ServerTables(config.connectSettings()), target.admitted(), replaced);
    }
    checkValues(reach);
    if (appends && live != null && !LiveHistory.isGivenUp(options.allowed())) {
      target.protectLiveHistory(); // a write that replaces rows has its own rules
    }
    if (reach == Reach.CREATE && live != null && !staged) { // a staged write finds out by itself
      target.warnOfMissingRows();
    }
  }

  /** Within {@link #alsoCheck}: whether the table is about to be created, and no option says so. */
  public boolean createsByDefault() {
    return isMissing() && creation.action() == OnMissingTable.CREATE_ONCE;
  }

  /** Gives the rows of a batch write, which are read if they decide a new table's time. */
  public void rowsFrom(Supplier<Optional<Dataset<?>>> source) {
    creation.rowsFrom(source);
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
      guards = rules.checkStream(creation.resumes());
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

  private String senderId() {
    return options.senderId(enclosing == null ? queryId : enclosing.streamId());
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
    OnMissingTable action = reach == Reach.READ ? OnMissingTable.FAIL : creation.action();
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
