package org.questdbsf.read;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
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
 * designated time, and continues from this time with a new query; see {@link ReadPosition}. Three
 * classes decide what it does between two batches:
 *
 * <ul>
 *   <li>{@link Resumption}: whether an interrupted query can be continued.
 *   <li>{@link SwapWatch}: whether the rows are of the right table, or the query must start over.
 *   <li>{@link QuerySizing}: whether a query must end because it takes too much memory.
 * </ul>
 */
public final class SelectCursor implements AutoCloseable {
  private static final int BATCH_ROWS = 16_384;

  private final Select select;
  private final CursorSettings settings;
  private final Decompressor zstd;
  private final ReadServers servers;
  private final ReadPosition position;
  private final Resumption resumption;
  private final SwapWatch swaps;
  private final QuerySizing sizing;
  private final List<ResultType> expected = new ArrayList<>();

  /** The batch that was handed out last, and that is filled next. */
  private ResultBatch spare;

  /** The batch that is held back, if it has rows. */
  private ResultBatch held;

  private RunningQuery query;
  private Endpoint host; // of the last connection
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
    this.servers = servers;
    int timeColumn = select.table() == null ? -1 : this.select.designatedIndex();
    this.position = new ReadPosition(timeColumn, select.descending());
    this.resumption = new Resumption(position, servers);
    this.swaps = new SwapWatch(this.select, settings, servers, position, shared);
    types.forEach(type -> expected.add(resultType(type)));
    if (types.isEmpty()) {
      expected.add(new ResultType(QwpType.LONG, 0));
    } else if (this.select.columns().size() > types.size()) {
      expected.add(ResultType.ANY_TIMESTAMP);
    }
    BatchSize batchSize = new BatchSize(expected, settings.rowBytes(), settings.maxBatchRows());
    this.sizing = new QuerySizing(batchSize, position, this::canContinue);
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
    swaps.requireSwapBehind(failure);
    startOver();
  }

  /** Discards all that has arrived. No row of the query may have been handed out. */
  private void startOver() {
    endQuery();
    spare.setRows(0);
    held.setRows(0);
    complete = false;
    resumes++;
  }

  private void start() throws QueryInterrupted, InterruptedException {
    resumption.beginQuery();
    query = new RunningQuery(servers, connect(), zstd, bytes -> bytesRead += bytes);
    swaps.beforeQuery(query, host, resumption::noteVersion);
    long window = sizing.window(servers.sql().server().host(host).roundTripMillis());
    Select rest =
        position.isContinued() ? select.continuedAt(position.time(), position.rows()) : select;
    query.start(rest.sql(position.rowsAtTime()), window);
  }

  private QueryConnection connect() throws InterruptedException {
    Map<String, String> headers = headers();
    List<Endpoint> hosts = position.isContinued() ? List.of(host) : servers.hosts();
    HostRound.Attempt<QueryConnection> open =
        next -> {
          host = next;
          return servers.open(next, 2 * QuerySizing.MAX_WINDOW, headers);
        };
    try {
      return servers.retry().first(servers.sql().server(), hosts, open);
    } catch (ConnectFailure e) {
      boolean denied = e.kind() == ConnectFailure.Kind.AUTH;
      throw new SfException(
          denied ? ErrorCode.AUTH_FAILED : ErrorCode.CONNECT_FAILED, e.getMessage(), e);
    }
  }

  /** Whether the rows that have arrived may be handed out. If not, starts over or fails. */
  private boolean confirm() throws InterruptedException {
    boolean isConfirmed = swaps.confirm(query, complete);
    if (!isConfirmed) {
      startOver();
    }
    return isConfirmed;
  }

  private Map<String, String> headers() {
    String rows = Integer.toString(sizing.rowsForNewQuery());
    int level = settings.compressionLevel();
    String encodings = level > 0 ? "zstd;level=" + level + ", raw" : "raw";
    return Map.of("X-QWP-Max-Batch-Rows", rows, "X-QWP-Accept-Encoding", encodings);
  }

  /** Holds the next batch back, and leaves the one before it in {@link #spare}. */
  private void receive() throws QueryInterrupted, InterruptedException {
    sizing.limitSymbols(query.symbolBytes());
    boolean more = query.next(spare);
    resumption.confirmSkip(swaps::versionNow);
    complete = !more;
    if ((complete || held.rows() > 0) && !confirm()) {
      return;
    }
    if (more) {
      position.inspect(spare, held);
      sizing.noteBatch(held.rows(), query.valueBytes());
    } else {
      spare.setRows(0);
      endQuery();
    }
    swap();
    if (spare.rows() > 0) {
      position.advance(spare);
    }
  }

  /** Whether a new query could take over. It could not if the table has lost its name. */
  private boolean canContinue() {
    return position.canStopWithin(held) && swaps.keepsItsName();
  }

  /** Leaves the rows that can still be handed out in {@link #spare}, or fails. */
  private void recover(QueryInterrupted cause) throws InterruptedException {
    endQuery();
    resumption.note(cause);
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
    resumption.requirePossible();
    resumes++;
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
