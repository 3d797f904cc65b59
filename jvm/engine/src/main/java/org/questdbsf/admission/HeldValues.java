package org.questdbsf.admission;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;

/**
 * The time range in which each column of a table had values when a plain sender first asked. A row
 * outside that range erases none, and within it the {@link HeldKeys} decide. For a column that the
 * table lacks, it is the range of all rows.
 *
 * <p>The first question starts at the time of the rows at hand, so a sender of current rows scans
 * nothing. Only older rows cause a second one, which covers the whole table. Thread-safe.
 */
public final class HeldValues {
  private record Answer(long from, TimeSpan span) {}

  /** For a table that this user may not query. The rejection names a way out. */
  private static final Answer ANY_TIME =
      new Answer(Long.MIN_VALUE, new TimeSpan(Long.MIN_VALUE, Long.MAX_VALUE));

  /** Bounds the memory of a table's keys. Beyond it they are dropped, and fetched again. */
  private static final int MOST_KEYS = 200_000;

  /** What an upsert that omits a column would do to that column. */
  public enum Effect {
    NONE,
    ERASES,
    /** The keys at its timestamp are not fetched. */
    UNKNOWN
  }

  private final Map<String, Answer> answers = new ConcurrentHashMap<>();
  private final Map<String, HeldKeys> keys = new ConcurrentHashMap<>();
  private final AtomicInteger fetched = new AtomicInteger();

  /** Null if the server was not asked about rows of this age. Takes a folded name. */
  public TimeSpan of(String column, long fromMicros) {
    Answer answer = answers.get(column);
    return answer == null || fromMicros < answer.from ? null : answer.span;
  }

  /** As far as the server was asked. Takes a folded name. */
  TimeSpan of(String column) {
    Answer answer = answers.get(column);
    return answer == null ? TimeSpan.NONE : answer.span;
  }

  /** As far as the server was asked. Takes a folded name. */
  public Effect effect(String column, RowKeys rows, int row) {
    TimeSpan span = of(column);
    if (span.equals(ANY_TIME.span)) {
      return Effect.ERASES;
    } else if (!rows.hasTime(row)
        || rows.micros(row) < span.oldestMicros()
        || rows.micros(row) > span.newestMicros()) {
      return Effect.NONE;
    }
    HeldKeys stored = keys.get(column);
    if (stored == null || stored.pageEnd(rows.micros(row)) == null) {
      return Effect.UNKNOWN;
    }
    return stored.hasMatch(rows, row) ? Effect.ERASES : Effect.NONE;
  }

  /** Fetches the keys for a row whose effect is unknown. Blocking. */
  public void learnKeys(StoredValues server, String column, long micros)
      throws SqlFailure, InterruptedException {
    if (fetched.get() > MOST_KEYS) {
      keys.values().forEach(HeldKeys::clear);
      fetched.set(0);
    }
    fetch(server, column, micros);
  }

  /** Fetches the keys from a timestamp on, as far as their memory allows. Blocking. */
  void learnKeysFrom(StoredValues server, String column, long fromMicros)
      throws SqlFailure, InterruptedException {
    String folded = Names.fold(column);
    long next = Math.max(fromMicros, of(folded).oldestMicros());
    while (next <= of(folded).newestMicros()
        && !of(folded).equals(ANY_TIME.span)
        && fetched.get() <= MOST_KEYS) {
      Long end = keys.containsKey(folded) ? keys.get(folded).pageEnd(next) : null;
      if (end == null) {
        fetch(server, column, next);
      } else {
        next = end + 1;
      }
    }
  }

  private void fetch(StoredValues server, String column, long micros)
      throws SqlFailure, InterruptedException {
    String condition =
        OmittedColumns.hasValue("s.", column, server.table().columnType(column).orElseThrow());
    HeldKeys stored =
        keys.computeIfAbsent(Names.fold(column), name -> new HeldKeys(condition, of(name)));
    try {
      fetched.addAndGet(stored.fetch(server, micros));
    } catch (SqlFailure e) {
      if (!e.isPermanent() || e.isTableMissing()) {
        throw e;
      }
      stored.giveUp();
    }
  }

  /** Makes the next question about a column go to the server. Takes a folded name. */
  public void forget(String column) {
    answers.remove(column);
    keys.remove(column);
  }

  /** Asks about the columns that are not known from this time on. Blocking. */
  public void learn(StoredValues server, Collection<String> columns, long fromMicros)
      throws SqlFailure, InterruptedException {
    List<String> open =
        columns.stream().filter(column -> of(Names.fold(column), fromMicros) == null).toList();
    try {
      if (!open.isEmpty()) {
        server.awaitApplied(); // a table that lags further must not stop the sender
      }
      for (String column : open) {
        long from = answers.containsKey(Names.fold(column)) ? Long.MIN_VALUE : fromMicros;
        Answer answer = new Answer(from, ask(server, column, from));
        keys.remove(Names.fold(column));
        answers.put(Names.fold(column), answer);
      }
    } catch (SqlFailure e) {
      if (!e.isPermanent() || e.isTableMissing()) {
        throw e;
      }
      open.forEach(column -> answers.put(Names.fold(column), ANY_TIME));
    }
  }

  private static TimeSpan ask(StoredValues server, String column, long from)
      throws SqlFailure, InterruptedException {
    TableDescription table = server.table();
    if (table.designated().isEmpty()) {
      return TimeSpan.NONE; // it takes no rows
    }
    String time = "s." + Sql.identifier(table.designated().orElseThrow());
    String rows =
        ("SELECT cast(cast(%1$s AS timestamp) AS long) FROM %2$s s"
                + " WHERE %1$s >= cast(%3$sL AS timestamp)%4$s LIMIT ")
            .formatted(
                time,
                Sql.identifier(table.name()),
                Math.max(0, from),
                table
                    .columnType(column)
                    .map(type -> " AND " + OmittedColumns.hasValue("s.", column, type))
                    .orElse(""));
    TimeSpan span = TimeSpan.NONE;
    for (String end : List.of("1", "-1")) {
      List<List<Object>> found = server.sql().query(server.host(), rows + end).rows();
      if (found.isEmpty()) {
        break;
      }
      long micros = (Long) found.get(0).get(0);
      span = span.plus(new TimeSpan(micros, micros));
    }
    return span;
  }
}
