package org.questdbsf.slot.dir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.files.SegmentFile;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingEnd;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.slot.recovery.RecoveryReport;
import org.questdbsf.slot.recovery.SlotRecovery;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A locked, recovered slot on disk and its ring. All disk work is done by the keeper's threads, so
 * that an interrupted caller closes no file.
 */
public final class Slot implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Slot.class);
  private static final long CLOSE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final String name;
  private final Path directory;
  private final DiskIo io;
  private final SegmentKeeper keeper;
  private final SlotLock lock;
  private final SegmentRing ring;
  private final SlotRecovery recovery;
  private final RecoveryReport report;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final Object notes = new Object();
  private volatile boolean inUse;
  private volatile Map<String, String> outage = Map.of();

  Slot(
      String name,
      Path directory,
      DiskIo io,
      SegmentKeeper keeper,
      SlotLock lock,
      SegmentRing ring,
      SlotRecovery recovery) {
    this.name = name;
    this.directory = directory;
    this.io = io;
    this.keeper = keeper;
    this.lock = lock;
    this.ring = ring;
    this.recovery = recovery;
    this.report = recovery.report();
  }

  /**
   * Locks and recovers a slot, or creates it, and prepares it for use. Blocks interruptibly. After
   * an interrupt, the slot is closed as soon as it has opened.
   *
   * @param sfDir the parent directory of the slots; created if missing
   * @param name the name of the slot's directory
   * @param share this slot's part of the budget. The slot takes ownership and closes it when the
   *     slot closes or this method throws.
   * @param keeper usually {@link SegmentKeeper#of}
   * @param io usually {@link DiskIo#PRODUCTION}
   * @throws SfException {@link ErrorCode#SLOT_LOCKED}, {@link ErrorCode#SLOT_REFUSED}, {@link
   *     ErrorCode#SLOT_NEWER_FORMAT}, {@link ErrorCode#SLOT_FILESYSTEM}: an existing slot is
   *     unchanged; {@link ErrorCode#DISK_FULL}, {@link ErrorCode#DISK_FAILED}: retrying is safe
   */
  public static Slot open(
      Path sfDir,
      String name,
      RingSettings settings,
      SegmentBudget.Share share,
      SegmentKeeper keeper,
      DiskIo io)
      throws InterruptedException {
    return new SlotOpener(sfDir, name, settings, share, keeper, io).open(true);
  }

  /**
   * Like {@link #open}, but lets the caller inspect the frames first. Until {@link #takeIntoUse},
   * the ring is read-only and {@link #close} leaves every byte unchanged.
   */
  public static Slot openToLook(
      Path sfDir,
      String name,
      RingSettings settings,
      SegmentBudget.Share share,
      SegmentKeeper keeper,
      DiskIo io)
      throws InterruptedException {
    return new SlotOpener(sfDir, name, settings, share, keeper, io).open(false);
  }

  Slot inUseOrClosed() throws IOException {
    try {
      takeIntoUseHere();
      return this;
    } catch (IOException | RuntimeException | Error e) {
      try {
        closeHere();
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  /**
   * Applies recovery's corrections and enables appends to the ring. Idempotent.
   *
   * @throws SfException {@link ErrorCode#DISK_FAILED}, {@link ErrorCode#DISK_FULL}
   */
  public void takeIntoUse() {
    if (!inUse) {
      change(
          "take slot " + directory + " into use",
          () -> {
            takeIntoUseHere();
            return null;
          });
    }
  }

  private void takeIntoUseHere() throws IOException {
    lock.sign();
    SlotDirectory.mark(directory.getParent(), io);
    int position = recovery.takeIntoUse();
    inUse = true;
    if (!report.notes().isEmpty()) {
      LOG.warn("slot {}: recovered; {}", directory, String.join("; ", report.notes()));
    }
    ring.start(position, recovery.marks());
  }

  /** The slot's frames; closed by {@link #close}. */
  public SegmentRing ring() {
    return ring;
  }

  /** The findings of recovery. */
  public RecoveryReport report() {
    return report;
  }

  /** The absolute path of the slot directory. */
  public Path directory() {
    return directory;
  }

  /** The slot's name. */
  public String name() {
    return name;
  }

  /** Inspects the slot's directory as another process would. */
  public SlotInfo info() {
    return SlotDirectory.inspect(directory.getParent(), name, io);
  }

  /** Whether recovery found no frame. */
  public boolean startedEmpty() {
    return report.frames() == 0;
  }

  /**
   * Writes and forces {@code .target}. Call before the first frame. Keys consist of {@code A-Z a-z
   * 0-9 _ . -}. Values can be any text but must not contain secrets.
   */
  public void writeTarget(Map<String, String> target) {
    write(MetadataFile.TARGET, MetadataFile.encode(target));
  }

  /** Writes and forces {@code .failed}. Adopters skip the slot until that file is deleted. */
  public void writeFailed(String reason) {
    write(MetadataFile.FAILED, reason + "\n");
  }

  /** Writes and forces {@code .last_error}, which is informational only. */
  public void writeLastError(String text) {
    write(MetadataFile.LAST_ERROR, text + "\n");
  }

  /**
   * Writes {@code .outage} in the background, or deletes it if {@code entries} is empty. The file
   * is only a hint for {@code questdb-sf doctor} and is not forced. Disk errors are logged.
   */
  public void noteOutage(Map<String, String> entries) {
    outage = entries;
    keeper
        .submit(
            () -> {
              writeOutage();
              return null;
            })
        .exceptionally(
            e -> {
              LOG.warn("slot {}: cannot note an outage: {}", directory, e.toString());
              return null;
            });
  }

  /** Writes the latest entries, so the order of the background calls does not matter. */
  private void writeOutage() throws IOException {
    synchronized (notes) {
      if (closed.get()) {
        return;
      }
      if (outage.isEmpty()) {
        io.delete(directory.resolve(MetadataFile.OUTAGE));
      } else {
        MetadataFile.note(directory, MetadataFile.OUTAGE, MetadataFile.encode(outage), io);
      }
    }
  }

  /** Deletes {@code .failed}, if there is one. */
  public void clearFailed() {
    change(
        "delete " + directory.resolve(MetadataFile.FAILED),
        () -> {
          io.delete(directory.resolve(MetadataFile.FAILED));
          io.forceDirectory(directory);
          return null;
        });
  }

  private void write(String file, String text) {
    change(
        "write " + directory.resolve(file),
        () -> {
          MetadataFile.write(directory, file, text, io);
          return null;
        });
  }

  private void change(String what, Callable<Void> work) {
    if (closed.get()) {
      throw new SfException(ErrorCode.SENDER_CLOSED, "slot " + name + " is closed");
    }
    if (!await(work, what)) {
      throw new SfException(
          ErrorCode.DISK_FAILED,
          "cannot %s: the disk did not answer for %s s"
              .formatted(what, TimeUnit.NANOSECONDS.toSeconds(CLOSE_WAIT_NANOS)));
    }
  }

  /**
   * Closes the ring and releases the lock. If every frame is acknowledged, only the lock files
   * remain. Otherwise all files stay for the next owner, forced unless durability is MEMORY. The
   * producer and consumer must have stopped, because the segments are unmapped.
   *
   * <p>Waits uninterruptibly for up to 30 s. After that, a background thread finishes the work and
   * releases the lock. Idempotent.
   *
   * @throws SfException {@link ErrorCode#DISK_FAILED} if a write or delete fails; the lock is still
   *     released
   */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    boolean done =
        await(
            () -> {
              closeHere();
              return null;
            },
            "close slot " + directory);
    if (!done) {
      LOG.warn("slot {}: closing takes longer than 30 s and goes on in the background", name);
    }
  }

  void closeHere() throws IOException {
    closed.set(true);
    RingEnd end = ring.end();
    try (lock) {
      try {
        synchronized (notes) {
          if (inUse) {
            leave(end);
          }
        }
      } finally {
        end.all().forEach(segment -> ((SegmentFile) segment).unmap());
        end.closeShare();
      }
    }
  }

  private void leave(RingEnd end) throws IOException {
    if (!end.isDrained()) {
      end.keepAll();
      return;
    }
    end.removeAll();
    io.forceDirectory(directory);
    for (String leftover : SlotRecovery.leftovers()) {
      io.delete(directory.resolve(leftover));
    }
    io.forceDirectory(directory);
  }

  /** Runs disk work on another thread and waits uninterruptibly. Returns false on timeout. */
  private boolean await(Callable<Void> work, String what) {
    final CompletableFuture<Void> result = keeper.submit(work);
    final Clock clock = keeper.context().clock();
    final long deadline = clock.nanoTime() + CLOSE_WAIT_NANOS;
    boolean interrupted = false;
    try {
      while (true) {
        try {
          result.get(deadline - clock.nanoTime(), TimeUnit.NANOSECONDS);
          return true;
        } catch (InterruptedException e) {
          interrupted = true;
        } catch (TimeoutException e) {
          return false;
        } catch (ExecutionException e) {
          throw SlotOpener.asOurs(e.getCause(), what);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
