package org.questdbsf.spark.write.lane;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.report.SentRows;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.encode.RowEncoder;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.keys.TaskKeys;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TxnOptions;

/**
 * Writes one Spark task's rows to its {@linkplain org.questdbsf.spark lane}. All rows go to one
 * table, or, with the option {@code table_column}, each row names its table. Not thread-safe.
 *
 * <p>Rows are encoded into one buffer for each table, a <em>block</em>. A <em>binding</em> ties the
 * block to an encoder for the table's current column types. A full block is <em>published</em>:
 * appended to the log as frames, which the sender delivers in the background. This class records
 * which rows each frame holds, so that errors can name them.
 *
 * <p>The lane keeps the values of SYMBOL columns in a <em>dictionary</em> of limited size. When
 * that is full, the task should switch lanes; see {@link #wantsNewLane}.
 */
public final class TaskRows {
  /** The maximum number of rows between checks of a block's size. */
  private static final int MAX_UNCHECKED_ROWS = 4096;

  /** The approximate limit on dictionary growth between checks, in bytes. */
  private static final long MAX_UNCHECKED_DICTIONARY_BYTES = 16 << 10;

  /** The approximate limit on bytes buffered over all tables, unless a frame is larger. */
  private static final long MAX_BUFFERED_BYTES = 16 << 20;

  private final LaneSettings settings;
  private final Lane lane;
  private final Sender sender;

  /** The position of {@code table_column} in a row; negative if the options name the table. */
  private final int tableOrdinal;

  private final int maxRowsPerFrame;
  private final long configuredFrameBytes;
  private final TaskRef task;
  private final Clock clock;

  /** The FSN that this task's first frame gets. Lower FSNs belong to earlier tasks. */
  private final long firstFsn;

  /** The frames that the lane had sent before this task. */
  private final long framesSentBefore;

  /** The rows that the lane had dropped before this task. */
  private final long unsentBefore;

  private final Map<String, Receipt> firstReceipts;

  /** The buffers with {@code table_column}; otherwise empty. */
  private final Map<UTF8String, TableBuffer> byTable = new HashMap<>();

  /** The buffer of the table that the options name; null with {@code table_column}. */
  @Nullable private final TableBuffer onlyBuffer;

  private TableBuffer lastBuffer; // received the last row; null before the first

  @Nullable private LongSupplier stagingRowIds; // see numberWith

  @Nullable private HeldOutput held; // see holdIn
  @Nullable private TaskKeys keys; // see hashWith
  private boolean hasPublishedDirectly;
  private long dictionaryBytesAtLastCheck;

  private boolean wantsNewLane;

  /** The rows in all buffers. */
  private long unpublishedRows;

  /**
   * The bytes of unpublished rows, slightly overestimated. It only matters with {@code
   * table_column}, so {@link #appendRun} does not add to it.
   */
  private long bufferedBytes;

  private long publishedBytes;
  private long lastFsn = -1;
  private long ackWaitNanos;

  /** A table's block and its size tracking. */
  private static final class TableBuffer {
    RowEncoder.Binding binding;
    TableBlock block;

    /** The block's size is checked again when the block has so many rows. */
    int nextCheckRow = 1;

    /** The block's rows at the last check of its size. */
    int lastCheckRow;

    // The numbers, in the task, of the block's first and last row.
    long firstRow;
    long lastRow;

    /** The block's rows that {@link TaskRows#keys} has seen. */
    int hashedRows;

    /** Whether the task has published none of the table's rows yet. */
    boolean isFirst = true;

    /** The rows that were published while the table had no known deduplication keys. */
    long keylessRows;

    /** This block's share of {@link TaskRows#bufferedBytes}. */
    long bufferedBytes;

    /** Of the published rows. */
    TimeSpan times = TimeSpan.NONE;

    TableBuffer(RowEncoder.Binding binding) {
      use(binding);
    }

    void use(RowEncoder.Binding binding) {
      this.binding = binding;
      this.block = binding.block();
    }

    /** Completes the row that was just encoded, and returns its size in bytes. */
    long endRow() {
      long bytes = block.rowBytes();
      block.endRow();
      bufferedBytes += bytes;
      return bytes;
    }

    /** Records that the block's last {@code count} rows are numbered from {@code number}. */
    void recordRowNumbers(long number, int count) {
      if (block.rows() == count) { // the block was empty before
        firstRow = number;
      }
      lastRow = number + count - 1;
    }

