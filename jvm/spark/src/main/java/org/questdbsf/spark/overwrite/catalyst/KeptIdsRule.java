package org.questdbsf.spark.overwrite.catalyst;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.UnresolvedAttribute;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.If;
import org.apache.spark.sql.catalyst.plans.logical.AppendData;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.OverwriteByExpression;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.storage.StorageLevel;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.QuestDbRead;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.query.Targets;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.read.catalyst.HiddenIds;

/**
 * Adds the hidden {@code sf_row_id} to an overwrite that reads its own table, so that a corrected
 * row keeps its ID. A repair and a repeated micro-batch recognize their rows by that ID.
 *
 * <p>A row inherits the ID only if the overwrite replaces its source. A row that is derived from
 * one which stays, or by an aggregate or a generator, gets a null, which the sink fills. If the
 * rule cannot follow the rows, it leaves the plan as it is, and the sink rejects the write. The
 * sink does not see {@link CheckpointedReads}, so the rule rejects those itself.
 */
public final class KeptIdsRule {
  /** The nodes that return all columns of their only input. */
  private static final Set<String> PASSING =
      Set.of(
          "CollectMetrics",
          "Deduplicate",
          "Filter",
          "GlobalLimit",
          "LocalLimit",
          "Offset",
          "RebalancePartitions",
          "Repartition",
          "RepartitionByExpression",
          "ResolvedHint",
          "Sample",
          "Sort",
          "SubqueryAlias",
          "View",
          "Window");

  /** The nodes whose rows are new ones. */
  private static final Set<String> DERIVING = Set.of("Aggregate", "Distinct", "Generate");

  /** A plan, and its column of IDs; that is null if none of its rows is a stored one. */
  private record Traced(LogicalPlan plan, Attribute ids) {
    /** The plan with these columns, and then the IDs under their name. */
    LogicalPlan after(List<Attribute> columns) {
      List<Expression> all = new ArrayList<>(columns);
      all.add(Plans.alias(ids == null ? Plans.nullOf(DataTypes.StringType) : ids, Names.ROW_ID));
      return Plans.project(all, plan);
    }
  }

  private final SparkSession session;
  private final V2WriteCommand write;
  private final List<LogicalPlan> ownReads;

  private KeptIdsRule(SparkSession session, V2WriteCommand write, List<LogicalPlan> ownReads) {
    this.session = session;
    this.write = write;
    this.ownReads = ownReads;
  }

  /** Returns the overwrite with the IDs, or the same plan if it needs none. */
  public static LogicalPlan apply(SparkSession session, LogicalPlan plan) {
    WriteTarget target = Targets.targetOf(plan).orElse(null);
    if (target == null
        || (plan instanceof AppendData && !target.replacesTable())
        || !plan.resolved()) {
      return plan;
    }
    V2WriteCommand write = (V2WriteCommand) plan;
    List<Attribute> columns = Trees.output(write.query());
    boolean hasIdsByPosition =
        !write.isByName() && columns.size() > Trees.output((LogicalPlan) write.table()).size();
    if (hasIdsByPosition || columns.stream().anyMatch(HiddenIds::isId)) {
      return plan;
    }
    for (QuestDbRead read : CheckpointedReads.in(write.query())) {
      if (read instanceof QuestDbRead.OfTable table && target.isReadBy(WritePlan.of(read))) {
        throw table.forSpark(HiddenIds.lost("its own table through a checkpoint"));
      }
    }
    List<LogicalPlan> ownReads =
        Trees.nodes(write.query()).stream()
            .filter(HiddenIds::areIn)
            .filter(read -> target.isReadBy(WritePlan.of(read, StreamPlan.unknown())))
            .toList();
    if (ownReads.isEmpty()) {
      return plan;
    }
    return new KeptIdsRule(session, write, ownReads)
        .trace(write.query())
        .map(rows -> (LogicalPlan) Plans.call(write, "withNewQuery", rows.after(columns)))
        .orElse(plan);
  }

  /** Empty if stored rows may pass through a node without their IDs. */
  private Optional<Traced> trace(LogicalPlan node) {
    boolean readsTable =
        Trees.exists(node, part -> ownReads.stream().anyMatch(read -> read == part));
    if (!readsTable || derives(node)) {
      return Optional.of(new Traced(node, null));
    }
    if (isCached(node)) {
      return Optional.empty(); // with another column, Spark would read the table and not its cache
    }
    if (HiddenIds.areIn(node)) {
      return ofRead(HiddenIds.shown(node));
    }
    String kind = node.nodeName();
    return switch (kind) {
      case "Project" -> ofProject(node);
      case "Join" -> ofJoin(node);
      case "Union" -> ofUnion(node);
      default -> PASSING.contains(kind) ? through(node, 0) : Optional.empty();
    };
  }

