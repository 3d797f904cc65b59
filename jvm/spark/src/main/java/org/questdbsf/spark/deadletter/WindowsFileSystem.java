package org.questdbsf.spark.deadletter;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Shell;

/**
 * Hadoop's local file system without its need for {@code winutils.exe} and {@code hadoop.dll},
 * which PySpark does not bring. Without that program, a new file inherits the permissions of its
 * folder. The demo and the pytest fixtures name this class in {@code fs.file.impl}.
 */
public final class WindowsFileSystem extends LocalFileSystem {
  /** Hadoop calls this, and then {@link #initialize}. */
  public WindowsFileSystem() {
    super(new Raw());
  }

  /** Replaces Hadoop's own raw file system on Windows, and returns any other as it is. */
  static FileSystem ifNeeded(FileSystem files) throws IOException {
    if (!Shell.WINDOWS || files.getClass() != RawLocalFileSystem.class) {
      return files;
    }
    FileSystem raw = new Raw();
    raw.initialize(files.getUri(), files.getConf());
    return raw;
  }

  private static final class Raw extends RawLocalFileSystem {
    @Override
    public void setPermission(Path path, FsPermission permission) throws IOException {
      if (Shell.hasWinutilsPath()) {
        super.setPermission(path, permission);
      }
    }

    @Override
    public FileStatus[] listStatus(Path path) throws IOException {
      FileStatus own = getFileStatus(path);
      if (!own.isDirectory()) {
        return new FileStatus[] {own};
      }
      String[] names = pathToFile(path).list();
      if (names == null) {
        throw new IOException("cannot list " + path);
      }
      List<FileStatus> found = new ArrayList<>();
      for (String name : names) {
        try {
          found.add(getFileStatus(new Path(path, name)));
        } catch (FileNotFoundException ignored) {
          // A task has renamed or deleted the file since the listing.
        }
      }
      return found.toArray(FileStatus[]::new);
    }
  }
}
