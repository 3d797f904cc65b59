package org.questdbsf.spark.query;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Trees;

/**
 * Finds the columns of a query that only say how a row was delivered: its place and time in Kafka,
 * or its file. A resent message differs from the original in nothing else. A value that is computed
 * from such a column is data, as is the topic.
 */
final class DeliveryColumns {
  private static final Set<String> OF_KAFKA =
      Set.of("partition", "offset", "timestamp", "timestampType");
  private static final Set<String> COPYING = Set.of("Alias", "Cast", "GetStructField");

  private final Set<Long> ids = new HashSet<>();

  private DeliveryColumns() {}

  /**
   * Returns their folded names.
   *
   * @param stream the plan of the stream whose {@code foreachBatch} has made the query
   * @param written has the names under which the query's columns are written
   */
  static Set<String> of(LogicalPlan query, @Nullable LogicalPlan stream, StructType written) {
    DeliveryColumns found = new DeliveryColumns();
    if (stream != null) {
      Trees.nodes(stream).forEach(found::trace);
    }
    for (LogicalPlan node : Trees.nodes(query)) {
      if (stream != null && Randomness.isBatchOf(stream, node)) {
        found.positionsIn(stream).forEach(at -> found.add(Trees.output(node).get(at)));
      } else {
        found.trace(node);
      }
    }
    return found.positionsIn(query).stream()
        .filter(at -> at < written.size())
        .map(at -> Names.fold(written.fields()[at].name()))
        .collect(Collectors.toSet());
  }

  private List<Integer> positionsIn(LogicalPlan plan) {
    List<Attribute> columns = Trees.output(plan);
    return IntStream.range(0, columns.size()).filter(at -> isOne(columns.get(at))).boxed().toList();
  }

  private void trace(LogicalPlan node) {
    if (Trees.children(node).isEmpty() && KafkaKeys.areAmong(List.of(node.schema().fieldNames()))) {
      Trees.output(node).stream()
          .filter(column -> OF_KAFKA.contains(column.name()))
          .forEach(this::add);
    }
    for (Expression expression : Trees.expressions(node)) {
      if (expression instanceof Alias alias && isOne(alias)) {
        add(alias.toAttribute());
      }
    }
  }

  private void add(Attribute column) {
    ids.add(column.exprId().id());
  }

  private boolean isOne(Expression value) {
    if (value instanceof Attribute column) {
      return ids.contains(column.exprId().id()) || column.name().equals("_metadata");
    }
    return value.nodeName().startsWith("InputFile")
        || (COPYING.contains(value.nodeName()) && isOne(Trees.children(value).get(0)));
  }
}
