package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.questdb.cairo.CairoEngine;
import io.questdb.cairo.CairoException;
import io.questdb.cairo.ImplicitCastException;
import io.questdb.cairo.security.AllowAllSecurityContext;
import io.questdb.cairo.sql.AtomicBooleanCircuitBreaker;
import io.questdb.cairo.sql.InsertOperation;
import io.questdb.cairo.sql.OperationFuture;
import io.questdb.cairo.sql.RecordCursor;
import io.questdb.cairo.sql.RecordCursorFactory;
import io.questdb.cairo.sql.TableReferenceOutOfDateException;
import io.questdb.griffin.CompiledQuery;
import io.questdb.griffin.SqlCompiler;
import io.questdb.griffin.SqlException;
import io.questdb.griffin.SqlExecutionContext;
import io.questdb.griffin.SqlExecutionContextImpl;
import io.questdb.griffin.engine.functions.bind.BindVariableServiceImpl;
import io.questdb.griffin.engine.ops.Operation;
import io.questdb.mp.SCSequence;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one statement of a read connection on a thread of its own, where it may wait for credit and
 * for the socket. At most one batch is being written while the next is made.
 *
 * <p>As on the real server, a query that waits notices neither CANCEL nor its time limit until it
 * may send again. A closed connection ends it at once.
 */
final class ReadQuery {
  private static final Logger LOG = LoggerFactory.getLogger(ReadQuery.class);
  private static final int MAX_COMPILATIONS = 10;
  private static final Set<Short> WITH_ROWS =
      Set.of(CompiledQuery.SELECT, CompiledQuery.EXPLAIN, CompiledQuery.PSEUDO_SELECT);

  final long id;

  private final PortContext port;
  private final ReadHandler connection;
  private final String sql;
  private final boolean metered;
  private final AtomicBooleanCircuitBreaker breaker;
  private long credit;
  private boolean gone;
  private volatile RefusedException stopped;

  /** A credit of 0 means no limit. */
  ReadQuery(PortContext port, ReadHandler connection, long id, String sql, long credit) {
    this.port = port;
    this.connection = connection;
    this.id = id;
    this.sql = Statements.adapt(sql, port.script());
    this.metered = credit != 0;
    this.credit = credit;
    this.breaker = new Breaker();
  }

  synchronized void grant(long bytes) {
    credit = credit + bytes < credit ? Long.MAX_VALUE : credit + bytes;
    notifyAll();
  }

  /** Ends the query with this error when it next runs. The first reason holds. */
  synchronized void stop(int status, String message) {
    if (stopped == null) {
      stopped = new RefusedException(status, message);
    }
    breaker.cancel();
  }

  synchronized void connectionGone() {
    gone = true;
    stop(ReadFrames.CANCELLED, "connection closed");
    notifyAll();
  }

  synchronized void scriptChanged() {
    notifyAll();
  }

