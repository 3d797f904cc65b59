package org.questdbsf.deliver;

import java.util.List;
import java.util.Objects;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.status.SenderErrorHandler;
import org.questdbsf.table.AdmissionCheck;
import org.questdbsf.target.SlotTarget;

/**
 * Base builder for a {@link Delivery}. Everything except the settings has a default.
 *
 * @param <B> the builder itself
 */
public abstract class DeliveryParts<B extends DeliveryParts<B>> {
  protected final SenderConfig config;
  protected EngineContext context = EngineContext.shared();
  protected AdmissionCheck admission; // null if not set
  protected SenderErrorHandler errorHandler;
  protected Slot slot;
  protected DeadLetterSink deadLetters;
  ConfigPreset policyDefaults;
  SegmentBudget budget;
  private SegmentKeeper keeper;
  String name;
  SlotTarget target;
  OutageClock outages = new OutageClock();
  ReconnectPacer pacer = new ReconnectPacer(ReconnectPacer.MOST_A_SECOND);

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

  /** Sets the outage clock shared with this sender's predecessors; default: a new one. */
  public B outages(OutageClock outages) {
    this.outages = Objects.requireNonNull(outages, "outages");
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
}
