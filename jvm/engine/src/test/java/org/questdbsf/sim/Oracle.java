package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.testserver.Release;

/**
 * Judges a simulation by what the writers were given and what the model server has stored. It uses
 * no code of the product. Each excuse that it accepts ends in time, and is a limit that
 * docs/exactly-once.md or docs/internals/protocol.md states.
 */
final class Oracle {
  /** The kinds of failure. Their names in lower case are the keys of {@code make simulate}. */
  enum Failure {
    LOST,
    ALTERED,
    DOUBLED_WITHOUT_CAUSE,
    STALE,
    STUCK
  }

  record Finding(Failure failure, String text) {}

  /** A row that a writer has taken. */
  private static final class Written {
    final Map<String, Object> values;
    final String table;
    final int writer;
    final long batch;
    final List<ModelConnection> storedBy = new ArrayList<>();
    boolean refused; // for its values, and not stored since
    boolean lettered;
    boolean released;
    ModelConnection discardedBy;
    ModelTable discardedFrom;
    long discardedAt;
    boolean sentBeforeDrop;

    Written(Map<String, Object> values, String table, int writer, long batch) {
      this.table = table;
      this.values = values;
      this.writer = writer;
      this.batch = batch;
    }
  }

  /** An SQL answer or an OK, from which a writer may have learnt that a table is unchanged. */
  private record News(long madeAt, long validUntil) {}

  private record Period(long from, long to) {}

  private record Commit(ModelConnection by, ModelTable table) {}

  /** A version of a table that SQL has shown to the writer of a connection. */
  private record Shown(ModelConnection to, ModelTable.Schema schema) {}

  final List<Finding> findings = new ArrayList<>();

  /** The hazards that this simulation has met, and the excuses that it has needed. */
  final Set<String> reached = new TreeSet<>();

  private final Scheduler time;
  private final History history;
  private final Map<Long, Written> rows = new HashMap<>();
  private final Map<ModelConnection, Resends> resends = new HashMap<>();
  private final Map<Integer, ModelConnection> newestConnections = new HashMap<>(); // by writer
  private final Set<ModelConnection> disturbed = new HashSet<>();
  private final Set<ModelConnection> withUnknownTable = new HashSet<>();
  private final List<ModelTable> tables = new ArrayList<>();
  private final Map<ModelTable, Long> removedAt = new HashMap<>();
  private final List<Shown> shown = new ArrayList<>();
  private final Map<String, Long> replacedAt = new HashMap<>();
  private final List<News> news = new ArrayList<>();
  private final List<Period> refusals = new ArrayList<>(); // a 401, or no SQL at all
  private final List<Long> finalRefusals = new ArrayList<>(); // of a login that has never worked
  private final List<Commit> commits = new ArrayList<>();
  private final ArrivalOrder arrivals;
  private long slowestAnswerNanos;
  private long lookupServesNanos = Scheduler.SECOND;

  Oracle(Scheduler time, History history) {
    this.time = time;
    this.history = history;
    this.arrivals = new ArrivalOrder(history);
  }

  void fail(Failure failure, String text) {
    findings.add(new Finding(failure, "at " + time.now() / Scheduler.MILLI + " ms, " + text));
  }

  void written(Map<String, Object> values, String table, int writer, long batch) {
    rows.putIfAbsent((Long) values.get("n"), new Written(values, table, writer, batch));
  }

  void created(ModelTable table) {
    tables.add(table);
  }

  /** Checks the cause that a writer gives for a new connection. Slow SQL justifies no timeout. */
  void dials(String writer, String state) {
    if (state.contains("ack_timeout_millis") && !history.has(Verb.STALL, Verb.BUSY)) {
      fail(Failure.STUCK, writer + " has given up a connection that answers: " + state);
    }
  }

  void opened(ModelConnection connection, int writer) {
    newestConnections.put(writer, connection);
  }

  Resends resends(ModelConnection connection) {
    return resends.computeIfAbsent(connection, key -> new Resends(time));
  }

  /** Records that the server has refused a row's frame for its values. */
  void refused(Map<String, Object> values) {
    Optional.ofNullable(rows.get((Long) values.get("n"))).ifPresent(row -> row.refused = true);
  }

  boolean isLettered(long number) {
    return rows.get(number).lettered;
  }

