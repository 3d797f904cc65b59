package org.questdbsf.verify.sandbox;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.FrameRefusal;

/** The connector's write connection and encoder without its guards, to see the server's replies. */
public final class BareConnection implements AutoCloseable {

  /** Each {@link ServerReply}, and then the {@link CloseInfo}. */
  private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();

  private final SymbolDictionary symbols = new SymbolDictionary();
  private final MessageEncoder encoder = new MessageEncoder();
  private final QwpConnection connection;
  private long lastSent = -1;
  private int symbolsSent;

  public BareConnection(Sandbox box) throws ConnectFailure, InterruptedException {
    connection =
        QwpConnection.open(
            box.host(), box.config().connectSettings(), new Listener(events), box.context());
  }

  /** Sends a frame for each row, without waiting. */
  public void send(String table, List<Tick> rows) {
    rows.forEach(row -> send(table, row::putInto));
  }

  /** Sends a frame with one row, whose columns a function sets. */
  public void send(String table, Consumer<TableBlock> row) {
    encode(table, row);
    connection.sendCopy(encoder.array(), encoder.length());
  }

  /** Sends a row that only the next frame commits, and waits until the server has read it. */
  public void sendDeferred(String table, Tick row) throws SqlFailure, InterruptedException {
    sendDeferred(table, row::putInto);
  }

  /** The same for a row whose columns a function sets. */
  public void sendDeferred(String table, Consumer<TableBlock> row)
      throws SqlFailure, InterruptedException {
    encode(table, row);
    MessageHeader.defer(encoder.array(), 0);
    connection.sendCopy(encoder.array(), encoder.length());
    ping();
  }

  /** Waits until the server has read all that was sent. */
  public void ping() throws SqlFailure, InterruptedException {
    int before = connection.pongs();
    connection.ping();
    Expect.soon("an answer to a PING", () -> connection.pongs() > before);
  }

  private void encode(String table, Consumer<TableBlock> row) {
    TableBlock block = new TableBlock(table, symbols, QwpLimits.MAX_NAME_BYTES);
    row.accept(block);
    block.endRow();
    encoder.encode(block, 0, 1, symbols, symbolsSent, symbols.size());
    symbolsSent = symbols.size();
    lastSent++;
  }

  /** Waits for the OK of the last frame, or for a refusal. */
  public ServerReply reply() throws InterruptedException {
    while (true) {
      Object event = events.poll(Sandbox.PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
      Expect.that(event != null, "a reply to a frame", Sandbox.NOTHING_IN_TIME);
      Expect.that(event instanceof ServerReply, "a reply to a frame", "a closed connection");
      if (event instanceof ServerReply.Nack refusal) {
        Expect.that(
            Category.ofStatus(refusal.status()) != Category.SECURITY_ERROR,
            "permission to write",
            describe(refusal));
        return refusal;
      } else if (event instanceof ServerReply.Ok ok && ok.sequence() >= lastSent) {
        return ok;
      }
    }
  }

  /** Requires that all frames are acknowledged. */
  public ServerReply.Ok ok() throws InterruptedException {
    ServerReply reply = reply();
    if (reply instanceof ServerReply.Nack refusal) {
      throw new Unexpected("an acknowledgement", describe(refusal));
    }
    return (ServerReply.Ok) reply;
  }

  /** Requires a refusal. */
  public ServerReply.Nack refusal(String what) throws InterruptedException {
    if (!(reply() instanceof ServerReply.Nack refusal)) {
      throw new Unexpected("a rejection of " + what, "an acknowledgement");
    }
    return refusal;
  }

  /** Requires a refusal that the connector knows to be final. */
  public ServerReply.Nack finalRefusal(String what) throws InterruptedException {
    String expected = "a rejection of " + what + " that the connector recognizes as permanent";
    if (!(reply() instanceof ServerReply.Nack refusal)) {
      throw new Unexpected(expected, "an acknowledgement");
    }
    Expect.that(
        meaning(refusal).retryability() == FrameRefusal.Retryability.PERMANENT,
        expected,
        describe(refusal));
    return refusal;
  }

  /** Requires a final refusal in words for which the connector has advice. */
  public void explainedRefusal(String what) throws InterruptedException {
    ServerReply.Nack refusal = finalRefusal(what);
    Expect.that(
        !meaning(refusal).advice().isEmpty(),
        "a rejection of " + what + " with an error that the connector recognizes",
        describe(refusal));
  }

  public static FrameRefusal meaning(ServerReply.Nack refusal) {
    return FrameRefusal.of(Category.ofStatus(refusal.status()), refusal.rawMessage());
  }

  public static String describe(ServerReply.Nack refusal) {
    return Category.ofStatus(refusal.status()) + ": " + refusal.message();
  }

  /** Resets the connection, as a network fault does. */
  public void cut() {
    connection.abort();
  }

  @Override
  public void close() {
    connection.close();
  }

  private record Listener(BlockingQueue<Object> events) implements ConnectionEvents {
    @Override
    public void onReply(ServerReply reply, int bytes) {
      events.add(reply);
    }

    @Override
    public void onClosed(CloseInfo info) {
      events.add(info);
    }

    @Override
    public void onWritable() {}
  }
}
