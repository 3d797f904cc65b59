package org.questdbsf.spark.read;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;

/**
 * The columns that a server is asked for, and those of them that Spark gets.
 *
 * <p>The texts, binaries and arrays of a view or a query are fetched only if Spark uses them. All
 * its other columns always are.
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
  private static final Set<QwpType> WIDE =
      Set.of(
          QwpType.VARCHAR,
          QwpType.SYMBOL,
          QwpType.BINARY,
          QwpType.DOUBLE_ARRAY,
          QwpType.LONG_ARRAY);

  /** A value for each row, of which Spark gets nothing. */
  static Projection ofPlaceholder() {
    return asking(List.of("true"), List.of(ReadColumn.of("true", "BOOLEAN")), List.of());
  }

  /** Asks only for the columns that Spark gets. */
  static Projection of(List<ReadColumn> output) {
    return asking(output.stream().map(ReadColumn::expression).toList(), output, output);
  }

  /**
   * Asks for all columns, whichever Spark wants. A server removes the columns of a subquery that
   * the outer query does not use, and with them the keys of a grouping, which changes its rows. An
   * unused column that may be wide is only mentioned, so that its values stay on the server.
   */
  static Projection whole(List<ReadColumn> all, List<ReadColumn> output) {
    Set<String> wanted = output.stream().map(ReadColumn::name).collect(Collectors.toSet());
    Predicate<ReadColumn> selectable =
        column -> !column.name().matches("(?s)\\$\\d.*|.*[\"\\p{Cc}].*");
    Predicate<ReadColumn> sent = column -> wanted.contains(column.name()) || isNarrow(column);
    boolean dotted = all.stream().anyMatch(column -> column.name().contains("."));
    if ((!all.stream().allMatch(selectable) || (dotted && all.stream().allMatch(sent)))
        && all.stream().allMatch(ReadColumn::needsNoCast)) {
      return asking(List.of("*"), all, output);
    }
    output.forEach(ReadColumn::requireReadable);
    List<String> selectList = new ArrayList<>();
    List<ReadColumn> asked = new ArrayList<>();
    for (ReadColumn column : all.stream().filter(selectable).toList()) {
      boolean whole = sent.test(column);
      ReadColumn result = whole ? column : mention(column);
      selectList.add(whole ? sendable(column) : result.name());
      asked.add(result);
    }
    return asking(selectList, asked, output);
  }

  /** The {@link ReadColumn#mention} of a column, with its SQL as its name. */
  private static ReadColumn mention(ReadColumn column) {
    return ReadColumn.of(column.mention(), column.mentionType());
  }

  private static boolean isNarrow(ReadColumn column) {
    return column.type().filter(type -> !WIDE.contains(type.type())).isPresent();
  }

  /** A server describes a column of the literal null as STRING, but cannot send it uncast. */
  private static String sendable(ReadColumn column) {
    String value = column.qualified();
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
