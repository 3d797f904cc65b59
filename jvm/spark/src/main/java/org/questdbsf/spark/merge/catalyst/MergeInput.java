package org.questdbsf.spark.merge.catalyst;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.EqualTo;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.InSubquery;
import org.apache.spark.sql.catalyst.expressions.IsNotNull;
import org.apache.spark.sql.catalyst.expressions.IsNull;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.FullOuter$;
import org.apache.spark.sql.catalyst.plans.Inner$;
import org.apache.spark.sql.catalyst.plans.JoinType;
import org.apache.spark.sql.catalyst.plans.LeftOuter$;
import org.apache.spark.sql.catalyst.plans.LeftSemi$;
import org.apache.spark.sql.catalyst.plans.RightOuter$;
import org.apache.spark.sql.catalyst.plans.logical.DeleteFromTable;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.JoinHint;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.MergeIntoTable;
import org.apache.spark.sql.catalyst.plans.logical.UpdateTable;
import org.questdbsf.spark.internals.Materialized;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.merge.catalyst.Clause.When;
import scala.Option;

/**
 * The rows to which the clauses of a statement apply.
 *
 * <p>A statement's <i>source</i> is that of a MERGE, or the subquery of a {@code WHERE ... IN
 * (SELECT ...)}. Its values limit the read of the target; see {@link MatchBounds}.
 *
 * @param inSource null in a row that the source lacks
 * @param inTarget null in a row that the target lacks
 */
record MergeInput(LogicalPlan rows, Expression inSource, Expression inTarget) {
  /** Whether a clause of this kind can apply to a row. */
  Expression isOf(When kind) {
    return switch (kind) {
      case MATCHED -> new And(new IsNotNull(inSource), new IsNotNull(inTarget));
      case NOT_MATCHED -> new IsNull(inTarget);
      case NOT_MATCHED_BY_SOURCE -> new IsNull(inSource);
    };
  }

  static Optional<LogicalPlan> sourceOf(LogicalPlan statement) {
    return statement instanceof MergeIntoTable merge
        ? Optional.of(merge.sourceTable())
        : listIn(statement).map(list -> list.query().plan());
  }

  /** For a statement without a source. */
  static MergeInput filtered(LogicalPlan statement, LogicalPlan stored) {
    return matched(filter(conditionsOf(statement), stored));
  }

  /**
   * For a statement with a source.
   *
   * @param on the condition of a MERGE
   * @param time the name of the designated timestamp
   */
  static MergeInput joined(
      SparkSession session,
      LogicalPlan statement,
      Expression on,
      Materialized computed,
      LogicalPlan stored,
      String time) {
    LogicalPlan source = withColumnsOf(sourceOf(statement).orElseThrow(), computed.plan());
    MatchBounds bounds = new MatchBounds(session, source);
    if (!(statement instanceof MergeIntoTable)) {
      InSubquery list = listIn(statement).orElseThrow();
      Expression isListed = asEquations(list);
      List<Expression> others = conditionsOf(statement).stream().filter(c -> c != list).toList();
      LogicalPlan candidates = bounds.candidates(isListed, stored, time).rows();
      return matched(join(filter(others, candidates), source, LeftSemi$.MODULE$, isListed));
    }
    boolean inserts = !When.NOT_MATCHED.actionsOf(statement).isEmpty();
    if (!When.NOT_MATCHED_BY_SOURCE.actionsOf(statement).isEmpty()) {
      computed.compute();
      return marked(source, stored, inserts ? FullOuter$.MODULE$ : RightOuter$.MODULE$, on);
    }
    MatchBounds.Candidates found = bounds.candidates(on, stored, time);
    // The semi-join keeps the outer join from shuffling the whole table.
    LogicalPlan candidates =
        found.areFew() ? found.rows() : join(found.rows(), source, LeftSemi$.MODULE$, on);
    return marked(source, candidates, inserts ? LeftOuter$.MODULE$ : Inner$.MODULE$, on);
  }

  private static MergeInput matched(LogicalPlan rows) {
    return new MergeInput(rows, Plans.truth(true), Plans.truth(true));
  }

  private static MergeInput marked(
      LogicalPlan source, LogicalPlan stored, JoinType type, Expression on) {
    Alias inSource = Plans.alias(Plans.truth(true), "in_source");
    Alias inTarget = Plans.alias(Plans.truth(true), "in_target");
    return new MergeInput(
        join(
            Plans.adding(List.of(inSource), source),
            Plans.adding(List.of(inTarget), stored),
            type,
            on),
        inSource.toAttribute().withNullability(true),
        inTarget.toAttribute().withNullability(true));
  }

  static LogicalPlan join(LogicalPlan left, LogicalPlan right, JoinType type, Expression on) {
    return new Join(left, right, type, Option.apply(on), JoinHint.NONE());
  }

  private static LogicalPlan filter(List<Expression> conditions, LogicalPlan rows) {
    return conditions.stream()
        .reduce(And::new)
        .<LogicalPlan>map(all -> new Filter(all, rows))
        .orElse(rows);
  }

  /** The parts of a WHERE that AND joins. */
  private static List<Expression> conditionsOf(LogicalPlan statement) {
    Option<Expression> where =
        statement instanceof UpdateTable update
            ? update.condition()
            : Option.apply(((DeleteFromTable) statement).condition());
    return where.isDefined() ? partsOf(where.get()).toList() : List.of();
  }

  private static Stream<Expression> partsOf(Expression condition) {
    return condition instanceof And
        ? Trees.children(condition).stream().flatMap(MergeInput::partsOf)
        : Stream.of(condition);
  }

  /** The first IN of a WHERE whose subquery can run by itself. */
  private static Optional<InSubquery> listIn(LogicalPlan statement) {
    return conditionsOf(statement).stream()
        .filter(InSubquery.class::isInstance)
        .filter(part -> part.deterministic() && !SubqueryExpression.hasCorrelatedSubquery(part))
        .map(InSubquery.class::cast)
        .filter(list -> valuesOf(list).stream().noneMatch(SubqueryExpression::hasSubquery))
        .findFirst();
  }

  private static List<Expression> valuesOf(InSubquery list) {
    return Plans.list(list, "values", Expression.class);
  }

  private static Expression asEquations(InSubquery list) {
    List<Expression> values = valuesOf(list);
    List<Attribute> listed = Trees.output(list.query().plan());
    return IntStream.range(0, values.size())
        .<Expression>mapToObj(i -> new EqualTo(values.get(i), listed.get(i)))
        .reduce(And::new)
        .orElseThrow();
  }

  /** The rest of the analysis may give columns new identities, as when it pads a CHAR(n). */
  private static LogicalPlan withColumnsOf(LogicalPlan original, LogicalPlan rows) {
    List<Attribute> wanted = Trees.output(original);
    List<Attribute> given = Trees.output(rows);
    List<Expression> named = new ArrayList<>();
    for (int i = 0; i < wanted.size(); i++) {
      boolean isSame = given.get(i).exprId().equals(wanted.get(i).exprId());
      named.add(isSame ? given.get(i) : Plans.aliasAs(given.get(i), wanted.get(i)));
    }
    return Plans.project(named, rows);
  }
}
