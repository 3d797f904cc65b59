package org.questdbsf.verify.sandbox;

import java.time.Instant;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.FailureListeners;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.server.StagingSql;

/**
 * The connections and tables of one trial. It has its own context, so trials share no cache, and
 * closing it ends whatever the trial has left running.
 */
public final class Sandbox implements AutoCloseable {
  /** How long a trial waits for any one step of the server. */
  public static final long PATIENCE_MILLIS = 20_000;

  static final String NOTHING_IN_TIME = "no result within " + PATIENCE_MILLIS / 1000 + " s";

  private static final Set<ConnectKey> OF_CONNECTION =
      Set.of(
          ConnectKey.ADDR,
          ConnectKey.TLS,
          ConnectKey.TLS_VERIFY,
          ConnectKey.TLS_CA,
          ConnectKey.TLS_ROOTS,
          ConnectKey.TLS_ROOTS_PASSWORD,
          ConnectKey.CLIENT_CERT,
          ConnectKey.CLIENT_KEY,
          ConnectKey.CLIENT_KEY_PASSWORD,
          ConnectKey.PROXY,
          ConnectKey.PROXY_USERNAME,
          ConnectKey.PROXY_PASSWORD,
          ConnectKey.USERNAME,
          ConnectKey.PASSWORD,
          ConnectKey.TOKEN,
          ConnectKey.OWNED_BY,
          ConnectKey.CLIENT_ID,
          ConnectKey.SQL_PATH,
          ConnectKey.CONNECT_TIMEOUT,
          ConnectKey.AUTH_TIMEOUT_MS);

  private final EngineContext context =
      new EngineContext(Clock.SYSTEM, EngineContext.shared().disk());
  private final RefusalLog refusals = new RefusalLog();
  private final List<Sender> senders = new CopyOnWriteArrayList<>();
  private final Set<KnownFault> knownFaults = new LinkedHashSet<>();
  private final SenderConfig given;
  private final SenderConfig config;
  private final OwnTables tables;
  private final StagingSql db;

  /** Connects to nothing yet. The settings must have one host. */
  public Sandbox(SenderConfig given, OwnTables tables) {
    this.given = given;
    this.config = connectionOf(given);
    this.tables = tables;
    SqlOverHttp sql = new SqlOverHttp(config.connectSettings(), context);
    this.db = new StagingSql(sql, config.endpoints().get(0), PATIENCE_MILLIS);
    FailureListeners.add(context, refusals::add);
  }

  /**
   * Keeps only what leads to the server. With a job's {@code sf_dir}, a trial would send its rows.
   */
  public static SenderConfig connectionOf(SenderConfig given) {
    Map<ConnectKey, String> keys = new EnumMap<>(given.asMap());
    keys.keySet().retainAll(OF_CONNECTION);
    keys.put(ConnectKey.RECONNECT_MAX_DURATION_MILLIS, Long.toString(PATIENCE_MILLIS));
    keys.put(ConnectKey.ACK_TIMEOUT_MILLIS, Long.toString(PATIENCE_MILLIS));
    // Some rows of a trial set only a few of their table's columns.
    List.of(ConnectKey.NULLS_BOOLEAN, ConnectKey.NULLS_BYTE, ConnectKey.NULLS_SHORT)
        .forEach(key -> keys.put(key, "zero"));
    return SenderConfig.of(keys);
  }

  /** The durable acknowledgements that the user's settings ask for. */
  public Optional<String> durableAcks() {
    return Optional.ofNullable(given.asMap().get(ConnectKey.REQUEST_DURABLE_ACK))
        .filter(tier -> given.requestDurableAck());
  }

  public SenderConfig config() {
    return config;
  }

  public EngineContext context() {
    return context;
  }

  public StagingSql db() {
    return db;
  }

  public SqlOverHttp sql() {
    return db.sql();
  }

  public Endpoint host() {
    return db.host();
  }

  public OwnTables tables() {
    return tables;
  }

  public RefusalLog refusals() {
    return refusals;
  }

  public List<KnownFault> knownFaults() {
    return List.copyOf(knownFaults);
  }

  public void knownFault(String fault, String guard) {
    knownFaults.add(new KnownFault(fault, guard));
  }

  /** The name for a table that is dropped when the trial ends. It needs no quotes. */
  public String name(String suffix) {
    return tables.name(suffix);
  }

  /** Runs a statement. */
  public List<List<Object>> query(String statement) throws SqlFailure, InterruptedException {
    return db.rows(statement);
  }

