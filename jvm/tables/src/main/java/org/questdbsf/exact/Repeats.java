package org.questdbsf.exact;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.AppendKey.Kind;
import org.questdbsf.exact.Marker.State;
import org.questdbsf.exact.StoredRows.Presence;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.frame.FrameHash;

/**
 * Decides whether a write is a repeat. It is if a marker identifies it, and it is then skipped
 * unless that marker's rows are gone. Where neither is certain, the user decides.
 */
record Repeats(
    MarkerTables markers,
    Outcomes outcomes,
    StoredRows stored,
    AppendKey key,
    BatchHistory history) {

  /**
   * The parts that an earlier write has stored. Uses no marker unless it returns.
   *
   * @param earlier the outcomes of the other attempts with this key
   */
  Set<Part> storedEarlier(List<Marker> earlier, List<Part> parts)
      throws SqlFailure, InterruptedException {
    long highest = key.kind() == Kind.VERSION ? -1 : markers.highestBatch(key);
    boolean isRewound = highest > key.batch() || !earlier.stream().allMatch(this::mayBeOfPlan);
    Set<Part> skipped = new HashSet<>();
    Map<Marker, Part> used = new HashMap<>();
    for (Part part : parts) {
      List<Marker> unused =
          earlier.stream()
              .filter(one -> one.table().equals(part.table()) && !history.used.contains(one.id()))
              .toList();
      Marker match = match(part, unused);
      if (match == null || match.state() == State.GROUPED) {
        unused = withoutPartial(part, unused);
        match = match(part, unused);
      }
      if (match != null && confirm(match, part)) {
        used.put(match, part);
        skipped.add(part);
      } else if (match == null && isRewound) {
        if (userSkips(key.batch() + "-checkpoint", rewound(highest))) {
          skipped.add(part);
        } else if (highest > key.batch()) {
          markers.voidLaterBatches(key);
          highest = key.batch();
        }
      } else if (match == null && isStoredUnrecognized(part, unused)) {
        skipped.add(part);
      }
    }
    used.keySet().forEach(marker -> history.used.add(marker.id()));
    used.entrySet().removeIf(use -> use.getKey().hasRowsOf(use.getValue()));
    history.usedLoosely.putAll(used);
    if (key.kind() != Kind.VERSION) {
      history.highestStored = Math.max(highest, key.batch());
    }
    return skipped;
  }

  /**
   * Voids the attempts that have stored only some of their groups, and returns the others. Nothing
   * shows which rows they lack, so their rows must be gone, unless the user accepts duplicates.
   */
  private List<Marker> withoutPartial(Part part, List<Marker> unused)
      throws SqlFailure, InterruptedException {
    for (Marker marker : unused.stream().filter(one -> one.state() == State.GROUPED).toList()) {
      String alert = "%s-%x".formatted(key.batch(), marker.attempt());
      StoredGroups groups = outcomes.groupsOf(marker);
      if (choice(alert) != Alerts.Choice.SEND
          && stored.presence(marker.with(State.COMMITTED, "", groups.lastMicros()), part)
              != Presence.NONE) {
        throw partial(alert, groups.describe(marker.table(), marker.rows()));
      }
      markers.record(key, marker.as(State.VOID));
      history.used.add(marker.id());
      if (history.alerts != null) {
        history.answeredAlerts.add(alert);
      }
    }
    return unused.stream().filter(one -> one.state() != State.GROUPED).toList();
  }

  private SfException partial(String alert, String progress) {
    String problem =
        "%s was interrupted during its commit. %s Remove those rows, and %s, which then stores all of them. The table may have other rows at the same timestamps."
            .formatted(
                key.describe(),
                progress,
                key.kind() == Kind.VERSION ? "run the write again" : "restart the stream");
    return history.alerts != null
        ? history.alerts.raise(alert, problem, /* offersSkip= */ false)
        : new SfException(ErrorCode.OUTCOME_UNKNOWN, problem);
  }

  /** The marker of this write, or null. Equal rows come first, because markers may compete. */
  private Marker match(Part part, List<Marker> unused) {
    Marker equal = best(unused, one -> one.hasRowsOf(part) && mayEqual(one.input(), key.input()));
    boolean isDisputed =
        key.kind() == Kind.FOREACH_BATCH && choice(alertName(part)) != Alerts.Choice.NOT_RAISED;
    return equal != null || isDisputed ? equal : best(unused, one -> identifies(one, part));
  }

  /** A user may have added or removed a {@code sender_id} since the earlier attempt. */
  private Marker best(List<Marker> unused, Predicate<Marker> fits) {
    return unused.stream()
        .filter(one -> mayEqual(one.writer(), key.writer()) && fits.test(one))
        .max(
            Comparator.comparing((Marker one) -> one.writer() == key.writer())
                .thenComparingLong(Marker::micros))
        .orElse(null);
  }

  /** Whether a marker is of this write, although some of its values differ. */
  private boolean identifies(Marker marker, Part part) {
    boolean hasName = key.writer() != 0 && marker.writer() == key.writer();
    return mayEqual(marker.input(), key.input())
        && (key.planned() == 0 || marker.outline().planned() == key.planned())
        && (key.kind() == Kind.SINK
            || marker.hasStableValuesOf(part)
            || hasName && marker.rows() == part.rows());
  }

  private boolean mayBeOfPlan(Marker marker) {
    return mayEqual(marker.input(), key.input())
        && mayEqual(marker.outline().planned(), key.planned());
  }

  /** 0 stands for an unknown or absent value. */
  private static boolean mayEqual(long one, long other) {
    return one == other || one == 0 || other == 0;
  }

  private String rewound(long highest) {
    return "The checkpoint is at micro-batch %s, but this query has already stored micro-batch %s, and not with these rows. The checkpoint was rewound, restored, edited or copied, so some rows of this and later micro-batches may be stored already."
        .formatted(key.batch(), Math.max(highest, key.batch()));
  }

  /** For a part without a marker, which an earlier attempt may have stored in another form. */
  private boolean isStoredUnrecognized(Part part, List<Marker> unused)
      throws SqlFailure, InterruptedException {
    for (var use : history.usedLoosely.entrySet()) {
      if (best(List.of(use.getKey()), one -> one.table().equals(part.table())) != null
          && identifies(use.getKey(), part)) {
        throw stop(
            alertName(use.getValue()),
            "Two writes of %s rows to table '%s' share a sender_id, or differ only in values that may vary. An earlier attempt has stored one of them, and the steps below apply to the first. Give each write its own sender_id."
                .formatted(part.rows(), part.table()));
      }
    }
    Marker sameSize = best(unused, one -> one.rows() == part.rows());
    Marker other = sameSize != null ? sameSize : best(unused, one -> true);
    if (other != null && key.kind() == Kind.VERSION && history.alerts == null) {
      throw new SfException(
          ErrorCode.CONFIG_CONFLICT,
          "txnVersion=%s of this txnAppId was already used for other rows in table '%s' (%s then, %s now). No row was stored. If these are new rows, use a new txnVersion. If this is a rerun, its input has changed, or it has a value that varies, such as a time from the driver's clock. Compute such a value with current_timestamp(), in a column of its own."
              .formatted(key.batch(), part.table(), other.rows(), part.rows()));
    } else if (other != null && stored.presence(other, part) != Presence.NONE) {
      // One answer serves all writes of other sizes, because a loop may have many.
      String ofTable = "%s-%x".formatted(key.batch(), FrameHash.of(part.table()));
      String problem =
          "%s has %s rows for table '%s'. An earlier attempt has stored a write of %s rows with other values. That may be this write, if the code, a joined table or the checkpoint has changed, or if its values vary. In foreachBatch, a sender_id of its own identifies each later write."
              .formatted(key.describe(), part.rows(), part.table(), other.rows());
      return userSkips(other == sameSize ? alertName(part) : ofTable, problem)
          && history.used.add(other.id());
    }
    if (!mayBeUnmarked(part) && unused.isEmpty()) {
      return false;
    }
    Presence found = stored.withoutMarker(key, part);
    String cause =
        "an earlier attempt had other options, created the table, or began over a day ago, so no"
            + " marker identifies it";
    return found != Presence.NONE && userSkips(part, cause, found);
  }

  /** A write with a {@code txnVersion} may have had none in an earlier attempt of its function. */
  private boolean mayBeUnmarked(Part part) throws SqlFailure, InterruptedException {
    AppendKey before = key.unversioned();
    return before == null
        ? history.mayBeUnmarked
        : history.mayHave(before)
            && markers.readCommits(markers.ofBatch(before)).stream()
                .filter(one -> !history.ownAttempts.contains(one.attempt()))
                .anyMatch(
                    one -> one.table().equals(part.table()) && !history.used.contains(one.id()));
  }

  /** Whether the table has the rows of an attempt that may have stored them. If not, voids it. */
  boolean confirm(Marker marker, Part part) throws SqlFailure, InterruptedException {
    boolean isCommitted = marker.state() == State.COMMITTED;
    boolean mayStillCommit = marker.state() == State.STAGED;
    Presence found = stored.presence(marker, part);
    String cause =
        isCommitted
            ? "an attempt has stored it, but its rows may have been removed since"
            : mayStillCommit
                ? "the answer to its INSERT is lost, and a server with a slow disk may still commit"
                    + " it"
                : "an attempt was interrupted while the server committed it";
    if (found == Presence.ALL && isCommitted
        || (found != Presence.NONE || mayStillCommit) && userSkips(part, cause, found)) {
      stored.release(part);
      return true;
    }
    markers.record(key, marker.as(State.VOID));
    markers.forgetCount(marker.table());
    if (isCommitted && !history.ownAttempts.contains(marker.attempt())) {
      history.restoredTables.add(marker.table());
    }
    return false;
  }

  private String alertName(Part part) {
    String write = List.of(key.writer(), part.table()) + "/" + part.rows();
    return "%s-%x".formatted(key.batch(), FrameHash.of(write));
  }

  private boolean userSkips(Part part, String cause, Presence found) {
    String times =
        part.times().isEmpty()
            ? ""
            : " from %s to %s".formatted(part.times().oldest(), part.times().newest());
    return userSkips(
        alertName(part),
        "%s may already be in table '%s': %s. It has %s rows%s. %s"
            .formatted(key.describe(), part.table(), cause, part.rows(), times, found.sentence));
  }

  /** Returns the user's choice, or stops the write until there is one. */
  private boolean userSkips(String alert, String problem) {
    Alerts.Choice choice = choice(alert);
    if (choice != Alerts.Choice.SEND && choice != Alerts.Choice.SKIP) {
      throw stop(alert, problem);
    }
    history.answeredAlerts.add(alert);
    return choice == Alerts.Choice.SKIP;
  }

  private Alerts.Choice choice(String alert) {
    return history.alerts == null ? Alerts.Choice.NOT_RAISED : history.alerts.choice(alert);
  }

  private SfException stop(String alert, String problem) {
    if (history.alerts != null) {
      return history.alerts.raise(alert, problem, /* offersSkip= */ true);
    }
    String send =
        switch (key.kind()) {
          case PLAIN -> "run the write again";
          case VERSION -> "give this version another txnAppId, also in each later rerun";
          case SINK, FOREACH_BATCH -> "run this micro-batch with atomic=off";
        };
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        "%s Check the table. To send the rows, which duplicates any that are stored, %s. To keep the table as it is, continue without this write."
            .formatted(problem, send));
  }
}
