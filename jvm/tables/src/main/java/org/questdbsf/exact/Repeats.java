package org.questdbsf.exact;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.StagedRows.Presence;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.frame.FrameHash;

/**
 * Decides whether the rows of a write are stored already. It says so only on evidence: a marker of
 * the same write, in a table that cannot have lost the rows or still has them all. Rows without
 * such evidence are sent. If they may be stored in part, the user decides.
 */
final class Repeats {
  private static final String CHECKPOINT = "checkpoint";
  private static final String UNMARKED =
      "an earlier attempt may have left no marker, because it used an earlier release, created the"
          + " table, or began over a day ago";
  private static final String CHANGED =
      "an earlier attempt had a write with other options or another number of rows, as happens if"
          + " the code or a joined table has changed";

  /** Compares a part with its table. */
  @FunctionalInterface
  interface Comparison {
    Presence of(Part part) throws SqlFailure, InterruptedException;
  }

  private final MarkerTables markers;
  private final Outcomes outcomes;
  private final AppendKey key;
  private final BatchHistory history;
  private final Comparison comparison;

  Repeats(
      MarkerTables markers,
      Outcomes outcomes,
      AppendKey key,
      BatchHistory history,
      Comparison comparison) {
    this.markers = markers;
    this.outcomes = outcomes;
    this.key = key;
    this.history = history;
    this.comparison = comparison;
  }

  /** The parts that an earlier write has stored. Changes the history only if it returns. */
  Set<Part> storedEarlier(List<Part> parts) throws SqlFailure, InterruptedException {
    synchronized (history) {
      List<Marker> earlier = checkCheckpoint(outcomes.ofBatch(history.ownAttempts));
      Set<Part> stored = new HashSet<>();
      List<Runnable> changes = new ArrayList<>();
      for (Part part : parts) {
        List<Marker> unused =
            earlier.stream()
                .filter(marker -> marker.table().equals(part.table()))
                .filter(marker -> hasSameInput(marker) && !history.used.contains(marker.id()))
                .toList();
        if (isStored(part, unused, changes)) {
          stored.add(part);
        }
        changes.add(() -> history.writers.add(writerOf(part)));
      }
      changes.forEach(Runnable::run);
      return stored;
    }
  }

  /** A user may have added or removed a {@code sender_id} since the earlier attempt. */
  private List<Marker> ofThisWriter(List<Marker> unused) {
    List<Marker> own = unused.stream().filter(marker -> marker.writer() == key.writer()).toList();
    return own.isEmpty()
        ? unused.stream().filter(marker -> marker.writer() == 0 || key.writer() == 0).toList()
        : own;
  }

  private List<Object> writerOf(Part part) {
    return List.of(key.writer(), part.table());
  }

  private boolean hasSameInput(Marker marker) {
    return marker.input() == key.input() || marker.input() == 0 || key.input() == 0;
  }

  /** Stops a stream whose checkpoint does not continue its markers. Returns those that count. */
  private List<Marker> checkCheckpoint(List<Marker> earlier)
      throws SqlFailure, InterruptedException {
    if (key.kind() == AppendKey.Kind.VERSION || history.isCheckpointChecked) {
      return earlier;
    }
    long latest = markers.latestBatch(key.stream()).orElse(-1);
    String problem = null;
    if (latest > key.batch()) {
      problem =
          "The checkpoint is at micro-batch %s, but this query has already stored micro-batch %s. The checkpoint was rewound, restored or copied, so this and later micro-batches may be stored already."
              .formatted(key.batch(), latest);
    } else if (latest == key.batch() && !earlier.stream().allMatch(this::hasSameInput)) {
      problem =
          "This query has already stored a micro-batch %s with other offsets. The checkpoint was edited or copied, so some of this micro-batch's rows may be stored already."
              .formatted(key.batch());
    }
    if (problem != null) {
      userSkips(key.batch() + "-" + CHECKPOINT, problem, /* maySkip= */ false);
      for (Marker marker : earlier) {
        markers.record(key, marker.as(Marker.State.VOID));
      }
    }
    history.isCheckpointChecked = true;
    return problem == null ? earlier : List.of();
  }

