package org.questdbsf.spark.overwrite.catalyst;

import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.trees.Origin;
import org.apache.spark.sql.execution.QueryExecution;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.Targets;
import org.questdbsf.spark.query.WriteTarget;

/**
 * Finds the PARTITION clause of an INSERT OVERWRITE. If its column has no value, Spark plans a
 * plain full overwrite, and only the statement's text still has the clause.
 */
public final class PartitionClause {
  private static final Pattern COMMENT_OR_QUOTED =
      Pattern.compile("(?s)--[^\\n]*+|/\\*.*?\\*/|`[^`]*+`|'[^']*+'|\"[^\"]*+\"");
  private static final Pattern CLAUSE = Pattern.compile("(?i)(?<![\\w.])PARTITION\\s*\\(");

  private PartitionClause() {}

  /** Whether this thread's write to a table is known to have the clause. */
  public static boolean isInWriteTo(WriteTarget table) {
    return inWriteTo(table, PartitionClause::isIn);
  }

  /** Whether that write is known to have a clause in which a column has no value. */
  public static boolean lacksValueInWriteTo(WriteTarget table) {
    return inWriteTo(table, PartitionClause::lacksValue);
  }

  private static boolean inWriteTo(WriteTarget table, Predicate<String> test) {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running != null
              && Trees.nodes(running.analyzed()).stream()
                  .filter(node -> Targets.targetOf(node).filter(table::equals).isPresent())
                  .anyMatch(node -> test.test(textOf(node.origin())));
        })
        .orElse(false);
  }

  static boolean isIn(String insert) {
    return CLAUSE.matcher(COMMENT_OR_QUOTED.matcher(insert).replaceAll(" ")).find();
  }

  static boolean lacksValue(String insert) {
    String text = COMMENT_OR_QUOTED.matcher(insert).replaceAll(" ");
    Matcher clause = CLAUSE.matcher(text);
    return clause.find()
        && Stream.of(text.substring(clause.end()).split("\\)", 2)[0].split(",", -1))
            .anyMatch(column -> !column.contains("="));
  }

  /** Spark's parser counts code points. */
  private static String textOf(Origin origin) {
    if (origin.sqlText().isEmpty()
        || origin.startIndex().isEmpty()
        || origin.stopIndex().isEmpty()) {
      return "";
    }
    return origin
        .sqlText()
        .get()
        .codePoints()
        .limit((Integer) origin.stopIndex().get() + 1L)
        .skip((Integer) origin.startIndex().get())
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }
}
