package org.questdbsf.sqltext;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** A user's query stays inside its parentheses. */
class QueryTextTest {
  @Test
  void commentsAndTheFinalSemicolonGo() {
    Map.of(
            "select 1;; -- done )", "(select 1)",
            "select 1 -- it's\r, 2", "(select 1  \r, 2)",
            "select /* a /* ) */ ' */1", "(select  1)",
            "select 1 -/**/- 2", "(select 1 - - 2)",
            "select /*+ asof_dense(a b) */ 1", "(select /*+ asof_dense(a b) */ 1)",
            "with w as (select 1) w", "(with w as (select /*+ no_covering */ 1) w)",
            "select /*+ ) */1", "(select  1)",
            "select 'it''s );--', \"(\", `)`", "(select 'it''s );--', \"(\", `)`)",
            "\"update\"", "(\"update\")")
        .forEach((text, subquery) -> assertEquals(subquery, QueryText.of(text).subquery()));
  }

  @Test
  void whatCouldLeaveIsRefused() {
    for (String text :
        List.of(
            "select 1) union (select 2",
            "select (1",
            "select 1; drop table t",
            "select 1;'a'",
            "select 'a\\'); drop table t; --'",
            "select 'a",
            "select \"a",
            "select `a",
            "select 1 /* /* */",
            "/* first */ DROP TABLE t",
            " ; -- nothing")) {
      SfException error = assertThrows(SfException.class, () -> QueryText.of(text), text);
      assertEquals(ErrorCode.CONFIG_INVALID_VALUE, error.code(), text);
    }
  }

  @Test
  void tablesAreFoundAndColumnsAreNot() {
    Map.of(
            "SELECT price FROM Größe JOIN 'My Table' ON (k) -- price", "größe,my table",
            "SELECT a, sum(price), 'price' FROM cpu.load WHERE (price > 1) ORDER BY a, price",
                "cpu.load",
            "trades WHERE price IN (SELECT price FROM public.quotes)", "trades,quotes",
            "SELECT * FROM a x, \"public\".\"b\" y, (c) ASOF JOIN (d LIMIT 1)",
                "a,public,b,c,asof,d",
            "WITH w AS (a WHERE k IN (b)) w UNION ALL c", "with,a,b,w,c",
            "a WHERE k IN ('b', 'c')", "a",
            "DECLARE @t := trades SELECT price FROM @t", "declare,trades")
        .forEach((text, tables) ->
            assertEquals(tables, String.join(",", QueryText.of(text).tables()), text));
  }
}
