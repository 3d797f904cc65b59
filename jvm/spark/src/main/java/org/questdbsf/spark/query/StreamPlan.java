package org.questdbsf.spark.query;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.NamedExpression;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateExpression;
import org.apache.spark.sql.catalyst.plans.logical.Aggregate;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Trees;

/**
 * What is known of a streaming query.
 *
 * @param stateless whether it keeps no state, so that it emits each row once
 * @param grouping that of its last aggregation, in update mode
 */
public record StreamPlan(
    Answer updateMode, Answer stateless, Answer realTime, Optional<Grouping> grouping) {

  /** The operators that keep no state for one stream. Any other may. */
  private static final Pattern STATELESS =
      Pattern.compile(
          "Project|(Typed)?Filter|Generate|Expand|Sample|Sort|Window|LocalLimit|BinBy|Unpivot"
              + "|SubqueryAlias|View|CTERelationDef|ResolvedHint|CollectMetrics|ScriptTransformation"
              + "|EventTimeWatermark|UpdateEventTimeWatermarkColumn|NamedStreamingRelation"
              + "|Repartition(ByExpression)?|RebalancePartitions|(Lateral|AsOf|NearestBy)?Join"
              + "|SerializeFromObject|DeserializeToObject|AppendColumns(WithObject)?"
              + "|Map(Elements|Groups|Partitions(InR|InRWithArrow|ExternalUDF)?)"
              + "|(Python)?MapIn(Pandas|Arrow)|FlatMapGroupsIn(Pandas|Arrow|R|RWithArrow)"
              + "|(Arrow|Batch)EvalPython(UDTF)?");

  /** The operators that keep no state for several streams either. */
  private static final Pattern MERGING =
      Pattern.compile(
          "(SequentialStreaming)?Union|WithCTE|CoGroup|FlatMapCoGroupsIn(Pandas|Arrow)");

  /** The operators that keep state, but emit each row once. */
  private static final Pattern EMITS_ONCE =
      Pattern.compile("Deduplicate(WithinWatermark)?|GlobalLimit|Join");

  public static StreamPlan unknown() {
    return new StreamPlan(Answer.UNKNOWN, Answer.UNKNOWN, Answer.UNKNOWN, Optional.empty());
  }

  /** What is known without a look at the query. */
  public static StreamPlan of(Answer updateMode, Answer realTime) {
    return new StreamPlan(updateMode, Answer.UNKNOWN, realTime, Optional.empty());
  }

  /** Adds what the query shows. An unknown mode does not matter if the query keeps no state. */
  public StreamPlan with(LogicalPlan query) {
    return updateMode == Answer.NO ? this : Hook.WALK.attempt(() -> walk(query)).orElse(this);
  }

  private StreamPlan walk(LogicalPlan query) {
    List<LogicalPlan> streams = streamingNodes(query);
    boolean stateless = streams.stream().noneMatch(node -> mayKeepState(node, streams));
    return new StreamPlan(
        updateMode, stateless ? Answer.YES : Answer.UNKNOWN, realTime, Grouping.of(streams, query));
  }

  /** Whether a query may emit a new version of an earlier row, unless its mode is append. */
  static boolean revises(LogicalPlan query) {
    List<LogicalPlan> streams = streamingNodes(query);
    return streams.stream()
        .anyMatch(
            node -> mayKeepState(node, streams) && !EMITS_ONCE.matcher(node.nodeName()).matches());
  }

  /** The nodes of a query that carry a stream, each after its inputs. */
  static List<LogicalPlan> streamingNodes(LogicalPlan query) {
    List<LogicalPlan> streams = new ArrayList<>();
    Set<Long> streamingDefinitions = new HashSet<>(); // Spark 3.5.0 does not mark their uses
    for (LogicalPlan node : Trees.nodes(query)) {
      if (Trees.children(node).stream().anyMatch(streams::contains)
          || node.isStreaming()
          || (node instanceof CTERelationRef use && streamingDefinitions.contains(use.cteId()))) {
        streams.add(node);
        if (node instanceof CTERelationDef definition) {
          streamingDefinitions.add(definition.id());
        }
      }
    }
    return streams;
  }

  private static boolean mayKeepState(LogicalPlan node, List<LogicalPlan> streams) {
    long inputs = Trees.children(node).stream().filter(streams::contains).count();
    return inputs > 0
        && !MERGING.matcher(node.nodeName()).matches()
        && !(inputs == 1 && STATELESS.matcher(node.nodeName()).matches());
  }

  /**
   * How the columns of a stream follow from the grouping of its last aggregation.
   *
   * @param groups the expressions that it groups by, as the user would call them, without those
   *     that follow from the others
   * @param sources for each column that can be traced, the groups that it is computed from
   * @param dropsGroups whether a group that had a result may later have none, because a filter on
   *     an aggregated value or a limit follows
   */
  public record Grouping(
      List<String> groups, Map<String, Set<String>> sources, boolean dropsGroups) {
    /** Among a column's sources: it can differ from one result of a group to the next. */
    static final String CHANGING = "(an aggregate)";

    /** Beside {@link #CHANGING}: it changes with the group's rows, and not only with the clock. */
    static final String AGGREGATED = "(the rows of the group)";

    /** Beside {@link #AGGREGATED}: it is a count or a maximum itself, which only grows. */
    private static final String GROWS = "(only grows)";

    /** Beside {@link #AGGREGATED}: it is a minimum itself, which only shrinks. */
    private static final String SHRINKS = "(only shrinks)";

    /** Beside {@link #AGGREGATED}: a later row can turn it into NaN. */
    private static final String MAY_BE_NAN = "(may become NaN)";

    /** Beside {@link #AGGREGATED}: once it has a value, it always has one. */
    private static final String STAYS = "(never null again)";

    /** Among a column's sources: a joined table or the user's code, which may hold any group. */
    static final String UNTRACED = "(not traced)";

    /** The grouping of a running stream's last aggregation, in any output mode. */
    public static Optional<Grouping> of(StreamingQuery stream) {
      return Hook.WALK.attempt(() -> {
        LogicalPlan query = Streams.plan(stream);
        return of(streamingNodes(query), query).orElse(null);
      });
    }

    /** Whether a column can differ between two results of one group. */
    public boolean changes(String column) {
      return sourcesOf(column).contains(CHANGING);
    }

    /** The groups that are known to be in none of these columns. */
    public List<String> missingFrom(Collection<String> columns) {
      List<String> held = columns.stream().flatMap(column -> sourcesOf(column).stream()).toList();
      return groups.stream()
          .filter(group -> !held.contains(group) && !held.contains(UNTRACED))
          .toList();
    }

    /** A field of a struct has the sources of its column. */
    Set<String> sourcesOf(String path) {
      String name = Names.fold(path);
      return sources.getOrDefault(
          sources.containsKey(name) ? name : name.split("\\.", 2)[0], Set.of(UNTRACED));
    }

    /** Takes the streaming nodes of a query, each after its inputs. */
    static Optional<Grouping> of(List<LogicalPlan> nodes, LogicalPlan query) {
      Map<Expression, Set<String>> traced = new HashMap<>();
      Map<String, Expression> groups = null;
      boolean drops = false;
      Dependencies dependencies = new Dependencies();
      for (LogicalPlan node : nodes) {
        dependencies.add(node, nodes);
        if (node instanceof Aggregate) {
          traced.clear();
          drops = false;
          groups = new LinkedHashMap<>();
          for (Expression group :
              Scala.list(Scala.arguments(node).toList().get(0), Expression.class)) {
            if (!group.foldable()) {
              String name = nameOf(group, node);
              groups.put(name, group);
              traced.put(group.canonicalized(), Set.of(name));
            }
          }
          groups.remove("spark_grouping_id"); // of a ROLLUP or a CUBE
        }
        if (groups != null) {
          removeImplied(groups, dependencies);
          traceAliases(node, traced);
          drops |= canDrop(node, groups.keySet(), traced);
        }
      }
      Map<String, Set<String>> sources = new HashMap<>();
      for (Attribute column : Scala.list(query.outputSet(), Attribute.class)) {
        sources.put(Names.fold(column.name()), trace(column, traced));
      }
      return groups == null
          ? Optional.empty()
          : Optional.of(new Grouping(List.copyOf(groups.keySet()), Map.copyOf(sources), drops));
    }

    /** A grouping column that follows from the others tells no groups apart. */
    private static void removeImplied(Map<String, Expression> groups, Dependencies dependencies) {
      for (String name : List.copyOf(groups.keySet())) {
        Map<String, Expression> others = new HashMap<>(groups);
        if (dependencies.follows(others.remove(name), others.values())) {
          groups.remove(name);
        }
      }
    }

    /** Whether a node may pass on one result of a group, and hold back a later one. */
    private static boolean canDrop(
        LogicalPlan node, Set<String> groups, Map<Expression, Set<String>> traced) {
      if (node.nodeName().matches("GlobalLimit|Offset")) {
        return !groups.isEmpty(); // otherwise there is only one row
      }
      if (node instanceof Join join && join.joinType().sql().endsWith("ANTI")) { // negates its ON
        return Trees.expressions(node).stream()
            .anyMatch(condition -> trace(condition, traced).contains(AGGREGATED));
      }
      boolean filters =
          node instanceof Filter
              || (node instanceof Join join && !join.joinType().sql().endsWith("OUTER"));
      return filters && Trees.expressions(node).stream().anyMatch(one -> canTurnFalse(one, traced));
    }

    private static boolean canTurnFalse(Expression condition, Map<Expression, Set<String>> traced) {
      List<Expression> parts = Trees.children(condition);
      return switch (condition.nodeName()) {
        case "And", "Or" -> parts.stream().anyMatch(part -> canTurnFalse(part, traced));
        case "IsNotNull" -> isAggregatedWithout(STAYS, parts.get(0), traced);
        case "AtLeastNNonNulls" -> // dropna, which also drops NaN
            parts.stream()
                .anyMatch(part ->
                    isAggregatedWithout(STAYS, part, traced)
                        || trace(part, traced).contains(MAY_BE_NAN));
        case "GreaterThan", "GreaterThanOrEqual" -> canCross(parts.get(0), parts.get(1), traced);
        case "LessThan", "LessThanOrEqual" -> canCross(parts.get(1), parts.get(0), traced);
        default -> trace(condition, traced).contains(AGGREGATED);
      };
    }

    /** Whether the larger of two values can become the smaller. */
    private static boolean canCross(
        Expression larger, Expression smaller, Map<Expression, Set<String>> traced) {
      Set<String> above = trace(larger, traced);
      Set<String> below = trace(smaller, traced);
      return (above.contains(AGGREGATED) || below.contains(AGGREGATED))
          && ((above.contains(CHANGING) && !above.contains(GROWS))
              || (below.contains(CHANGING) && !below.contains(SHRINKS)));
    }

    private static boolean isAggregatedWithout(
        String property, Expression value, Map<Expression, Set<String>> traced) {
      Set<String> sources = trace(value, traced);
      return sources.contains(AGGREGATED) && !sources.contains(property);
    }

    private static String nameOf(Expression group, LogicalPlan aggregate) {
      for (Expression result : Trees.expressions(aggregate)) {
        if (result instanceof Alias alias && alias.child().semanticEquals(group)) {
          return alias.name();
        }
      }
      return group instanceof NamedExpression named ? named.name() : group.sql();
    }

    /** Adds the sources of the columns that a node computes. */
    static void traceAliases(LogicalPlan node, Map<Expression, Set<String>> traced) {
      for (Expression expression : Trees.expressions(node)) {
        if (expression instanceof Alias alias) {
          traced.put(alias.toAttribute().canonicalized(), trace(alias.child(), traced));
        }
      }
    }

    static Set<String> trace(Expression expression, Map<Expression, Set<String>> traced) {
      Set<String> known = traced.get(expression.canonicalized());
      List<Expression> parts = Trees.children(expression);
      if (known != null) {
        return known;
      } else if (expression instanceof Attribute) {
        return Set.of(UNTRACED);
      } else if (expression instanceof AggregateExpression) {
        return ofAggregate(parts.get(0));
      } else if (parts.isEmpty() && !(expression instanceof Literal)) { // the clock, or chance
        return Set.of(CHANGING);
      }
      return parts.stream()
          .flatMap(part -> trace(part, traced).stream())
          .filter(source -> !Set.of(GROWS, SHRINKS, STAYS).contains(source))
          .collect(Collectors.toUnmodifiableSet());
    }

    /** Whether a value is always 0, 1 or null, so that its sum is a count. */
    private static boolean isTally(Expression value) {
      List<Expression> parts = Trees.children(value);
      return switch (value.nodeName()) {
        case "Literal" -> String.valueOf(((Literal) value).value()).matches("0|1|null");
        case "Cast" -> parts.get(0).dataType().typeName().equals("boolean");
        case "If", "CaseWhen" -> // only the conditions are Boolean, since the result is summed
            parts.stream()
                .allMatch(part -> part.dataType().typeName().equals("boolean") || isTally(part));
        default -> false;
      };
    }

    private static Set<String> ofAggregate(Expression function) {
      Set<String> sources = new HashSet<>(Set.of(CHANGING, AGGREGATED));
      sources.addAll(
          switch (function.nodeName()) {
            case "Count", "count_if", "Max" -> Set.of(STAYS, GROWS);
            case "Min" -> Set.of(STAYS, SHRINKS);
            case "Sum" ->
                isTally(Trees.children(function).get(0)) ? Set.of(STAYS, GROWS) : Set.of(STAYS);
            case "Average" -> Set.of(STAYS);
            default -> Set.<String>of();
          });
      // Spark orders NaN above all numbers, so it never replaces a minimum.
      if (function.nodeName().matches("Sum|Average|Max")
          && Trees.children(function).get(0).dataType().typeName().matches("float|double")) {
        sources.add(MAY_BE_NAN);
      }
      return sources;
    }
  }
}
