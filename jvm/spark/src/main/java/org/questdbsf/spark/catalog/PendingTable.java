package org.questdbsf.spark.catalog;

import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.advice.statement.FormatWrite;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.ExistingTables;
import org.questdbsf.spark.catalog.table.TableDefinition;
import org.questdbsf.spark.catalog.table.TableNames;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.monitor.VisibilityWait;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.overwrite.OverwriteMode;
import org.questdbsf.spark.overwrite.Replacement;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.read.OwnReads;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.SfTable;
import org.questdbsf.spark.write.SfWrite;
import org.questdbsf.spark.write.SinkWrite;
import org.questdbsf.spark.write.VersionOrder;
import org.questdbsf.spark.write.WriteMode;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.TxnOptions;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.start.DryRun;
import org.questdbsf.spark.write.start.SparkRules;
import org.questdbsf.spark.write.start.TimeChoice.Occasion;
import org.questdbsf.staged.ending.Rollback;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Replaced;
import org.slf4j.Logger;

/**
 * The target of CREATE TABLE AS SELECT or of REPLACE. A new table is defined when its write begins,
 * because only then are the options of {@code saveAsTable} known. It gets its name when the write
 * has succeeded. Spark's own REPLACE would drop the old table first. Here it is the sink's
 * overwrite or a {@link Replacement}, and is refused if the statement contradicts the table.
 */
public final class PendingTable implements StagedTable, WriteTarget, CatalogWrite.Target {
  private static final Logger LOG = EscapingLogger.of(PendingTable.class);

  /**
   * The option by which a statement that is run again says that its {@link TimeTrial} has failed.
   */
  static final String TRIED = "__time_was_tried";

  private final SparkSession session = SparkSession.active();
  private final boolean ifAbsent = PlanLookup.ignoresExisting();
  private final SparkCache cached;
  private final CatalogOptions options;
  private final Identifier spelling;
  private final String name;
  private final StructType schema;
  private final Map<String, String> properties;
  private final TableDescription replaced; // null if the table is new
  private IfNameTaken rival = ifAbsent ? IfNameTaken.SKIP : IfNameTaken.FAIL;
  private boolean saves; // whether it is known to be a saveAsTable
  private boolean usesSlots;
  private boolean orCreates;
  private Answer replacesAll = Answer.YES; // unless the write's option says otherwise
  private TableDescription created;
  private StagedRun replacement; // null unless the table is new, or gets a new definition
  private SfWrite write;
  private Dataset<?> rows; // null if there are none, or Spark does not show them
  private Map<String, String> given;
  private TableDefinition definition;
  private TimeTrial trial;

  public PendingTable(
      SparkCache cached,
      CatalogOptions options,
      Identifier spelling,
      StructType schema,
      Map<String, String> properties,
      TableDescription replaced) {
    this.options = options;
    this.cached = cached;
    this.spelling = spelling;
    this.name = TableNames.inQuestDb(spelling).orElseThrow();
    this.schema = schema;
    this.properties = properties;
    this.replaced = replaced;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return schema;
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(
        TableCapability.BATCH_WRITE, TableCapability.TRUNCATE, TableCapability.ACCEPT_ANY_SCHEMA);
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    return new CatalogWrite(name, this, info, plan, null);
  }

  @Override
  public boolean isReadBy(WritePlan plan) {
    return new OwnReads(plan, name, options::connection).mayExist();
  }

  @Override
  public boolean replacesTable() {
    return replaced != null;
  }

  @Override
  public RuntimeException unsupported(String message) {
    return SinkException.of(OptionRules.unsupported(message));
  }

  /**
   * Takes note of whether the statement names a format, as {@code saveAsTable} always does. Spark
   * runs an append to a missing table as a creation, and does not say which of them it is.
   */
  public PendingTable creates(boolean withFormat) {
    saves = withFormat && PlanLookup.isSql() == Answer.NO;
    rival = saves && !ifAbsent ? IfNameTaken.APPEND : rival;
    return this;
  }

