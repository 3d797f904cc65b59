package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.metadata.CacheEntry.Answer;
import org.questdbsf.metadata.CacheEntry.Detail;
import org.questdbsf.metadata.UnionQuery.Row;

class CacheEntryTest {
  private final ManualClock clock = new ManualClock();
  private final CacheEntry entry = new CacheEntry("t", 0);

  private TableState stateWith(String... columns) {
    List<Row> rows = Stream.of(columns).map(name -> new Row(name, "TIMESTAMP", false)).toList();
    entry.put(Detail.COLUMNS, new Answer(rows, 1, false, null));
    return entry.state(false, false, clock);
  }

  /** A column that was dropped and added again differs only in its position. */
  @Test
  void theStateChangesWithTheOrderOfTheColumns() {
    entry.listed(TableEntry.of(new Row("t", "1/t~1/T/DAY/true/0/HOUR/ts", false)), 1);
    TableState first = stateWith("a", "b", "ts");

    assertSame(first, stateWith("a", "b", "ts"));
    TableDescription readded = stateWith("b", "ts", "a").table();
    assertEquals(List.of("b", "ts", "a"), List.copyOf(readded.columns().keySet()));
    assertFalse(readded.keepsColumnsInOrderOf(first.table()));
    assertTrue(stateWith("b", "ts", "a", "c").table().keepsColumnsInOrderOf(readded));
  }
}
