package org.questdbsf.spark.write.start;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.BatchResults;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.query.StreamPlan.Grouping;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.RowPlan;

/**
 * What a {@link StartCheck} has found at one moment, and the rules that compare it with a query.
 *
 * @param options with the defaults that the checks have filled in
 * @param plan null until the checks have planned the rows
 * @param live the table before any creation; null if it is missing or unknown
 * @param table as the checks have last seen it, after any creation
 * @param isMissing whether the table was missing when the checks looked it up
 * @param lookupBegan since when they accept a lookup of the table; null if they needed none
 * @param isInBatch whether the write runs on the thread of a {@code foreachBatch}
 */
public record WriteFacts(
    SfOptions options,
    FlatSchema flat,
    RowPlan plan,
    List<Endpoint> servers,
    @Nullable TableDescription live,
    Optional<TableDescription> table,
    boolean isMissing,
    OnMissingTable onMissing,
    @Nullable Long lookupBegan,
    boolean isInBatch,
    Consumer<Warning> warnings) {

  /** Whether the table has deduplication keys. For an unknown one, the options decide. */
  public boolean hasKeys() {
    return live == null ? ExactWrites.expectKeys(options) : !live.dedupKeys().isEmpty();
  }

  /** Whether the table is about to be created, and no option says so. */
  public boolean createsByDefault() {
    return isMissing && onMissing == OnMissingTable.CREATE_ONCE;
  }

  /** Rejects upserts that do not fit the sink's aggregation. */
  public void checkGrouping(StreamPlan stream, @Nullable StreamingQuery query) {
    List<String> keys = keys().ofUpdates();
    stream
        .grouping()
        .or(() -> keys.isEmpty() || query == null ? Optional.empty() : Grouping.of(query))
        .map(grouping -> new GroupingRules(options, grouping, isMissing))
        .ifPresent(rules -> {
          rules.checkKeys(keys, stream.updateMode() == Answer.YES);
          if (stream.updateMode() == Answer.YES) {
            rules.checkFilter();
          }
        });
  }

  /** Applies the {@link ForeachBatchRules}, on whichever thread. */
  public void checkForeachBatch(StreamingQuery stream, WritePlan write, StructType frame) {
    var rules =
        new ForeachBatchRules(options, keys().ofTable(), isInBatch, StartOptions.sparkConf());
    BatchResults.of(stream, write, frame)
        .map(results -> rules.ofResults(results, isMissing))
        .orElseGet(rules::ofRows)
        .forEach(warnings);
  }

  private FrameKeys keys() {
    return new FrameKeys(options, flat, live, isMissing);
  }
}