  /** Makes this a CREATE OR REPLACE, which is also how Spark runs saveAsTable in overwrite mode. */
  public PendingTable orCreate(boolean withFormat) {
    orCreates = true;
    rival = creates(withFormat).saves ? IfNameTaken.OVERWRITE : rival;
    // The session's mode applies to saveAsTable, which always names a format, and not to SQL.
    if (withFormat && OverwriteMode.isDynamicSession()) {
      replacesAll = PlanLookup.isSql();
    }
    return this;
  }

  @Override
  public Write planned(SinkWrite planned, LogicalWriteInfo info, WritePlan plan, boolean replaces) {
    return options.has(SfOption.VERSION_COLUMN, info.options())
        ? VersionOrder.of(
            planned,
            new SfTable(
                session, info.schema(), options.forNew(name, stated(info.options())), Features.ALL),
            info,
            info.schema(),
            plan)
        : planned;
  }

  @Override
  public SfWrite open(LogicalWriteInfo info, WritePlan plan, Replaced asked, boolean streaming) {
    given = stated(info.options());
    SfOptions ofWrite = options.forWrite(name, given, false);
    return ofWrite.ignoredWarnings().during(() -> open(info, plan, ofWrite));
  }

  private SfWrite open(LogicalWriteInfo info, WritePlan plan, SfOptions ofWrite) {
    SparkRules.checkReplacement(ofWrite); // here, so that the error names no staging table
    boolean isAppend = saves && replaced == null && !orCreates;
    if (!isAppend) {
      TxnOptions.reject(ofWrite);
    }
    // Only an append to the table itself leaves the marker by which its retry is skipped.
    boolean hasVersion =
        isAppend
            && TxnOptions.ofAppend(ofWrite, ExactWrites.expectKeys(ofWrite), Sessions::setting)
                .isSet(SfOption.TXN_VERSION);
    if (keepsIds() && NullIds.position(new FlatSchema(ofWrite, info.schema()).schema()) < 0) {
      new OwnReads(plan, name, options::connection).rejectLossOfIds(SfOptions.target(name));
    }
    boolean hasCondition = ofWrite.isSet(SfOption.REPLACE_WHERE);
    if (replaced == null && !orCreates) {
      OptionRules.checkAppend(ofWrite);
    }
    boolean isWhole = !hasCondition && byMode(ofWrite) instanceof Replaced.All;
    TableDescription target = replaced;
    if (replaced == null || isWhole) {
      rows = plan.rows().get().orElse(null);
      define(
          info.schema(),
          given.remove(TRIED) == null ? Occasion.WRITE : Occasion.WRITE_WITHOUT_TRIAL);
      // A partial overwrite creates its table empty, because other jobs may bring their rows at
      // once.
      target =
          replaced != null && changesOnlyRows() ? replaced : create(plan, isWhole && !hasVersion);
    }
    CatalogTable table = new CatalogTable(cached, spelling, options, target);
    if (replaced == null) {
      given.put(SfOption.ALLOW_TRUNCATE.key(), "on");
    }
    if (saves && replaced == null && replacement != null && ofWrite.commitOn().onDisk()) {
      if (definition.trial().isEmpty() && !ifAbsent && !ofWrite.on(SfOption.ATOMIC)) {
        return throughSlots(table, info, plan);
      }
      WarningLog.warn(
          LOG,
          WarningCode.SF_DIR_NOT_USED,
          "This first write to table '{}' keeps no rows in sf_dir, because it may have to be"
              + " undone. To use sf_dir, append with the option timestamp.",
          name);
    }
    SfTable sink =
        replaced == null
            ? table.sinkWithoutSlots(info.schema(), given)
            : table.sink(info.schema(), given, false);
    Replaced removed =
        hasCondition ? OverwriteMode.where(ofWrite, table.readTable()) : byMode(ofWrite);
    write =
        new SfWrite(sink, info.queryId(), info.schema(), plan, hasVersion ? null : removed)
            .into(replacement);
    return write;
  }

