package org.questdbsf.spark;

import static org.questdbsf.spark.catalog.table.TableNames.PUBLIC;
import static org.questdbsf.spark.catalog.table.TableNames.inQuestDb;
import static org.questdbsf.spark.error.SinkException.raised;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NamespaceAlreadyExistsException;
import org.apache.spark.sql.catalyst.analysis.NoSuchNamespaceException;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.analysis.TableAlreadyExistsException;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.NamespaceChange;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.catalog.StagingTableCatalog;
import org.apache.spark.sql.connector.catalog.SupportsNamespaces;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalogCapability;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.connector.catalog.TableWritePrivilege;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.Stable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.catalog.CatalogCorrection;
import org.questdbsf.spark.catalog.CatalogTable;
import org.questdbsf.spark.catalog.ColumnChanges;
import org.questdbsf.spark.catalog.Namesakes;
import org.questdbsf.spark.catalog.NewStreamTable;
import org.questdbsf.spark.catalog.PendingTable;
import org.questdbsf.spark.catalog.PipelineTables;
import org.questdbsf.spark.catalog.Schemas;
import org.questdbsf.spark.catalog.SparkCache;
import org.questdbsf.spark.catalog.SqlSettings;
import org.questdbsf.spark.catalog.StreamCreation;
import org.questdbsf.spark.catalog.ToTableCalls;
import org.questdbsf.spark.catalog.catalyst.Constraints;
import org.questdbsf.spark.catalog.catalyst.CurrentSchema;
import org.questdbsf.spark.catalog.catalyst.DirectQueries;
import org.questdbsf.spark.catalog.catalyst.Pipelines;
import org.questdbsf.spark.catalog.catalyst.ToTable;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.ExistingTables;
import org.questdbsf.spark.catalog.table.PrimaryKey;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.CancellableWait;
import org.questdbsf.spark.internals.Redaction;
import org.questdbsf.spark.monitor.LookupOutages;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.staged.commit.TableCreation;
import org.questdbsf.staged.recovery.SwapRecovery;

/**
 * The tables of a QuestDB in Spark SQL: {@code
 * spark.sql.catalog.questdb=org.questdbsf.spark.QuestDbCatalog}, with options such as {@code
 * spark.sql.catalog.questdb.addr}. Nothing is cached: each statement asks the server. A schema is a
 * prefix of a table's name: {@code questdb.silver.t} is the table {@code silver.t}, and {@code
 * questdb.t}, {@code questdb.public.t} and {@code questdb.default.t} are the table {@code t}.
 */
@Stable
@SuppressWarnings("deprecation") // every Spark falls back to the methods that take a StructType
public final class QuestDbCatalog implements StagingTableCatalog, SupportsNamespaces {
  private final ToTableCalls toTable = new ToTableCalls();
  private String name;
  private CatalogOptions options;
  private SparkCache cached;
  private PipelineTables pipeline;
  private Schemas schemas;
  private Namesakes namesakes;

