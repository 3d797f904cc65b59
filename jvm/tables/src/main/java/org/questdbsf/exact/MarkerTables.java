package org.questdbsf.exact;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.server.StagingSql.statement;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.Marker.State;
import org.questdbsf.metadata.ServerSettings;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.FrameHash;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.slf4j.Logger;

/**
 * The two tables in which a server keeps {@link Marker}s. A connection writes to {@code begun}
 * first and to {@code commits} last, and the server commits in that order.
 *
 * <p>A server rejects the commit of a connection whose first table was renamed. So renaming {@code
 * begun} <i>fences</i> all commits that are on their way, for as long as the renamed table exists.
 */
public final class MarkerTables {
  /** The default of the server's {@code qwp.max.uncommitted.rows}. */
  public static final long USUAL_ROW_LIMIT = 1_000_000;

  private static final Logger LOG = EscapingLogger.of(MarkerTables.class);
  private static final int BEGUN_DAYS = 2;
  private static final int COMMITS_DAYS = 90;
  private static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long COUNT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int MAX_COUNTS = 10_000;
  private static final long AHEAD_MILLIS = 2_000;
  private static final long FENCE_MILLIS = 30_000;
  private static final int MOST_OVERLAPPING = 1_000;

  /** In the place of a table's name: the stream's later micro-batches so far are void. */
  private static final String ALL_TABLES = "*";

  static final String PREFIX = "questdb_sf_";

  private record Prepared(String suffix, long rowLimit, long at) {}

  private record Counted(StatementCount count, long at) {}

  /** What a process remembers for one host and login. */
  private static final class Known {
    final Map<String, Counted> counts = Collections.synchronizedMap(new LruMap<>(MAX_COUNTS));
    final AtomicReference<Set<String>> listed = new AtomicReference<>(Set.of());
    volatile Prepared prepared;

    static Known of(SqlOverHttp sql, Endpoint host) {
      return sql.server().host(host).part(Known.class, Known::new);
    }

    /** The recent counts, or else new ones, among which a missing table has none. */
    Map<String, StatementCount> counts(SqlOverHttp sql, Endpoint host, List<String> tables)
        throws SqlFailure, InterruptedException {
      long now = sql.context().clock().nanoTime();
      Map<String, StatementCount> recent = new HashMap<>();
      for (String table : tables) {
        Counted last = counts.get(table);
        if (last != null && now - last.at < COUNT_NANOS) {
          recent.put(table, last.count);
        }
      }
      if (recent.size() == tables.size()) {
        return recent;
      }
      Map<String, StatementCount> found = StatementCount.baseline(sql, host, tables);
      found.forEach((table, count) -> counts.put(table, new Counted(count, now)));
      return found;
    }
  }

  private final StagingSql db;
  private final Known known;
  private Prepared prepared;
  private List<List<Object>> voided; // the last row with ALL_TABLES, if any; null until it is read

  /** Creates the tables if they may be missing. */
  MarkerTables(StagingSql db) throws SqlFailure, InterruptedException {
    this.db = db;
    this.known = Known.of(db.sql(), db.host());
    this.prepared = known.prepared;
    if (prepared == null || db.clock().nanoTime() - prepared.at > REFRESH_NANOS) {
      prepare();
    }
  }

  /** Creates the tables ahead of a commit. */
  public static void prepare(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    new MarkerTables(new StagingSql(sql, host, FENCE_MILLIS));
  }

  /** Whether an attempt with this key has committed rows to a table, which may be gone by now. */
  public static boolean hasCommitted(SqlOverHttp sql, Endpoint host, AppendKey key, String table)
      throws SqlFailure, InterruptedException {
    MarkerTables markers = new MarkerTables(new StagingSql(sql, host, FENCE_MILLIS));
    return markers.readCommits(markers.ofBatch(key)).stream()
        .anyMatch(one -> one.state() == State.COMMITTED && one.table().equals(Names.fold(table)));
  }

  /**
   * Reads the {@link #counts} of those of the tables that exist, on the first host that is known to
   * have marker tables. A failure is left to the commit, which then asks again.
   */
  static void countAhead(SqlOverHttp sql, List<Endpoint> hosts, List<String> tables)
      throws InterruptedException {
    for (Endpoint host : hosts) {
      Known known = Known.of(sql, host);
      if (known.prepared != null) {
        try {
          known.counts(sql.within(AHEAD_MILLIS), host, tables);
        } catch (SqlFailure e) {
          LOG.debug("Cannot count the statements on {} yet: {}", host, e.describe());
        }
        return;
      }
    }
  }

