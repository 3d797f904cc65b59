package org.questdbsf.spark.catalog;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.MetadataColumn;
import org.apache.spark.sql.connector.catalog.SupportsDeleteV2;
import org.apache.spark.sql.connector.catalog.SupportsMetadataColumns;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.advice.statement.Correction;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.Insertion;
import org.questdbsf.spark.catalog.table.TableNames;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.merge.KeyAdvice;
import org.questdbsf.spark.merge.MergeRun;
import org.questdbsf.spark.merge.catalyst.MergeTarget;
import org.questdbsf.spark.merge.catalyst.RowChange;
import org.questdbsf.spark.options.OptionDraft;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.overwrite.OverwriteMode;
import org.questdbsf.spark.overwrite.Replacement;
import org.questdbsf.spark.overwrite.RowCondition;
import org.questdbsf.spark.overwrite.catalyst.PartitionClause;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.read.OwnReads;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.read.catalyst.StreamedReads;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.wiring.Features;
import org.questdbsf.spark.write.SfTable;
import org.questdbsf.spark.write.SfWrite;
import org.questdbsf.spark.write.ShuffledWrite;
import org.questdbsf.spark.write.SinkWrite;
import org.questdbsf.spark.write.VersionOrder;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.RowMerge;

/** A table of the catalog, as it was when a statement looked it up. */
public final class CatalogTable
    implements SupportsRead,
        SupportsMetadataColumns,
        MergeTarget,
        SupportsDeleteV2,
        ReportsSinkMetrics,
        OwnReads.Reader,
        CatalogWrite.Target {
  /** With ACCEPT_ANY_SCHEMA Spark adds no casts; see {@link Insertion}. */
  static final Set<TableCapability> CAPABILITIES =
      Set.of(
          TableCapability.BATCH_READ,
          TableCapability.BATCH_WRITE,
          TableCapability.STREAMING_WRITE,
          TableCapability.TRUNCATE,
          TableCapability.OVERWRITE_BY_FILTER,
          TableCapability.OVERWRITE_DYNAMIC,
          TableCapability.ACCEPT_ANY_SCHEMA);

  private final Identifier spelling; // the name by which Spark knows it
  private final SparkCache cached;
  private final CatalogOptions options;
  private final TableDescription table;
  private final ReadTable read;
  private final TablePartitioning partitions;

  /** The user's session. A stream's thread has a copy, which does not know the stream. */
  private final SparkSession session = SparkSession.active();

  private PipelineTables.View inPipeline; // null outside of one
  private String streamId;
  private volatile SfTable stream; // the micro-batches find their run by it
  private SfTable idle; // before the first micro-batch
  private String idleId;

  public CatalogTable(
      SparkCache cached, Identifier spelling, CatalogOptions options, ReadTable read) {
    this.cached = cached;
    this.spelling = spelling;
    this.options = options;

    this.read = read;
    this.table = read.described();
    this.partitions = new TablePartitioning(options, table);
  }

  /** Loads a table whose name is known as the server spells it. */
  public CatalogTable(
      SparkCache cached, Identifier spelling, CatalogOptions options, TableDescription table) {
    this(
        cached,
        spelling,
        options,
        ReadTable.of(options.forRead(table.name(), Map.of()), SinkException::of));
  }

  /** Marks a table that a Declarative Pipeline has just loaded. */
  public CatalogTable in(PipelineTables pipeline) {
    inPipeline = pipeline.load(table);
    return this;
  }

  private boolean hidesDefinition() {
    return inPipeline != null && inPipeline.hidesDefinition();
  }

  @Override
  public String name() {
    return cached.catalog() + "." + table.name();
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return hidesDefinition() ? new StructType() : read.schema();
  }

  @Override
  public MetadataColumn[] metadataColumns() {
    return read.metadataColumns();
  }

  @Override
  public Transform[] partitioning() {
    if (inPipeline != null) {
      return partitions.hasOtherColumns() ? partitions.declared() : inPipeline.partitioning();
    }
    return partitions.shown();
  }

  @Override
  public Map<String, String> properties() {
    return hidesDefinition() ? Map.of() : TableProperties.of(table);
  }

  @Override
  public Set<TableCapability> capabilities() {
    return StreamedReads.ofCatalog(CAPABILITIES, name());
  }

  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap ofRead) {
    try {
      Map<String, String> all = options.forRead(table.name(), ofRead);
      if (!ofRead.isEmpty()) {
        ReadOptions.of(all); // the scan would refuse them without a correction
      }
      return read.newScanBuilder(new CaseInsensitiveStringMap(all));
    } catch (SfException e) {
      throw SinkException.of(
          new CatalogCorrection(
                  e,
                  cached.catalog(),
                  table.name(),
                  options.withoutOwnAddr(ofRead),
                  OptionDraft.Use.READ)
              .checkedBy(corrected -> ReadOptions.of(options.forRead(table.name(), corrected)))
              .ofRead());
    }
  }

  @Override
  public String catalog() {
    return cached.catalog();
  }

  @Override
  public SfException corrected(
      SfException refusal, LogicalWriteInfo info, WritePlan plan, boolean replaces) {
    boolean streaming = info.queryId().equals(Streams.current(session));
    OptionDraft.Use use = streaming ? OptionDraft.Use.STREAM : OptionDraft.Use.BATCH;
    var correction =
        new CatalogCorrection(
            refusal, cached.catalog(), table.name(), options.withoutOwnAddr(info.options()), use);
    boolean byName = streaming || plan.byName() == Answer.YES;
    if (replaces || !byName) {
      return correction.withoutStatement();
    }
    StructType rows = insertion().byName(info.schema());
    correction.checkedBy(corrected ->
        Correction.rehearse(sink(rows, corrected, streaming).options(), rows, streaming, true));
    return streaming ? correction.ofStream() : correction.ofAppend();
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    return new CatalogWrite(table.name(), this, info, plan, null);
  }

  @Override
  public SparkSession session() {
    return session;
  }

  @Override
  public boolean isReadBy(WritePlan plan) {
    return readsIn(plan).mayExist();
  }

  private OwnReads readsIn(WritePlan plan) {
    return new OwnReads(plan, table.name(), read::servers);
  }

  @Override
  public String destination() {
    return SfOptions.target(table.name());
  }

  @Override
  public RuntimeException unsupported(String message) {
    return SinkException.of(OptionRules.unsupported(message));
  }

  @Override
  public RuntimeException unsupported(String message, AdvisedSettings advised) {
    return SinkException.of(OptionRules.unsupported(message).with(advised));
  }

  @Override
  public List<String> keys() {
    return HiddenTime.visibleKeys(table);
  }

  @Override
  public String howToGiveKeys() {
    return keyAdvice().toGiveKeys();
  }

  @Override
  public String howToKeepLatest() {
    return keyAdvice().toKeepLatest();
  }

  private KeyAdvice keyAdvice() {
    return new KeyAdvice(cached.catalog(), spelling, table);
  }

  @Override
  public ReadTable readTable() {
    return read;
  }

  @Override
  public Write planned(SinkWrite write, LogicalWriteInfo info, WritePlan plan, boolean replaces) {
    if (options.has(SfOption.VERSION_COLUMN, info.options())) {
      StructType rows = insertion().matched(info.schema(), plan.byName());
      return VersionOrder.of(write, sink(rows, info.options(), false), info, rows, plan);
    }
    if (isExactlyOnce(info)) {
      boolean streaming = info.queryId().equals(Streams.current(session));
      StructType rows =
          streaming
              ? insertion().byName(info.schema())
              : insertion().matched(info.schema(), plan.byName());
      return ShuffledWrite.inRowIdOrder(
          write, sink(rows, info.options(), streaming), info, rows, plan);
    }
    return replaces
        ? write
        : ShuffledWrite.ifItReadsItsTable(
            write, session, info, readsIn(plan), () -> ShuffledWrite.sharedByEqualKeys(table));
  }

  private boolean isExactlyOnce(LogicalWriteInfo info) {
    return options.has(SfOption.EXACTLY_ONCE, info.options())
        && options.forWrite(table.name(), info.options(), false).on(SfOption.EXACTLY_ONCE);
  }

  @Override
  public Replaced where(Predicate[] conditions) {
    changeable(table);
    return RowCondition.of(read, conditions);
  }

  /**
   * Spark heeds the session's mode itself, but not the option, nor for partitions that it cannot
   * see.
   */
  private Replaced withMode(Replaced asked, LogicalWriteInfo info, WritePlan plan) {
    SfOptions ofWrite = options.forWrite(table.name(), info.options(), false);
    boolean byMode = OverwriteMode.isDynamicSession() && plan.byName() != Answer.YES; // not writeTo
    if (ofWrite.isSet(SfOption.REPLACE_WHERE)) {
      if (asked instanceof Replaced.All || (asked instanceof Replaced.Touched && byMode)) {
        return OverwriteMode.where(ofWrite, read);
      }
      throw OptionRules.conflict(
          ("replaceWhere cannot be combined with overwrite(condition), REPLACE WHERE or"
                  + " overwritePartitions(), which also choose the rows of table '%s' to replace."
                  + " Remove the option, and put the whole condition in overwrite(condition).")
              .formatted(table.name()));
    }
    PartitionClause clause = PartitionClause.ofWriteTo(this);
    if (clause.exists() && partitions.hasOtherColumns()) {
      partitions.checkClause(!OverwriteMode.isStated(ofWrite) && clause.lacksValue());
    }
    if (asked instanceof Replaced.All) {
      boolean unseen =
          TableProperties.hasUnseenPartitions(table)
              || (partitions.hasOtherColumns() && partitions.declared().length == 0);
      return withClause(OverwriteMode.of(ofWrite, byMode && unseen), clause, ofWrite);
    }
    if (!(asked instanceof Replaced.Touched)) {
      return asked;
    }
    return withClause(
        byMode && plan.byName() == Answer.NO
            ? OverwriteMode.of(ofWrite, true)
            : OverwriteMode.dynamic(ofWrite),
        clause,
        ofWrite);
  }

  /**
   * A PARTITION clause names the partition columns. Without a value, it suggests the dynamic mode.
   */
  private static Replaced withClause(Replaced rows, PartitionClause clause, SfOptions ofWrite) {
    if (!clause.exists()) {
      return rows;
    } else if (rows instanceof Replaced.Touched days) {
      return days.by(Replaced.Column.NAMED).naming(clause.columns());
    }
    return OverwriteMode.isStated(ofWrite) ? rows : new Replaced.All(Optional.of(Sessions.zone()));
  }

  @Override
  public synchronized SfWrite open(
      LogicalWriteInfo info, WritePlan plan, Replaced replaced, boolean streaming) {
    changeable(table);
    if (!streaming) {
      StructType rows = insertion().matched(info.schema(), plan.byName());
      return new SfWrite(
              sink(rows, info.options(), false),
              info.queryId(),
              rows,
              plan,
              replaced == null ? null : withMode(replaced, info, plan))
          .loadedAt(read.loadedAt());
    }
    StructType rows = insertion().byName(info.schema());
    if (!info.queryId().equals(streamId)) {
      stream = sink(rows, info.options(), true);
      streamId = info.queryId();
    }
    return new SfWrite(stream, streamId, rows, plan, replaced);
  }

  /** Does for the table's other names what Spark does for this one. */
  @Override
  public void committed(boolean streaming) {
    if (streaming) {
      cached.uncache(session, table.name(), spelling);
    } else {
      cached.refresh(session, table.name(), spelling);
    }
  }

  private Insertion insertion() {
    return new Insertion(options, table, read.storedSchema());
  }

  /** The sink for rows whose columns have their final names. */
  SfTable sink(StructType rows, Map<String, String> ofWrite, boolean streaming) {
    SfOptions all = insertion().options(rows, ofWrite, streaming);
    boolean ofSql = !streaming && PlanLookup.isInsertInSql();
    return new SfTable(
        session, rows, ofSql ? insertion().withTextOfSql(rows, all) : all, Features.ALL);
  }

  /** As {@link #sink}, for a staging table. A slot's rows would outlive its name. */
  SfTable sinkWithoutSlots(StructType rows, Map<String, String> ofWrite) {
    return new SfTable(
        session, rows, insertion().options(rows, ofWrite, false).withoutSlots(), Features.ALL);
  }

  @Override
  public boolean addsColumns() {
    SfOptions all = SinkException.raised(() -> options.forWrite(table.name(), Map.of(), false));
    return all.isSet(SfOption.NEW_COLUMNS) && all.is(SfOption.NEW_COLUMNS, "add");
  }

  @Override
  public String nameInSql() {
    return TableNames.shown(cached.catalog(), table.name());
  }

  @Override
  public Supplier<RowMerge> prepare(RowChange change) {
    MergeRun run =
        SinkException.raised(() -> {
          changeable(table);
          return new MergeRun(options, read, change, () -> committed(false));
        });
    return () -> {
      SqlSettings.around(cached.catalog(), run);
      return run.counts();
    };
  }

  @Override
  public void deleteWhere(Predicate[] conditions) {
    SqlSettings.around(cached.catalog(), () -> delete(conditions));
  }

  @Override
  public boolean truncateTable() {
    deleteWhere(new Predicate[0]);
    if (inPipeline != null) {
      inPipeline.emptied();
    }
    return true;
  }

  private void delete(Predicate[] conditions) {
    SinkException.raised(() -> {
      Replaced rows = where(conditions);
      try {
        Replacement.delete(options, table, rows);
      } catch (RuntimeException e) { // some rows may be gone, and Spark refreshes nothing
        StagedRun.afterCommit(() -> cached.refresh(session, table.name(), /* except= */ null));
        throw e;
      }
      return null;
    });
    StagedRun.afterCommit(() -> committed(false));
  }

  @Override
  public Map<String, String> metrics() {
    SfTable sink = stream != null ? stream : idleSink();
    return sink == null ? Map.of() : sink.metrics();
  }

  /** The sink of a stream that has had no input, so that it sends the rows of its earlier runs. */
  private synchronized SfTable idleSink() {
    String id = Streams.current(session);
    if (id != null && !id.equals(idleId)) {
      idleId = id;
      try {
        idle =
            Streams.find(session, id)
                .flatMap(Streams::sink)
                .map(its -> sink(insertion().byName(its.rows()), its.options(), true))
                .orElse(null);
      } catch (RuntimeException e) {
        idle = null; // the first micro-batch reports it
      }
    }
    return idle;
  }

  /** Spark finds a cached table by this. */
  @Override
  public boolean equals(Object other) {
    return NewStreamTable.unwrap(other) instanceof CatalogTable that
        && options == that.options
        && table.equals(that.table);
  }

  @Override
  public int hashCode() {
    return table.hashCode();
  }

  /** Shown as the sink's description in a query's progress. */
  @Override
  public String toString() {
    return stream == null ? "questdb-sf[table '" + table.name() + "']" : stream.toString();
  }

  /** Refuses a view of any kind. */
  public static TableDescription changeable(TableDescription table) {
    if (table.kind() != TableDescription.Kind.TABLE) {
      throw OptionRules.unsupported(
          "Cannot change '%s': it is a view, which the catalog only reads. Change the view in QuestDB."
              .formatted(table.name()));
    }
    return table;
  }
}
