package org.questdbsf.overwrite;

import static org.questdbsf.overwrite.StagingTables.statement;

import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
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

  private final Heartbeat heartbeat = new Heartbeat();
  private final List<String> notes = new ArrayList<>();
  private StagingTables names;
  private Statements db;
  private Leftovers leftovers;
  private Target target;
  private Staging staging;
  private Replaced replaced;
  private Numbering numbering = Numbering.NONE;
  private boolean refused;
  private boolean serverTime;
  private boolean committed;
  private boolean mayGetRows; // from tasks that were killed, or from lost connections
  private BooleanSupplier mustClean = () -> false;

  /**
   * Touches no server yet.
   *
   * @param timeoutMillis how long the server may apply nothing, or not answer; 0 for no limit
   */
  public StagedWrite(ConnectSettings servers, String table, Replaced replaced, long timeoutMillis) {
    this.sql = new SqlOverHttp(servers).with(Retry.within(timeoutMillis));
    this.hosts = servers.endpoints();
    this.timeoutMillis = timeoutMillis;
    this.replaced = replaced;
    this.names = StagingTables.fresh(table);
  }

  public String table() {
    return names.table();
  }

  /** The table that the tasks write to. */
  public String staging() {
    return names.staging();
  }

  public Replaced replaced() {
    return replaced;
  }

  /**
   * Finishes what dead writes have left, and checks that this one can be done. Call it before the
   * write reads anything.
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
      db = new Statements(sql, host, timeoutMillis);
      if (hosts.size() > 1) { // replicas refuse this
        db.create(
            staging(),
            statement("CREATE TABLE %s (LIKE %s)", staging(), db.require(table()).name()));
        db.drop(staging());
      }
      leftovers = new Leftovers(db, names);
      leftovers.recover();
      target = new Target(db, table());
      names = new StagingTables(target.table().name(), staging());
      if (replaced instanceof Replaced.Touched && isTimeless(target.table())) {
        replaced = new Replaced.All();
      }
      checkEarly();
      return host;
    } catch (SqlFailure e) {
      refused |= e.httpStatus() != 0;
      throw e.on(host);
    }
  }

  /** Such a table is one partition to Spark, and has no days that a user could mean. */
  private static boolean isTimeless(TableDescription table) {
    return HiddenTime.hides(table.designated())
        && table.columns().values().stream()
                .filter(type -> type.matches("DATE|TIMESTAMP.*"))
                .count()
            == 1;
  }

  private void checkEarly() throws SqlFailure, InterruptedException {
    Partitions partitions = new Partitions(target.table());
    if (replaced instanceof Replaced.Times times) {
      partitions.requireEdges(times.ranges());
    } else if (replaced instanceof Replaced.All) {
      TableOverwrite.requireNoneDetached(db, table());
    } else if (replaced instanceof Replaced.Touched touched) {
      Instant now = sql.context().clock().now();
      if (partitions.cutsAt(now.plus(182, ChronoUnit.DAYS), touched.days())) { // in either season
        requireDays(partitions.around(now), touched.days());
      }
    }
  }

  /** An empty table has no other days to lose. */
  private void requireDays(TimeRanges times, ZoneId zone) throws SqlFailure, InterruptedException {
    if (db.count(target.table(), TimeRanges.all()) > 0) {
      new Partitions(target.table()).requireDays(times, zone);
    }
  }

  private SfException notStaged(boolean answered, String why) {
    return new SfException(
        answered ? ErrorCode.TABLE_MISMATCH : ErrorCode.CONNECT_FAILED,
        ("cannot %s table '%s', because no staging table could be created: %s. The table is"
             + " unchanged. This write needs a server that lets this user create, alter, rename and"
             + " drop tables; or use a plain mode(\"append\").")
            .formatted(
                replaced instanceof Replaced.None ? "append to" : "overwrite", table(), why));
  }

  /**
   * Makes the commit fail if the table changes from now on, because the write reads it.
   *
   * @param earlier for reads that have run already, the fewest transactions that they have seen, by
   *     the table's identity
   */
  public void readsTable(Map<String, Long> earlier) throws InterruptedException {
    try {
      leftovers.requireWhole(target);
      target.isRead(earlier);
    } catch (SqlFailure e) {
      throw unchanged(e);
    }
  }

  /**
   * Creates the staging table, unless that is done.
   *
   * @param statement creates it with a new definition, for a write that replaces all rows; or null
   */
  public void create(String statement) throws InterruptedException {
    if (staging == null) {
      mustClean = () -> true;
      try {
        staging = new Staging(db, target, names, statement);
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
   * @param columns those of the rows, without the designated timestamp
   * @param timedByServer whether the rows lack that timestamp
   */
  public Numbering numbering(Collection<String> columns, boolean timedByServer) {
    TableDescription table = staging == null ? target.table() : staging.created();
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
    if (all.size() < QwpLimits.MAX_COLUMNS && !all.contains(Numbering.COLUMN)) {
      numbering = table.dedupKeys().isEmpty() || serverTime ? Numbering.ROWS : Numbering.ATTEMPTS;
    }
    return numbering;
  }

  /** Readies the staging table for the tasks. */
  public void open() throws InterruptedException {
    create(null);
    mayGetRows = true;
    try {
      staging.number(numbering, serverTime);
    } catch (SqlFailure e) {
      throw notStaged(e.httpStatus() != 0, e.getMessage());
    }
  }

  /** Moves the rows of these tasks to the table. Call it when they are acknowledged. */
  public void commit(Committed sent) throws InterruptedException {
    mayGetRows = sent.repeated();
    try {
      NewRows rows = staging.rows(sent);
      sweep(replaced instanceof Replaced.All ? swap(rows) : insert(rows));
      committed = true;
    } catch (SqlFailure e) {
      throw unchanged(e);
    }
  }

  private TimeRanges swap(NewRows rows) throws SqlFailure, InterruptedException {
    TableOverwrite overwrite = new TableOverwrite(db, target, names, this::note);
    mustClean = () -> !overwrite.isUnfinished();
    TableDescription finished = staging.finished(rows);
    heartbeat.stop();
    overwrite.commit(finished);
    return TimeRanges.all();
  }

  /** Returns the times that it has replaced. */
  private TimeRanges insert(NewRows rows) throws SqlFailure, InterruptedException {
    RangeCommit commit = new RangeCommit(db, target, names, staging, leftovers);
    mustClean = () -> !commit.isUnfinished();
    TimeRanges times = TimeRanges.none();
    if (replaced instanceof Replaced.Times given) {
      times = given.ranges();
      commit.replace(times, rows);
    } else if (rows.count() > 0 && replaced instanceof Replaced.Touched touched) {
      Partitions partitions = new Partitions(target.table());
      List<Instant> starts = staging.daysOrHours(rows);
      times = starts.stream().map(partitions::around).reduce(times, TimeRanges::or);
      requireDays(times, touched.days());
      partitions.requireNoOtherDays(db, times, starts);
      commit.replace(times, rows);
    } else if (rows.count() > 0) {
      commit.append(rows, serverTime);
    }
    return times;
  }

  /** After {@link #prepare}, removes the rows of {@link Replaced.Times} without new ones. */
  public void delete() throws InterruptedException {
    TimeRanges times = ((Replaced.Times) replaced).ranges();
    Views views = new Views(db, target.table());
    try {
      while (leftovers.recover().stream().anyMatch(live -> !live.times().and(times).isEmpty())) {
        Thread.sleep(Statements.POLL_MILLIS);
      }
      if (db.count(target.table(), times) > 0) {
        List<String> valid = views.valid();
        RangeCommit.remove(db, target.table(), times);
        ServerTables.awaitApplied(sql, db.host(), table(), timeoutMillis);
        views.refresh(valid);
      }
    } catch (SqlFailure e) {
      throw new SfException(
          Statements.code(e),
          "table '%s' may still have rows %s: %s. Run the statement again."
              .formatted(table(), times, e.describe()),
          e);
    }
    sweep(times);
  }

  private SfException unchanged(SqlFailure e) {
    return target.unchanged(Statements.code(e), e.describe(), e);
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
      Statements.keepInterrupt(e);
      LOG.info(
          "The next write to table '{}' looks for staging tables again ({}).",
          table(),
          e.toString());
    }
  }

  /** What the user should know about tables that are left. Each note was logged as a warning. */
  public List<String> notes() {
    return List.copyOf(notes);
  }

  private void note(String text) {
    LOG.warn("{}", text);
    notes.add(text);
  }

  /**
   * Drops this write's tables, unless a failed {@link #commit} has said that they keep its rows.
   * Works on an interrupted thread too, and never throws.
   */
  public void close() {
    heartbeat.stop();
    if (!mustClean.getAsBoolean()) {
      return;
    }
    mustClean = () -> false;
    boolean interrupted = Thread.interrupted();
    // A claim that stays would put a known success in doubt, so a restart is waited out.
    Statements cleanup = committed && !interrupted ? db : db.briefly();
    try {
      if (replaced instanceof Replaced.All) {
        cleanup.discard(names.copy());
      } else {
        cleanup.drop(names.ready());
      }
      // Drop repeatedly: the server recreates the table when it reads late frames of killed tasks.
      for (int i = 0; i < DROP_ATTEMPTS && cleanup.discard(staging()) && mayGetRows; i++) {
        Thread.sleep(DROP_PAUSE_MILLIS);
      }
    } catch (SqlFailure | InterruptedException e) {
      Statements.keepInterrupt(e);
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
}
