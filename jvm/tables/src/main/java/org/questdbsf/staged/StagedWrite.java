package org.questdbsf.staged;

import static org.questdbsf.staged.Plan.addIf;

import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.staged.server.RowSet;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;
import org.slf4j.Logger;

/**
 * Runs an overwrite, an atomic append or a table's creation on Spark's driver. The tasks write to a
 * temporary staging table, whose rows reach the user's table, the target, only when all are there.
 * The calls come in this order:
 *
 * <ol>
 *   <li>{@link #prepare}. A DELETE then needs only {@link #delete}.
 *   <li>{@link #defineTable}, if the write brings its own definition of the table.
 *   <li>Before the tasks run: {@link #chooseNumbering}, then {@link #open}; also {@link
 *       #guardReadRows} and {@link #expectFreshIds} where they apply.
 *   <li>{@link #commit}, and in any case {@link #close}.
 * </ol>
 *
 * <p>"Times" are ranges of the designated timestamp. A write locks its times, and shows by a
 * heartbeat that it is alive. If it dies, the next write finishes its work. A swap commits by
 * renaming the staging table to replace the target. A rival is another writer that creates the
 * table before this write can.
 *
 * <p>Each step that may change the target returns an {@link Outcome}, from which {@link Ending}
 * derives the error and the cleanup. Blocking, and interruptible within the limits of {@link
 * InterruptHold}; one thread at a time.
 */
