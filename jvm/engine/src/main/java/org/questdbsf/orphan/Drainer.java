package org.questdbsf.orphan;

import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.status.SenderErrorHandler;
import org.questdbsf.status.SenderState;
import org.questdbsf.table.SuspendedTables;
import org.questdbsf.table.TableCheck;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one adopted slot. One thread opens it and one thread closes it; any thread may query it.
 */
final class Drainer {
  private static final Logger LOG = LoggerFactory.getLogger(Drainer.class);

  private final Slot slot;
  private final Delivery delivery;
  private final TableCheck check; // null if the slot has no usable target

  private Drainer(Slot slot, Delivery delivery, TableCheck check) {
    this.slot = slot;
    this.delivery = delivery;
    this.check = check;
  }

  /**
   * Locks and recovers an orphan and begins to send it, to the servers of {@code config}.
   *
   * @throws SfException SLOT_LOCKED if another owner locked it first; SLOT_REFUSED if it is damaged
   */
  static Drainer open(
      OrphanScanner.Orphan orphan,
      SenderConfig config,
      DeadLetterSink deadLetters,
      SenderErrorHandler errors,
      SuspendedTables suspended,
      SegmentKeeper keeper,
      EngineContext context)
      throws InterruptedException {
    Path sfDir = config.sfDir().orElseThrow();
    TableCheck check =
        check(orphan, config, suspended, context); // first, so that a refused target locks nothing
    // An orphan's frames are already on disk, so it does not use the lanes' budget.
    SegmentBudget budget = new SegmentBudget(2 * config.segmentBytes());
    Slot slot =
        Slot.openReadOnly(
            sfDir,
            orphan.name(),
            config.ringSettings(),
            budget.open(config.segmentBytes()),
            keeper,
            context.disk());
    Delivery.Builder builder = Delivery.builder(config).context(context).openedSlot(slot);
    builder.name(orphan.name()).keeper(keeper).deadLetters(deadLetters);
    orphan.target().ifPresent(builder::target);
    if (check != null) {
      builder.admission(check);
    }
    if (errors != null) {
      builder.errorHandler(errors);
    }
    return new Drainer(slot, builder.start(), check);
  }

  private static TableCheck check(
      OrphanScanner.Orphan orphan,
      SenderConfig config,
      SuspendedTables suspended,
      EngineContext context) {
    if (orphan.target().isEmpty()) {
      return null;
    }
    TableCheck check =
        new TableCheck(new SqlOverHttp(config.connectSettings(), context), suspended);
    orphan.target().get().tables().forEach(check::require);
    return check;
  }

  /** The slot's suspended tables; see {@link TableCheck#suspendedTables}. Any thread. */
  Set<String> suspendedTables() {
    return check == null ? Set.of() : check.suspendedTables();
  }

  String name() {
    return slot.name();
  }

  long ackedFsn() {
    return delivery.ackedFsn();
  }

  long publishedFsn() {
    return delivery.publishedFsn();
  }

  boolean isDrained() {
    return delivery.ackedFsn() >= delivery.publishedFsn();
  }

  /** The terminal error, if any. */
  Optional<SfException> error() {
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

  /** Writes the error to {@code .last_error}, for display. */
  void noteError(SfException error) {
    slot.writeLastError(reason(error));
  }

  /** Makes the slot available for adoption again. */
  void clearFailed() {
    slot.clearFailed();
  }

  SenderState state() {
    return delivery.state();
  }

  private String reason(SfException error) {
    return "frames %s..%s are not acknowledged: %s"
        .formatted(ackedFsn() + 1, publishedFsn(), error.getMessage());
  }

  /** Stops sending and releases the slot. Failures are only logged, because the frames are safe. */
  void close() {
    try {
      delivery.close();
    } catch (SfException e) {
      LOG.warn("Orphaned slot {} is given back with a failure", name(), e);
    }
  }
}
