package org.questdbsf.spark.write.start;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.apache.spark.sql.Dataset;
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
import org.questdbsf.net.HostRound;
import org.questdbsf.spark.deadletter.DeadLetterCheck;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.ImpliedOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.NewTables;
import org.questdbsf.spark.write.plan.OwnTimestamps;
import org.questdbsf.spark.write.plan.RecordedColumns;
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.spark.write.plan.RowGuards;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.TableValues;
import org.questdbsf.spark.write.plan.TableValues.Fact;
import org.questdbsf.spark.write.plan.TableValues.Objection;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.questdbsf.spark.write.plan.TxnOptions;
import org.questdbsf.staged.request.Replaced;
import org.slf4j.Logger;

/**
 * Runs on the driver before the first row of a query run: checks the options and the schema, and
 * makes one bounded attempt to reach a server. Fails if a server refuses the query or the settings
 * fit no server. If no server answers, it logs one warning and the query continues. A {@link
 * DryRun} takes the same steps without a write. An instance serves one call.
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
  private List<String> omittedInStream = List.of();
  @Nullable private RowGuards.Values valuesAtRestart;
  private Consumer<WriteFacts> queryRules = facts -> {};
  private SfOptions options;
  private SenderConfig config;
  @Nullable private TableDescription live; // the table before any creation
  private boolean staged;
  private boolean isAtomicAppend;
  private boolean hasLookedUp;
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

  private LaneSettings settings() {
    boolean mustStay =
        (target.server() != null && spec != null && options.is(SfOption.ON_MISSING_TABLE, "fail"))
            || (creation.action() == OnMissingTable.CREATE_ONCE && target.times() != null);
    List<String> keys = live == null ? List.of() : List.copyOf(live.dedupKeys());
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
        keys,
        Route.ofAppend(options, keys, /* isTableKnown= */ target.times() != null),
        recorded,
        letters,
        enclosing,
        guards());
  }

  private RowGuards guards() {
    boolean isSeen = target.admitted() != null;
    var own = new OwnTimestamps(options, plan, target.admitted());
    return new RowGuards(
        omittedInStream,
        valuesAtRestart,
        Set.of(),
        creation.resumes(),
        own.fallBackToServer(),
        isSeen ? NewTables.PLAIN : creation.forLanes(options));
  }

  /**
   * Adds rules that need the write's query. {@link #run} applies them once it has looked the table
   * up, and before it creates the table.
   */
  public void alsoCheck(Consumer<WriteFacts> rules) {
    queryRules = rules;
  }

  /** What the checks have found so far. */
  public WriteFacts facts() {
    return new WriteFacts(
        options,
        flat,
        plan,
        config == null ? List.of() : config.endpoints(),
        live,
        Optional.ofNullable(target.admitted() == null ? live : target.admitted()),
        target.isMissing(),
        creation.action(),
        target.lookupBegan(),
        enclosing != null,
        warnings::add);
  }

  /** Takes the steps for a {@link DryRun}, and returns what the server has shown. */
  TargetLookup rehearse(Reach reach) throws InterruptedException {
    check(SparkRules.impliedBy(options), reach);
    return target;
  }

  /** What the write requires of its table; null if the rows name the tables. */
  @Nullable
  TableSpec spec() {
    return spec;
  }

  SenderConfig config() {
    return config;
  }

  /** As {@link #warnings}, without those of the process and of the option ignore_warnings. */
  List<Warning> ownWarnings() {
    return warnings;
  }

  /** What the checks may do on a server. */
  enum Reach {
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
    hasLookedUp = answers;
    live = target.live();
    options = creation.decide(options, answers, warnings::add);
    options = ImpliedOptions.of(options, schema, live, SparkRules.updates(options, stream));
    options = SparkRules.withLinger(options, stream);
    if (!facts().hasKeys() && replaced == null && (live != null || target.isMissing())) {
      ExactWrites.checkLinger(options);
    }
    if (appends && !streaming) {
      options = TxnOptions.ofAppend(options, facts().hasKeys(), Sessions::setting);
    }
    if (isAtomicAppend && answers && !facts().hasKeys()) {
      options = ExactWrites.keepingMarkers(options, MicroBatches.isInStream());
      staged = options.on(SfOption.ATOMIC);
    }
    List<String> keys = live == null ? null : live.dedupKeys();
    SparkRules.duplicatesWarning(options, stream, keys).ifPresent(warnings::add);
    if (streaming && reach == Reach.CREATE) {
      SparkRules.appendWarning(options, stream, live).ifPresent(warnings::add);
    }
    if (live != null && replaced != null && options.on(SfOption.OVERWRITE_SCHEMA)) {
      SchemaOverwrite.check(options, schema, live, config.connectSettings());
    }
    VersionRules.requireNoKey(options, live);
    plan = SchemaCheck.plan(options, schema, live);
    if (plan.designated() == null) {
      creation.checkServerTime(options, plan);
    }
    VersionRules.requireKeys(options, live, target.isMissing());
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
    queryRules.accept(facts());
    if (table == null) {
      SenderSettings.table(
          options, plan, "<table_column>", creation.action()); // validates the DDL options
      return;
    }
    spec = SenderSettings.table(options, plan, table, creation.action());
    if (answers) {
      if (reach == Reach.CREATE && !staged) {
        MarkerCheck.run(options, target.sql(), target.server(), live, target.isMissing());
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
      // A write that replaces rows has its own rules.
      target.protectLiveHistory(/* isInStream= */ streaming || enclosing != null);
    }
    if (reach == Reach.CREATE && live != null && !staged) { // a staged write finds out by itself
      target.warnOfMissingRows();
    }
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
    var stored = new StoredValues(target.sql(), target.server(), table);
    var values = new TableValues(options, plan, table);
    var omissions = new Omissions(stored, values, enclosing, /* upserts= */ replaced == null);
    for (Objection objection :
        values.objections(factsOfValues(reach, omissions), config.connectSettings())) {
      if (!objection.clearance().isGiven(stored)) {
        throw objection.error().get();
      }
    }
    // The omitted values depend on the save mode, or on the stream's checkpoint.
    if (reach != Reach.CREATE) {
      return;
    }
    if (streaming || enclosing != null) {
      omittedInStream = values.omitted().names();
    }
    if (streaming) {
      valuesAtRestart = omissions.checkStream(creation.resumes());
    } else {
      omitted = omissions.checkBatch();
      if (!omitted.isEmpty() && !staged) {
        LOG.info(
            "The rows lack the {}, so they are staged to check that no value is lost.", omitted);
        staged = true;
        admit(reach); // a staged write needs more of the table's description
      }
    }
  }

  private Set<Fact> factsOfValues(Reach reach, Omissions omissions) {
    Set<Fact> facts = EnumSet.noneOf(Fact.class);
    boolean mayReplaceAll = // a preview is not told the save mode
        reach == Reach.READ
            ? options.isSet(SfOption.ALLOW_TRUNCATE) && options.on(SfOption.ALLOW_TRUNCATE)
            : replaced instanceof Replaced.All;
    if (!mayReplaceAll || options.isSet(SfOption.REPLACE_WHERE)) {
      facts.add(Fact.KEEPS_ROWS);
    }
    boolean mayBeStream =
        reach == Reach.TABLE || (reach == Reach.READ && (streaming || enclosing != null));
    if (mayBeStream || omissions.hasPassed()) {
      facts.add(Fact.HAS_PASSED);
    } else if (creation.resumes()) {
      facts.add(Fact.RESUMES);
    }
    return facts;
  }

  /** Says which old rows the write replaces; null for an append. */
  public void replaces(@Nullable Replaced rows) {
    replaced = rows;
  }

  /** Accepts any lookup of the table since this time, in clock nanoseconds. */
  public void asOf(long time) {
    target.asOf(time);
  }

  /** Makes these the checks of a staged write. */
  public void forStagedWrite() {
    staged = true;
  }

  /** Makes these the checks of an append with {@code atomic=on}, which may not need staging. */
  public void forAtomicAppend() {
    staged = true;
    isAtomicAppend = true;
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

  /** After {@link #run}: whether a server has described the table, or has said that it has none. */
  public boolean hasLookedUp() {
    return hasLookedUp;
  }

  /** Why no server was reached, after {@link #run}; empty if one was. */
  public Optional<HostRound> connectFailure() {
    return target.connectFailure();
  }

  /** Checks the table against the plan. */
  private void admit(Reach reach) throws InterruptedException {
    if (reach == Reach.READ && target.isMissing()) {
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
        /* backfilled= */ staged || (expires && options.commitOn().onDisk()),
        config.reconnectMaxDurationMillis());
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