  private boolean isStored(Part part, List<Marker> ofAllWriters, List<Runnable> changes)
      throws SqlFailure, InterruptedException {
    List<Marker> unused = ofThisWriter(ofAllWriters);
    Part skipped = history.skippedByName.get(writerOf(part));
    if (skipped != null) {
      throw stop(alertName(skipped), sharedName(skipped), /* maySkip= */ true);
    }
    Marker same = unused.stream().filter(marker -> marker.hasRowsOf(part)).findFirst().orElse(null);
    Marker match = same != null ? same : similar(part, unused);
    if (match == null) {
      return ofAllWriters.isEmpty() && !hasMarkerWithoutVersion(part)
          ? history.mayBeUnmarked && isStoredUnmarked(part, UNMARKED)
          : isStoredUnmarked(part, CHANGED) || isStoredUnrecognized(part, unused);
    }
    Runnable use = () -> history.used.add(match.id());
    if (same != null || key.kind() == AppendKey.Kind.SINK) {
      changes.add(use);
      return confirm(match, part);
    }
    if (isOnlyWriteOfName(part, unused) && outcomes.proves(match)) {
      changes.add(() -> history.skippedByName.put(writerOf(part), part));
    } else if (!isStoredWithOtherValues(match, part)) {
      return false; // the marker may stand for a later write
    }
    changes.add(use);
    return true;
  }

  /**
   * The marker of what may be this write with other values, as from {@code uuid()} or the clock.
   */
  private Marker similar(Part part, List<Marker> unused) {
    boolean isOnlyWrite = key.kind() != AppendKey.Kind.FOREACH_BATCH;
    return unused.stream()
        .filter(marker -> marker.rows() == part.rows())
        .findFirst()
        .orElse(isOnlyWrite && !unused.isEmpty() ? unused.get(0) : null);
  }

  /** Whether an earlier attempt of the function has written to the table without a txnVersion. */
  private boolean hasMarkerWithoutVersion(Part part) throws SqlFailure, InterruptedException {
    BatchHistory batch = history.enclosing;
    return batch != null
        && batch.mayBeRepeated
        && markers.readCommits(MarkerTables.ofBatch(history.enclosingKey)).stream()
            .anyMatch(marker -> marker.table().equals(part.table()) && batch.isUnclaimed(marker));
  }

  private boolean hasName(List<Marker> unused) {
    return key.writer() != 0 && unused.stream().allMatch(marker -> marker.writer() != 0);
  }

  /** A {@code sender_id} identifies a write only if no other write to its table has it. */
  private boolean isOnlyWriteOfName(Part part, List<Marker> unused) {
    return hasName(unused)
        && unused.size() == 1
        && !history.writers.contains(writerOf(part))
        && history.alerts != null
        && history.alerts.choice(alertName(part)) == Alerts.Choice.NOT_RAISED;
  }

  private String sharedName(Part skipped) {
    return "Several writes of micro-batch %s to table '%s' share a sender_id. An earlier attempt has stored one with %s rows, but with other values than the first of this attempt. Give each write its own sender_id."
        .formatted(key.batch(), skipped.table(), skipped.rows());
  }

  private boolean isStoredWithOtherValues(Marker match, Part part)
      throws SqlFailure, InterruptedException {
    if (key.kind() == AppendKey.Kind.VERSION && history.alerts == null) {
      throw new SfException(
          ErrorCode.CONFIG_CONFLICT,
          "txnVersion=%s of this txnAppId was already used for other rows in table '%s' (%s then, %s now). No row was stored. If these are new rows, use a new txnVersion. If this is a rerun whose values vary, as with uuid() or current_timestamp(), the table already has its rows."
              .formatted(key.batch(), part.table(), match.rows(), part.rows()));
    }
    String problem =
        "%s has %s rows for table '%s'. An earlier attempt had a write of %s rows with other values. If this is that write, and its values vary as with uuid() or current_timestamp(), sending it duplicates its rows.%s"
            .formatted(
                key.describe(),
                part.rows(),
                part.table(),
                match.rows(),
                key.kind() == AppendKey.Kind.VERSION || key.writer() != 0
                    ? ""
                    : " To let the connector recognize such writes in later micro-batches, give"
                        + " each its own sender_id.");
    return userSkips(
        alertName(part), problem, match.rows() == part.rows() && outcomes.proves(match));
  }

  private boolean isStoredUnmarked(Part part, String cause)
      throws SqlFailure, InterruptedException {
    Presence found = comparison.of(part);
    return found != Presence.NONE && found != Presence.EMPTY_TABLE && userSkips(part, cause, found);
  }

