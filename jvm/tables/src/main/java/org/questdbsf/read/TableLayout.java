package org.questdbsf.read;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;

/**
 * What planning first asks about a table, in one request that touches no partition. {@link
 * RowCensus} asks for the rest.
 *
 * @param features those of the columns
 * @param flags the boolean fields that the server has for a partition, if the table was examined
 * @param symbols the number of values of each SYMBOL column, if the table was examined
 */
public record TableLayout(
    long rows,
    TableVersion version,
    TableFeatures features,
    List<String> flags,
    Map<String, Long> symbols) {
  /** The fields of newer servers are not known, so joins that match nothing replace a union. */
  private static final String QUERY =
      "SELECT * FROM (SELECT 1 part1, stored FROM (SELECT count() stored FROM %s)) r FULL JOIN"
          + " (SELECT 2 part2, version FROM (%s)) v ON part1 = part2";

  /** With a condition that is always false, a server does not even open the table's directory. */
  private static final String FIELDS =
      " FULL JOIN (SELECT 3 part3, * FROM table_columns(%1$s)) c ON part1 = part3 FULL JOIN (SELECT"
          + " 4 part4, * FROM table_partitions(%1$s) WHERE false) p ON part1 = part4";

  /**
   * Asks a server about a table.
   *
   * @param examine whether to find its features, which makes the answer much longer
   */
  public static TableLayout of(SqlOverHttp sql, Endpoint host, String table, boolean examine)
      throws SqlFailure, InterruptedException {
    String query = QUERY.formatted(Sql.identifier(table), TableVersion.query(table));
    SqlResult all =
        sql.queryAside(host, examine ? query + FIELDS.formatted(Sql.literal(table)) : query);
    long rows = (Long) part(all, 1).rows().get(0).get(0);
    TableVersion version = TableVersion.of(part(all, 2));
    if (!examine) {
      return new TableLayout(rows, version, TableFeatures.UNKNOWN, List.of(), Map.of());
    }
    SqlResult columns = part(all, 3);
    return new TableLayout(
        rows, version, TableFeatures.ofColumns(columns), flagsOf(part(all, 4)), symbolsOf(columns));
  }

  /** The features that a partition of this server can have. */
  public TableFeatures atWorst() {
    return TableFeatures.ofFlags(flags);
  }

  private static List<String> flagsOf(SqlResult partitions) {
    return IntStream.range(0, partitions.columns().size())
        .filter(i -> partitions.types().get(i).equals("BOOLEAN"))
        .mapToObj(partitions.columns()::get)
        .toList();
  }

  private static Map<String, Long> symbolsOf(SqlResult columns) {
    int size = columns.columns().indexOf("symbolTableSize");
    int name = columns.columns().indexOf("column");
    return columns.rows().stream()
        .filter(row -> size >= 0 && row.get(size) instanceof Long)
        .collect(Collectors.toMap(row -> (String) row.get(name), row -> (Long) row.get(size)));
  }

  private static SqlResult part(SqlResult all, int number) {
    int from = all.columns().indexOf("part" + number) + 1;
    int next = all.columns().indexOf("part" + (number + 1));
    int to = next < 0 ? all.columns().size() : next;
    var rows = all.rows().stream().filter(row -> row.get(from - 1) != null);
    return new SqlResult(
        all.columns().subList(from, to),
        all.types().subList(from, to),
        rows.map(row -> row.subList(from, to)).toList());
  }
}
