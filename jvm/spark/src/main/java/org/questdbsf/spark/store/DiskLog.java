package org.questdbsf.spark.store;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.annotation.Nullable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.slot.dir.FreeSlot;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.spark.checks.DuplicateWarning;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.write.lane.Backlog;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.LaneDraft;
import org.questdbsf.spark.write.lane.LaneLog;
import org.questdbsf.spark.write.lane.LaneOpener;
import org.questdbsf.spark.write.lane.MemoryLog;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.target.SlotTarget;

/**
 * The log of a pool with an {@code sf_dir}. With {@code commit_on=store}, each lane takes the first
 * {@linkplain org.questdbsf.spark slot} that is free and empty. Otherwise the lanes are in memory,
 * and the directory only has the backlog of earlier writes.
 */
final class DiskLog implements LaneLog {
  private final EngineContext engine;
  private final LaneSettings settings;
  private final SenderConfig config;
  private final Adopters adopters;

  /** Null with {@code drain_orphans=off}. Pools may share an adopter. */
  @Nullable private final Adopter adopter;

  private final OrderKeeper order;
  private final SlotWatch slots;
  private final SlotBacklog backlog;
  private final UpdateModeGuard updateModeGuard;

  DiskLog(
      LaneOpener.Shared shared,
      LaneSettings settings,
      SenderConfig config,
      Adopters adopters,
      @Nullable Adopter adopter,
      OrderKeeper order) {
    this.engine = shared.engine();
    this.settings = settings;
    this.config = config;
    this.adopters = adopters;
    this.adopter = adopter;
    this.order = order;
    this.slots = new SlotWatch(engine, settings, adopter, adopters::sends);
    this.backlog = new SlotBacklog(slots, adopter, order, shared.housekeeper());
    SlotTarget target = SlotTargets.of(config, List.of());
    this.updateModeGuard = new UpdateModeGuard(settings, target, shared.housekeeper(), engine);
    SlotWatch.scanSoon(List.of(slots), shared.housekeeper());
  }

  static Optional<DiskLog> of(MeteredPool pool) {
    return pool.log() instanceof DiskLog log ? Optional.of(log) : Optional.empty();
  }

  static Optional<Adopter> adopterOf(MeteredPool pool) {
    return of(pool).map(log -> log.adopter);
  }

  SlotWatch slots() {
    return slots;
  }

  @Override
  public boolean isOnDisk() {
    return settings.options().commitOn().onDisk();
  }

  @Override
  public Lane open(LaneDraft draft) throws InterruptedException {
    if (!isOnDisk()) {
      return new MemoryLog(engine).open(draft);
    }
    Path sfDir = config.sfDir().orElseThrow();
    String prefix = settings.options().slotPrefix(config.senderId());
    Slot slot = FreeSlot.open(sfDir, prefix, config.ringSettings(), draft.budget(), engine);
    backlog.isOn(DiskId.of(sfDir));
    draft.reportAs(
        slot.directory().toString(),
        (table, rows) ->
            draft.warnings().accept(DuplicateWarning.ofLostConnection(table, rows, settings)));
    SenderBuilder builder = draft.sender();
    SlotOrder ofSlot = settings.needsOrder() ? order.orderOf(slot, draft.warnings()) : null;
    if (ofSlot != null) {
      builder.order(ofSlot);
    }
    builder.openedSlot(slot);
    // The slot records where its rows must go, in case a later process has to send them.
    Sender sender = builder.target(SlotTargets.of(config, draft.check().required())).build();
    return new Lane(
        sender,
        draft.check(),
        slot,
        ofSlot,
        draft.frameRows(),
        Map.of(),
        Lane.nextRisingId(engine));
  }

  @Override
  public void taskBegins(LaneSettings task) throws InterruptedException {
    updateModeGuard.check();
    if (adopter != null) {
      adopter.usedBy(task); // applies a new run's options to the adopted slots
    }
    if (task.needsOrder()) {
      order.taskBegins();
    }
  }

  @Override
  public void follow(OrderView undelivered) {
    order.updateView(undelivered);
  }

  @Override
  public void laneFailed() {
    slots.scan();
  }

  @Override
  public Backlog backlog() {
    return backlog;
  }

  @Override
  public void release() {
    adopters.release(adopter);
  }
}
