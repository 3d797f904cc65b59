package org.questdbsf.exact;

import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.staged.insert.StagedInsert;

/**
 * A row of the {@link MarkerTables}: one step of an attempt to store a {@link Part}. The text of
 * {@link #detail} is a stored format.
 *
 * @param attempt a random number
 * @param count of the table, from before the attempt
 * @param note describes the {@link StagedInsert} in the state STAGED, and has the id of the groups
 *     in the state GROUPED; otherwise empty
 * @param micros the server's time; 0 for an intent that was not read from a table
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
    Outline outline,
    String note,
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
    /** Recorded before the commits of a large append's groups, which have their own markers. */
    GROUPED,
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

  /**
   * What lets a later attempt find the rows, although some of its values differ.
   *
   * @param planned as in {@link AppendKey}
   * @param times of the rows; without an end while the server sets them
   * @param stable the hash of the values that do not vary; 0 if there are none
   * @param columns a short hash of each of the first columns
   */
  record Outline(long planned, TimeSpan times, long stable, List<String> columns) {
    /** Of a marker of 0.12.0. */
    static final Outline NONE = new Outline(0, TimeSpan.NONE, 0, List.of());

    private static final int COLUMNS = 32;

    static Outline of(AppendKey key, Part part, TimeSpan times) {
      List<String> columns =
          part.hash().columns().values().stream().limit(COLUMNS).map(Outline::brief).toList();
      return new Outline(key.planned(), times, part.hash().stable(), columns);
    }

    private static String brief(long hash) {
      return Long.toString(hash >>> 42, Character.MAX_RADIX);
    }

    private static Outline parse(String text) {
      String[] fields = text.split("/", -1);
      return new Outline(
          number(fields[2]),
          new TimeSpan(Long.parseLong(fields[0]), Long.parseLong(fields[1])),
          number(fields[3]),
          List.of(fields[4].split(",")));
    }

    /** The times are decimal, so that SQL can compare them. */
    private String text() {
      return "%s/%s/%s/%s/%s"
          .formatted(
              times.oldestMicros(),
              times.newestMicros(),
              word(planned),
              word(stable),
              String.join(",", columns));
    }
  }

  /** Each attempt has its own number, so that the markers of one cannot stand for another. */
  static long newAttempt() {
    return UUID.randomUUID().getLeastSignificantBits() & Long.MAX_VALUE;
  }

  static Marker intent(
      AppendKey key, long attempt, Part part, TimeSpan times, StatementCount count) {
    return new Marker(
        State.INTENT,
        attempt,
        part.table(),
        key.writer(),
        key.input(),
        part.rows(),
        part.hash().all(),
        count,
        Outline.of(key, part, times),
        "",
        0);
  }

  static Marker parse(long attempt, String table, String detail, long micros) {
    String[] halves = detail.split(" /", 2);
    String[] words = halves[0].split(" ", NUMBERS + 2);
    long[] n = Stream.of(words).skip(1).limit(NUMBERS).mapToLong(Marker::number).toArray();
    return new Marker(
        State.valueOf(words[0].toUpperCase(Locale.ROOT)),
        attempt,
        table,
        n[0],
        n[1],
        n[2],
        n[3],
        new StatementCount(n[4], n[5], n[6]),
        halves.length > 1 ? Outline.parse(halves[1]) : Outline.NONE,
        words.length > NUMBERS + 1 ? words[NUMBERS + 1] : "",
        micros);
  }

  private static long number(String word) {
    return Long.parseLong(word, Character.MAX_RADIX);
  }

  private static String word(long number) {
    return Long.toString(number, Character.MAX_RADIX);
  }

  String detail() {
    String numbers =
        LongStream.of(
                writer, input, rows, hash, count.tableId(), count.logged(), count.statements())
            .mapToObj(Marker::word)
            .collect(Collectors.joining(" "));
    return "%s %s%s /%s"
        .formatted(state.word(), numbers, note.isEmpty() ? "" : " " + note, outline.text());
  }

  Id id() {
    return new Id(attempt, table);
  }

  Marker as(State next) {
    return with(next, "", micros);
  }

  Marker with(State next, String newNote, long at) {
    return new Marker(next, attempt, table, writer, input, rows, hash, count, outline, newNote, at);
  }

  Marker staged(StagedInsert planned) {
    return with(State.STAGED, planned.text(), planned.micros());
  }

  Marker grouped(AppendKey ofGroups) {
    return with(State.GROUPED, word(ofGroups.batch()), micros);
  }

  /** The key of its groups' markers, in the state GROUPED. */
  AppendKey groups() {
    return AppendKey.ofGroups(number(note));
  }

  boolean hasRowsOf(Part part) {
    return rows == part.rows() && hash == part.hash().all();
  }

  /** Whether it has the rows of a part, apart from the values that are expected to vary. */
  boolean hasStableValuesOf(Part part) {
    return rows == part.rows() && outline.stable != 0 && outline.stable == part.hash().stable();
  }

  /** Whether it is known to have the values of a column, whose name is as in a frame's hash. */
  boolean hasColumnOf(Part part, String column) {
    Long values = part.hash().columns().get(column);
    return values == null
        ? hash == 0 // a plain append hashes nothing, and only asks for its own marker
        : hasRowsOf(part) || rows == part.rows() && outline.columns.contains(Outline.brief(values));
  }
}
