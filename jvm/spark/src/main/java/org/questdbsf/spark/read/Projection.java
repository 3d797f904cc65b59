package org.questdbsf.spark.read;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;

/**
 * The columns that a server is asked for, and those of them that Spark gets.
 *
 * @param selectList the SQL expressions
 * @param types the types in which their values arrive
 * @param output the columns that Spark gets
 * @param positions where each of those is among the server's columns
 */
record Projection(
    List<String> selectList,
    List<ColumnType> types,
    List<ReadColumn> output,
    List<Integer> positions)
    implements Serializable {

  /** Asks only for the columns that Spark gets. */
  static Projection of(List<ReadColumn> output) {
    return asking(output.stream().map(ReadColumn::expression).toList(), output, output);
  }

  /**
   * Asks for all columns, whichever Spark wants. A server removes the columns of a subquery that
   * the outer query does not use, and with them the keys of a grouping, which changes its rows.
   */
  static Projection whole(List<ReadColumn> all, List<ReadColumn> output) {
    Predicate<ReadColumn> selectable = column -> !column.name().matches("(?s).*[.\"\\p{Cc}].*");
    if (!all.stream().allMatch(selectable) && all.stream().allMatch(ReadColumn::needsNoCast)) {
      return asking(List.of("*"), all, output);
    }
    output.forEach(ReadColumn::requireReadable);
    List<String> selectList = new ArrayList<>();
    List<ReadColumn> asked = new ArrayList<>();
    for (ReadColumn column : all.stream().filter(selectable).toList()) {
      boolean readable = column.type().isPresent();
      selectList.add(readable ? sendable(column) : "typeOf(" + Sql.identifier(column.name()) + ")");
      asked.add(readable ? column : ReadColumn.of(column.name(), "STRING"));
    }
    return asking(selectList, asked, output);
  }

  /** A server describes a column of the literal null as STRING, but cannot send it uncast. */
  private static String sendable(ReadColumn column) {
    String value = column.expression();
    return column.serverType().equals("STRING") ? "cast(" + value + " AS STRING)" : value;
  }

  private static Projection asking(
      List<String> selectList, List<ReadColumn> asked, List<ReadColumn> output) {
    List<String> names = asked.stream().map(ReadColumn::name).toList();
    List<Integer> positions = output.stream().map(column -> names.indexOf(column.name())).toList();
    if (positions.contains(-1)) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          "the server cannot select a column named '%s'; give it a plain name with AS."
              .formatted(output.get(positions.indexOf(-1)).name()));
    }
    return new Projection(List.copyOf(selectList), typesOf(asked), output, positions);
  }

  private static List<ColumnType> typesOf(List<ReadColumn> columns) {
    return columns.stream().map(ReadColumn::requireReadable).toList();
  }
}
