package org.questdbsf.spark.merge.catalyst;

import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.EqualNullSafe;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.If;
import org.apache.spark.sql.catalyst.expressions.IsNull;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.Not;
import org.apache.spark.sql.catalyst.expressions.StringTrimRight;
import org.apache.spark.sql.catalyst.expressions.Uuid;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.NullType;
import org.apache.spark.sql.types.StringType;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.merge.catalyst.Clause.Action;

/**
 * Plans the rows that a {@link RowChange} stages. The result has a row for each input row, with
 * these columns:
 *
 * <ul>
 *   <li>{@code action}: the ordinal of an {@link Action}, or null if no clause applies.
 *   <li>{@code fault}: the position in {@link #faults} of a reason to reject the row, or null. An
 *       error in a task would be retried, and would reach the user as another exception.
 *   <li>{@code c0}, {@code c1} and so on: the table's columns. A deleted row has only those that
 *       {@link #identifies} it, and the alterable ones.
 *   <li>{@code kept0} and so on, for each alterable column: whether an update leaves its value.
 * </ul>
 */
final class ChangedRows {
  static final int ACTION = 0;
  static final int FAULT = 1;
  static final int FIRST_VALUE = 2;

  private final List<Attribute> columns;
  private final RowChange.Columns facts;
  private final MergeRejections rejections;
  private final MergeTimes times;

  private final List<Expression> faultConditions = new ArrayList<>();
  private final List<Supplier<RuntimeException>> faults = new ArrayList<>();

  ChangedRows(
      List<Attribute> columns,
      RowChange.Columns facts,
      MergeRejections rejections,
      MergeTimes times) {
    this.times = times;
    this.columns = columns;
    this.facts = facts;
    this.rejections = rejections;
  }

  RuntimeException fault(int position) {
    return faults.get(position).get();
  }

  /** Whether a deleted row is staged with its value of a column: a key, or one without nulls. */
  boolean identifies(Attribute column) {
    return isKey(column) || isAmong(facts.withoutNulls(), column.name());
  }

  boolean isKey(Attribute column) {
    return isAmong(facts.keys(), column.name());
  }

  /**
   * Each step is a projection, so that a condition or a value with {@code rand()} is computed once.
   */
  LogicalPlan plan(MergeInput input, List<Clause> clauses) {
    Alias chosen = Plans.alias(firstThatApplies(clauses, input), "clause");
    LogicalPlan withClause = Plans.adding(List.of(chosen), input.rows());
    List<Alias> computed = new ArrayList<>();
    List<Clause> ready = new ArrayList<>();
    for (Clause clause : clauses) {
      Expression applies = new EqualNullSafe(chosen.toAttribute(), number(ready.size()));
      Map<Integer, Expression> values = new HashMap<>();
      clause.values().forEach((at, value) -> values.put(at, once(value, applies, computed)));
      ready.add(clause.with(applies, values));
    }
    return Plans.project(output(ready), Plans.adding(computed, withClause));
  }

  /** A condition is evaluated only for the rows of its kind of clause, because it may fail. */
  private static Expression firstThatApplies(List<Clause> clauses, MergeInput input) {
    Expression first = Plans.nullOf(DataTypes.IntegerType);
    for (int i = clauses.size() - 1; i >= 0; i--) {
      Clause clause = clauses.get(i);
      Expression ofKind = input.isOf(clause.when());
      first = new If(new If(ofKind, clause.condition(), Plans.truth(false)), number(i), first);
    }
    return first;
  }

  private static Expression once(Expression value, Expression applies, List<Alias> computed) {
    if (value instanceof Attribute || value instanceof Literal) {
      return value;
    }
    Alias alias = Plans.alias(new If(applies, value, Plans.nullOf(value.dataType())), "value");
    computed.add(alias);
    return alias.toAttribute();
  }