  /** Checks a dead letter, which the writer has asked to save at {@code decidedAt}. */
  void lettered(Map<String, Object> values, long decidedAt) {
    Written row = rows.get((Long) values.get("n"));
    row.lettered = true;
    reached.add("dead letter");
    if (!row.refused && tables.stream().noneMatch(table -> isMisfit(row, table, decidedAt))) {
      fail(Failure.LOST, "row " + row.values + " is a dead letter without a cause");
    }
    if (!row.values.equals(values)) {
      fail(Failure.ALTERED, "the dead letter of " + row.values + " has " + values);
    }
  }

  /** Whether a row does not fit a version of its table that the writer may take to be current. */
  private boolean isMisfit(Written row, ModelTable table, long at) {
    if (!table.firstName().equals(row.table)) {
      return false;
    }
    long outdatedAt = removedAt.getOrDefault(table, at);
    for (int i = table.schemas.size() - 1; i >= 0; i--) {
      ModelTable.Schema version = table.schemas.get(i);
      if (!version.fits(row.values)) {
        return at <= unknownUntil(outdatedAt) || lacksLogin(newestConnections.get(row.writer), at);
      }
      outdatedAt = version.at();
    }
    return false;
  }

  void garbled(String why) {
    fail(Failure.ALTERED, "the server cannot read a message: " + why);
  }

  /** Records a fault after which a connection's outstanding OKs may never arrive. */
  void broken(ModelConnection connection, String cause) {
    disturbed.add(connection);
    resends(connection).excuseUnacknowledged(cause);
  }

  /** Records a fault that also voids the OKs which wait for a lookup. */
  void disturbed(ModelConnection connection, String cause) {
    disturbed.add(connection);
    resends(connection).excuseInDoubt(cause);
  }

  /** Records that a table is dropped or renamed. */
  void replaced(ModelTable table) {
    disturbed.addAll(table.writers);
    removedAt.put(table, time.now());
    replacedAt.put(table.firstName(), time.now());
    excuseUnprovable();
  }

  /** Such a commit looks like a loss, unless SQL knows the table from before the first frame. */
  void committedEarly(
      ModelConnection connection,
      ModelTable table,
      List<ModelConnection.Row> sent,
      long firstSentAt) {
    reached.add("commit left out of its OK");
    disturbed.add(connection);
    sent.forEach(row -> resends(connection).leftUnnamed((Long) row.values().get("n")));
    if (table.byFrame
        || firstSentAt <= unknownUntil(table.schemas.get(0).at())
        || lacksLogin(connection, firstSentAt)) {
      withUnknownTable.add(connection);
    }
    excuseUnprovable();
  }

  /** OKs are cumulative, so a frame that no OK can prove affects all rows in doubt beside it. */
  private void excuseUnprovable() {
    newestConnections.forEach((writer, connection) -> {
      if (waitsForReplacedTable(writer, connection)) {
        disturbed(connection, "replaced table");
      } else if (!resends(connection).hasUnnamedInDoubt()) {
        withUnknownTable.remove(connection);
      } else if (lacksLogin(connection, time.now())) {
        disturbed(connection, "unnamed commit without SQL");
      } else if (withUnknownTable.contains(connection)) {
        disturbed(connection, "unnamed commit to an unknown table");
      }
    });
  }

  private boolean waitsForReplacedTable(int writer, ModelConnection connection) {
    long since = connection.openedAt - Scheduler.SECOND; // a lookup may precede the connection
    return !replacedAt.isEmpty()
        && rows.values().stream()
            .filter(row -> row.writer == writer && !row.released)
            .anyMatch(row -> replacedAt.getOrDefault(row.table, Long.MIN_VALUE) >= since);
  }

  /** Records the end of a connection. */
  void disconnected(ModelConnection connection) {
    resends(connection).ended();
    excuseUnprovable();
  }

  /**
   * Records that the server has said something at one time, which has arrived now. A writer relies
   * on an answer for a second, or for three times its duration if an earlier answer was as slow.
   */
  void told(long madeAt, long askedAt) {
    long took = time.now() - askedAt;
    lookupServesNanos = Math.max(Scheduler.SECOND, 3 * Math.min(took, slowestAnswerNanos));
    slowestAnswerNanos = Math.max(slowestAnswerNanos, took);
    news.add(new News(madeAt, time.now() + lookupServesNanos));
  }

