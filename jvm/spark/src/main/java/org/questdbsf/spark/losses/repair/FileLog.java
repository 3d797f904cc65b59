package org.questdbsf.spark.losses.repair;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** Reads the log in a checkpoint in which Spark notes each file that a source has found. */
final class FileLog {
  private static final Pattern PART = Pattern.compile("(?<batch>\\d+)(?<compact>\\.compact)?");

  /** A file, with the modification time that it had when the source found it. */
  record Entry(Path file, long modified, long batch) {
    Path folder() {
      return file.getParent();
    }
  }

  private FileLog() {}

  /** The entries of a source, the oldest first. */
  static List<Entry> read(Configuration conf, String checkpoint, int source) throws IOException {
    Path folder = new Path(checkpoint, "sources/" + source);
    FileSystem files = folder.getFileSystem(conf);
    ObjectMapper json = new ObjectMapper();
    List<Entry> entries = new ArrayList<>();
    for (Path part : currentParts(files, folder)) {
      try (var lines = new BufferedReader(new InputStreamReader(files.open(part), UTF_8))) {
        lines.readLine(); // the format's version
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          entries.add(entryOf(json.readTree(line), source));
        }
      }
    }
    return entries;
  }

  /** A compacted part repeats all earlier ones, which a running stream may delete at any time. */
  private static Collection<Path> currentParts(FileSystem files, Path folder) throws IOException {
    NavigableMap<Long, Path> parts = new TreeMap<>();
    long lastCompacted = 0;
    for (FileStatus file : files.listStatus(folder)) {
      Matcher name = PART.matcher(file.getPath().getName());
      if (name.matches()) {
        long batch = Long.parseLong(name.group("batch"));
        parts.put(batch, file.getPath());
        if (name.group("compact") != null) {
          lastCompacted = Math.max(lastCompacted, batch);
        }
      }
    }
    return parts.tailMap(lastCompacted).values();
  }

  private static Entry entryOf(JsonNode line, int source) {
    if (!line.path("path").isTextual()) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "source %s of the stream does not read files; give the position of one that does."
              .formatted(source));
    }
    Path file = new Path(URI.create(line.path("path").asText()));
    return new Entry(file, line.path("timestamp").asLong(), line.path("batchId").asLong());
  }
}