    /** Sets the next check, which comes sooner if the rows make the dictionary grow fast. */
    void scheduleCheck(long rowsToSpare, long dictionaryGrowth) {
      int rows = block.rows();
      long rowsUntilCheck = Math.min(MAX_UNCHECKED_ROWS, rowsToSpare);
      long growthPerRow = dictionaryGrowth / Math.max(1, rows - lastCheckRow);
      if (growthPerRow > 0) {
        rowsUntilCheck = Math.min(rowsUntilCheck, MAX_UNCHECKED_DICTIONARY_BYTES / growthPerRow);
      }
      lastCheckRow = rows;
      nextCheckRow = (int) (rows + Math.max(1, rowsUntilCheck));
    }

    void noteTimes() {
      int rows = block.rows();
      times = times.plus(new TimeSpan(block.oldestMicros(0, rows), block.newestMicros(0, rows)));
    }

    void resetAfterPublish() {
      hashedRows = 0;
      isFirst = false;
      bufferedBytes = 0;
      lastCheckRow = 0;
      nextCheckRow = 1;
    }

    long encodedBytes() {
      return block.rows() == 0 ? 0 : block.encodedBytes();
    }
  }

  public TaskRows(LaneSettings settings, Lane lane, TaskRef task, Clock clock)
      throws InterruptedException {
    this.clock = clock;
    this.settings = settings;
    this.lane = lane;
    this.sender = lane.sender();
    this.task = task;

    this.tableOrdinal = settings.plan().tableOrdinal();
    this.maxRowsPerFrame = sender.frameRows();
    this.configuredFrameBytes = settings.options().number(SfOption.FRAME_BYTES).orElseThrow();
    this.firstFsn = sender.publishedFsn() + 1;
    this.framesSentBefore = sender.counters().framesSent();
    this.unsentBefore = lane.unsentRows();
    this.firstReceipts = lane.tables().recordFirstReceipts();
    lane.tables().beginTask();
    if (tableOrdinal < 0) {
      this.onlyBuffer = new TableBuffer(lane.tables().binding(settings.plan().table(), settings));
    } else {
      this.onlyBuffer = null;
    }
  }

  /**
   * Sets the source of row ids for a write that goes through a temporary staging table, which
   * stores them in an extra column. Such a write has only one table.
   */
  public void numberWith(LongSupplier ids) {
    stagingRowIds = ids;
    onlyBuffer.binding.encoder().numberWith(ids);
  }

  /** Leaves the rows for tables without deduplication keys to the driver. */
  public void holdIn(HeldOutput output) {
    held = output;
  }

  /** Shows all rows to the check of equal keys; null for none. */
  public void hashWith(@Nullable TaskKeys check) {
    keys = check;
  }

  /** Shows that check the rows that it has not seen, although they are not yet published. */
  public void hashKeys() throws InterruptedException {
    for (TableBuffer buffer : buffers()) {
      hashKeys(buffer);
    }
  }

  private void hashKeys(TableBuffer buffer) throws InterruptedException {
    if (keys != null && buffer.hashedRows < buffer.block.rows()) {
      keys.add(
          buffer.block,
          buffer.hashedRows,
          lane.tables().likelyKeys(buffer.block.table(), settings));
      buffer.hashedRows = buffer.block.rows();
    }
  }

  public Lane lane() {
    return lane;
  }

  /**
   * The deduplication keys of the last row's table; empty if there is no row, or no lookup has
   * found the table on the server.
   */
  public Optional<List<String>> keysOfLastTable() {
    return lastBuffer == null ? Optional.empty() : lane.tables().keys(lastBuffer.block.table());
  }

  /** As {@link #keysOfLastTable}, for a row that is yet to be added. May look its table up. */
  public Optional<List<String>> keysFor(InternalRow row) throws InterruptedException {
    return lane.tables().keys((onlyBuffer != null ? onlyBuffer : bufferFor(row)).block.table());
  }

  /**
   * Adds a row. Call {@link #publishDue} afterwards.
   *
   * @param number the row's number in its task, from 1
   * @throws RowFault if this row cannot be written; the row is then discarded
   * @throws SfException of any other type if the lane or an earlier row has failed
   */
  public void append(InternalRow row, long number) throws InterruptedException {
    TableBuffer buffer = onlyBuffer != null ? onlyBuffer : bufferFor(row);
    encode(row, buffer);
    requireRowFitsFrame(buffer);
    long bytes = buffer.endRow();
    bufferedBytes += bytes;
    countAdded(buffer, number, /* count= */ 1);
  }

