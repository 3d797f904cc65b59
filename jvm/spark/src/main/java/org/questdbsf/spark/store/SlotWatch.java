package org.questdbsf.spark.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import javax.annotation.Nullable;
import javax.annotation.concurrent.GuardedBy;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.orphan.WaitingRows;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.slot.dir.SlotLock;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;

/**
 * Scans a query's {@code sf_dir} for unsent rows that no task's sender (lane) holds, so that the
 * query's status can show them. It only reads the disk, so it also notices what other processes
 * leave or send. Thread-safe.
 *
 * <p>A {@linkplain org.questdbsf.spark slot} with rows is in one of these states:
 *
 * <ul>
 *   <li>Waiting: this query's adopter is sending it, or will.
 *   <li>Left to others: somebody else has locked it, or another query's adopter will send it.
 *   <li>Stranded: nobody will send it. It is reported with a shell command that does.
 * </ul>
 *
 * <p>Any of them may also be halted: an error, which is stored in the slot, has stopped its
 * delivery.
 *
 * <p>A scan has two results: the survey, which lists the slots with rows except those left to
 * others, and the health, which names a halted slot.
 */
final class SlotWatch {
  private static final Logger LOG = EscapingLogger.of(SlotWatch.class);
  private static final String NO_CAUSE = "no reason is recorded, as on a full disk; see the log";

  /** How often all slots are read while none has rows or an error. */
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final EngineContext engine;
  private final Path sfDir;
  @Nullable private final Adopter adopter;
  private final Predicate<SlotInfo> anyAdopterSends;
  private final ReentrantLock scanning = new ReentrantLock();
  private volatile Health health = Health.OK;

  /** The slots with rows; null until the first scan of {@code sf_dir} has ended. */
  @Nullable private volatile List<SlotStatus> survey;

  /** The row counters of the last scan by slot name, which the next scan reuses. */
  @GuardedBy("scanning")
  private Map<String, WaitingRows> counters = Map.of();

  @GuardedBy("scanning")
  private final StrandedSlots stranded;

  @GuardedBy("scanning")
  private long scannedAt;

  SlotWatch(
      EngineContext engine,
      LaneSettings settings,
      @Nullable Adopter adopter,
      Predicate<SlotInfo> anyAdopterSends) {
    this.engine = engine;
    this.stranded = new StrandedSlots(settings);
    this.adopter = adopter;
    this.anyAdopterSends = anyAdopterSends;
    this.sfDir = Path.of(settings.options().get(SfOption.SF_DIR)).toAbsolutePath().normalize();
  }

  /** As of the last scan: the first halted slot and its cause. Never waits. */
  Health health() {
    return health;
  }

  /** The slots in which the last scan found rows; null before the first scan. Never waits. */
  @Nullable
  List<SlotStatus> survey() {
    return survey;
  }

  /** Scans on one worker thread. Skips a watch that is still scanning, whose disk may be stuck. */
  static void scanSoon(List<SlotWatch> all, Housekeeper housekeeper) {
    if (all.stream().anyMatch(SlotWatch::mayScan)) {
      housekeeper.runAsync(() -> scanThoseDue(all));
    }
  }

  private static void scanThoseDue(List<SlotWatch> all) {
    for (SlotWatch watch : all) {
      if (watch.mayScan()) {
        watch.scan(/* force= */ false);
      }
    }
  }

  private boolean mayScan() {
    return !scanning.isLocked();
  }

  /** Scans now. May block on the disk. */
  void scan() {
    scan(/* force= */ true);
  }

  private void scan(boolean force) {
    scanning.lock();
    try {
      if ((force || isDue())) {
        scannedAt = engine.clock().nanoTime();
        updateSurveyAndHealth(SlotDirectory.list(sfDir, engine.disk()));
      }
    } catch (IOException | SfException e) {
      // Either a slot was emptied during the scan, or the disk has a fault, which the lanes and the
      // adopter report themselves.
      LOG.debug("The last survey of {} stays.", sfDir, e);
    } finally {
      scanning.unlock();
    }
  }

  /**
   * Whether to scan now: always while there are rows or errors or the adopter is sending, and
   * otherwise every ten seconds.
   */
  @GuardedBy("scanning")
  private boolean isDue() throws IOException {
    boolean wasQuiet = survey != null && survey.isEmpty() && health.isOk();
    if (!wasQuiet) {
      return true;
    }
    boolean adopterDrains = adopter != null && adopter.isDraining();
    if (adopterDrains || engine.clock().nanoTime() - scannedAt >= QUIET_NANOS) {
      return true;
    }
    return SlotDirectory.names(sfDir, engine.disk()).stream()
        .anyMatch(name -> hasStoredError(sfDir.resolve(name)));
  }

