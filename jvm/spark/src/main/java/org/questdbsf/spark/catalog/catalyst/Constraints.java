package org.questdbsf.spark.catalog.catalyst;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.TableCatalogCapability;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.execution.QueryExecution;
import org.questdbsf.error.Escaping;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.OptionRules;

/**
 * Finds the constraints of a CREATE TABLE or a REPLACE TABLE. Spark 4.1 and later pass them to a
 * catalog only in a class that Spark 3.5 lacks, so they are read from the running statement.
 */
public final class Constraints {
  private Constraints() {}

  /** The capability without which Spark rejects constraints; none if they could go unseen. */
  public static Set<TableCatalogCapability> capabilities() {
    return Stream.of(TableCatalogCapability.values())
        .filter(one -> one.name().equals("SUPPORT_TABLE_CONSTRAINT"))
        .filter(one -> Hook.STATEMENT.run(() -> Sessions.running(SparkSession.active())))
        .collect(Collectors.toSet());
  }

  /**
   * The columns of the PRIMARY KEY of this thread's statement; empty if it has none.
   *
   * @throws org.questdbsf.error.SfException SPARK_UNSUPPORTED if it has another constraint
   */
  public static List<String> primaryKey() {
    if (capabilities().isEmpty()) {
      return List.of();
    }
    return Hook.require(
        "read the constraints of a statement",
        "Create the table with format(\"questdb-sf\").",
        Constraints::findPrimaryKey);
  }

  private static List<String> findPrimaryKey() throws ReflectiveOperationException {
    QueryExecution running = Sessions.running(SparkSession.active());
    if (running == null || !Scala.has(running.analyzed(), "tableSpec")) {
      return List.of();
    }
    Object constraints = Scala.call(Scala.call(running.analyzed(), "tableSpec"), "constraints");
    List<String> key = List.of();
    for (Object constraint : Scala.list(constraints, Object.class)) {
      if (!constraint.getClass().getSimpleName().equals("PrimaryKey")) {
        throw OptionRules.unsupported(
            "Cannot create a table with %s: of the constraints, QuestDB has only PRIMARY KEY."
                .formatted(Escaping.excerpt(String.valueOf(Scala.call(constraint, "toDDL")))));
      }
      key =
          Stream.of((NamedReference[]) Scala.call(constraint, "columns"))
              .map(column -> String.join(".", column.fieldNames()))
              .toList();
    }
    return key;
  }
}
