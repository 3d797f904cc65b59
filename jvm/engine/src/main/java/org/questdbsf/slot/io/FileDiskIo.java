package org.questdbsf.slot.io;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** The real disk. Stateless; JNA is loaded by {@link #lock}, {@link #create} and {@link #fence}. */
final class FileDiskIo implements DiskIo {
  private static final FileAttribute<Set<PosixFilePermission>> FILE_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private static final FileAttribute<Set<PosixFilePermission>> DIRECTORY_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(1 << 20).asReadOnlyBuffer();
  private static final Pattern NO_SPACE = Pattern.compile("No space left|[Qq]uota exceeded");
  private static final int CHUNK = 1 << 16;
  private static final int LOCK_ATTEMPTS = 10;
  private static final int S_IFMT = 0170000;
  private static final int S_IFREG = 0100000;

  private final Platform platform;

  FileDiskIo(Platform platform) {
    this.platform = platform;
  }

  @Override
  public Platform platform() {
    return platform;
  }

  /**
   * Opens a regular file owned by this user, without following a link. Opening a FIFO would block
   * forever, and this library never creates links or files owned by other users.
   */
  private FileChannel channel(Path file, OpenOption... options) throws IOException {
    Set<OpenOption> how = new HashSet<>(List.of(options));
    how.add(NOFOLLOW_LINKS);
    try {
      checkOwned(file);
    } catch (NoSuchFileException e) {
      if (!how.contains(CREATE)) {
        throw e;
      }
    }
    return FileChannel.open(file, how, FILE_MODE);
  }

  /**
   * Checks that a path is a regular file owned by this user.
   *
   * @throws NoSuchFileException if it does not exist
   * @throws IOException if the check fails; the message gives the reason and the fix
   */
  private void checkOwned(Path file) throws IOException {
    Map<String, Object> found = Files.readAttributes(file, "unix:mode,uid", NOFOLLOW_LINKS);
    int type = (Integer) found.get("mode") & S_IFMT;
    if (type != S_IFREG) {
      throw new IOException(file + " is " + kind(type) + ", not a regular file; remove it");
    }
    int owner = (Integer) found.get("uid");
    int user = platform.user().orElse(owner);
    if (owner != user) {
      throw new IOException(
          ("%s belongs to user id %s, but this process runs as %s; run as its owner, or chown it to"
                  + " this user")
              .formatted(file, owner, user));
    }
  }

  private static String kind(int type) {
    return switch (type) {
      case 0120000 -> "a symbolic link";
      case 0040000 -> "a directory";
      case 0010000 -> "a FIFO";
      case 0140000 -> "a socket";
      default -> "a device";
    };
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path p : entries) {
        names.add(p.getFileName().toString());
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return names;
  }

  @Override
  public boolean exists(Path path) throws IOException {
    try {
      Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  @Override
  public boolean isDirectory(Path path) throws IOException {
    try {
      return Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS).isDirectory();
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  @Override
  public void createDirectory(Path directory) throws IOException {
    try {
      Files.createDirectory(directory, DIRECTORY_MODE);
    } catch (IOException e) {
      throw detectDiskFull(e, directory, 0);
    }
  }

  @Override
  public byte[] readHead(Path file, int limit) throws IOException {
    checkOwned(file);
    try (InputStream in = new FileInputStream(file.toFile())) { // not closed by an interrupt
      return in.readNBytes(limit);
    }
  }

  @Override
  public byte[] read(Path file, int limit) throws IOException {
    byte[] bytes = readHead(file, limit + 1);
    if (bytes.length > limit) {
      throw new IOException(file + " has more than the " + limit + " bytes allowed");
    }
    return bytes;
  }

  @Override
  public Reader open(Path file) throws IOException {
    FileChannel channel = channel(file, READ);
    return new Reader() {
      @Override
      public long size() throws IOException {
        return channel.size();
      }

      @Override
      public int read(ByteBuffer dst, long at) throws IOException {
        return channel.read(dst, at);
      }

      @Override
      public void close() throws IOException {
        channel.close();
      }
    };
  }

  @Override
  public void write(Path file, long at, byte[] bytes) throws IOException {
    try (FileChannel channel = channel(file, WRITE, CREATE)) {
      writeFully(channel, ByteBuffer.wrap(bytes), at);
    } catch (IOException e) {
      throw detectDiskFull(e, file, bytes.length);
    }
  }

  @Override
  public void rewrite(Path file, byte[] bytes) throws IOException {
    try (FileChannel channel = channel(file, WRITE, CREATE, TRUNCATE_EXISTING)) {
      // Write in chunks: the JDK keeps a direct buffer as large as the thread's largest write.
      for (long at = 0; at < bytes.length; at += CHUNK) {
        int count = (int) Math.min(CHUNK, bytes.length - at);
        writeFully(channel, ByteBuffer.wrap(bytes, (int) at, count), at);
      }
    } catch (IOException e) {
      throw detectDiskFull(e, file, bytes.length);
    }
  }

  private static void writeFully(FileChannel channel, ByteBuffer bytes, long at)
      throws IOException {
    long position = at;
    while (bytes.hasRemaining()) {
      position += channel.write(bytes, position);
    }
  }

  @Override
  public void create(Path file, long bytes) throws IOException {
    try {
      FileChannel.open(file, Set.of(WRITE, CREATE_NEW), FILE_MODE).close();
    } catch (IOException e) {
      throw detectDiskFull(e, file, 0);
    }
    // Allocate all blocks up front if possible, to detect a full disk before writing.
    platform.preallocate(file, bytes);
    // Write zeros too: loading pages by large writes costs a quarter as much as faulting them in.
    fillWithZeros(file, bytes);
  }

  @Override
  public void reserve(Path file, long bytes) throws IOException {
    if (!platform.preallocate(file, bytes)) {
      rewriteInPlace(file, bytes);
    }
  }

  /** Writes zeros, which makes the file system allocate blocks. */
  private void fillWithZeros(Path file, long bytes) throws IOException {
    try (FileChannel channel = channel(file, WRITE, CREATE)) {
      for (long at = 0; at < bytes; at += ZEROS.capacity()) {
        int count = (int) Math.min(ZEROS.capacity(), bytes - at);
        writeFully(channel, ZEROS.duplicate().limit(count), at);
      }
    } catch (IOException e) {
      throw detectDiskFull(e, file, bytes);
    }
  }

  /** Rewrites a file with its own contents to allocate blocks for its holes. */
  private void rewriteInPlace(Path file, long bytes) throws IOException {
    try (FileChannel channel = channel(file, READ, WRITE)) {
      for (long at = 0; at < bytes; at += CHUNK) {
        ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK, bytes - at));
        int n = 0;
        while (chunk.hasRemaining() && n >= 0) {
          n = channel.read(chunk, at + chunk.position());
        }
        writeFully(channel, chunk.clear(), at);
      }
    } catch (IOException e) {
      throw detectDiskFull(e, file, bytes);
    }
  }

  /**
   * Detects a full disk or quota. Java has no class for these errors, and their message depends on
   * the locale, so this also checks free space.
   */
  private static IOException detectDiskFull(IOException e, Path file, long bytes) {
    if (e.getClass() != IOException.class && e.getClass() != FileSystemException.class) {
      return e;
    }
    String reason = e instanceof FileSystemException named ? named.getReason() : e.getMessage();
    if (!NO_SPACE.matcher(String.valueOf(reason)).find() && !lacks(file, Math.max(1, bytes))) {
      return e;
    }
    String what = bytes == 0 ? "" : bytes + " bytes of ";
    return new DiskFullException("no space for " + what + file + " (" + reason + ")", e);
  }

  private static boolean lacks(Path file, long bytes) {
    try {
      FileStore store = Files.getFileStore(file.toAbsolutePath().getParent());
      return !store.isReadOnly() && store.getTotalSpace() > 0 && store.getUsableSpace() < bytes;
    } catch (IOException unknown) {
      return false; // the caller reports the first error
    }
  }

  @Override
  public Region map(Path file, int bytes) throws IOException {
    MappedByteBuffer map;
    try (FileChannel channel = channel(file, READ, WRITE)) {
      if (channel.size() < bytes) {
        throw new EOFException(
            file + " has " + channel.size() + " bytes, fewer than the " + bytes + " to be mapped");
      }
      map = channel.map(FileChannel.MapMode.READ_WRITE, 0, bytes);
    }
    return new MappedRegion(map, file);
  }

  private final class MappedRegion implements Region {
    private final Path file;
    private final MappedByteBuffer map;
    private boolean unmapped;

    MappedRegion(MappedByteBuffer map, Path file) {
      this.file = file;
      this.map = map;
    }

    @Override
    public ByteBuffer bytes() {
      return map;
    }

    @Override
    public synchronized void force() throws IOException {
      if (unmapped) {
        throw new IOException("the segment is unmapped");
      }
      try {
        map.force(); // msync: forces the file's data and the blocks it needs, reports write errors
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
      try {
        platform.fullSync(file);
      } catch (NoSuchFileException renamed) {
        platform.fullSync(file.toAbsolutePath().getParent()); // the drive has one cache
      }
    }

    @Override
    public synchronized void unmap() {
      if (!unmapped) {
        unmapped = true;
        Unmapper.unmap(map);
      }
    }
  }

  @Override
  public void force(Path file) throws IOException {
    try (FileChannel channel = channel(file, READ, WRITE)) {
      channel.force(true);
    }
    platform.fullSync(file);
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, READ)) {
      channel.force(true);
    }
    platform.fullSync(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    try {
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw detectDiskFull(e, to, 0);
    }
  }

  @Override
  public void delete(Path file) throws IOException {
    Files.deleteIfExists(file);
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    // Try File first, because FileStore reads the mount table on each call. File returns 0 for both
    // an error and a full disk, so FileStore decides that case.
    long usable = directory.toFile().getUsableSpace();
    return usable > 0 ? usable : Files.getFileStore(directory).getUsableSpace();
  }

  @Override
  public String fileSystemType(Path path) throws IOException {
    return Files.getFileStore(path).type();
  }

  @Override
  public Lock lock(Path file) throws IOException {
    for (int attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
      try {
        channel(file, WRITE, CREATE).close();
      } catch (FileSystemException e) {
        throw detectDiskFull(e, file, 0);
      }
      final int fd = LibC.openExisting(file);
      if (fd < 0) {
        continue;
      }
      boolean held = false;
      try {
        if (!LibC.tryFlock(fd, file)) {
          return null;
        }
        held = isSameFile(fd, file);
      } finally {
        if (!held) {
          LibC.closeDescriptor(fd, file);
        }
      }
      if (held) {
        return () -> LibC.unlockAndClose(fd, file);
      }
    }
    throw new IOException(file + " keeps being replaced by another program");
  }

  /** Whether the path still refers to the descriptor's file, which may have been deleted. */
  private static boolean isSameFile(int fd, Path file) throws IOException {
    Path open = Path.of("/proc/self/fd/" + fd);
    if (!Files.exists(open, NOFOLLOW_LINKS)) {
      return Files.exists(file); // no /proc: macOS
    }
    try {
      return Files.readAttributes(open, "unix:dev,ino")
          .equals(Files.readAttributes(file, "unix:dev,ino"));
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  @Override
  public long boot() {
    return platform.bootId().orElse(0);
  }

  @Override
  public void fence() {
    LibC.fence();
  }
}
