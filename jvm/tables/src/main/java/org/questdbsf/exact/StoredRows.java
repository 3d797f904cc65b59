package org.questdbsf.exact;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.exact.Marker.State;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.FrameHash;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.insert.RowMatches;
import org.questdbsf.staged.insert.StagedRows;

/**
 * Finds out whether a table still has the rows of a marker. The WAL cannot tell a removal from an
 * UPDATE or an insert, so this looks at the rows, and only at the timestamps of the write.
 *
 * @param givesUp whether these queries have timed out too often
 */
record StoredRows(
    StagingSql db, MarkerTables markers, Stageable rows, BatchHistory history, boolean givesUp) {
  private static final long DAY_MICROS = TimeUnit.DAYS.toMicros(1);
  private static final int MOST_COLUMNS = 32;

  /** How many of the rows the table has. */
  enum Presence {
    NONE("The table has none of them."),
    SOME("The table has equal rows for some of them. The others are missing or changed."),
    ALL("The table has equal rows for all of them, which another write may have stored."),
    SIMILAR("The table has rows at their timestamps, which may be these or another write's."),
    UNKNOWN("They cannot be compared with the table. If it is suspended, resume it and try again.");

    final String sentence;

    Presence(String sentence) {
      this.sentence = sentence;
    }
  }

  /** Looks for rows that an attempt may have stored without a marker. */
  Presence withoutMarker(AppendKey key, Part part) throws SqlFailure, InterruptedException {
    // The planned time is of the driver's clock, which may be ahead of the server's.
    var since = new TimeSpan(Math.max(0, 1000 * key.planned() - DAY_MICROS), Long.MAX_VALUE);
    TimeSpan times = part.times().isEmpty() ? since : part.times();
    return presence(Marker.intent(key, 0, part, times, StatementCount.UNKNOWN), part);
  }

  Presence presence(Marker marker, Part part) throws SqlFailure, InterruptedException {
    TableDescription table = db.find(marker.table()).orElse(null);
    if (table == null) {
      return Presence.NONE;
    }
    boolean isSameTable = table.id() == marker.count().tableId();
    boolean isLogged = !isSameTable || db.transactionCount(table.name()) > marker.count().logged();
    if (isSameTable && isLogged && isOwnCommitOnRunningServer(marker)) {
      return Presence.ALL;
    } else if (givesUp
        || marker.outline().times().isEmpty() && !marker.hasRowsOf(part)
        || !db.awaitLogged(table.name())) {
      return Presence.UNKNOWN;
    }
    // A WAL that lacks the transaction has lost it, or has been reset and has kept the rows.
    Presence found = look(isLogged ? marker : marker.as(State.BEGUN), part);
    return found == Presence.ALL && !isLogged ? Presence.SIMILAR : found;
  }

  private Presence look(Marker marker, Part part) throws SqlFailure, InterruptedException {
    TableDescription table = db.require(marker.table());
    boolean hasOwnTimes = !part.times().isEmpty() && marker.hasColumnOf(part, FrameHash.TIME);
    TimeRanges times = TimeRanges.of(hasOwnTimes ? part.times() : timesOf(marker));
    TimeRanges kept = times.minus(expired(table));
    if (kept.isEmpty() || !hasOwnTimes && !kept.equals(times)) {
      return Presence.ALL; // the TTL would have removed them anyway
    }
    long count = db.counts().countVisibleNow(table, kept);
    String time = table.designated().orElseThrow();
    List<String> values =
        table.columns().keySet().stream()
            .filter(name -> !name.equals(time) && marker.hasColumnOf(part, Names.fold(name)))
            .toList();
    if (count == 0) {
      return Presence.NONE;
    } else if (!hasOwnTimes && (values.isEmpty() || part.rows() > RowMatches.SLICE_ROWS)) {
      return count < marker.rows() ? Presence.SOME : Presence.ALL;
    }
    StagedRows staged = rows.stage(part);
    TableDescription staging = staged.require(db);
    var matches =
        RowMatches.of(db, staged.verified(db, staging), staging, table, kept, count, hasOwnTimes);
    return compare(marker, part, matches, matches.staged(values));
  }

  /** Drops what a look has staged for a stored part. A write may have hundreds of tables. */
  void release(Part part) throws SqlFailure, InterruptedException {
    for (StagedRows staged : rows.unstage(part).stream().toList()) {
      db.drop(staged.stem());
    }
  }

  /** Only a crash loses rows by itself. Any other removal has come after this write. */
  private boolean isOwnCommitOnRunningServer(Marker marker)
      throws SqlFailure, InterruptedException {
    return marker.state() == State.COMMITTED
        && history.ownAttempts.contains(marker.attempt())
        && marker.micros() > db.startMicros();
  }

  private Presence compare(Marker marker, Part part, RowMatches matches, List<String> values)
      throws SqlFailure, InterruptedException {
    if (marker.state() != State.COMMITTED) {
      long equal = matches.count(values, 0);
      return equal == 0 ? Presence.NONE : equal < matches.rows() ? Presence.SOME : Presence.ALL;
    }
    List<Marker> others = markers.overlapping(marker, matches.times());
    List<Marker> later = others.stream().filter(one -> one.micros() > marker.micros()).toList();
    // Equal rows that a later write explains are not evidence of these.
    List<Marker> twins =
        later.stream()
            .filter(one -> one.hash() != 0 && matches.hasOwnTimes())
            .filter(one -> one.hasColumnOf(part, FrameHash.TIME))
            .filter(one -> values.stream().allMatch(v -> one.hasColumnOf(part, Names.fold(v))))
            .toList();
    long equal = matches.count(values, twins.size());
    if (equal == matches.rows()) {
      // A function that deletes and then writes may have stored these rows with other rows.
      boolean hasRival =
          later.stream()
              .anyMatch(one -> history.ownAttempts.contains(one.attempt()) && !twins.contains(one));
      return hasRival ? Presence.SIMILAR : Presence.ALL;
    }
    long placed = matches.count(List.of(), 0);
    if (placed == 0) {
      return Presence.NONE;
    }
    // A later write of equal rows may have been meant to replace these, or to add to them.
    return twins.isEmpty()
        ? changed(marker, matches, values, others, equal, placed)
        : Presence.SIMILAR;
  }

  /**
   * Judges rows that are at the write's timestamps, but not with its values. An UPDATE leaves such
   * rows, and so does a removal beside another writer. Without evidence, neither is assumed.
   */
  private Presence changed(
      Marker marker,
      RowMatches matches,
      List<String> values,
      List<Marker> others,
      long equal,
      long placed)
      throws SqlFailure, InterruptedException {
    TimeRanges all = matches.times();
    for (Marker other : others) {
      all = all.or(TimeRanges.of(timesOf(other)));
    }
    long unexplained =
        db.counts().countVisibleNow(matches.target(), all.hull())
            - others.stream().mapToLong(Marker::rows).sum();
    // One transaction cannot both remove rows and put others in their place.
    boolean hasOneChange =
        matches.target().id() == marker.count().tableId()
            && db.transactionCount(matches.target().name()) == marker.count().logged() + 2;
    boolean areAllThere = placed == matches.rows() && unexplained >= placed;
    if (areAllThere && hasOneChange) {
      return Presence.ALL;
    }
    List<String> some = values.stream().limit(MOST_COLUMNS).toList();
    int differing = 0;
    for (String column : some) {
      differing += matches.count(List.of(column), 0) < placed ? 1 : 0;
    }
    boolean areAlike = 2 * differing <= some.size();
    if (equal > 0) {
      return areAllThere && areAlike ? Presence.ALL : Presence.SOME;
    }
    // Other appends account for every row, and those rows hardly resemble these.
    return unexplained == 0 && !areAlike && differing > 1 ? Presence.NONE : Presence.SIMILAR;
  }

  /** The server has set its timestamps before it committed the marker. */
  private static TimeSpan timesOf(Marker marker) {
    TimeSpan times = marker.outline().times();
    boolean isOpen = times.isEmpty() || times.newestMicros() == Long.MAX_VALUE;
    return new TimeSpan(
        times.isEmpty() ? Math.max(0, marker.micros() - DAY_MICROS) : times.oldestMicros(),
        !isOpen
            ? times.newestMicros()
            : marker.state() == State.COMMITTED ? marker.micros() : Long.MAX_VALUE);
  }

  /** A TTL counts from the newest row, or from the clock if that is earlier. */
  private TimeRanges expired(TableDescription table) throws SqlFailure, InterruptedException {
    Instant newest =
        table.ttl().isEmpty() ? null : db.counts().newest(table, TimeRanges.all()).orElse(null);
    if (newest == null) {
      return TimeRanges.none();
    }
    Instant now = Instant.EPOCH.plus(db.nowMicros(), ChronoUnit.MICROS);
    return TimeRanges.before(
        (now.isBefore(newest) ? now : newest)
            .atZone(ZoneOffset.UTC)
            .minus(table.retention().value(), table.ttlUnit())
            .toInstant());
  }
}
