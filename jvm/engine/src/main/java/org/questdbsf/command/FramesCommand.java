package org.questdbsf.command;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.UserText;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.RingSettings.Durability;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.target.SlotTarget;

/**
 * Writes frames to a new slot and drains it, for {@code questdb-sf dlq replay}. The arguments are
 * the slot's path and, optionally, a timestamp unit. The first line of standard input is a JSON
 * array of the tables that the frames are checked against, and the second one of those whose frames
 * were written with {@code record_types=off}. Each other line is a frame in base64 that carries all
 * its symbols. The server, the answer and the exit status are those of {@link DrainCommand}.
 */
public final class FramesCommand {
  /** Format 1, because each frame has a dictionary of its own. */
  private static final int FORMAT = 1;

  private static final int USUAL_SEGMENT_BYTES = 1 << 20;

  private final Path directory;
  private final List<TableSpec> tables;
  private final List<byte[]> frames;

  private FramesCommand(Path directory, BufferedReader in)
      throws IOException, MalformedJsonException {
    this.directory = directory;
    List<?> names = (List<?>) JsonReader.read(in.readLine());
    List<?> withoutRecord = (List<?>) JsonReader.read(in.readLine());
    this.tables =
        names.stream()
            .map(name -> existing((String) name).ignoringRecord(withoutRecord.contains(name)))
            .toList();
    this.frames = in.lines().map(Base64.getDecoder()::decode).toList();
  }

  /** Runs the command and exits the JVM with its status. */
  public static void main(String[] args)
      throws IOException, InterruptedException, MalformedJsonException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    Path slot = UserText.path(args[0]).toAbsolutePath();
    String unit = args.length > 1 ? args[1] : ConversionRules.UNSET;
    String server = UserText.variable(SenderConfig.ENVIRONMENT_VARIABLE);
    System.exit(DrainCommand.runOnNew(slot, new FramesCommand(slot, in)::write, unit, server, out));
  }

  private static TableSpec existing(String table) {
    return TableSpec.builder(table).onMissing(OnMissingTable.FAIL).build();
  }

  private void write(SenderConfig config) throws InterruptedException {
    long largest = frames.stream().mapToLong(frame -> frame.length).max().orElse(0);
    long headers = SegmentFormat.HEADER_BYTES + SegmentFormat.FRAME_HEADER_BYTES;
    long segmentBytes = Math.max(USUAL_SEGMENT_BYTES, largest + headers);
    var settings =
        new RingSettings(segmentBytes, Durability.MEMORY, config.syncIntervalMillis(), 0, FORMAT);
    EngineContext context = EngineContext.shared();
    try (Slot slot =
        Slot.open(
            directory.getParent(),
            directory.getFileName().toString(),
            settings,
            new SegmentBudget(segmentBytes * (frames.size() + 2)).open(segmentBytes),
            SegmentKeeper.of(context),
            context.disk())) {
      slot.writeTarget(SlotTarget.of(config, tables, "questdb-sf dlq replay").toMap());
      for (byte[] frame : frames) {
        slot.ring().append(frame, 0, frame.length, config.appendDeadlineMillis(), () -> "");
      }
    }
  }
}
