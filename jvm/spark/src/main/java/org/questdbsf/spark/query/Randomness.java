package org.questdbsf.spark.query;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.GetStructField;
import org.apache.spark.sql.catalyst.expressions.Nondeterministic;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Trees;

/** Finds the columns of a query that may get other values when Spark computes the query again. */
public final class Randomness {
  /** How a value comes about. */
  public enum Kind {
    /** The same in all rows. */
    CONSTANT,
    /** Given by the input. */
    STABLE,
    /** Drawn without regard to the input, as by {@code uuid()}. */
    RANDOM,
    /** Made of the input and a random value. */
    MIXED,
    /** Made by code that may or may not be random, such as a nondeterministic function. */
    DOUBTFUL;

    /** Whether a retry is known to give other values. */
    public boolean varies() {
      return this == RANDOM || this == MIXED;
    }

    private boolean isRepeatable() {
      return this == CONSTANT || this == STABLE;
    }

    /** The kind of a value that is made of both. */
    private Kind and(Kind other) {
      if (this == other || other == CONSTANT) {
        return this;
      } else if (this == CONSTANT) {
        return other;
      }
      return varies() || other.varies() ? MIXED : DOUBTFUL;
    }
  }

  private static final Set<String> CLOCKS =
      Set.of("CurrentTimestamp", "Now", "LocalTimestamp", "CurrentDate", "CurrentTime");

  private final Map<Long, Kind> byId = new HashMap<>(); // a missing attribute is stable
  private final Map<Long, LogicalPlan> definitions = new HashMap<>();
  private final Map<String, Kind> byName = new HashMap<>();
  private final Set<Long> ofClock = new HashSet<>(); // attributes that read the write's own clock
  private final Set<String> namesOfClock = new HashSet<>();
  private final List<Boolean> variesByPosition = new ArrayList<>();
  private boolean filtersByChance;

  /**
   * Traces an analyzed query.
   *
   * @param stream the plan of the stream whose {@code foreachBatch} has made the query
   */
  Randomness(LogicalPlan query, @Nullable LogicalPlan stream) {
    if (stream != null) {
      Trees.nodes(stream).forEach(this::trace);
      ofClock.clear(); // a stream's clock is the time of its micro-batch, which a retry keeps
    }
    for (LogicalPlan node : Trees.nodes(query)) {
      if (stream != null && isBatchOf(stream, node)) {
        inherit(node, List.of(stream));
      } else {
        trace(node);
      }
    }
    for (Attribute column : Trees.output(query)) {
      byName.put(column.name(), kindOf(column));
      variesByPosition.add(kindOf(column).varies() || readsClock(column));
      if (stream != null && readsClock(column)) {
        namesOfClock.add(column.name());
      }
    }
  }

  /** The kind of a column of the query's result. */
  public Kind ofColumn(String name) {
    return byName.getOrDefault(name, Kind.STABLE);
  }

  /**
   * The columns that come from the clock or a random function, in lower case.
   *
   * @param written has the names under which the query's columns are written
   */
  public Set<String> varying(StructType written) {
    return IntStream.range(0, Math.min(written.size(), variesByPosition.size()))
        .filter(variesByPosition::get)
        .mapToObj(at -> Names.fold(written.fields()[at].name()))
        .collect(Collectors.toSet());
  }

  /** Whether {@code foreachBatch} computes a column from the clock, which a retry reads again. */
  public boolean readsClock(String column) {
    return namesOfClock.contains(column);
  }

  private boolean readsClock(Expression value) {
    if (value instanceof Attribute column) {
      return ofClock.contains(column.exprId().id());
    }
    // The clock may be in another field of a struct.
    return CLOCKS.contains(value.nodeName())
        || (!(value instanceof GetStructField)
            && Trees.children(value).stream().anyMatch(this::readsClock));
  }

  /** Whether a random condition selects the rows. */
  public boolean filtersByChance() {
    return filtersByChance;
  }

