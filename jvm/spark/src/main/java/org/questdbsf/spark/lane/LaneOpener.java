package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.OutageClock;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.table.SuspendedTables;
import org.questdbsf.table.TableCheck;
import org.questdbsf.table.TableSpec;
import org.questdbsf.target.SlotTarget;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens lanes of one pool: a ring in memory, or the first slot that is free and empty. */
final class LaneOpener {
  private static final Logger LOG = LoggerFactory.getLogger(LaneOpener.class);

  /** The budget is polled, because a borrowed lane frees none of it when it becomes idle. */
  private static final long POLL_MILLIS = 100;

  static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The task was interrupted; the open continues. */
  static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    AbandonedException(InterruptedException cause) {
      super(cause);
    }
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
  private final EngineContext engine = ExecutorJvm.ENGINE;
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

  /** Whether both openers use the same budget. */
  boolean sharesBudget(LaneOpener other) {
    return budget == other.budget;
  }

  /**
   * Opens a lane, which connects in the background. If the shared budget is full, closes idle lanes
   * of other queries, or waits without a deadline for acknowledgements to free space.
   *
   * @param late receives the lane or the failure after an {@link AbandonedException}
   * @throws SfException SLOT_*, DISK_*
   */
  Lane open(BiConsumer<Lane, Throwable> late) throws InterruptedException {
    while (true) {
      try {
        return config.sfDir().isPresent() ? openOnWorker(late) : openInLogContext();
      } catch (SfException e) {
        if (e.code() != ErrorCode.BACKPRESSURE_TIMEOUT) {
          throw e;
        }
        if (!LanePools.closeIdleLane(this)) {
          warn(e);
          budget.awaitRoom(config.segmentBytes(), POLL_MILLIS, engine.clock());
        }
      }
    }
  }

  private void warn(SfException e) {
    AtomicLong lastWarning = ExecutorJvm.here().lastBudgetWarningNanos;
    long last = lastWarning.get();
    long now = engine.clock().nanoTime();
    if (now - last >= WARN_NANOS && lastWarning.compareAndSet(last, now)) {
      LOG.warn("A task is waiting for a lane: {}", e.detail());
    }
  }

  /** Opens off the task's thread, because an interrupt would close files in use. */
  private Lane openOnWorker(BiConsumer<Lane, Throwable> late) {
    CompletableFuture<Lane> opening = Housekeeper.call(this::openInLogContext);
    try {
      return opening.get();
    } catch (InterruptedException e) {
      opening.whenComplete(late);
      throw new AbandonedException(e);
    } catch (ExecutionException e) {
      throw reason(e.getCause());
    }
  }

  private static SfException reason(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null && !(cause instanceof SfException)) {
      cause = cause.getCause();
    }
    if (cause instanceof SfException known) {
      return new SfException(known.code(), known.detail(), known);
    }
    return new SfException(
        ErrorCode.DISK_FAILED, "cannot open a slot in sf_dir: " + cause + ".", cause);
  }

  private Lane openInLogContext() throws InterruptedException {
    // The send loop keeps this context. Batch writes share lanes, so theirs name no query.
    String query = settings.streaming() ? settings.queryId() : null;
    try (var scope = LogContext.ofQuery(query, settings.plan().table()).open()) {
      return openLane();
    }
  }

  private Lane openLane() throws InterruptedException {
    if (!updateModeChecked) {
      checkUpdateMode();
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
    if (config.sfDir().isEmpty()) {
      String name = "lane-" + ExecutorJvm.here().lanesInMemory.incrementAndGet();
      builder.name(name).errorHandler(error -> errors.onError(error, name, rows(frameRows, error)));
      return new Lane(settings, builder.build(), check, null, frameRows);
    }
    Slot slot = openSlot();
    String directory = slot.directory().toString();
    builder.errorHandler(error -> errors.onError(error, directory, rows(frameRows, error)));
    Sender sender = builder.openedSlot(slot).target(target(config, check.required())).build();
    return new Lane(settings, sender, check, slot, frameRows);
  }

  private static RowRange rows(FrameRows frameRows, SenderError error) {
    return frameRows.find(error.fromFsn()).orElse(RowRange.UNKNOWN);
  }

  /** Opens the first free, empty slot. Slots that hold frames are left to the adopter. */
  private Slot openSlot() throws InterruptedException {
    Path dir = config.sfDir().orElseThrow();
    SlotDirectory.prepare(dir, engine.disk(), engine.warnOnce());
    int from = 0;
    while (true) {
      String name = SlotDirectory.firstFreeName(dir, config.senderId(), from, engine.disk());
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
              dir, name, config.ringSettings(), share, SegmentKeeper.of(engine), engine.disk());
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

  /**
   * Refuses updates by key while a slot holds rows for the same target: an older value could arrive
   * after a newer one and replace it. The {@link Housekeeper} reads the disk. Unreadable entries
   * count only if they are slots of the same sender_id, since {@code sf_dir} may contain anything.
   *
   * @throws SfException CONFIG_CONFLICT naming the slot
   */
  private void checkUpdateMode() throws InterruptedException {
    SfOptions options = settings.options();
    Optional<String> dir = options.text(SfOption.SF_DIR);
    boolean updates = options.isSet(SfOption.UPDATE_KEYS) && !options.commitOn().onDisk();
    if (dir.isEmpty() || !updates) {
      return; // SparkRules refuses update mode with commit_on=store
    }
    List<SlotInfo> slots;
    try {
      slots = Housekeeper.call(() -> SlotDirectory.list(Path.of(dir.get()), engine.disk())).get();
    } catch (ExecutionException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED, "sf_dir=" + dir.get() + " cannot be read: " + e.getCause(), e);
    }
    SlotTarget own = target(config, List.of());
    for (SlotInfo slot : slots) {
      if (slot.problem().isPresent() && slot.isOf(settings.senderId())) {
        throw OptionRules.conflict(
            ("outputMode(\"update\"): %s cannot be read (%s), and may hold rows for the"
                    + " same target that were not sent yet. Fix its permissions, or move it out of"
                    + " sf_dir, then restart the query.")
                .formatted(slot.directory(), slot.problem().get()));
      }
      if (slot.hasSegments() && !slot.quarantined() && isFor(own, slot)) {
        throw OptionRules.conflict(
            ("outputMode(\"update\"): slot %s holds rows for the same target that were not sent"
                 + " yet, and an older value among them could replace a newer one. Drain it first"
                 + " (drain_orphans, or questdb-sf slots drain), then restart the query.")
                .formatted(slot.directory()));
      }
    }
  }

  private static boolean isFor(SlotTarget own, SlotInfo slot) {
    if (slot.target().isEmpty()) {
      return false;
    }
    try {
      return SlotTarget.fromMap(slot.name(), slot.target()).difference(own).isEmpty();
    } catch (SfException e) {
      return true; // unreadable target: assume it matches
    }
  }

  /** Returns the content of a slot's {@code .target} file. */
  static SlotTarget target(SenderConfig config, Collection<TableSpec> tables) {
    return SlotTarget.of(config, tables, "questdb-sf-spark");
  }
}
