package org.questdbsf.spark.lane;

import java.nio.file.Path;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.OutageClock;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.table.SuspendedTables;
import org.questdbsf.table.TableCheck;

/** Opens lanes of one pool: a ring in memory, or the first slot that is free and empty. */
final class LaneOpener {
  /** Creates an opener that reports errors and suspended tables to its pool. */
  @FunctionalInterface
  interface Factory {
    LaneOpener create(ErrorListener errors, SuspendedTables suspended);
  }

  /** Receives lane errors. */
  @FunctionalInterface
  interface ErrorListener {
    /** Called on a thread of the engine; {@code slot} is the directory, or the lane's name. */
    void onError(SenderError error, String slot, RowRange rows);
  }

  private final LaneSettings settings;
  private final SenderConfig config;
  private final SegmentBudget budget;
  private final ErrorListener errors;
  private final SuspendedTables suspended;
  private final DeadLetterSink deadLetters;
  private final OutageClock outages = new OutageClock();
  private volatile boolean updateModeChecked;

  LaneOpener(
      LaneSettings settings,
      SenderConfig config,
      SegmentBudget budget,
      ErrorListener errors,
      SuspendedTables suspended,
      DeadLetterSink deadLetters) {
    this.settings = settings;
    this.config = config;
    this.budget = budget;
    this.errors = errors;
    this.suspended = suspended;
    this.deadLetters = deadLetters;
  }

  /** Whether {@link #open} works on the disk, and so must not run on a task's thread. */
  boolean usesDisk() {
    return config.sfDir().isPresent();
  }

  /** Whether both openers use the same budget. */
  boolean sharesBudget(LaneOpener other) {
    return budget == other.budget;
  }

  /** Waits up to {@code millis} until the budget has space for another lane. */
  void awaitRoom(long millis) throws InterruptedException {
    budget.awaitRoom(config.segmentBytes(), millis, ExecutorJvm.ENGINE.clock());
  }

  /**
   * Opens a lane. The connection is made in the background.
   *
   * @throws SfException SLOT_*, DISK_*, BACKPRESSURE_TIMEOUT when the budget has no room for it
   */
  Lane open() throws InterruptedException {
    // The send loop keeps this context. Batch writes share lanes, so theirs name no query.
    String query = settings.streaming() ? settings.queryId() : null;
    try (var scope = LogContext.ofQuery(query, settings.plan().table()).open()) {
      return openLane();
    }
  }

  private Lane openLane() throws InterruptedException {
    if (!updateModeChecked) {
      UpdateModeGuard.check(settings, config);
      updateModeChecked = true;
    }
    TableCheck check = new TableCheck(new SqlOverHttp(config.connectSettings()), suspended);
    if (settings.plan().table() != null) {
      check.require(settings.table(settings.plan().table()));
    }
    FrameRows frameRows = new FrameRows();
    SenderBuilder builder = Sender.builder(config).admission(check).budget(budget).outages(outages);
    if (deadLetters != null) {
      builder.deadLetters(deadLetters);
    }
    if (!usesDisk()) {
      String name = "lane-" + ExecutorJvm.here().lanesInMemory.incrementAndGet();
      builder.name(name).errorHandler(error -> errors.onError(error, name, rows(frameRows, error)));
      return new Lane(settings, builder.build(), check, null, frameRows);
    }
    Slot slot = openSlot();
    String directory = slot.directory().toString();
    builder.errorHandler(error -> errors.onError(error, directory, rows(frameRows, error)));
    Sender sender = builder.openedSlot(slot).target(Lane.target(config, check)).build();
    return new Lane(settings, sender, check, slot, frameRows);
  }

  private static RowRange rows(FrameRows frameRows, SenderError error) {
    return frameRows.find(error.fromFsn()).orElse(RowRange.UNKNOWN);
  }

  /** Opens the first free, empty slot. Slots that hold frames are left to the adopter. */
  private Slot openSlot() throws InterruptedException {
    Path dir = config.sfDir().orElseThrow();
    SlotDirectory.prepare(dir, ExecutorJvm.ENGINE.disk(), ExecutorJvm.ENGINE.warnOnce());
    int from = 0;
    while (true) {
      String name =
          SlotDirectory.firstFreeName(dir, config.senderId(), from, ExecutorJvm.ENGINE.disk());
      from = Integer.parseInt(name.substring(name.lastIndexOf('-') + 1)) + 1;
      Slot slot = tryOpen(dir, name);
      if (slot == null) {
        continue; // lost the race for the lock
      }
      if (slot.startedEmpty()) {
        return slot;
      }
      slot.close();
    }
  }

  private Slot tryOpen(Path dir, String name) throws InterruptedException {
    SegmentBudget.Share share = budget.open(config.segmentBytes());
    Slot slot = null;
    try {
      slot =
          Slot.open(
              dir,
              name,
              config.ringSettings(),
              share,
              SegmentKeeper.of(ExecutorJvm.ENGINE),
              ExecutorJvm.ENGINE.disk());
      return slot;
    } catch (SfException e) {
      if (e.code() == ErrorCode.SLOT_LOCKED) {
        return null;
      }
      throw e;
    } finally {
      if (slot == null) {
        share.close();
      }
    }
  }
}