  /** Records the columns that a lookup for a connection has found. */
  void shown(ModelConnection connection, ModelTable.Schema schema) {
    shown.add(new Shown(connection, schema));
  }

  /** Records that SQL has refused a login. One that has expired is tried again, and no other. */
  void loginRefused(boolean expired) {
    refusals.add(new Period(time.now(), time.now() + lookupServesNanos));
    if (!expired) {
      finalRefusals.add(time.now());
    }
    excuseUnprovable();
  }

  /**
   * Whether a connection may have been without SQL at a time. A refusal serves as long as an answer
   * does, and a final one until the connection ends.
   */
  boolean lacksLogin(ModelConnection connection, long at) {
    return refusals.stream().anyMatch(refused -> refused.from <= at && at <= refused.to)
        || finalRefusals.stream().anyMatch(it -> connection.openedAt <= it && it <= at);
  }

  void discarded(ModelConnection connection, ModelTable table, List<ModelConnection.Row> lost) {
    for (ModelConnection.Row one : lost) {
      Written row = rows.get((Long) one.values().get("n"));
      if (row != null) {
        reached.add("acknowledged and discarded");
        row.discardedBy = connection;
        row.discardedFrom = table;
        row.discardedAt = time.now();
        row.sentBeforeDrop = one.sentAt() <= table.droppedAt;
      }
    }
  }

  void committed(
      ModelConnection connection,
      ModelTable table,
      List<ModelConnection.Row> sent,
      List<Map<Integer, Object>> cells) {
    commits.add(new Commit(connection, table));
    if (sent.size() > 2) {
      reached.add("shared commit");
    }
    for (int i = 0; i < sent.size(); i++) {
      long number = (Long) sent.get(i).values().get("n");
      Written row = rows.get(number);
      if (row == null && number >= 0) {
        fail(Failure.ALTERED, "nobody has written " + sent.get(i).values());
      } else if (row != null) {
        checkOnce(number, row, connection);
        arrivals.stored(
            table, (Long) row.values.get(""), new ArrivalOrder.Row(number, row.writer, row.batch));
        checkValues(row, connection, table, cells.get(i), sent.get(i).sentAt());
      }
      resends(connection).stored(number);
    }
    excuseUnprovable();
  }

  private void checkOnce(long number, Written row, ModelConnection connection) {
    if (!row.storedBy.isEmpty()) {
      ModelConnection before = row.storedBy.get(row.storedBy.size() - 1);
      Optional<String> cause = resends(before).cause(number);
      if (cause.isEmpty()) {
        fail(Failure.DOUBLED_WITHOUT_CAUSE, "row " + row.values + " is stored again");
      } else {
        reached.add("doubled after " + cause.get());
      }
    }
    row.refused = false;
    row.storedBy.add(connection);
  }

  private void checkValues(
      Written row,
      ModelConnection connection,
      ModelTable table,
      Map<Integer, Object> cells,
      long sentAt) {
    ModelTable.Schema schema = table.schema();
    row.values.forEach((name, value) -> {
      String column = name.isEmpty() ? table.designated : name;
      ModelTable.Column to = schema.columns().get(column);
      Object stored = to == null ? null : ModelTable.cast(cells.get(to.number()), to.type());
      long changedAt = lastChange(table, column);
      if (value.equals(stored) || isInWindow(connection, changedAt, sentAt)) {
        return;
      } else if (isChangedTwice(table, column, connection)) {
        reached.add("altered by two changes between lookups");
      } else {
        altered(row, "has " + column + "=" + stored, sentAt - changedAt);
      }
    });
    // The server recreates a dropped table without keys, which the writer restores afterwards.
    boolean needsKeys = history.writers().get(row.writer) == History.Kind.KEYED;
    if (needsKeys && !schema.keys().contains("n") && !table.byFrame) {
      int since = table.schemas.size() - 1;
      while (since > 0 && !table.schemas.get(since - 1).keys().contains("n")) {
        since--;
      }
      long changedAt = table.schemas.get(since).at();
      if (!isInWindow(connection, changedAt, sentAt)) {
        altered(row, "meets the keys " + schema.keys(), sentAt - changedAt);
      }
    }
  }

  private void altered(Written row, String how, long nanosAfterChange) {
    long millis = nanosAfterChange / Scheduler.MILLI;
    fail(Failure.ALTERED, "row " + row.values + " " + how + ", " + millis + " ms after a change");
  }

