package org.questdbsf.slot.dir;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.slot.files.AckWatermark;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.files.SlotFormat;
import org.questdbsf.slot.files.SlotManifest;
import org.questdbsf.slot.files.SlotWitness;
import org.questdbsf.slot.files.SymbolFile;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;
import org.questdbsf.slot.log.SegmentFormat;

/**
 * Applies a slot repair that an operator has accepted. Removed data stays in the slot in {@code
 * .corrupt} files. The damaged parts are removed last, so a slot can be repaired again after an
 * interrupted repair.
 */
public final class SlotRepair {
  private static final String CORRUPT = ".corrupt";
  private static final int BLOCK_BYTES = 1 << 20;
  private static final Set<String> EVIDENCE =
      Set.of(AckWatermark.FILE, SlotWitness.FILE, SlotManifest.FILE, SymbolFile.FILE);

  /**
   * The changes to make.
   *
   * @param files {@code SIZE:SHA-256} of each segment and of the four files that recovery reads, as
   *     the planner found them. Of a file of 2 GiB or more, no byte is digested
   * @param aside the files to set aside, in FSN order
   * @param cut the segments to cut short, with their new ends
   * @param marks {@link Marks#EMPTY} if no frame is kept
   * @param activeBase the base FSN of the last segment that is kept, or 0
   */
  public record Plan(
      Map<String, String> files,
      int format,
      List<String> aside,
      Map<String, Long> cut,
      Marks marks,
      long activeBase) {}

  private interface Blocks {
    void accept(long at, byte[] bytes) throws IOException;
  }

  private final Path directory;
  private final Plan plan;
  private final DiskIo io;

  private SlotRepair(Path directory, Plan plan, DiskIo io) {
    this.directory = directory;
    this.plan = plan;
    this.io = io;
  }

  /**
   * Locks a slot and repairs it. Do not call from a thread that may be interrupted.
   *
   * @param directory absolute
   * @throws SfException SLOT_LOCKED, or SLOT_REFUSED if the plan does not fit the files: nothing
   *     was changed; DISK_FULL, DISK_FAILED
   */
  public static void apply(Path directory, Plan plan, DiskIo io) {
    try {
      SlotLock lock =
          SlotLock.acquire(directory.getParent(), directory.getFileName().toString(), io);
      try (lock) {
        SlotRepair repair = new SlotRepair(directory, plan, io);
        repair.checkPlan();
        repair.run();
      }
    } catch (IOException e) {
      throw SlotDirectory.failed("repair slot " + directory, e);
    }
  }

  private void checkPlan() throws IOException {
    Map<String, String> found = new HashMap<>();
    for (String name : io.list(directory)) {
      if (EVIDENCE.contains(name) || name.endsWith(SegmentFormat.SUFFIX)) {
        found.put(name, fingerprint(name));
      }
    }
    if (!found.equals(plan.files())
        || !found.keySet().containsAll(plan.aside())
        || !found.keySet().containsAll(plan.cut().keySet())) {
      throw new SfException(
          ErrorCode.SLOT_REFUSED,
          ("the files of slot %s are not those that the repair was planned for. Nothing was"
                  + " changed. Run 'questdb-sf slots repair' again")
              .formatted(directory));
    }
  }

  /**
   * Returns a file's size and SHA-256. A CRC would miss changes, because all records that end with
   * their own CRC have the same overall CRC.
   */
  private String fingerprint(String name) throws IOException {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
    long size = size(name);
    if (size <= Integer.MAX_VALUE) {
      read(name, (at, bytes) -> digest.update(bytes));
    }
    return size + ":" + HexFormat.of().formatHex(digest.digest());
  }

  private void run() throws IOException {
    backUp();
    forgetEarlierUse();
    boolean keepsFrames = !plan.marks().equals(Marks.EMPTY);
    if (keepsFrames) {
      writeMarks();
    }
    for (int i = plan.aside().size() - 1; i >= 0; i--) {
      String name = plan.aside().get(i);
      io.rename(directory.resolve(name), unusedName(name));
    }
    io.forceDirectory(directory);
    for (var cut : plan.cut().entrySet()) {
      zero(cut.getKey(), cut.getValue());
    }
    if (!keepsFrames) {
      writeMarks();
    }
  }

  /** Discarded frames need the dictionary, which the slot's next owner may delete. */
  private void backUp() throws IOException {
    for (String name : plan.cut().keySet()) {
      copy(name);
    }
    boolean discards = !plan.aside().isEmpty() || !plan.cut().isEmpty();
    if (discards
        && plan.files().containsKey(SymbolFile.FILE)
        && !plan.aside().contains(SymbolFile.FILE)
        && size(SymbolFile.FILE) <= Integer.MAX_VALUE) {
      copy(SymbolFile.FILE);
    }
    io.forceDirectory(directory);
  }

  /** Our manifest would vouch for the {@code .target} of frames that another client has sent. */
  private void forgetEarlierUse() throws IOException {
    if (SlotManifest.read(directory, io).filter(bounds -> !bounds.ours()).isPresent()) {
      io.delete(directory.resolve(MetadataFile.TARGET));
      io.forceDirectory(directory);
    }
  }

  private void writeMarks() throws IOException {
    SlotFormat format = SlotFormat.of(plan.format(), directory, io);
    try {
      format.start(plan.marks(), plan.activeBase());
    } finally {
      format.close();
    }
  }

  private void copy(String name) throws IOException {
    Path copy = unusedName(name);
    io.rewrite(copy, new byte[0]);
    read(name, (at, bytes) -> io.write(copy, at, bytes));
    io.force(copy);
  }

  private void zero(String name, long from) throws IOException {
    Path file = directory.resolve(name);
    long size = size(name);
    for (long at = from; at < size; at += BLOCK_BYTES) {
      io.write(file, at, new byte[(int) Math.min(BLOCK_BYTES, size - at)]);
    }
    io.force(file);
  }

  private Path unusedName(String name) throws IOException {
    Path path = directory.resolve(name + CORRUPT);
    for (int n = 1; io.exists(path); n++) {
      path = directory.resolve(name + CORRUPT + "." + n);
    }
    return path;
  }

  private long size(String name) throws IOException {
    try (DiskIo.Reader reader = io.open(directory.resolve(name))) {
      return reader.size();
    }
  }

  private void read(String name, Blocks blocks) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    try (DiskIo.Reader reader = io.open(directory.resolve(name))) {
      for (long at = 0, size = reader.size(); at < size; at += block.position()) {
        if (reader.read(block.clear(), at) < 0) {
          throw new EOFException(name + " became shorter while it was read");
        }
        blocks.accept(at, Arrays.copyOf(block.array(), block.position()));
      }
    }
  }
}
