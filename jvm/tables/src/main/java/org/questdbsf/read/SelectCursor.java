package org.questdbsf.read;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.Backoff;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.Decompressor;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultColumn;
import org.questdbsf.qwp.result.ResultType;
import org.slf4j.Logger;

/**
 * Runs one {@link Select} and hands out each of its rows once, or fails. For one thread.
 *
 * <p>It holds one batch back. When a query is interrupted, it hands out that batch up to its last
 * designated time, and continues from this time with a new query; see {@link ReadPosition}. If the
 * whole batch has the time of rows already handed out, it skips those by their number, which is
 * exact only if the table has not changed.
 *
 * <p>An overwrite may pass a name to another table at any time, but a running query keeps the table
 * that it has opened, even if that is dropped. So the cursor notes which table has the name before
 * each query, and confirms that before it hands out the query's first rows. Until it has handed out
 * any, it starts over after a swap, if the read's {@link TableChoice} allows the new table. The
 * same two lookups serve the {@link ReadGuard}.
 */
public final class SelectCursor implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(SelectCursor.class);

  /** Bytes that the server may send ahead: a few batches. */
  private static final long WINDOW = 4 << 20;

  /** For each millisecond of a round trip, so that the distance does not limit the rate. */
  private static final long WINDOW_PER_MILLI = 400 << 10;

  /** Also for a result that cannot be continued, so that it arrives within the server's limit. */
  private static final long MAX_WINDOW = 32 << 20;

  /** Above this size of the symbol dictionary, a new query starts a new one if that is safe. */
  private static final long SYMBOL_BYTES = 8 << 20;

  private static final long MAX_SYMBOL_BYTES = 128 << 20;

  /** Above this many bytes that the server keeps, a new query begins if that is safe. */
  private static final long KEPT_BYTES = 4 << 20;

  private static final long MAX_KEPT_BYTES = 16 << 20;

  /** A smaller batch was not cut to fit a send buffer. */
  private static final int MIN_CUT_BYTES = 32 << 10;

  private static final int BATCH_ROWS = 16_384;
  private static final int MAX_ATTEMPTS_WITHOUT_ROWS = 5;

  private final Select select;
  private final CursorSettings settings;
  private final Decompressor zstd;
  private final BatchSize batchSize;
  private final ReadServers servers;
  private final ReadPosition position;
  private final ReadFloors floors;
  private final ReadGuard guard;
  private final SwapRetry swaps;
  private final Backoff backoff;
  private final List<ResultType> expected = new ArrayList<>();

  /** The batch that was handed out last, and that is filled next. */
  private ResultBatch spare;

  /** The batch that is held back, if it has rows. */
  private ResultBatch held;

  private RunningQuery query;
  private TableChoice choice;

  /** The identity of each table when the running query began; empty once that is confirmed. */
  private Map<String, String> unconfirmed = Map.of();

  private String identity; // of the select's table at that time; null if one query reads all
  private boolean hasTriedToConfirm;
  private boolean isReplaced; // so only the running query can still read the table
  private int restarts;
  private int heldBytes;
  private Endpoint host; // of the last connection
  private TableVersion version = TableVersion.NONE;
  private String interruption;
  private boolean skipping;
  private long rowsAtStart;
  private int attemptsWithoutRows;
  private long uncounted = -1;
  private long rowsRead;
  private long bytesRead;
  private long resumes;
  private boolean complete;
  private boolean closed;

  /** As the other constructor, for a cursor that shares no {@link TableChoice}. */
  public SelectCursor(
      CursorSettings settings,
      Select select,
      List<ColumnType> types,
      Decompressor zstd,
      ReadServers servers) {
    this(settings, select, types, zstd, servers, null);
  }

  /**
   * Prepares a cursor; {@link #next} connects.
   *
   * @param types the types of the select's columns
   * @param zstd needed only if the settings ask for compression
   * @param shared the choice of all cursors of the read, or null
   */
  public SelectCursor(
      CursorSettings settings,
      Select select,
      List<ColumnType> types,
      Decompressor zstd,
      ReadServers servers,
      TableChoice shared) {
    this.select = select.table() == null ? select : select.withDesignated();
    this.settings = settings;
    this.zstd = zstd;
    this.choice = shared == null ? TableChoice.alone(settings.identity()) : shared;
    this.swaps = new SwapRetry(() -> sourceOf(select));
    this.servers = servers;
    int timeColumn = select.table() == null ? -1 : this.select.designatedIndex();
    this.position = new ReadPosition(timeColumn, select.descending());
    this.floors = new ReadFloors(settings.floors());
    this.guard = new ReadGuard(settings, servers.retry().cancellation());
    this.backoff = servers.retry().backoff();
    types.forEach(type -> expected.add(resultType(type)));
    if (types.isEmpty()) {
      expected.add(new ResultType(QwpType.LONG, 0));
    } else if (this.select.columns().size() > types.size()) {
      expected.add(ResultType.ANY_TIMESTAMP);
    }
    this.batchSize = new BatchSize(expected, settings.rowBytes(), settings.maxBatchRows());
    this.spare = new ResultBatch(expected);
    this.held = new ResultBatch(expected);
  }

  private static ReadSource sourceOf(Select select) {
    return select.table() == null
        ? ReadSource.query(select.from())
        : ReadSource.named(select.table());
  }

  private static ResultType resultType(ColumnType type) {
    boolean decimal = ColumnType.digits(type.type()) > 0;
    return new ResultType(type.type(), decimal ? type.scale() : type.precision());
  }

  /**
   * Returns the next rows, which stay valid until the next call; null after the last row. The batch
   * may have more columns than the select. Any failure closes the cursor.
   *
   * @throws SfException READ_INTERRUPTED, QUERY_FAILED, CONNECT_FAILED, AUTH_FAILED,
   *     TABLE_MISMATCH, TABLE_SUSPENDED, LIMIT_EXCEEDED or PROTOCOL_VIOLATION
   */
  public ResultBatch next() throws InterruptedException {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    boolean failed = true;
    try {
      ResultBatch batch = select.columns().isEmpty() ? nextCounted() : nextBatch();
      rowsRead += batch == null ? 0 : batch.rows();
      failed = false;
      return batch;
    } catch (SfException e) {
      String source = select.table() == null ? "the query" : "table '" + select.table() + "'";
      String server = host == null ? "" : " from " + host;
      throw e.restated("cannot read " + source + server + ": " + e.detail());
    } finally {
      if (failed) {
        close();
      }
    }
  }

  /** As {@link #next}, but the rows stay valid. */
  public ResultBatch take() throws InterruptedException {
    ResultBatch batch = next();
    spare = new ResultBatch(select.columns().isEmpty() ? List.of() : expected);
    return batch;
  }

  /** Hands out as many rows without columns as the server has counted. */
  private ResultBatch nextCounted() throws InterruptedException {
    if (uncounted < 0) {
      ResultBatch result = nextBatch();
      ResultColumn count = result == null ? null : result.columns().get(0);
      if (count == null || !complete || result.rows() != 1 || count.hasNull()) {
        throw new SfException(ErrorCode.PROTOCOL_VIOLATION, "a count is not one number.");
      }
      long all = LittleEndian.getLong(count.bytes(), count.at(0));
      uncounted = select.limit() < 0 ? all : Math.min(all, select.limit());
      spare = new ResultBatch(List.of());
    }
    spare.setRows((int) Math.min(uncounted, BATCH_ROWS));
    uncounted -= spare.rows();
    return spare.rows() > 0 ? spare : null;
  }

  private ResultBatch nextBatch() throws InterruptedException {
    while (!complete) {
      try {
        if (query == null) {
          start();
        }
        receive();
      } catch (QueryInterrupted e) {
        recover(e);
      } catch (SfException e) {
        startOverOrThrow(e);
      }
      if (spare.rows() > 0) {
        return spare;
      }
    }
    return null;
  }

  private void startOverOrThrow(SfException failure) {
    if (query == null) {
      throw failure;
    }
    endQuery();
    if (failure.code() == ErrorCode.CONNECT_FAILED
        || failure.code() == ErrorCode.READ_INTERRUPTED) {
      throw failure;
    }
    boolean isAtStart = position.rows() == 0;
    if (isAtStart && swaps.shouldRepeat(failure, servers.only(host).tables())) {
      startOver();
      return;
    }
    String now = identity == null ? null : versionBySql().identity();
    if (now == null || now.equals(identity)) {
      throw failure;
    }
    if (!isAtStart || now.isEmpty() || restarts == SwapRetry.MAX_REPEATS) {
      throw replaced(); // the better explanation
    }
    startOver();
  }

  /** Discards all that has arrived. No row of the query may have been handed out. */
  private void startOver() {
    endQuery();
    spare.setRows(0);
    held.setRows(0);
    complete = false;
    restarts++;
    resumes++;
  }

  private void start() throws QueryInterrupted, InterruptedException {
    if (attemptsWithoutRows > 0) {
      servers.retry().pause(servers.sql().context().clock(), backoff.nextSleepMillis());
    }
    rowsAtStart = position.rows();
    skipping = position.rowsAtTime() > 0;
    query = new RunningQuery(servers, connect(), zstd, bytes -> bytesRead += bytes);
    ServerTables server = servers.only(host).tables();
    hasTriedToConfirm = false;
    unconfirmed = Map.of();
    identity = rowsAtStart == 0 ? null : identity;
    do {
      lookUpTables(server);
    } while (guard.holdsBack(floors, server));
    long far = servers.sql().server().host(host).roundTripMillis() * WINDOW_PER_MILLI;
    long window = position.isOrdered() ? Math.max(WINDOW, Math.min(far, MAX_WINDOW)) : MAX_WINDOW;
    Select rest = rowsAtStart == 0 ? select : select.continuedAt(position.time(), rowsAtStart);
    query.start(rest.sql(position.rowsAtTime()), window);
  }

  private void lookUpTables(ServerTables server) throws QueryInterrupted, InterruptedException {
    boolean oneOfMany = settings.identity() != null;
    if (oneOfMany || position.isOrdered()) {
      choice = oneOfMany || rowsAtStart > 0 ? choice : TableChoice.alone(null);
      boolean wholeLog = settings.awaitsWal() && rowsAtStart == 0;
      TableVersion now = floors.await(select.table(), wholeLog, query, server);
      if ((oneOfMany && now.equals(TableVersion.NONE)) || !choice.admits(now.identity())) {
        throw replaced();
      }
      identity = now.identity();
      unconfirmed = Map.of(select.table(), identity);
      if (rowsAtStart > 0 && now.applied() < version.applied()) {
        throw cannotContinue("the server has lost transactions that this read had seen");
      }
      version = skipping ? version : now;
    } else {
      String watched = settings.watched().names().isEmpty() ? null : select.table();
      unconfirmed = floors.awaitAll(watched, query, server);
    }
  }

  private QueryConnection connect() throws InterruptedException {
    Map<String, String> headers = headers();
    List<Endpoint> hosts = rowsAtStart > 0 ? List.of(host) : servers.hosts();
    HostRound.Attempt<QueryConnection> open =
        next -> {
          host = next;
          return servers.open(next, 2 * MAX_WINDOW, headers);
        };
    try {
      return servers.retry().first(servers.sql().server(), hosts, open);
    } catch (ConnectFailure e) {
      boolean denied = e.kind() == ConnectFailure.Kind.AUTH;
      throw new SfException(
          denied ? ErrorCode.AUTH_FAILED : ErrorCode.CONNECT_FAILED, e.getMessage(), e);
    }
  }

  private TableVersion versionBySql() {
    return NameLookup.bySql(select.table(), servers.only(host).tables()).version();
  }

  /** All rows have arrived, so a failure of their connection no longer matters. */
  private NameLookup lookUpAtEnd(String table) throws InterruptedException {
    try {
      return query.lookUp(table);
    } catch (QueryInterrupted | SfException e) {
      return NameLookup.bySql(table, servers.only(host).tables());
    }
  }

  /** Asks beside the running query, which must not wait for that; empty if there is no answer. */
  private Optional<NameLookup> lookUpMeanwhile(String table) {
    try {
      return Optional.of(NameLookup.bySql(table, new ServerTables(servers.sql(), List.of(host))));
    } catch (SfException e) {
      LOG.debug("Cannot tell yet whether table '{}' was overwritten.", table, e);
      return Optional.empty();
    }
  }

  /**
   * Decides whether the rows that have arrived may be handed out. If not, starts over or fails. If
   * the server does not tell now, the question is repeated after the last row.
   */
  private boolean confirm() throws InterruptedException {
    if (hasTriedToConfirm && !complete) {
      return true;
    }
    hasTriedToConfirm = true;
    boolean isSame = true;
    Set<String> claimTables = null;
    Map<String, String> open = new HashMap<>();
    for (Map.Entry<String, String> before : unconfirmed.entrySet()) {
      String table = before.getKey();
      var now = complete ? Optional.of(lookUpAtEnd(table)) : lookUpMeanwhile(table);
      if (now.isEmpty()) {
        open.put(table, before.getValue());
      } else {
        isSame &= now.get().version().identity().equals(before.getValue());
        claimTables = claimTables == null ? now.get().claimTables() : claimTables;
      }
    }
    unconfirmed = open;
    boolean canRepeat = position.rows() == rowsAtStart;
    if (claimTables != null
        && guard.mustRepeat(claimTables, canRepeat, servers.only(host).tables())) {
      startOver();
      return false;
    }
    boolean mayStartOver = position.rows() == 0 && restarts < SwapRetry.MAX_REPEATS;
    // One query has the rows of one table. So a slow one need not outrun frequent overwrites.
    boolean isWholeRead = settings.identity() == null && rowsAtStart == 0;
    if ((isSame || (isWholeRead && !mayStartOver)) && (identity == null || choice.take(identity))) {
      return true;
    }
    if (!mayStartOver) {
      throw replaced();
    }
    startOver();
    return false;
  }

  private Map<String, String> headers() {
    String rows = Integer.toString(batchSize.forNewQuery());
    int level = settings.compressionLevel();
    String encodings = level > 0 ? "zstd;level=" + level + ", raw" : "raw";
    return Map.of("X-QWP-Max-Batch-Rows", rows, "X-QWP-Accept-Encoding", encodings);
  }

  private SfException replaced() {
    String advice =
        settings.identity() == null
            ? ""
            : " If other jobs overwrite the table, read it with tasks=1, because a single query"
                + " keeps its table.";
    return new SfException(
        ErrorCode.READ_INTERRUPTED,
        "it was dropped, renamed or overwritten since this read began, and the rows of two tables"
            + " must not be mixed. Load it again."
            + advice);
  }

  /** Holds the next batch back, and leaves the one before it in {@link #spare}. */
  private void receive() throws QueryInterrupted, InterruptedException {
    limitSymbols();
    boolean more = query.next(spare);
    // The new query has taken its snapshot by now. If the table's version is still the same, both
    // queries see the same rows, so skipping by count is exact.
    if (skipping && !version.equals(versionBySql())) {
      throw cannotContinue("the table has changed, and many rows share one designated timestamp");
    }
    skipping = false;
    complete = !more;
    if ((complete || held.rows() > 0) && !confirm()) {
      return;
    }
    if (more) {
      position.inspect(spare, held);
      if (held.rows() > 0) {
        batchSize.note(held.rows(), heldBytes);
        resizeBatches();
      }
      heldBytes = query.valueBytes();
    } else {
      spare.setRows(0);
      endQuery();
    }
    swap();
    if (spare.rows() > 0) {
      position.advance(spare);
    }
  }

  private void limitSymbols() throws QueryInterrupted {
    long bytes = query.symbolBytes();
    if (position.rows() > rowsAtStart
        && (bytes > MAX_SYMBOL_BYTES || (bytes > SYMBOL_BYTES && canContinue()))) {
      throw new QueryInterrupted(
          "its symbols take " + query.symbolBytes() + " bytes (cast the column to VARCHAR)", true);
    }
  }

  /** Ends a query whose batches have the wrong size; see {@link BatchSize}. */
  private void resizeBatches() throws QueryInterrupted {
    long kept = batchSize.keptBytes();
    boolean canRestart = position.rows() == 0 && heldBytes > MIN_CUT_BYTES;
    if (kept > MAX_KEPT_BYTES && !position.isOrdered()) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          ("after %s rows, the rows became so wide that the server keeps them all in memory, which"
                  + " can crash it. Set max_batch_rows=%s.")
              .formatted(position.rows(), batchSize.wanted()));
    }
    if (kept > (canRestart ? 0 : MAX_KEPT_BYTES)
        || ((kept > KEPT_BYTES || batchSize.isTooSmall()) && canContinue())) {
      throw new QueryInterrupted("the rows need max_batch_rows=" + batchSize.wanted(), false);
    }
  }

  /** Whether a new query could take over. It could not if the table has lost its name. */
  private boolean canContinue() {
    if (isReplaced || !position.canStopWithin(held)) {
      return false;
    }
    isReplaced =
        position.rows() > 0
            && lookUpMeanwhile(select.table())
                .filter(now -> !now.version().identity().equals(identity))
                .isPresent();
    return !isReplaced;
  }

  /** Leaves the rows that can still be handed out in {@link #spare}, or fails. */
  private void recover(QueryInterrupted cause) throws InterruptedException {
    endQuery();
    interruption = cause.getMessage();
    if (held.rows() > 0 && position.canStopWithin(held)) {
      if (!confirm()) {
        return;
      }
      position.stopWithin(held);
    } else {
      held.setRows(0);
    }
    swap();
    held.setRows(0);
    if (position.rows() > 0 && !position.isOrdered()) {
      throw cannotContinue("only a table with a designated timestamp can be continued");
    }
    if (position.rowsAtTime() > 0 && !version.isSettled()) {
      throw cannotContinue(
          "the table may have changed, and many rows share one designated timestamp");
    }
    if (position.rows() > rowsAtStart) {
      attemptsWithoutRows = 0;
      backoff.reset();
    } else if (cause.byLimit()) {
      throw new SfException(ErrorCode.QUERY_FAILED, interruption);
    } else if (++attemptsWithoutRows == MAX_ATTEMPTS_WITHOUT_ROWS) {
      throw cannotContinue(attemptsWithoutRows + " attempts in a row brought no rows");
    }
    resumes++;
  }

  private SfException cannotContinue(String why) {
    return new SfException(
        ErrorCode.READ_INTERRUPTED,
        "after %s rows, %s. The read stops, because %s. Run it again; see `questdb-sf manual reading`."
            .formatted(position.rows(), interruption, why));
  }

  private void swap() {
    ResultBatch other = held;
    held = spare;
    spare = other;
  }

  private void endQuery() {
    if (query != null) {
      query.close();
      query = null;
    }
  }

  /** Cuts the running query's connection, to try whether a server lets the read continue. */
  public void cut() {
    if (query != null) {
      query.cut();
    }
  }

  /** The rows handed out so far. */
  public long rowsRead() {
    return rowsRead;
  }

  /** The bytes of the server's messages so far. */
  public long bytesRead() {
    return bytesRead;
  }

  /** How often a query was repeated or continued. */
  public long resumes() {
    return resumes;
  }

  /** Stops the query, if it still runs, and closes its connection. */
  @Override
  public void close() {
    closed = true;
    endQuery();
  }
}
