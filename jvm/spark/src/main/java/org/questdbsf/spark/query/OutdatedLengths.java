package org.questdbsf.spark.query;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.ExprId;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.LogicalRDD;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Metadata;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Trees;

/**
 * Finds the columns whose declared length no longer holds. In a query, a CHAR(n) or VARCHAR(n) is a
 * String with a note. A function of it has no note, but a union keeps that of its first input,
 * whatever the others hold.
 */
public final class OutdatedLengths {
  /** The key of the note in a column's metadata. */
  public static final String NOTE = "__CHAR_VARCHAR_TYPE_STRING";

  private static final Pattern LENGTH = Pattern.compile("(var)?char\\((\\d+)\\)");

  private final Set<ExprId> seen = new HashSet<>();
  private final Set<ExprId> nulls = new HashSet<>();
  private final Set<ExprId> outdated = new HashSet<>();

  /** Where Spark copies a column under a new id, only its name leads back. */
  private final Set<String> names = new HashSet<>();

  private OutdatedLengths() {}

  /** The names of such columns in the result of a query. */
  static Set<String> in(LogicalPlan query) {
    if (Stream.of(query.schema().fields()).allMatch(field -> notes(field).isEmpty())) {
      return Set.of();
    }
    OutdatedLengths found = new OutdatedLengths();
    if (Trees.exists(query, LogicalRDD.class::isInstance)) { // as the rows of foreachBatch are
      enclosingStream().ifPresent(stream -> found.names.addAll(new OutdatedLengths().of(stream)));
    }
    return found.of(query);
  }

  private static Optional<LogicalPlan> enclosingStream() {
    return Optional.ofNullable(Streams.current())
        .flatMap(id -> Streams.find(SparkSession.active(), id))
        .flatMap(stream -> Hook.LENGTHS.attempt(() -> Streams.plan(stream)));
  }

  private Set<String> of(LogicalPlan query) {
    Trees.nodes(query).forEach(this::visit);
    return Trees.output(query).stream()
        .filter(column -> outdated.contains(column.exprId()))
        .map(Attribute::name)
        .collect(Collectors.toUnmodifiableSet());
  }

  private void visit(LogicalPlan node) {
    List<LogicalPlan> inputs = Trees.children(node);
    if (node.nodeName().contains("Union") && !inputs.isEmpty()) { // also that of a recursion
      unite(Trees.output(node), inputs.stream().map(Trees::output).toList());
      return;
    }
    for (Expression expression : Trees.expressions(node)) {
      if (expression instanceof Alias alias) {
        seen.add(alias.exprId());
        if (isNull(alias.child())) {
          nulls.add(alias.exprId());
        } else if (Trees.exists(alias.child(), this::isOutdated)) {
          outdate(alias.toAttribute());
        }
      }
    }
    boolean copies =
        !inputs.isEmpty() || node instanceof CTERelationRef || node instanceof LogicalRDD;
    for (Attribute column : Trees.output(node)) {
      if (seen.add(column.exprId()) && copies && names.contains(column.name())) {
        outdate(column);
      }
    }
  }

  private void unite(List<Attribute> result, List<List<Attribute>> inputs) {
    for (int i = 0; i < result.size(); i++) {
      Attribute column = result.get(i);
      seen.add(column.exprId());
      for (List<Attribute> input : inputs) {
        Attribute source = input.get(i);
        if (!isNull(source)) {
          nulls.remove(column.exprId());
          if (isOutdated(source) || !fits(notes(source), notes(column))) {
            outdate(column);
          }
        }
      }
    }
  }

  private void outdate(Attribute column) {
    outdated.add(column.exprId());
    names.add(column.name());
  }

  private boolean isOutdated(Expression part) {
    return part instanceof Attribute column && outdated.contains(column.exprId());
  }

  private boolean isNull(Expression value) {
    return (value instanceof Literal literal && literal.value() == null)
        || (value instanceof Cast cast && isNull(cast.child()))
        || (value instanceof Attribute column && nulls.contains(column.exprId()));
  }

  /** Whether texts of one declaration meet another as they are. A longer CHAR would pad them. */
  private static boolean fits(String source, String target) {
    Matcher from = LENGTH.matcher(source);
    Matcher to = LENGTH.matcher(target);
    return source.equals(target)
        || (from.matches()
            && to.matches()
            && to.group(1) != null
            && Integer.parseInt(from.group(2)) <= Integer.parseInt(to.group(2)));
  }

  private static String notes(Attribute column) {
    return notes(new StructField(column.name(), column.dataType(), true, column.metadata()));
  }

  /** The note of a column, or those of its fields with their places; empty if there is none. */
  private static String notes(StructField field) {
    if (field.dataType() instanceof StructType struct) {
      List<String> inner = Stream.of(struct.fields()).map(OutdatedLengths::notes).toList();
      return inner.stream().allMatch(String::isEmpty) ? "" : inner.toString();
    }
    return field.metadata().contains(NOTE) ? field.metadata().getString(NOTE) : "";
  }

  /** A schema without the notes of these columns. */
  static StructType removed(StructType schema, Set<String> columns) {
    return new StructType(
        Stream.of(schema.fields())
            .map(field -> columns.contains(field.name()) ? withoutNotes(field) : field)
            .toArray(StructField[]::new));
  }

  private static StructField withoutNotes(StructField field) {
    DataType type =
        field.dataType() instanceof StructType struct
            ? removed(struct, Set.copyOf(List.of(struct.fieldNames())))
            : field.dataType();
    Metadata rest = new MetadataBuilder().withMetadata(field.metadata()).remove(NOTE).build();
    return new StructField(field.name(), type, field.nullable(), rest);
  }
}
