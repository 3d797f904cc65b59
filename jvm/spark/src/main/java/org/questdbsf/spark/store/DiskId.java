package org.questdbsf.spark.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.annotation.Nullable;
import org.questdbsf.slot.dir.SlotDirectory;

/**
 * Identifies an {@code sf_dir}, to distinguish it from the same path on other disks. A host name
 * cannot do that, because a new pod mounts the same volume under another host name.
 */
final class DiskId {
  private DiskId() {}

  /**
   * Returns the inode and modification time of the marker file, which is written once when {@code
   * sf_dir} is set up. Null if they cannot be read.
   */
  @Nullable
  static String of(Path sfDir) {
    try {
      Map<String, Object> marker =
          Files.readAttributes(sfDir.resolve(SlotDirectory.MARKER), "unix:ino,lastModifiedTime");
      return marker.get("ino") + "@" + marker.get("lastModifiedTime");
    } catch (IOException | UnsupportedOperationException e) {
      return null; // the driver then goes by the host alone
    }
  }
}
