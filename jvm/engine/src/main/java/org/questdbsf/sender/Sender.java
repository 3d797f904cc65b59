package org.questdbsf.sender;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.Stable;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.deliver.Outbox;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.orphan.Adoption;
import org.questdbsf.orphan.DrainerPool;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.SenderState;

/**
 * Sends rows to QuestDB through a store-and-forward ring. Write rows one by one ({@link #table}),
 * or in whole blocks ({@link #publish}). A background loop sends them and replays unacknowledged
 * frames after each reconnect.
 *
 * <p>Unless the builder was given another admission check, tables are checked by SQL before rows go
 * to them. Each value is stored exactly, converted if the column has another type, or its row is
 * refused: at once if the table is known, else by the send loop, which drops it as a dead letter or
 * fails with TABLE_MISMATCH. A sender that has both a place for dead letters and an error handler
 * leaves all values that do not fit to the send loop. A row is also rejected if it would invent or
 * erase a value, or store a number as text. A row that the table's TTL discards is not refused, but
 * counted in {@link SenderCounters#rowsDropped} when it is sent.
 *
 * <p>One producer thread at a time. {@link #awaitAcked}, {@link #checkError}, the accessors, {@link
 * #discard} and {@link #close} may be called from any thread; the producer must have stopped before
 * {@code close}, which publishes the remaining rows.
 */
@Stable
public final class Sender implements AutoCloseable {
  private final SenderConfig config;
  private final Delivery delivery;
  private final Outbox outbox;
  private final PlainTables tables; // null if the caller supplied the admission check
  private final FramePublisher publisher;
  private final RowWriter rows;
  private final Row row;
  private final CellRows cellRows;
  private volatile Adoption adoption; // null without drain_orphans

  Sender(SenderConfig config, EngineContext context, Delivery delivery, PlainTables tables) {
    this.config = config;
    this.delivery = delivery;
    this.outbox = delivery.outbox();
    this.tables = tables;
    this.publisher = new FramePublisher(config, outbox, tables);
    this.rows = new RowWriter(config, context.clock(), outbox, publisher, tables);
    this.row = new Row(this, rows);
    this.cellRows = new CellRows(rows, tables);
  }

  Delivery delivery() {
    return delivery;
  }

  FramePublisher publisher() {
    return publisher;
  }

  /** Attaches the drainers, which close with this sender. */
  void adopt(Adoption started) {
    adoption = started;
    delivery.closeWith(started);
  }

  /** Creates a plain sender from a connect string; see {@link SenderBuilder#build}. */
  public static Sender fromConfig(String connectString) throws InterruptedException {
    return builder(SenderConfig.parse(connectString)).build();
  }

  public static SenderBuilder builder(SenderConfig config) {
    return new SenderBuilder(config);
  }

  /** Begins a row. Set its columns, then call {@link Row#at} or {@link Row#atNow}. */
  public Row table(String name) {
    delivery.checkOpen();
    rows.begin(name);
    return row;
  }

  /** Adds a row, or only checks one that is not whole. Leaves no row open. */
  void addRow(String table, Cell[] cells, boolean whole) throws InterruptedException {
    try {
      table(table);
      if (cells.length > 0) {
        cellRows.fill(table, cells);
      }
      if (whole) {
        endRow(cells);
      }
    } finally {
      rows.cancel();
    }
  }

  /** Null if the caller supplied the admission check. */
  PlainTables tables() {
    return tables;
  }

  void endRow() throws InterruptedException {
    endRow(null);
  }

  private void endRow(Cell[] cells) throws InterruptedException {
    rows.end(cells);
    if (rows.isFlushDue()) {
      flush();
    }
  }

  /** Discards the open row, if any. */
  public void cancelRow() {
    rows.cancel();
  }

