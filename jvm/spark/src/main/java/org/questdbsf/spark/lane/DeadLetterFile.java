package org.questdbsf.spark.lane;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.spark.SparkEnv;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.Clock;

/**
 * A file in {@code dead_letter_dir}, hidden until it is complete. Only its owner can read it,
 * because it contains row data. Not thread-safe.
 */
final class DeadLetterFile implements AutoCloseable {
  private static final FsPermission OWNERS_FILE = new FsPermission((short) 0600);
  private static final FsPermission OWNERS_DIRECTORY = new FsPermission((short) 0700);
  private static final int BUFFER_BYTES = 4096;

  private final FileSystem files; // cached and shared by Hadoop, so never closed
  private final String name;
  private Path path;
  private FSDataOutputStream out;

  /** Creates the directory if needed. The first write creates the file. */
  DeadLetterFile(String dir, String name) throws IOException {
    this(prepare(dir), dir, name);
  }

  private DeadLetterFile(FileSystem files, String dir, String name) {
    this.files = files;
    this.name = name.replaceAll("[^A-Za-z0-9._-]", "_");
    this.path = new Path(dir, "." + this.name + ".tmp");
  }

  private static FileSystem prepare(String dir) throws IOException {
    SparkEnv env = SparkEnv.get();
    Configuration conf =
        env == null ? new Configuration() : SparkHadoopUtil.get().newConfiguration(env.conf());
    FileSystem files = new Path(dir).getFileSystem(conf);
    files.mkdirs(new Path(dir), OWNERS_DIRECTORY);
    return files;
  }

  /**
   * Saves dropped frames: the message as {@code <name>.qwp} and the server's error as {@code
   * <name>.txt}. The text goes first, so every visible message has its explanation.
   */
  static DeadLetterSink frameSink(String dir, String queryId, Clock clock) {
    return (slot, fsn, frame, error) -> {
      String name = "%s-%s-%s-%x".formatted(queryId, slot, fsn, clock.nanoTime());
      FileSystem files = prepare(dir);
      byte[] reason = error.describe().getBytes(StandardCharsets.UTF_8);
      new DeadLetterFile(files, dir, name + ".txt").save(reason);
      return new DeadLetterFile(files, dir, name + ".qwp").save(frame);
    };
  }

  private String save(byte[] bytes) throws IOException {
    try (DeadLetterFile file = this) {
      file.write(bytes);
      return file.commit("");
    }
  }

  void write(byte[] bytes) throws IOException {
    if (out == null) {
      short replication = files.getDefaultReplication(path);
      long blockBytes = files.getDefaultBlockSize(path);
      out = files.create(path, OWNERS_FILE, true, BUFFER_BYTES, replication, blockBytes, null);
    }
    out.write(bytes);
  }

  /** Forces the file, renames it to its name plus the suffix, and returns its path. */
  String commit(String suffix) throws IOException {
    out.hsync();
    close();
    Path visible = new Path(path.getParent(), name + suffix);
    if (!files.rename(path, visible)) {
      throw new IOException("cannot rename " + path + " to " + visible);
    }
    path = visible;
    return path.toString();
  }

  /** Deletes the file, even if it is committed or cannot be closed, as on a full disk. */
  void delete() {
    try {
      try {
        close();
      } finally {
        files.delete(path, false);
      }
    } catch (IOException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED, "cannot remove " + path + " of an aborted task: " + e, e);
    }
  }

  @Override
  public void close() throws IOException {
    if (out != null) {
      out.close();
      out = null;
    }
  }
}
