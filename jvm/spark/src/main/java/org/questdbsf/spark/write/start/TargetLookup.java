package org.questdbsf.spark.write.start;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.NewTableCheck;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableCompatibility;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.staged.recovery.SwapRecovery;
import org.questdbsf.staged.recovery.UnfinishedRewrite;
import org.questdbsf.views.KnownViews;
import org.slf4j.Logger;

/**
 * The server and the table of one {@link StartCheck}: reaches a host, looks the table up, and
 * creates or admits it. A failure that may pass leaves the table unknown, and the lanes check it.
 */
final class TargetLookup {
  private static final Logger LOG = EscapingLogger.of(StartCheck.class);

  private final Consumer<Warning> warnings;
  private ServerProbe probe;
  private ConnectSettings servers;
  @Nullable private Endpoint server; // the host that has answered
  private long run; // 0 for a preview
  private String status = WritePreview.UNKNOWN;
  private String note = "no server was asked";
  @Nullable private TableState state;
  @Nullable private TableDescription admitted;
  @Nullable private LaneSettings.Times times;
  private boolean postponed;
  @Nullable private Long lookupBegan; // all checks share one lookup

  TargetLookup(Consumer<Warning> warnings) {
    this.warnings = warnings;
  }

  /**
   * Finds the first host that accepts a connection, if any.
   *
   * @param waits whether to outlast failures that usually are permanent
   */
  void connect(ConnectSettings settings, boolean waits, long ofRun) throws InterruptedException {
    run = ofRun;
    probe = new ServerProbe(settings);
    servers = settings;
    server = probe.reach().orElse(null);
    if (server == null) {
      ConnectRefusal.throwIfPermanent(probe.failures(), waits);
    }
    note = server == null ? probe.failures().describe() : server.toString();
  }

  /** Looks a table up before the options are checked; empty if it is missing or unknown. */
  static Optional<TableDescription> peek(SfOptions options) {
    try {
      ServerProbe once = new ServerProbe(ReadOptions.connectionOf(options).connectSettings());
      return new ServerTables(once.bounded()).describe(options.get(SfOption.TABLE));
    } catch (SfException e) {
      LOG.debug("Cannot look up {}.", options.target(), e);
      return Optional.empty();
    }
  }

  /** Why no server was reached; empty if one was, or none was asked. */
  Optional<HostRound> connectFailure() {
    return probe == null || server != null ? Optional.empty() : Optional.of(probe.failures());
  }

  /** Comes first, or the checks would create a table whose name an earlier overwrite left free. */
  void recoverOverwrite(String table) throws InterruptedException {
    try {
      SwapRecovery.recover(sql(), server, table);
    } catch (SqlFailure e) {
      LOG.debug("Cannot look for earlier overwrites; this one looks again when it begins.", e);
    }
  }

  /** Reads the live table without checking requirements. Returns whether the server answered. */
  boolean lookUp(String table, boolean staged) throws InterruptedException {
    if (lookupBegan == null) {
      asOf(EngineContext.shared().clock().nanoTime());
    }
    UnfinishedRewrite.watch(sql(), server, table);
    TableCheck check = tableCheck(TableSpec.builder(table).onMissing(OnMissingTable.FAIL).build());
    try {
      check.admitAsOfRun(server, staged);
    } catch (AdmissionDenied e) {
      if (e.error().code() == ErrorCode.TABLE_MISSING) {
        status = WritePreview.MISSING;
        return true;
      }
      postpone(e);
      return false;
    }
    state = check.known().get(table);
    if (live() == null) {
      note = server + " does not let this user run SQL";
    } else {
      status = WritePreview.EXISTS;
    }
    return true;
  }

  /** Checks that the missing table could be created, and creates nothing. */
  void verifyNew(TableSpec spec) {
    try {
      NewTableCheck.verify(server, spec);
    } catch (AdmissionDenied e) {
      postpone(e);
    }
  }

  /**
   * Checks or creates the table, as each connection does before it sends rows.
   *
   * @param backfilled whether to ask what old rows need
   * @param patienceMillis how long to try to record a table that it has created
   */
  void admit(TableSpec spec, boolean backfilled, long patienceMillis) throws InterruptedException {
    try {
      if (!isMissing()) {
        TableCompatibility.verifyRows(server, spec, live());
      }
      TableCheck check = tableCheck(spec);
      check.leaveOmissions();
      admitAndRecord(check, spec.table(), backfilled, patienceMillis);
      admitted = check.facts(spec.table()).orElse(null);
      long nowMicros = TimeUnit.MILLISECONDS.toMicros(EngineContext.shared().clock().epochMillis());
      times =
          new LaneSettings.Times(
              check.retentionFloor(spec.table()).micros(nowMicros),
              check.known().get(spec.table()).readOnly());
    } catch (AdmissionDenied e) {
      postpone(e);
    }
  }