  /**
   * QuestDB 10.0 keeps the columns that a table had at a connection's last commit. The writer
   * cannot tell that they are outdated if a column has changed twice with no lookup between: before
   * and after that commit, or away and back again afterwards.
   */
  private boolean isChangedTwice(ModelTable table, String column, ModelConnection connection) {
    List<ModelTable.Schema> versions = table.schemas;
    List<Integer> changes =
        IntStream.range(1, versions.size())
            .filter(i ->
                !Objects.equals(
                    versions.get(i - 1).columns().get(column),
                    versions.get(i).columns().get(column)))
            .boxed()
            .toList();
    int kept = versions.indexOf(connection.committedBy);
    int next = (int) changes.stream().filter(change -> change <= kept).count();
    IntPredicate isUnseen =
        i ->
            i >= 0
                && i + 1 < changes.size()
                && versions.get(changes.get(i)).by() != connection
                && versions.subList(changes.get(i), changes.get(i + 1)).stream()
                    .noneMatch(version -> shown.contains(new Shown(connection, version)));
    return history.release() == Release.V10_0 && (isUnseen.test(next - 1) || isUnseen.test(next));
  }

  /** When a column last came, went or got another type. */
  private static long lastChange(ModelTable table, String column) {
    int since = table.schemas.size() - 1;
    ModelTable.Column now = table.schema().columns().get(column);
    while (since > 0 && Objects.equals(now, table.schemas.get(since - 1).columns().get(column))) {
      since--;
    }
    return table.schemas.get(since).at();
  }

  /** Until when a writer may rely on an answer from before a change. */
  private long unknownUntil(long changedAt) {
    long end = changedAt;
    for (News one : news) {
      if (one.madeAt <= changedAt) {
        end = Math.max(end, one.validUntil);
      }
    }
    return end + (history.has(Verb.BATCH) ? Math.max(0, history.skew()) * Scheduler.MILLI : 0);
  }

  /** A frame may meet a change that the writer could not know of. */
  private boolean isInWindow(ModelConnection connection, long changedAt, long sentAt) {
    if (sentAt <= unknownUntil(changedAt)) {
      reached.add("altered within a lookup's window");
    } else if (lacksLogin(connection, sentAt)) {
      reached.add("altered without a login for SQL");
    } else {
      return false;
    }
    return true;
  }

  /** Checks a row that its writer has let go of. */
  void released(long number) {
    Written row = rows.get(number);
    row.released = true;
    row.storedBy.forEach(connection -> resends(connection).released(number));
    if (!row.storedBy.isEmpty() || row.lettered) {
      return;
    }
    boolean blind = row.discardedBy != null && lacksLogin(row.discardedBy, row.discardedAt);
    boolean hidden =
        row.discardedBy != null
            && (lacksLogin(row.discardedBy, time.now())
                || resends(row.discardedBy).hasEndedWithoutSql())
            && commits.stream()
                .anyMatch(other ->
                    other.by != row.discardedBy
                        && other.table.id > row.discardedFrom.id
                        && other.table.firstName().equals(row.discardedFrom.firstName()));
    if (hidden) {
      reached.add("lost without SQL beside another writer");
    } else if (blind && row.sentBeforeDrop) {
      reached.add("dropped with its table"); // the same as if it had arrived a moment sooner
    } else {
      fail(Failure.LOST, "row " + row.values + " is released, and stored nowhere");
    }
  }

  /**
   * Records that a closing writer has given a lookup up. The lookup counts as failed after a second
   * and four round trips, or after four seconds.
   */
  void abandonedLookup(ModelConnection connection, long waitingSince) {
    long timeout = Math.min(1000 + 8L * history.latency(), 4000) * Scheduler.MILLI;
    resends(connection).lookupEnded(time.now() - waitingSince >= timeout);
  }

  /** Records that a writer has failed, and will not send its other rows. */
  void ended(int writer) {
    arrivals.ended(writer);
  }

  /** Takes the warning that rows go ahead of those of a failed writer. */
  void outOfReach(String warning) {
    reached.add("went ahead of a halted slot");
  }

  /** Call this when all writers have drained or failed. */
  void checkOrder() {
    arrivals.stale(number -> rows.get(number).lettered).forEach(text -> fail(Failure.STALE, text));
  }

  boolean isDisturbed(ModelConnection connection) {
    return disturbed.contains(connection);
  }
}