  /**
   * Throws if the server denies the write, or the login lacks a permission or has never had SQL.
   */
  public static void requireAllowed(String target, SqlFailure e) {
    if (e.denial().isPresent()) {
      throw new SfException(
          ErrorCode.SERVER_REJECTED, "Cannot write to %s: %s.".formatted(target, e.describe()), e);
    }
    if (e.isDenied() || e.isNoSql() && !e.isWithdrawn()) {
      throw unavailable(target, e.describe());
    }
  }

  /** The error for a login that cannot use these tables, or the staging tables. */
  static SfException unavailable(String target, String cause) {
    return new SfException(
        ErrorCode.ATOMIC_UNAVAILABLE,
        "Cannot write to %s exactly once: %s. No row was stored. Grant the user CREATE TABLE, and SELECT on the table. A table with deduplication keys needs only SELECT. To accept duplicates after a retry, set atomic=off."
            .formatted(target, cause.replaceFirst("\\.$", "")));
  }

  /** Looks at the server again, because a table may be missing. */
  void prepare() throws SqlFailure, InterruptedException {
    known.prepared = null;
    String listing =
        "SELECT table_name, ttlValue FROM tables() WHERE starts_with(table_name, '%s')";
    Map<String, Boolean> hasTtl = new HashMap<>();
    for (List<Object> row : db.rows(listing.formatted(PREFIX))) {
      hasTtl.put((String) row.get(0), row.get(1) instanceof Long ttl && ttl > 0);
    }
    prepared = new Prepared(suffix(), askRowLimit(), db.clock().nanoTime());
    for (String table : List.of(begun(), commits())) {
      if (!hasTtl.containsKey(table)) {
        create(table);
      } else if (!hasTtl.get(table)) { // the server has created it from a marker
        runIfPossible(db, statement("ALTER TABLE %s SET", table) + ttl(table));
      }
    }
    for (WalMetadata.Status status :
        WalMetadata.statusOfSome(db.sql(), db.host(), List.of(begun(), commits())).values()) {
      if (status
          .suspended()) { // as by a full disk, after which a user resumes only their own tables
        resume(status.table());
      }
    }
    known.listed.set(hasTtl.keySet());
    known.prepared = prepared;
  }

  /**
   * Only its owner may rename a table, so where users have permissions, each has its own tables.
   */
  private String suffix() throws SqlFailure, InterruptedException {
    if (!db.mayBeEnterprise()) {
      return "";
    }
    String user = String.valueOf(db.rows("SELECT current_user()").get(0).get(0));
    return user.equals("admin") ? "" : "_" + Long.toHexString(FrameHash.of(Names.fold(user)));
  }

  private long askRowLimit() throws SqlFailure, InterruptedException {
    String name = "qwp.max.uncommitted.rows";
    try {
      return ServerSettings.number(ServerSettings.read(db::rows, name), name, USUAL_ROW_LIMIT);
    } catch (SqlFailure e) {
      if (!e.isOfServer()) {
        throw e;
      }
      LOG.debug("The server does not show {}: {}", name, e.describe());
      return USUAL_ROW_LIMIT;
    }
  }

  private static List<List<Object>> runIfPossible(StagingSql db, String statement)
      throws SqlFailure, InterruptedException {
    try {
      return db.rows(statement);
    } catch (SqlFailure e) {
      if (!e.isOfServer()) {
        throw e;
      }
      LOG.debug("The server has rejected {}: {}", statement, e.describe());
      return List.of();
    }
  }

  private void resume(String table) throws SqlFailure, InterruptedException {
    runIfPossible(db, statement("ALTER TABLE %s RESUME WAL", table));
  }

  private String ttl(String table) {
    return " TTL %s DAYS".formatted(table.equals(begun()) ? BEGUN_DAYS : COMMITS_DAYS);
  }

  private void create(String table) throws SqlFailure, InterruptedException {
    String ddl =
        statement(
            "CREATE TABLE IF NOT EXISTS %s (stream SYMBOL, batch_id LONG, attempt LONG, table_name"
                + " SYMBOL, detail VARCHAR, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY"
                + " DAY",
            table);
    try {
      db.rows(ddl + ttl(table) + " WAL");
    } catch (SqlFailure e) {
      if (!e.isStatementError() || e.denial().isPresent()) {
        throw e;
      }
      db.rows(ddl + " WAL"); // a server with storage policies may allow no TTL
    }
  }

  /** Drops the outdated {@link TemporaryTables} that the last listing has shown. */
  void dropLeftovers() throws InterruptedException {
    TemporaryTables.drop(db.withoutRetries(), known.listed.getAndSet(Set.of()));
  }

  String begun() {
    return PREFIX + "begun" + prepared.suffix;
  }

  String commits() {
    return PREFIX + "commits" + prepared.suffix;
  }

