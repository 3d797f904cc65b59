package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.KeptValues;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.request.VersionColumn;

/**
 * The staging table of a running write: a temporary table that collects the rows of Spark's tasks
 * before they are moved to the user's table, the target. This class creates it, works out which of
 * its rows are valid, and prepares the tables for the move.
 *
 * <p>Tasks may be retried and rows resent, so the table gets a hidden column, {@link
 * Numbering#COLUMN}, which never reaches the target. Only rows of committed task attempts are
 * valid, each once.
 *
 * <p>A server that crashes can lose rows that it has acknowledged, which only an exact count shows.
 * So the table itself removes no row of a task: the hidden column keeps rows with equal keys apart,
 * and the TTL is turned off. Both take effect when the rows have been counted.
 *
 * <p>Call {@link #addHiddenColumn} before the tasks run, and {@link #awaitRows} after them. Then
 * either the rows are copied into the target, or {@link #finish} makes a table that can take the
 * target's name. "Keys" are deduplication keys, and "times" are designated timestamps. One thread
 * at a time.
 */
public final class Staging {
  /** Bounds a transaction, which a server holds in memory during the merge. */
  private static final long TRANSACTION_BYTES = 512L << 20;

  /** An empty filter selects the rows of every task attempt. */
  private static final List<Long> ALL_ATTEMPTS = List.of();

  /** A server updates its count of duplicates just after it has applied their transaction. */
  private static final long STATISTICS_MILLIS = 2_000;

  private final StagingSql db;
  private final StagingTables names;
  private final String stagingName;

  /** The staging table as it was created, without the hidden column or columns that rows add. */
  private final TableDescription asCreated;

  /** Changes only in {@link #retarget}. */
  private TargetTable target;

  /** The staging table once all rows are applied; null before {@link #awaitRows}. */
  private TableDescription asFilled;

  /** Set by {@link #addHiddenColumn}, and reset by {@link #retarget} as the column is gone. */
  private Numbering numbering = Numbering.NONE;

  /** Stays false unless the rows are numbered. */
  private boolean serverAssignsTimestamps;

  /** One range from the first committed row to the last; empty before {@link #awaitRows}. */
  private TimeRanges span = TimeRanges.none();

  /**
   * Whether the table may hold invalid rows or duplicate keys, so that {@link #finish} must copy
   * the valid rows. Set by {@link #awaitRows}.
   */
  private boolean needsCopy;

  /** Set by {@link #awaitRows}. */
  private Map<Long, Long> rowsByAttempt = Map.of();

  /** How many valid rows {@link #awaitRows} has removed for their age. */
  private long expiredRows;

  /** The totals of the tasks if they have staged no row, and otherwise none. */
  private Committed withoutRows = Committed.NONE;

  /** Null if the last of several rows with equal keys may win. */
  private EqualKeys equalKeys;

  /** Null before {@link #finish}. */
  private FinishedTable finished;

  private KeptValues kept = KeptValues.NONE;

  /** Null unless an append compares versions. */
  private VersionColumn version;