  /**
   * Publishes all completed rows; with {@code sf_durability=flush} returns when they are on disk.
   *
   * @return FSN of the newest frame published, −1 when there is none
   * @throws SfException as {@link #publish}
   */
  public long flush() throws InterruptedException {
    checkError();
    delivery.checkOpen();
    try {
      rows.flush();
      outbox.persist();
    } catch (SfException e) {
      checkError();
      throw e;
    }
    return delivery.publishedFsn();
  }

  /**
   * Flushes, and waits until everything published is acknowledged or dropped. With a slot or a
   * custom dead-letter sink, the sender drops frames that do not fit their table and rows that have
   * become too large for a frame. It saves them as dead letters (by default in {@code
   * sf_dir/.rejected}) and does not wait for them. To detect drops, compare {@link
   * SenderCounters#rowsDropped} before and after, or set an error handler. In memory, or with
   * {@code on_server_error=halt}, nothing is dropped and this throws. Adopted slots are left to
   * {@link #awaitDrainers}.
   *
   * @return false if the wait took longer than {@code millis}
   * @throws SfException the terminal error
   */
  public boolean drain(long millis) throws InterruptedException {
    return awaitAcked(flush(), millis);
  }

  /**
   * Returns the dictionary for new blocks. Publishing may start a new dictionary; existing blocks
   * switch to it when they are next published. Producer's thread only.
   */
  public SymbolDictionary dictionary() {
    return outbox.symbols().current();
  }

  /**
   * Creates a table unless it exists, and checks an existing one as the sink does. From now on no
   * row is sent to a server that lacks the table. A slot records the request for its next owner.
   * Producer's thread only.
   *
   * @return false if no server answered; the table is then created before its first row is sent
   * @throws SfException if the table cannot be created as described, or exists and takes no such
   *     rows; the sender goes on
   */
  public boolean createTable(TableSpec.Builder table) throws InterruptedException {
    checkError();
    delivery.checkOpen();
    if (tables == null) {
      throw new SfException(
          ErrorCode.CONFIG_CONFLICT,
          "this sender was built with its own admission check; require the table there");
    }
    TableSpec spec =
        table.onMissing(TableSpec.OnMissingTable.CREATE).rules(ConversionRules.PLAIN).build();
    Names.table(spec.table(), config.maxNameLen());
    return tables.create(spec, state().kind() != SenderState.Kind.RECONNECTING);
  }

  /**
   * Records the table requirements in the slot, so that a later adopter also enforces them. Call it
   * before the first row of a table that the target did not name. Has no effect in memory.
   *
   * @throws SfException DISK_FAILED if the requirements cannot be written to the slot
   */
  public void requireTables(Collection<TableSpec> tables) {
    if (delivery.targetFile() != null) {
      delivery.targetFile().require(tables);
    }
  }

  /** Creates an empty block for a table's rows. Fill it and pass it to {@link #publish}. */
  public TableBlock newBlock(String table) {
    return new TableBlock(table, dictionary(), config.maxNameLen());
  }

  /**
   * Publishes the completed rows of a block in one or more frames and clears it. Waits for space in
   * the ring, interruptibly. If this throws, the block records which of its rows are {@linkplain
   * TableBlock#published() published}; publishing it again resumes with the remaining rows.
   *
   * @return FSN of the newest frame
   * @throws SfException VALUE_INVALID or TABLE_MISMATCH for a row that its table does not take
   *     (nothing is published); FRAME_TOO_LARGE for an oversized row that {@link #checkRow} would
   *     have refused (earlier rows are published); BACKPRESSURE_TIMEOUT, or the terminal error of
   *     this sender
   */
  public long publish(TableBlock block) throws InterruptedException {
    return publish(block, 0);
  }

  /**
   * As {@link #publish(TableBlock)}.
   *
   * @param firstNumber the number of the block's first row in error messages
   */
  public long publish(TableBlock block, long firstNumber) throws InterruptedException {
    return publish(block, firstNumber, Set.of());
  }

