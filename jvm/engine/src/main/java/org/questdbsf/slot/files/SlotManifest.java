package org.questdbsf.slot.files;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.questdbsf.slot.io.DiskIo;

/**
 * The file {@code sf-manifest.bin}: the base FSNs of the oldest and the newest segment, as a {@link
 * RecordPair}. It is mapped, so that the producer can name a new segment without waiting for the
 * disk.
 */
public final class SlotManifest {
  public static final String FILE = "sf-manifest.bin";

  private static final int MAGIC = 0x314D4653;

  /** Other clients count on from an existing generation, but begin a new slot at 1. */
  private static final long FIRST_GENERATION = 1L << 40;

  /**
   * What a manifest says.
   *
   * @param head the base FSN of the oldest segment that is needed
   * @param active the base FSN of the newest segment
   * @param ours whether this engine has used the slot since it was last empty. If not, {@code
   *     .witness} and {@code .target} are leftovers that speak of other frames
   */
  public record Bounds(long head, long active, boolean ours) {}

  private final Path file;
  private final DiskIo io;

  private DiskIo.Region region; // null unless mapped
  private RecordPair.Entry current; // guarded by this
  private long forcedGeneration;

  SlotManifest(Path directory, DiskIo io) {
    this.file = directory.resolve(FILE);
    this.io = io;
  }

  /** Reads the file; empty if it is missing or has no valid record. Unaffected by interrupts. */
  public static Optional<Bounds> read(Path directory, DiskIo io) throws IOException {
    byte[] bytes;
    try {
      bytes = io.readHead(directory.resolve(FILE), RecordPair.FILE_BYTES + 1);
    } catch (NoSuchFileException | FileNotFoundException e) {
      return Optional.empty();
    }
    return RecordPair.newest(bytes, MAGIC, r -> r.first() >= 0 && r.second() >= r.first())
        .map(r -> new Bounds(r.first(), r.second(), r.generation() >= FIRST_GENERATION));
  }

  /** Replaces the file and maps it. The caller forces the directory. */
  synchronized void create(long head, long active) throws IOException {
    close();
    var first = new RecordPair.Entry(MAGIC, FIRST_GENERATION, head, active);
    current = RecordPair.create(file, first, io);
    forcedGeneration = current.generation();
    region = io.map(file, RecordPair.FILE_BYTES);
  }

  synchronized void setActive(long baseFsn) {
    put(current.first(), baseFsn);
  }

  /** A slot that needs no segment any more has its head at the active one. */
  synchronized void setHead(long baseFsn) {
    put(Math.min(baseFsn, current.second()), current.second());
  }

  private void put(long head, long active) {
    if (head != current.first() || active != current.second()) {
      current = current.next(head, active);
      region.bytes().put(current.offset(), current.encode());
      io.fence();
    }
  }

  private synchronized long generation() {
    return current.generation();
  }

  /** Forces without the lock, so that the producer never waits for the disk. */
  void force() throws IOException {
    if (region == null) { // a full disk has delayed create, so the file is the previous owner's
      io.force(file);
      return;
    }
    long generation = generation();
    if (generation > forcedGeneration) {
      try {
        region.force();
      } catch (IOException e) {
        throw new IOException(FILE + ": " + e.getMessage(), e);
      }
      forcedGeneration = generation;
    }
  }

  synchronized void close() {
    if (region != null) {
      region.unmap();
      region = null;
    }
  }
}
