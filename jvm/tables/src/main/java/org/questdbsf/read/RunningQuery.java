package org.questdbsf.read;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Retry;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.Decompressor;
import org.questdbsf.qwp.result.QueryMessages;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultColumn;
import org.questdbsf.qwp.result.ResultDecoder;
import org.questdbsf.qwp.result.ResultDecoder.Kind;
import org.questdbsf.qwp.result.ResultType;
import org.questdbsf.runtime.Clock;

/** A connection that runs one statement at a time. */
final class RunningQuery implements AutoCloseable {
  private final ReadServers servers;
  private final QueryConnection connection;
  private final LongConsumer bytesRead;
  private final ResultDecoder decoder;
  private long window;
  private long taken; // bytes for which the server has no new credit yet
  private boolean ended;
  private boolean wasCut;

  RunningQuery(
      ReadServers servers, QueryConnection connection, Decompressor zstd, LongConsumer bytesRead) {
    this.decoder = new ResultDecoder(zstd);
    this.servers = servers;
    this.connection = connection;
    this.bytesRead = bytesRead;
  }

  /** Sends the statement. The server stays about {@code window} bytes ahead of {@link #next}. */
  void start(String sql, long window) {
    this.window = window;
    taken = 0;
    ended = false;
    decoder.nextQuery();
    connection.send(QueryMessages.request(sql, window));
  }

  /** Asks for a table's version, before or after a statement. */
  NameLookup lookUp(String table) throws QueryInterrupted, InterruptedException {
    start(NameLookup.query(table), Integer.MAX_VALUE);
    ResultBatch batch = new ResultBatch(List.of(new ResultType(QwpType.VARCHAR, 0)));
    List<String> rows = new ArrayList<>();
    while (next(batch)) {
      ResultColumn texts = batch.columns().get(0);
      for (int row = 0; row < batch.rows(); row++) {
        int length = texts.end(row) - texts.start(row);
        rows.add(new String(texts.bytes(), texts.start(row), length, StandardCharsets.UTF_8));
      }
    }
    return NameLookup.parse(table, rows);
  }

  /** Reads the next batch that has rows; false after the last row of a whole result. */
  boolean next(ResultBatch into) throws QueryInterrupted, InterruptedException {
    while (true) {
      byte[] message = receive();
      bytesRead.accept(message.length);
      Kind kind = decoder.decode(message, into);
      if (kind == Kind.BATCH) {
        grantCredit(message.length);
        if (into.rows() > 0) {
          return true;
        }
      } else if (kind != Kind.OTHER) {
        ended = true;
        if (kind == Kind.END) {
          return false;
        }
        String reason = "the server ended the query: " + connection.clean(decoder.error());
        if (decoder.status() == ResultDecoder.STATUS_LIMIT) {
          throw new QueryInterrupted(reason, true);
        }
        throw new SfException(ErrorCode.QUERY_FAILED, reason);
      }
    }
  }

  /** Each message wakes the server, so small batches share one. */
  private void grantCredit(int bytes) {
    taken += bytes;
    if (taken >= window / 4) {
      connection.send(QueryMessages.credit(taken));
      taken = 0;
    }
  }

  /** Resets the connection, and gives up the messages that have already arrived. */
  void cut() {
    connection.abort();
    wasCut = true;
  }

  private byte[] receive() throws QueryInterrupted, InterruptedException {
    if (wasCut) {
      throw new QueryInterrupted("the connection was cut", false);
    }
    Clock clock = servers.sql().context().clock();
    long start = clock.nanoTime();
    try {
      do {
        servers.retry().cancellation().run();
        byte[] message = connection.poll(Retry.POLL_MILLIS);
        if (message != null) {
          return message;
        }
      } while ((clock.nanoTime() - start) / 1_000_000 < servers.silenceMillis());
    } catch (IOException e) {
      throw new QueryInterrupted("the connection was lost: " + e.getMessage(), false);
    }
    throw new QueryInterrupted(
        "the server sent nothing for " + servers.silenceMillis() + " ms (ack_timeout_millis)",
        false);
  }

  /** The size of the last batch's values. */
  int valueBytes() {
    return decoder.valueBytes();
  }

  /** The memory of the symbol dictionary, which a server never resets within a query. */
  long symbolBytes() {
    return decoder.symbols().sizeInBytes();
  }

  @Override
  public void close() {
    if (ended) {
      connection.close();
    } else {
      connection.abort();
    }
  }
}
