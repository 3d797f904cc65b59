package org.questdbsf.spark.deadletter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.qwp.frame.StoredFrame;

/** A file of letters that a task left, rows or a frame. See {@link Origin}. Not thread-safe. */
final class SavedFile {
  static final String REPLAYED = ".replayed";
  private static final Pattern ROW = Pattern.compile("\"row\"\\s*:\\s*(\\{.*)}", Pattern.DOTALL);

  private final FileSystem files;
  private final Path path;
  private final Matcher name;
  private final List<String> hashes = new ArrayList<>();
  private Function<BitSet, byte[]> encoder;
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

  /** Identifies each letter's row, in order. Call {@link #read} first. */
  List<String> hashes() {
    return hashes;
  }

  /** Reads the letters, or throws if any is not as the sink writes them. */
  void read() throws IOException {
    byte[] bytes = bytes(path);
    if (isFrame()) {
      readFrame(bytes);
    } else {
      readRows(UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString().lines().toList());
    }
  }

  private void readFrame(byte[] bytes) throws IOException {
    StoredFrame frame =
        StoredFrame.of(bytes, 0, bytes.length, id -> null)
            .orElseThrow(() -> new IOException("it is not a frame of this sink"));
    encoder = ConvertedFrame.unconverted(frame)::original;
    for (int row = 0; row < frame.rows(); row++) {
      BitSet one = new BitSet();
      one.set(row);
      hashes.add(RowHash.of(encoder.apply(one)));
    }
  }

  private void readRows(List<String> lines) throws IOException {
    ObjectMapper json = new ObjectMapper();
    for (String line : lines) {
      Matcher row = ROW.matcher(line);
      if (!row.find()) {
        throw new IOException("a line has no row");
      }
      JsonNode head = json.readTree(line.substring(0, row.start(1)) + "null}");
      String hash = RowHash.of(head.path("table").textValue(), row.group(1));
      String recorded = head.path("row_hash").asText(hash);
      corrected |= !recorded.equals(hash);
      hashes.add(recorded);
    }
    encoder =
        kept ->
            kept.stream()
                .mapToObj(n -> lines.get(n) + "\n")
                .collect(Collectors.joining())
                .getBytes(UTF_8);
  }

  /** Removes the other letters. The rest gets a new name, because HDFS replaces no file. */
  void keepOnly(BitSet letters) throws IOException {
    Path dir = path.getParent();
    Path reason = new Path(dir, name.group("stem") + ".txt");
    if (!letters.isEmpty()) {
      String stem = name.group("stem") + "_" + Origin.newToken();
      if (isFrame()) {
        DeadLetterFile.save(files, dir, stem + ".txt", bytes(reason));
      }
      DeadLetterFile.save(files, dir, stem + name.group("type"), encoder.apply(letters));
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
