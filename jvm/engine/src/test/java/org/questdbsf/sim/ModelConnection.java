package org.questdbsf.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.net.ws.ServerReply.TableTxn;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.decode.ConnectionSymbols;
import org.questdbsf.qwp.decode.DecodedColumn;
import org.questdbsf.qwp.decode.DecodedTable;
import org.questdbsf.qwp.decode.MalformedMessageException;
import org.questdbsf.qwp.decode.MessageDecoder;
import org.questdbsf.qwp.decode.QwpMessage;
import org.questdbsf.testserver.Release;

/**
 * The server's end of a WebSocket.
 *
 * <p>QuestDB 10.0 commits each frame by itself. It keeps a writer for each table and never checks
 * it, so the first frame after a drop is acknowledged and lost, and the first after a change of
 * columns goes to the old ones. From 10.1 on, the server checks the writer before each frame, and
 * frames that arrive together share a commit. If their table is dropped in between, 10.2 refuses
 * them. Whether 10.1 does is unknown, so here it loses them in silence.
 *
 * <p>Deferred messages get no OK, and are committed by the next one that is not deferred. That
 * commit takes the tables in the order of their first use, and ends at one that was renamed.
 */
final class ModelConnection {
  private static final long FRAME_NANOS = 100_000;
  private static final int FRAMES_PER_OK = 8;
  private static final int SCHEMA_MISMATCH = 0x03;
  private static final int INTERNAL_ERROR = 0x06;
  private static final int WRITE_ERROR = 0x09;
  private static final int NOT_WRITABLE = 0x0C;

  /** A row as a frame has it, and when the client sent that frame. */
  record Row(Map<String, Object> values, long sentAt) {}

  /** A message that waits to be read; a close frame if it has no bytes. */
  private record Arrived(byte[] bytes, long sentAt) {
    boolean isDeferred() {
      return bytes != null && (bytes[5] & MessageHeader.FLAG_DEFER_COMMIT) != 0;
    }
  }

  private static final class Refused extends Exception {
    final int status;

    Refused(int status, String text) {
      super(text, null, false, false);
      this.status = status;
    }
  }

  /** The server's writer for one table. */
  private static final class Writer {
    long firstSentAt = Long.MAX_VALUE;
    final ModelTable table;
    final List<Row> rows = new ArrayList<>();
    final List<Map<Integer, Object>> cells = new ArrayList<>();
    ModelTable.Schema schema;

    Writer(ModelTable table) {
      this.table = table;
      this.schema = table.schema();
    }
  }

  final int number;
  final long openedAt;
  ModelTable.Schema committedBy; // the columns of its last commit, which may be outdated
  private final ModelServer server;
  private final Consumer<ServerReply> replies;
  private final Runnable onClosed;
  private final MessageDecoder decoder = new MessageDecoder(new ConnectionSymbols());
  private final ArrayDeque<Arrived> unread = new ArrayDeque<>();
  private final Map<String, Writer> writers = new LinkedHashMap<>();
  private final Map<String, Long> unreported = new LinkedHashMap<>();

  /** For 10.2, by name: the table that an OK last named, its offset, and the number that it got. */
  private final Map<String, long[]> reported = new HashMap<>();

  private long read = -1;
  private long committed = -1;
  private long answered = -1;
  private boolean inGroup; // from a deferred message until its commit
  private boolean deaf; // after a refusal or the end

  ModelConnection(ModelServer server, Consumer<ServerReply> replies, Runnable onClosed) {
    this.server = server;
    this.number = server.nextNumber();
    this.openedAt = server.time.now();
    this.replies = replies;
    this.onClosed = onClosed;
  }

  /** Takes a message, or a close frame if {@code bytes} is null. */
  void receive(byte[] bytes, long sentAt) {
    unread.add(new Arrived(bytes, sentAt));
    if (unread.size() == 1) {
      server.time.after(FRAME_NANOS, this::readNext);
    }
  }

  /** Answers a PING when the messages before it are read. */
  void ping(Runnable pong) {
    if (unread.isEmpty()) {
      pong.run();
    } else {
      server.time.at(Math.max(server.busyUntil, server.time.now() + FRAME_NANOS), () -> ping(pong));
    }
  }