  /** The server commits a table's rows early once a connection has sent so many. */
  long rowLimit() {
    return prepared.rowLimit;
  }

  /** The counts of these tables at a recent moment. An older count only proves less. */
  Map<String, StatementCount> counts(List<String> tables) throws SqlFailure, InterruptedException {
    Map<String, StatementCount> counts = known.counts(db.sql(), db.host(), tables);
    tables.forEach(table -> counts.putIfAbsent(table, StatementCount.UNKNOWN));
    return counts;
  }

  /** Makes the next count of a table a new one, because the table has had a statement. */
  void forgetCount(String table) {
    known.counts.remove(table);
  }

  /** What a connection sends around the frames of these intents. */
  Transaction.Verdict enclose(AppendKey key, List<Marker> intents, Set<String> leftOut) {
    List<byte[]> opening = new ArrayList<>();
    if (!intents.isEmpty()) {
      if (key.stream() != null) { // no other process looks for a plain append
        opening.add(message(begun(), key, intents, State.INTENT));
      }
      opening.add(message(begun(), key, intents, State.BEGUN));
      MessageHeader.defer(opening.get(opening.size() - 1), 0);
    }
    return new Transaction.Verdict(
        leftOut,
        opening,
        message(commits(), key, intents, State.COMMITTED),
        /* asksAgain= */ key.kind() == AppendKey.Kind.VERSION && !intents.isEmpty());
  }

  /** The same for a group, which stays open. The write's marker stands for its intent. */
  Transaction.Verdict encloseGroup(AppendKey key, Marker intent) {
    byte[] opening = message(begun(), key, List.of(intent), State.BEGUN);
    MessageHeader.defer(opening, 0);
    byte[] closing = message(commits(), key, List.of(intent), State.COMMITTED);
    return new Transaction.Verdict(Set.of(), List.of(opening), closing, /* asksAgain= */ true);
  }

  /** Texts travel as VARCHAR, so that the message does not touch the connection's dictionary. */
  private static byte[] message(String table, AppendKey key, List<Marker> markers, State state) {
    SymbolDictionary none = new SymbolDictionary();
    TableBlock block = new TableBlock(table, none, table.length());
    for (Marker marker : markers) {
      block.column("stream", QwpType.VARCHAR).putText(Objects.toString(key.stream(), ""));
      block.column("batch_id", QwpType.LONG).putLong(key.batch());
      block.column("attempt", QwpType.LONG).putLong(marker.attempt());
      block.column("table_name", QwpType.VARCHAR).putText(marker.table());
      block.column("detail", QwpType.VARCHAR).putText(marker.as(state).detail());
      block.endRow();
    }
    MessageEncoder encoder = new MessageEncoder(MessageHeader.SIZE);
    encoder.encode(List.of(block), none, 0, 0);
    return Arrays.copyOf(encoder.array(), encoder.length());
  }

  /** Adds a marker to {@code commits} by SQL. A copy of it does no harm. */
  void record(AppendKey key, Marker marker) throws SqlFailure, InterruptedException {
    if (key.stream() == null) {
      return;
    }
    String insert =
        statement(
                "INSERT INTO %s (stream, batch_id, attempt, table_name, detail, timestamp)",
                commits())
            + " VALUES (%s, %s, %s, %s, %s, systimestamp())"
                .formatted(
                    literal(key.stream()),
                    key.batch(),
                    marker.attempt(),
                    literal(marker.table()),
                    literal(marker.detail()));
    try {
      db.rows(insert);
    } catch (SqlFailure e) {
      if (!e.isTableMissing()) {
        throw e;
      }
      prepare();
      db.rows(insert);
    }
  }

  /** Voids all that a stream has stored after this micro-batch. */
  void voidLaterBatches(AppendKey key) throws SqlFailure, InterruptedException {
    Part all = new Part(ALL_TABLES, 0, FrameHash.NONE, TimeSpan.NONE);
    record(key, Marker.intent(key, 0, all, all.times(), StatementCount.UNKNOWN).as(State.VOID));
  }

  /** The condition for the markers of a batch. */
  String ofBatch(AppendKey key) throws SqlFailure, InterruptedException {
    return ofStream(key) + " AND batch_id = " + key.batch();
  }

  private String ofStream(AppendKey key) throws SqlFailure, InterruptedException {
    String own = "stream = " + literal(key.stream());
    if (key.isOfGroups()) {
      return own;
    }
    String voids = "%s AND table_name = '%s' LIMIT -1".formatted(own, ALL_TABLES);
    if (voided == null) {
      voided =
          key.kind() == AppendKey.Kind.VERSION
              ? List.of()
              : select("batch_id, timestamp::long", commits(), voids);
    }
    return voided.isEmpty()
        ? own
        : own + " AND (batch_id <= %s OR timestamp::long > %sL)".formatted(voided.get(0).toArray());
  }