  /** What the statement replaces if it has no {@code replaceWhere}. */
  private Replaced byMode(SfOptions ofWrite) {
    boolean bySession = !ofWrite.isSet(SfOption.PARTITION_OVERWRITE_MODE);
    boolean replaces = replaced != null || (orCreates && !ofWrite.isSet(SfOption.SF_DIR));
    Replaced removed =
        replaces ? OverwriteMode.of(ofWrite, bySession && isDynamicSave()) : new Replaced.All();
    return ofWrite.on(SfOption.RECORD_TYPES) ? removed : OverwriteMode.withoutRecord(removed);
  }

  /**
   * Rows in a slot may arrive after the job, so the table gets its name before them, as soon as the
   * write has passed its checks. It then stays, even if the write fails.
   */
  private SfWrite throughSlots(CatalogTable staged, LogicalWriteInfo info, WritePlan plan) {
    Replacement.run(
        options,
        name,
        () -> {
          SfOptions ofSink = staged.sink(info.schema(), given, false).options();
          new DryRun(ofSink, info.schema(), false, info.queryId()).rehearse();
          replacement.commitWithoutRows();
        });
    usesSlots = true;
    var table =
        new CatalogTable(cached, spelling, options, ExistingTables.require(options.server(), name));
    write =
        new SfWrite(
            table.sink(info.schema(), given, false), info.queryId(), info.schema(), plan, null);
    return write;
  }

  @Override
  public String catalog() {
    return cached.catalog();
  }

  @Override
  public SfException corrected(
      SfException refusal, LogicalWriteInfo info, WritePlan plan, boolean replaces) {
    var correction =
        new CatalogCorrection(
            refusal,
            cached.catalog(),
            name,
            options.withoutOwnAddr(stated(info.options())),
            OptionDraft.Use.BATCH);
    if (!saves || ifAbsent) {
      return correction.withoutStatement();
    }
    if (!orCreates && correction.isPlain() && Streams.isOnThisThread()) {
      Map<String, String> all = options.forFormat(name, correction.options());
      if (all.getOrDefault(SfOption.EXACTLY_ONCE.key(), "off").matches("(?i)on|true")) {
        // Spark runs this append as a creation, which exactly_once refuses.
        return new FormatWrite(all, info.schema())
            .restated(correction.withoutStatement(), WriteMode.APPEND);
      }
    }
    correction.checkedBy(corrected -> {
      SfTable sink =
          new SfTable(session, info.schema(), options.forNew(name, corrected), Features.ALL);
      SparkRules.checkReplacement(sink.options());
    });
    return orCreates ? correction.ofOverwrite() : correction.ofAppend();
  }

  private boolean isDynamicSave() {
    if (replacesAll == Answer.UNKNOWN) {
      throw OptionRules.unsupported(
          "Cannot tell whether this statement replaces all of table '%s' or some partitions. Set the write's option partitionOverwriteMode, or remove USING."
              .formatted(name));
    }
    return replacesAll == Answer.NO;
  }

  private Map<String, String> stated(Map<String, String> ofWrite) {
    Map<String, String> all = CatalogOptions.lowerCase(ofWrite);
    all.putAll(properties);
    return all;
  }

  @Override
  public BatchWrite watched(BatchWrite batch) {
    if (definition == null) {
      return batch;
    }
    trial = definition.trial().map(bounds -> new TimeTrial(batch, bounds, () -> {})).orElse(null);
    if (trial == null) {
      definition.logChoice();
    }
    return trial == null ? batch : trial;
  }

  private void define(StructType columns, Occasion occasion) {
    if (replaced != null && (!replaced.walEnabled() || !replaced.isPartitioned())) {
      throw notReplaced(); // the catalog creates no such table
    }
    if (replaced != null) {
      given.putAll(
          TableProperties.inherited(
              replaced,
              new CatalogTable(cached, spelling, options, replaced).readTable().storedSchema(),
              options.forNew(name, given),
              columns));
    }
    StructType all = keepsIds() ? NullIds.withColumn(columns) : columns;
    if (rows == null
        && NullIds.position(columns) < 0
        && NullIds.isAmong(options.forNew(name, given).list(SfOption.DEDUP_KEYS))) {
      // SHOW CREATE TABLE names the key, but leaves out its column.
      StructField ids = NullIds.withColumn(new StructType()).fields()[0];
      all = columns.add(ids.name(), ids.dataType(), /* nullable= */ true, ids.metadata());
    }
    definition = new TableDefinition(options, name, all, given, rows, replaced, occasion);
    if (replaced != null && !definition.agreesWith(replaced)) {
      throw notReplaced();
    }
  }

