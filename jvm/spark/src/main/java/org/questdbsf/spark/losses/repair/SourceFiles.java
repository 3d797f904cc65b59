package org.questdbsf.spark.losses.repair;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.FileScans;
import org.questdbsf.spark.options.OptionRules;

/** Compares a source of files with what the stream has seen of it. */
final class SourceFiles {
  private final Configuration conf;
  private final Instant lastBatch;

  SourceFiles(Configuration conf, Instant lastBatch) {
    this.conf = conf;
    this.lastBatch = lastBatch;
  }

  String qualified(String given) throws IOException {
    Path path = new Path(given);
    return path.getFileSystem(conf).makeQualified(path).toString();
  }

  /** Takes the times of files as the stream has logged them, and returns those with another. */
  List<String> changed(Map<String, ? extends Number> logged) throws IOException {
    Map<Path, Long> times =
        logged.keySet().stream()
            .collect(Collectors.toMap(Path::new, file -> logged.get(file).longValue(), Math::max));
    List<String> changed = new ArrayList<>();
    for (Path folder : times.keySet().stream().map(Path::getParent).distinct().toList()) {
      for (FileStatus file : folder.getFileSystem(conf).listStatus(folder)) {
        Long time = times.get(file.getPath());
        if (time != null && time != file.getModificationTime()) {
          changed.add(DeadLetterDir.shown(file.getPath()));
        }
      }
    }
    return changed;
  }

  /**
   * The type that the stream gave the column of some folders. Spark infers it from all folders that
   * exist at the stream's start, and does not record it. The folders that the stream has read show
   * it, unless one that still waited would have changed it.
   *
   * @param glob matches the column's folders
   * @param read the names of those that the stream has ever read
   */
  DataType folderType(String glob, List<String> read) throws IOException {
    StructField column = FileScans.columnOf(read);
    DataType type = column.dataType();
    if (type.equals(DataTypes.StringType)) {
      return type;
    }
    Set<String> all = new TreeSet<>(read);
    Path pattern = new Path(glob);
    FileSystem files = pattern.getFileSystem(conf);
    for (FileStatus folder : files.globStatus(pattern)) {
      String name = folder.getPath().getName();
      if (folder.isDirectory() && !all.contains(name) && hadInput(files, folder)) {
        all.add(name);
      }
    }
    DataType wider = FileScans.columnOf(all).dataType();
    boolean keepsValues = type.equals(DataTypes.IntegerType) && wider.equals(DataTypes.LongType);
    if (!wider.equals(type) && !keepsValues) {
      throw OptionRules.unsupported(
          ("Cannot tell whether the stream read the folders' column '%s' as %s or as %s. Nothing"
                  + " was written. Add the column to the reader's schema, with the stream's type.")
              .formatted(column.name(), type.sql(), wider.sql()));
    }
    return type;
  }

  private boolean hadInput(FileSystem files, FileStatus entry) throws IOException {
    if (!entry.isDirectory()) {
      boolean hidden = Stream.of(".", "_").anyMatch(entry.getPath().getName()::startsWith);
      return !hidden && entry.getModificationTime() <= lastBatch.toEpochMilli();
    }
    for (FileStatus child : files.listStatus(entry.getPath())) {
      if (hadInput(files, child)) {
        return true;
      }
    }
    return false;
  }
}
