package org.questdbsf.staged;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * The staging table of a running write: a temporary table that collects the rows of Spark's tasks
 * before they are moved to the user's table, the target. This class creates it, works out which of
 * its rows are valid, and checks that the target can take them.
 *
 * <p>Tasks may be retried and rows resent, so the table gets a hidden column, {@link
 * Numbering#COLUMN}, which holds each row's task attempt and its number within the attempt. Only
 * rows of committed attempts are valid, each once.
 *
 * <p>Call {@link #addHiddenColumn} before the tasks run, and {@link #awaitRows} after them. Then
 * either the rows are copied into the target, or {@link #finish} makes a table that can take the
 * target's name. "Keys" are deduplication keys, and "times" are designated timestamps. One thread
 * at a time.
 */
final class Staging {
  /** Bounds a transaction, which a server holds in memory during the merge. */
  private static final long TRANSACTION_BYTES = 512L << 20;

  static final String LOST = "the server has lost rows of the staging table";

  private final StagingSql db;
  private final StagingTables names;
  private final String name;

  /** The staging table as it was created, without the hidden column or columns that rows add. */
  private final TableDescription created;

  /** Changes only in {@link #retarget}. */
  private TargetTable target;

  /** The staging table once all rows are applied; null before {@link #awaitRows}. */
  private TableDescription table;

  private Numbering numbering = Numbering.NONE;

  /** Whether numbered rows get their timestamps from the server. */
  private boolean serverTime;

  /** One range from the first committed row to the last; empty before {@link #awaitRows}. */
  private TimeRanges span = TimeRanges.none();

  /**
   * Whether the table may hold invalid rows or duplicate keys, so that {@link #finish} must copy
   * the valid rows.
   */
  private boolean needsCopy;

  /** The staged rows of one task attempt, with their first and last stored timestamp. */
  private record Attempt(Object id, long rows, long first, long last) {}

  /**
   * Creates the staging table with the statement {@code create}, or like the target if there is no
   * statement.
   */
  Staging(StagingSql db, TargetTable target, StagingTables names, String create)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.target = target;
    this.names = names;
    this.name = names.staging();
    if (create == null) {
      db.createLike(name, target.table().name());
    } else {
      db.create(name, create);
    }
    this.created = db.require(name);
    if (target.table() != null) {
      // The connector stores the Spark types of columns whose QuestDB types are ambiguous.
      RecordedTypes.copy(db.server(), target.table(), name);
    }
    if (create != null && target.skipsKeys()) {
      // The target keeps the first row of each key (DEDUP SKIP), so this table must too.
      setKeys(name, created.dedupKeys());
    }
  }

  /** Adds the hidden column, and makes it a key so that a resent row replaces itself. */
  void addHiddenColumn(Numbering how, boolean timedByServer)
      throws SqlFailure, InterruptedException {
    numbering = how;
    if (numbering != Numbering.NONE) {
      serverTime = timedByServer;
      db.repeatable(
          statement("ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s LONG", name, Numbering.COLUMN));
      Set<String> keys = new LinkedHashSet<>(created.dedupKeys());
      keys.addAll(List.of(created.designated().orElseThrow(), Numbering.COLUMN));
      // With the server's times, a resent row gets a new time, so keys cannot merge repeats.
      // But keys that exist already must get the hidden column, or they would merge attempts.
      if (!serverTime || !created.dedupKeys().isEmpty()) {
        setKeys(name, keys);
      }
      requireApplied(name);
    }
  }

  private void setKeys(String tableName, Collection<String> keys)
      throws SqlFailure, InterruptedException {
    String list = keys.stream().map(Sql::identifier).collect(Collectors.joining(","));
    String mode = target.skipsKeys() ? "SKIP" : "UPSERT";
    db.repeatable(
        statement("ALTER TABLE %s DEDUP ", tableName)
            + (keys.isEmpty() ? "DISABLE" : "ENABLE %s KEYS(%s)".formatted(mode, list)));
  }

  /**
   * Waits until the server has applied a table's write-ahead log, and describes the table as of
   * then.
   */
  private TableDescription requireApplied(String tableName)
      throws SqlFailure, InterruptedException {
    if (!db.awaitApplied(tableName)) {
      throw target.unchanged("the server did not apply the new rows (see its log)");
    }
    TableDescription now = db.findAtFloor(tableName).orElse(null);
    // If the staging table is dropped, a task's next row makes the server create another table of
    // that name, which lacks the earlier rows.
    boolean wasRecreated =
        now != null && tableName.equals(name) && !now.identity().equals(created.identity());
    if (now == null || wasRecreated) {
      throw target.unchanged("its staging table was dropped");
    }
    return now;
  }

  /** Waits until all rows are applied, and checks them against what the tasks have sent. */
  NewRows awaitRows(Committed sent) throws SqlFailure, InterruptedException {
    table = requireApplied(name);
    Set<Long> committed = sent.tasks().stream().map(Numbering::attempt).collect(Collectors.toSet());
    boolean numbered = numbering != Numbering.NONE;
    List<Attempt> staged = stagedAttempts(numbered);
    List<Attempt> valid =
        staged.stream().filter(attempt -> !numbered || committed.contains(attempt.id())).toList();
    long count = valid.stream().mapToLong(Attempt::rows).sum();
    boolean tasksOverlap = extendSpan(valid);

    boolean hasFailedAttempts = valid.size() < staged.size();
    boolean filtersAttempts =
        numbered && (sent.repeated() || hasFailedAttempts || count > sent.rows());
    // The hidden column is a key too, so equal keys of two tasks have not been merged. With the
    // server's times it differs for every row, so not even those of one task have.
    boolean mayHaveDuplicateKeys = !created.dedupKeys().isEmpty() && (tasksOverlap || serverTime);
    needsCopy |= filtersAttempts || mayHaveDuplicateKeys;

    List<Long> attemptFilter = filtersAttempts ? List.copyOf(committed) : List.of();
    // The server stamps a resent row with a new time, so the row is staged twice. Such rows are
    // counted again, by a query that takes one copy of each. They are copied in one transaction,
    // because a cut between the two times would let both copies through.
    boolean restamped = filtersAttempts && serverTime;
    if (restamped) {
      NewRows uncounted = new NewRows(name, attemptFilter, restamped, count, List.of());
      count = db.count(uncounted.from(table, TimeRanges.all()));
    }
    requireCountMatches(sent, count);
    List<Instant> cuts = restamped ? List.of() : cuts(count, sent.bytes());
    return new NewRows(name, attemptFilter, restamped, count, cuts);
  }

  /**
   * Extends {@link #span} over attempts that are sorted by their first time. Returns whether any of
   * them overlap in time.
   */
  private boolean extendSpan(List<Attempt> attempts) {
    boolean overlap = false;
    for (Attempt attempt : attempts) {
      Instant first = TimeRanges.time(attempt.first(), table);
      Instant endExclusive = TimeRanges.time(attempt.last() + 1, table);
      overlap |= span.contains(first);
      Instant start = span.isEmpty() ? first : span.start();
      span = span.or(TimeRanges.of(start, endExclusive));
    }
    return overlap;
  }

  private void requireCountMatches(Committed sent, long count) {
    boolean lacksRows = count < sent.rows() && !mayHaveFewerRows(sent);
    if (count > sent.rows() || lacksRows) {
      throw target.unchanged(
          "its tasks sent %s rows, but the staging table has %s".formatted(sent.rows(), count));
    }
  }

  /**
   * Keys, bad rows that were set aside, and a TTL each explain why fewer rows are staged than were
   * sent.
   */
  private boolean mayHaveFewerRows(Committed sent) {
    return !created.dedupKeys().isEmpty() || sent.mayDrop() || table.ttl().isPresent();
  }

  /** The attempts that have rows, by their first time. Unnumbered rows count as one attempt. */
  private List<Attempt> stagedAttempts(boolean numbered) throws SqlFailure, InterruptedException {
    String time = "s." + identifier(table.designated().orElseThrow());
    String query =
        "SELECT %s, count(), cast(min(%s) AS long), cast(max(%s) AS long) FROM %s s"
            .formatted(numbered ? Numbering.ATTEMPT : "0", time, time, identifier(name));
    List<Attempt> found = new ArrayList<>();
    for (List<Object> row : db.readAtFloors(query)) { // waits out a log replay after a crash
      long rows = (Long) row.get(1);
      if (rows != 0) {
        found.add(new Attempt(row.get(0), rows, (Long) row.get(2), (Long) row.get(3)));
      }
    }
    found.sort(Comparator.comparingLong(Attempt::first));
    return found;
  }

  /**
   * The times at which to split the rows into transactions of about {@link #TRANSACTION_BYTES} or
   * less.
   */
  private List<Instant> cuts(long rows, long bytes) throws SqlFailure, InterruptedException {
    long transactions = bytes / TRANSACTION_BYTES + 1;
    long step = rows / transactions + 1;
    return db.slices(table, span, rows, step).stream().skip(1).map(TimeRanges::start).toList();
  }

  /** The table as it is after {@link #awaitRows}. */
  TableDescription described() {
    return table;
  }

  TableDescription created() {
    return created;
  }

  /** From the first committed row to the last. */
  TimeRanges span() {
    return span;
  }

  /** Refuses to go on if rows have left the staging table's log, as in a power cut. */
  void requireWhole(NewRows rows) throws SqlFailure, InterruptedException {
    if (!rows.areStaged(db, table)) {
      throw target.unchanged(LOST);
    }
  }

  /** Refuses rows that are not within the times which the write replaces. */
  void requireWithin(NewRows rows, TimeRanges times) throws SqlFailure, InterruptedException {
    long outside = countIn(rows, times.not());
    if (outside > 0) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          ("%s new rows are outside the range that this write replaces, which is %s; the rows run"
                  + " %s. Table '%s' is unchanged. Filter the rows, or widen the condition.")
              .formatted(outside, times, span, target.name()));
    }
  }

  /** Refuses rows that the target would take and discard, unless their partitions go first. */
  void requireWritable(NewRows rows, TimeRanges removed) throws SqlFailure, InterruptedException {
    if (removed.covers(span)) {
      return;
    }
    TimeRanges readOnly = target.partitions().readOnly().and(removed.not()).and(span);
    long refused = countIn(rows, readOnly);
    if (refused > 0) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          ("%s new rows are in read-only partitions, %s: the server would acknowledge and discard"
                  + " them. Table '%s' is unchanged. Filter such rows, or make the partitions"
                  + " writable.")
              .formatted(refused, readOnly, target.name()));
    }
  }

  /**
   * Refuses rows whose partitions the target's TTL would remove at once. A task cannot check this,
   * since it sees only its own rows.
   */
  void requireUnexpired(NewRows rows, TimeRanges replaced) throws SqlFailure, InterruptedException {
    TableDescription into = target.table();
    if (into.ttl().isEmpty() || span.isEmpty()) {
      return;
    }
    Instant newest = db.newest(into, replaced.not()).orElse(Instant.EPOCH);
    Instant spanEndExclusive = span.edges().get(1);
    Instant newestStaged = spanEndExclusive.minusNanos(1);
    TimeRanges expired =
        target.partitions().expired(Collections.max(List.of(newest, newestStaged)));
    long refused = countIn(rows, expired);
    if (refused > 0) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          ("%s new rows are older than the table's TTL allows, %s: the server would acknowledge and"
                  + " discard them. Table '%s' is unchanged. Filter such rows, or raise the TTL.")
              .formatted(refused, expired, target.name()));
    }
  }

  private long countIn(NewRows rows, TimeRanges times) throws SqlFailure, InterruptedException {
    return times.overlaps(span) ? db.count(rows.from(table, times)) : 0;
  }

  /** Gives the target the columns that the rows have added, and describes the target. */
  TableDescription widenTarget() throws SqlFailure, InterruptedException {
    Map<String, String> added = new LinkedHashMap<>(table.columns());
    added.keySet().removeIf(column -> target.table().columnType(column).isPresent());
    if (numbering != Numbering.NONE) {
      added.remove(Numbering.COLUMN);
    }
    if (added.isEmpty()) {
      return target.table();
    }
    String tableName = target.table().name();
    for (Map.Entry<String, String> column : added.entrySet()) {
      db.repeatable(
          statement("ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s ", tableName, column.getKey())
              + column.getValue());
    }
    TableDescription widened = requireApplied(tableName);
    recordTypes(tableName);
    return widened;
  }

  private void recordTypes(String tableName) throws SqlFailure, InterruptedException {
    RecordedTypes.record(db.server(), tableName, RecordedTypes.of(db.sql(), db.host(), table));
  }

  /**
   * Returns a table with just these rows and no hidden column: the staging table if possible, or
   * else a copy, in which case the staging table is dropped.
   */
  TableDescription finish(NewRows rows) throws SqlFailure, InterruptedException {
    requireWhole(rows);
    if (!needsCopy) {
      return numbering == Numbering.NONE ? table : dropHiddenColumn(name);
    }
    db.createLike(names.copy(), name);
    TableDescription copy = dropHiddenColumn(names.copy());
    recordTypes(copy.name());
    RowCopy filling = new RowCopy(db, rows, copy, /* claim= */ null);
    for (TimeRanges part : rows.parts(TimeRanges.all())) {
      filling.fill(part);
    }
    requireApplied(copy.name());
    boolean hasAllColumns = copy.columns().keySet().containsAll(ownColumns());
    if (!hasAllColumns || !filling.hasArrived(span, db.count(copy, span))) {
      throw target.unchanged("the server did not copy all of the new rows (see its log)");
    }
    db.discard(name);
    return copy;
  }

  private List<String> ownColumns() {
    return table.columns().keySet().stream()
        .filter(column -> !column.equals(Numbering.COLUMN))
        .toList();
  }

  /**
   * Makes the result of {@link #finish} a staging table again, because another writer has created
   * the target meanwhile. Returns the staged rows.
   */
  NewRows retarget(TargetTable rival, TableDescription finished, NewRows rows)
      throws SqlFailure, InterruptedException {
    target = rival;
    numbering = Numbering.NONE;
    if (!finished.name().equals(name)) {
      db.until(() -> db.find(name).isPresent(), StagingTables.rename(finished.name(), name));
    }
    // The rows will be copied by the names of all columns of the target, so add the missing ones.
    for (Map.Entry<String, String> column : rival.table().columns().entrySet()) {
      if (finished.columnType(column.getKey()).isEmpty()) {
        db.repeatable(
            statement("ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s ", name, column.getKey())
                + column.getValue());
      }
    }
    db.requireApplied(name);
    table = db.untilSteady(identifier(name), () -> db.require(name));
    return new NewRows(
        name, List.of(), /* restamped= */ false, db.count(table, TimeRanges.all()), rows.cuts());
  }

  private TableDescription dropHiddenColumn(String tableName)
      throws SqlFailure, InterruptedException {
    setKeys(tableName, created.dedupKeys());
    db.until(
        () -> !requireApplied(tableName).columns().containsKey(Numbering.COLUMN),
        statement("ALTER TABLE %s DROP COLUMN %s", tableName, Numbering.COLUMN));
    return requireApplied(tableName);
  }
}
