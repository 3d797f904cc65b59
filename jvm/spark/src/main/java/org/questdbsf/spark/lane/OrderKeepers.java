package org.questdbsf.spark.lane;

import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.annotation.Nullable;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.Parcel;

/**
 * An executor's {@link OrderKeeper} for each writer. A keeper lives while a pool or an open slot
 * uses it. Thread-safe.
 */
public final class OrderKeepers {
  /** Sends a report to the driver, and waits for the driver's view in a {@link Parcel}. */
  @FunctionalInterface
  public interface Driver {
    Object ask(OrderReport report) throws Exception;
  }

  private final EngineContext engine;
  private final Housekeeper housekeeper;
  private final OrderKeeper.Adoption adoption;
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

  OrderKeepers(EngineContext engine, Housekeeper housekeeper, OrderKeeper.Adoption adoption) {
    this.engine = engine;
    this.housekeeper = housekeeper;
    this.adoption = adoption;
  }

  /** Keeps the order across executors from now on. */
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
      keeper.needsReports();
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