  /** Sends the batches and returns the frame that ends the query. */
  ByteBuf run(ResultSymbols symbols) {
    try {
      for (int attempt = 1; ; attempt++) {
        try {
          return execute(symbols);
        } catch (TableReferenceOutOfDateException e) {
          if (attempt == MAX_COMPILATIONS) {
            throw e;
          }
        }
      }
    } catch (RefusedException e) {
      return ReadFrames.error(id, e.status(), e.getMessage());
    } catch (SqlException | ImplicitCastException e) {
      return failure(ReadFrames.BAD_REQUEST, e.getMessage());
    } catch (CairoException e) {
      return failure(e.isOutOfMemory() ? ReadFrames.LIMIT : ReadFrames.INTERNAL, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return failure(ReadFrames.INTERNAL, "interrupted");
    } catch (RuntimeException | AssertionError e) {
      LOG.warn("query failed: {}", sql, e);
      return failure(ReadFrames.INTERNAL, e.toString());
    }
  }

  /** QuestDB reports a tripped breaker in its own words, so the reason for tripping it wins. */
  private synchronized ByteBuf failure(int status, String message) {
    return stopped == null
        ? ReadFrames.error(id, status, message)
        : ReadFrames.error(id, stopped.status(), stopped.getMessage());
  }

  private ByteBuf execute(ResultSymbols symbols)
      throws SqlException, RefusedException, InterruptedException {
    CairoEngine engine = port.engine();
    try (SqlExecutionContextImpl context = new SqlExecutionContextImpl(engine, 1)) {
      BindVariableServiceImpl binds = new BindVariableServiceImpl(engine.getConfiguration());
      context.with(AllowAllSecurityContext.INSTANCE, binds, null, -1, breaker);
      context.initNow();
      RecordCursorFactory compiledRows;
      try (SqlCompiler compiler = engine.getSqlCompiler()) {
        CompiledQuery compiled = compiler.compile(sql, context);
        compiledRows =
            WITH_ROWS.contains(compiled.getType()) ? compiled.getRecordCursorFactory() : null;
        if (compiledRows == null) {
          return ReadFrames.done(id, compiled.getType(), change(compiled, context));
        }
      }
      try (RecordCursorFactory factory = compiledRows;
          RecordCursor cursor = factory.getCursor(context)) {
        return stream(new ResultBatches(id, factory.getMetadata(), cursor, symbols));
      }
    }
  }

  /** Runs a statement without a result. Returns the rows that it changed, or -1. */
  private static long change(CompiledQuery compiled, SqlExecutionContext context)
      throws SqlException {
    if (compiled.getType() == CompiledQuery.INSERT
        || compiled.getType() == CompiledQuery.INSERT_AS_SELECT) {
      try (InsertOperation insert = compiled.popInsertOperation()) {
        return rowsOf(insert.execute(context));
      }
    }
    try (Operation operation = compiled.getOperation()) {
      SCSequence replies = new SCSequence();
      return rowsOf(
          operation == null
              ? compiled.execute(context, replies, true)
              : operation.execute(context, replies));
    }
  }

  private static long rowsOf(OperationFuture running) throws SqlException {
    try (running) {
      running.await();
      return running.getAffectedRowsCount();
    }
  }

  private ByteBuf stream(ResultBatches batches) throws RefusedException, InterruptedException {
    ChannelFuture written = null;
    cutIfScripted(0);
    while (batches.hasNext()) {
      awaitTurn();
      ByteBuf batch = batches.next(connection.maxBatchRows());
      spend(batch.readableBytes());
      if (written != null) {
        written.await();
      }
      written = connection.send(batch);
      port.counters().readBatches.incrementAndGet();
      cutIfScripted(batches.count());
    }
    return batches.end();
  }

  private void cutIfScripted(long batchesSent) throws RefusedException {
    Script.Cut cut = port.script().readDrop();
    if (cut != null && cut.rule().afterMessages() == batchesSent && cut.take()) {
      connection.cut();
      throw new RefusedException(ReadFrames.CANCELLED, "cut by the script");
    }
  }

  private synchronized void spend(int bytes) {
    credit -= bytes;
  }

  /** Waits until the next batch may be made: for credit, and as the script says. */
  private synchronized void awaitTurn() throws RefusedException, InterruptedException {
    while (!gone && (metered && credit <= 0 || port.script().isSilent())) {
      wait();
    }
    long start = System.nanoTime();
    while (!gone) {
      long delay = TimeUnit.MILLISECONDS.toNanos(port.script().readDelayMillis());
      long left = delay - (System.nanoTime() - start);
      if (left <= 0) {
        break;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    if (stopped != null) {
      throw stopped;
    }
  }

  /** QuestDB replaces the flag when it opens a cursor, which would lose an earlier stop. */
  private final class Breaker extends AtomicBooleanCircuitBreaker {
    private Breaker() {
      super(port.engine());
    }

    @Override
    public void setCancelledFlag(AtomicBoolean flag) {
      super.setCancelledFlag(flag);
      if (flag != null && stopped != null) {
        flag.set(true);
      }
    }
  }
}