  private boolean keepsIds() {
    return replaced != null && NullIds.isAmong(replaced.dedupKeys());
  }

  private boolean changesOnlyRows() {
    return definition.keepsPartitioningOf(options.server(), replaced)
        && definition.hasTimeOf(replaced)
        && definition.hasColumnsOf(replaced)
        && definition
            .typesToRecord()
            .equals(options.server().run((sql, host) -> RecordedTypes.of(sql, host, replaced)));
  }

  /** Creates the new table, under its own name or that of a staging table. */
  private TableDescription create(WritePlan plan, boolean staged) {
    ServerTables server = options.server();
    if (replaced != null) {
      Replacement.run(
          options,
          name,
          () -> {
            replacement = Replacement.replacing(options, replaced, given);
            if (plan != null) {
              new OwnReads(plan, name, options::connection).guard(replacement.prepared());
            }
            Replacement.create(replacement, server, replaced, definition);
          });
      return ExistingTables.require(server, replacement.write().stagingName());
    }
    if (staged) {
      Replacement.run(
          options,
          name,
          () -> {
            replacement = Replacement.creating(options, name, given, rival);
            replacement.defineTable(definition.statement(replacement.write().stagingName()));
          });
    } else {
      server.execute(definition.statement(name));
    }
    created = ExistingTables.require(server, staged ? replacement.write().stagingName() : name);
    definition.record(server, created, null);
    return created;
  }

  private SfException notReplaced() {
    return OptionRules.unsupported(
        ("Cannot replace table '%s' with another designated timestamp, partitioning, keys or TTL,"
             + " or without a write-ahead log. It has %s, and is unchanged. Leave these out of the"
             + " statement, or create a new table, drop this one and rename the new one.")
            .formatted(name, TableProperties.of(replaced)));
  }

  /** A statement without AS SELECT has no write, so all of its work is done here. */
  @Override
  public void commitStagedChanges() {
    if (trial != null && trial.failed()) {
      runAgain();
      return;
    }
    try {
      if (write == null) {
        given = stated(Map.of());
        define(schema, Occasion.DEFINITION);
        definition.checkNulls();
        create(null, false);
      }
      if (write == null || trial != null) {
        definition.logChoice();
      }
      if (write == null && replacement != null) {
        Replacement.run(options, name, replacement::commitWithoutRows);
      }
    } catch (SfException e) {
      throw SinkException.of(e);
    }
    if (usesSlots) { // programs read a new table right after its first write
      Replacement.run(name, () -> VisibilityWait.whileHealthy(name));
    }
    StagedRun.afterCommit(
        () -> cached.uncache(session, replaced == null ? name : replaced.name(), null));
  }

  private void runAgain() {
    WarningLog.status(
        LOG,
        "Some rows for table '{}' have no valid timestamp, so the statement starts again.",
        name);
    abortStagedChanges();
    boolean overwrites =
        replaced != null || options.forWrite(name, given, false).isSet(SfOption.REPLACE_WHERE);
    rows.write()
        .options(given)
        .option(TRIED, "true")
        .option(SfOption.PARTITION_OVERWRITE_MODE.key(), "static")
        .mode(overwrites ? "overwrite" : ifAbsent ? "ignore" : "error")
        .saveAsTable(TableNames.quoted(cached.catalog(), spelling));
  }

  @Override
  public void abortStagedChanges() {
    if (replacement != null) {
      replacement.close();
    } else if (created != null) {
      new Rollback(options.server(), created, options.patienceMillis(given)).run();
    }
  }
}