  /** Ends the connection at once. Rows that are not committed are rolled back. */
  void reset() {
    deaf = true;
  }

  private void readNext() {
    if (server.time.now() < server.busyUntil) {
      server.time.at(server.busyUntil, this::readNext);
      return;
    }
    Arrived next = unread.remove();
    if (next.bytes == null) {
      onClosed.run();
    } else if (!deaf) {
      read(next);
    }
    if (!unread.isEmpty()) {
      server.time.after(FRAME_NANOS, this::readNext);
    }
  }

  /** Reads a message at once; for one that arrives alone. */
  void read(byte[] bytes) {
    read(new Arrived(bytes, server.time.now()));
  }

  private void read(Arrived message) {
    read++;
    inGroup |= message.isDeferred();
    boolean isLast = unread.isEmpty() || unread.peek().bytes == null || unread.peek().isDeferred();
    boolean answers = isLast || inGroup || read - answered >= FRAMES_PER_OK;
    try {
      refuseIfTold(message);
      long outcome = ModelServer.Message.REFUSED;
      try {
        write(message);
        outcome =
            !message.isDeferred() && (answers || server.release == Release.V10_0) ? commit() : 0;
      } finally {
        server.inputs.add(new ModelServer.Message(number, message.bytes, outcome));
      }
      if (answers) {
        acknowledge();
      }
    } catch (Refused refused) {
      acknowledge();
      deaf = true;
      server.oracle.broken(this, "refusal");
      String text = refused.getMessage();
      long sequence = inGroup ? read : committed + 1;
      replies.accept(new ServerReply.Nack(refused.status, sequence, text, text));
    }
  }

  private void refuseIfTold(Arrived message) throws Refused {
    String reason = server.nextRefusal;
    server.nextRefusal = null;
    if (reason != null) {
      if (!inGroup) {
        commit();
        committed = read - 1; // this frame is not among those just committed
      }
      throw switch (reason) {
        case "busy" -> new Refused(WRITE_ERROR, "table busy [reason=test]");
        case "replica" -> new Refused(NOT_WRITABLE, "replica access is read-only");
        default -> {
          decode(message).tables().forEach(block -> rowsOf(block).forEach(server.oracle::refused));
          yield new Refused(SCHEMA_MISMATCH, "type coercion is not supported");
        }
      };
    }
  }

  private QwpMessage decode(Arrived message) throws Refused {
    try {
      return decoder.decode(message.bytes, 0, message.bytes.length);
    } catch (MalformedMessageException e) {
      server.oracle.garbled(e.getMessage());
      throw new Refused(INTERNAL_ERROR, e.getMessage());
    }
  }

  private void write(Arrived message) throws Refused {
    for (DecodedTable block : decode(message).tables()) {
      Writer writer = writerOf(block);
      addColumns(writer, block);
      for (Map<String, Object> values : rowsOf(block)) {
        Map<Integer, Object> cells = new HashMap<>();
        values.forEach((name, value) -> {
          var to = writer.schema.columns().get(name.isEmpty() ? writer.table.designated : name);
          if (to != null) {
            cells.put(to.number(), ModelTable.cast(value, to.type()));
          }
        });
        writer.cells.add(cells);
        writer.firstSentAt = Math.min(writer.firstSentAt, message.sentAt);
        writer.rows.add(new Row(values, message.sentAt));
      }
    }
  }

  /** Adding a column brings the writer up to date, and the server then resolves all names anew. */
  private void addColumns(Writer writer, DecodedTable block) throws Refused {
    for (ModelTable.Schema known = null; known != writer.schema; ) {
      known = writer.schema;
      for (DecodedColumn column : block.columns()) {
        if (!column.name().isEmpty() && !writer.schema.columns().containsKey(column.name())) {
          addColumn(writer, column);
        }
      }
    }
  }

  private void addColumn(Writer writer, DecodedColumn column) throws Refused {
    ModelTable table = writer.table;
    if (table.droppedAt >= 0) {
      throw new Refused(WRITE_ERROR, "table is dropped [dirName=" + table.directory + "]");
    } else if (!table.schema().columns().containsKey(column.name())) {
      table.addColumn(column.name(), column.type().name(), this);
    }
    writer.schema = table.schema();
  }

