package org.questdbsf.filter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class HintsTest {
  @Test
  void hintsEachSelectOfAFilteredStatementAndNoQuotedText() {
    String statement =
        "INSERT INTO t SELECT%1$s \"select \" FROM (select%1$s * FROM u -- it's\n"
            + " WHERE k = 'it''s a select ' INTERSECT SELECT%1$s * FROM v)";
    String hinted = statement.formatted(" /*+ no_covering */");
    assertEquals(hinted, Hints.addTo(statement.formatted("")));
    assertEquals(hinted, Hints.addTo(hinted));
    assertEquals("SELECT 'where' FROM t", Hints.addTo("SELECT 'where' FROM t"));
  }
}