  /**
   * The lanes cannot tell that this write has created a table, so its record is not left to them.
   */
  private void admitAndRecord(
      TableCheck check, String table, boolean backfilled, long patienceMillis)
      throws AdmissionDenied, InterruptedException {
    Wait wait = Wait.doubling(EngineContext.shared().clock(), 100, 2000).atMost(patienceMillis);
    while (true) {
      try {
        check.admitAsOfRun(server, backfilled);
        return;
      } catch (AdmissionDenied e) {
        if (e.terminal() || !check.isUnrecorded(table)) {
          throw e;
        } else if (wait.isOver()) {
          throw new SfException(
              ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
              "table '%s' was created, but its Spark types could not be recorded: %s No row was stored. Drop the empty table, and run the write again."
                  .formatted(table, e.getMessage()),
              e);
        }
        wait.pause();
      }
    }
  }

  /** After {@link #admit}: leaves the history of the table's live views out of {@link #times}. */
  void protectLiveHistory(boolean isInStream) throws InterruptedException {
    String table = Names.fold(live().name());
    try {
      if (times != null && KnownViews.hasLiveView(sql(), server, table, lookupBegan)) {
        LiveHistory history = LiveHistory.of(sql(), server, live()).orElse(LiveHistory.NONE);
        times = times.after(isInStream ? history.forStream() : history);
      }
    } catch (SqlFailure e) {
      LOG.info("Cannot check the live views of table '{}': {}", table, e.describe());
    }
  }

  private TableCheck tableCheck(TableSpec required) {
    TableCheck check = new TableCheck(sql(), new SuspendedTables(), () -> lookupBegan);
    check.begin(run);
    check.require(required);
    return check;
  }

  /** Throws a refusal that will last, and leaves any other to the lanes. */
  private void postpone(AdmissionDenied denied) {
    if (denied.terminal()) {
      throw denied.error();
    }
    postponed = true;
    status = WritePreview.UNKNOWN;
    note = denied.getMessage();
    warnings.accept(
        new Warning(
            WarningCode.TABLE_NOT_CHECKED, note + " The check is repeated before rows are sent."));
  }

  /** Warns as a read does if the table lacks rows until a staged write restores them. */
  void warnOfMissingRows() throws InterruptedException {
    try {
      UnfinishedRewrite.warningsAsOf(sql(), server, live(), lookupBegan).forEach(warnings);
    } catch (SqlFailure | RuntimeException e) {
      String table = live().name();
      LOG.info("Cannot tell whether a write to table '{}' is unfinished: {}", table, e.toString());
    }
  }

  /** Accepts any lookup of the table since this time, in clock nanoseconds. */
  void asOf(long time) {
    lookupBegan = time;
  }

  @Nullable
  Long lookupBegan() {
    return lookupBegan;
  }

  /** Each request has its own few seconds, because Spark may work for long between two of them. */
  SqlOverHttp sql() {
    return new SqlOverHttp(servers.within(ServerProbe.MILLIS));
  }

  /** The host that has answered, or null. */
  @Nullable
  Endpoint server() {
    return server;
  }

  /** The result of {@link #lookUp}; null if the table is missing or unknown. */
  @Nullable
  TableState state() {
    return state;
  }

  /** The table before any creation; null if it is missing or unknown. */
  @Nullable
  TableDescription live() {
    return state == null ? null : state.table();
  }

  /** The table after any creation; null until {@link #admit} has passed. */
  @Nullable
  TableDescription admitted() {
    return admitted;
  }

  @Nullable
  LaneSettings.Times times() {
    return times;
  }

  /** One of the states of a {@link WritePreview}. */
  String status() {
    return status;
  }

  boolean isMissing() {
    return status.equals(WritePreview.MISSING);
  }

  /** The host that has checked the table, or why none has. */
  String note() {
    return note;
  }

  /** Why no server has checked the table; null if one has. */
  @Nullable
  String outage() {
    return server == null || postponed ? note : null;
  }
}
