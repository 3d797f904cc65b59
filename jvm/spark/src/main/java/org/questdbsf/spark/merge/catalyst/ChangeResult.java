package org.questdbsf.spark.merge.catalyst;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.EqualNullSafe;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Or;
import org.apache.spark.sql.catalyst.plans.JoinType;
import org.apache.spark.sql.catalyst.plans.LeftAnti$;
import org.apache.spark.sql.catalyst.plans.LeftSemi$;
import org.apache.spark.sql.catalyst.plans.logical.AppendData$;
import org.apache.spark.sql.catalyst.plans.logical.Distinct;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Repartition;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StringType;
import org.questdbsf.spark.internals.Materialized;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.RowFold;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.merge.catalyst.Clause.Action;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.staged.request.RowMerge;

/** The rows that a {@link RowChange} stages, which stay on the executors until this is closed. */
public final class ChangeResult implements AutoCloseable {
  /**
   * Without adaptive execution, a join leaves hundreds of tiny tasks, and each is a transaction.
   */
  private static final long ROWS_OF_TASK = 50_000;

  /** The rows of each {@link Action}, those that keep each alterable value, and the first fault. */
  private static final class Tally implements Serializable {
    private static final long serialVersionUID = 1L;

    private final long[] actions = new long[Action.values().length];
    private final long[] kept;
    private int fault = Integer.MAX_VALUE;

    Tally(int alterable) {
      kept = new long[alterable];
    }

    void add(InternalRow row) {
      if (!row.isNullAt(ChangedRows.FAULT)) {
        fault = Math.min(fault, row.getInt(ChangedRows.FAULT));
      }
      if (!row.isNullAt(ChangedRows.ACTION)) {
        actions[row.getInt(ChangedRows.ACTION)]++;
      }
      for (int i = 0; i < kept.length; i++) {
        kept[i] += row.getBoolean(row.numFields() - kept.length + i) ? 1 : 0;
      }
    }

    void addPart(Tally other) {
      fault = Math.min(fault, other.fault);
      Arrays.setAll(actions, i -> actions[i] + other.actions[i]);
      Arrays.setAll(kept, i -> kept[i] + other.kept[i]);
    }

    long of(Action action) {
      return actions[action.ordinal()];
    }
  }

  private final SparkSession session;
  private final Materialized all;
  private final List<Attribute> columns;
  private final Function<Table, LogicalPlan> relationOver;

  // Set by count().
  private RowMerge counts;
  private Materialized deletedKeys; // null if no row is deleted
  private RDD<InternalRow> deletedRows; // null too if each deleted key is inserted again

  /**
   * Takes the rows of {@link ChangedRows}.
   *
   * @param columns those of the target
   * @param relationOver puts those columns over another table
   */
  ChangeResult(
      SparkSession session,
      Materialized all,
      List<Attribute> columns,
      Function<Table, LogicalPlan> relationOver) {
    this.session = session;
    this.all = all;
    this.columns = columns;
    this.relationOver = relationOver;
  }

  /** Computes the rows, or throws the first of their faults. */
  void count(String statement, ChangedRows changed, List<String> alterable) {
    Tally tally = RowFold.of(all.rdd(), new Tally(alterable.size()), Tally::add, Tally::addPart);
    if (tally.fault != Integer.MAX_VALUE) {
      throw changed.fault(tally.fault);
    }
    Map<String, Long> kept = new LinkedHashMap<>();
    alterable.forEach(column -> kept.put(column, tally.kept[kept.size()]));
    kept.values().removeIf(count -> count == 0);
    RowMerge.Deletes deletes =
        tally.of(Action.DELETE) == 0
            ? RowMerge.Deletes.NONE
            : findDeleted(changed, tally.of(Action.INSERT) > 0);
    if (deletes.reinserted() > 0) {
      // The commit cannot tell such an insert from an update, so its equal value would hide an
      // altered one.
      kept.replaceAll((name, updates) ->
          updates
              + countReinserted(
                  changed, column -> changed.isKey(column) || column.name().equals(name)));
    }
    counts =
        new RowMerge(statement, tally.of(Action.UPDATE), tally.of(Action.INSERT), deletes, kept);
  }