  /** Spark hands {@code foreachBatch} an RDD, which hides how its columns were made. */
  static boolean isBatchOf(LogicalPlan stream, LogicalPlan node) {
    return node instanceof LogicalRDD
        && Arrays.equals(node.schema().fieldNames(), stream.schema().fieldNames());
  }

  private void trace(LogicalPlan node) {
    if (node instanceof CTERelationDef definition) {
      definitions.put(definition.id(), node);
    } else if (node instanceof CTERelationRef use && definitions.containsKey(use.cteId())) {
      inherit(node, List.of(definitions.get(use.cteId())));
    } else if (node.nodeName().equals("ResolvedInlineTable")) {
      traceValues(node);
    } else if (node.nodeName().endsWith("Union")) {
      inherit(node, Trees.children(node));
    } else {
      traceExpressions(node);
    }
  }

  /** Gives each column the kinds of the inputs' columns at its position. */
  private void inherit(LogicalPlan node, List<LogicalPlan> inputs) {
    List<Attribute> columns = Trees.output(node);
    List<List<Attribute>> sources = inputs.stream().map(Trees::output).toList();
    for (int i = 0; i < columns.size(); i++) {
      Kind kind = Kind.CONSTANT;
      for (List<Attribute> source : sources) {
        kind = kind.and(kindOf(source.get(i)));
        if (readsClock(source.get(i))) {
          ofClock.add(columns.get(i).exprId().id());
        }
      }
      byId.put(columns.get(i).exprId().id(), kind);
    }
  }

  /** The expressions of VALUES are its cells, row by row, and then its columns. */
  private void traceValues(LogicalPlan node) {
    List<Attribute> columns = Trees.output(node);
    List<Expression> cells = Trees.expressions(node);
    for (int i = 0; i < cells.size(); i++) {
      if (readsClock(cells.get(i))) {
        ofClock.add(columns.get(i % columns.size()).exprId().id());
      }
    }
  }

  private void traceExpressions(LogicalPlan node) {
    Kind ofAll = Kind.CONSTANT;
    for (Expression expression : Trees.expressions(node)) {
      Kind kind = kindOf(expression);
      ofAll = ofAll.and(kind);
      if (expression instanceof Alias alias) {
        // An outer join or a union can make a constant column differ among rows.
        byId.put(alias.exprId().id(), kind.isRepeatable() ? Kind.STABLE : kind);
        if (readsClock(alias)) {
          ofClock.add(alias.exprId().id());
        }
      }
    }
    filtersByChance |= node.nodeName().equals("Filter") && ofAll.varies();
    if (!ofAll.isRepeatable() && !Trees.children(node).isEmpty()) {
      // Generators and the user's code do not say which input a new column comes from.
      for (Attribute column : Trees.output(node)) {
        if (!node.inputSet().contains(column)) {
          byId.putIfAbsent(column.exprId().id(), Kind.DOUBTFUL);
        }
      }
    }
  }

  private Kind kindOf(Expression value) {
    if (value instanceof Attribute column) {
      return byId.getOrDefault(column.exprId().id(), Kind.STABLE);
    } else if (value.nodeName().startsWith("InputFile")) {
      return Kind.STABLE; // although Spark calls it nondeterministic
    } else if (value.nodeName().equals("CurrentBatchTimestamp")) {
      return Kind.CONSTANT; // likewise; a repeated micro-batch has the same time
    }
    List<Expression> parts = Trees.children(value);
    Kind ofParts = parts.stream().map(this::kindOf).reduce(Kind.CONSTANT, Kind::and);
    if (value instanceof GetStructField && ofParts == Kind.MIXED) {
      return Kind.DOUBTFUL; // the random field may be another
    } else if (value instanceof Nondeterministic) {
      return ofParts.and(Kind.RANDOM);
    } else if (!value.deterministic() && parts.stream().allMatch(Expression::deterministic)) {
      // Users also mark a costly function so, to keep Spark from calling it twice.
      return ofParts.and(ofParts == Kind.CONSTANT ? Kind.RANDOM : Kind.DOUBTFUL);
    }
    return ofParts;
  }
}
