package org.questdbsf.staged;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;
import org.slf4j.Logger;

/**
 * A write whose rows go to a staging table, and reach their table once, when all are there. The
 * steps are {@link #prepare}, {@link #numbering}, {@link #open}, {@link #commit} and always {@link
 * #close}. Blocking and interruptible; one thread at a time.
 *
 * <p>Steps throw {@link SfException}, whose message says where the rows are.
 */
public final class StagedWrite {
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);
  private static final int DROP_ATTEMPTS = 10;
  private static final long DROP_PAUSE_MILLIS = 1500;

  private final SqlOverHttp sql;
  private final List<Endpoint> hosts;
  private final long timeoutMillis;

  private final Remains remains = new Remains();
  private final Heartbeat heartbeat = new Heartbeat();
  private final List<String> notes = new ArrayList<>();
  private StagingTables names;
  private Staging staging; // null until the staging table is created, and for a DELETE

  // Null until prepare() has chosen the host.
  private StagingSql db;
  private Leftovers leftovers;

  // Null until prepare(). Only useTarget() sets these, so all refer to the same table.
  private TargetTable target;
  private ReadRows read;
  private Views views;
  private RangeLock lock;
  private RangeCommit range;

  private Consumer<String> warnings = text -> LOG.warn("{}", text);
  private TableCreation.Rival rival; // null unless the write creates its table
  private Plan.Aim aim; // follows from `replaced`, unless the write defines the table
  private Plan plan; // null until the commit
  private Replaced replaced;
  private Numbering numbering = Numbering.NONE;
  private FreshIds freshIds; // null unless the tasks give ids
  private boolean isLikeTarget; // an overwrite's staging table has the target's definition
  private boolean refused; // some host has answered prepare() with an error
  private boolean serverTime; // the rows get their timestamps from the server
  private boolean committed; // the commit or the DELETE has succeeded
  private boolean mayGetRows; // killed tasks or lost connections may still deliver rows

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
      EngineContext context) {
    this.sql = new SqlOverHttp(servers, context).with(Retry.within(timeoutMillis));
    this.hosts = servers.endpoints();
    this.timeoutMillis = timeoutMillis;
    aimAt(replaced);
    this.names = StagingTables.fresh(table);
  }

  private void aimAt(Replaced rows) {
    replaced = rows;
    aim = Plan.Aim.of(rows);
  }

  /** A write that creates its table, with the statement that {@link #create} gets. */
  public static StagedWrite creating(
      ConnectSettings servers, String table, TableCreation.Rival rival, long timeoutMillis) {
    return creating(servers, table, rival, timeoutMillis, EngineContext.shared());
  }

  /** A write that creates its table, with the connections of a given context. */
  public static StagedWrite creating(
      ConnectSettings servers,
      String table,
      TableCreation.Rival rival,
      long timeoutMillis,
      EngineContext context) {
    StagedWrite write = new StagedWrite(servers, table, new Replaced.All(), timeoutMillis, context);
    write.aim = Plan.Aim.CREATE;
    write.rival = rival;
    return write;
  }

  /** Passes each later warning to a listener, instead of the log. */
  public void warnThrough(Consumer<String> listener) {
    warnings = listener;
  }

  public boolean creates() {
    return aim == Plan.Aim.CREATE;
  }

  public String table() {
    return names.table();
  }

  /** The table that the tasks write to. */
  public String staging() {
    return names.staging();
  }

  /** Rewords an error that names the staging table, so that it names the user's table. */
  public SfException forUser(SfException error) {
    if (staging == null || !error.detail().contains(staging())) {
      return error;
    }
    String detail = error.detail().replace(staging(), table());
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
      throw notStaged(refused, e.getMessage());
    }
  }

  private Endpoint prepareOn(Endpoint host) throws ConnectFailure, InterruptedException {
    try {
      TableOverwrite.recover(sql.with(Retry.NEVER), host, table()); // another host may be up
      db = new StagingSql(sql, host, timeoutMillis);
      if (hosts.size() > 1) { // passes over replicas, which refuse to create a table
        db.create(staging(), names.createBare());
        db.drop(staging());
      }
      leftovers = new Leftovers(db, names);
      leftovers.recover();
      useTarget(creates() ? TargetTable.absent(db, table()) : TargetTable.existing(db, table()));
      if (replaced instanceof Replaced.Touched && DynamicMode.isTimeless(target.table())) {
        aimAt(new Replaced.All());
      }
      checkEarly();
      return host;
    } catch (SqlFailure e) {
      refused |= e.httpStatus() != 0;
      throw e.on(host);
    }
  }

  private void useTarget(TargetTable found) {
    target = found;
    names = new StagingTables(target.name(), staging());
    read = new ReadRows(db, target);
    views = new Views(db, table(), this::note);
    lock = new RangeLock(db, target, names, leftovers);
    range = new RangeCommit(db, target, names, lock, read, views, remains, this::note);
  }

  /** Without keys, bounds that cut other rows can be refused before any task runs. */
  private void checkEarly() throws SqlFailure, InterruptedException {
    if (replaced instanceof Replaced.Times times && !target.upserts()) {
      target.partitions().holding(times.ranges(), null);
    } else if (aim == Plan.Aim.REPLACE_ALL) {
      TableOverwrite.requireNoneDetached(db, table());
    }
  }

  private SfException notStaged(boolean answered, String why) {
    return new SfException(
        answered ? ErrorCode.TABLE_MISMATCH : ErrorCode.CONNECT_FAILED,
        ("cannot %s table '%s', because no staging table could be created: %s. The table is"
             + " unchanged. This write needs a server that lets this user create, alter, rename and"
             + " drop tables; or use a plain mode(\"append\").")
            .formatted(verb(), table(), why));
  }

  private String verb() {
    if (creates()) {
      return "create";
    }
    return replaced instanceof Replaced.None ? "append to" : "overwrite";
  }

  /**
   * Makes the commit fail if rows that the write reads and replaces change from now on.
   *
   * @param times the times that the write may read
   * @param earlier for reads that have run already, the fewest transactions that they have seen, by
   *     the table's identity
   */
  public void readsTable(TimeRanges times, Map<String, Long> earlier) throws InterruptedException {
    try {
      leftovers.requireWhole(target, times);
      read.remember(replaced, replaced instanceof Replaced.All ? TimeRanges.all() : times, earlier);
    } catch (SqlFailure e) {
      throw unchanged(e);
    }
  }

  /**
   * Creates the staging table of a write that replaces the table's definition with all its rows.
   *
   * @param statement null if only the recorded types change
   */
  public void create(String statement) throws InterruptedException {
    if (!creates()) {
      aim = Plan.Aim.REDEFINE;
    }
    createStaging(statement);
  }

  private void createStaging(String statement) throws InterruptedException {
    if (staging == null) {
      remains.now(Remains.Kind.DROP_ALL);
      try {
        staging = new Staging(db, target, names, statement);
        isLikeTarget = aim == Plan.Aim.REPLACE_ALL && target.isLike(staging());
      } catch (SqlFailure e) {
        throw notStaged(e.httpStatus() != 0, e.getMessage());
      }
      heartbeat.start(db, staging());
      LOG.info(
          "New rows of table '{}' go to staging table '{}' on {}", table(), staging(), db.host());
    }
  }

  /**
   * Says what tasks must add to their rows.
   *
   * @param columns the columns of the rows, without the designated timestamp
   * @param timedByServer whether the rows lack that timestamp
   */
  public Numbering numbering(Collection<String> columns, boolean timedByServer) {
    TableDescription table = definition();
    if (timedByServer && replaced instanceof Replaced.Touched) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "a dynamic overwrite of table '%s' needs rows with their own times, and these get the server's. Set timestamp, or create the table with PARTITIONED BY (days(ts)). To replace all rows, set partitionOverwriteMode=static."
              .formatted(table()));
    }
    Set<String> all =
        Stream.concat(table.columns().keySet().stream(), columns.stream())
            .map(Names::fold)
            .collect(Collectors.toSet());
    serverTime = timedByServer;
    boolean hasRoom = all.size() < QwpLimits.MAX_COLUMNS && !all.contains(Numbering.COLUMN);
    if (hasRoom) {
      boolean keysTellRowsApart = !table.dedupKeys().isEmpty() && !serverTime;
      numbering = keysTellRowsApart ? Numbering.ATTEMPTS : Numbering.ROWS;
    }
    return numbering;
  }

  /** The deduplication keys that the new rows will have. Call it after {@link #prepare}. */
  public List<String> keys() {
    return definition().dedupKeys();
  }

  /** Notes that tasks fill the nulls of this key, and returns the high half for their UUIDs. */
  public long expectFreshIds(String column) {
    freshIds = new FreshIds(column, UUID.randomUUID().getMostSignificantBits());
    return freshIds.highHalf();
  }

  private TableDescription definition() {
    return staging == null ? target.table() : staging.created();
  }

  /** Readies the staging table for the tasks. */
  public void open() throws InterruptedException {
    createStaging(null);
    mayGetRows = true;
    try {
      staging.number(numbering, serverTime);
    } catch (SqlFailure e) {
      throw notStaged(e.httpStatus() != 0, e.getMessage());
    }
  }

  /** After {@link #open}, makes an overwrite keep its table, as grants or live views would. */
  public void ruleOutSwap() {
    isLikeTarget = false;
  }

  /** Moves the rows of these tasks to the table. Call this once the rows are acknowledged. */
  public void commit(Committed sent) throws InterruptedException {
    mayGetRows = sent.repeated();
    try {
      NewRows rows = staging.rows(sent);
      TimeRanges replacedTimes = creates() ? createTable(rows) : change(rows);
      sweep(replacedTimes);
      committed = true;
    } catch (SqlFailure e) {
      throw unchanged(e);
    }
  }

  /** Commits a write that creates its table, and returns the replaced times. */
  private TimeRanges createTable(NewRows rows) throws SqlFailure, InterruptedException {
    TableDescription finished = staging.finished(rows);
    heartbeat.stop();
    boolean gotName = TableCreation.commit(db, finished, table());
    Set<Plan.Fact> facts = EnumSet.noneOf(Plan.Fact.class);
    addIf(facts, Plan.Fact.NAME_TAKEN, !gotName);
    addIf(facts, Plan.Fact.IF_NOT_EXISTS, rival == TableCreation.Rival.IS_LEFT_ALONE);
    addIf(facts, Plan.Fact.MAY_JOIN, rival != TableCreation.Rival.FAILS_IT);
    plan = Plan.of(aim, facts);
    String taken =
        "table '%s' already exists: another writer created it while this statement ran"
            .formatted(table());
    String advice =
        ", so nothing was written. To add the rows to it, use INSERT INTO or mode(\"append\").";
    if (plan == Plan.RENAME) {
      return TimeRanges.all();
    } else if (plan == Plan.GIVE_WAY) {
      note("The " + taken + advice);
      return TimeRanges.none();
    } else if (plan == Plan.REFUSE) {
      throw new SfException(ErrorCode.TABLE_MISMATCH, taken + advice);
    }
    return join(finished, rows, taken);
  }

  /** Goes on as if the table of another writer had been there from the start. */
  private TimeRanges join(TableDescription finished, NewRows rows, String taken)
      throws SqlFailure, InterruptedException {
    TargetTable found = TargetTable.existing(db, table());
    Optional<String> misfit = TableCreation.misfit(db, finished, found.table());
    if (misfit.isPresent()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "%s, and %s, so nothing was written. Run the write again, which then follows that table."
              .formatted(taken, misfit.get()));
    }
    boolean adds = rival == TableCreation.Rival.GETS_THE_ROWS;
    aimAt(adds ? new Replaced.None() : new Replaced.All());
    useTarget(found);
    NewRows own = staging.aimAt(found, finished, rows);
    heartbeat.start(db, staging());
    TimeRanges times = change(own);
    if (own.count() > 0 || !adds) {
      note(
          "The %s, so the new rows were %s."
              .formatted(taken, adds ? "added to it" : "put in place of its own"));
    }
    return times;
  }

  private static void addIf(Set<Plan.Fact> facts, Plan.Fact fact, boolean holds) {
    if (holds) {
      facts.add(fact);
    }
  }

  /** Commits a write to a table that exists, and returns the replaced times. */
  private TimeRanges change(NewRows rows) throws SqlFailure, InterruptedException {
    TimeRanges times = replaced instanceof Replaced.All ? TimeRanges.all() : TimeRanges.none();
    DynamicMode mode = null;
    if (replaced instanceof Replaced.Times given) {
      times = given.ranges();
      staging.requireWithin(rows, times);
    } else if (rows.count() > 0 && replaced instanceof Replaced.Touched touched) {
      mode = new DynamicMode(db, target.table(), touched);
      times = mode.times(rows.from(target.table(), staging.span()));
    }
    plan = Plan.of(aim, facts(times, rows));
    switch (plan) {
      case APPEND -> {
        // A creation that joins a rival's table was never promised a single transaction.
        boolean atomic = rival == null;
        range.append(staging, rows, leftovers, serverTime, atomic);
      }
      case UPSERT -> range.upsert(staging);
      case FILL, REMOVE_AND_INSERT ->
          range.replaceTimes(staging, mode == null ? null : mode.mode().days());
      case BACK_UP_AND_REPLACE -> {
        overwrite().backUp();
        range.replaceAllAfterBackup(staging);
      }
      case SWAP -> swap(rows);
      default -> {}
    }
    if (mode != null) {
      warnOfColumn(mode, times);
    }
    return times;
  }

  /** Takes the lock on the replaced times, so that the facts hold until the plan has run. */
  private Set<Plan.Fact> facts(TimeRanges times, NewRows rows)
      throws SqlFailure, InterruptedException {
    Set<Plan.Fact> facts = EnumSet.noneOf(Plan.Fact.class);
    addIf(facts, Plan.Fact.HAS_NEW_ROWS, rows.count() > 0);
    if (!times.isEmpty()) {
      range.begin(times, rows);
      addIf(facts, Plan.Fact.HAS_OLD_ROWS, range.before() > 0);
      boolean mayUpsert = aim != Plan.Aim.REDEFINE && rows.count() > 0;
      addIf(facts, Plan.Fact.KEYS_COVER, mayUpsert && range.keysCover(staging, freshIds));
      addIf(
          facts, Plan.Fact.SWAP_LOSES_NOTHING, isLikeTarget && target.belongings(views).isEmpty());
    }
    return facts;
  }

  private TableOverwrite overwrite() {
    return new TableOverwrite(db, target, read, names, remains, this::note);
  }

  private void swap(NewRows rows) throws SqlFailure, InterruptedException {
    List<String> ended = aim == Plan.Aim.REDEFINE ? target.belongings(views) : List.of();
    TableDescription finished = staging.finished(rows);
    List<String> rebuildable = views.before(range.claim().change(), TimeRanges.all());
    lock.announce(range.claim().invalidating(rebuildable));
    heartbeat.stop();
    overwrite().commit(finished, () -> views.after(rebuildable));
    if (!ended.isEmpty()) {
      note(
          "Table '%s' has a new definition, so a new table has taken its name. That ends %s; set these up again."
              .formatted(table(), String.join(" and ", ended)));
    }
  }

  private void warnOfColumn(DynamicMode mode, TimeRanges times) throws InterruptedException {
    try {
      mode.warning(times, range.before()).ifPresent(this::note);
    } catch (SqlFailure | SfException e) { // the write has succeeded
      LOG.warn("Cannot tell who chose the time of table '{}': {}", table(), e.getMessage());
    }
  }

  /**
   * After {@link #prepare}, removes the rows of {@link Replaced.Times} without new ones.
   *
   * @param savesHistory whether to copy the views' rows first, if the times have no lower bound
   */
  public void delete(boolean savesHistory) throws InterruptedException {
    TimeRanges times = ((Replaced.Times) replaced).ranges();
    try {
      boolean hasRows = db.count(target.table(), times) > 0;
      if (hasRows || !leftovers.recover().isEmpty()) { // a live write may yet bring rows
        remains.now(Remains.Kind.DROP_ALL);
        if (target.table().walEnabled() && tryCreateBareStaging()) {
          heartbeat.start(db, staging());
        } else {
          remains.now(Remains.Kind.NO_CLEANUP);
          lock.doWithoutClaim();
        }
        plan = Plan.of(aim, facts(times, NewRows.none(staging())));
        if (plan == Plan.REMOVE_AND_INSERT) {
          boolean lacksLowerBound = times.contains(Instant.EPOCH);
          range.delete(savesHistory && lacksLowerBound);
        }
      }
      sweep(times);
      committed = true;
    } catch (SqlFailure e) {
      throw unchanged(e);
    } finally {
      close();
    }
  }

  /** A DELETE must also work for a login that may create no table, and on a disk that is full. */
  private boolean tryCreateBareStaging() throws SqlFailure, InterruptedException {
    try {
      db.once().create(staging(), names.createBare());
      return true;
    } catch (SqlFailure e) {
      if (e.httpStatus() == 0) {
        throw e;
      }
      LOG.info("Deleting from table '{}' without a claim: {}", table(), e.describe());
      return false;
    }
  }

  private SfException unchanged(SqlFailure e) throws InterruptedException {
    return lock.wasLost() ? lock.lost(e) : target.unchanged(StagingSql.code(e), e.describe(), e);
  }

  /** Never throws, because the write has succeeded. */
  private void sweep(TimeRanges times) {
    try {
      Set<String> left = leftovers.sweep(times);
      if (!left.isEmpty()) {
        note(
            "Other writes to table '%s' may have left the tables %s. Unless one is still running, drop them when you no longer need their rows."
                .formatted(table(), left));
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      LOG.info(
          "The next write to table '{}' looks for staging tables again ({}).",
          table(),
          e.toString());
    }
  }

  /** The warnings that this write has given, as about views and about tables that are left. */
  public List<String> notes() {
    return List.copyOf(notes);
  }

  private void note(String text) {
    warnings.accept(text);
    notes.add(text);
  }

  /**
   * Drops this write's tables, unless a failed {@link #commit} has said that they keep its rows.
   * Works on an interrupted thread too, and never throws.
   */
  public void close() {
    heartbeat.stop();
    boolean dropsTables = remains.kind() == Remains.Kind.DROP_ALL;
    boolean dropsClaim = dropsTables || remains.kind() == Remains.Kind.KEEP_TABLES;
    if (!dropsClaim) {
      return;
    }
    remains.now(Remains.Kind.NO_CLEANUP);
    boolean interrupted = Thread.interrupted();
    // A claim that stays would put a known success in doubt, so a restart is waited out.
    StagingSql cleanup = committed && !interrupted ? db : db.briefly();
    try {
      if (!creates()) {
        cleanup.drop(names.claimTable());
      }
      if (dropsTables && replaced instanceof Replaced.All) {
        cleanup.discard(plan == Plan.BACK_UP_AND_REPLACE ? names.backup() : names.copy());
      }
      if (dropsTables) {
        dropStaging(cleanup);
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      LOG.warn(
          "The staging table may be left on {} ({}). Run: {}",
          db.host(),
          e.toString(),
          statement("DROP TABLE IF EXISTS %s", staging()));
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Drops repeatedly, because late frames of killed tasks make the server recreate the table. */
  private void dropStaging(StagingSql cleanup) throws SqlFailure, InterruptedException {
    for (int i = 0; i < DROP_ATTEMPTS; i++) {
      boolean existed = cleanup.discard(staging());
      if (!existed || !mayGetRows) {
        return;
      }
      db.clock().sleep(DROP_PAUSE_MILLIS);
    }
  }
}
