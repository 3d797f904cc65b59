package org.questdbsf.orphan;

import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.status.SenderErrorHandler;
import org.slf4j.Logger;

/**
 * Sends one adopted slot. One thread opens it and one thread closes it; any thread may query it.
 *
 * @param check null if the slot has no usable target
 */
public record Drainer(Slot slot, Delivery delivery, TableCheck check) {
  private static final Logger LOG = EscapingLogger.of(Drainer.class);

  /**
   * The settings and services that the drainers of a pool share.
   *
   * @param receipts null if nobody wants them
   * @param amendment adds what the user has allowed since a slot was written
   * @param connections null for no limit
   * @param orders null if slots are sent in any order
   */
  public record Setup(
      SenderConfig config,
      DeadLetterSink deadLetters,
      SuspendedTables suspended,
      Receipts receipts,
      SegmentKeeper keeper,
      EngineContext context,
      UnaryOperator<TableSpec> amendment,
      Supplier<ConnectionBudget> connections,
      Orders orders) {}

  /** Gives an adopted slot its place among the others of its writer. */
  @FunctionalInterface
  public interface Orders {
    SlotOrder of(Slot slot) throws InterruptedException;
  }

  /**
   * Locks and recovers an orphan and begins to send it, to the servers of {@code setup}.
   *
   * @throws SfException SLOT_LOCKED if another owner locked it first; SLOT_REFUSED if it is damaged
   */
  public static Drainer open(OrphanScanner.Orphan orphan, Setup setup, SenderErrorHandler errors)
      throws InterruptedException {
    SenderConfig config = setup.config();
    EngineContext context = setup.context();
    Delivery.Builder builder = new Delivery.Builder(config).context(context).name(orphan.name());
    TableCheck check = null;
    if (orphan.target().isPresent()) { // first, so that a refused target locks nothing
      check = new TableCheck(new SqlOverHttp(config.connectSettings(), context), setup.suspended());
      check.recordIn(setup.receipts());
      orphan.target().get().tables().stream()
          .map(setup.amendment())
          .map(spec -> spec.ignoringRecord(!config.recordTypes()).allowing(config.allowed()))
          .forEach(check::require);
      builder.target(orphan.target().get()).admission(check);
    }
    // An orphan's frames are already on disk, so it does not use the lanes' budget.
    SegmentBudget budget = new SegmentBudget(2 * config.segmentBytes());
    Slot slot =
        Slot.openReadOnly(
            config.sfDir().orElseThrow(),
            orphan.name(),
            config.ringSettings(),
            budget.open(config.segmentBytes()),
            setup.keeper(),
            context.disk());
    slot.ring().drainOnly();
    try {
      if (setup.orders() != null) {
        builder.order(setup.orders().of(slot));
      }
    } catch (Throwable e) {
      slot.close();
      throw e;
    }
    builder.openedSlot(slot).keeper(setup.keeper()).deadLetters(setup.deadLetters());
    builder.connections(setup.connections());
    if (errors != null) {
      builder.errorHandler(errors);
    }
    return new Drainer(slot, builder.start(), check);
  }

  /** The slot's suspended tables; see {@link TableCheck#suspendedTables}. Any thread. */
  Set<String> suspendedTables() {
    return check == null ? Set.of() : check.suspendedTables();
  }

  /** Whether its next frame waits for another slot, which may yet have to be adopted. */
  boolean awaitsOrder() {
    SlotOrder order = delivery.outbox().order();
    return order != null && order.isWaiting();
  }

  String name() {
    return slot.name();
  }

  public long ackedFsn() {
    return slot.ring().ackedFsn();
  }

  public long publishedFsn() {
    return slot.ring().publishedFsn();
  }

  public boolean isDrained() {
    return slot.ring().ackedFsn() >= slot.ring().publishedFsn();
  }

  /** The terminal error, if any. */
  public Optional<SfException> error() {
    try {
      delivery.checkError();
      return Optional.empty();
    } catch (SfException e) {
      return Optional.of(e);
    }
  }

  /** Marks the slot {@code .failed}, so that all adopters skip it, including this one. */
  void markFailed(SfException error) {
    slot.writeFailed(reason(error));
  }

  /** Writes the error to {@code .last_error}, for operators and later attempts. */
  public void recordError(SfException error) {
    slot.writeLastError(reason(error));
  }

  private String reason(SfException error) {
    return "frames %s..%s are not acknowledged: %s"
        .formatted(ackedFsn() + 1, publishedFsn(), error.getMessage());
  }

  /** Stops sending and releases the slot. Failures are only logged, because the frames are safe. */
  public void close() {
    try {
      delivery.close();
    } catch (SfException e) {
      WarningLog.warn(
          LOG, WarningCode.CLEANUP_FAILED, "Failed to release orphaned slot {} cleanly", name(), e);
    }
  }
}
