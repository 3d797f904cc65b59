package org.questdbsf.slot.dir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.files.DiskStorage;
import org.questdbsf.slot.files.DiskStorage.SegmentFile;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingEnd;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.slot.recovery.RecoveryReport;
import org.questdbsf.slot.recovery.SlotRecovery;
import org.slf4j.Logger;

/**
 * A locked, recovered slot on disk and its ring. All disk work is done by the keeper's threads, so
 * that an interrupted caller closes no file.
 */
public final class Slot implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(Slot.class);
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
  private final boolean forcesFrames;
  private final Map<String, DiskWork> deferred = new ConcurrentHashMap<>(); // by file
  private final Object outageLock = new Object();
  private volatile boolean active;
  private volatile boolean corrected;
  private volatile Map<String, String> outage = Map.of();

  /** The arguments of {@link #open}. */
  private record Request(
      Path sfDir,
      String name,
      RingSettings settings,
      SegmentBudget.Share share,
      SegmentKeeper keeper,
      DiskIo io) {}

  private interface DiskWork {
    void run() throws IOException;
  }

  /** Locks and reads the slot, on a thread of the keeper. Cleans up if it fails. */
  private Slot(Request request, BooleanSupplier abandoned) throws IOException {
    name = request.name();
    io = request.io();
    forcesFrames = request.settings().durability() != RingSettings.Durability.MEMORY;
    keeper = request.keeper();
    directory = request.sfDir().toAbsolutePath().normalize().resolve(name);
    lock = lock(request.sfDir());
    List<SegmentFile> segments = List.of();
    try {
      recovery = SlotRecovery.inspect(directory, name, request.settings().format(), io, abandoned);
      segments = recovery.map();
      segments.forEach(s -> request.share().adopt(s.capacity()));
      report = recovery.report();
      RingSettings settings = request.settings();
      var storage =
          new DiskStorage(directory, io, keeper.context().clock(), settings, recovery.files());
      ring =
          new SegmentRing(
              name, storage, request.share(), settings, recovery.contents(segments), keeper);
    } catch (IOException | RuntimeException | Error e) {
      segments.forEach(SegmentFile::unmap);
      lock.close();
      throw e;
    }
  }

  /** Tries again if the directory is gone: an empty slot may be removed until it is locked. */
  private SlotLock lock(Path sfDir) throws IOException {
    try {
      return createAndLock(sfDir);
    } catch (NoSuchFileException e) {
      return createAndLock(sfDir);
    }
  }

  private SlotLock createAndLock(Path sfDir) throws IOException {
    SlotDirectory.prepare(sfDir, name, io, keeper.context().warnOnce());
    return SlotLock.acquire(directory.getParent(), name, io);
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
    return openInBackground(new Request(sfDir, name, settings, share, keeper, io), true);
  }

  /**
   * Like {@link #open}, but lets the caller inspect the frames first. Until {@link #activate}, the
   * ring is read-only and {@link #close} leaves every byte unchanged.
   */
  public static Slot openReadOnly(
      Path sfDir,
      String name,
      RingSettings settings,
      SegmentBudget.Share share,
      SegmentKeeper keeper,
      DiskIo io)
      throws InterruptedException {
    return openInBackground(new Request(sfDir, name, settings, share, keeper, io), false);
  }

  private static Slot openInBackground(Request request, boolean activate)
      throws InterruptedException {
    if (!SlotDirectory.isName(request.name())) {
      request.share().close();
      throw SlotDirectory.badName(request.name());
    }
    AtomicBoolean abandoned = new AtomicBoolean();
    Callable<Slot> work =
        () -> {
          Slot slot;
          try {
            slot = new Slot(request, abandoned::get);
          } catch (Throwable e) {
            request.share().close();
            throw e;
          }
          return activate ? slot.activateOrClose() : slot;
        };
    CompletableFuture<Slot> opening = request.keeper().submit(work);
    try {
      return opening.get();
    } catch (InterruptedException e) {
      abandoned.set(true);
      opening.thenAccept(slot -> slot.submit(slot::doClose));
      throw e;
    } catch (ExecutionException e) {
      throw translate(e.getCause(), "open slot " + request.sfDir().resolve(request.name()));
    }
  }

  private Slot activateOrClose() throws IOException {
    try {
      doActivate();
      return this;
    } catch (IOException | RuntimeException | Error e) {
      DiskIo.cleanUp(e, this::doClose);
      throw e;
    }
  }

  /**
   * Applies recovery's corrections and enables appends to the ring. On a full disk the frames can
   * be sent at once, and appends wait until the keeper has made the corrections. Idempotent.
   *
   * @throws SfException {@link ErrorCode#DISK_FAILED}
   */
  public void activate() {
    if (!active) {
      change("activate slot " + directory, this::doActivate);
    }
  }

  private void doActivate() throws IOException {
    lock.writePid();
    SlotDirectory.mark(directory.getParent(), io);
    try {
      int position = recovery.activate();
      corrected = true;
      ring.start(position, recovery.marks());
    } catch (DiskFullException e) {
      ring.startUnmarked(this::correct);
    }
    active = true;
    if (!report.notes().isEmpty()) {
      WarningLog.warn(
          LOG,
          WarningCode.SLOT_RECOVERED,
          "slot {}: recovered; {}",
          directory,
          String.join("; ", report.notes()));
    }
  }

  /** Makes the corrections that found no space when the slot was activated. */
  private void correct() throws IOException {
    if (!corrected) {
      lock.writePid();
      SlotDirectory.mark(directory.getParent(), io);
      recovery.activate();
      corrected = true;
      ring.marked(recovery.marks());
    }
  }

  /** The slot's frames; closed by {@link #close}. */
  public SegmentRing ring() {
    return ring;
  }

  /** The findings of recovery. */
  public RecoveryReport report() {
    return report;
  }

  /** The slot's format: that of its frames, or the configured one if it started empty. */
  public int format() {
    return recovery.files().format().number();
  }

  /** Hands over the entries of {@code .symbol-dict}, once. */
  public List<byte[]> takeStoredSymbols() {
    return recovery.files().symbols().takeStored();
  }

  /** Creates the error for damage that only a look into the frames shows. */
  public SfException refused(String reason) {
    return recovery.refused(reason, null);
  }

  /** The absolute path of the slot directory. */
  public Path directory() {
    return directory;
  }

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
   * 0-9 _ . -}. Values can be any text but must not contain secrets. If the disk is full, the
   * keeper writes the file later, and appends wait for that. One thread at a time.
   */
  public void writeTarget(Map<String, String> target) {
    String text = MetadataFile.encode(target);
    DiskWork write = () -> MetadataFile.write(directory, MetadataFile.TARGET, text, io);
    writeBeforeFrames(MetadataFile.TARGET, write);
  }

  /**
   * Appends to {@code .order}, or replaces it if {@code at} is 0. It is forced if frames are.
   * Otherwise as {@link #writeTarget}.
   */
  public void writeOrder(long at, byte[] lines) {
    Path file = directory.resolve(MetadataFile.ORDER);
    DiskWork before = at == 0 ? null : deferred.get(MetadataFile.ORDER);
    writeBeforeFrames(
        MetadataFile.ORDER,
        () -> {
          if (before != null) {
            before.run();
          }
          if (at == 0) {
            DiskIo.replace(io, file, lines, forcesFrames);
          } else {
            io.write(file, at, lines);
          }
          if (forcesFrames && at == 0) {
            io.forceDirectory(directory);
          } else if (forcesFrames) {
            io.force(file);
          }
        });
  }

  private void writeBeforeFrames(String file, DiskWork write) {
    change("write " + directory.resolve(file), () -> writeOrDefer(file, write));
  }

  private void writeOrDefer(String file, DiskWork write) throws IOException {
    try {
      if (!ring.hasDeferred()) { // or the keeper could overwrite this with an older text
        write.run();
        return;
      }
    } catch (DiskFullException e) {
      LOG.debug("slot {}: {}; trying again later", directory, e.getMessage());
    }
    deferred.put(file, write);
    ring.defer(() -> {
      correct();
      for (Map.Entry<String, DiskWork> next : Map.copyOf(deferred).entrySet()) {
        next.getValue().run();
        deferred.remove(next.getKey(), next.getValue());
      }
    });
  }

  /** Writes and forces {@code .failed}. Adopters skip the slot until that file is deleted. */
  public void writeFailed(String reason) {
    writeError(MetadataFile.FAILED, reason);
  }

  /** Writes and forces {@code .last_error}, which operators and adopters read. */
  public void writeLastError(String text) {
    writeError(MetadataFile.LAST_ERROR, text);
  }

  /**
   * Writes {@code .outage} in the background, or deletes it if {@code entries} is empty. The file
   * is only a hint for {@code questdb-sf doctor} and is not forced. Disk errors are logged.
   */
  public void noteOutage(Map<String, String> entries) {
    outage = entries;
    submit(this::writeOutage)
        .exceptionally(e -> {
          WarningLog.warn(
              LOG,
              WarningCode.SLOT_IO_FAILED,
              "slot {}: cannot record an outage: {}",
              directory,
              e.toString());
          return null;
        });
  }

  /** Writes the latest entries, so the order of the background calls does not matter. */
  private void writeOutage() throws IOException {
    synchronized (outageLock) {
      if (closed.get()) {
        return;
      }
      if (outage.isEmpty()) {
        io.delete(directory.resolve(MetadataFile.OUTAGE));
      } else {
        byte[] text = MetadataFile.encode(outage).getBytes(StandardCharsets.UTF_8);
        DiskIo.replace(io, directory.resolve(MetadataFile.OUTAGE), text, false);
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
        });
  }

  private void writeError(String file, String text) {
    change(
        "write " + directory.resolve(file),
        () -> MetadataFile.writeError(directory, file, text, io));
  }

  private void change(String what, DiskWork work) {
    if (closed.get()) {
      throw new SfException(ErrorCode.SENDER_CLOSED, "slot " + name + " is closed");
    }
    if (!await(work, what)) {
      throw new SfException(
          ErrorCode.DISK_FAILED,
          "cannot %s: the disk did not respond for %s s"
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
    if (!await(this::doClose, "close slot " + directory)) {
      WarningLog.status(
          LOG, "slot {}: closing has taken over 30 s and continues in the background", name);
    }
  }

  private void doClose() throws IOException {
    closed.set(true);
    RingEnd end = ring.end();
    try (lock) {
      try {
        synchronized (outageLock) {
          if (active) {
            finishFiles(end);
          }
        }
      } finally {
        end.all().forEach(segment -> ((SegmentFile) segment).unmap());
        recovery.files().format().close();
        end.closeShare();
      }
    }
  }

  private void finishFiles(RingEnd end) throws IOException {
    if (!end.isDrained()) {
      end.keepAll();
      return;
    }
    if (!corrected) {
      recovery.deleteUnkeptSegments();
    }
    end.removeAll();
    io.forceDirectory(directory);
    for (String leftover : SlotRecovery.LEFTOVERS) {
      io.delete(directory.resolve(leftover));
    }
    io.forceDirectory(directory);
  }

  /** Runs disk work on another thread and waits uninterruptibly. Returns false on timeout. */
  private boolean await(DiskWork work, String what) {
    final CompletableFuture<Void> result = submit(work);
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
          throw translate(e.getCause(), what);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private CompletableFuture<Void> submit(DiskWork work) {
    return keeper.submit(() -> {
      work.run();
      return null;
    });
  }

  /** Converts an error from opening, closing or changing a slot to an {@link SfException}. */
  private static SfException translate(Throwable cause, String what) {
    if (cause instanceof SfException e) {
      return e;
    }
    if (cause instanceof IOException e) {
      return SlotDirectory.failed(what, e);
    }
    if (cause instanceof LinkageError e) {
      return new SfException(
          ErrorCode.SLOT_FILESYSTEM,
          ("cannot %s: the native library that locks slots could not be loaded (%s); JNA needs a"
                  + " directory that allows execution (-Djna.tmpdir)")
              .formatted(what, e),
          e);
    }
    return new SfException(ErrorCode.DISK_FAILED, "cannot " + what + ": " + cause, cause);
  }
}