  /**
   * As {@link #publish(TableBlock, long)}.
   *
   * @param nulls folded names of the columns that the block lacks because all their values are null
   */
  public long publish(TableBlock block, long firstNumber, Set<String> nulls)
      throws InterruptedException {
    checkError();
    delivery.checkOpen();
    try {
      publisher.validate(block, nulls, firstNumber);
      long fsn = publisher.publish(block, TableSpec.Origin.CHECKED, firstNumber, Sender::refuse);
      rows.forgetIdle();
      return fsn;
    } catch (SfException e) {
      // If a terminal error ended the wait for space, throw it and mark it as reported.
      checkError();
      throw e;
    }
  }

  /**
   * Announces a block that is about to be {@linkplain #publish published}. If a caller announces
   * all its blocks first, one lookup covers their tables. Producer's thread only.
   */
  public void expect(TableBlock block) {
    publisher.expect(block);
  }

  private static void refuse(TableBlock block, long bytes, SfException tooLarge) {
    throw tooLarge;
  }

  /**
   * Waits until a frame is acknowledged (durably, if requested) or dropped by the error policy; see
   * {@link #drain}.
   *
   * @throws SfException the terminal error, or SENDER_CLOSED
   */
  public void awaitAcked(long fsn) throws InterruptedException {
    delivery.awaitAcked(fsn, -1);
  }

  /**
   * As {@link #awaitAcked(long)}, for at most {@code millis} milliseconds.
   *
   * @return whether it was acknowledged
   */
  public boolean awaitAcked(long fsn, long millis) throws InterruptedException {
    long nanos = MILLISECONDS.toNanos(Math.max(0, millis));
    return delivery.awaitAcked(fsn, nanos);
  }

  /** The maximum number of rows that {@link #publish} puts into one frame. */
  public int frameRows() {
    return config.frameRows();
  }

  /**
   * Refuses a block's open row if it fits no frame; call it before ending the row. The check is
   * cheap, but a large row waits for the first connection, which may advertise a cap. With {@code
   * sf_dir} it waits for one attempt only, and is otherwise judged when it is sent.
   *
   * @throws SfException FRAME_TOO_LARGE, which names the largest column; BACKPRESSURE_TIMEOUT
   */
  public void checkRow(TableBlock block) throws InterruptedException {
    publisher.checkRow(block);
  }

  /**
   * Returns the size in bytes of a single frame with all of a block's completed, unpublished rows.
   * Producer's thread only.
   */
  public long frameBytes(TableBlock block) {
    return publisher.frameBytes(block);
  }

  /**
   * Returns 0 if a block's unpublished rows, of which there must be some, fill a frame. Otherwise
   * estimates how many rows may be added before asking again. Producer's thread only.
   */
  public long rowsToSpare(TableBlock block) {
    return publisher.rowsToSpare(block);
  }

  /**
   * The frame size in bytes that {@link #publish} aims for; lower until a server advertises its
   * cap.
   */
  public long frameBytes() {
    return Math.min(config.frameBytes(), outbox.frameLimit());
  }

  /**
   * Applies {@code sf_durability} to all published frames. With {@code flush}, waits until they are
   * on stable storage; otherwise returns immediately. Producer's thread only.
   */
  public void persist() throws InterruptedException {
    checkError();
    outbox.persist();
  }

  /** Waits until all published frames are on stable storage. An in-memory ring does not wait. */
  public void force() throws InterruptedException {
    checkError();
    outbox.force();
  }

  /** Throws the terminal error, if there is one. Any thread. */
  public void checkError() {
    delivery.checkError();
  }

  /** FSN of the newest published frame, −1 when there is none. Any thread. */
  public long publishedFsn() {
    return delivery.publishedFsn();
  }

  /** Highest acknowledged or dropped FSN, −1 when there is none. Any thread. */
  public long ackedFsn() {
    return delivery.ackedFsn();
  }

  /** Age of the oldest unacknowledged frame, or 0 if there is none. Any thread. */
  public long oldestUnackedMillis() {
    return delivery.oldestUnackedMillis();
  }

