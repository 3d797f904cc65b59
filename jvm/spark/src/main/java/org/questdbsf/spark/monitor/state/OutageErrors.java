package org.questdbsf.spark.monitor.state;

import java.util.Optional;
import org.questdbsf.config.Policy;
import org.questdbsf.error.Escaping;
import org.questdbsf.reject.Category;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.TaskRef;

/**
 * Sends one error of the category {@code OUTAGE} for each write that an outage has ended, and none
 * for a write that survives, because a handler may stop the query.
 *
 * <p>Each lane that gives up reports such an error. But a write has many lanes, Spark may retry the
 * task with success, and a write that waits on the driver has no lane at all. So the lanes' errors
 * are held back, and the write's failure decides, unless their rows are in slots. The failure of a
 * stream with {@code foreachBatch} adds no error to that of its write.
 */
public final class OutageErrors {
  private static final int MAX_HELD = 16;
  private static final int UNKNOWN = -1;

  private final DriverState driver;

  OutageErrors(DriverState driver) {
    this.driver = driver;
  }

  /** Announces an executor's event, unless it is the error of a lane that has given up. */
  void announceOrHold(SfEvent event) {
    SfErrorEvent error = event.error();
    boolean laneGaveUp =
        error != null
            && error.category().equals(Category.OUTAGE.name())
            && error.cause().policy() == Policy.HALT;
    WriteState write = laneGaveUp ? driver.queryTable.writes.get(event.queryId()) : null;
    if (write == null) {
      driver.emit(event);
    } else if (write.spec.commitsOnDisk()) {
      announceOnce(write, error); // its rows were committed, so there may be no task left to fail
    } else {
      write.heldOutageErrors.addFirst(error);
      if (write.heldOutageErrors.size() > MAX_HELD) {
        write.heldOutageErrors.removeLast();
      }
    }
  }

  /** Whether a write that fails now probably fails by an outage. */
  public boolean isInOutage(WriteState write) {
    return !write.heldOutageErrors.isEmpty()
        || write.query.health.laneVerdict.state().isOfConnection();
  }

  /** Takes the failure of a batch write or of a sink. It may be given more than once. */
  public void writeFailed(WriteState write, WriteFailure failure) {
    // The error of the lane that has failed the write also names the slot and the rows.
    Optional<SfErrorEvent> ofLane =
        write.heldOutageErrors.stream()
            .filter(error -> failure.cause().contains(Escaping.message(error.message())))
            .findFirst();
    if (ofLane.isPresent() || failure.isOutage()) {
      announceOnce(write, ofLane.orElseGet(() -> error(write.spec, write.batch, failure)));
    }
  }

  /** Takes the failure of a write that has no {@link WriteState}. */
  void failedWithoutTasks(WriteSpec spec, WriteFailure failure) {
    if (failure.isOutage()) {
      driver.emit(SfEvent.of(error(spec, WriteSpec.NO_BATCH, failure)));
    }
  }

  /** Takes an outage that has kept a write from looking up its table in the catalog. */
  public void lookupFailed(String writeId, String table, String cause) {
    var write = new TaskRef(writeId, UNKNOWN, UNKNOWN);
    driver.emit(SfEvent.of(SfErrorEvent.ofOutage(cause, table, write, driver.now.instant())));
  }

  private void announceOnce(WriteState write, SfErrorEvent error) {
    if (!write.outageErrorSent) {
      write.outageErrorSent = true;
      driver.emit(SfEvent.of(error));
    }
  }

  private SfErrorEvent error(WriteSpec spec, long batch, WriteFailure failure) {
    boolean isMicroBatch = spec.kind() == WriteSpec.Kind.SINK && batch != WriteSpec.NO_BATCH;
    var write = new TaskRef(spec.writeId(), isMicroBatch ? batch : UNKNOWN, UNKNOWN);
    String table = spec.options().text(SfOption.TABLE).orElse(null);
    return SfErrorEvent.ofOutage(failure.cause(), table, write, driver.now.instant());
  }
}