  @GuardedBy("scanning")
  private void updateSurveyAndHealth(List<SlotInfo> slots) throws IOException {
    Map<String, WaitingRows> nextCounters = new HashMap<>();
    List<SlotStatus> found = new ArrayList<>();
    List<String> haltedMessages = new ArrayList<>();
    for (SlotInfo slot : slots) {
      if (!slot.hasSegments() || slot.quarantined()) {
        continue; // it has no files with rows, or was set aside
      }
      boolean isHalted = concernsThisQuery(slot) && hasStoredError(slot.directory());
      if (isHalted) {
        haltedMessages.add(readHaltedMessage(slot));
      }
      boolean ownAdopterSends = adopter != null && adopter.sends(slot);
      if (!ownAdopterSends && isLeftToOthers(slot, isHalted)) {
        continue;
      }
      long rows = countRows(slot, nextCounters);
      if (rows > 0) {
        SlotStatus.Stranding stranding = ownAdopterSends ? null : strandingOf(slot, isHalted);
        found.add(SlotStatus.found(slot.directory().toString(), rows, stranding));
      }
    }
    counters = nextCounters;
    health = haltedMessages.isEmpty() ? Health.OK : haltedHealth(haltedMessages);
    survey = found;
  }

  /** Whether the slot has this query's {@code sender_id}, or {@code drain_orphans=all} is set. */
  @GuardedBy("scanning")
  private boolean concernsThisQuery(SlotInfo slot) {
    return stranded.isInScope(slot);
  }

  private boolean hasStoredError(Path slot) {
    return SlotDirectory.hasError(slot, engine.disk());
  }

  private String readHaltedMessage(SlotInfo slot) throws IOException {
    String error = SlotDirectory.error(slot.directory(), engine.disk());
    return Health.halted(slot.directory().toString(), error.isEmpty() ? NO_CAUSE : error);
  }

  /**
   * Why nobody sends a slot, and the command that does. Null for a halted slot whose rows are for
   * this query's own database, because the health reports that slot.
   */
  @Nullable
  @GuardedBy("scanning")
  private SlotStatus.Stranding strandingOf(SlotInfo slot, boolean isHalted) {
    if (isHalted && stranded.hasOwnTarget(slot)) {
      return null;
    }
    return stranded.explain(slot);
  }

  /** Whether the holder of a slot's lock, or another query's adopter, accounts for the slot. */
  private boolean isLeftToOthers(SlotInfo slot, boolean isHalted) {
    if (slot.locked()) {
      return true;
    }
    return !isHalted && anyAdopterSends.test(slot);
  }

  /**
   * Counts a slot's rows, and keeps its counter in {@code nextCounters}. A slot whose files have
   * vanished has none. An unreadable slot counts as one row, so that nobody takes it for empty.
   */
  @GuardedBy("scanning")
  private long countRows(SlotInfo slot, Map<String, WaitingRows> nextCounters) {
    WaitingRows counter =
        counters.getOrDefault(slot.name(), new WaitingRows(slot.directory(), engine.disk()));
    nextCounters.put(slot.name(), counter);
    try {
      return counter.count();
    } catch (IOException e) {
      LOG.debug("Cannot count the rows of {}.", slot.directory(), e);
      return e instanceof NoSuchFileException ? 0 : 1;
    }
  }

  private Health haltedHealth(List<String> causes) {
    Instant since = health.isOk() ? engine.clock().now() : health.since();
    String more = causes.size() == 1 ? "" : " (" + causes.size() + " slots are halted)";
    return new Health(
        SenderState.Kind.FAILED, since, causes.get(0) + more, /* host= */ null, /* attempts= */ 0);
  }

  /**
   * Lists all slot directories, even empty ones, with their creation times (0 if unknown). Counts
   * no rows. Null if {@code sf_dir} cannot be read. May block on the disk.
   */
  @Nullable
  List<SlotStatus> listAllDirectories() {
    List<SlotStatus> listed = new ArrayList<>();
    try {
      if (Files.notExists(sfDir)) {
        return listed;
      }
      for (String name : SlotDirectory.names(sfDir, engine.disk())) {
        Path slot = sfDir.resolve(name);
        Path lock = slot.resolve(SlotLock.FILE); // this file is made once, and never written
        long createdMillis = Files.exists(lock) ? Files.getLastModifiedTime(lock).toMillis() : 0;
        listed.add(SlotStatus.listed(slot.toString(), createdMillis));
      }
      return listed;
    } catch (IOException | SfException e) {
      LOG.debug("Cannot list the slots of {}.", sfDir, e);
      return null;
    }
  }
}
