package org.questdbsf.exact;

import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.questdbsf.audit.StatementCount;

/**
 * A row of the {@link MarkerTables}: one step of an attempt to store a {@link Part}. The text of
 * {@link #detail} is a stored format.
 *
 * @param attempt a random number
 * @param count of the table, from before the attempt
 * @param insert describes the {@link StagedInsert} in the state STAGED; otherwise empty
 * @param micros the server's time; 0 unless the marker was read from a table
 */
record Marker(
    State state,
    long attempt,
    String table,
    long writer,
    long input,
    long rows,
    long hash,
    StatementCount count,
    String insert,
    long micros) {
  private static final int NUMBERS = 7;

  /** From the weakest evidence to the final word. */
  enum State {
    /** Committed before the frames. Without it, no commit of the attempt can be on its way. */
    INTENT,
    /** Committed just before the table's rows. */
    BEGUN,
    /** Recorded before an INSERT from a staging table. */
    STAGED,
    /** Committed after the table's rows. */
    COMMITTED,
    /** The table does not have the rows, or the user has asked to send them again. */
    VOID;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The markers of one attempt for one table share this. */
  record Id(long attempt, String table) {}

  static Marker intent(AppendKey key, long attempt, Part part, StatementCount count) {
    return new Marker(
        State.INTENT,
        attempt,
        part.table(),
        key.writer(),
        key.input(),
        part.rows(),
        part.hash(),
        count,
        "",
        0);
  }

  static Marker parse(long attempt, String table, String detail, long micros) {
    String[] words = detail.split(" ", NUMBERS + 2);
    long[] n =
        Stream.of(words)
            .skip(1)
            .limit(NUMBERS)
            .mapToLong(word -> Long.parseLong(word, Character.MAX_RADIX))
            .toArray();
    State state = State.valueOf(words[0].toUpperCase(Locale.ROOT));
    String insert = words.length > NUMBERS + 1 ? words[NUMBERS + 1] : "";
    return new Marker(
        state,
        attempt,
        table,
        n[0],
        n[1],
        n[2],
        n[3],
        new StatementCount(n[4], n[5], n[6]),
        insert,
        micros);
  }

  String detail() {
    String numbers =
        LongStream.of(
                writer, input, rows, hash, count.tableId(), count.logged(), count.statements())
            .mapToObj(number -> Long.toString(number, Character.MAX_RADIX))
            .collect(Collectors.joining(" "));
    return state.word() + " " + numbers + (insert.isEmpty() ? "" : " " + insert);
  }

  Id id() {
    return new Id(attempt, table);
  }

  Marker as(State next) {
    return new Marker(next, attempt, table, writer, input, rows, hash, count, "", micros);
  }

  Marker staged(StagedInsert planned) {
    return new Marker(
        State.STAGED, attempt, table, writer, input, rows, hash, count, planned.text(), micros);
  }

  boolean hasRowsOf(Part part) {
    return rows == part.rows() && hash == part.hash();
  }
}
