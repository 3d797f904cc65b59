package org.questdbsf.spark.deadletter;

import java.io.File;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;

/**
 * A write's {@code dead_letter_dir} as the driver resolved it, with the session's Hadoop settings.
 * Sent to the executors. The settings may hold secrets and are never displayed. Thread-safe.
 */
public final class DeadLetterDir implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final Pattern PASSWORD = Pattern.compile("(://[^/:@\\s]*):[^@\\s]+@");

  private final Path path;
  private final boolean givenAsPath;
  private final Origin origin;
  private final HashMap<String, String> settings = new HashMap<>();

  /** A send loop's thread may not see the file systems in the user's jars. */
  private transient ClassLoader loader = Thread.currentThread().getContextClassLoader();

  /** Resolves a path against the default file system and its working directory, as Parquet does. */
  public DeadLetterDir(String given, Configuration conf, Origin origin) throws IOException {
    Path unresolved = new Path(given);
    this.path = unresolved.getFileSystem(conf).makeQualified(unresolved);
    this.givenAsPath = unresolved.toUri().getScheme() == null;
    this.origin = origin;
    for (Map.Entry<String, String> setting : conf) {
      // Omit Hadoop's thousand default settings, because this map is sent with every task.
      String[] sources = conf.getPropertySources(setting.getKey());
      if (sources == null || !sources[sources.length - 1].endsWith("-default.xml")) {
        settings.put(setting.getKey(), setting.getValue());
      }
    }
  }

  private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
    in.defaultReadObject();
    loader = Thread.currentThread().getContextClassLoader();
  }

  public Origin origin() {
    return origin;
  }

  /** The whole URI. It may contain a password; {@link #toString} does not. */
  public String uri() {
    return path.toString();
  }

  Path path() {
    return path;
  }

  /** Whether each host has this directory on a disk of its own. */
  boolean isLocal() {
    return "file".equalsIgnoreCase(path.toUri().getScheme());
  }

  /** Hadoop caches and shares the result, so it is never closed. */
  FileSystem files() throws IOException {
    Configuration conf = new Configuration();
    conf.setClassLoader(loader);
    settings.forEach(conf::set);
    return fileSystem(path, conf);
  }

  /** The file system for the connector's own files at a path. */
  public static FileSystem fileSystem(Path path, Configuration conf) throws IOException {
    FileSystem files = path.getFileSystem(conf);
    // Bypass Hadoop's checksum layer: it ignores hsync, and refuses a file that a user has edited.
    return WindowsFileSystem.ifNeeded(
        files instanceof LocalFileSystem local ? local.getRawFileSystem() : files);
  }

  /** A local path as the system writes it. On Windows, the URI has a slash before the drive. */
  public static File localFile(Path path) {
    return new File(path.toUri().getPath());
  }

  /** A file's whole URI; or its path, which programs can open, if the option is a local path. */
  String location(Path file) {
    return givenAsPath && isLocal() ? localFile(file).getPath() : shown(file);
  }

  /** The text without the passwords of URIs. */
  public static String shown(Object text) {
    return PASSWORD.matcher(text.toString()).replaceAll("$1:***@");
  }

  @Override
  public String toString() {
    return shown(path);
  }
}
