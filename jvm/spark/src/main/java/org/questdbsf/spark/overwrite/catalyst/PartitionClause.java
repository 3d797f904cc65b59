package org.questdbsf.spark.overwrite.catalyst;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.trees.Origin;
import org.apache.spark.sql.execution.QueryExecution;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.Targets;
import org.questdbsf.spark.query.WriteTarget;

/**
 * The PARTITION clause of an INSERT OVERWRITE. If a column has no value, Spark plans a plain full
 * or dynamic overwrite, and only the statement's text still has the clause.
 *
 * @param columns empty if the write has no such clause, or its text is unknown
 * @param lacksValue whether a column has no value
 */
public record PartitionClause(List<String> columns, boolean lacksValue) {
  private static final PartitionClause NONE = new PartitionClause(List.of(), false);

  private static final Pattern COMMENT_OR_QUOTED =
      Pattern.compile("(?s)(--[^\\n]*+|/\\*.*?\\*/)|`[^`]*+`|'[^']*+'|\"[^\"]*+\"");
  private static final Pattern CLAUSE = Pattern.compile("(?i)(?<![\\w.])PARTITION\\s*\\(([^)]*+)");
  private static final Pattern ENTRY = Pattern.compile("([^\\s,=]++)\\s*+(=[^,]*+)?");

  /** The clause of this thread's write to a table. */
  public static PartitionClause ofWriteTo(WriteTarget table) {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running == null
              ? NONE
              : Trees.nodes(running.analyzed()).stream()
                  .filter(node -> Targets.targetOf(node).filter(table::equals).isPresent())
                  .map(node -> of(textOf(node.origin())))
                  .filter(PartitionClause::exists)
                  .findFirst()
                  .orElse(NONE);
        })
        .orElse(NONE);
  }

  public boolean exists() {
    return !columns.isEmpty();
  }

  static PartitionClause of(String insert) {
    // The mask keeps each position, so a name that is found in it can be read from the statement.
    String masked =
        COMMENT_OR_QUOTED
            .matcher(insert)
            .replaceAll(part -> (part.group(1) == null ? "#" : " ").repeat(part.group().length()));
    Matcher clause = CLAUSE.matcher(masked);
    if (!clause.find()) {
      return NONE;
    }
    List<MatchResult> entries =
        ENTRY.matcher(masked).region(clause.start(1), clause.end(1)).results().toList();
    return new PartitionClause(
        entries.stream().map(one -> unquoted(insert.substring(one.start(1), one.end(1)))).toList(),
        entries.stream().anyMatch(one -> one.group(2) == null));
  }

  private static String unquoted(String name) {
    return name.replaceAll("^([`\"])(.*)\\1$", "$2").replace("``", "`");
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