  /** Alters a table, and waits until that is applied. */
  public void alter(String table, String clause) throws SqlFailure, InterruptedException {
    query("ALTER TABLE " + table + " " + clause);
    db.requireApplied(table);
  }

  /** Runs a statement that the server may refuse for another reason than a missing right. */
  public Optional<SqlFailure> refusalOf(String statement) throws SqlFailure, InterruptedException {
    try {
      sql().lookUp(host(), statement, false);
      return Optional.empty();
    } catch (SqlFailure e) {
      if (e.httpStatus() == 0 || RefusalLog.isDenial(e)) {
        throw e;
      }
      refusals.forget(statement);
      return Optional.of(e);
    }
  }

  /**
   * Runs a statement that only some servers support. Skips the trial if the server does not know
   * the statement, and fails it if the server's release must know it.
   */
  public void requireOffered(String statement, Capability capability)
      throws SqlFailure, InterruptedException {
    try {
      query(statement);
    } catch (SqlFailure e) {
      if (!e.isStatementError() || e.isDenied() || !Capability.isUnknownSyntax(e.describe())) {
        throw e;
      }
      Expect.that(!mustSupport(capability), capability.expectation(), e.describe());
      throw new NotOffered(capability.absence(), e.describe());
    }
  }

  /** Whether the server's release is known to support something. */
  public boolean mustSupport(Capability capability) throws SqlFailure, InterruptedException {
    return capability.isRequiredOf(String.valueOf(query("SELECT build()").get(0).get(0)));
  }

  /** Creates a table with the connector's statement, and returns its name. */
  public String create(TableSpec.Builder table) throws SqlFailure, InterruptedException {
    query(table.createStatement());
    return table.build().table();
  }

  /** Creates the trial's main table with these rows, and returns its name. */
  public String tableWith(List<Tick> rows, String... keys) throws SqlFailure, InterruptedException {
    String table = create(Tick.table(name("t")).dedupKeys(List.of(keys)));
    if (!rows.isEmpty()) {
      write(table, rows);
      db.requireApplied(table);
    }
    return table;
  }

  public Sender sender() throws InterruptedException {
    return sender(Sender.builder(config));
  }

  /** Opens a sender that ends with the trial. */
  public Sender sender(SenderBuilder builder) throws InterruptedException {
    Sender sender = builder.context(context).build();
    senders.add(sender);
    return sender;
  }

  /** Writes rows through a new sender, and waits for their acknowledgement. */
  public void write(String table, List<Tick> rows) throws InterruptedException {
    Sender sender = sender();
    write(sender, table, rows);
    sender.close();
  }

  /** Writes rows, and waits for their acknowledgement. */
  public void write(Sender sender, String table, List<Tick> rows) throws InterruptedException {
    publish(sender, table, rows);
    drain(sender);
  }

  /** Hands rows to a sender as one frame. */
  public void publish(Sender sender, String table, List<Tick> rows) throws InterruptedException {
    TableBlock block = sender.newBlock(table);
    for (Tick row : rows) {
      row.putInto(block);
      block.endRow();
    }
    sender.publish(block);
  }

  /** Waits until all rows of a sender are acknowledged. */
  public void drain(Sender sender) throws InterruptedException {
    if (!sender.drain(PATIENCE_MILLIS)) {
      String cause = Objects.toString(sender.state().cause(), "no error was reported");
      throw new Unexpected(
          "an acknowledgement that accounts for the rows", NOTHING_IN_TIME + "; " + cause);
    }
  }

  /** A table's rows, sorted, as soon as the server says that its log is applied. */
  public List<Tick> ticks(String table) throws SqlFailure, InterruptedException {
    db.requireApplied(table);
    return query("SELECT ts, k, v FROM " + table).stream()
        .map(row ->
            new Tick(Instant.parse((String) row.get(0)), (String) row.get(1), (Long) row.get(2)))
        .sorted()
        .toList();
  }

  /** Requires that a table has exactly these rows. */
  public void expect(String what, String table, List<Tick> rows)
      throws SqlFailure, InterruptedException {
    Expect.rows(what, rows.stream().sorted().toList(), ticks(table));
  }

  @Override
  public void close() {
    senders.forEach(Sender::discard);
    try {
      context.close();
    } catch (Exception e) {
      // The tables must still be dropped, and the context's threads end with the process.
      StagingSql.keepInterrupt(e);
    }
  }
}