  /** Whether the rows of a node are new ones, whatever its input is. */
  static boolean derives(LogicalPlan node) {
    return DERIVING.contains(node.nodeName());
  }

  /** The right side of a semi join or an anti join gives no rows. */
  static boolean hasRightRows(LogicalPlan join) {
    return Trees.output(join).size() > Trees.output(Trees.children(join).get(0)).size();
  }

  private boolean isCached(LogicalPlan node) {
    return !session.sharedState().cacheManager().isEmpty()
        && !Plans.rows(session, node).storageLevel().equals(StorageLevel.NONE());
  }

  private Optional<Traced> ofRead(LogicalPlan read) {
    List<Attribute> columns = Trees.output(read);
    Attribute stored = columns.stream().filter(HiddenIds::isId).findAny().orElseThrow();
    return isReplaced(read)
        .map(condition -> {
          Expression none = Plans.nullOf(stored.dataType());
          Alias kept = Plans.alias(new If(condition, stored, none), "kept_id");
          List<Expression> all = new ArrayList<>(columns);
          all.add(kept);
          return new Traced(Plans.project(all, read), kept.toAttribute());
        });
  }

  /** The overwrite's condition on the columns of a read; empty if it does not fit them. */
  private Optional<Expression> isReplaced(LogicalPlan read) {
    try {
      Expression condition =
          write instanceof OverwriteByExpression overwrite
              ? Trees.mapUp(
                  Trees.mapUp(overwrite.deleteExpr(), Trees::inlined), KeptIdsRule::byName)
              : Plans.truth(true);
      for (var option : Scala.texts(Plans.call(write, "writeOptions")).entrySet()) {
        if (option.getKey().replace("_", "").equalsIgnoreCase("replaceWhere")) {
          Expression where = session.sessionState().sqlParser().parseExpression(option.getValue());
          condition = new And(condition, where);
        }
      }
      LogicalPlan resolved =
          Plans.rows(session, new Filter(condition, read)).queryExecution().analyzed();
      return resolved instanceof Filter filter ? Optional.of(filter.condition()) : Optional.empty();
    } catch (AnalysisException e) {
      return Optional.empty(); // the sink reports a wrong condition better
    }
  }

  private static Expression byName(Expression part) {
    return part instanceof Attribute column ? UnresolvedAttribute.quoted(column.name()) : part;
  }

  private Optional<Traced> ofProject(LogicalPlan node) {
    return trace(Trees.children(node).get(0))
        .map(input -> {
          if (input.ids == null) {
            return new Traced(node, null);
          }
          var all = new ArrayList<>(Plans.list(node, "projectList", Expression.class));
          all.add(input.ids);
          return new Traced(Plans.project(all, input.plan), input.ids);
        });
  }

  /** The left side counts first. */
  private Optional<Traced> ofJoin(LogicalPlan node) {
    boolean hasRight = hasRightRows(node);
    return through(node, 0)
        .flatMap(left -> left.ids == null && hasRight ? through(node, 1) : Optional.of(left));
  }

  private Optional<Traced> ofUnion(LogicalPlan node) {
    List<LogicalPlan> inputs = new ArrayList<>();
    for (LogicalPlan child : Trees.children(node)) {
      Optional<Traced> traced = trace(child);
      if (traced.isEmpty()) {
        return traced;
      }
      inputs.add(traced.get().after(Trees.output(child)));
    }
    LogicalPlan union = withInputs(node, inputs);
    List<Attribute> columns = Trees.output(union);
    return Optional.of(new Traced(union, columns.get(columns.size() - 1)));
  }

  private Optional<Traced> through(LogicalPlan node, int position) {
    List<LogicalPlan> inputs = Trees.children(node);
    return trace(inputs.get(position))
        .map(input -> {
          inputs.set(position, input.plan);
          return new Traced(withInputs(node, inputs), input.ids);
        });
  }

  private static LogicalPlan withInputs(LogicalPlan node, List<LogicalPlan> inputs) {
    Iterator<LogicalPlan> next = inputs.iterator();
    return Trees.mapChildren(node, child -> next.next());
  }
}
