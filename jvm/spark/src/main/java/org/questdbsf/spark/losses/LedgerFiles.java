package org.questdbsf.spark.losses;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import javax.annotation.Nullable;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.slf4j.Logger;

/**
 * Stores a stream's {@linkplain org.questdbsf.spark ledger}, and a file for each alarm about
 * missing rows, in the checkpoint's folder {@code questdb-sf}. Spark's own files ({@code commits},
 * {@code offsets}, {@code metadata}) are only read. {@link DeadLetterDir} is used only for its
 * helpers for Hadoop paths.
 *
 * <p>The ledger has two copies that are overwritten in turn, so a crash spoils one copy at most,
 * and an object store needs no rename. Each copy has two lines of JSON: the format with a checksum,
 * and the content. On a local disk a copy is overwritten in place. That creates no file, so a late
 * write cannot disturb a program that is deleting the checkpoint.
 */
public final class LedgerFiles implements LedgerStorage {
  private static final Logger LOG = EscapingLogger.of(LedgerFiles.class);
  private static final int FORMAT = 1;
  private static final String STATEMENT_COUNTS = "statements.json";
  private static final int MAX_BYTES = 256 << 20;
  private static final Pattern PLANNED_AT = Pattern.compile("\"batchTimestampMs\":(\\d{1,18})");

  private final ObjectMapper json =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  private final Configuration conf;
  private final FileSystem files;
  private final Path checkpoint;
  private final Path folder;

  /** Touches no file. */
  public LedgerFiles(String checkpoint, Configuration conf) throws IOException {
    this.conf = conf;
    Path given = new Path(checkpoint);
    this.files = DeadLetterDir.fileSystem(given, conf);
    this.checkpoint = files.makeQualified(given);
    this.folder = new Path(this.checkpoint, "questdb-sf");
  }

  private String displayPath(Path path) {
    return isLocal() ? DeadLetterDir.localFile(path).getPath() : DeadLetterDir.shown(path);
  }

  @Override
  public String shown(String name) {
    return displayPath(new Path(folder, name));
  }

  @Override
  public String toString() {
    return displayPath(folder);
  }

  private boolean isLocal() {
    return "file".equals(folder.toUri().getScheme());
  }

  private java.nio.file.Path local(String name) {
    return DeadLetterDir.localFile(folder).toPath().resolve(name);
  }

  private static String copyName(long sequence) {
    return "ledger-" + sequence % 2 + ".json";
  }

  @Override
  public long nextBatch() throws IOException {
    try {
      return Stream.of(files.listStatus(new Path(checkpoint, "commits")))
          .map(file -> file.getPath().getName())
          .filter(name -> name.matches("[0-9]{1,18}"))
          .mapToLong(name -> Long.parseLong(name) + 1)
          .max()
          .orElse(0);
    } catch (FileNotFoundException e) {
      return 0;
    }
  }

