package org.questdbsf.spark.options;

import java.util.Map;
import java.util.function.Predicate;

/**
 * The keys for slots that a connect string may have without effect, and when they have none. As
 * options they are rejected. So are those that no client takes without {@code sf_dir}.
 */
public final class IdleSlotKeys {
  private static final Map<SfOption, Predicate<SfOptions>> IDLE_IF =
      Map.of(
          SfOption.SENDER_ID,
          all -> !hasDir(all) && !all.on(SfOption.EXACTLY_ONCE),
          SfOption.DRAIN_ORPHANS,
          all -> !hasDir(all) && all.is(SfOption.DRAIN_ORPHANS, "off"),
          SfOption.SF_DURABILITY,
          all ->
              !all.commitOn().onDisk() && (hasDir(all) || all.is(SfOption.SF_DURABILITY, "memory")),
          SfOption.SF_SYNC_INTERVAL_MILLIS,
          all -> !all.commitOn().onDisk() && hasDir(all));

  private IdleSlotKeys() {}

  /** Whether a connect string may have this key although the write has no use for it. */
  public static boolean mayBeIdle(SfOption option) {
    return IDLE_IF.containsKey(option);
  }

  static boolean isIdle(SfOption option, SfOptions all) {
    return mayBeIdle(option) && IDLE_IF.get(option).test(all);
  }

  private static boolean hasDir(SfOptions all) {
    return all.isSet(SfOption.SF_DIR);
  }
}
