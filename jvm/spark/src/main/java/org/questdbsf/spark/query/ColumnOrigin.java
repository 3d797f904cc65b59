package org.questdbsf.spark.query;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.types.BooleanType;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StringType;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;

/**
 * Where a query copies the values of an ID column from. A value that is computed from an ID, as by
 * a hash, is no copy.
 *
 * @param reads the reads from QuestDB whose column of the same name it may copy
 */
public record ColumnOrigin(List<QuestDbRead> reads) {
  /** For values that are computed, or whose past the plan does not show. */
  public static final ColumnOrigin UNTRACED = new ColumnOrigin(List.of());

  /** The functions that make another text of an ID. Any other may pass it on. */
  private static final Pattern RENEWING =
      Pattern.compile("Md5|Sha[12]|Concat(Ws)?|FormatString|Overlay|Reverse|StringTranslate|.*UDF");

  /** Traces a column of a query's result. */
  static ColumnOrigin of(LogicalPlan query, String column) {
    boolean isNumber =
        Trees.output(query).stream()
            .anyMatch(one ->
                one.name().equalsIgnoreCase(column) && one.dataType() instanceof NumericType);
    Trace trace = new Trace(column, isNumber);
    Trees.nodes(query).forEach(trace::add);
    return trace.of(Trees.output(query).stream().filter(trace::isNamed));
  }

  ColumnOrigin and(ColumnOrigin other) {
    return new ColumnOrigin(
        Stream.concat(reads.stream(), other.reads.stream()).distinct().toList());
  }

  /** Takes the nodes of a plan, each after its inputs. */
  private static final class Trace {
    private final String name;
    private final boolean isNumber;
    private final Map<Long, ColumnOrigin> byId = new HashMap<>();
    private final Map<Long, LogicalPlan> definitions = new HashMap<>();

    Trace(String name, boolean isNumber) {
      this.name = name;
      this.isNumber = isNumber;
    }

    boolean isNamed(Attribute column) {
      return column.name().equalsIgnoreCase(name);
    }

    void add(LogicalPlan node) {
      List<LogicalPlan> inputs = Trees.children(node);
      if (node instanceof CTERelationDef definition) {
        definitions.put(definition.id(), node);
      } else if (node instanceof CTERelationRef use && definitions.containsKey(use.cteId())) {
        addByPosition(node, List.of(definitions.get(use.cteId())));
      } else if (inputs.isEmpty()) {
        addLeaf(node);
      } else if (node.nodeName().endsWith("Union")) {
        addByPosition(node, inputs);
      } else {
        addOperator(node, inputs);
      }
    }

    private void addLeaf(LogicalPlan node) {
      List<QuestDbRead> reads =
          Scala.arguments(node)
              .filter(QuestDbRead.class::isInstance)
              .map(QuestDbRead.class::cast)
              .toList();
      for (Attribute column : Trees.output(node)) {
        byId.put(column.exprId().id(), isNamed(column) ? new ColumnOrigin(reads) : UNTRACED);
      }
    }

    private void addByPosition(LogicalPlan node, List<LogicalPlan> inputs) {
      List<Attribute> columns = Trees.output(node);
      List<List<Attribute>> sources = inputs.stream().map(Trees::output).toList();
      for (int i = 0; i < columns.size(); i++) {
        List<Attribute> merged = new ArrayList<>();
        for (List<Attribute> source : sources) {
          merged.add(source.get(i));
        }
        byId.put(columns.get(i).exprId().id(), of(merged.stream()));
      }
    }

    private void addOperator(LogicalPlan node, List<LogicalPlan> inputs) {
      for (Expression expression : Trees.expressions(node)) {
        if (expression instanceof Alias alias) {
          byId.put(alias.exprId().id(), of(alias));
        }
      }
      // Generators and the user's code do not say which input a new column comes from.
      for (Attribute column : Trees.output(node)) {
        if (!byId.containsKey(column.exprId().id())) {
          byId.put(column.exprId().id(), ofOutputs(inputs));
        }
      }
    }

    private ColumnOrigin ofOutputs(List<LogicalPlan> plans) {
      return of(plans.stream().flatMap(plan -> Trees.output(plan).stream()));
    }

    ColumnOrigin of(Stream<? extends Expression> values) {
      return values.map(this::of).reduce(UNTRACED, ColumnOrigin::and);
    }

    private ColumnOrigin of(Expression value) {
      if (value instanceof Attribute column) {
        return byId.getOrDefault(column.exprId().id(), UNTRACED);
      } else if (value instanceof SubqueryExpression subquery) {
        return ofOutputs(List.of(subquery.plan()));
      }
      List<Expression> parts = Trees.children(value);
      return parts.isEmpty() || renews(value) ? UNTRACED : of(parts.stream());
    }

    private boolean renews(Expression value) {
      if (isNumber && (value instanceof Alias || value.nodeName().equals("Cast"))) {
        return false;
      }
      if (value.nodeName().equals("WindowSpecDefinition")) {
        return true; // it gives no value, and has no type
      }
      return value.dataType() instanceof BooleanType
          || value.dataType() instanceof NumericType
          || (value.dataType() instanceof StringType
              && RENEWING.matcher(value.nodeName()).matches());
    }
  }
}