  private void requireRowFitsFrame(TableBuffer buffer) throws InterruptedException {
    try {
      sender.checkRow(buffer.block);
    } catch (SfException e) {
      buffer.block.cancelRow();
      checkLane(); // a large row waits for a connection, and the lane may fail meanwhile
      if (e.code() != ErrorCode.FRAME_TOO_LARGE) {
        throw e;
      }
      throw new RowFault(e.code(), buffer.block.table(), /* column= */ null, e.detail(), e);
    }
  }

  /**
   * How many rows {@link #appendRun} may take before the next check for a full frame. 0 with {@code
   * table_column}, where rows must be added one by one.
   */
  public int runLimit() {
    if (onlyBuffer == null) {
      return 0;
    }
    long rowsUntilFrameIsFull = maxRowsPerFrame - unpublishedRows;
    int rowsUntilCheck = onlyBuffer.nextCheckRow - onlyBuffer.block.rows();
    return (int) Math.min(rowsUntilFrameIsFull, rowsUntilCheck);
  }

  /**
   * The fast path: adds a run of consecutive rows at once. Stops before the first row that may be
   * refused, changed or too large. Call {@link #publishDue} afterwards, and {@link #append} for the
   * remaining rows. Requires a {@link #runLimit} above 0.
   *
   * @param number the first row's number in its task
   * @return the number of rows added
   */
  public int appendRun(RowRun run, long number) {
    int count = onlyBuffer.binding.encoder().fillRun(run, onlyBuffer.binding, sender.frameBytes());
    if (count > 0) {
      countAdded(onlyBuffer, number, count);
    }
    return count;
  }

  private void countAdded(TableBuffer buffer, long number, int count) {
    buffer.recordRowNumbers(number, count);
    unpublishedRows += count;
    lastBuffer = buffer;
  }

  /**
   * Encodes a row into its block. If the row is refused, the table may have changed since it was
   * last seen. If that yields a new binding, publishes the old block and tries the row again.
   */
  @SuppressWarnings("ReferenceEquality") // a binding is replaced only if the types have changed
  private void encode(InternalRow row, TableBuffer buffer) throws InterruptedException {
    try {
      buffer.binding.encoder().fill(row, buffer.binding);
    } catch (RowFault fault) {
      RowEncoder.Binding current =
          lane.tables().bindingAfterRefusal(buffer.block.table(), settings, fault);
      if (current == buffer.binding) {
        throw fault;
      }
      publish(buffer);
      buffer.use(current);
      current.encoder().numberWith(stagingRowIds);
      encode(row, buffer);
    }
  }

  /**
   * Publishes the buffered rows if a row or size limit is reached, waiting for space.
   *
   * @throws SfException the sender's terminal error, or FRAME_TOO_LARGE for an earlier row if the
   *     servers have lowered their cap
   */
  public void publishDue() throws InterruptedException {
    boolean usesTooMuchMemory =
        onlyBuffer == null && bufferedBytes >= Math.max(configuredFrameBytes, MAX_BUFFERED_BYTES);
    if (unpublishedRows >= maxRowsPerFrame || usesTooMuchMemory) {
      publishAll();
    } else if (lastBuffer.block.rows() >= lastBuffer.nextCheckRow) {
      publishIfFull(lastBuffer);
    }
  }

  /** Publishes a full block; otherwise estimates when to check again. */
  private void publishIfFull(TableBuffer buffer) throws InterruptedException {
    long dictionaryGrowth = takeDictionaryGrowth();
    if (isDictionaryFull()) {
      publishAll();
      return;
    }
    long rowsToSpare = sender.rowsToSpare(buffer.block); // 0 if the block fills a frame
    if (rowsToSpare == 0) {
      publish(buffer);
      return;
    }
    buffer.scheduleCheck(rowsToSpare, dictionaryGrowth);
  }

