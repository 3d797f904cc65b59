package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;

/**
 * The file {@code .witness} records what a slot should hold. Recovery compares it with the actual
 * contents; other clients ignore it. It exists from before the first frame until the slot is
 * drained, so a slot without it comes from an earlier version or another client.
 *
 * <pre>
 *  0  u32  magic 0x31575153 "SQW1"     4  u32  reserved, 0
 *  8  i64  highest acknowledged FSN   16  i64  base FSN of the oldest segment that is needed
 * 24  i64  highest written FSN        32  i64  highest forced FSN
 * 40  i64  boot of the host: CRC-32C of its id, 0 if unknown
 * 48  u32  CRC-32C of the preceding bytes
 * </pre>
 *
 * <p>Not thread-safe: the keeper is the only writer.
 */
public final class SlotWitness {
  public static final String FILE = ".witness";
  static final int BYTES = 52;
  private static final int MAGIC = 0x31575153;
  private static final int CRC_OFFSET = 48;

  private final MarkFile file;
  private final DiskIo io;

  public SlotWitness(Path directory, DiskIo io) {
    this.file = new MarkFile(directory, FILE, io);
    this.io = io;
  }

  /**
   * The contents of a witness file.
   *
   * @param sameBoot whether the host has stayed up since the write, so that no written frame can
   *     have been lost
   */
  public record Contents(Marks marks, boolean sameBoot) {
    /** Highest FSN known to have been written to a segment. */
    public long written() {
      return Math.max(marks.written(), marks.forced());
    }

    /** All frames up to this FSN must be in the segments or acknowledged. */
    public long promised() {
      return sameBoot ? written() : marks.forced();
    }
  }

  /** Reads the file; empty if it is incomplete or invalid. */
  public static Optional<Contents> read(Path directory, DiskIo io) throws IOException {
    ByteBuffer b = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    try (DiskIo.Reader reader = io.open(directory.resolve(FILE))) {
      if (reader.size() != BYTES || reader.read(b, 0) != BYTES) {
        return Optional.empty();
      }
    }
    if (b.getInt(0) != MAGIC || b.getInt(4) != 0 || b.getInt(CRC_OFFSET) != crc(b.array())) {
      return Optional.empty();
    }
    Marks marks = new Marks(b.getLong(8), b.getLong(16), b.getLong(24), b.getLong(32));
    long boot = b.getLong(40);
    return Optional.of(new Contents(marks, boot != 0 && boot == io.boot()));
  }

  /** Writes the marks and optionally forces the file and its directory entry. */
  public void write(Marks marks, boolean force) throws IOException {
    ByteBuffer b = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    b.putInt(MAGIC).putInt(0).putLong(marks.acked()).putLong(marks.head());
    b.putLong(marks.written()).putLong(marks.forced()).putLong(io.boot());
    b.putInt(crc(b.array()));
    file.write(b.array(), force);
  }

  private static int crc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, CRC_OFFSET);
    return (int) crc.getValue();
  }
}
