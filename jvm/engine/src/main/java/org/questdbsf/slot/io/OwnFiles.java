package org.questdbsf.slot.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;

/**
 * Distinguishes files that this library may open from links, FIFOs, devices, directories and other
 * users' files.
 */
final class OwnFiles {
  private static final int TYPE = 0170000;
  private static final int REGULAR = 0100000;
  private static final int NOT_KNOWN = -1;

  /** This process's user id; unknown without /proc. */
  private static final int USER = user();

  private OwnFiles() {}

  private static int user() {
    try {
      return (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    } catch (IOException e) {
      return NOT_KNOWN; // macOS
    }
  }

  /**
   * Checks that a path is a regular file owned by this user.
   *
   * @throws NoSuchFileException if it does not exist
   * @throws IOException if the check fails; the message gives the reason and the fix
   */
  static void check(Path file) throws IOException {
    Map<String, Object> found =
        Files.readAttributes(file, "unix:mode,uid", LinkOption.NOFOLLOW_LINKS);
    int type = (Integer) found.get("mode") & TYPE;
    if (type != REGULAR) {
      throw new IOException(
          file + " is " + kind(type) + " and not a regular file, so it is not opened; remove it");
    }
    int owner = (Integer) found.get("uid");
    if (USER != NOT_KNOWN && owner != USER) {
      throw new IOException(
          ("%s belongs to user id %s, and this process runs as %s, so it is not opened; run as"
                  + " its owner, or give it to this user (chown)")
              .formatted(file, owner, USER));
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
}