  /**
   * The rows that the server has acknowledged, and has been seen not to show after a second or
   * more. Any thread.
   */
  public long invisibleRows() {
    return tables == null ? 0 : tables.invisibleRows();
  }

  /** Bytes in the ring's segments, the spare included. Any thread. */
  public long bytesUsed() {
    return delivery.bytesUsed();
  }

  /** The number of times the producer waited for ring space. Any thread. */
  public long backpressureStalls() {
    return delivery.backpressureStalls();
  }

  /** The cumulative counters. Any thread. */
  public SenderCounters counters() {
    return delivery.counters();
  }

  /** The adopter of orphaned slots, if {@code drain_orphans} enables one. Any thread. */
  public Optional<DrainerPool> drainers() {
    return adoption().map(Adoption::pool);
  }

  /** The same with its listener, for Python, which waits in slices. Any thread. */
  public Optional<Adoption> adoption() {
    return Optional.ofNullable(adoption);
  }

  /** The number of orphaned slots that are being sent. Any thread. */
  public long drainersActive() {
    return drainers().map(DrainerPool::busySlots).orElse(0);
  }

  /** The number of orphaned slots that this sender has sent in full. Any thread. */
  public long drainersSucceeded() {
    return drainers().map(DrainerPool::succeeded).orElse(0L);
  }

  /** The number of orphaned slots that this sender has marked {@code .failed}. Any thread. */
  public long drainersFailed() {
    return drainers().map(DrainerPool::failed).orElse(0L);
  }

  /**
   * Waits until the slots that {@code drain_orphans} has found are sent, and the listener has heard
   * of it. Neither {@link #drain} nor {@link #close} waits for them. Slots of running senders and
   * of other databases do not count. Any thread but the listener's.
   *
   * @return false if the wait took longer than {@code millis}, or if a slot still has its rows
   *     because it is marked {@code .failed} or waits for a later attempt
   * @throws SfException SENDER_CLOSED
   */
  public boolean awaitDrainers(long millis) throws InterruptedException {
    boolean sent =
        adoption == null || adoption.awaitRest(Math.max(0, millis)) && adoption.pool().hasSentAll();
    delivery.checkOpen();
    return sent;
  }

  /** The current state. Any thread. */
  public SenderState state() {
    return delivery.state();
  }

  /** Whether it is without a connection by choice, as only the sink's lanes are. Any thread. */
  public boolean waitsForTurn() {
    return delivery.waitsForPermit();
  }

  /** The terminal error, if any. Any thread. */
  public Optional<SenderError> terminalError() {
    return delivery.terminalError();
  }

  /** Name of the slot or lane. */
  public String name() {
    return delivery.name();
  }

  /**
   * Whether the dictionary is full, so that an empty one is begun: in a slot, once all its frames
   * are acknowledged. The limit is {@code max_symbols_per_slot}. In a slot of format 1, each frame
   * carries the whole dictionary, so it is also limited to a quarter of the maximum frame size. A
   * caller with several senders may prefer to open another. Producer's thread only.
   */
  public boolean mustRetire() {
    return publisher.isFull(dictionary().size());
  }

  /**
   * Stops immediately; no frame is sent after this returns. Frames in memory are lost, and frames
   * in a slot remain for its next owner. Never throws.
   */
  public void discard() {
    delivery.discard();
  }

  /**
   * Publishes the buffered rows, waits for acknowledgements up to {@code
   * close_flush_timeout_millis}, then stops the loop and closes the ring or slot. A second call
   * does nothing.
   *
   * @throws SfException the terminal error, if it has not been reported yet, or the failure to
   *     publish the buffered rows; otherwise ROWS_ABANDONED if rows in memory are lost, unless the
   *     timeout is 0 or -1. Everything is released first.
   */
  @Override
  public void close() {
    delivery.close(rows::publishRest, rows::unpublished);
  }
}
