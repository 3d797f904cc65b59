package org.questdbsf.admission;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;

/**
 * The {@link RowKeys} of the stored rows that have a value in one column. They are fetched in pages
 * around the timestamps that a sender writes, so a rerun needs few queries, in either order of
 * time. Other threads may look up during a fetch, but not during {@link #clear}.
 */
final class HeldKeys {
  private static final int SMALL_PAGE = 16;
  private static final int LARGE_PAGE = 8192;

  /** If one timestamp has more rows, each upsert at that timestamp counts as erasing. */
  private static final int MOST_AT_ONE_TIME = 100_000;

  private final String condition;
  private final TimeSpan span;
  private final NavigableSet<String> keys = new ConcurrentSkipListSet<>();

  /** The first and the last microsecond of each page. */
  private final NavigableMap<Long, Long> pages = new ConcurrentSkipListMap<>();

  private final NavigableSet<Long> crowded = new ConcurrentSkipListSet<>();
  private final AtomicInteger lookups = new AtomicInteger(); // since the last page
  private volatile int pageRows = LARGE_PAGE;
  private volatile boolean matchesAll;

  /**
   * Fetches nothing yet.
   *
   * @param condition selects the rows with a value from the table {@code s}
   * @param span contains those rows
   */
  HeldKeys(String condition, TimeSpan span) {
    this.condition = condition;
    this.span = span;
  }

  /** The last microsecond of the page that has this timestamp; null if none has it. */
  Long pageEnd(long micros) {
    Map.Entry<Long, Long> page = pages.floorEntry(micros);
    return page == null || page.getValue() < micros ? null : page.getValue();
  }

  /** Whether a row may replace one of these rows. Its timestamp must be in a page. */
  boolean hasMatch(RowKeys rows, int row) {
    lookups.incrementAndGet();
    String text = rows.text(row);
    String next = keys.ceiling(text);
    return matchesAll
        || (next != null && next.startsWith(text))
        || crowded.contains(rows.micros(row));
  }

  /** Frees the memory of the pages. */
  void clear() {
    pages.clear();
    keys.clear();
  }

  /** Frees the pages, and fetches none before this timestamp. No older row may be looked up. */
  void skipTo(long micros) {
    clear();
    pages.put(Long.MIN_VALUE, micros - 1);
  }

  /** Makes every row within the span match, because the server does not tell the keys. */
  void giveUp() {
    matchesAll = true;
    pages.clear();
    pages.put(span.oldestMicros(), span.newestMicros());
  }

  /** Fetches the page of a timestamp that is in none, and returns roughly how many keys it has. */
  int fetch(StoredValues server, long micros) throws SqlFailure, InterruptedException {
    // Rows in random order use each page once, and would otherwise fetch a large one each.
    int wanted = lookups.getAndSet(0) == 1 ? pageRows / 2 : pageRows * 2;
    int limit = Math.max(SMALL_PAGE, Math.min(LARGE_PAGE, wanted));
    Map.Entry<Long, Long> before = pages.lowerEntry(micros);
    Long after = pages.higherKey(micros);
    long first = before == null ? span.oldestMicros() : before.getValue() + 1;
    long last = after == null ? span.newestMicros() : after - 1;
    List<List<Object>> rows = new ArrayList<>(query(server, micros, last, "ASC", limit));
    if (rows.size() == limit) {
      last = lastTime(rows) - 1; // that timestamp may have more rows
    }
    if (last < micros) {
      last = micros;
      rows = new ArrayList<>(query(server, micros, micros, "ASC", MOST_AT_ONE_TIME));
      if (rows.size() == MOST_AT_ONE_TIME) {
        crowded.add(micros);
      }
    }
    if (first < micros) {
      List<List<Object>> older = query(server, first, micros - 1, "DESC", limit);
      first = older.size() == limit ? lastTime(older) + 1 : first;
      rows.addAll(older);
    }
    rows.forEach(row -> keys.add(RowKeys.textOf(row)));
    pages.put(first, last);
    pageRows = limit;
    return rows.size() + 1;
  }

  private static long lastTime(List<List<Object>> rows) {
    return (Long) rows.get(rows.size() - 1).get(0);
  }

  private List<List<Object>> query(
      StoredValues server, long first, long last, String order, int limit)
      throws SqlFailure, InterruptedException {
    String query =
        ("SELECT %2$s FROM %3$s s WHERE %1$s >= cast(%4$sL AS timestamp)"
                + " AND %1$s < cast(%5$sL AS timestamp) AND %6$s ORDER BY %1$s %7$s LIMIT %8$s")
            .formatted(
                "s." + Sql.identifier(server.table().designated().orElseThrow()),
                RowKeys.selection(server.table()),
                Sql.identifier(server.table().name()),
                first,
                last + 1,
                condition,
                order,
                limit);
    return server.sql().query(server.host(), query).rows();
  }
}
