package org.questdbsf.spark.write;

import java.io.IOException;
import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.losses.LedgerFiles;
import org.questdbsf.spark.losses.RowIdOwners;
import org.questdbsf.spark.losses.StreamTables;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.RunMemory;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.start.SparkRules;
import org.questdbsf.spark.write.start.StartCheck;
import org.questdbsf.spark.write.start.WriteFacts;
import org.slf4j.Logger;

/**
 * Rejects a write whose stream breaks what the write's options declare. The {@link StartCheck} runs
 * these rules before it creates a table.
 *
 * @param arrangement null if the rows may arrive in any way
 */
record StreamRules(WriteRequest request, WriteFacts facts, @Nullable Arrangement arrangement) {
  private static final Logger LOG = EscapingLogger.of(StreamRules.class);

  void ofSink() {
    StreamingQuery stream = Streams.find(request.table().session(), request.queryId()).orElse(null);
    facts.checkGrouping(request.plan().stream(), stream);
    checkRowIds(stream);
    if (stream != null && !facts.hasKeys()) {
      SparkRules.checkGeneratedCheckpoint(facts.options(), stream);
    }
  }

  /** For an append in {@code foreachBatch}. */
  void ofAppend(StreamingQuery stream) {
    facts.checkForeachBatch(stream, request.plan(), request.schema());
    checkRowIds(stream);
    if (facts.createsByDefault()) {
      requireNeverWritten(stream);
    }
    facts.table().ifPresent(table -> checkColumns(stream, table, facts.lookupBegan()));
  }

  /** After the checks of an append in {@code foreachBatch} that has created its table. */
  void created(StreamingQuery stream) {
    long now = EngineContext.shared().clock().nanoTime();
    facts.table().ifPresent(table -> checkColumns(stream, table, now));
  }

  private void checkColumns(StreamingQuery stream, TableDescription table, long asked) {
    memoryOf(stream).columns().check(facts.servers(), table, facts.plan(), asked);
    boolean byDefault = request.options().mayCreateTable() && !request.options().createsTable();
    if (byDefault && memoryOf(stream).written().add(table.name())) {
      filesOf(stream).ifPresent(files -> new StreamTables(files).add(table.name()));
    }
  }

  /** The first micro-batch is repeated as a whole, so it has lost no row with its table. */
  private void requireNeverWritten(StreamingQuery stream) {
    String table = facts.options().get(SfOption.TABLE);
    if (!Streams.isAtBatch(stream, 0)
        && filesOf(stream).filter(files -> new StreamTables(files).has(table)).isPresent()) {
      throw new SfException(
          ErrorCode.TABLE_MISSING,
          "table '%s' does not exist, although this stream has already written to it. Restore the table, or set create_table=on to continue in an empty one."
              .formatted(table));
    }
  }

  private void checkRowIds(@Nullable StreamingQuery stream) {
    SfOptions options = facts.options();
    if (!options.on(SfOption.EXACTLY_ONCE)) {
      return;
    }
    if (arrangement != null) {
      arrangement.random().check(options);
    }
    String target = facts.servers() + options.target();
    if (stream != null && !memoryOf(stream).claimed().contains(target)) {
      SparkRules.checkCheckpoint(options, stream);
      filesOf(stream).ifPresent(files -> claim(files, stream, options));
      memoryOf(stream).claimed().add(target);
    }
  }

  private Optional<LedgerFiles> filesOf(StreamingQuery stream) {
    Optional<String> checkpoint = Streams.checkpoint(stream);
    try {
      return checkpoint.isEmpty()
          ? Optional.empty()
          : Optional.of(
              new LedgerFiles(checkpoint.get(), Sessions.hadoop(request.table().session())));
    } catch (IOException | RuntimeException e) { // the stream's watch warns of it
      LOG.debug("Cannot open the checkpoint of query {}.", stream.id(), e);
      return Optional.empty();
    }
  }

  private void claim(LedgerFiles files, StreamingQuery stream, SfOptions options) {
    String table = options.text(SfOption.TABLE).orElse(null);
    new RowIdOwners(files, stream.id().toString())
        .claim(facts.servers().toString(), table, options.allowed());
  }

  private RunMemory memoryOf(StreamingQuery stream) {
    return QueryRegistry.shared().memoryOf(stream, request.context());
  }
}
