package org.questdbsf.deliver;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SafeMaximum;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.LocalDeadLetters;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.slot.log.Symbols;
import org.questdbsf.slot.recovery.RecoveryReport;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.ErrorInbox;
import org.questdbsf.status.PublishTimestamps;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.SenderErrorHandler;
import org.questdbsf.target.SlotTarget;
import org.questdbsf.target.SlotTargetFile;

/**
 * Base builder for a {@link Delivery}. Everything except the settings has a default.
 *
 * @param <B> the builder itself
 */
public abstract class DeliveryParts<B extends DeliveryParts<B>> {
  private static final PerContext<AtomicLong> UNNAMED = PerContext.of(AtomicLong::new);
  private static final long FULL_RETRY_MILLIS = 250;

  protected final SenderConfig config;
  protected EngineContext context = EngineContext.shared();
  protected AdmissionCheck admission; // null if not set
  protected SenderErrorHandler errorHandler;
  protected Slot slot;
  protected DeadLetterSink deadLetters;
  ConfigPreset policyDefaults;
  SegmentRing filledRing; // null if not set
  private SegmentBudget budget;
  private SegmentKeeper keeper;
  private Path scratchFolder; // null for the heap
  private String name;
  private SlotTarget target;
  private SlotOrder order;
  private Supplier<ConnectionBudget> connections; // null for no limit
  private OutageClock outages = new OutageClock();
  private ReconnectPacer pacer = new ReconnectPacer(ReconnectPacer.MAX_PER_SECOND);

  protected DeliveryParts(SenderConfig config) {
    this.config = Objects.requireNonNull(config, "config");
    this.policyDefaults = config.preset();
  }

  /** Returns this builder as its concrete type. */
  protected abstract B self();

  /** Sets the clock, disk, threads and network; default: those of this process. */
  public B context(EngineContext context) {
    this.context = Objects.requireNonNull(context, "context");
    return self();
  }

  /** Sets the check that a connection must pass before anything is sent on it. */
  public B admission(AdmissionCheck admission) {
    this.admission = Objects.requireNonNull(admission, "admission");
    return self();
  }

  /** Sets the error handler; by default errors are logged. */
  public B errorHandler(SenderErrorHandler errorHandler) {
    this.errorHandler = Objects.requireNonNull(errorHandler, "errorHandler");
    return self();
  }

  /** Sets the policies for unset keys; default: those of the settings' preset. */
  public B policyDefaults(ConfigPreset policyDefaults) {
    this.policyDefaults = Objects.requireNonNull(policyDefaults, "policyDefaults");
    return self();
  }

  /**
   * Sets a budget shared with other rings; default: a private one of {@code sf_max_total_bytes}.
   */
  public B budget(SegmentBudget budget) {
    this.budget = Objects.requireNonNull(budget, "budget");
    return self();
  }

  /** Makes a sender without a slot keep its frames in a temporary file in this folder. */
  public B scratchFolder(Path folder) {
    this.scratchFolder = Objects.requireNonNull(folder, "folder");
    return self();
  }

  /** Sets the keeper that does the file work; default: the context's. */
  public B keeper(SegmentKeeper keeper) {
    this.keeper = Objects.requireNonNull(keeper, "keeper");
    return self();
  }

  /**
   * Sets an open slot to send. The delivery closes the slot, even if the delivery fails to open.
   * Default: {@code sf_dir}/{@code sender_id} if {@code sf_dir} is set, otherwise an in-memory
   * ring.
   */
  public B openedSlot(Slot slot) {
    this.slot = Objects.requireNonNull(slot, "slot");
    return self();
  }

  /** Sets the sender's name in logs, threads and dead letters; default: the slot's, or a number. */
  public B name(String name) {
    this.name = Objects.requireNonNull(name, "name");
    return self();
  }

  /** Sets the sink for dropped frames; default: beside the slot, or none for an in-memory ring. */
  public B deadLetters(DeadLetterSink deadLetters) {
    this.deadLetters = Objects.requireNonNull(deadLetters, "deadLetters");
    return self();
  }

  /**
   * Sets the contents of the slot's {@code .target} file. The file is written before the first
   * frame, and again when a server's cap becomes known. Default: derived from the settings, without
   * tables.
   */
  public B target(SlotTarget target) {
    this.target = Objects.requireNonNull(target, "target");
    return self();
  }

  /** Sets the order of the slot's frames among those of other slots; default: none. */
  public B order(SlotOrder order) {
    this.order = Objects.requireNonNull(order, "order");
    return self();
  }

  /** Sets the outage clock shared with this sender's predecessors; default: a new one. */
  public B outages(OutageClock outages) {
    this.outages = Objects.requireNonNull(outages, "outages");
    return self();
  }

  /**
   * Sets the budget within which this sender shares connection permits with others; null for none.
   */
  public B connections(Supplier<ConnectionBudget> connections) {
    this.connections = connections;
    return self();
  }

  /** Sets the rate limiter for connection attempts; default: a new one. */
  public B pacer(ReconnectPacer pacer) {
    this.pacer = Objects.requireNonNull(pacer, "pacer");
    return self();
  }

  protected final SegmentKeeper keeper() {
    return keeper != null ? keeper : SegmentKeeper.of(context);
  }

  /** Returns the destination of the frames. */
  protected final SlotTarget target() {
    return target != null ? target : SlotTarget.of(config, List.of(), "questdb-sf");
  }

