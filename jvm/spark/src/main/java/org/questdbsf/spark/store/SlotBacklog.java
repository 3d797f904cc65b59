package org.questdbsf.spark.store;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.lane.Backlog;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;

/** The rows in a pool's {@code sf_dir}, as its {@link SlotWatch} and its adopter know them. */
final class SlotBacklog implements Backlog {
  private static final Logger LOG = EscapingLogger.of(SlotBacklog.class);
  private static final long SCAN_TIMEOUT_MILLIS = 2000;

  /** Generous, because the driver raises an alarm if it gets no list of a busy host's slots. */
  private static final long LIST_TIMEOUT_MILLIS = 15_000;

  private final SlotWatch slots;
  private final Optional<Adopter> adopter;
  private final OrderKeeper order;
  private final Housekeeper housekeeper;
  @Nullable private volatile String diskOfLanes;

  SlotBacklog(
      SlotWatch slots, @Nullable Adopter adopter, OrderKeeper order, Housekeeper housekeeper) {
    this.slots = slots;
    this.adopter = Optional.ofNullable(adopter);
    this.order = order;
    this.housekeeper = housekeeper;
  }

  /** Takes the disk on which a lane has opened its slot. */
  void isOn(@Nullable String diskId) {
    diskOfLanes = diskId;
  }

  @Override
  public boolean hasSender() {
    return adopter.isPresent();
  }

  @Override
  public Optional<SuspendedTables> suspended() {
    return adopter.map(Adopter::suspended);
  }

  @Override
  public Optional<Receipts> receipts() {
    return adopter.map(Adopter::receipts);
  }

  @Override
  public void claimCounts() {
    adopter.ifPresent(sender -> sender.assignTo(this));
  }

  @Override
  @Nullable
  public List<SlotStatus> look(LaneSettings run) throws InterruptedException {
    adopter.ifPresent(sender -> {
      sender.usedBy(run);
      sender.scanNow();
    });
    List<SlotStatus> listed = null;
    try {
      listed =
          housekeeper
              .call(slots::listAllDirectories)
              .get(LIST_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      // The scan leaves its counts in the survey, which the report reads.
      Callable<Object> countRows = Executors.callable(() -> slots.scan());
      housekeeper.call(countRows).get(SCAN_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("The look at the slots of {} is not complete.", run, e);
    }
    return listed;
  }

  @Override
  public List<SfEvent> takeEvents(String queryId) {
    return adopter.map(sender -> sender.takeEvents(queryId)).orElse(List.of());
  }

  @Override
  public MetricValues takeCounts() {
    return adopter.map(sender -> sender.takeCounts(this)).orElseGet(MetricValues::new);
  }

  @Override
  public void addGaugesTo(MetricValues gauges, Set<String> suspendedTables) {
    adopter.ifPresent(sender -> sender.addGaugesTo(this, gauges, suspendedTables));
  }

  @Override
  @Nullable
  public List<SlotStatus> survey() {
    return slots.survey();
  }

  @Override
  public List<SlotStatus> adopted() {
    return adopter.map(Adopter::statuses).orElse(List.of());
  }

  @Override
  public Health halted() {
    return slots.health();
  }

  @Override
  public List<SenderState> hindered() {
    return adopter.map(Adopter::hindered).orElse(List.of());
  }

  @Override
  @Nullable
  public String diskId() {
    String known = diskOfLanes;
    return known != null ? known : adopter.map(Adopter::diskId).orElse(null);
  }

  @Override
  public OrderReport order() {
    return order.report();
  }

  @Override
  public boolean isAtRest() {
    return adopter.map(Adopter::isAtRest).orElse(true);
  }

  @Override
  public boolean isDraining() {
    return adopter.filter(Adopter::isDraining).isPresent();
  }

  @Override
  public boolean hasFoundUnsentRows() {
    return adopter.filter(Adopter::hasFoundUnsentRows).isPresent();
  }
}