  /**
   * A stored write may be this one, although it has other values and another number of rows. The
   * user's one answer serves all writes to the table, because a loop may have many.
   */
  private boolean isStoredUnrecognized(Part part, List<Marker> unused)
      throws SqlFailure, InterruptedException {
    if (history.answeredAlerts.contains(alertName(part))) {
      return false;
    }
    for (Marker marker : unused) {
      if (outcomes.proves(marker)) {
        String problem =
            "%s has %s rows for table '%s'. An earlier attempt has stored a write of %s rows with other values. If the code or a joined table has changed, those are outdated rows of this write. If that was another write, give each write its own sender_id."
                .formatted(key.describe(), part.rows(), part.table(), marker.rows());
        String alert = "%s-%x".formatted(key.batch(), FrameHash.of(part.table()));
        return userSkips(alert, problem, /* maySkip= */ false);
      }
    }
    return false;
  }

  /** Whether the table has the rows of an attempt that may have stored them. If not, cancels it. */
  boolean confirm(Marker marker, Part part) throws SqlFailure, InterruptedException {
    if (outcomes.proves(marker)) {
      return true;
    }
    boolean isCommitted = marker.state() == Marker.State.COMMITTED;
    Presence found = comparison.of(part);
    if (!marker.hasRowsOf(part) && found != Presence.EMPTY_TABLE) {
      found = Presence.UNKNOWN; // the stored rows have other values
    }
    if (found == Presence.NONE || found == Presence.EMPTY_TABLE) {
      return cancel(marker);
    }
    // The rows that are there might be those of another write of this run.
    boolean hasRival = history.sent.stream().anyMatch(part::mayShareRowsWith);
    if (found == Presence.ALL && isCommitted && !hasRival) {
      return true;
    }
    String cause =
        isCommitted
            ? "an attempt has stored it, but rows may have been removed since"
            : "an attempt was interrupted while the server committed it";
    return userSkips(part, cause, hasRival ? Presence.UNKNOWN : found) || cancel(marker);
  }

  /** Keeps a marker from standing for a write that is sent again. Returns false. */
  private boolean cancel(Marker marker) throws SqlFailure, InterruptedException {
    markers.record(key, marker.as(Marker.State.VOID));
    markers.forgetCount(marker.table());
    if (marker.state() == Marker.State.COMMITTED) {
      history.restoredTables.add(marker.table());
    }
    return false;
  }

  private String alertName(Part part) {
    return "%s-%x".formatted(key.batch(), FrameHash.of(writerOf(part) + "/" + part.rows()));
  }

  private boolean userSkips(Part part, String cause, Presence found) {
    String state =
        switch (found) {
          case ALL ->
              "The table has equal rows for all of them, which another write may have stored.";
          case SOME -> "The table has some of them, but not all.";
          case NONE, EMPTY_TABLE, UNKNOWN -> "They cannot be compared with the table.";
        };
    String times =
        part.times().isEmpty()
            ? ""
            : " from %s to %s".formatted(part.times().oldest(), part.times().newest());
    String problem =
        "%s may already be in table '%s': %s. It has %s rows%s. %s"
            .formatted(key.describe(), part.table(), cause, part.rows(), times, state);
    return userSkips(alertName(part), problem, /* maySkip= */ found != Presence.SOME);
  }

  /** Returns the user's choice, or stops the write until there is one. */
  private boolean userSkips(String alert, String problem, boolean maySkip) {
    Alerts.Choice choice =
        history.alerts == null ? Alerts.Choice.NOT_RAISED : history.alerts.choice(alert);
    if (choice != Alerts.Choice.SEND && !(choice == Alerts.Choice.SKIP && maySkip)) {
      throw stop(alert, problem, maySkip);
    }
    history.answeredAlerts.add(alert);
    return choice == Alerts.Choice.SKIP;
  }

  private SfException stop(String alert, String problem, boolean maySkip) {
    if (history.alerts != null) {
      return history.alerts.raise(alert, problem, maySkip);
    }
    String step =
        switch (key.kind()) {
          case PLAIN -> "Check whether the table has these rows before you run the write again.";
          case VERSION -> "To send the rows anyway, use a new txnVersion.";
          case SINK, FOREACH_BATCH ->
              "To send the rows anyway, run this micro-batch with atomic=off.";
        };
    return new SfException(ErrorCode.OUTCOME_UNKNOWN, problem + " " + step);
  }
}