  /**
   * Opens the ring; nothing is sent before {@link Delivery#start}. Leaves nothing open on failure.
   *
   * @throws org.questdbsf.error.SfException when the slot cannot be opened
   */
  protected final Delivery open(AdmissionCheck check) throws InterruptedException {
    SafeMaximum.warn(config, context.warnOnce());
    Slot slot = this.slot != null ? this.slot : openSlot();
    SegmentRing ring = slot == null ? memoryRing() : slot.ring();
    try {
      return assemble(slot, ring, check);
    } catch (Throwable e) {
      if (slot != null) {
        slot.close();
      } else {
        ring.close();
      }
      throw e;
    }
  }

  private SegmentRing memoryRing() {
    return filledRing != null
        ? filledRing
        : scratchFolder != null
            ? SegmentRing.scratch(scratchFolder, config.ringSettings(), share(), keeper())
            : SegmentRing.memory(config.ringSettings(), share(), keeper());
  }

  /** A frame cannot hold {@code record_types=off}, so its letter's reason tells the replay. */
  private DeadLetterSink marking(DeadLetterSink sink, AdmissionCheck check) {
    boolean all = !config.recordTypes();
    return (slot, fsn, frame, error) -> {
      boolean ignores = all || error.table() != null && check.ignoresRecord(error.table());
      String mark = ignores ? DeadLetterSink.WITHOUT_RECORD : "";
      return sink.store(slot, fsn, frame, error.withMessage(mark + error.message()));
    };
  }

  private Delivery assemble(Slot slot, SegmentRing ring, AdmissionCheck check)
      throws InterruptedException {
    String name = this.name != null ? this.name : defaultName(slot);
    // Do this first, so that a slot that cannot be sent stays unchanged.
    ReplayPlan plan = new ReplayPlan(ring, slot == null ? List.of() : slot.takeStoredSymbols());
    if (plan.damage().isPresent()) {
      throw slot.refused(plan.damage().get());
    }
    check.trackWatermark(ring::ackedFsn, ring::isReleasedForGood);
    plan.tables().forEach((table, lastFsn) -> check.expect(table, lastFsn, Long.MIN_VALUE));
    SymbolEpochs symbols = plan.epochs(slot == null ? filledRing == null : slot.format() > 1);
    if (symbols.canContinue() && !symbols.inEachFrame()) {
      // The dictionary file may lack symbols of frames that are about to be deleted.
      ring.symbolsCover(plan.coveredFsn());
      ring.refersTo(new Symbols(symbols.current().size(), symbols.current()::encoded));
    }
    SlotTargetFile targetFile = null;
    DeadLetterSink sink = deadLetters;
    if (slot != null) {
      slot.activate();
      targetFile = new SlotTargetFile(slot, target());
      sink = sink != null ? sink : new LocalDeadLetters(slot.directory().getParent());
    }
    SenderCounters counters = DeliveryProgress.newCounters(plan.bytes());
    DeliveryProgress progress = new DeliveryProgress(name, context.clock());
    FrameSizeLimit sizeLimit =
        new FrameSizeLimit(
            ring.maxFrameBytes(),
            config.endpoints().size(),
            targetFile == null ? 0 : targetFile.rememberedCap(),
            targetFile == null ? seen -> {} : targetFile::rememberCap);
    int capacity = config.errorInboxCapacity();
    SendLoopContext loop =
        new SendLoopContext(
            context,
            name,
            ring,
            symbols,
            plan,
            new AtomicReference<>(),
            order,
            config,
            policyDefaults,
            check,
            sink == null ? null : marking(sink, check),
            counters,
            progress,
            new PublishTimestamps(context.clock().nanoTime()),
            sizeLimit,
            new ErrorInbox(name, capacity, errorHandler, progress::delivered, counters, context),
            slot == null ? note -> {} : slot::noteOutage);
    if (slot != null) {
      reportMissing(slot, loop);
    }
    AutoCloseable storage = slot == null ? ring : slot;
    return new Delivery(loop, new SendLoop(loop, pacer, outages, connections), storage, targetFile);
  }

  private static void reportMissing(Slot slot, SendLoopContext loop) {
    for (RecoveryReport.Missing gap : slot.report().missing()) {
      loop.counters().framesMissing.add(gap.toFsn() - gap.fromFsn() + 1);
      String text =
          "slot " + slot.directory() + " was opened without these frames: they " + gap.why();
      loop.inbox()
          .offer(
              loop.error(
                  Category.LOCAL_FAILURE, Policy.DROP, gap.fromFsn(), gap.toFsn(), null, 0, text));
    }
  }

  private String defaultName(Slot slot) {
    return slot != null ? slot.name() : "memory-" + UNNAMED.in(context).incrementAndGet();
  }

  /** A new slot's directory and lock files wait for space as long as a frame would. */
  private Slot openSlot() throws InterruptedException {
    Path sfDir = config.sfDir().orElse(null);
    if (sfDir == null) {
      return null;
    }
    for (Wait wait = Wait.doubling(context.clock(), 1, FULL_RETRY_MILLIS); ; wait.pause()) {
      try {
        return openSlot(sfDir);
      } catch (SfException e) {
        if (e.code() != ErrorCode.DISK_FULL || wait.millis() >= config.appendDeadlineMillis()) {
          throw e;
        }
      }
    }
  }

  private Slot openSlot(Path sfDir) throws InterruptedException {
    SegmentBudget.Share share = share();
    try {
      return Slot.openReadOnly(
          sfDir, config.senderId(), config.ringSettings(), share, keeper(), context.disk());
    } catch (Throwable e) {
      share.close();
      throw e;
    }
  }

  private SegmentBudget.Share share() {
    SegmentBudget from = budget != null ? budget : new SegmentBudget(config.totalBytes());
    return from.open(config.segmentBytes());
  }
}
