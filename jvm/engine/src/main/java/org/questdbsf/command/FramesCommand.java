package org.questdbsf.command;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ConvertedFrame;
import org.questdbsf.deadletter.OwnRows;
import org.questdbsf.deadletter.Replacements;
import org.questdbsf.deadletter.Replacements.Conflict;
import org.questdbsf.deadletter.ReplayOptions;
import org.questdbsf.deadletter.ReplayStaging;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.error.SfException;
import org.questdbsf.net.JsonString;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.qwp.frame.StoredTable;
import org.questdbsf.reject.LocalDeadLetters;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.UserText;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;

/**
 * Sends frames for {@code questdb-sf dlq replay}, from memory, because Windows has no slots. The
 * server is that of {@link DrainCommand}.
 *
 * <p>Standard input has runs of frames, each ended by an empty line. The first line of a run is a
 * JSON array of the tables that the frames are checked against, and the second one of those whose
 * frames were written with {@code record_types=off}. The third is an object for {@link
 * ReplayOptions}, with the units of times and {@code replace}. If it has a {@code version_column},
 * the run is one frame, whose outdated rows are skipped. Each other line is a frame in base64 that
 * carries all its symbols. FSNs count from 0 in each run.
 *
 * <p>The answer to a run is a line with a JSON object with {@code acked_fsn}, {@code outdated},
 * {@code error} and {@code refused}, which lists the dropped parts with {@code fsn}, {@code frame},
 * {@code reason} and {@code held}. That is true for a part that {@link Replacements} has held back.
 * The caller keeps each letter until it has the answer, so the parts need no file here.
 */
public final class FramesCommand {
  /** Format 1, because each frame has a dictionary of its own. */
  private static final int FORMAT = 1;

  private static final int USUAL_SEGMENT_BYTES = 1 << 20;

  private record Part(long fsn, String base64, boolean isHeld) {
    static Part of(long fsn, byte[] frame, boolean isHeld) {
      return new Part(fsn, Base64.getEncoder().encodeToString(frame), isHeld);
    }
  }

  private final EngineContext context = EngineContext.shared();
  private final List<TableSpec> tables;
  private final Map<?, ?> units;
  private final OwnRows own;
  private final Queue<byte[]> frames = new ArrayDeque<>();

  /** For each FSN of the ring, that of the run. A frame that is held back whole is in no ring. */
  private final List<Integer> places = new ArrayList<>();

  private final Map<Part, String> reasons = new LinkedHashMap<>();
  private long acked = -1;
  private long outdated;
  private long refusedRows;

  /** Null unless the frame goes to a staging table. */
  private String stagingTable;

  private FramesCommand(Queue<String> run, OwnRows own) throws MalformedJsonException {
    this.own = own;
    List<?> names = (List<?>) JsonReader.read(run.remove());
    List<?> withoutRecord = (List<?>) JsonReader.read(run.remove());
    this.units = (Map<?, ?>) JsonReader.read(run.remove());
    this.tables =
        names.stream()
            .map(name -> existing((String) name).ignoringRecord(withoutRecord.contains(name)))
            .toList();
    while (!run.isEmpty()) {
      frames.add(Base64.getDecoder().decode(run.remove()));
    }
  }

