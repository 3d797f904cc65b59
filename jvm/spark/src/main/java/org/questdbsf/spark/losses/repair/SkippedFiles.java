package org.questdbsf.spark.losses.repair;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.losses.repair.FileLog.Entry;
import org.questdbsf.spark.losses.repair.SourceFolder.Input;
import org.questdbsf.spark.losses.repair.SourceFolder.Place;

/**
 * Finds the files that a stream has skipped, by comparing its folder with its checkpoint. It opens
 * no input and runs no Spark job, so it also answers while waiting tasks hold every core.
 */
public final class SkippedFiles {
  private static final int NAMED_FILES = 10;

  /** What a file keeps when it is moved to another folder. */
  private record Identity(String name, long modified) {}

  private final List<Entry> log;
  private final Map<Path, Long> loggedTimes = new HashMap<>();
  private final Map<Path, Input> present = new HashMap<>();

  private SkippedFiles(List<Entry> log, List<Input> inputs) {
    this.log = log;
    // Spark forgets a name after maxFileAge and may read it again, so its last entry counts.
    log.forEach(entry -> loggedTimes.put(entry.file(), entry.modified()));
    inputs.forEach(input -> present.put(input.file(), input));
  }

  /**
   * Throws if a skipped file is still below the source's path.
   *
   * @param recursive whether the source has {@code recursiveFileLookup}
   */
  public static void check(
      SparkSession session, String path, String checkpoint, int source, boolean recursive) {
    SkippedFiles files = read(Sessions.hadoop(session), path, checkpoint, source);
    List<String> faults = new ArrayList<>();
    describe(
            files.changed(),
            "Spark reads each file name once, and these files were modified after the stream had"
                + " found them",
            "If the table has none of a file's lines, give the file a new name. If it was only"
                + " touched, move it out of the folder. If it has grown, move it out, and put the"
                + " lines that the table lacks into a new file.")
        .ifPresent(faults::add);
    if (!recursive) {
      describe(
              files.unreadInSubfolders(),
              "Spark does not read these files, because they lie in subfolders",
              "Move them up into the stream's folder under new names, or set the source's"
                  + " recursiveFileLookup if no subfolder has files that are stored already. If a"
                  + " subfolder holds no new input, begin its name with _.")
          .ifPresent(faults::add);
      describe(
              files.besideColumnFolders(),
              "Spark has skipped these files, because they lie beside folders such as site=oslo",
              "Move each into such a folder.")
          .ifPresent(faults::add);
    }
    if (!faults.isEmpty()) {
      throw new SfException(ErrorCode.ROWS_NOT_VISIBLE, String.join(" ", faults));
    }
  }

  private static SkippedFiles read(Configuration conf, String path, String checkpoint, int source) {
    try {
      // The log is read last, so that it knows each file that was read and then moved.
      List<Input> inputs = SourceFolder.list(conf, new Path(path), new Path(checkpoint));
      return new SkippedFiles(FileLog.read(conf, checkpoint, source), inputs);
    } catch (IOException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED,
          "check_files cannot read the checkpoint or the stream's folder: %s. Check the path and its permissions."
              .formatted(DeadLetterDir.shown(e.toString())));
    }
  }

  private List<Path> changed() {
    return present.values().stream()
        .filter(input -> loggedTimes.containsKey(input.file()))
        .filter(input -> loggedTimes.get(input.file()) != input.modified())
        .map(Input::file)
        .toList();
  }

  /** A file that was read and then moved to a subfolder, such as {@code done}, is no fault. */
  private List<Path> unreadInSubfolders() {
    Set<Identity> moved =
        log.stream()
            .filter(entry -> !isInPlace(entry))
            .map(entry -> new Identity(entry.file().getName(), entry.modified()))
            .collect(toSet());
    return present.values().stream()
        .filter(input -> input.place() == Place.SUBFOLDER && !loggedTimes.containsKey(input.file()))
        .filter(input -> !moved.contains(new Identity(input.file().getName(), input.modified())))
        .map(Input::file)
        .toList();
  }

  private boolean isInPlace(Entry entry) {
    Input input = present.get(entry.file());
    return input != null && input.modified() == entry.modified();
  }

  /** If a micro-batch has folders that are columns, Spark scans only those folders. */
  private List<Path> besideColumnFolders() {
    List<Path> skipped = new ArrayList<>();
    for (List<Entry> batch : log.stream().collect(groupingBy(Entry::batch)).values()) {
      Set<Path> parents = new HashSet<>();
      for (Entry entry : batch) {
        for (Path at = entry.folder(); at.getName().contains("="); at = at.getParent()) {
          parents.add(at.getParent());
        }
      }
      batch.stream()
          .filter(entry -> parents.contains(entry.folder()) && present.containsKey(entry.file()))
          .forEach(entry -> skipped.add(entry.file()));
    }
    return skipped;
  }

  private static Optional<String> describe(List<Path> files, String cause, String cure) {
    if (files.isEmpty()) {
      return Optional.empty();
    }
    List<String> names =
        files.stream().map(DeadLetterDir::shown).sorted().limit(NAMED_FILES).toList();
    return Optional.of(
        "%s: %s (%s in all). %s".formatted(cause, String.join(", ", names), files.size(), cure));
  }
}
