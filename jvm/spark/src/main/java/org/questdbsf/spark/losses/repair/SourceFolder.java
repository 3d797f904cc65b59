package org.questdbsf.spark.losses.repair;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/** Lists the input below a source's path, including what Spark does not look at. */
final class SourceFolder {
  /** Where a file lies, which decides whether Spark finds it. */
  enum Place {
    TOP,
    SUBFOLDER,
    /** In or below a folder such as {@code site=oslo}. */
    COLUMN_FOLDER
  }

  record Input(Path file, long modified, Place place) {}

  private final FileSystem files;
  private final Path checkpoint;
  private final List<Input> found = new ArrayList<>();

  private SourceFolder(FileSystem files, Path checkpoint) {
    this.files = files;
    this.checkpoint = checkpoint;
  }

  /** Leaves out empty files, hidden names and the subfolder that holds the checkpoint. */
  static List<Input> list(Configuration conf, Path glob, Path checkpoint) throws IOException {
    FileSystem files = glob.getFileSystem(conf);
    FileStatus[] roots = files.globStatus(files.makeQualified(glob));
    if (roots == null) {
      throw new FileNotFoundException(glob + " does not exist");
    }
    var folder = new SourceFolder(files, checkpoint.getFileSystem(conf).makeQualified(checkpoint));
    for (FileStatus root : roots) {
      folder.add(root, Place.TOP);
    }
    return folder.found;
  }

  private void add(FileStatus entry, Place place) throws IOException {
    if (entry.isDirectory()) {
      for (FileStatus child : contentOf(entry.getPath())) {
        if (!isHidden(child.getPath().getName()) && !holdsCheckpoint(child.getPath())) {
          add(child, placeOf(child, place));
        }
      }
    } else if (entry.getLen() > 0) {
      found.add(new Input(entry.getPath(), entry.getModificationTime(), place));
    }
  }

  private List<FileStatus> contentOf(Path folder) throws IOException {
    try {
      return List.of(files.listStatus(folder));
    } catch (FileNotFoundException e) {
      return List.of(); // users delete the folders that the stream has read
    }
  }

  private static Place placeOf(FileStatus child, Place parent) {
    if (!child.isDirectory() || parent == Place.COLUMN_FOLDER) {
      return parent;
    }
    return child.getPath().getName().contains("=") ? Place.COLUMN_FOLDER : Place.SUBFOLDER;
  }

  /** Spark's rule for the names of unfinished files and of metadata. */
  private static boolean isHidden(String name) {
    boolean isMetadata = name.startsWith("_") && !name.contains("=");
    return isMetadata || name.startsWith(".") || name.endsWith("._COPYING_");
  }

  private boolean holdsCheckpoint(Path folder) {
    return (checkpoint + "/").startsWith(folder + "/");
  }
}