  /** The highest micro-batch that a stream has committed; -1 if it has none. */
  long highestBatch(AppendKey key) throws SqlFailure, InterruptedException {
    String condition =
        "%s AND batch_id >= %s AND starts_with(detail, '%s')"
            .formatted(ofStream(key), key.batch(), State.COMMITTED.word());
    return select("coalesce(max(batch_id), -1L)", commits(), condition).stream()
        .mapToLong(row -> (Long) row.get(0))
        .findAny()
        .orElse(-1);
  }

  /** The latest committed writes, apart from a marker's own, that may have rows at some times. */
  List<Marker> overlapping(Marker marker, TimeRanges times)
      throws SqlFailure, InterruptedException {
    String field = "cast(split_part(detail, '/', %s) AS long)";
    String condition =
        "table_name = %s AND stream != '%s' AND attempt != %sL AND coalesce(%s, 0L) < %sL AND coalesce(%s, %sL) >= %sL LIMIT -%s"
            .formatted(
                literal(marker.table()),
                AppendKey.GROUPS, // their write has a marker for all of them
                marker.attempt(),
                field.formatted(2),
                micros(times.end()),
                field.formatted(3),
                Long.MAX_VALUE,
                micros(times.start()),
                MOST_OVERLAPPING);
    return Outcomes.lastSteps(readCommits(condition), Set.of()).stream()
        .filter(one -> one.state() != State.VOID)
        .toList();
  }

  private static long micros(Instant time) {
    return TimeUnit.MICROSECONDS.convert(Duration.between(Instant.EPOCH, time));
  }

  /** Whether {@code begun} has an attempt's intent, so that no fence has come since. */
  boolean isUnfenced(Marker intent) throws SqlFailure, InterruptedException {
    return !read(begun(), "attempt = " + intent.attempt()).isEmpty();
  }

  /** The markers in {@code commits} that meet a condition. */
  List<Marker> readCommits(String condition) throws SqlFailure, InterruptedException {
    return read(commits(), condition);
  }

  /**
   * The same for {@code begun}, under all its names. The listing comes last, so it sees any rename.
   */
  List<Marker> readBegun(String condition) throws SqlFailure, InterruptedException {
    List<Marker> found = new ArrayList<>(read(begun(), condition));
    for (String table : db.tablesStartingWith(PREFIX + "fenced_")) {
      if (table.endsWith("_of" + prepared.suffix)) {
        found.addAll(read(table, condition));
      }
    }
    return found;
  }

  private List<Marker> read(String table, String condition)
      throws SqlFailure, InterruptedException {
    return select("attempt, table_name, detail, timestamp::long", table, condition).stream()
        .map(row ->
            Marker.parse(
                (Long) row.get(0), (String) row.get(1), (String) row.get(2), (Long) row.get(3)))
        .toList();
  }

  /** Sees all rows that were committed before the call, and none if the table is missing. */
  private List<List<Object>> select(String columns, String table, String condition)
      throws SqlFailure, InterruptedException {
    try {
      if (!db.awaitLogged(table)) {
        throw new SfException(
            ErrorCode.OUTCOME_UNKNOWN,
            "Marker table '%s' is suspended or stuck, so it cannot show which writes are stored. Fix the cause in the server's log, and run %s in QuestDB. Then restart the stream, or check whether the table has the rows of the batch write."
                .formatted(table, statement("ALTER TABLE %s RESUME WAL", table)));
      }
      return db.sql()
          .queryAside(
              db.host(), "SELECT " + columns + statement(" FROM %s WHERE ", table) + condition)
          .rows();
    } catch (SqlFailure e) {
      if (e.isTableMissing()) {
        return List.of();
      }
      throw e;
    }
  }

  /** Makes every commit that is on its way fail. Other writers may do so at the same time. */
  void fence() throws SqlFailure, InterruptedException {
    for (Wait wait = db.newWait().atMost(FENCE_MILLIS); ; wait.pause()) {
      String renamed = TemporaryTables.newName("fenced", db.clock()) + "_of" + prepared.suffix;
      try {
        create(begun());
        db.rows(statement("RENAME TABLE %s TO %s", begun(), renamed));
        LOG.info(
            "A commit to {} is in doubt, so table '{}' was renamed to '{}'.",
            db.host(),
            begun(),
            renamed);
        create(begun());
        return;
      } catch (SqlFailure e) {
        if (!e.isOfServer() || e.isDenied() || e.denial().isPresent() || wait.isOver()) {
          throw e;
        }
      }
    }
  }
}
