package org.questdbsf.spark.deadletter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.qwp.frame.StoredFrame;

/** A file of letters that a task left, rows or a frame. See {@link Origin}. Not thread-safe. */
final class SavedFile {
  static final String REPLAYED = ".replayed";
  private static final Pattern ROW = Pattern.compile("\"row\"\\s*:\\s*(\\{.*)}", Pattern.DOTALL);

  /** Receives the hash that identifies a letter's row. */
  @FunctionalInterface
  interface Hashes {
    void add(String hash) throws IOException;
  }

  private final FileSystem files;
  private final Path path;
  private final Matcher name;
  private int letters;
  private boolean corrected;

  private SavedFile(FileSystem files, Path path, Matcher name) {
    this.files = files;
    this.path = path;
    this.name = name;
  }

  /** The names of a batch's files, also unfinished ones. Earlier releases name no run or write. */
  static Pattern names(String batch) {
    return Pattern.compile(
        "(?<hidden>\\.)?(?<stem>(?<attempt>(?<kind>rows|frame)-"
            + Pattern.quote(batch)
            + "-(?<partition>\\d+)-(?:(?<run>\\p{XDigit}+)_(?<write>\\p{XDigit}+)-)?[\\w-]+)"
            + "(?:\\.\\d\\w*)?)(?<type>\\.jsonl|\\.qwp|(?:\\.txt)?(?=\\.tmp))"
            + "(?:\\.replayed|\\.tmp)?");
  }

  static Optional<SavedFile> of(FileSystem files, Path path, Pattern names) {
    Matcher name = names.matcher(path.getName());
    return name.matches() ? Optional.of(new SavedFile(files, path, name)) : Optional.empty();
  }

  String name() {
    return path.getName();
  }

  String run() {
    return Objects.toString(name.group("run"), "");
  }

  String write() {
    return Objects.toString(name.group("write"), "");
  }

  /** Identifies the task, whose attempts have the same rows. */
  String task() {
    return run() + "_" + write() + "-" + name.group("partition");
  }

  /** Identifies the attempt, which writes one file of rows, and one for each frame. */
  String attempt() {
    return name.group("attempt");
  }

  boolean isFrame() {
    return name.group("kind").equals("frame");
  }

  boolean isUnfinished() {
    return name.group("hidden") != null;
  }

  /** Whether a user has replayed or corrected it. Call {@link #read} first. */
  boolean isHandled() {
    return corrected || name().endsWith(REPLAYED);
  }

  /** The number of letters. Call {@link #read} first. */
  int letters() {
    return letters;
  }

  /** Reads the letters in order, or throws if any is not as the sink writes them. */
  void read(Hashes hashes) throws IOException {
    if (isFrame()) {
      readFrame(hashes);
    } else {
      readRows(hashes);
    }
  }

  private StoredFrame frame() throws IOException {
    byte[] bytes = bytes(path);
    return StoredFrame.of(bytes, 0, bytes.length, id -> null)
        .orElseThrow(() -> new IOException("it is not a frame of this sink"));
  }

  private void readFrame(Hashes hashes) throws IOException {
    StoredFrame frame = frame();
    ConvertedFrame rows = ConvertedFrame.unconverted(frame);
    for (; letters < frame.rows(); letters++) {
      BitSet one = new BitSet();
      one.set(letters);
      hashes.add(RowHash.of(rows.original(one)));
    }
  }

  private BufferedReader lines() throws IOException {
    return new BufferedReader(new InputStreamReader(files.open(path), UTF_8.newDecoder()));
  }

  private void readRows(Hashes hashes) throws IOException {
    ObjectMapper json = new ObjectMapper();
    try (BufferedReader lines = lines()) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Matcher row = ROW.matcher(line);
        if (!row.find()) {
          throw new IOException("a line has no row");
        }
        JsonNode head = json.readTree(line.substring(0, row.start(1)) + "null}");
        // The hash of a split message covers its refused positions.
        List<Integer> positions = new ArrayList<>();
        head.path("json").path("positions").forEach(at -> positions.add(at.intValue()));
        String part = positions.isEmpty() ? "" : positions.toString();
        String hash = RowHash.of(head.path("table").textValue(), row.group(1) + part);
        String recorded = head.path("row_hash").asText(hash);
        corrected |= !recorded.equals(hash);
        hashes.add(recorded);
        letters++;
      }
    }
  }

  private void copyRows(BitSet kept, String newName) throws IOException {
    try (BufferedReader lines = lines();
        DeadLetterFile copy = new DeadLetterFile(files, path.getParent(), newName)) {
      int index = 0;
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (kept.get(index++)) {
          copy.write((line + "\n").getBytes(UTF_8));
        }
      }
      if (index != letters) {
        copy.discard();
        throw new IOException(this + " has changed meanwhile");
      }
      copy.commit();
    }
  }

  /** Removes the other letters. The rest gets a new name, because HDFS replaces no file. */
  void keepOnly(BitSet kept) throws IOException {
    Path dir = path.getParent();
    Path reason = new Path(dir, name.group("stem") + ".txt");
    if (!kept.isEmpty()) {
      String stem = name.group("stem") + "_" + Origin.newToken();
      if (isFrame()) {
        DeadLetterFile.save(files, dir, stem + ".txt", bytes(reason));
        byte[] rest = ConvertedFrame.unconverted(frame()).original(kept);
        DeadLetterFile.save(files, dir, stem + name.group("type"), rest);
      } else {
        copyRows(kept, stem + name.group("type"));
      }
    }
    delete();
    if (isFrame()) {
      files.delete(reason, false);
    }
  }

  void delete() throws IOException {
    files.delete(path, false);
  }

  private byte[] bytes(Path file) throws IOException {
    try (InputStream in = files.open(file)) {
      return in.readAllBytes();
    }
  }

  @Override
  public String toString() {
    return DeadLetterDir.shown(path);
  }
}
