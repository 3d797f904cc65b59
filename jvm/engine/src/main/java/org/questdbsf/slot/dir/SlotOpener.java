package org.questdbsf.slot.dir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.slot.files.DiskStorage;
import org.questdbsf.slot.files.SegmentFile;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.slot.recovery.RecoveryReport;
import org.questdbsf.slot.recovery.SlotRecovery;

/** Assembles a {@link Slot}: directory, locks, recovery, ring. Cleans up if it fails. */
final class SlotOpener {
  private final Path sfDir;
  private final String name;
  private final RingSettings settings;
  private final SegmentBudget.Share share;
  private final SegmentKeeper keeper;
  private final DiskIo io;

  /** Set when the caller has stopped waiting for the slot. */
  private volatile boolean abandoned;

  SlotOpener(
      Path sfDir,
      String name,
      RingSettings settings,
      SegmentBudget.Share share,
      SegmentKeeper keeper,
      DiskIo io) {
    this.sfDir = sfDir;
    this.name = name;
    this.settings = settings;
    this.share = share;
    this.keeper = keeper;
    this.io = io;
  }

  /**
   * See {@link Slot#open} and {@link Slot#openToLook}.
   *
   * @param takeIntoUse whether to prepare the slot for appends immediately
   */
  Slot open(boolean takeIntoUse) throws InterruptedException {
    if (!SlotDirectory.isName(name)) {
      share.close();
      throw SlotDirectory.badName(name);
    }
    CompletableFuture<Slot> opening =
        keeper.submit(
            () -> {
              Slot slot;
              try {
                slot = openHere();
              } catch (Throwable e) {
                share.close();
                throw e;
              }
              return takeIntoUse ? slot.inUseOrClosed() : slot;
            });
    try {
      return opening.get();
    } catch (InterruptedException e) {
      abandoned = true;
      opening.thenAccept(
          slot ->
              keeper.submit(
                  () -> {
                    slot.closeHere();
                    return null;
                  }));
      throw e;
    } catch (ExecutionException e) {
      throw asOurs(e.getCause(), "open slot " + sfDir.resolve(name));
    }
  }

  private Slot openHere() throws IOException {
    final Path directory = SlotDirectory.prepare(sfDir, name, io, keeper.context().warnOnce());
    SlotLock lock = SlotLock.acquire(directory.getParent(), name, io);
    List<SegmentFile> segments = List.of();
    try {
      SlotRecovery r = SlotRecovery.look(directory, name, io, () -> abandoned);
      segments = r.map();
      segments.forEach(s -> share.adopt(s.capacity()));
      RecoveryReport report = r.report();
      final DiskStorage storage =
          new DiskStorage(
              directory,
              io,
              keeper.context().clock(),
              (int) settings.segmentBytes(),
              r.watermark(),
              r.witness(),
              r.nextGeneration());
      SegmentRing.Found found =
          new SegmentRing.Found(segments, report.publishedFsn(), report.ackedFsn(), r.forced());
      SegmentRing ring = SegmentRing.recovered(name, storage, share, settings, found, keeper);
      return new Slot(name, directory, io, keeper, lock, ring, r);
    } catch (IOException | RuntimeException | Error e) {
      segments.forEach(SegmentFile::unmap);
      lock.close();
      throw e;
    }
  }

  /** Converts an error from opening, closing or changing a slot to an {@link SfException}. */
  static SfException asOurs(Throwable cause, String what) {
    if (cause instanceof SfException e) {
      return e;
    }
    if (cause instanceof IOException e) {
      return SlotDirectory.failed(what, e);
    }
    if (cause instanceof LinkageError e) {
      return new SfException(
          ErrorCode.SLOT_FILESYSTEM,
          ("cannot %s: the native library that locks slots could not be loaded (%s); JNA needs"
                  + " a directory it may run code from (-Djna.tmpdir)")
              .formatted(what, e),
          e);
    }
    return new SfException(ErrorCode.DISK_FAILED, "cannot " + what + ": " + cause, cause);
  }
}
