package org.questdbsf.staged.refresh;

import static org.questdbsf.error.ErrorCode.VIEW_HISTORY_LOST;
import static org.questdbsf.metadata.Sql.identifier;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.questdbsf.error.Allowed;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowCounts.Span;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.sqltext.WindowQuery;
import org.questdbsf.staged.refresh.Views.Change;
import org.questdbsf.views.MaterializedView;

/**
 * Decides whether a live view follows a change of its base. No statement refreshes such a view.
 *
 * <p>The view ignores a dropped partition. But an insert that begins before the view's newest row
 * makes QuestDB compute the view again from the base, at least from the insert's first row to its
 * last. So a rewrite removes a row from the view if rows are inserted on both sides of it, or at
 * its timestamp. That must hold in each partition, because each may be a transaction of its own.
 *
 * <p>Beyond the last inserted row, a frame of ROWS is repaired only for the keys that the insert
 * has, unless the base has deduplication keys. From 10.3 on, any repair may be limited to some keys
 * and periods, so no removal is known to reach the view.
 */
record LiveViewRules(StagingSql db, MaterializedView view, Partitions base) {
  /** Looks the view's base up. */
  static LiveViewRules of(StagingSql db, MaterializedView view)
      throws SqlFailure, InterruptedException {
    return new LiveViewRules(db, view, new Partitions(db, db.require(view.base())));
  }

  /** Why the view would be wrong after a change that removes rows; empty if it follows. */
  Optional<String> objection(BaseChange change) throws SqlFailure, InterruptedException {
    RowSet removed = change.removed().within(covered());
    List<Span> lost = storedIn(removed.wholeTimes());
    for (TimeRanges piece : removed.times().pieces()) {
      String rows = read(removed.within(piece).from(base.table()));
      lost.addAll(db.counts().spans(base.table(), rows, base.grain()));
    }
    TreeMap<Instant, Span> inserted = insertedByPartition(change);
    for (Span span : lost) {
      Span around = inserted.get(base.partitionAt(span.first()).start());
      if (around == null || !db.release().repairsLiveViewsByTime()) {
        return keeps("the removed rows, such as that of " + span.first());
      }
      if (span.first().isBefore(around.first()) || span.last().isAfter(around.last())) {
        Instant time = span.first().isBefore(around.first()) ? span.first() : span.last();
        return keeps(
            "the removed row of %s, which is not between two rows that stay in its partition"
                .formatted(time));
      }
    }
    // An overwrite inserts all its partitions at once, and a DELETE a few at a time.
    Optional<Instant> newest = db.counts().newest(db.require(view.name()), TimeRanges.all());
    if (inserted.values().stream()
        .limit(change.how() == Change.DELETES ? inserted.size() : 1)
        .anyMatch(span -> newest.equals(Optional.of(span.first())))) {
      return Optional.of(
          "it would get its newest rows, those of %s, twice".formatted(newest.get()));
    }
    return !lost.isEmpty() && losesKey(change, removed)
        ? keeps("a key that loses all its rows in a partition")
        : Optional.empty();
  }

  private static Optional<String> keeps(String what) {
    return Optional.of("it would keep its results for " + what);
  }

  /** The first and the last inserted row, by the start of their partition. */
  private TreeMap<Instant, Span> insertedByPartition(BaseChange change)
      throws SqlFailure, InterruptedException {
    List<Span> spans = new ArrayList<>(base.spansOf(survivors(change)));
    if (hasNewRows(change)) {
      spans.addAll(db.counts().spans(base.table(), change.newRows(), base.grain()));
    }
    TreeMap<Instant, Span> merged = new TreeMap<>();
    for (Span span : spans) {
      merged.merge(
          base.partitionAt(span.first()).start(),
          span,
          (one, other) ->
              new Span(
                  one.first().isBefore(other.first()) ? one.first() : other.first(),
                  one.last().isAfter(other.last()) ? one.last() : other.last()));
    }
    return merged;
  }

  private RowSet survivors(BaseChange change) {
    return change.removed().othersIn(change.rewritten(), base.table());
  }

  private static boolean hasNewRows(BaseChange change) {
    return change.newRows() != null && !change.added().isEmpty();
  }