  @Override
  public void initialize(String name, CaseInsensitiveStringMap given) {
    Redaction.ofCatalog(name, given);
    this.name = name;
    this.cached = new SparkCache(name);
    try {
      this.options = CatalogOptions.of(name, given);
      options.server(); // refuses wrong options at once
    } catch (SfException e) {
      throw SinkException.of(CatalogCorrection.ofSettings(e, name, given.asCaseSensitiveMap()));
    }
    this.pipeline = new PipelineTables(options);
    this.schemas = new Schemas(options);
    this.namesakes = new Namesakes(name, options);
    CurrentSchema.keepWithoutExtension();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Set<TableCatalogCapability> capabilities() {
    return Constraints.capabilities();
  }

  @Override
  public Identifier[] listTables(String[] namespace) throws NoSuchNamespaceException {
    requireNamespace(namespace);
    return raised(() -> schemas.tablesIn(namespace)).toArray(Identifier[]::new);
  }

  @Override
  public boolean tableExists(Identifier table) {
    if (toTable.isCreating(table)) {
      return false; // Spark asks again, and would fail the slower of two jobs that start at once
    }
    try {
      boolean exists = restored(table).isPresent();
      toTable.answered(table, exists);
      return exists;
    } catch (RuntimeException e) {
      if (e instanceof SinkException failure
          && failure.error().code() == ErrorCode.CONNECT_FAILED
          && ToTable.isOutsideStatement()) {
        reportOutage(table, e);
        throw SinkException.of(cannotStart(failure.error()));
      }
      throw e;
    }
  }

  private static void reportOutage(Identifier table, RuntimeException error) {
    inQuestDb(table).ifPresent(stored -> LookupOutages.report(stored, error));
  }

  private static SfException cannotStart(SfException outage) {
    return outage.restated(
        outage.detail()
            + " A stream with toTable needs the table's definition, so it cannot start in an"
            + " outage, even with commit_on=store. To start now, keep the checkpoint and the"
            + " options, replace toTable with format(\"questdb-sf\") and start(), and add the"
            + " catalog's options, table, timestamp and create_table=on. Columns of decimals or"
            + " nanoseconds may need an option too; see `questdb-sf manual catalog`.");
  }

  @Override
  public Table loadTable(Identifier table) throws NoSuchTableException {
    Optional<Table> found = toTable.load(table).or(() -> lookUp(table));
    if (found.isEmpty() && table.namespace().length == 0) {
      DirectQueries.missedIn(name);
    }
    return found.orElseThrow(() -> new NoSuchTableException(table));
  }

  /**
   * Spark 3.5.3 and later call this for the target of a write. A second {@code saveAsTable} must
   * see the table of the first, which has its name only when that has ended.
   */
  @Override
  public Table loadTable(Identifier table, Set<TableWritePrivilege> privileges)
      throws NoSuchTableException {
    try {
      return loadTarget(table);
    } catch (RuntimeException e) {
      reportOutage(table, e);
      throw e;
    }
  }

  private Table loadTarget(Identifier table) throws NoSuchTableException {
    try {
      return loadTable(table);
    } catch (NoSuchTableException e) {
      if (inQuestDb(table).filter(this::awaitCreation).isPresent()) {
        return loadTable(table);
      }
      throw e;
    }
  }

  private boolean awaitCreation(String table) {
    return asked(() -> options.server().run((sql, host) -> TableCreation.await(sql, host, table)));
  }

  /** Spark calls this for REFRESH TABLE, and itself refreshes only the name in the statement. */
  @Override
  public void invalidateTable(Identifier table) {
    inQuestDb(table).ifPresent(stored -> cached.refresh(SparkSession.active(), stored, table));
  }

  /** The read waits for a live overwrite, so what is left to recover is a dead one. */
  private Optional<CatalogTable> lookUp(Identifier table) {
    return read(table)
        .or(() -> recoverOverwrite(table) ? read(table) : Optional.empty())
        .map(read -> {
          cached.loaded(read.described().name(), table);
          CatalogTable loaded = new CatalogTable(cached, table, options, read);
          return Pipelines.isRunning() ? loaded.in(pipeline) : loaded;
        });
  }

  /** Runs a lookup, with which each statement begins, and so meets an outage first. */
  private static <T> T asked(Supplier<T> lookup) {
    return raised(() -> CancellableWait.beforeChange(lookup::get));
  }

  private Optional<String> unambiguous(Identifier table) {
    return asked(() -> namesakes.inQuestDb(table));
  }

  private Optional<ReadTable> read(Identifier table) {
    return unambiguous(table)
        .flatMap(stored ->
            asked(() -> ReadTable.find(options.forRead(stored, Map.of()), SinkException::of)));
  }

  private Optional<TableDescription> restored(Identifier table) {
    return find(table).or(() -> recoverOverwrite(table) ? find(table) : Optional.empty());
  }

  /**
   * A missing table may be between the two renames of an overwrite. Waits for a live overwrite, or
   * renames the old table back after a dead overwrite. Returns whether the table exists then.
   */
  private boolean recoverOverwrite(Identifier table) {
    Optional<String> stored = inQuestDb(table);
    return stored.isPresent()
        && asked(() ->
            options.server().run((sql, host) -> SwapRecovery.recover(sql, host, stored.get())));
  }

  private CatalogTable load(Identifier spelling, TableDescription table) {
    cached.loaded(table.name(), spelling);
    return raised(() -> new CatalogTable(cached, spelling, options, table));
  }

  @Override
  public Table createTable(
      Identifier table, StructType schema, Transform[] partitioning, Map<String, String> properties)
      throws TableAlreadyExistsException, NoSuchNamespaceException {
    String stored = nameOfNew(table);
    if (toTable.isCreating(table)) {
      return defer(table, stored, schema, partitioning, properties);
    }
    stageCreate(table, schema, partitioning, properties).commitStagedChanges();
    TableDescription created = raised(() -> ExistingTables.require(options.server(), stored));
    if (partitioning.length == 1 && Pipelines.isDefining()) {
      RecordedTypes.recordPartitionColumn(options.server(), created);
    }
    return load(table, created);
  }

  private Table defer(
      Identifier table,
      String stored,
      StructType schema,
      Transform[] partitioning,
      Map<String, String> properties) {
    Map<String, String> stated =
        raised(() -> TableProperties.options(schema, partitioning, properties));
    StreamCreation creation = new StreamCreation(options, stored, stated);
    Table sink = new NewStreamTable(cached, schema, creation, () -> lookUp(table));
    ToTable.listenTo(SparkSession.active());
    toTable.defer(
        table, sink, pending(table, schema, partitioning, properties, null)::commitStagedChanges);
    return sink;
  }

  @Override
  public StagedTable stageCreate(
      Identifier table, StructType schema, Transform[] partitioning, Map<String, String> properties)
      throws TableAlreadyExistsException, NoSuchNamespaceException {
    nameOfNew(table);
    if (find(table).isPresent()) {
      throw new TableAlreadyExistsException(table);
    }
    return pending(table, schema, partitioning, properties, null)
        .creates(properties.containsKey(PROP_PROVIDER));
  }

  @Override
  public StagedTable stageReplace(
      Identifier table, StructType schema, Transform[] partitioning, Map<String, String> properties)
      throws NoSuchTableException {
    return pending(table, schema, partitioning, properties, existing(table));
  }

  @Override
  public StagedTable stageCreateOrReplace(
      Identifier table, StructType schema, Transform[] partitioning, Map<String, String> properties)
      throws NoSuchNamespaceException {
    nameOfNew(table);
    return pending(table, schema, partitioning, properties, restored(table).orElse(null))
        .orCreate(properties.containsKey(PROP_PROVIDER));
  }

  /** A new table needs no CREATE SCHEMA, but some names cannot be schemas. */
  private static String nameOfNew(Identifier table) throws NoSuchNamespaceException {
    return inQuestDb(table).orElseThrow(() -> new NoSuchNamespaceException(table.namespace()));
  }

  private PendingTable pending(
      Identifier table,
      StructType schema,
      Transform[] partitioning,
      Map<String, String> properties,
      TableDescription replaced) {
    PrimaryKey key = new PrimaryKey(raised(Constraints::primaryKey));
    Map<String, String> definition =
        raised(() -> key.addTo(TableProperties.options(schema, partitioning, properties), schema));
    return new PendingTable(
        cached,
        options,
        table,
        key.nullableIn(schema),
        definition,
        replaced == null ? null : raised(() -> CatalogTable.changeable(replaced)));
  }

  /** Returns when the server has applied the changes, so that the next statement sees them. */
  @Override
  public Table alterTable(Identifier table, TableChange... changes) throws NoSuchTableException {
    TableDescription found = existing(table);
    raised(() -> CatalogTable.changeable(found));
    StructType seen = load(table, found).schema();
    try {
      if (Pipelines.isDefining()) {
        pipeline.redefine(found, seen, changes);
      } else {
        ColumnChanges.apply(options, found, seen, changes);
      }
    } catch (SfException e) {
      throw SqlSettings.withStatements(name(), SinkException.of(e));
    } finally { // some changes may have run
      cached.refresh(SparkSession.active(), found.name(), null);
    }
    return load(table, raised(() -> ExistingTables.require(options.server(), found.name())));
  }

  @Override
  public boolean dropTable(Identifier table) {
    Optional<TableDescription> found = find(table);
    if (found.isPresent()) {
      String stored = raised(() -> CatalogTable.changeable(found.get())).name();
      Runnable warnOfViews = guardViews("DROP TABLE " + Sql.identifier(stored));
      execute("DROP TABLE %s", stored);
      cached.uncache(SparkSession.active(), found.get().name(), null);
      RecordedTypes.forget(options.server(), found.get());
      warnOfViews.run();
    }
    return found.isPresent();
  }

  /** QuestDB has no trash, so this is {@link #dropTable}. */
  @Override
  public boolean purgeTable(Identifier table) {
    return dropTable(table);
  }

  @Override
  public void renameTable(Identifier from, Identifier to)
      throws NoSuchTableException, TableAlreadyExistsException {
    TableDescription found = existing(from);
    raised(() -> CatalogTable.changeable(found));
    String target = raised(() -> renamed(from, to));
    if (raised(() -> options.server().describe(target)).isPresent()) {
      throw new TableAlreadyExistsException(to);
    }
    String names = Sql.identifier(found.name()) + " TO " + Sql.identifier(target);
    guardViews("RENAME TABLE " + names);
    execute("RENAME TABLE %s TO %s", found.name(), target);
    RecordedTypes.renameTable(options.server(), found, target);
    cached.uncache(SparkSession.active(), found.name(), null);
    cached.uncache(SparkSession.active(), target, null); // SQL may have dropped such a table
    options.warnOfStoppedViews(found.name(), target);
  }

  private Runnable guardViews(String statement) {
    try {
      return options.guardViews(statement);
    } catch (SfException e) {
      throw SqlSettings.withStatements(name(), SinkException.of(e));
    }
  }

  /** Spark passes the new name as it was written. Without a schema, the table stays in its own. */
  private String renamed(Identifier from, Identifier to) {
    String[] written = to.namespace();
    String[] schema = written;
    if (written.length == 0 || Arrays.equals(written, from.namespace())) {
      schema = from.namespace();
    } else if (written[0].equalsIgnoreCase(name)) {
      schema = Arrays.copyOfRange(written, 1, written.length);
    } else if (written[0].equalsIgnoreCase("spark_catalog")
        || SparkSession.active().conf().contains("spark.sql.catalog." + written[0])) {
      throw Schemas.impossible(written);
    }
    return unambiguous(Identifier.of(schema, to.name()))
        .orElseThrow(() -> Schemas.impossible(written));
  }

  private void execute(String template, String... tables) {
    try {
      options
          .server()
          .execute(template.formatted(Stream.of(tables).map(Sql::identifier).toArray()));
    } catch (SfException e) {
      throw SinkException.of(e);
    }
  }

  private Optional<TableDescription> find(Identifier table) {
    try {
      return unambiguous(table).flatMap(stored -> asked(() -> options.server().describe(stored)));
    } catch (RuntimeException e) {
      if (PlanLookup.createsFromQuery()) {
        reportOutage(table, e);
      }
      throw e;
    }
  }

  private TableDescription existing(Identifier table) throws NoSuchTableException {
    return restored(table).orElseThrow(() -> new NoSuchTableException(table));
  }

  @Override
  public String[] defaultNamespace() {
    return new String[] {PUBLIC};
  }

  @Override
  public boolean namespaceExists(String[] namespace) {
    boolean exists = raised(() -> schemas.exists(namespace));
    if (exists && PlanLookup.createsSchema()) {
      schemas.create(namespace); // Spark will not, and the job may go on to drop the last table
    }
    return exists;
  }

  private void requireNamespace(String[] namespace) throws NoSuchNamespaceException {
    if (!namespaceExists(namespace)) {
      throw new NoSuchNamespaceException(namespace);
    }
  }

  @Override
  public String[][] listNamespaces() {
    return raised(schemas::all).stream().map(one -> new String[] {one}).toArray(String[][]::new);
  }

  @Override
  public String[][] listNamespaces(String[] namespace) throws NoSuchNamespaceException {
    requireNamespace(namespace);
    return namespace.length == 0 ? listNamespaces() : new String[0][];
  }

  @Override
  public Map<String, String> loadNamespaceMetadata(String[] namespace)
      throws NoSuchNamespaceException {
    requireNamespace(namespace);
    return Map.of();
  }

  @Override
  public void createNamespace(String[] namespace, Map<String, String> metadata) {
    boolean existed = namespaceExists(namespace);
    try {
      schemas.create(namespace);
    } catch (SfException e) {
      throw SinkException.of(e);
    }
    // Newer Sparks leave this check to the catalog, and log a warning after IF NOT EXISTS.
    if (existed && !PlanLookup.ignoresExistingSchema()) {
      QuestDbCatalog.<RuntimeException>raise(new NamespaceAlreadyExistsException(namespace));
    }
  }

  /** Declaring Spark's checked exception would break the callers of a released method. */
  @SuppressWarnings("unchecked")
  private static <E extends Exception> void raise(Exception error) throws E {
    throw (E) error;
  }

  @Override
  public void alterNamespace(String[] namespace, NamespaceChange... changes) {
    throw SinkException.of(
        OptionRules.unsupported(
            "Cannot alter a schema: in QuestDB, it is only a prefix of table names. It has no"
                + " properties."));
  }

  @Override
  public boolean dropNamespace(String[] namespace, boolean cascade) {
    return raised(() -> schemas.drop(name, namespace));
  }
}