  /** The rows of a block by column name. The designated timestamp has the empty name. */
  static List<Map<String, Object>> rowsOf(DecodedTable block) {
    List<Map<String, Object>> rows = new ArrayList<>();
    for (int row = 0; row < block.rows(); row++) {
      Map<String, Object> values = new LinkedHashMap<>();
      for (DecodedColumn column : block.columns()) {
        values.put(
            column.name(),
            switch (column.type()) {
              case DOUBLE -> (Object) column.getDouble(row);
              case FLOAT -> (Object) (double) column.getFloat(row);
              case SYMBOL -> column.getText(row);
              default -> (Object) column.getLong(row);
            });
      }
      rows.add(values);
    }
    return rows;
  }

  private Writer writerOf(DecodedTable block) throws Refused {
    String name = block.name();
    Writer writer = writers.get(name);
    if (writer != null && server.release != Release.V10_0) {
      if (writer.table == server.table(name)) {
        writer.schema = writer.table.schema();
      } else if (writer.table.droppedAt >= 0 || server.table(name) != null) {
        discard(writer);
        writer = null;
      }
    }
    if (writer == null) {
      writer = new Writer(server.table(name) != null ? server.table(name) : create(block));
      writer.table.writers.add(this);
      writers.put(name, writer);
    } else if (writer.table.droppedAt < 0 && !writer.table.name.equals(name)) {
      throw renamed(name);
    }
    return writer;
  }

  private Refused renamed(String name) {
    return new Refused(
        INTERNAL_ERROR,
        "commit error: cached query plan cannot be used because table schema has changed [table="
            + name
            + "]");
  }

  private ModelTable create(DecodedTable block) {
    Map<String, String> types = new LinkedHashMap<>();
    block.columns().stream()
        .filter(column -> !column.name().isEmpty())
        .forEach(column -> types.put(column.name(), column.type().name()));
    types.put("timestamp", "TIMESTAMP");
    return server.create(block.name(), types, List.of(), true);
  }

  private void discard(Writer writer) throws Refused {
    if (!writer.rows.isEmpty() && server.release == Release.V10_2) {
      throw new Refused(WRITE_ERROR, "dropped table discarded buffered rows, cannot acknowledge");
    }
    server.oracle.discarded(this, writer.table, writer.rows);
  }

  /** Commits each table in turn, and returns the last transaction. */
  private long commit() throws Refused {
    long transaction = ModelServer.Message.UNNAMED;
    for (String name : List.copyOf(writers.keySet())) {
      Writer writer = writers.get(name);
      if (writer.rows.isEmpty()) {
        continue;
      } else if (writer.table.droppedAt >= 0) {
        discard(writers.remove(name));
        continue;
      } else if (!writer.table.name.equals(name)) {
        throw renamed(name);
      }
      committedBy = writer.schema;
      transaction = writer.table.commit(writer.cells);
      server.oracle.committed(this, writer.table, writer.rows, writer.cells);
      writer.schema = writer.table.schema();
      if (server.commitsEarly && server.release == Release.V10_0) {
        server.commitsEarly = false;
        server.oracle.committedEarly(this, writer.table, writer.rows, writer.firstSentAt);
      } else {
        unreported.put(name, numbered(name, writer.table, transaction));
      }
      writer.rows.clear();
      writer.cells.clear();
      if (inGroup && server.failsAfterTables > 0 && --server.failsAfterTables == 0) {
        throw new Refused(WRITE_ERROR, "table busy [reason=test]");
      }
    }
    inGroup = false;
    committed = read;
    return transaction;
  }

  /** 10.2 counts on from the last reported number when a name moves to another table. */
  private long numbered(String name, ModelTable table, long transaction) {
    long[] last = server.release == Release.V10_2 ? reported.get(name) : null;
    long offset = last == null ? 0 : last[0] == table.id ? last[1] : last[2];
    reported.put(name, new long[] {table.id, offset, offset + transaction});
    return offset + transaction;
  }

  private void acknowledge() {
    if (committed > answered) {
      answered = committed;
      List<TableTxn> tables = new ArrayList<>();
      unreported.forEach((name, transaction) -> tables.add(new TableTxn(name, transaction)));
      unreported.clear();
      replies.accept(new ServerReply.Ok(answered, tables));
    }
  }
}
