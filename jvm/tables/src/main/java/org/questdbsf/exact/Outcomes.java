package org.questdbsf.exact;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import org.questdbsf.exact.Marker.State;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.insert.StagedInsert;

/**
 * Finds out what has become of attempts. Once it has answered, none of them can store any rows,
 * unless its state is still STAGED or GROUPED.
 */
final class Outcomes {
  /** Another run gets this long to commit, before it is fenced. */
  private static final long RIVAL_MILLIS = 5_000;

  private final StagingSql db;
  private final MarkerTables markers;
  private final AppendKey key;

  Outcomes(StagingSql db, MarkerTables markers, AppendKey key) {
    this.db = db;
    this.markers = markers;
    this.key = key;
  }

  /**
   * The attempts of earlier writes with this key that may have stored rows.
   *
   * @return a marker for each, whose state is COMMITTED if it certainly has
   */
  List<Marker> ofBatch(Set<Long> except) throws SqlFailure, InterruptedException {
    String condition = markers.ofBatch(key);
    List<Marker> found = read(condition);
    // Another run of a version may be alive, and a fence would make it start over.
    for (Wait wait = db.newWait().atMost(RIVAL_MILLIS);
        key.kind() == AppendKey.Kind.VERSION && isAnyRecent(found, except) && !wait.isOver();
        found = read(condition)) {
      wait.pause();
    }
    return settle(condition, found, except, /* mayBeOnItsWay= */ true, /* areEarlier= */ true);
  }

  private List<Marker> read(String condition) throws SqlFailure, InterruptedException {
    List<Marker> found = new ArrayList<>(markers.readCommits(condition));
    found.addAll(markers.readBegun(condition));
    return found;
  }

  private boolean isAnyRecent(List<Marker> found, Set<Long> except)
      throws SqlFailure, InterruptedException {
    long last =
        lastMicros(lastSteps(found, except), Set.of(State.INTENT, State.STAGED, State.GROUPED));
    return last > 0 && db.nowMicros() - last < 1000 * RIVAL_MILLIS;
  }

  /**
   * Whether an attempt may commit, although other runs may have its version. Each stores a marker
   * before it asks, so of two attempts at least one sees the other. One that has seen this attempt
   * must fence it before it goes on.
   *
   * @param known the attempts of this run, and those that it has settled
   */
  boolean isAlone(List<Marker> own, Set<Long> known) throws SqlFailure, InterruptedException {
    Set<String> tables = own.stream().map(Marker::table).collect(Collectors.toSet());
    return (own.get(0).state() != State.INTENT || markers.isUnfenced(own.get(0)))
        && lastSteps(read(markers.ofBatch(key)), known).stream()
            .noneMatch(other -> other.state() != State.VOID && tables.contains(other.table()));
  }

  /** The same for attempts of this write, whose markers the server may lack. */
  List<Marker> ofAttempt(List<Marker> own, boolean mayBeOnItsWay)
      throws SqlFailure, InterruptedException {
    String condition =
        own.stream()
            .map(marker -> "attempt = " + marker.attempt())
            .distinct()
            .collect(Collectors.joining(" OR "));
    List<Marker> found = new ArrayList<>(own);
    found.addAll(markers.readCommits(condition));
    if (has(State.INTENT, found, Set.of())) {
      found.addAll(markers.readBegun(condition));
    }
    return settle(condition, found, Set.of(), mayBeOnItsWay, /* areEarlier= */ false);
  }

  private List<Marker> settle(
      String condition,
      List<Marker> found,
      Set<Long> except,
      boolean mayBeOnItsWay,
      boolean areEarlier)
      throws SqlFailure, InterruptedException {
    if (mayBeOnItsWay && (has(State.INTENT, found, except) || has(State.GROUPED, found, except))) {
      markers.fence();
      found.addAll(markers.readBegun(condition));
    }
    for (Wait wait = db.newWait().atMost(StagingSql.STALL_MILLIS);
        has(State.BEGUN, found, except);
        wait.pause()) {
      found.addAll(markers.readCommits(condition));
      if (!mayBeOnItsWay || wait.isOver() || !mayBeCommitting(lastSteps(found, except))) {
        break;
      }
    }
    List<Marker> outcomes = new ArrayList<>();
    for (Marker last : lastSteps(found, except)) {
      Marker outcome = outcomeOf(last, found);
      if (outcome.state() != last.state() && outcome.state().compareTo(State.COMMITTED) >= 0) {
        markers.record(key, outcome); // so that no later attempt needs another fence
        dropStaging(last.id(), found, areEarlier);
      }
      if (outcome.state() != State.VOID) {
        outcomes.add(outcome);
      }
    }
    return outcomes;
  }