  /**
   * Returns the buffer of the table that a row names in {@code table_column}, creating it on first
   * use.
   */
  private TableBuffer bufferFor(InternalRow row) throws InterruptedException {
    if (row.isNullAt(tableOrdinal)) {
      String column = settings.options().get(SfOption.TABLE_COLUMN);
      String text = "column '%s' (table_column) is null; it must name a table".formatted(column);
      throw new RowFault(
          ErrorCode.VALUE_INVALID, /* table= */ null, column, text, /* cause= */ null);
    }
    UTF8String name = row.getUTF8String(tableOrdinal);
    TableBuffer known = byTable.get(name);
    if (known != null) {
      return known;
    }
    String table = tableName(name.getBytes());
    if (hasMostTables()) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          ("table_column names more than %s tables in one task; the limit per connection is %s,"
                  + " including the tables of earlier tasks.")
              .formatted(Lane.MAX_TASK_TABLES, Lane.MAX_CONNECTION_TABLES));
    }
    UTF8String copy = name.copy(); // Spark reuses the memory of its rows
    TableBuffer fresh = new TableBuffer(lane.tables().binding(table, settings));
    byTable.put(copy, fresh);
    return fresh;
  }

  /**
   * Decodes and validates a table's name. Here a bad name fails only its row; once registered with
   * the lane, it would stop all rows.
   */
  private String tableName(byte[] utf8) {
    String table = new String(utf8, StandardCharsets.UTF_8);
    try {
      if (!Arrays.equals(utf8, table.getBytes(StandardCharsets.UTF_8))) {
        throw new SfException(
            ErrorCode.NAME_INVALID, "table name '" + table + "' is not valid UTF-8; rename it");
      }
      Names.table(table, settings.options().number(SfOption.MAX_NAME_LEN).orElseThrow().intValue());
      return table;
    } catch (SfException e) {
      String column = settings.options().get(SfOption.TABLE_COLUMN);
      throw new RowFault(
          e.code(),
          /* table= */ null,
          column,
          "column '" + column + "' (table_column): " + e.detail(),
          e);
    }
  }

  /** Throws the error that has ended the lane, if there is one. */
  public void checkLane() {
    sender.checkError();
  }

  /** Publishes all buffered rows, waiting for space. */
  public void publishAll() throws InterruptedException {
    if (onlyBuffer != null) {
      publish(onlyBuffer);
    } else {
      // Announce all blocks first, so that the sender looks their tables up in one request.
      byTable.values().forEach(buffer -> sender.expect(buffer.block));
      for (TableBuffer buffer : byTable.values()) {
        publish(buffer);
      }
    }
    unpublishedRows = 0;
  }

  private void publish(TableBuffer buffer) throws InterruptedException {
    int rows = buffer.block.rows();
    if (rows == 0) {
      return;
    }
    lane.tables().checkRows(buffer.block, settings, buffer.isFirst);
    hashKeys(buffer);
    long bytes = buffer.block.encodedBytes();
    if (settings.isStaged()) { // a write through a staging table may have a size limit
      settings.staged().checkSize(publishedBytes + bytes);
    }
    RowRange rowRange = new RowRange(task, buffer.block.table(), buffer.firstRow, buffer.lastRow);
    lane.tables().saveSpecs(); // a later process needs the columns to send a log on disk
    buffer.noteTimes();
    if (isHeld(buffer.block.table())) {
      sender.checkError();
      lastFsn = held.add(lane, buffer.block, rowRange) ? sender.publishedFsn() : lastFsn;
    } else {
      // First, because a failure may leave some of the rows in the log.
      buffer.keylessRows += lacksKeys(buffer.block.table()) ? rows : 0;
      hasPublishedDirectly = true;
      appendToLog(buffer.block, rowRange);
    }
    publishedBytes += bytes;
    unpublishedRows = Math.max(0, unpublishedRows - rows);
    bufferedBytes -= buffer.bufferedBytes;
    buffer.resetAfterPublish();
    wantsNewLane |= isDictionaryFull();
  }

  /** Appends a block as frames, and records which of the task's rows those frames hold. */
  private void appendToLog(TableBlock block, RowRange rowRange) throws InterruptedException {
    long nextFsn = sender.publishedFsn() + 1;
    lane.frameRows().begin(nextFsn, rowRange, sender.ackedFsn());
    try {
      lastFsn = sender.publish(block);
    } finally {
      lane.frameRows().end(sender.publishedFsn());
    }
  }

  private boolean isDictionaryFull() {
    return sender.mustRetire();
  }

  /** Returns by how many bytes the dictionary has grown since the last call. */
  private long takeDictionaryGrowth() {
    long bytesNow = sender.dictionary().encodedBytes(0, sender.dictionary().size());
    long growth = bytesNow - dictionaryBytesAtLastCheck;
    dictionaryBytesAtLastCheck = bytesNow;
    return growth;
  }

  /**
   * Whether the lane has so many symbols that the task should switch lanes. If so, call {@link
   * #commit} first for the rows added so far.
   */
  public boolean wantsNewLane() {
    return wantsNewLane;
  }

  /** Whether the task is at its table limit, so that a row for one more table would be refused. */
  public boolean hasMostTables() {
    return byTable.size() >= Lane.MAX_TASK_TABLES;
  }

  /** Bytes of all rows so far, as encoded. */
  public long bytes() {
    long bytes = publishedBytes;
    if (onlyBuffer != null) {
      return bytes + onlyBuffer.encodedBytes();
    }
    for (TableBuffer buffer : byTable.values()) {
      bytes += buffer.encodedBytes();
    }
    return bytes;
  }

  /** The tables of this task by their lower-case names, with the times of their rows. */
  public Map<String, TimeSpan> tables() {
    return buffers().stream()
        .collect(
            Collectors.toMap(
                buffer -> Names.fold(buffer.block.table()),
                buffer -> buffer.times,
                TimeSpan::plus));
  }

  /** Call it after the commit. Rows on disk have no destination yet. */
  public Destinations destinations() {
    if (!hasPublishedDirectly || settings.options().commitOn().onDisk()) {
      return Destinations.NONE;
    }
    List<Receipt> first =
        tables().keySet().stream().map(firstReceipts::get).filter(Objects::nonNull).toList();
    return new Destinations(first, lastFsn - firstFsn + 1);
  }

  private Collection<TableBuffer> buffers() {
    return onlyBuffer != null ? List.of(onlyBuffer) : byTable.values();
  }

  /**
   * Moves the counts of the rows that may be in tables without deduplication keys. Call it after
   * the commit, or after the task has given up its lane.
   */
  public void moveSentRowsTo(SentRows sent) {
    boolean neverSent =
        !settings.options().commitOn().onDisk()
            && sender.counters().framesSent() == framesSentBefore;
    for (TableBuffer buffer : buffers()) {
      if (buffer.keylessRows > 0 && !neverSent) {
        sent.once().merge(buffer.block.table(), buffer.keylessRows, Long::sum);
      }
      buffer.keylessRows = 0;
    }
    lane.moveRepeatedRowsTo(sent.again());
  }

  private boolean isHeld(String table) {
    boolean isHeld = held != null && (settings.route().holdsAllRows() || lacksKeys(table));
    if (held != null && !isHeld) { // the driver has not seen this table
      TxnOptions.rejectUpsert(settings.options(), SfOptions.target(table));
    }
    return isHeld;
  }

  private boolean lacksKeys(String table) {
    return !settings.isStaged()
        && settings.keys().isEmpty()
        && lane.tables().keys(table).map(List::isEmpty).orElseGet(() -> !settings.expectsKeys());
  }

  /**
   * How many of this task's rows the lane has dropped. Exact after the commit to a lane in memory,
   * which no task leaves with unacknowledged rows.
   */
  public long unsentRows() {
    return lane.unsentRows() - unsentBefore;
  }

  /** The last frame of this task's rows, −1 if nothing was published. */
  public long lastFsn() {
    return lastFsn;
  }

  /** Publishes the remaining rows and blocks until they meet the {@code commit_on} guarantee. */
  public void commit() throws InterruptedException {
    publishAll();
    if (lastFsn < 0) {
      return;
    }
    if (settings.options().commitOn().onDisk()) {
      sender.persist();
      sender.checkError();
    } else {
      awaitAcked();
    }
  }

  /** Waits until the server has acknowledged the published rows. */
  public void awaitAcked() throws InterruptedException {
    long began = clock.nanoTime();
    sender.awaitAcked(lastFsn);
    ackWaitNanos += clock.nanoTime() - began;
  }

  /** How long {@link #commit} waited for acknowledgements. */
  public long ackWaitNanos() {
    return ackWaitNanos;
  }

  /** A sentence that names the rows of the frame that failed the sender; empty if unknown. */
  public String failedRows() {
    return sender
        .terminalError()
        .flatMap(error -> lane.frameRows().find(error.fromFsn()))
        .map(this::describe)
        .orElse("");
  }

  private String describe(RowRange rows) {
    String writer = rows.task().equals(task) ? "this task" : "an earlier " + rows.task();
    return " The frame holds rows %s to %s of %s, table '%s'."
        .formatted(rows.fromRow(), rows.toRow(), writer, StandIns.shown(rows.table()));
  }

  /** Whether the server is known to have acknowledged any of this task's frames. */
  public boolean partlyAcknowledged() {
    return hasPublishedDirectly && lastFsn >= 0 && sender.ackedFsn() >= firstFsn;
  }
}
