package org.questdbsf.spark.store;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Moves;

/**
 * Shares an executor's {@linkplain org.questdbsf.spark adopters} among its pools of senders, one
 * adopter for each configuration, and decides when an adopter ends. Thread-safe.
 *
 * <p>An adopter outlives its pools, because another executor may leave a slot at any time. An
 * adopter without a pool or work ends in two cases:
 *
 * <ul>
 *   <li>A later adopter has the same configuration apart from secrets, and so finds the same slots.
 *   <li>Many other adopters have been used since, and no rows wait in the adopter's slots.
 * </ul>
 */
final class Adopters implements SlotSenderJudge.Adoption {
  /** The adopters of this many most recently used configurations are kept even while idle. */
  static final int MAX_KEPT = 64;

  private static final class Entry {
    final Adopter adopter;
    final Map<ConnectKey, String> withoutSecrets;

    /** How many pools have acquired the adopter and not released it. */
    int pools;

    Entry(Adopter adopter, SenderConfig config) {
      this.adopter = adopter;
      this.withoutSecrets = new HashMap<>(config.asMap());
      withoutSecrets.keySet().removeIf(ConnectKey::isSecret);
    }
  }

  private final Map<Map<ConnectKey, String>, Entry> all = new HashMap<>();

  /**
   * Returns the adopter for a new pool, and starts one if needed. The pool must {@link #release}
   * it.
   */
  synchronized Adopter acquire(SenderConfig config, Supplier<Adopter> start) {
    Entry entry = all.computeIfAbsent(config.asMap(), key -> new Entry(start.get(), config));
    entry.pools++;
    return entry.adopter;
  }

  /** Call this when one of the adopter's pools has closed. */
  synchronized void release(Adopter adopter) {
    for (Entry entry : all.values()) {
      if (entry.adopter == adopter) {
        entry.pools--;
        if (entry.pools == 0) {
          adopter.onLastPoolClosed();
        }
      }
    }
  }

  /** Removes the adopters that are no longer needed. The caller closes them. */
  synchronized List<Adopter> takeUnneeded() {
    List<Adopter> unneeded = new ArrayList<>();
    Set<Map<ConnectKey, String>> configsSeen = new HashSet<>();
    for (Entry entry : mostRecentlyUsedFirst()) {
      boolean replaced = configsSeen.contains(entry.withoutSecrets);
      configsSeen.add(entry.withoutSecrets);
      // Ask isAtRest before hasFoundUnsentRows: a scan that ends in between may have found rows.
      boolean idle = entry.pools == 0 && entry.adopter.isAtRest();
      if (!idle) {
        continue;
      }
      boolean surplus =
          !replaced && configsSeen.size() > MAX_KEPT && !entry.adopter.hasFoundUnsentRows();
      if (replaced || surplus) {
        all.values().remove(entry);
        unneeded.add(entry.adopter);
      }
    }
    return unneeded;
  }

  private List<Entry> mostRecentlyUsedFirst() {
    // Read each sequence number once, because it may change during the sort.
    record Use(Entry entry, long sequence) {}
    return all.values().stream()
        .map(entry -> new Use(entry, entry.adopter.useSequence()))
        .sorted(Comparator.comparingLong(Use::sequence).reversed())
        .map(Use::entry)
        .toList();
  }

  @Override
  public synchronized boolean sends(SlotInfo slot) {
    return all.values().stream().anyMatch(entry -> entry.adopter.sends(slot));
  }

  @Override
  public synchronized boolean awaitsRetry(SlotInfo slot) {
    return all.values().stream().anyMatch(entry -> entry.adopter.awaitsRetry(slot));
  }

  /** Whether every adopter that would send the slot has failed, and pauses before a retry. */
  @Override
  public synchronized boolean backsOff(SlotInfo slot) {
    return all.values().stream()
        .allMatch(entry -> entry.adopter.awaitsRetry(slot) || !entry.adopter.sends(slot));
  }

  @Override
  public synchronized void scanFor(SlotInfo slot) {
    all.values().stream()
        .filter(entry -> entry.adopter.sends(slot))
        .forEach(entry -> entry.adopter.scanNow());
  }

  /** For each adopter, the settings of the newest write that has used it. */
  synchronized List<LaneSettings> runs() {
    return all.values().stream().map(entry -> entry.adopter.newestSettings()).toList();
  }

  /**
   * Removes the adopters that have no pool, and still use the address or login that this stream had
   * before its restart. The caller closes them.
   */
  synchronized List<Adopter> takeReplacedBy(LaneSettings run) {
    List<Entry> replaced =
        all.values().stream()
            .filter(
                entry -> entry.pools == 0 && Moves.replaces(run, entry.adopter.newestSettings()))
            .toList();
    all.values().removeAll(replaced);
    return replaced.stream().map(entry -> entry.adopter).toList();
  }

  /** Removes all adopters. The caller closes them. */
  synchronized List<Adopter> takeAll() {
    List<Adopter> taken = all.values().stream().map(entry -> entry.adopter).toList();
    all.clear();
    return taken;
  }
}
