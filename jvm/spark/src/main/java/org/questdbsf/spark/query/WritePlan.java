package org.questdbsf.spark.query;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Streams;

/**
 * What Spark's interfaces do not tell a write about its plan. Immutable.
 *
 * @param byName whether the statement matches columns by name
 * @param reads the reads from QuestDB that its rows depend on; empty if they are unknown
 * @param rows gives the rows of a batch write, if Spark tells
 * @param stream what is known if the write is a micro-batch
 * @param outdatedLengths the columns that a union has freed of their CHAR(n) or VARCHAR(n)
 * @param randomness traces the random columns, if Spark tells
 * @param origins traces a column by its name
 * @param ofDelivery gives the {@link DeliveryColumns} of rows that are written with a schema
 */
public record WritePlan(
    Answer byName,
    Optional<List<QuestDbRead>> reads,
    Supplier<Optional<Dataset<?>>> rows,
    StreamPlan stream,
    Set<String> outdatedLengths,
    Supplier<Optional<Randomness>> randomness,
    Function<String, ColumnOrigin> origins,
    Function<StructType, Set<String>> ofDelivery) {

  static WritePlan unknown(StreamPlan stream) {
    return withOnly(Optional.empty(), stream);
  }

  private static WritePlan withOnly(Optional<List<QuestDbRead>> reads, StreamPlan stream) {
    return new WritePlan(
        Answer.UNKNOWN,
        reads,
        Optional::empty,
        stream,
        Set.of(),
        Optional::empty,
        column -> ColumnOrigin.UNTRACED,
        written -> Set.of());
  }

  public static WritePlan of(QuestDbRead read) {
    return withOnly(Optional.of(List.of(read)), StreamPlan.unknown());
  }

  /** Describes a batch write. */
  public static WritePlan of(SparkSession session, V2WriteCommand command) {
    LogicalPlan query = command.query();
    // Spark 4 moved ofRows to another class, which any Dataset leads to.
    Hook.Use<Dataset<?>> rows =
        () -> (Dataset<?>) Scala.call(session.emptyDataFrame(), "ofRows", session, query);
    return new WritePlan(
        Answer.of(command.isByName()),
        Lineage.of(session, query, rows),
        () -> Hook.ROWS.attempt(rows),
        StreamPlan.unknown(),
        outdatedIn(query),
        () -> Hook.WALK.attempt(() -> new Randomness(query, planOfStream(session))),
        originsIn(query),
        deliveryIn(query, () -> planOfStream(session)));
  }

  /** Describes a micro-batch of the sink. */
  public static WritePlan of(LogicalPlan query, StreamPlan stream) {
    // Real-Time Mode broadcasts each table, so its reads end before the first row is written.
    Optional<List<QuestDbRead>> reads =
        stream.realTime() == Answer.YES
            ? Optional.of(List.of())
            : Hook.WALK.attempt(() -> Lineage.of(query).orElse(null));
    return new WritePlan(
        Answer.YES,
        reads,
        Optional::empty,
        stream,
        outdatedIn(query),
        () -> Hook.WALK.attempt(() -> new Randomness(query, null)),
        originsIn(query),
        deliveryIn(query, () -> null));
  }

  private static Function<String, ColumnOrigin> originsIn(LogicalPlan query) {
    return column ->
        Hook.WALK.attempt(() -> ColumnOrigin.of(query, column)).orElse(ColumnOrigin.UNTRACED);
  }

  private static Function<StructType, Set<String>> deliveryIn(
      LogicalPlan query, Hook.Use<LogicalPlan> stream) {
    return written ->
        Hook.WALK.attempt(() -> DeliveryColumns.of(query, stream.get(), written)).orElse(Set.of());
  }

  /** Null unless the write is in {@code foreachBatch}, whose stream has made its columns. */
  @Nullable
  private static LogicalPlan planOfStream(SparkSession session)
      throws ReflectiveOperationException {
    StreamingQuery stream =
        Optional.ofNullable(Streams.current(session))
            .flatMap(id -> Streams.find(session, id))
            .orElse(null);
    return stream == null ? null : Streams.plan(stream);
  }

  private static Set<String> outdatedIn(LogicalPlan query) {
    return Hook.LENGTHS.attempt(() -> OutdatedLengths.in(query)).orElse(Set.of());
  }

  /** What holds for a write that is either this one or the other. */
  WritePlan or(WritePlan other) {
    return new WritePlan(
        byName == other.byName ? byName : Answer.UNKNOWN,
        reads.flatMap(
            own -> other.reads.map(more -> Stream.concat(own.stream(), more.stream()).toList())),
        Optional::empty,
        stream,
        Stream.concat(outdatedLengths.stream(), other.outdatedLengths.stream())
            .collect(Collectors.toUnmodifiableSet()),
        Optional::empty,
        column -> origins.apply(column).and(other.origins.apply(column)),
        written -> Set.of());
  }

  /** What Spark tells the write, without the lengths that no longer hold. */
  public LogicalWriteInfo corrected(LogicalWriteInfo info) {
    return outdatedLengths.isEmpty()
        ? info
        : new Info(
            info.queryId(),
            OutdatedLengths.removed(info.schema(), outdatedLengths),
            info.options());
  }

  /** What Spark would tell a write that the connector builds itself. */
  public record Info(String queryId, StructType schema, CaseInsensitiveStringMap options)
      implements LogicalWriteInfo {}
}