  @Override
  public Loaded load(String queryId) throws IOException {
    Stored newest = null;
    List<String> damaged = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      try (InputStream in = files.open(new Path(folder, copyName(i)))) {
        Stored stored = parse(new String(in.readNBytes(MAX_BYTES), UTF_8));
        if (stored == null) {
          damaged.add(copyName(i));
          continue;
        }
        boolean isNewer = newest == null || stored.sequence() > newest.sequence();
        if (stored.query().equals(queryId) && isNewer) {
          newest = stored;
        }
      } catch (IOException e) {
        // Hadoop reports an unreadable local file as missing, so check.
        if (exists(copyName(i))) {
          throw new IOException(copyName(i) + " cannot be read: " + e.getMessage(), e);
        }
      }
    }
    return new Loaded(newest, damaged);
  }

  @Override
  public BatchPlan planOf(long batch) throws IOException {
    try (InputStream in = files.open(new Path(checkpoint, "offsets/" + batch))) {
      String text = new String(in.readNBytes(MAX_BYTES), UTF_8);
      // The first two lines are a version, and the batch's time and settings.
      long offsetsChecksum = crc(text.lines().skip(2).collect(Collectors.joining("\n")));
      Matcher time = PLANNED_AT.matcher(text);
      return new BatchPlan(offsetsChecksum, time.find() ? Long.valueOf(time.group(1)) : null);
    } catch (FileNotFoundException e) {
      return BatchPlan.UNKNOWN;
    }
  }

  @Override
  public String location() {
    return DeadLetterDir.shown(checkpoint);
  }

  /**
   * Tells a copied checkpoint from a moved one: after a copy, the query still has a separate
   * checkpoint at its former location. Returns true if that cannot be checked.
   *
   * @param text what only this checkpoint has in its file {@code name}
   */
  boolean mayBeCopyOf(String formerLocation, String queryId, String name, String text) {
    try {
      String authority = new Path(formerLocation).toUri().getAuthority();
      boolean isOnOtherCluster =
          authority != null && !authority.equals(checkpoint.toUri().getAuthority());
      if (isOnOtherCluster) {
        return true; // not checked: a cluster that is gone could take minutes to time out
      }
      LedgerFiles former = new LedgerFiles(formerLocation, conf);
      return former.isOfQuery(queryId) && !former.readText(name).equals(Optional.of(text));
    } catch (IOException | RuntimeException e) {
      LOG.debug("Cannot tell whether the checkpoint was moved or copied.", e);
      return true;
    }
  }

  private boolean isOfQuery(String queryId) throws IOException {
    Path metadata = new Path(checkpoint, "metadata");
    if (!files.exists(metadata)) {
      return false;
    }
    try (InputStream in = files.open(metadata)) {
      return new String(in.readNBytes(MAX_BYTES), UTF_8).contains(queryId);
    }
  }

  /**
   * For each recorded batch of {@code exactly_once} from {@code first} on, whether it was written
   * through {@code foreachBatch}. Only {@code foreachBatch} records a list of writes.
   */
  public List<Boolean> usedForeachBatch(String queryId, long first) throws IOException {
    Stored stored = load(queryId).newest();
    if (stored == null || stored.attempts() == null) {
      return List.of();
    }
    return stored.attempts().stream()
        .filter(attempt -> attempt.batch() >= first)
        .map(attempt -> attempt.writes() != null)
        .toList();
  }

  /**
   * Returns a warning if the stored ledger shows that rows may not have reached QuestDB: an alarm's
   * file still exists, or committed rows may wait on an executor's disk. Asks no server.
   */
  public Optional<String> doubt(String queryId) throws IOException {
    Stored stored = load(queryId).newest();
    if (stored == null) {
      return Optional.empty();
    }
    for (Alarm alarm : stored.alarms()) {
      if (exists(alarm.fileName())) {
        return Optional.of(alarm.warning(shown(alarm.fileName())));
      }
    }
    long firstUndelivered = stored.undelivered();
    boolean committedRowsMayWait = firstUndelivered < nextBatch() && !stored.slots().isEmpty();
    if (!committedRowsMayWait) {
      return Optional.empty();
    }
    return Optional.of(
        UnfoundSlots.describe(stored.slots()) + ". The next write of its foreachBatch sends them.");
  }

  /** Whether the ledger says that rows up to this batch may wait on an executor's disk. */
  public boolean hasWaitingRows(String queryId, long batch) throws IOException {
    Stored stored = load(queryId).newest();
    return stored != null && stored.undelivered() <= batch && !stored.slots().isEmpty();
  }

  /** Returns null if the copy is damaged, or has another format. */
  @Nullable
  private Stored parse(String text) {
    List<String> lines = text.lines().limit(2).toList();
    if (lines.size() < 2) {
      return null;
    }
    try {
      JsonNode head = json.readTree(lines.get(0));
      boolean sound =
          head.path("format").asInt() == FORMAT
              && head.path("crc32c").asLong() == crc(lines.get(1));
      return sound ? json.readValue(lines.get(1), Stored.class) : null;
    } catch (JsonProcessingException e) {
      return null;
    }
  }

  private static long crc(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(UTF_8));
    return crc.getValue();
  }

  @Override
  public void save(Stored ledger, boolean createIfMissing) throws IOException {
    String content = new String(json.writeValueAsBytes(ledger), UTF_8);
    String head = "{\"format\":%s,\"crc32c\":%s}".formatted(FORMAT, crc(content));
    write(copyName(ledger.sequence()), head + "\n" + content + "\n", createIfMissing);
  }

  /** Reads the file of the {@link RemovalCheck}. */
  Map<String, StatementCount> loadStatementCounts() throws IOException {
    try (InputStream in = files.open(new Path(folder, STATEMENT_COUNTS))) {
      var type = new TypeReference<Map<String, StatementCount>>() {};
      return Objects.requireNonNullElse(json.readValue(in.readNBytes(MAX_BYTES), type), Map.of());
    }
  }

  void saveStatementCounts(Map<String, StatementCount> counts) throws IOException {
    write(STATEMENT_COUNTS, json.writeValueAsString(counts) + "\n", /* createIfMissing= */ true);
  }

  @Override
  public void write(Alarm alarm) throws IOException {
    write(alarm.fileName(), alarm.json(shown(alarm.fileName())), /* createIfMissing= */ true);
  }

  /**
   * Writes a file, unless the checkpoint has been deleted, as its missing {@code metadata} shows.
   *
   * @param createIfMissing whether a missing local file may be created. Remote files are always
   *     created anew
   */
  public void write(String name, String text, boolean createIfMissing) throws IOException {
    Path file = new Path(folder, name);
    deleteChecksum(name);
    boolean overwritten = isLocal() && overwrite(local(name), text);
    if (overwritten) {
      return;
    }
    boolean mayCreate = createIfMissing || !isLocal();
    if (mayCreate && files.exists(new Path(checkpoint, "metadata"))) {
      try (OutputStream out = files.create(file, /* overwrite= */ true)) {
        out.write(text.getBytes(UTF_8));
      }
    }
  }

  /**
   * Overwrites a file in place, which is never empty in between. False if there is no such file.
   */
  private static boolean overwrite(java.nio.file.Path file, String text) throws IOException {
    try (SeekableByteChannel out = Files.newByteChannel(file, StandardOpenOption.WRITE)) {
      ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(UTF_8));
      while (bytes.hasRemaining()) {
        out.write(bytes);
      }
      out.truncate(bytes.limit());
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  @Override
  public boolean exists(String name) throws IOException {
    if (isLocal()) {
      // Unlike exists(), !notExists() also holds for a file that cannot be checked.
      return Files.isDirectory(local(name).getParent()) && !Files.notExists(local(name));
    }
    try {
      return files.exists(new Path(folder, name));
    } catch (IOException e) {
      // Storage may deny access to the folder even if there is none. The parent's listing tells.
      boolean folderExists =
          Stream.of(files.listStatus(checkpoint))
              .anyMatch(file -> file.getPath().getName().equals(folder.getName()));
      if (folderExists) {
        throw e;
      }
      return false;
    }
  }

  @Override
  public void delete(String name) throws IOException {
    files.delete(new Path(folder, name), /* recursive= */ false);
    deleteChecksum(name);
  }

  /**
   * Hadoop puts a checksum beside each local file that it copies, and refuses a file whose checksum
   * is stale.
   */
  private void deleteChecksum(String name) throws IOException {
    if (isLocal()) {
      Files.deleteIfExists(local("." + name + ".crc"));
    }
  }

  /** The text of a small file; empty if it is missing. */
  public Optional<String> readText(String name) throws IOException {
    if (!exists(name)) {
      return Optional.empty();
    }
    try (InputStream in = files.open(new Path(folder, name))) {
      return Optional.of(new String(in.readNBytes(MAX_BYTES), UTF_8));
    }
  }
}
