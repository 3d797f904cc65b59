package org.questdbsf.admission;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;

/**
 * The time range in which each column of a table had values when a plain sender first asked. A row
 * outside that range erases none. For a column that the table lacks, it is the range of all rows.
 *
 * <p>The first question starts at the time of the rows at hand, so a sender of current rows scans
 * nothing. Only older rows cause a second one, which covers the whole table. Thread-safe.
 */
public final class HeldValues {
  private record Answer(long from, TimeSpan span) {}

  /** For a table that this user may not query. The rejection names a way out. */
  private static final Answer ANY_TIME =
      new Answer(Long.MIN_VALUE, new TimeSpan(Long.MIN_VALUE, Long.MAX_VALUE));

  private final Map<String, Answer> answers = new ConcurrentHashMap<>();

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
        answers.put(Names.fold(column), new Answer(from, ask(server, column, from)));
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
                table.columnType(column).map(type -> " AND " + hasValue(column, type)).orElse(""));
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

  private static String hasValue(String name, String type) {
    String column = "s." + Sql.identifier(name);
    return switch (type) {
      case "BOOLEAN" -> column + " = true";
      case "BYTE", "SHORT" -> column + " != 0";
      // An array cannot be compared with null.
      default ->
          (type.endsWith("[]") ? "cast(" + column + " AS varchar)" : column) + " IS NOT NULL";
    };
  }
}
