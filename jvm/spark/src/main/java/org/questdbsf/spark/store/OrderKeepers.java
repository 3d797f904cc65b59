package org.questdbsf.spark.store;

import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.annotation.Nullable;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.Parcel;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Holds an executor's {@link OrderKeeper}s, and connects them to the driver. A keeper makes the
 * rows of a later batch wait for undelivered rows of earlier batches, which could otherwise
 * overwrite them. Thread-safe.
 *
 * <p>There is one keeper for each writer: the writes with the same {@code sf_dir}, {@code
 * sender_id} and target database. Keepers are held weakly, so each lives only while a pool of
 * senders or an open log on disk uses it.
 */
public final class OrderKeepers {
  /** Sends a report to the driver, and waits for the driver's view in a {@link Parcel}. */
  @FunctionalInterface
  public interface Driver {
    Object ask(OrderReport report) throws Exception;
  }

  private final EngineContext engine;
  private final Housekeeper housekeeper;
  private final SlotSenderJudge.Adoption adoption;
  private final Map<String, WeakReference<OrderKeeper>> keepers = new HashMap<>();
  @Nullable private volatile Driver driver; // on a cluster with the plugin

  private final OrderKeeper.Relay relay =
      new OrderKeeper.Relay() {
        @Override
        public boolean isOpen() {
          return driver != null;
        }

        @Override
        public OrderView exchange(OrderReport report) throws Exception {
          return Parcel.open(List.of(driver.ask(report)), OrderView.class).get(0);
        }
      };

  OrderKeepers(EngineContext engine, Housekeeper housekeeper, SlotSenderJudge.Adoption adoption) {
    this.engine = engine;
    this.housekeeper = housekeeper;
    this.adoption = adoption;
  }

  /**
   * Lets the keepers ask the driver about other executors from now on, through the Spark plugin.
   */
  public void connect(Driver plugin) {
    driver = plugin;
  }

  /** Call this when the executor shuts down. */
  public void disconnect() {
    driver = null;
    all().forEach(OrderKeeper::relayClosed);
  }

  /**
   * The keeper of a {@code sender_id}, with the {@code sf_dir} and the target of these settings.
   */
  synchronized OrderKeeper of(LaneSettings settings, String senderId) {
    WeakReference<OrderKeeper> known = keepers.get(settings.writer(senderId));
    OrderKeeper keeper = known == null ? null : known.get();
    if (keeper == null) {
      keeper = new OrderKeeper(engine, housekeeper, adoption, relay, settings, senderId);
      keepers.put(settings.writer(senderId), new WeakReference<>(keeper));
      keeper.needsReports(); // starts its first scan of the disk and exchange with the driver
    }
    return keeper;
  }

  /** Call this every second. Never waits. */
  void tick() {
    all().forEach(OrderKeeper::tick);
  }

  private synchronized List<OrderKeeper> all() {
    keepers.values().removeIf(keeper -> keeper.refersTo(null));
    return keepers.values().stream().map(WeakReference::get).filter(Objects::nonNull).toList();
  }
}
