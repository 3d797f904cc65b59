package org.questdbsf.deliver;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.config.ClearCredentials;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.LocalDeadLetters;
import org.questdbsf.reject.SenderError;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.slot.recovery.RecoveryReport;
import org.questdbsf.status.ErrorInbox;
import org.questdbsf.status.PublishTimestamps;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.SenderStatus;
import org.questdbsf.table.AdmissionCheck;
import org.questdbsf.target.SlotTargetFile;

/** Assembles a {@link Delivery} from its parts. Leaves nothing open on failure. */
final class DeliveryOpener {
  private static final PerContext<AtomicLong> UNNAMED = PerContext.of(AtomicLong::new);

  private final DeliveryParts<?> parts;
  private final AdmissionCheck admission;
  private final SenderConfig config;
  private final EngineContext engine;

  DeliveryOpener(DeliveryParts<?> parts, AdmissionCheck admission) {
    this.parts = parts;
    this.admission = admission;
    this.config = parts.config;
    this.engine = parts.context;
  }

  Delivery open() throws InterruptedException {
    ClearCredentials.warn(config, engine.warnOnce());
    Slot slot = parts.slot != null ? parts.slot : openSlot();
    SegmentRing ring = slot == null ? openMemory() : slot.ring();
    AutoCloseable storage = slot == null ? ring : slot;
    boolean opened = false;
    try {
      SymbolDictionary dictionary = SymbolEpochs.dictionary();
      // Do this first, so that a slot that this version cannot send stays unchanged.
      ReplayPlan plan = plan(slot, ring, dictionary);
      if (slot != null) {
        slot.activate();
      }
      SlotTargetFile targetFile = slot == null ? null : new SlotTargetFile(slot, parts.target());
      SendLoopContext context = setUp(slot, ring, dictionary, plan, targetFile);
      Delivery delivery =
          new Delivery(
              context, new SendLoop(context, parts.pacer, parts.outages), storage, targetFile);
      opened = true;
      return delivery;
    } finally {
      if (!opened) {
        giveBack(slot, ring);
      }
    }
  }

  private static void giveBack(Slot slot, SegmentRing ring) {
    if (slot != null) {
      slot.close();
    } else {
      ring.close();
    }
  }

  private ReplayPlan plan(Slot slot, SegmentRing ring, SymbolDictionary dictionary)
      throws InterruptedException {
    boolean leftovers = slot != null && ring.publishedFsn() > ring.ackedFsn();
    return leftovers ? ReplayPlan.read(ring, name(slot), dictionary) : ReplayPlan.ofEmpty();
  }

  private SendLoopContext setUp(
      Slot slot,
      SegmentRing ring,
      SymbolDictionary dictionary,
      ReplayPlan plan,
      SlotTargetFile targetFile) {
    String name = name(slot);
    SenderCounters counters = new SenderCounters();
    SenderStatus status = new SenderStatus(name, engine.clock());
    FrameSizeLimit sizeLimit =
        new FrameSizeLimit(
            ring.maxFrameBytes(),
            config.endpoints().size(),
            targetFile == null ? 0 : targetFile.rememberedCap(),
            targetFile == null ? seen -> {} : targetFile::rememberCap);
    ErrorInbox inbox =
        new ErrorInbox(
            name,
            config.errorInboxCapacity(),
            parts.errorHandler,
            status::delivered,
            counters,
            engine);
    if (slot != null) {
      slot.report().missing().forEach(frames -> reportMissing(frames, slot, inbox, counters));
    }
    return new SendLoopContext(
        engine,
        name,
        ring,
        new SymbolEpochs(slot != null, dictionary, plan.dictionaryStarts()),
        plan,
        config,
        parts.policyDefaults,
        admission,
        deadLetters(slot),
        counters,
        status,
        new PublishTimestamps(engine.clock().nanoTime()),
        sizeLimit,
        inbox,
        slot == null ? note -> {} : slot::noteOutage);
  }

  private void reportMissing(
      RecoveryReport.Missing frames, Slot slot, ErrorInbox inbox, SenderCounters counters) {
    counters.framesMissing.add(frames.toFsn() - frames.fromFsn() + 1);
    inbox.offer(
        new SenderError(
            Category.LOCAL_FAILURE,
            Policy.DROP,
            -1,
            -1,
            frames.fromFsn(),
            frames.toFsn(),
            null,
            0,
            "slot " + slot.directory() + " was opened without these frames: they " + frames.why(),
            null,
            engine.clock().now(),
            null));
  }

  private String name(Slot slot) {
    if (parts.name != null) {
      return parts.name;
    }
    return slot != null ? slot.name() : "memory-" + UNNAMED.in(engine).incrementAndGet();
  }

  private DeadLetterSink deadLetters(Slot slot) {
    if (parts.deadLetters != null) {
      return parts.deadLetters;
    }
    return slot == null ? null : new LocalDeadLetters(slot.directory().getParent());
  }

  private SegmentRing openMemory() {
    return SegmentRing.memory(config.ringSettings(), share(), parts.keeper());
  }

  private Slot openSlot() throws InterruptedException {
    Path sfDir = config.sfDir().orElse(null);
    if (sfDir == null) {
      return null;
    }
    SegmentBudget.Share share = share();
    boolean opened = false;
    try {
      Slot slot =
          Slot.openReadOnly(
              sfDir,
              config.senderId(),
              config.ringSettings(),
              share,
              parts.keeper(),
              engine.disk());
      opened = true;
      return slot;
    } finally {
      if (!opened) {
        share.close();
      }
    }
  }

  private SegmentBudget.Share share() {
    SegmentBudget budget =
        parts.budget != null ? parts.budget : new SegmentBudget(config.totalBytes());
    return budget.open(config.segmentBytes());
  }
}
