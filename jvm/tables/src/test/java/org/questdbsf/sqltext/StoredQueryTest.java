package org.questdbsf.sqltext;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StoredQueryTest {
  private static void assertTables(Map<String, String> tablesByQuery) {
    tablesByQuery.forEach((text, tables) ->
        assertEquals(tables, String.join(",", StoredQuery.of(text).tables()), text));
  }

  @Test
  void eachWayToReadATableCounts() {
    assertTables(
        Map.of(
            "SELECT x FROM a JOIN (r LATEST ON ts PARTITION BY k, j) s ON k, j", "a,r",
            "SELECT x, y FROM a t, (b) u, 'My Table' v SAMPLE BY 1d ORDER BY x, y", "a,b,my table",
            "SELECT x FROM public.a ASOF JOIN \"public\".\"B\" JOIN cpu.load", "a,b,cpu.load",
            "SELECT x FROM a WHERE ts > (SELECT min(ts) FROM r)", "a,r",
            "WITH p AS (r WHERE x > 0), q AS (SELECT x FROM p) SELECT x FROM q", "r",
            "WITH r AS (SELECT x FROM r) SELECT x FROM r", "r",
            "a UNION ALL b", "a,b"));
  }

  @Test
  void columnsTextsAndAliasesDoNot() {
    assertTables(
        Map.of(
            "SELECT sum((orders - v) * 2), extract(hour FROM orders), orders FROM a", "a",
            "DECLARE @skip := 'orders' SELECT x FROM a WHERE k IN ('orders', orders)", "a",
            "SELECT x FROM (SELECT x FROM a) orders", "a",
            "WITH orders AS (SELECT x FROM a) SELECT x FROM orders", "a"));
  }

  @Test
  void commentsEndWhereTheServerEndsThem() {
    assertTables(
        Map.of(
            "SELECT x /* 's3://lake/*.parquet' */ FROM a", "a",
            "SELECT x /* cron '*/5 FROM b' */ FROM a", "a",
            "SELECT x /* it's /* FROM b */ */ FROM a -- JOIN c", "a",
            "SELECT x -- it's\r\nFROM a WHERE k = '/*' UNION b", "a,b",
            "SELECT x /* it's */ FROM a WHERE k != ''", "a",
            "SELECT x FROM a /* JOIN b", "a"));
  }

  @Test
  void noTextIsRejected() {
    List<String> parts = List.of("'", "\"", "(", ")", "/*", "*/", "--", ".", ",", " as ", " from ");
    Random random = new Random(7);
    for (int i = 0; i < 2_000; i++) {
      StringBuilder text = new StringBuilder("a ");
      random.ints(8, 0, parts.size()).forEach(part -> text.append(parts.get(part)));
      StoredQuery query = StoredQuery.of(text.insert(2, "t ").toString());
      assertEquals("a", query.tables().get(0), text::toString);
      assertEquals("a", query.possibleTables().get(0), text::toString);
    }
  }
}