  /** Runs until the input ends, and exits the JVM. */
  public static void main(String[] args)
      throws IOException, InterruptedException, MalformedJsonException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    Queue<String> run = new ArrayDeque<>();
    OwnRows own = new OwnRows();
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      if (line.isEmpty()) {
        new FramesCommand(run, own).sendAndAnswer(out);
      } else {
        run.add(line);
      }
    }
    System.exit(0);
  }

  private void sendAndAnswer(PrintStream out) throws IOException, InterruptedException {
    String error = null;
    try {
      String server = UserText.variable(SenderConfig.ENVIRONMENT_VARIABLE);
      SenderConfig config = DrainCommand.config(server, FramesCommand::useMemory);
      if (units.get("version_column") instanceof String version && tables.size() == 1) {
        upsertNewest(config, version);
      } else {
        send(config, tables);
      }
    } catch (SfException e) {
      error = e.getMessage();
    }
    answer(error, out);
  }

  private static TableSpec existing(String table) {
    return TableSpec.builder(table).onMissing(OnMissingTable.FAIL).build();
  }

  private static void useMemory(Map<ConnectKey, String> keys) {
    keys.remove(ConnectKey.SF_DIR);
    keys.remove(ConnectKey.SF_DURABILITY);
    keys.remove(ConnectKey.SF_SYNC_INTERVAL_MILLIS);
  }

  /** A frame has the rows of each key in the order of their versions, so it needs no numbers. */
  private void upsertNewest(SenderConfig config, String version) throws InterruptedException {
    byte[] frame = frames.remove();
    FramePeek peek = FramePeek.at(frame, 0, frame.length);
    TableSpec target = tables.get(0);
    try (ReplayStaging staging =
        ReplayStaging.factory()
            .open(config.connectSettings(), target.table(), version, /* isNumbered= */ false)) {
      stagingTable = staging.table();
      frames.add(peek.withTable(stagingTable));
      send(config, List.of(existing(stagingTable).with(target.rules())));
      acked = -1; // until the commit
      outdated = staging.commit(peek.rows(), refusedRows);
      acked = 0;
    }
  }

  private void send(SenderConfig config, List<TableSpec> destinations) throws InterruptedException {
    var check =
        new TableCheck(new SqlOverHttp(config.connectSettings(), context), new SuspendedTables());
    var options = new ReplayOptions(units);
    if (units.get("timestamp_unit") != null) {
      // A column whose name is misspelled would get that unit.
      ConversionRules rules = options.amend(ConversionRules.STRICT);
      frames.forEach(
          frame -> options.unknownNames().checkFrame(frame, rules, config.connectSettings()));
    }
    Map<String, TableSpec> specs = new LinkedHashMap<>();
    for (TableSpec table : destinations) {
      TableSpec amended = table.with(options.amend(table.rules())).allowing(config.allowed());
      specs.put(table.table(), amended.ignoringRecord(!config.recordTypes()));
    }
    specs.values().forEach(check::require);
    int count = frames.size();
    boolean compares = stagingTable == null && !options.replaces();
    var replacements = new Replacements(config.connectSettings(), own);
    for (int fsn = 0; fsn < count; fsn++) {
      byte[] rest =
          compares ? holdBack(fsn, frames.remove(), specs, replacements) : frames.remove();
      if (rest != null) {
        frames.add(rest);
        places.add(fsn);
      }
    }
    if (frames.isEmpty()) {
      acked = count - 1L;
      return;
    }
    var builder = new Delivery.Builder(config).name("replay").admission(check);
    try (Delivery delivery = builder.deadLetters(this::keep).filledRing(ring(config)).start()) {
      try {
        delivery.awaitAcked(delivery.publishedFsn(), -1);
      } finally {
        int next = (int) delivery.ackedFsn() + 1;
        acked = (next < places.size() ? places.get(next) : count) - 1L;
      }
    }
  }

  /** Keeps the rows that may replace different stored rows. Returns the others, or null if none. */
  private byte[] holdBack(
      int fsn, byte[] bytes, Map<String, TableSpec> specs, Replacements replacements)
      throws InterruptedException {
    StoredFrame frame = StoredFrame.of(bytes, 0, bytes.length, id -> null).orElse(null);
    SortedMap<Integer, Conflict> conflicts;
    try {
      if (frame == null) {
        for (StoredTable table : FramePeek.at(bytes, 0, bytes.length).tables().orElse(List.of())) {
          replacements.checkUnreadable(specs.get(table.name()));
        }
        return bytes;
      }
      conflicts = replacements.in(frame, specs.get(frame.table()));
    } catch (SfException e) {
      hold(fsn, bytes, e.detail());
      return null;
    }
    if (conflicts.isEmpty()) {
      return bytes;
    }
    BitSet rows = new BitSet();
    conflicts.keySet().forEach(rows::set);
    ConvertedFrame parts = ConvertedFrame.unconverted(frame);
    String reason = conflicts.get(conflicts.firstKey()).reasonOfFrame(conflicts.size());
    hold(fsn, parts.original(rows), reason);
    rows.flip(0, frame.rows());
    return rows.isEmpty() ? null : parts.original(rows);
  }

  private synchronized void hold(int fsn, byte[] frame, String reason) {
    reasons.put(Part.of(fsn, frame, /* isHeld= */ true), reason);
  }

  /** Moves the frames into a ring. */
  private SegmentRing ring(SenderConfig config) throws InterruptedException {
    long largest = frames.stream().mapToLong(frame -> frame.length).max().orElse(0);
    long headers = SegmentFormat.HEADER_BYTES + SegmentFormat.FRAME_HEADER_BYTES;
    long segmentBytes = Math.max(USUAL_SEGMENT_BYTES, largest + headers);
    SegmentRing ring =
        SegmentRing.memory(
            new RingSettings(
                segmentBytes, Durability.MEMORY, config.syncIntervalMillis(), 0, FORMAT),
            new SegmentBudget(segmentBytes * (frames.size() + 2)).open(segmentBytes),
            SegmentKeeper.of(context));
    for (byte[] frame = frames.poll(); frame != null; frame = frames.poll()) {
      ring.append(frame, 0, frame.length, config.appendDeadlineMillis(), () -> "");
    }
    ring.drainOnly();
    return ring;
  }

  /** A part that is refused again after a reconnect is kept once. */
  private synchronized String keep(String sender, long fsn, byte[] frame, SenderError error) {
    byte[] kept = frame;
    String reason = LocalDeadLetters.explanation(error);
    if (stagingTable != null) {
      kept = FramePeek.at(frame, 0, frame.length).withTable(tables.get(0).table());
    }
    if (reasons.put(Part.of(places.get((int) fsn), kept, /* isHeld= */ false), reason) == null) {
      refusedRows += error.rows();
    }
    return "the answer of " + sender;
  }

  private synchronized void answer(String error, PrintStream out) {
    out.printf(
        "{\"acked_fsn\": %s, \"outdated\": %s, \"error\": %s, \"refused\": [",
        acked, outdated, error == null ? "null" : JsonString.quote(error));
    String separator = "";
    for (var refused : reasons.entrySet()) {
      out.print(separator + json(refused.getKey(), refused.getValue()));
      separator = ", ";
    }
    out.println("]}");
  }

  private static String json(Part part, String reason) {
    return "{\"fsn\": %s, \"frame\": \"%s\", \"reason\": %s, \"held\": %s}"
        .formatted(part.fsn(), part.base64(), JsonString.quote(reason), part.isHeld());
  }
}
