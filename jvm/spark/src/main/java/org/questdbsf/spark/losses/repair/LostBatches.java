package org.questdbsf.spark.losses.repair;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.questdbsf.spark.losses.LedgerFiles;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.write.plan.EnclosingBatch;

/**
 * The micro-batches that a repair covers: from that of an alarm to the last committed one. Spark
 * repeats any later one itself.
 *
 * <p>The ids of a repair do not tell its micro-batches apart. So a repair that gives ids leaves a
 * record, and a later repair that would begin among those batches begins with the first of them.
 */
final class LostBatches {
  /** What to do about batches that cannot be repaired. */
  static final String REPLACE_THEM =
      "Recompute the affected time range, and overwrite it as `questdb-sf manual overwriting`"
          + " shows.";

  private static final Pattern LETTER = Pattern.compile("(?:rows|frame)-(.{36})-(\\d{1,18})-.*");

  private final ObjectMapper json = new ObjectMapper();
  private final Configuration conf;
  private final FileSystem files;
  private final Path checkpoint;
  private final LedgerFiles ledger;
  private final String queryId;
  private final String idOwner;
  private final long last;
  private final JsonNode start; // has the batch and the offsets, as an alarm's file does
  private final List<String> ends;
  private final Instant lastTime;

  LostBatches(String checkpoint, String alarmFile, SfOptions options, Configuration conf)
      throws IOException {
    this.conf = conf;
    this.checkpoint = new Path(checkpoint);
    this.files = this.checkpoint.getFileSystem(conf);
    this.ledger = new LedgerFiles(checkpoint, conf);
    this.queryId = json.readTree(text(below("metadata"))).path("id").asText();
    this.last = ledger.nextBatch() - 1;
    JsonNode alarm = json.readTree(text(new Path(alarmFile)));
    if (!alarm.path("batch").isIntegralNumber() || !alarm.path("offsets").isArray()) {
      throw OptionRules.invalid(
          "alarm_file has no batch and offsets; give the file that the warning names.");
    }
    if (last < 0) {
      throw OptionRules.invalid(
          "the stream has committed no micro-batch, so Spark writes its rows again. Start the"
              + " stream.");
    }
    this.start = widened(alarm);
    List<String> lines = text(below("offsets/" + last)).lines().toList();
    this.ends = lines.subList(2, lines.size()); // after a version and the settings
    this.lastTime =
        Instant.ofEpochMilli(json.readTree(lines.get(1)).path("batchTimestampMs").asLong());
    this.idOwner = findIdOwner(options);
  }

  /** Only in {@code foreachBatch} do the ids depend on {@code sender_id}. */
  private String findIdOwner(SfOptions options) throws IOException {
    if (!options.on(SfOption.EXACTLY_ONCE) || !options.isSet(SfOption.SENDER_ID)) {
      return queryId;
    }
    List<Boolean> inForeachBatch = ledger.usedForeachBatch(queryId, first());
    if (inForeachBatch.contains(true) && inForeachBatch.contains(false)) {
      throw OptionRules.unsupported(
          "Cannot repair a stream that has changed between foreachBatch and the streaming sink"
              + " since the loss, because its sender_id has changed the row ids. "
              + REPLACE_THEM);
    }
    return inForeachBatch.contains(true) ? EnclosingBatch.idOwner(queryId, options) : queryId;
  }

  private JsonNode widened(JsonNode alarm) throws IOException {
    List<JsonNode> earlier = new ArrayList<>();
    if (files.exists(folder())) {
      for (FileStatus file : files.listStatus(folder(), path -> path.getName().endsWith(".json"))) {
        earlier.add(json.readTree(text(file.getPath())));
      }
    }
    earlier.sort(Comparator.comparingLong(LostBatches::batchOf).reversed());
    JsonNode from = alarm;
    for (JsonNode repair : earlier) {
      if (batchOf(repair) < batchOf(from) && batchOf(from) <= repair.path("last").asLong(-1)) {
        from = repair;
      }
    }
    return from;
  }

  private static long batchOf(JsonNode start) {
    return start.path("batch").asLong();
  }

  /** Leaves the record. Call it before the table gets an id of this repair. */
  void record() throws IOException {
    Path file = new Path(folder(), "%s-%s.json".formatted(first(), last));
    if (files.exists(file) && files.getFileStatus(file).getLen() > 0) {
      return;
    }
    ObjectNode content = Json.object().put("batch", first()).put("last", last);
    content.set("offsets", start.get("offsets"));
    try (OutputStream out = files.create(file, true)) {
      out.write(Json.text(content).getBytes(UTF_8));
    }
  }

  /** Where repairs keep their records and their dead letters. */
  Path folder() {
    return below("questdb-sf-repairs");
  }

  String idOwner() {
    return idOwner;
  }

  long first() {
    return batchOf(start);
  }

  long last() {
    return last;
  }

  /** What {@code current_timestamp()} was in the last batch. */
  Instant lastTime() {
    return lastTime;
  }

  /** Whether a file of dead letters with this name is from one of the batches. */
  boolean haveLetter(String name) {
    Matcher parts = LETTER.matcher(name);
    if (!parts.matches() || !parts.group(1).equals(queryId)) {
      return false;
    }
    long batch = Long.parseLong(parts.group(2));
    return first() <= batch && batch <= last;
  }

  /** A source's offsets before and after the batches, as a JSON array. Null is its beginning. */
  String offsets(int source) {
    if (source < 0 || source >= ends.size()) {
      throw OptionRules.invalid(
          "the stream has no source %s; use a number from 0 to %s."
              .formatted(source, ends.size() - 1));
    }
    String end = ends.get(source);
    if (end.matches("\\w+:.*")) { // the second version of Spark's log names each source
      String name = source + ":";
      end =
          ends.stream()
              .filter(line -> line.startsWith(name))
              .findAny()
              .orElseThrow(() ->
                  OptionRules.unsupported(
                      "Cannot find the offsets of sources with names. Read the micro-batches %s to %s yourself, and pass their rows to write()."
                          .formatted(first(), last)))
              .substring(name.length());
    }
    return "[%s,%s]".formatted(start.get("offsets").get(source), end.equals("-") ? null : end);
  }

  boolean keepState() throws IOException {
    return files.exists(below("state"));
  }

  boolean mayWaitInSlots() throws IOException {
    return ledger.hasWaitingRows(queryId, last);
  }

  private Path below(String name) {
    return new Path(checkpoint, name);
  }

  private String text(Path file) throws IOException {
    try (InputStream in = file.getFileSystem(conf).open(file)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
