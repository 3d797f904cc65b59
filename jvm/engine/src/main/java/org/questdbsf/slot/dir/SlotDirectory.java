package org.questdbsf.slot.dir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.WarnOnce;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.files.MetadataFile;
import org.questdbsf.slot.files.SlotManifest;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.io.LockHolder;
import org.questdbsf.slot.log.SegmentFormat;
import org.slf4j.Logger;

/**
 * Names, inspects and creates the directories under one {@code sf_dir}.
 *
 * <pre>
 * sf_dir/
 *   .questdb-sf               marks the directory as ours
 *   .slot-locks/SLOT.lock     see SlotLock
 *   SLOT/
 *     .lock  .lock.pid        see SlotLock
 *     sf-GENERATION.sfa       see SegmentFormat
 *     .ack-watermark          see AckWatermark
 *     .witness                see SlotWitness
 *     sf-manifest.bin         see SlotManifest
 *     .symbol-dict            see SymbolFile
 *     .order                  see OrderFile
 *     .target .failed .last_error .outage   see MetadataFile
 * </pre>
 */
public final class SlotDirectory {
  private static final Logger LOG = EscapingLogger.of(SlotDirectory.class);
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9_.-]{0,199}");
  private static final String UNREPLAYABLE = ".unreplayable-";
  private static final int MAX_ERROR_BYTES = 1 << 20;

  /** The file that marks an {@code sf_dir}. It is written once. */
  public static final String MARKER = ".questdb-sf";

  private static final String MARKER_TEXT =
      """
      Store-and-forward slots of questdb-sf. Do not share this directory with another client that
      adopts orphaned slots (drain_orphans): it would ignore .target and send the rows to its
      own server.
      """;

  private static final Set<String> NETWORK =
      Set.of(
          "nfs",
          "nfs3",
          "nfs4",
          "cifs",
          "smb2",
          "smb3",
          "smbfs",
          "afs",
          "ceph",
          "lustre",
          "9p",
          "beegfs",
          "gpfs",
          "gfs2",
          "ocfs2",
          "glusterfs",
          "webdav",
          "davfs");
  private static final Set<String> NETWORK_FUSE =
      Set.of(
          "sshfs",
          "s3fs",
          "s3fs-fuse",
          "goofys",
          "gcsfuse",
          "geesefs",
          "blobfuse",
          "blobfuse2",
          "rclone",
          "juicefs",
          "glusterfs",
          "ceph",
          "ceph-fuse",
          "cephfs",
          "mount-s3",
          "mountpoint-s3",
          "alluxio-fuse",
          "davfs",
          "hdfs",
          "fuse_dfs",
          "lizardfs",
          "moosefs",
          "mfs");
  private static final Set<String> TEMPORARY = Set.of("tmpfs", "ramfs", "overlay", "overlayfs");

  private SlotDirectory() {}

  /**
   * Lists the slots in a directory, sorted by name; empty if the directory does not exist. Takes no
   * lock, so the result may be stale. Unaffected by interrupts. An unreadable slot is listed with
   * its problem and does not hide the others.
   *
   * @throws SfException {@link ErrorCode#DISK_FAILED} if the directory itself cannot be read
   */
  public static List<SlotInfo> list(Path sfDir, DiskIo io) {
    return list(sfDir, name -> true, io);
  }

  /** As {@link #list(Path, DiskIo)}, for the slots with some names. */
  public static List<SlotInfo> list(Path sfDir, Predicate<String> wanted, DiskIo io) {
    try {
      if (!io.exists(sfDir)) {
        return List.of();
      }

      List<SlotInfo> slots = new ArrayList<>();
      for (String name : io.list(sfDir).stream().sorted().toList()) {
        if (isName(name) && wanted.test(name) && io.isDirectory(sfDir.resolve(name))) {
          slots.add(readOrUnreadable(sfDir, name, io));
        }
      }
      return slots;
    } catch (IOException e) {
      throw failed("list the slots of " + sfDir, e);
    }
  }

  /** The names in a directory, whether or not they are slots. It reads none of them. */
  public static List<String> names(Path sfDir, DiskIo io) throws IOException {
    return io.list(sfDir);
  }

  /** The file whose presence keeps adopters away from a slot. */
  public static Path failedMark(Path slot) {
    return slot.resolve(MetadataFile.FAILED);
  }

  /** Whether a slot's last owner has recorded that it stopped with an error. */
  public static boolean hasError(Path slot, DiskIo io) {
    try {
      return io.exists(failedMark(slot)) || io.exists(slot.resolve(MetadataFile.LAST_ERROR));
    } catch (IOException e) {
      return false; // sf_dir may contain anything
    }
  }

  /** The text of that error. It is empty if the disk had no room for it. */
  public static String error(Path slot, DiskIo io) throws IOException {
    Path file =
        io.exists(failedMark(slot)) ? failedMark(slot) : slot.resolve(MetadataFile.LAST_ERROR);
    return new String(io.read(file, MAX_ERROR_BYTES), StandardCharsets.UTF_8).strip();
  }

  /** Inspects one slot without locking it. A missing slot appears empty. See {@link #list}. */
  public static SlotInfo inspect(Path sfDir, String name, DiskIo io) {
    if (!isName(name)) {
      throw badName(name);
    }
    try {
      return read(sfDir, name, io);
    } catch (IOException e) {
      throw failed("inspect slot " + sfDir.resolve(name), e);
    }
  }

  private static SlotInfo readOrUnreadable(Path sfDir, String name, DiskIo io) {
    try {
      return read(sfDir, name, io);
    } catch (IOException e) {
      return SlotInfo.unreadable(name, sfDir.resolve(name), e);
    }
  }

  private static SlotInfo read(Path sfDir, String name, DiskIo io) throws IOException {
    Path directory = sfDir.resolve(name);
    List<String> files = files(directory, io);
    LockHolder holder = SlotLock.holder(sfDir, name, io);
    return new SlotInfo(
        name,
        directory,
        files.stream().anyMatch(f -> f.endsWith(SegmentFormat.SUFFIX)),
        files.contains(MetadataFile.FAILED),
        name.contains(UNREPLAYABLE),
        holder.held(),
        holder.pid(),
        Optional.empty(),
        hasOwnTarget(directory, files, io) ? MetadataFile.readTarget(directory, io) : Map.of());
  }

  private static List<String> files(Path directory, DiskIo io) throws IOException {
    try {
      return io.exists(directory) ? io.list(directory) : List.of();
    } catch (NoSuchFileException e) {
      return List.of(); // it was empty, and has just been removed
    }
  }

  /**
   * Removes a slot that has no owner and nothing but its lock files, and leaves any other alone.
   * Never throws, since an empty slot does no harm. Do not call from a thread that may be
   * interrupted.
   */
  public static void removeIfEmpty(Path sfDir, String name, DiskIo io) {
    Path directory = sfDir.resolve(name);
    try {
      if (isName(name) && SlotLock.areLockFiles(files(directory, io))) {
        try (SlotLock lock = SlotLock.acquire(sfDir, name, io)) {
          if (SlotLock.areLockFiles(files(directory, io))) {
            lock.removeSlot();
          }
        }
      }
    } catch (IOException | SfException e) {
      LOG.debug("the empty slot {} stays", directory, e);
    }
  }

  /**
   * Another client that empties a slot and reuses it leaves the {@code .target} of earlier frames.
   */
  private static boolean hasOwnTarget(Path directory, List<String> files, DiskIo io)
      throws IOException {
    return files.contains(MetadataFile.TARGET)
        && SlotManifest.read(directory, io).map(SlotManifest.Bounds::ours).orElse(true);
  }

  /**
   * Returns {@code <prefix>-<n>} for the lowest n ≥ {@code from} whose slot is unlocked and has
   * neither segments nor {@code .failed}. Skips unreadable slots. If another process takes the name
   * first, {@link Slot#open} throws SLOT_LOCKED and the caller retries from n + 1.
   */
  public static String firstFreeName(Path sfDir, String prefix, int from, DiskIo io) {
    for (int n = from; ; n++) {
      String name = prefix + "-" + n;
      SlotInfo slot = readOrUnreadable(sfDir, name, io);
      if (slot.problem().isEmpty() && !slot.locked() && !slot.hasSegments() && !slot.failed()) {
        return name;
      }
    }
  }

  /**
   * Locks a slot that {@link Slot#open} refused, then writes and forces {@code .failed}. Adopters
   * skip the slot until that file is deleted. Do not call from a thread that may be interrupted.
   *
   * @throws SfException {@link ErrorCode#SLOT_LOCKED} if the lock is held, {@link
   *     ErrorCode#DISK_FAILED} if the file cannot be written
   */
  public static void markFailed(Path sfDir, String name, String reason, DiskIo io) {
    if (!isName(name)) {
      throw badName(name);
    }
    try {
      SlotLock lock = SlotLock.acquire(sfDir, name, io);
      try (lock) {
        MetadataFile.writeError(sfDir.resolve(name), MetadataFile.FAILED, reason, io);
      }
    } catch (IOException e) {
      throw failed("mark slot " + sfDir.resolve(name) + " as failed", e);
    }
  }

  /** Whether this is a plain directory name that is valid for a slot. */
  static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  static SfException badName(String name) {
    return new SfException(
        ErrorCode.CONFIG_INVALID_VALUE,
        ("'%s' is not a valid slot name (sender_id); use 1 to 200 characters from A-Z a-z 0-9 _ - ."
                + " and do not start with a dot")
            .formatted(name));
  }

  /**
   * Creates and forces {@code sfDir} and its parents if they are missing.
   *
   * @throws SfException DISK_FULL or DISK_FAILED if it cannot be created or is not a directory;
   *     SLOT_FILESYSTEM if locks and mappings are unreliable on its file system
   */
  public static void prepare(Path sfDir, DiskIo io, WarnOnce warnOnce) {
    if (!io.platform().supportsSlots()) {
      throw new SfException(
          ErrorCode.SLOT_FILESYSTEM,
          "sf_dir=" + sfDir + ": slots on disk are not supported on Windows; remove sf_dir");
    }
    Path root = sfDir.toAbsolutePath().normalize();
    Deque<Path> missing = new ArrayDeque<>();
    try {
      Path ancestor = root;
      while (!io.exists(ancestor)) {
        missing.push(ancestor);
        ancestor = ancestor.getParent();
      }
      if (!io.isDirectory(ancestor)) {
        throw new NotDirectoryException(ancestor.toString());
      }
      checkFileSystem(root, io.fileSystemType(ancestor), warnOnce);
      while (!missing.isEmpty()) {
        create(missing.pop(), io);
      }
    } catch (IOException e) {
      throw new SfException(
          code(e),
          "sf_dir=%s cannot be used: %s; choose a directory that this user can create and write to."
              .formatted(sfDir, e),
          e);
    }
  }

  /**
   * Returns a slot's directory, creating it and its parents if needed. Forces each new directory
   * and its parent. Creates nothing for an existing slot. Throws like {@link #prepare(Path, DiskIo,
   * WarnOnce)}.
   */
  static Path prepare(Path sfDir, String name, DiskIo io, WarnOnce warnOnce) throws IOException {
    prepare(sfDir, io, warnOnce);
    Path directory = sfDir.toAbsolutePath().normalize().resolve(name);
    if (!io.exists(directory)) {
      create(directory, io);
    } else if (!io.isDirectory(directory) && io.exists(directory)) { // or it was just removed
      throw new IOException(directory + " is not a directory");
    }
    return directory;
  }

  /** Marks {@code sf_dir} as ours once one of its slots is in use, unless the disk is full. */
  static void mark(Path root, DiskIo io) throws IOException {
    Path marker = root.resolve(MARKER);
    if (!io.exists(marker)) {
      try {
        io.rewrite(marker, MARKER_TEXT.getBytes(StandardCharsets.UTF_8)); // a race is harmless
      } catch (DiskFullException e) {
        io.delete(marker); // the next slot that is opened tries again
        return;
      }
      try {
        io.force(marker);
      } catch (NoSuchFileException e) {
        return; // another slot found the disk full at the same time
      }
      io.forceDirectory(root);
    }
  }

  static void create(Path directory, DiskIo io) throws IOException {
    try {
      io.createDirectory(directory);
    } catch (IOException e) {
      if (!io.isDirectory(directory)) { // another process may have just created it
        throw e;
      }
    }
    io.forceDirectory(directory);
    io.forceDirectory(directory.getParent());
  }

  private static void checkFileSystem(Path root, String type, WarnOnce warnOnce) {
    String t = type.toLowerCase(Locale.ROOT);
    boolean fuse = t.startsWith("fuse.") && NETWORK_FUSE.contains(t.substring("fuse.".length()));
    if (NETWORK.contains(t) || fuse) {
      throw new SfException(
          ErrorCode.SLOT_FILESYSTEM,
          ("sf_dir=%s is on the network file system '%s', where locks and mapped files are"
                  + " unreliable; use a local disk")
              .formatted(root, type));
    }
    if (TEMPORARY.contains(t) && warnOnce.isFirst(SlotDirectory.class, root)) {
      WarningLog.warn(
          LOG,
          WarningCode.TEMPORARY_DISK,
          "sf_dir={} is on '{}', which does not outlive this host or container; undelivered rows"
              + " are lost with it",
          root,
          type);
    } else if (root.startsWith(System.getProperty("java.io.tmpdir"))
        && warnOnce.isFirst(SlotDirectory.class, root)) {
      WarningLog.warn(
          LOG,
          WarningCode.TEMPORARY_DISK,
          "sf_dir={} is under the temporary directory, which may be emptied",
          root);
    }
  }

  /** Wraps an I/O error as DISK_FULL or DISK_FAILED. */
  static SfException failed(String what, IOException e) {
    return new SfException(code(e), "cannot " + what + ": " + e, e);
  }

  private static ErrorCode code(IOException e) {
    return e instanceof DiskFullException ? ErrorCode.DISK_FULL : ErrorCode.DISK_FAILED;
  }
}