  private boolean losesKey(BaseChange change, RowSet removed)
      throws SqlFailure, InterruptedException {
    WindowQuery query = new WindowQuery(view.sql());
    TableDescription table = base.table();
    if (!query.countsRows() || !table.dedupKeys().isEmpty()) {
      return false;
    }
    List<String> sources = new ArrayList<>(List.of(removed.from(table)));
    if (!survivors(change).times().isEmpty()) {
      sources.add(survivors(change).from(table));
    }
    if (hasNewRows(change)) {
      sources.add(change.newRows());
    }
    String time = identifier(table.designated().orElseThrow());
    for (String keys : query.keys()) {
      String select =
          "SELECT DISTINCT timestamp_floor('%s', %s) _unit, %s FROM "
              .formatted(base.grain().stride(), time, keys);
      List<String> parts =
          sources.stream()
              .map(from -> select + query.filtering("SELECT s.* FROM " + from))
              .toList();
      if (db.counts().countFrom("(" + String.join(" EXCEPT ", parts) + ")") > 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * Rejects a statement after which QuestDB computes some times of the view again, if the view has
   * history there.
   *
   * @param when ends the sentence "QuestDB would erase them"
   */
  void requireNoHistoryIn(TimeRanges times, String when, Allowed allowed)
      throws SqlFailure, InterruptedException {
    rejectHistoryIn(times, "erase them " + when, allowed);
  }

  /** Rejects late rows on a release that may then erase any history; see {@link LiveHistory}. */
  void requireNoHistoryBeside(Instant inserted, TimeRanges removed, Allowed allowed)
      throws SqlFailure, InterruptedException {
    if (db.release().mayEraseLiveHistory()
        && db.counts().newest(db.require(view.name()), TimeRanges.of(inserted, null)).isPresent()) {
      String effect =
          "erase them, before 10.3, if it has no checkpoint between them and these rows";
      rejectHistoryIn(TimeRanges.all().minus(removed), effect, allowed);
    }
  }

  /** Rejects a change of the first partition, whose windows may reach back to expired rows. */
  void requireNoHistoryBefore(Instant inserted, TimeRanges removed, Allowed allowed)
      throws SqlFailure, InterruptedException {
    TimeRanges filled = base.filled();
    if (!filled.isEmpty() && !base.partitionAt(inserted).start().isAfter(filled.start())) {
      rejectHistoryIn(
          TimeRanges.before(filled.start()).minus(removed),
          "compute the windows of the table's first partition again without them",
          allowed);
    }
  }

  private void rejectHistoryIn(TimeRanges times, String effect, Allowed allowed)
      throws SqlFailure, InterruptedException {
    if (LiveHistory.isGivenUp(allowed) || times.isEmpty()) {
      return;
    }
    // The view is read first, or the newest rows of a live feed could seem to have no source.
    List<Span> spans = storedIn(times.minus(base.filled()));
    TimeRanges filled = spans.isEmpty() ? TimeRanges.none() : base.filled();
    Optional<Span> orphan =
        spans.stream().filter(span -> !filled.contains(span.first())).findFirst();
    if (orphan.isPresent()) {
      throw Allowed.rejection(
          VIEW_HISTORY_LOST,
          ("cannot change table '%s'. Live view '%s' has rows that its base can no longer produce,"
                  + " such as that of %s. QuestDB would %s.")
              .formatted(view.base(), view.name(), orphan.get().first(), effect),
          "To give up the history");
    }
  }

  /** After the change, whether the view has more rows in these times than it reads of its base. */
  boolean hasKeptRows(TimeRanges times) throws SqlFailure, InterruptedException {
    RowSet rows = RowSet.of(times.and(covered()));
    return !rows.times().isEmpty()
        && db.counts().count(db.require(view.name()), rows)
            > db.counts().countFrom(read(rows.from(base.table())));
  }

  /** The times from the view's START FROM on. */
  private TimeRanges covered() {
    return TimeRanges.of(view.live().start(), null);
  }

  /**
   * Takes and returns the SQL after FROM that selects rows as {@code s}. Adds the view's filter.
   */
  private String read(String from) {
    return "(SELECT * FROM %s) s"
        .formatted(new WindowQuery(view.sql()).filtering("SELECT s.* FROM " + from));
  }

  /** The view's own rows, grouped as those of the base are. */
  private List<Span> storedIn(TimeRanges times) throws SqlFailure, InterruptedException {
    List<Span> spans = new ArrayList<>();
    for (TimeRanges piece : times.pieces()) {
      TableDescription table = db.require(view.name());
      spans.addAll(db.counts().spans(table, RowSet.of(piece).from(table), base.grain()));
    }
    return spans;
  }
}
