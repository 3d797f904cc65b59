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
 * The staging table of a running write. One thread at a time.
 *
 * <p>An overwrite first copies the rows that count to another table if a task or a frame may have
 * been repeated, or if the table has keys and the times of two tasks overlap.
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

  /** Changes only in {@link #aimAt}. */
  private TargetTable target;

  /** The staging table once all rows are applied; null before {@link #rows}. */
  private TableDescription table;

  private Numbering numbering = Numbering.NONE;

  /** Whether numbered rows get their timestamps from the server. */
  private boolean serverTime;

  /** One range from the first committed row to the last; empty before {@link #rows}. */
  private TimeRanges span = TimeRanges.none();

  /** Whether the staging table may hold rows that the finished table must not have. */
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
      RecordedTypes.copy(db.server(), target.table(), name);
    }
    if (create != null && target.skipsKeys()) {
      setKeys(name, created.dedupKeys()); // the same keys, but in the target's SKIP mode
    }
  }

  /** Adds the hidden column. */
  void number(Numbering how, boolean timedByServer) throws SqlFailure, InterruptedException {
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

  private TableDescription requireApplied(String tableName)
      throws SqlFailure, InterruptedException {
    if (!db.awaitApplied(tableName)) {
      throw target.unchanged("the server did not apply the new rows (see its log)");
    }
    return db.findAtFloor(tableName)
        .filter(now -> !tableName.equals(name) || now.identity().equals(created.identity()))
        .orElseThrow(() -> target.unchanged("its staging table was dropped"));
  }

  /** Waits until all rows are applied, and checks them against what the tasks have sent. */
  NewRows rows(Committed sent) throws SqlFailure, InterruptedException {
    table = requireApplied(name);
    Set<Long> committed = sent.tasks().stream().map(Numbering::attempt).collect(Collectors.toSet());
    boolean numbered = numbering != Numbering.NONE;
    boolean keyed = !created.dedupKeys().isEmpty();
    boolean repeated = sent.repeated();
    long count = 0;
    for (Attempt attempt : stagedAttempts(numbered)) {
      if (numbered && !committed.contains(attempt.id())) {
        repeated = true;
        continue;
      }
      count += attempt.rows();
      Instant first = TimeRanges.time(attempt.first(), table);
      if (keyed && span.contains(first)) {
        needsCopy = true; // two tasks may have the same key
      }
      Instant start = span.isEmpty() ? first : span.start();
      span = span.or(TimeRanges.of(start, TimeRanges.time(attempt.last() + 1, table)));
    }
    boolean filtersAttempts = numbered && (repeated || count > sent.rows());
    // With the server's times, each row's number is a key, so the user's keys have merged nothing.
    boolean hasUnmergedKeys = keyed && serverTime;
    if (filtersAttempts || hasUnmergedKeys) {
      needsCopy = true;
    }
    List<Long> attempts = filtersAttempts ? List.copyOf(committed) : List.of();
    boolean restamped = filtersAttempts && serverTime;
    if (restamped) {
      NewRows uncounted = new NewRows(name, attempts, restamped, count, List.of());
      count = db.count(uncounted.from(table, TimeRanges.all()));
    }
    boolean lacksRows = count < sent.rows() && !mayHaveFewerRows(sent);
    if (count > sent.rows() || lacksRows) {
      throw target.unchanged(
          "its tasks sent %s rows, but the staging table has %s".formatted(sent.rows(), count));
    }
    List<Instant> cuts = restamped ? List.of() : cuts(count, sent.bytes());
    return new NewRows(name, attempts, restamped, count, cuts);
  }

  /** Keys, dead letters and a TTL each explain why fewer rows are staged than were sent. */
  private boolean mayHaveFewerRows(Committed sent) {
    return !created.dedupKeys().isEmpty() || sent.mayDrop() || table.ttl().isPresent();
  }

  /** The attempts that have rows, by their first time. Unnumbered rows count as one attempt. */
  private List<Attempt> stagedAttempts(boolean numbered) throws SqlFailure, InterruptedException {
    String time = "s." + identifier(table.designated().orElseThrow());
    String query =
        "SELECT %s, count(), cast(min(%s) AS long), cast(max(%2$s) AS long) FROM %s s"
            .formatted(numbered ? Numbering.ATTEMPT : "0", time, identifier(name));
    List<Attempt> found = new ArrayList<>();
    for (List<Object> row : db.readAtFloors(query)) {
      long rows = (Long) row.get(1);
      if (rows != 0) {
        found.add(new Attempt(row.get(0), rows, (Long) row.get(2), (Long) row.get(3)));
      }
    }
    found.sort(Comparator.comparingLong(Attempt::first));
    return found;
  }

  private List<Instant> cuts(long rows, long bytes) throws SqlFailure, InterruptedException {
    long transactions = bytes / TRANSACTION_BYTES + 1;
    long step = rows / transactions + 1;
    return db.slices(table, span, rows, step).stream().skip(1).map(TimeRanges::start).toList();
  }

  /** The table as it is after {@link #rows}. */
  TableDescription described() {
    return table;
  }

  TableDescription created() {
    return created;
  }

  /** From the first of the {@link #rows} to the last. */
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
    Instant newestStaged = span.edges().get(1).minusNanos(1);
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
   * else a copy.
   */
  TableDescription finished(NewRows rows) throws SqlFailure, InterruptedException {
    requireWhole(rows);
    if (!needsCopy) {
      return numbering == Numbering.NONE ? table : dropHiddenColumn(name);
    }
    db.createLike(names.copy(), name);
    TableDescription copy = dropHiddenColumn(names.copy());
    recordTypes(copy.name());
    RowCopy filling = new RowCopy(db, rows, copy, null);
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
   * Makes the {@link #finished} table a staging table again, because another writer has created the
   * target meanwhile. Returns the staged rows.
   */
  NewRows aimAt(TargetTable rival, TableDescription finished, NewRows rows)
      throws SqlFailure, InterruptedException {
    target = rival;
    numbering = Numbering.NONE;
    if (!finished.name().equals(name)) {
      db.until(() -> db.find(name).isPresent(), StagingTables.rename(finished.name(), name));
    }
    for (Map.Entry<String, String> column : rival.table().columns().entrySet()) {
      if (finished.columnType(column.getKey()).isEmpty()) {
        db.repeatable(
            statement("ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s ", name, column.getKey())
                + column.getValue());
      }
    }
    db.requireApplied(name);
    table = db.untilSteady(identifier(name), () -> db.require(name));
    return new NewRows(name, List.of(), false, db.count(table, TimeRanges.all()), rows.cuts());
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