public final class StagedWrite {
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);

  /** How long a change may go on after an interrupt. */
  private static final long GRACE_MILLIS = 20_000;

  private final SqlOverHttp sql;
  private final List<Endpoint> hosts;
  private final long timeoutMillis;

  private final InterruptHold hold;
  private final Heartbeat heartbeat = new Heartbeat();
  private final List<String> notes = new ArrayList<>();
  private Consumer<String> warnings = text -> LOG.warn("{}", text);
  private String markPrefix = ReadMark.PREFIX;
  private Consumer<String> steps = step -> {};

  // The request, which setReplaced() and defineTable() may revise.
  private Replaced replaced; // which old rows go; None for an append
  private Plan.Aim aim; // follows from `replaced`, unless the write defines the table
  private TableCreation.IfNameTaken ifTableExists; // null unless the write is a creation

  // Set by prepare().
  private StagingSql db;
  private Leftovers otherWrites;
  private boolean anyHostRefused;

  // Set by useTarget(): in prepare(), and again for a rival's table.
  private StagingTables names; // until then, the target's name is in the user's spelling
  private CommitContext context; // holds the target and the lock

  // Set before the tasks run.
  private Staging staging; // null until defineTable() or open()
  private boolean isSwapCandidate; // all rows go, and both tables have the same definition
  private Numbering numbering = Numbering.NONE;
  private boolean timedByServer; // the rows get their timestamps from the server
  private FreshIds freshIds; // null unless the tasks generate UUIDs for null keys

  // How far the write has come, for close().
  private boolean lateRowsMayArrive; // killed tasks or lost connections may still deliver rows
  private boolean mayHaveTables; // temporary ones
  private TimeRanges wholeTimes = TimeRanges.none(); // of which every old row is replaced
  private Outcome outcome; // null until the commit or the DELETE begins
  private boolean isClosed;

  /**
   * Touches no server yet.
   *
   * @param timeoutMillis how long the server may apply nothing, or not answer; 0 for no limit
   */
  public StagedWrite(ConnectSettings servers, String table, Replaced replaced, long timeoutMillis) {
    this(servers, table, replaced, timeoutMillis, EngineContext.shared());
  }

  /** A write with the connections of a given context. */
  public StagedWrite(
      ConnectSettings servers,
      String table,
      Replaced replaced,
      long timeoutMillis,
      EngineContext engine) {
    this.sql = new SqlOverHttp(servers, engine).with(Retry.within(timeoutMillis));
    this.hosts = servers.endpoints();
    this.timeoutMillis = timeoutMillis;
    this.hold =
        new InterruptHold(timeoutMillis > 0 ? Math.min(timeoutMillis, GRACE_MILLIS) : GRACE_MILLIS);
    setReplaced(replaced);
    this.names = StagingTables.fresh(table);
  }

  private void setReplaced(Replaced rows) {
    replaced = rows;
    aim = Plan.Aim.of(rows);
  }

  /** A write that creates its table, with the statement that {@link #defineTable} gets. */
  public static StagedWrite forCreation(
      ConnectSettings servers,
      String table,
      TableCreation.IfNameTaken ifTableExists,
      long timeoutMillis) {
    return forCreation(servers, table, ifTableExists, timeoutMillis, EngineContext.shared());
  }

  /** A write that creates its table, with the connections of a given context. */
  public static StagedWrite forCreation(
      ConnectSettings servers,
      String table,
      TableCreation.IfNameTaken ifTableExists,
      long timeoutMillis,
      EngineContext engine) {
    StagedWrite write = new StagedWrite(servers, table, new Replaced.All(), timeoutMillis, engine);
    write.aim = Plan.Aim.CREATE;
    write.ifTableExists = ifTableExists;
    return write;
  }

  /** Passes each later warning to a listener, instead of the log. */
  public void warnThrough(Consumer<String> listener) {
    warnings = listener;
  }

  /** Passes the name of each later step, such as "inserting rows", to a listener on any thread. */
  public void showStepsThrough(Consumer<String> listener) {
    steps = listener;
  }

  /** What is known of the table's rows, once {@link #commit} or {@link #delete} has ended. */
  public TargetState targetState() {
    return outcome == null ? TargetState.UNCHANGED : outcome.state();
  }

  public boolean isCreation() {
    return aim == Plan.Aim.CREATE;
  }

  public String table() {
    return names.target();
  }

  /** The name of the table that the tasks write to. */
  public String stagingName() {
    return names.staging();
  }

  /** Rewords an error that names the staging table, so that it names the user's table. */
  public SfException forUser(SfException error) {
    if (staging == null || !error.detail().contains(stagingName())) {
      return error;
    }
    String detail = error.detail().replace(stagingName(), table());
    return new SfException(error.code(), detail, error.getCause());
  }

  public Replaced replaced() {
    return replaced;
  }

  /**
   * Finishes what dead writes have left, and checks that this write can be done. Call this before
   * the write reads anything.
   */
  public void prepare() throws InterruptedException {
    try {
      Retry.within(timeoutMillis).first(sql.server(), hosts, this::prepareOn);
    } catch (ConnectFailure e) {
      throw stagingError(anyHostRefused, e.getMessage());
    } catch (Obstacle e) { // there is no lock or staged row yet to ask about
      endingWithoutLookup(Outcome.stopped(e)).raise();
    }
  }

  /** Unlike {@link Ending#of}, does not ask the server for a lost lock or lost rows. */
  private Ending endingWithoutLookup(Outcome last) {
    return new Ending(
        last, names, db.host(), isCreation(), /* lostLock= */ false, /* lostRows= */ false);
  }

  /** Prepares the write on one host, which it then keeps. A ConnectFailure moves on to the next. */
  private Endpoint prepareOn(Endpoint host) throws ConnectFailure, InterruptedException {
    try {
      // Repair a swap that stopped halfway. Do not retry, because another host may be up.
      TableOverwrite.recover(sql.with(Retry.NEVER), host, table());
      db = new StagingSql(sql, host, timeoutMillis);
      if (hosts.size() > 1) {
        requireWritableHost();
      }
      otherWrites = new Leftovers(db, names);
      // The result is ignored: live writes are checked when the lock is taken.
      otherWrites.recoverAndListLiveClaims();
      useTarget(isCreation() ? TargetTable.absent(db, table()) : TargetTable.existing(db, table()));
      replaceAllIfTableHasNoDays();
      requireOtherRowsCanSurvive();
      return host;
    } catch (SqlFailure e) {
      anyHostRefused |= wasAnswered(e);
      throw e.on(host);
    }
  }

  /** Whether the write replaces the days (or shorter partitions) that get new rows. */
  private boolean isDynamicOverwrite() {
    return replaced instanceof Replaced.Touched;
  }

  /** A table without a visible time column has no days for a dynamic overwrite to choose from. */
  private void replaceAllIfTableHasNoDays() {
    if (isDynamicOverwrite() && DynamicMode.isTimeless(target().table())) {
      setReplaced(new Replaced.All());
    }
  }

  /** Fails on a replica, which refuses to create a table. */
  private void requireWritableHost() throws SqlFailure, InterruptedException {
    db.create(stagingName(), names.createBare());
    db.drop(stagingName());
  }

  private static boolean wasAnswered(SqlFailure e) {
    return e.httpStatus() != 0;
  }

  private void useTarget(TargetTable found) {
    names = new StagingTables(found.name(), stagingName());
    LostUpdateCheck lostUpdateCheck = new LostUpdateCheck(db, found);
    Views views = new Views(db, table(), this::note);
    RangeLock lock = new RangeLock(db, found, names, otherWrites);
    context =
        new CommitContext(
            db, found, names, lock, lostUpdateCheck, views, hold, this::note, this::step);
  }

  private TargetTable target() {
    return context.target();
  }

  /** Refuses, before any task runs, a write that would destroy rows which it does not replace. */
  private void requireOtherRowsCanSurvive() throws SqlFailure, InterruptedException {
    RowSet removed = replaced.condition().orElse(null);
    if (removed != null && !target().supportsUpsert()) {
      Rewrite.requirePossible(target(), removed, Numbering.fits(target().table(), List.of()));
    } else if (aim == Plan.Aim.REPLACE_ALL) {
      TableOverwrite.requireNoneDetached(db, table());
    }
  }

  private SfException stagingError(boolean answered, String why) {
    return new SfException(
        answered ? ErrorCode.TABLE_MISMATCH : ErrorCode.CONNECT_FAILED,
        ("cannot %s table '%s', because no staging table could be created: %s. The table is"
             + " unchanged. This write needs a server that lets this user create, alter, rename and"
             + " drop tables; or use a plain mode(\"append\").")
            .formatted(verb(), table(), why));
  }

  private String verb() {
    if (isCreation()) {
      return "create";
    }
    return replaced instanceof Replaced.None ? "append to" : "overwrite";
  }

  /**
   * Makes the commit fail if rows that the write reads and replaces change from now on. The write
   * must be closed from here on, even if its tasks never start.
   *
   * @param times the times that the write may read
   * @param earlierReadTxnByTable for each table's identity, its number of transactions at the
   *     earliest read that has run already
   */
  public void guardReadRows(TimeRanges times, Map<String, Long> earlierReadTxnByTable)
      throws InterruptedException {
    try {
      otherWrites.requireNoHalfFinishedWrite(target(), times);
      TimeRanges guarded = replaced instanceof Replaced.All ? TimeRanges.all() : times;
      context
          .lostUpdateCheck()
          .remember(replaced, guarded, earlierReadTxnByTable, markPrefix, names);
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      close();
      ending(Outcome.stopped(e)).raise();
    }
  }

  /**
   * Creates the staging table of a write that replaces the table's definition with all its rows.
   *
   * @param statement the CREATE TABLE for the staging table; null to copy the target's definition,
   *     if only the columns' Spark types change
   */
  public void defineTable(String statement) throws InterruptedException {
    if (!isCreation()) {
      aim = Plan.Aim.REDEFINE;
    }
    createStagingOnce(statement);
  }

  private void createStagingOnce(String statement) throws InterruptedException {
    if (staging != null) {
      return;
    }
    mayHaveTables = true;
    try {
      staging = new Staging(db, target(), names, statement);
      isSwapCandidate = aim == Plan.Aim.REPLACE_ALL && target().isLike(stagingName());
    } catch (SqlFailure e) {
      throw stagingError(wasAnswered(e), e.getMessage());
    }
    heartbeat.start(db, stagingName());
    LOG.info(
        "New rows of table '{}' go to staging table '{}' on {}", table(), stagingName(), db.host());
  }

  /**
   * Chooses, and keeps for {@link #open}, how tasks number their rows so that the commit can leave
   * out the duplicates of retries.
   *
   * @param columns the columns of the rows, without the designated timestamp
   * @param timedByServer whether the rows lack that timestamp
   */
  public Numbering chooseNumbering(Collection<String> columns, boolean timedByServer) {
    TableDescription table = definition();
    if (timedByServer && isDynamicOverwrite()) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "a dynamic overwrite of table '%s' needs rows with their own times, and these get the server's. Set timestamp, or create the table with PARTITIONED BY (days(ts)). To replace all rows, set partitionOverwriteMode=static."
              .formatted(table()));
    }
    this.timedByServer = timedByServer;
    numbering = Numbering.fits(table, columns) ? Numbering.ROWS : Numbering.NONE;
    return numbering;
  }

  /** The deduplication keys that the new rows will have. Call it after {@link #prepare}. */
  public List<String> keys() {
    return definition().dedupKeys();
  }

  /** The TTL that tasks must apply, because the staging table's own is turned off. */
  public Optional<String> ttl() {
    return definition().ttl();
  }

  /**
   * Notes that tasks generate UUIDs for the nulls of this key column. Returns the upper 64 bits
   * that they must use, by which the commit recognizes those UUIDs.
   */
  public long expectFreshIds(String column) {
    freshIds = new FreshIds(column, UUID.randomUUID().getMostSignificantBits());
    return freshIds.highHalf();
  }

  private TableDescription definition() {
    return staging == null ? target().table() : staging.asCreated();
  }

  /** Readies the staging table for the tasks. */
  public void open() throws InterruptedException {
    createStagingOnce(/* statement= */ null);
    lateRowsMayArrive = true;
    try {
      staging.addHiddenColumn(numbering, timedByServer);
    } catch (SqlFailure e) {
      throw stagingError(wasAnswered(e), e.getMessage());
    } catch (Obstacle e) {
      ending(Outcome.stopped(e)).raise();
    }
    step("writing to the staging table");
  }

  /**
   * For the {@code verify} command, whose tables all have one prefix. No rewrite sees this mark.
   */
  public void nameMarkAfterTable() {
    markPrefix = table() + "_" + ReadMark.PREFIX;
  }

  /** Lets the {@code verify} command test an overwrite in place. Call it after {@link #open}. */
  public void ruleOutSwap() {
    isSwapCandidate = false;
  }

  /** Moves the rows of these tasks to the table. Call this once the rows are acknowledged. */
  public void commit(Committed sent) throws InterruptedException {
    lateRowsMayArrive = sent.hadRetries();
    finish(
        () -> {
          step("checking the staged rows");
          NewRows rows = staging.awaitRows(sent);
          return isCreation() ? commitCreation(rows) : commitToExistingTable(rows);
        });
    staging.expiryWarning().ifPresent(this::note);
  }

  /** Runs the steps that change the target, and throws if they have failed. */
  private void finish(SqlOverHttp.Statements<Outcome> change) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    outcome = Outcome.abandoned(new IllegalStateException("the commit has not ended"));
    Ending ending = hold.run(() -> ending(outcomeOf(change)));
    outcome = ending.outcome();
    ending.raise();
    otherWrites.sweepAfterSuccess(wholeTimes).ifPresent(this::note);
  }

  private Outcome outcomeOf(SqlOverHttp.Statements<Outcome> change) {
    try {
      return change.run();
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      return hold.hasBegun() ? Outcome.abandoned(e) : Outcome.stopped(e);
    }
  }

  private Ending ending(Outcome result) {
    return Ending.of(result, context, isCreation());
  }

  private Outcome commitCreation(NewRows rows) throws SqlFailure, InterruptedException {
    step("renaming the staging table");
    TableDescription finished = staging.finish(rows);
    heartbeat.stop();
    hold.begin();
    Outcome renaming = TableCreation.commit(db, finished, table());
    if (renaming.hasFailed()) {
      return renaming;
    }
    Plan plan =
        Plan.ofCreation(/* wasRenamed= */ renaming.state() == TargetState.REPLACED, ifTableExists);
    if (plan == Plan.RENAME) {
      wholeTimes = TimeRanges.all();
      return TableCreation.confirm(db, staging, finished, table());
    }
    hold.end();
    String alreadyExists =
        "table '%s' already exists: another writer created it while this statement ran"
            .formatted(table());
    String advice =
        ", so nothing was written. To add the rows to it, use INSERT INTO or mode(\"append\").";
    if (plan == Plan.GIVE_WAY) {
      note("The " + alreadyExists + advice);
      return Outcome.NOTHING;
    }
    if (plan == Plan.REFUSE) {
      throw new SfException(ErrorCode.TABLE_MISMATCH, alreadyExists + advice);
    }
    return writeToRivalTable(finished, rows, alreadyExists);
  }

  /** Appends to, or overwrites, the table that another writer has created meanwhile. */
  private Outcome writeToRivalTable(TableDescription finished, NewRows rows, String alreadyExists)
      throws SqlFailure, InterruptedException {
    TargetTable found = TargetTable.existing(db, table());
    Optional<String> whyIncompatible = TableCreation.whyIncompatible(db, finished, found.table());
    if (whyIncompatible.isPresent()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "%s, and %s, so nothing was written. Run the write again, which then follows that table."
              .formatted(alreadyExists, whyIncompatible.get()));
    }
    boolean adds = ifTableExists == TableCreation.IfNameTaken.APPEND;
    setReplaced(adds ? new Replaced.None() : new Replaced.All());
    useTarget(found);
    NewRows stagedRows = staging.retarget(found, finished, rows);
    heartbeat.start(db, stagingName());
    Outcome result = commitToExistingTable(stagedRows);
    if (!result.hasFailed() && (stagedRows.count() > 0 || !adds)) {
      note(
          "The %s, so the new rows were %s."
              .formatted(alreadyExists, adds ? "added to it" : "put in place of its own"));
    }
    return result;
  }

  private Outcome commitToExistingTable(NewRows rows) throws SqlFailure, InterruptedException {
    if (aim == Plan.Aim.ADD_ROWS) {
      return commitAppend(rows);
    }
    OverwriteCommit overwrite = new OverwriteCommit(context, aim, staging, rows, heartbeat);
    Outcome result = overwrite.run(replaced, freshIds, isSwapCandidate);
    wholeTimes = overwrite.wholeTimes();
    return result;
  }

  private Outcome commitAppend(NewRows rows) throws SqlFailure, InterruptedException {
    Set<Plan.Fact> facts = EnumSet.noneOf(Plan.Fact.class);
    addIf(facts, Plan.Fact.HAS_NEW_ROWS, rows.count() > 0);
    if (Plan.of(aim, facts) != Plan.APPEND) {
      return Outcome.NOTHING;
    }
    // A creation that has turned into an append was never promised a single transaction.
    boolean atomic = ifTableExists == null;
    return new RangeAppend(context).run(staging, rows, otherWrites, timedByServer, atomic);
  }

  /**
   * Deletes the rows that the condition names, and closes the write. Requires {@link #prepare}.
   *
   * @param savesHistory whether to save the rows that materialized views will lose; applies only if
   *     the condition is on times alone, and has no lower bound
   */
  public void delete(boolean savesHistory) throws InterruptedException {
    RowSet rows = replaced.condition().orElseThrow();
    wholeTimes = rows.wholeTimes();
    RangeDelete delete = new RangeDelete(context, otherWrites, heartbeat);
    try {
      finish(() -> delete.run(rows, savesHistory));
    } finally {
      mayHaveTables = delete.mayHaveTables();
      close();
    }
  }

  /** The warnings that this write has given, as about views and about tables that are left. */
  public List<String> notes() {
    return List.copyOf(notes);
  }

  private void step(String name) {
    steps.accept(name);
  }

  private void note(String text) {
    warnings.accept(text);
    notes.add(text);
  }

  /**
   * Drops this write's tables, unless a failed {@link #commit} has said that they keep its rows.
   * Works on any thread, also an interrupted one, and never throws. A second call does nothing.
   */
  public synchronized void close() {
    heartbeat.stop();
    if (isClosed || context == null) {
      return;
    }
    isClosed = true;
    if (mayHaveTables) {
      Outcome last = outcome == null ? Outcome.NOTHING : outcome;
      new Cleanup(db, names, replaced instanceof Replaced.All, lateRowsMayArrive)
          .run(
              endingWithoutLookup(last),
              /* hasSucceeded= */ outcome != null && !outcome.hasFailed());
    }
    Optional.ofNullable(context.lostUpdateCheck().mark()).ifPresent(ReadMark::drop);
  }
}
