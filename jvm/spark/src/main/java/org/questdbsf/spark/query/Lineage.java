package org.questdbsf.spark.query;

import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.Dependency;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.execution.SparkPlan;
import org.apache.spark.sql.execution.columnar.InMemoryRelation;
import org.apache.spark.sql.execution.datasources.v2.DataSourceRDD;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;

/** Finds the reads from QuestDB that the rows of a plan depend on. */
public final class Lineage {
  private Lineage() {}

  /** Returns empty if there may be reads that cannot be seen. */
  public static Optional<List<QuestDbRead>> of(LogicalPlan query) {
    List<QuestDbRead> reads = new ArrayList<>();
    Set<Long> defined = new HashSet<>();
    Set<Long> used = new HashSet<>();
    Deque<RDD<?>> rdds = new ArrayDeque<>();
    for (LogicalPlan node : Trees.nodes(query)) {
      if (node instanceof CTERelationDef definition) {
        defined.add(definition.id());
      } else if (node instanceof CTERelationRef reference) {
        used.add(reference.cteId());
      }
      for (Object argument : Scala.arguments(node).toList()) { // whatever the node's class is
        if (argument instanceof QuestDbRead read) {
          reads.add(read);
        } else if (argument instanceof RDD<?> rdd) {
          rdds.add(rdd);
        }
      }
    }
    if (!defined.containsAll(used)) {
      return Optional.empty();
    }
    return rdds.isEmpty()
        ? Optional.of(List.copyOf(reads))
        : Hook.LINEAGE.attempt(() -> withAncestors(rdds, reads));
  }

  /** Also finds the scans whose rows the plan takes from Spark's cache. They are older than it. */
  public static Optional<List<QuestDbRead>> of(
      SparkSession session, LogicalPlan query, Hook.Use<Dataset<?>> rows) {
    return Hook.WALK
        .attempt(() -> of(query).orElse(null))
        .flatMap(reads -> withCached(session, reads, rows));
  }

  private static Optional<List<QuestDbRead>> withCached(
      SparkSession session, List<QuestDbRead> reads, Hook.Use<Dataset<?>> rows) {
    return reads.isEmpty()
        ? Optional.of(reads)
        : Hook.LINEAGE.attempt(() -> withScans(session, rows, reads));
  }

  /** The reads of a plan whose scans are built; null if there may be others. */
  public static List<QuestDbRead> ofOptimized(LogicalPlan plan) {
    List<QuestDbRead> all = of(plan).map(ArrayList::new).orElse(null);
    if (all != null) {
      Trees.nodes(plan).forEach(node -> addScans(node, all));
    }
    return all;
  }

  private static List<QuestDbRead> withScans(
      SparkSession session, Hook.Use<Dataset<?>> rows, List<QuestDbRead> reads)
      throws ReflectiveOperationException {
    List<QuestDbRead> all = new ArrayList<>(reads);
    if (!session.sharedState().cacheManager().isEmpty()) {
      Trees.nodes(rows.get().queryExecution().withCachedData())
          .forEach(node -> addScans(node, all));
    }
    return List.copyOf(all);
  }

  private static void addScans(Object part, List<QuestDbRead> reads) {
    if (part instanceof QuestDbRead.OfScan scan) {
      reads.add(scan);
    } else if (part instanceof InMemoryRelation cached) {
      addScans(cached.cachedPlan(), reads);
    } else if (part instanceof SparkPlan plan) {
      Stream.concat(Scala.arguments(plan), Trees.children(plan).stream())
          .distinct()
          .forEach(inner -> addScans(inner, reads));
    }
  }

  private static List<QuestDbRead> withAncestors(Deque<RDD<?>> open, List<QuestDbRead> reads)
      throws ReflectiveOperationException {
    Set<Integer> seen = new HashSet<>();
    while (!open.isEmpty()) {
      RDD<?> rdd = open.pop();
      if (seen.add(rdd.id())) {
        if (readersOf(rdd) instanceof QuestDbRead read) {
          reads.add(read);
        }
        for (Dependency<?> parent : Scala.list(Scala.call(rdd, "dependencies"), Dependency.class)) {
          open.add(parent.rdd());
        }
      }
    }
    return List.copyOf(reads);
  }

  /** Only this field tells our scans from Kafka's. Without it, each foreachBatch would shuffle. */
  private static Object readersOf(RDD<?> rdd) throws ReflectiveOperationException {
    for (Field field : rdd.getClass().getDeclaredFields()) {
      if (field.getType() == PartitionReaderFactory.class) {
        field.setAccessible(true);
        return field.get(rdd);
      }
    }
    if (rdd instanceof DataSourceRDD) {
      throw new NoSuchFieldException("the readers of " + rdd);
    }
    return null;
  }
}