  /**
   * Creates the staging table.
   *
   * @param createSql its CREATE TABLE; null to copy the target's definition
   */
  public Staging(StagingSql db, TargetTable target, StagingTables names, String createSql)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.target = target;
    this.names = names;
    this.stagingName = names.staging();
    if (createSql == null) {
      db.createLike(stagingName, target.table().name());
    } else {
      db.create(stagingName, createSql);
    }
    this.asCreated = db.require(stagingName);
    boolean targetExists = target.table() != null;
    if (targetExists) {
      // The connector stores the Spark types of columns whose QuestDB types are ambiguous.
      RecordedTypes.copy(db.server(), target.table(), stagingName);
    }
    if (createSql != null && target.keepsFirstRowPerKey()) {
      // The keys stay the same, but get the target's mode, SKIP.
      setKeys(stagingName, asCreated.dedupKeys());
    }
  }

  /**
   * Turns the TTL off, adds the hidden column, and makes it a key so that a resent row replaces
   * itself.
   */
  public void addHiddenColumn(Numbering how, boolean serverAssignsTimestamps)
      throws SqlFailure, InterruptedException {
    numbering = how;
    if (asCreated.ttl().isPresent()) {
      setTtl(stagingName, "0 HOURS");
    }
    if (numbering == Numbering.NONE) {
      awaitAndDescribe(stagingName);
      return;
    }
    this.serverAssignsTimestamps = serverAssignsTimestamps;
    db.addColumn(stagingName, Numbering.COLUMN, "LONG");
    Set<String> keys = new LinkedHashSet<>(asCreated.dedupKeys());
    keys.addAll(List.of(asCreated.designated().orElseThrow(), Numbering.COLUMN));
    // If the server assigns timestamps, a resent row gets a new one, and so a new key.
    boolean keysCanMergeResends = !serverAssignsTimestamps;
    // The user's keys alone would let a failed attempt's row displace a committed row.
    if (keysCanMergeResends || hasUserKeys()) {
      setKeys(stagingName, keys);
    }
    awaitAndDescribe(stagingName);
  }

  private void setTtl(String tableName, String ttl) throws SqlFailure, InterruptedException {
    db.runRepeatable(statement("ALTER TABLE %s SET TTL ", tableName) + ttl);
  }

  private boolean hasUserKeys() {
    return !asCreated.dedupKeys().isEmpty();
  }

  private void setKeys(String tableName, Collection<String> keys)
      throws SqlFailure, InterruptedException {
    String list = keys.stream().map(Sql::identifier).collect(Collectors.joining(","));
    String mode = target.keepsFirstRowPerKey() ? "SKIP" : "UPSERT";
    db.runRepeatable(
        statement("ALTER TABLE %s DEDUP ", tableName)
            + (keys.isEmpty() ? "DISABLE" : "ENABLE %s KEYS(%s)".formatted(mode, list)));
  }

  /**
   * Waits until the server has applied a table's write-ahead log, and describes the table as of
   * then.
   */
  private TableDescription awaitAndDescribe(String tableName)
      throws SqlFailure, InterruptedException {
    if (!db.awaitApplied(tableName)) {
      throw Obstacle.of("the server did not apply the new rows (see its log)");
    }
    TableDescription now = db.findAfterReplay(tableName).orElse(null);
    // If the staging table is dropped, a task's next row makes the server create another table of
    // that name, which lacks the earlier rows.
    boolean wasRecreated =
        now != null
            && tableName.equals(stagingName)
            && !now.identity().equals(asCreated.identity());
    if (now == null || wasRecreated) {
      throw Obstacle.of("its staging table was dropped");
    }
    return now;
  }

  /** Makes {@link #awaitRows} apply this rule. */
  public void reject(EqualKeys rule) {
    equalKeys = rule;
  }

  /** Waits until all rows are applied, and checks them against what the tasks have sent. */
  public NewRows awaitRows(Committed sent) throws SqlFailure, InterruptedException {
    asFilled = awaitAndDescribe(stagingName);
    Set<Long> committed = sent.tasks().stream().map(Numbering::attempt).collect(Collectors.toSet());
    StagedAttempts found = StagedAttempts.read(db, asFilled, isNumbered(), committed);
    span = found.span();
    rowsByAttempt = found.rows();
    NewRows rows = validRows(sent, committed, found);
    requireCountMatches(sent, rows.count());
    withoutRows = rows.count() == 0 ? sent : Committed.NONE;
    if (equalKeys != null) {
      equalKeys.checkMerged(asCreated, sent.rows() - sent.dropped() - rows.count());
    }
    rows = removeExpired(rows);
    if (expiredRows > 0) {
      span = StagedAttempts.read(db, asFilled, isNumbered(), committed).span();
    }
    // A cut between the two times of a restamped row would let both copies through.
    if (!rows.restamped()) {
      rows = rows.withCount(rows.count(), cuts(rows.count(), sent.bytes()));
    }
    // Without the hidden column, the staging table has merged the duplicates itself.
    if (!hasUserKeys() || !isNumbered() || keys(rows).areUnique(span)) {
      rows = rows.withUniqueKeys();
    } else {
      if (equalKeys != null) {
        equalKeys.check(keys(rows), span);
      }
      if (version == null || target.table() == null) { // otherwise NewestRows chooses
        new KeyWinners(db, asCreated, asFilled, rows).resolve(span, target.keepsFirstRowPerKey());
      }
    }
    needsCopy = !rows.attempts().isEmpty() || rows.keysMayRepeat();
    return rows;
  }

  private KeyCover keys(NewRows rows) {
    return new KeyCover(db, asCreated, asFilled, rows);
  }

  /**
   * Selects and counts the rows of the committed attempts. If the server gives a resent row a new
   * time, the row may be staged twice, so a query that takes one copy of each counts them again.
   */
  private NewRows validRows(Committed sent, Set<Long> committed, StagedAttempts found)
      throws SqlFailure, InterruptedException {
    long count = found.rowsOfCommittedAttempts();
    boolean mayHaveInvalidRows =
        sent.hadRetries() || found.hasFailedAttempts() || count > sent.rows() - sent.dropped();
    boolean filtersAttempts = isNumbered() && mayHaveInvalidRows;
    List<Long> attempts = filtersAttempts ? List.copyOf(committed) : ALL_ATTEMPTS;
    boolean restamped = filtersAttempts && serverAssignsTimestamps;
    NewRows rows = new NewRows(stagingName, attempts, restamped, count, /* cuts= */ List.of());
    return restamped ? rows.withCount(count(rows, TimeRanges.all()), rows.cuts()) : rows;
  }

  private long count(NewRows rows, TimeRanges times) throws SqlFailure, InterruptedException {
    return db.counts().countFrom(rows.stagingFromClause(asFilled, times));
  }

  /** A dropped row may be staged all the same, if a server has stored it and then rejected it. */
  private void requireCountMatches(Committed sent, long count)
      throws SqlFailure, InterruptedException {
    long missing = sent.rows() - sent.dropped() - count;
    if (count > sent.rows() || (missing > 0 && !wereMerged(missing, sent))) {
      throw Obstacle.of(
          "its tasks sent %s rows, but the staging table has %s"
              .formatted(sent.rows() - sent.dropped(), count));
    }
  }

  /**
   * Whether the server has merged so many duplicates in a table without the hidden column. Its
   * count proves nothing after a retry, because it then includes the repeated rows.
   */
  private boolean wereMerged(long missing, Committed sent) throws SqlFailure, InterruptedException {
    if (isNumbered() || !hasUserKeys() || sent.hadRetries()) {
      return false;
    }
    Wait wait = db.newWait().atMost(STATISTICS_MILLIS);
    while (db.mergedRows(stagingName) < missing) {
      if (wait.isOver()) {
        return false;
      }
      wait.pause();
    }
    return true;
  }

  /** Removes the partitions that the TTL would have removed, and returns the other rows. */
  private NewRows removeExpired(NewRows rows) throws SqlFailure, InterruptedException {
    if (asCreated.ttl().isEmpty() || span.isEmpty()) {
      return rows;
    }
    TimeRanges expired = new Partitions(db, asCreated).expired(span.end().minusNanos(1));
    if (!expired.overlaps(span)) {
      return rows;
    }
    long left = count(rows, expired.not());
    checks(rows).requireAllStillStaged(); // or that count may have missed lost rows
    db.runRepeatable(
        statement("ALTER TABLE %s DROP PARTITION WHERE ", stagingName) + expired.sql(asCreated));
    awaitAndDescribe(stagingName);
    expiredRows = rows.count() - left;
    return rows.without(expired, left);
  }

  /** Says which of the valid rows the target does not keep. Call this after the commit. */
  public List<Warning> warnings() {
    return expiryWarning().stream().toList();
  }

  private Optional<Warning> expiryWarning() {
    if (expiredRows == 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            WarningCode.ROWS_EXPIRED,
            ("%s new rows were not stored in table '%s', because they are older than its TTL of %s"
                 + " allows, counted from the newest row of this write. Filter such rows, or raise"
                 + " the TTL. %s.")
                .formatted(
                    expiredRows,
                    target.name(),
                    asCreated.ttl().orElseThrow(),
                    TableDescription.Ttl.COPY_VIEWS_FIRST)));
  }

  /**
   * The times at which to split the rows into transactions of about {@link #TRANSACTION_BYTES} or
   * less.
   */
  private List<Instant> cuts(long rows, long bytes) throws SqlFailure, InterruptedException {
    long transactions = bytes / TRANSACTION_BYTES + 1;
    long step = rows / transactions + 1;
    return db.counts().slices(asFilled, span, rows, step).stream()
        .skip(1)
        .map(TimeRanges::start)
        .toList();
  }

  /**
   * Rejects a write that would remove so many old rows, if it has had input but could use none of
   * it. An empty input may remove them, as in Delta Lake.
   */
  public void requireInputToRemove(long oldRows) {
    if (oldRows == 0) {
      return;
    }
    Committed.Skipped skipped = withoutRows.skipped();
    long invalid = skipped.invalid() + withoutRows.dropped();
    if (invalid > 0) {
      throw removesOnly(oldRows, "no row of its input is valid")
          .advising(
              "Correct the input, and run the write again. The records in dead_letter_dir have the"
                  + " reasons.");
    } else if (skipped.expired() > 0) {
      throw removesOnly(oldRows, "all rows of its input are older than the table's TTL allows")
          .advising("Correct the timestamps of the input.");
    } else if (skipped.wasBlank()) {
      throw removesOnly(oldRows, "all messages of its input are blank")
          .advising("Check the export or the feed that fills json_column.");
    }
  }

  private static Obstacle removesOnly(long oldRows, String why) {
    return Obstacle.of(
        ErrorCode.VALUE_INVALID,
        "%s, so the overwrite would remove %s and write none"
            .formatted(why, oldRows == 1 ? "a row" : oldRows + " rows"));
  }

  /** Makes an append fail if it would erase one of these values. */
  public void keep(KeptValues values) {
    kept = values;
  }

  /** Makes an append leave out its outdated rows. */
  public void compare(VersionColumn column) {
    version = column;
  }

  public Optional<VersionColumn> version() {
    return Optional.ofNullable(version);
  }

  public KeptValues kept() {
    return kept;
  }

  public boolean isNumbered() {
    return numbering != Numbering.NONE;
  }

  /** The table as it is after {@link #awaitRows}. */
  public TableDescription asFilled() {
    return asFilled;
  }

  public TableDescription asCreated() {
    return asCreated;
  }

  /** How many rows each committed attempt has staged, if the rows are numbered. */
  public Map<Long, Long> rowsByAttempt() {
    return rowsByAttempt;
  }

  public TimeRanges span() {
    return span;
  }

  /** The checks of whether the target can take these rows. Call this after {@link #awaitRows}. */
  public RowChecks checks(NewRows rows) {
    return new RowChecks(db, target, asFilled, rows, span);
  }

  /** Gives the target the columns that the rows have added, and describes the target. */
  public TableDescription addMissingColumnsToTarget() throws SqlFailure, InterruptedException {
    Map<String, String> added = new LinkedHashMap<>(asFilled.columns());
    added.keySet().removeIf(column -> target.table().columnType(column).isPresent());
    if (numbering != Numbering.NONE) {
      added.remove(Numbering.COLUMN);
    }
    if (added.isEmpty()) {
      return target.table();
    }
    String tableName = target.table().name();
    for (Map.Entry<String, String> column : added.entrySet()) {
      db.addColumn(tableName, column.getKey(), column.getValue());
    }
    TableDescription widened = awaitAndDescribe(tableName);
    copySparkTypesTo(tableName);
    return widened;
  }

  private void copySparkTypesTo(String tableName) throws SqlFailure, InterruptedException {
    RecordedTypes.record(db.server(), tableName, RecordedTypes.of(db.sql(), db.host(), asFilled));
  }

  /**
   * Returns a table with just these rows, with the TTL and without the hidden column: the staging
   * table if possible, or else a copy, in which case the staging table is dropped.
   */
  public TableDescription finish(NewRows rows) throws SqlFailure, InterruptedException {
    checks(rows).requireAllStillStaged();
    finished = needsCopy ? copyValidRows(rows) : countInPlace(rows);
    String name = needsCopy ? names.copy() : stagingName;
    if (!asFilled.ttl().equals(asCreated.ttl())) {
      setTtl(name, asCreated.ttl().orElseThrow());
    }
    TableDescription table =
        isNumbered() && !needsCopy ? dropHiddenColumn(name) : awaitAndDescribe(name);
    requireIntact(table);
    if (needsCopy) {
      db.dropWithRecordedTypes(stagingName);
    }
    return table;
  }

  private FinishedTable countInPlace(NewRows rows) throws SqlFailure, InterruptedException {
    FinishedTable counted = FinishedTable.count(db, asFilled, asCreated, rows.expired());
    if (counted.rows() < rows.count()) {
      throw Obstacle.of(RowChecks.LOST);
    }
    return counted;
  }

  private FinishedTable copyValidRows(NewRows rows) throws SqlFailure, InterruptedException {
    db.createLike(names.copy(), stagingName);
    TableDescription copy = dropHiddenColumn(names.copy());
    RecordedTypes.copy(db.server(), asFilled, copy.name());
    RowCopy filling = RowCopy.withoutLock(db, rows, copy);
    for (TimeRanges part : rows.parts(TimeRanges.all())) {
      filling.copyIntoEmptyRange(RowSet.of(part));
    }
    FinishedTable counted =
        FinishedTable.count(db, awaitAndDescribe(copy.name()), asCreated, rows.expired());
    boolean hasAllColumns = copy.columns().keySet().containsAll(columnsExceptHidden());
    if (!hasAllColumns || !filling.copiedAllRows(RowSet.of(span), counted.rows())) {
      throw Obstacle.of("the server did not copy all of the new rows (see its log)");
    }
    return counted;
  }

  /**
   * Whether the result of {@link #finish}, which may have another name by now, has lost nothing.
   */
  public boolean isIntact(TableDescription now) throws SqlFailure, InterruptedException {
    boolean hasHiddenColumn = isNumbered() && now.columns().containsKey(Numbering.COLUMN);
    return !hasHiddenColumn && finished.isIntact(db, now);
  }

  private void requireIntact(TableDescription now) throws SqlFailure, InterruptedException {
    if (!isIntact(now)) {
      throw Obstacle.of(RowChecks.LOST);
    }
  }

  private List<String> columnsExceptHidden() {
    return asFilled.columns().keySet().stream()
        .filter(column -> !column.equals(Numbering.COLUMN))
        .toList();
  }

  /**
   * Makes the result of {@link #finish} a staging table again, because another writer has created
   * the target meanwhile. Returns the staged rows.
   */
  public NewRows retarget(TargetTable rival, TableDescription table, NewRows rows)
      throws SqlFailure, InterruptedException {
    target = rival;
    numbering = Numbering.NONE;
    if (!table.name().equals(stagingName)) {
      db.runUntilDone(
          () -> db.find(stagingName).isPresent(), StagingTables.rename(table.name(), stagingName));
    }
    // The rows will be copied by the names of all columns of the target, so add the missing ones.
    for (Map.Entry<String, String> column : rival.table().columns().entrySet()) {
      if (table.columnType(column.getKey()).isEmpty()) {
        db.addColumn(stagingName, column.getKey(), column.getValue());
      }
    }
    db.requireApplied(stagingName);
    asFilled = db.repeatIfServerCrashed(identifier(stagingName), () -> db.require(stagingName));
    long count = db.counts().count(asFilled, TimeRanges.all());
    requireIntact(asFilled);
    return new NewRows(stagingName, ALL_ATTEMPTS, /* restamped= */ false, count, rows.cuts());
  }

  private TableDescription dropHiddenColumn(String tableName)
      throws SqlFailure, InterruptedException {
    setKeys(tableName, asCreated.dedupKeys());
    db.runUntilDone(
        () -> !awaitAndDescribe(tableName).columns().containsKey(Numbering.COLUMN),
        statement("ALTER TABLE %s DROP COLUMN %s", tableName, Numbering.COLUMN));
    return awaitAndDescribe(tableName);
  }
}
