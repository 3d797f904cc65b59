package org.questdbsf.spark.write.keys;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.internals.DriverInbox;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Route;

/** Rejects a batch whose different rows have equal keys and no defined order. On the driver. */
public final class KeyCheck implements AutoCloseable {
  /** For the results of all tasks. */
  private static final long RESULT_BYTES = 16 << 20;

  /** Spark moves a larger result through its block manager. */
  private static final long TASK_BYTES = 512 << 10;

  private final LaneSettings settings;
  private final Supplier<Set<String>> ofDelivery;
  @Nullable private KeyPlan plan;
  @Nullable private ChunkStore store;
  @Nullable private DriverInbox inbox;

  /** Takes the folded names of the columns that only say how a row was delivered. */
  public KeyCheck(LaneSettings settings, Supplier<Set<String>> ofDelivery) {
    this.settings = settings;
    this.ofDelivery = ofDelivery;
  }

  /** Returns what the tasks need, or null if they need not hash their rows. */
  @Nullable
  public KeyPlan begin(int tasks, long maxResultBytes) {
    if (!applies()) {
      return null;
    }
    store = new ChunkStore(DriverInbox.folder().orElse(null));
    inbox = DriverInbox.open(store::put).orElse(null);
    long all = Math.min(RESULT_BYTES, maxResultBytes / 8);
    long share = all / Math.max(1, tasks);
    plan =
        new KeyPlan(
            hasVersions()
                ? KeyPlan.Order.VERSION
                : settings.isInStream() ? KeyPlan.Order.INPUT : KeyPlan.Order.NONE,
            settings.plan().table() == null,
            ofDelivery.get(),
            inbox == null ? share : Math.min(TASK_BYTES, share),
            inbox == null ? null : inbox.address());
    return plan;
  }

  private boolean applies() {
    SfOptions options = settings.options();
    return settings.tasksCompareKeys()
        && settings.route() != Route.Held.EXACT
        && (!settings.isStaged() || settings.staged().appends())
        && !options.on(SfOption.EXACTLY_ONCE)
        && (!hasVersions() || comparesVersions());
  }

  /**
   * Equal versions in a stream keep the order of their input, such as the lines of one file. The
   * shuffle hides that input. With many tables, a tag has too few bits to number the versions.
   */
  private boolean comparesVersions() {
    String version = settings.options().get(SfOption.VERSION_COLUMN);
    return !settings.isInStream()
        && settings.plan().table() != null
        && settings.plan().columns().stream()
            .anyMatch(column -> column.name().equalsIgnoreCase(version));
  }

  private boolean hasVersions() {
    return settings.options().isSet(SfOption.VERSION_COLUMN);
  }

  /** Compares the rows when all tasks have committed, and closes the check. Returns ROWS_MERGED. */
  public Optional<SfException> check(List<KeyHashes> tasks) {
    try {
      return plan == null
          ? Optional.empty()
          : new KeyConflicts(plan, tasks, store).rejection(settings);
    } finally {
      close();
    }
  }

  @Override
  public void close() {
    if (inbox != null) {
      inbox.close();
      inbox = null;
    }
    if (store != null) {
      store.close();
    }
  }
}
