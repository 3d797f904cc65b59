package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.metadata.QueryLineage.Column;

class QueryLineageTest {
  private static final RecordedType DATE = new RecordedType("DATE", "UTC");
  private static final RecordedType WALL = new RecordedType("TIMESTAMP_NTZ", "UTC");

  private static List<Column> columnsOf(String table) {
    return switch (table) {
      case "t", "silver.t" ->
          List.of(
              new Column("day", "TIMESTAMP", DATE, true),
              new Column("wall", "TIMESTAMP", WALL, false),
              Column.plain("n"));
      case "plain" -> List.of(Column.plain("day"), Column.plain("n"));
      default -> List.of();
    };
  }

  /** Each column is D for a date, W for a wall-clock time, or a dot. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          DW.   | t;
          DW.   | (SELECT * FROM 't' LATEST ON day PARTITION BY n)
          DW.   | "silver.t" WHERE n IN (1, 2) ORDER BY day, n
          WD    | SELECT DISTINCT "Wall" AS day, x.day wall FROM public.t x
          ....  | SELECT now() day, day + 1 d, wall::timestamp wall, timestamp '2026' w FROM t
          DW... | SELECT max(day), first(t.wall) w, count(day), max(day + 1), max(day) - 1 FROM t
          .D    | SELECT p.day, t.day FROM plain p ASOF JOIN t ON (n)
          ..DW. | SELECT * FROM plain LEFT JOIN t AS u ON plain.n = u.n
          DW..  | SELECT t.*, x FROM t, long_sequence(2)
                | SELECT * FROM long_sequence(2) CROSS JOIN t
          D.    | WITH a AS (SELECT day d, n FROM t), t AS (plain) SELECT d, day FROM a, t
          W     | DECLARE @n := 1 SELECT w FROM (SELECT wall w FROM t WHERE n = @n)
          D.    | SELECT day, wall FROM t UNION ALL SELECT day, day FROM t
          .     | SELECT day FROM t UNION SELECT day FROM missing
          DW    | SELECT day, last(wall) FROM t SAMPLE BY 1M FILL(PREV) ORDER BY day
          D.    | SELECT day, last(wall) FROM t SAMPLE BY 1d FILL(0)
          .W    | SELECT day, last(wall) FROM t SAMPLE BY 12h FILL(PREV)
          .W    | SELECT day, wall FROM t SAMPLE BY 1d ALIGN TO CALENDAR TIME ZONE 'Europe/Oslo'
          D.    | SELECT day, sum(n) FROM (t ORDER BY wall) TIMESTAMP(wall) SAMPLE BY 5h
                | t PIVOT (sum(n) FOR n IN (1, 2) GROUP BY day)
          """)
  void onlyValuesThatPassThroughKeepTheirType(String expected, String query) throws Exception {
    assertEquals(
        expected == null ? "" : expected,
        QueryLineage.of(query, QueryLineageTest::columnsOf).stream()
            .map(column -> column.type() == null ? "." : column.type().isDate() ? "D" : "W")
            .collect(Collectors.joining()));
  }
}