  /** Several rows of a source may delete the same row, as in Delta Lake. */
  private RowMerge.Deletes findDeleted(ChangedRows changed, boolean hasInserts) {
    long reinserted = hasInserts ? countReinserted(changed, changed::isKey) : 0;
    List<Attribute> values = values();
    List<Integer> staged = positionsOf(changed::identifies);
    List<Alias> keys = staged.stream().map(at -> withoutCollation(values.get(at))).toList();
    LogicalPlan rows =
        reinserted == 0
            ? rowsOf(Action.DELETE)
            : join(Action.DELETE, LeftAnti$.MODULE$, Action.INSERT, changed, changed::isKey);
    deletedKeys = new Materialized(Plans.rows(session, new Distinct(Plans.project(keys, rows))));
    long count = deletedKeys.compute();
    if (count == 0) {
      return new RowMerge.Deletes(count, /* tasks= */ 0, reinserted);
    }
    List<Attribute> distinct = Trees.output(deletedKeys.plan());
    List<Expression> whole = new ArrayList<>();
    for (Attribute value : values) {
      int at = staged.indexOf(whole.size());
      whole.add(
          at < 0 ? Plans.alias(Plans.nullOf(value.dataType()), value.name()) : distinct.get(at));
    }
    deletedRows = rddOf(inFewTasks(Plans.project(whole, deletedKeys.plan()), count));
    return new RowMerge.Deletes(count, deletedRows.getNumPartitions(), reinserted);
  }

  /** Counts the inserts that equal a deleted row in some columns. */
  private long countReinserted(ChangedRows changed, Predicate<Attribute> compared) {
    LogicalPlan rows = join(Action.INSERT, LeftSemi$.MODULE$, Action.DELETE, changed, compared);
    return Plans.rows(session, rows).count();
  }

  /** The rows of one action that have a match among those of another, or that have none. */
  private LogicalPlan join(
      Action own, JoinType type, Action other, ChangedRows changed, Predicate<Attribute> compared) {
    List<Attribute> values = values();
    List<Alias> ofOther = new ArrayList<>();
    Expression on = Plans.truth(true);
    for (int at : positionsOf(compared)) {
      Expression value = changed.asStored(values.get(at), columns.get(at));
      Alias copy = Plans.alias(value, "other" + at);
      ofOther.add(copy);
      on = new And(on, new EqualNullSafe(value, copy.toAttribute()));
    }
    return MergeInput.join(rowsOf(own), Plans.project(ofOther, rowsOf(other)), type, on);
  }

  private LogicalPlan rowsOf(Action wanted) {
    return new Filter(ChangedRows.is(action(), wanted), all.plan());
  }

  private List<Integer> positionsOf(Predicate<Attribute> wanted) {
    return IntStream.range(0, columns.size())
        .filter(at -> wanted.test(columns.get(at)))
        .boxed()
        .toList();
  }

  private static Alias withoutCollation(Attribute key) {
    boolean isText = key.dataType() instanceof StringType;
    return Plans.alias(isText ? Plans.tryCast(key, DataTypes.StringType) : key, key.name());
  }

  public RowMerge counts() {
    return counts;
  }

  /** Appends the rows, with the table's columns in their order. See {@link RowMerge.Deletes}. */
  public void appendTo(WriteTarget sink) {
    Expression isNew =
        new Or(ChangedRows.is(action(), Action.UPDATE), ChangedRows.is(action(), Action.INSERT));
    LogicalPlan rows =
        inFewTasks(Plans.project(values(), new Filter(isNew, all.plan())), counts.newRows());
    if (deletedRows != null) {
      // Spark may join the partitions of a union of plans, but never those of these two.
      RDD<InternalRow> both = counts.newRows() == 0 ? deletedRows : rddOf(rows).union(deletedRows);
      Object frame =
          Plans.call(session, "internalCreateDataFrame", both, rows.schema().asNullable(), false);
      rows = ((Dataset<?>) frame).queryExecution().analyzed();
    }
    Plans.rows(session, append(relationOver.apply(sink), rows))
        .queryExecution()
        .assertCommandExecuted();
  }

  private Attribute action() {
    return Trees.output(all.plan()).get(ChangedRows.ACTION);
  }

  private List<Attribute> values() {
    return Trees.output(all.plan())
        .subList(ChangedRows.FIRST_VALUE, ChangedRows.FIRST_VALUE + columns.size());
  }

  private static LogicalPlan inFewTasks(LogicalPlan rows, long count) {
    int tasks = (int) Math.min(Integer.MAX_VALUE, count / ROWS_OF_TASK + 1);
    return new Repartition(tasks, /* shuffle= */ false, rows);
  }

  private RDD<InternalRow> rddOf(LogicalPlan rows) {
    return Plans.rows(session, rows).queryExecution().toRdd();
  }

  private static LogicalPlan append(LogicalPlan table, LogicalPlan rows) {
    List<Object> arguments = new ArrayList<>(List.of(table, rows));
    for (int i = 3; Scala.has(AppendData$.MODULE$, "byName$default$" + i); i++) {
      arguments.add(Plans.call(AppendData$.MODULE$, "byName$default$" + i));
    }
    return (LogicalPlan) Plans.call(AppendData$.MODULE$, "byName", arguments.toArray());
  }

  @Override
  public void close() {
    all.close();
    if (deletedKeys != null) {
      deletedKeys.close();
    }
  }
}
