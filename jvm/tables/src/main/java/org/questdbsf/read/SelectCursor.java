package org.questdbsf.read;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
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

/**
 * Runs one {@link Select} and hands out each of its rows once, or fails. For one thread.
 *
 * <p>It holds one batch back. When a query is interrupted, it hands out that batch up to its last
 * designated time, and continues from this time with a new query; see {@link ReadPosition}. If the
 * whole batch has the time of rows already handed out, it skips those by their number, which is
 * exact only if the table has not changed.
 *
 * <p>A name may pass to another table at any time. So where several queries make up one read, the
 * table's identity is checked before each query and after the last, on the query's own connection.
 */
public final class SelectCursor implements AutoCloseable {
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
  private final Backoff backoff;
  private final List<ResultType> expected = new ArrayList<>();

  /** The batch that was handed out last, and that is filled next. */
  private ResultBatch spare;

  /** The batch that is held back, if it has rows. */
  private ResultBatch held;

  private RunningQuery query;
  private String identity;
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

  /**
   * Prepares a cursor; {@link #next} connects.
   *
   * @param types the types of the select's columns
   * @param zstd needed only if the settings ask for compression
   */
  public SelectCursor(
      CursorSettings settings,
      Select select,
      List<ColumnType> types,
      Decompressor zstd,
      ReadServers servers) {
    this.select = select.table() == null ? select : select.withDesignated();
    this.settings = settings;
    this.zstd = zstd;
    this.identity = settings.identity();
    this.servers = servers;
    int timeColumn = select.table() == null ? -1 : this.select.designatedIndex();
    this.position = new ReadPosition(timeColumn, select.descending());
    this.floors = new ReadFloors(settings.floors());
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

  private static ResultType resultType(ColumnType type) {
    boolean decimal = ColumnType.digits(type.type()) > 0;
    return new ResultType(type.type(), decimal ? type.scale() : type.precision());
  }

  /**
   * Returns the next rows, which stay valid until the next call; null after the last row. The batch
   * may have more columns than the select. Any failure closes the cursor.
   *
   * @throws SfException READ_INTERRUPTED, QUERY_FAILED, CONNECT_FAILED, AUTH_FAILED,
   *     TABLE_MISMATCH, LIMIT_EXCEEDED or PROTOCOL_VIOLATION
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
      throw new SfException(
          e.code(), "cannot read " + source + server + ": " + e.detail(), e.getCause());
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
        if (query != null) { // a dropped or replaced table is the better explanation
          endQuery();
          if (identity != null && e.code() != ErrorCode.CONNECT_FAILED) {
            checkIdentity(versionBySql());
          }
        }
        throw e;
      }
      if (spare.rows() > 0) {
        return spare;
      }
    }
    return null;
  }

  private void start() throws QueryInterrupted, InterruptedException {
    if (attemptsWithoutRows > 0) {
      servers.retry().pause(servers.sql().context().clock(), backoff.nextSleepMillis());
    }
    rowsAtStart = position.rows();
    skipping = position.rowsAtTime() > 0;
    query = new RunningQuery(servers, connect(), zstd, bytes -> bytesRead += bytes);
    ServerTables server = servers.only(host).tables();
    if (identity != null || position.isOrdered()) {
      boolean anyTable = settings.identity() == null && rowsAtStart == 0;
      boolean wholeLog = settings.awaitsWal() && rowsAtStart == 0;
      TableVersion now = floors.await(select.table(), wholeLog, query, server);
      identity = anyTable ? now.identity() : identity;
      checkIdentity(now);
      if (rowsAtStart > 0 && now.applied() < version.applied()) {
        throw cannotContinue("the server has lost transactions that this read had seen");
      }
      version = skipping ? version : now;
    } else {
      floors.awaitAll(query, server);
    }
    long far = servers.sql().server().host(host).roundTripMillis() * WINDOW_PER_MILLI;
    long window = position.isOrdered() ? Math.max(WINDOW, Math.min(far, MAX_WINDOW)) : MAX_WINDOW;
    Select rest = rowsAtStart == 0 ? select : select.continuedAt(position.time(), rowsAtStart);
    query.start(rest.sql(position.rowsAtTime()), window);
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
    return TableVersion.of(servers.only(host).tables().query(TableVersion.query(select.table())));
  }

  /** All rows have arrived, so a failure of their connection no longer matters. */
  private TableVersion versionAtEnd() throws InterruptedException {
    try {
      return query.version(select.table());
    } catch (QueryInterrupted | SfException e) {
      return versionBySql();
    }
  }

  private Map<String, String> headers() {
    String rows = Integer.toString(batchSize.forNewQuery());
    int level = settings.compressionLevel();
    String encodings = level > 0 ? "zstd;level=" + level + ", raw" : "raw";
    return Map.of("X-QWP-Max-Batch-Rows", rows, "X-QWP-Accept-Encoding", encodings);
  }

  /** Fails if the name now belongs to another table than the one that the read began on. */
  private void checkIdentity(TableVersion now) {
    if (!identity.equals(now.identity())) {
      throw new SfException(
          ErrorCode.READ_INTERRUPTED,
          "it was dropped, renamed or overwritten since this read began, and the rows of two"
              + " tables must not be mixed. Load it again.");
    }
  }

  /** Holds the next batch back, and leaves the one before it in {@link #spare}. */
  private void receive() throws QueryInterrupted, InterruptedException {
    limitSymbols();
    boolean more = query.next(spare);
    // The new query has taken its snapshot by now. If the table's version is still the same, both
    // queries see the same rows, so skipping by count is exact.
    if (skipping && !version.equals(versionBySql())) {
      throw cannotContinue("the table has changed, and many rows share one designated time");
    }
    skipping = false;
    if (more) {
      position.inspect(spare, held);
      if (held.rows() > 0) {
        batchSize.note(held.rows(), heldBytes);
        resizeBatches();
      }
      heldBytes = query.valueBytes();
    } else {
      spare.setRows(0);
      complete = true;
      if (settings.identity() != null || rowsAtStart > 0) {
        checkIdentity(versionAtEnd());
      }
      endQuery();
    }
    swap();
    if (spare.rows() > 0) {
      position.advance(spare);
    }
  }

  private void limitSymbols() throws QueryInterrupted {
    if (position.rows() > rowsAtStart
        && query.symbolBytes() > (position.canStopWithin(held) ? SYMBOL_BYTES : MAX_SYMBOL_BYTES)) {
      throw new QueryInterrupted(
          "its symbols take " + query.symbolBytes() + " bytes (cast the column to VARCHAR)", true);
    }
  }

  /** Ends a query whose batches have the wrong size; see {@link BatchSize}. */
  private void resizeBatches() throws QueryInterrupted {
    long kept = batchSize.keptBytes();
    boolean canRestart = position.rows() == 0 && heldBytes > MIN_CUT_BYTES;
    boolean canContinue = position.canStopWithin(held);
    if (kept > MAX_KEPT_BYTES && !position.isOrdered()) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          ("after %s rows, the rows became so wide that the server keeps them all in memory, which"
                  + " can crash it. Set max_batch_rows=%s.")
              .formatted(position.rows(), batchSize.wanted()));
    }
    if (kept > (canRestart ? 0 : canContinue ? KEPT_BYTES : MAX_KEPT_BYTES)
        || (canContinue && batchSize.isTooSmall())) {
      throw new QueryInterrupted("the rows need max_batch_rows=" + batchSize.wanted(), false);
    }
  }

  /** Leaves the rows that can still be handed out in {@link #spare}, or fails. */
  private void recover(QueryInterrupted cause) {
    endQuery();
    interruption = cause.getMessage();
    if (held.rows() > 0 && position.canStopWithin(held)) {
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
      throw cannotContinue("the table may have changed, and many rows share one designated time");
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