  /** Takes clauses whose conditions exclude each other, and are never null. */
  private List<Expression> output(List<Clause> clauses) {
    Expression action = Plans.nullOf(DataTypes.IntegerType);
    for (Clause clause : clauses) {
      action = new If(clause.condition(), number(clause.action().ordinal()), action);
    }
    Expression isUpdate = is(action, Action.UPDATE);
    List<Expression> output = new ArrayList<>(List.of(Plans.alias(action, "action")));
    Expression[] kept = new Expression[facts.alterable().size()];
    for (int i = 0; i < columns.size(); i++) {
      Attribute column = columns.get(i);
      Expression value = Plans.nullOf(column.dataType());
      for (Clause clause : clauses) {
        value = new If(clause.condition(), valueOf(clause, i), value);
      }
      output.add(Plans.alias(value, "c" + i));
      int alterable = facts.alterable().indexOf(column.name());
      if (alterable >= 0) {
        kept[alterable] = Plans.alias(new And(isUpdate, same(value, column)), "kept" + alterable);
      }
    }
    Expression fault = Plans.nullOf(DataTypes.IntegerType);
    for (int i = faults.size() - 1; i >= 0; i--) {
      fault = new If(faultConditions.get(i), number(i), fault);
    }
    output.add(FAULT, Plans.alias(fault, "fault"));
    output.addAll(List.of(kept));
    return output;
  }

  /** Whether a value of the column {@code action} stands for this one. */
  static Expression is(Expression action, Action wanted) {
    return new EqualNullSafe(action, number(wanted.ordinal()));
  }

  private Expression valueOf(Clause clause, int position) {
    Attribute column = columns.get(position);
    String name = column.name();
    Expression given = clause.values().get(position);
    boolean updates = clause.action() == Action.UPDATE;
    if (clause.action() == Action.DELETE) {
      boolean isNeeded = identifies(column) || facts.alterable().contains(name);
      return isNeeded ? column : Plans.nullOf(column.dataType());
    } else if (given == null && updates) {
      return column;
    }
    Expression value =
        given == null ? Plans.nullOf(column.dataType()) : converted(given, column, clause);
    boolean isKey = isKey(column);
    if (isKey && name.equalsIgnoreCase(Names.ROW_ID)) {
      value = new If(new IsNull(value), updates ? column : new Uuid(), value);
    }
    boolean isTime = name.equals(facts.time());
    if (isKey && updates) {
      rejectIf(clause, new Not(same(value, column)), () -> rejections.changedKey(name, isTime));
    } else if (isAmong(facts.withoutNulls(), name)) {
      rejectIf(clause, new IsNull(value), () -> rejections.nullValue(name, isTime));
    }
    return value;
  }

  private static boolean isAmong(Set<String> names, String name) {
    return names.stream().map(Names::fold).anyMatch(Names.fold(name)::equals);
  }

  /** A cast is exact if the value comes back from it. Any value has a text. */
  private Expression converted(Expression given, Attribute column, Clause clause) {
    DataType own = column.dataType();
    if (given.dataType().sameType(own)) {
      return given;
    }
    ZoneId zone = times.zoneOf(given, column);
    Expression value = Plans.tryCast(given, own, zone);
    if (column.name().equals(facts.time())) {
      times
          .isRepeated(given, column)
          .ifPresent(twice -> rejectIf(clause, twice, () -> rejections.repeatedTime(zone)));
    }
    if (!(own instanceof StringType || given.dataType() instanceof NullType)) {
      Expression back = Plans.tryCast(value, given.dataType().asNullable(), zone);
      rejectIf(
          clause,
          new Not(new EqualNullSafe(back, given)),
          () -> rejections.inexact(column.name(), own));
    }
    return value;
  }

  private Expression same(Expression value, Attribute column) {
    return new EqualNullSafe(asStored(value, column), asStored(column, column));
  }

  /** The value as QuestDB compares it: without a collation, and a CHAR(n) once it is padded. */
  Expression asStored(Expression value, Attribute column) {
    if (!(column.dataType() instanceof StringType)) {
      return value;
    }
    Expression text = Plans.tryCast(value, DataTypes.StringType);
    return facts.padded().contains(column.name()) ? new StringTrimRight(text) : text;
  }

  private void rejectIf(Clause clause, Expression isFaulty, Supplier<RuntimeException> rejection) {
    faultConditions.add(new And(clause.condition(), isFaulty));
    faults.add(rejection);
  }

  private static Expression number(int value) {
    return new Literal(value, DataTypes.IntegerType);
  }
}