  /** No fence stops a commit that has begun, but a restart of the server does. */
  private boolean mayBeCommitting(Collection<Marker> steps)
      throws SqlFailure, InterruptedException {
    long begun = lastMicros(steps, Set.of(State.BEGUN));
    return begun > 0 && begun > db.startMicros();
  }

  private static long lastMicros(Collection<Marker> steps, Set<State> states) {
    return steps.stream()
        .filter(step -> states.contains(step.state()))
        .mapToLong(Marker::micros)
        .max()
        .orElse(0);
  }

  /** The furthest step of each attempt, oldest first. */
  static Collection<Marker> lastSteps(List<Marker> markers, Set<Long> except) {
    Map<Marker.Id, Marker> last = new LinkedHashMap<>();
    markers.stream()
        .filter(marker -> !except.contains(marker.attempt()))
        .forEach(marker ->
            last.merge(
                marker.id(), marker, BinaryOperator.maxBy(Comparator.comparing(Marker::state))));
    return last.values();
  }

  private static boolean has(State state, List<Marker> markers, Set<Long> except) {
    return lastSteps(markers, except).stream().anyMatch(marker -> marker.state() == state);
  }

  private static Optional<StagedInsert> insertOf(Marker.Id id, List<Marker> markers) {
    return markers.stream()
        .filter(marker -> marker.id().equals(id) && marker.state() == State.STAGED)
        .findAny()
        .map(marker -> StagedInsert.parse(marker.note()));
  }

  private Marker outcomeOf(Marker last, List<Marker> all) throws SqlFailure, InterruptedException {
    return switch (last.state()) {
      case COMMITTED, VOID -> last;
      case INTENT -> last.as(State.VOID);
      case BEGUN -> key.isOfGroups() || hasTransactionSince(last) ? last : last.as(State.VOID);
      case GROUPED -> outcomeOfGroups(last);
      case STAGED -> last.as(outcomeOf(insertOf(last.id(), all).orElseThrow(), last));
    };
  }

  /** Renames the staging table first, so that a delayed request finds none. */
  private State outcomeOf(StagedInsert insert, Marker marker)
      throws SqlFailure, InterruptedException {
    String name = insert.rows().currentName(db).orElse(null);
    String fenced = insert.rows().stem() + "_" + Long.toHexString(marker.attempt());
    if (name != null && !name.startsWith(fenced)) {
      db.rows(StagingSql.statement("RENAME TABLE %s TO %s", name, fenced));
      name = fenced;
    }
    return switch (insert.outcome(db, name, marker.table(), marker.count())) {
      case STORED -> State.COMMITTED;
      case VOID -> State.VOID;
      case ENDED -> State.BEGUN;
      case OPEN -> State.STAGED;
    };
  }

  /** Stays GROUPED if the table has some of the groups, or may have. */
  private Marker outcomeOfGroups(Marker write) throws SqlFailure, InterruptedException {
    StoredGroups stored = groupsOf(write);
    if (stored.groups().isEmpty()) {
      return write.as(State.VOID);
    }
    return stored.rows() == write.rows()
        ? write.with(State.COMMITTED, "", stored.lastMicros())
        : write;
  }

  /** What the groups of a marker have stored. A fence must have followed that marker. */
  StoredGroups groupsOf(Marker write) throws SqlFailure, InterruptedException {
    String condition = markers.ofBatch(write.groups());
    return new StoredGroups(
        new Outcomes(db, markers, write.groups())
            .settle(
                condition,
                read(condition),
                Set.of(),
                /* mayBeOnItsWay= */ true,
                /* areEarlier= */ true));
  }

  /** An earlier write's staging table is of no further use. This write may need its own again. */
  private void dropStaging(Marker.Id id, List<Marker> all, boolean isOfEarlierWrite)
      throws SqlFailure, InterruptedException {
    StagedInsert insert = insertOf(id, all).orElse(null);
    if (insert != null && isOfEarlierWrite) {
      for (String table : db.tablesStartingWith(insert.rows().stem())) {
        db.drop(table);
      }
    }
  }

  private boolean hasTransactionSince(Marker marker) throws SqlFailure, InterruptedException {
    TableDescription table = db.find(marker.table()).orElse(null);
    return table != null
        && (table.id() != marker.count().tableId()
            || (Long) db.rows(WalMetadata.lastCommitMicros(table.name())).get(0).get(0)
                >= marker.micros());
  }
}
