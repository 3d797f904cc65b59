package org.questdbsf.command;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.JsonString;
import org.questdbsf.orphan.Drainer;
import org.questdbsf.orphan.OrphanScanner.Orphan;
import org.questdbsf.reject.LocalDeadLetters;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.UserText;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.status.SenderState;
import org.questdbsf.target.SlotTarget;

/**
 * Drains one slot manually. This is the main class of the standalone jar, which {@code questdb-sf
 * slots drain} starts.
 *
 * <pre>QDB_CLIENT_CONF='ws::addr=HOST:9000;' java -jar questdb-sf-standalone.jar drain SLOT</pre>
 *
 * <p>The connect string comes from the environment, never from the command line, which every user
 * of the host can read. Refusals are handled as in the sink. The outage budget, {@code
 * reconnect_max_duration_millis}, defaults to five minutes. Progress goes to standard error, one
 * JSON object to standard output at the end. Exit status: 0 drained; 1 the slot was refused, or the
 * server refused a frame; 2 any other failure.
 */
public final class DrainCommand {
  static final int DRAINED = 0;
  public static final int REFUSED = 1;
  static final int FAILED = 2;

  private static final String USAGE =
      "usage: drain SLOT [--any-target] [--dead-letters] [--timestamp-unit s|ms|us|ns]";
  private static final String UNIT = "--timestamp-unit";
  private static final String ANY_TARGET = "--any-target";
  private static final String DEAD_LETTERS = "--dead-letters";
  private static final String OUTAGE_MILLIS = "300000";
  private static final long POLL_MILLIS = 50;
  private static final long REPORT_NANOS = 2_000_000_000L;
  private static final Set<ErrorCode> REFUSALS =
      Set.of(
          ErrorCode.SLOT_REFUSED,
          ErrorCode.SLOT_NEWER_FORMAT,
          ErrorCode.SERVER_REJECTED,
          ErrorCode.POISON_FRAME,
          ErrorCode.FRAME_TOO_LARGE,
          ErrorCode.TABLE_MISSING,
          ErrorCode.TABLE_MISMATCH);

  private final EngineContext context = EngineContext.shared();
  private final Path slot;
  private final boolean anyTarget;
  private final boolean dropsRows;
  private final ConversionRules rules;
  private final String connectString;
  private final PrintStream progress;
  private long ackedBefore;
  private long acked = -1;
  private long published = -1;
  private long rowsDropped;
  private long rowsExpired;

  private DrainCommand(
      Path slot,
      boolean anyTarget,
      boolean dropsRows,
      String unit,
      String connectString,
      PrintStream progress) {
    this.rules = ConversionRules.STRICT.withUnit(unit);
    this.slot = slot.toAbsolutePath().normalize();
    this.anyTarget = anyTarget;
    this.dropsRows = dropsRows;
    this.connectString = connectString;
    this.progress = progress;
  }

  /** Runs the command line and exits the JVM with its status. */
  public static void main(String[] args) throws InterruptedException {
    String connectString;
    try {
      connectString = UserText.variable(SenderConfig.ENVIRONMENT_VARIABLE);
    } catch (IOException e) {
      System.err.println(SenderConfig.ENVIRONMENT_VARIABLE + " " + e.getMessage());
      System.exit(FAILED);
      return;
    }
    var result = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    System.exit(run(args, connectString, result, System.err));
  }

  /** Runs the command without exiting the JVM. Returns the exit status. */
  public static int run(
      String[] args, String connectString, PrintStream result, PrintStream progress)
      throws InterruptedException {
    List<String> words = new ArrayList<>(List.of(args));
    boolean any = words.remove(ANY_TARGET);
    boolean drops = words.remove(DEAD_LETTERS);
    boolean hasUnit =
        words.size() == 4
            && words.get(2).equals(UNIT)
            && ConversionRules.UNITS.contains(words.get(3));
    if (!(words.size() == 2 || hasUnit) || !words.get(0).equals("drain")) {
      progress.println(USAGE + ", with a connect string in " + SenderConfig.ENVIRONMENT_VARIABLE);
      return FAILED;
    }
    String unit = hasUnit ? words.get(3) : ConversionRules.UNSET;
    try {
      Path slot = UserText.path(words.get(1));
      return new DrainCommand(slot, any, drops, unit, connectString, progress).run(result);
    } catch (IOException e) {
      progress.println("not drained: slot " + words.get(1) + " " + e.getMessage());
      return FAILED;
    }
  }

  private int run(PrintStream result) throws InterruptedException {
    SfException error = null;
    int status = DRAINED;
    try {
      drain();
    } catch (SfException e) {
      error = e;
      status = REFUSALS.contains(e.code()) ? REFUSED : FAILED;
      progress.println("not drained: " + e.getMessage());
      if (e.code() == ErrorCode.TABLE_MISMATCH && !dropsRows) {
        progress.println("to set aside the rows that do not fit, add " + DEAD_LETTERS);
      }
    }
    if (rowsExpired > 0) {
      progress.println(rowsExpired + " rows were too old for their table's TTL, and are lost");
    }
    if (rowsDropped > rowsExpired) {
      progress.println(
          (rowsDropped - rowsExpired) + " rows went to " + slot.resolveSibling(".rejected"));
    }
    result.println(json(error));
    return status;
  }

  private void drain() throws InterruptedException {
    if (!Files.isDirectory(slot) || slot.getParent() == null) {
      throw new SfException(ErrorCode.DISK_FAILED, slot + " is not a directory; specify a slot.");
    }
    SenderConfig config = config(connectString, this::useSlot);
    String name = slot.getFileName().toString();
    SlotInfo info = SlotDirectory.inspect(slot.getParent(), name, context.disk());
    if (!info.hasSegments()) {
      progress.println("slot " + slot + " holds no frames");
      return;
    }
    SlotTarget own = SlotTarget.of(config, List.of(), "questdb-sf slots drain");
    Orphan orphan = Orphan.of(info, own);
    if (orphan.mismatch() != null) {
      checkTarget(orphan.mismatch());
    }
    progress.println("sending slot " + slot + " to " + config.endpoints());
    var deadLetters = new LocalDeadLetters(slot.getParent());
    SegmentKeeper keeper = SegmentKeeper.of(context);
    var siblings = new SiblingSlots(slot, orphan.target().orElse(own), context, progress);
    var setup =
        new Drainer.Setup(
            config,
            deadLetters,
            new SuspendedTables(),
            null,
            keeper,
            context,
            stored -> amend(stored, rules),
            null,
            siblings);
    Drainer drainer = Drainer.open(orphan, setup, null);
    try {
      ackedBefore = drainer.slot().report().ackedFsn();
      await(drainer, siblings);
      drainer.slot().clearFailed();
    } finally {
      drainer.close();
      rowsDropped = drainer.delivery().counters().rowsDropped();
      rowsExpired = drainer.delivery().counters().rowsExpired.sum();
    }
    progress.println("drained: " + count());
  }

  /** The unit applies where the slot records none. */
  private static TableSpec amend(TableSpec stored, ConversionRules rules) {
    ConversionRules own = stored.rules().withoutOptions();
    return stored.with(own.withUnit(own.amendedBy(rules).unit()));
  }

  private void useSlot(Map<ConnectKey, String> keys) {
    keys.put(ConnectKey.SF_DIR, slot.getParent().toString());
    if (dropsRows) {
      keys.put(ConnectKey.ON_SCHEMA_ERROR, "drop");
    }
  }

  /** The user's settings, changed for a command that only sends existing frames. */
  static SenderConfig config(String connectString, Consumer<Map<ConnectKey, String>> changes) {
    if (connectString == null || connectString.isBlank()) {
      throw new SfException(
          ErrorCode.CONFIG_MISSING,
          "no server is configured; set %s to a connect string, for example ws::addr=host:9000;"
              .formatted(SenderConfig.ENVIRONMENT_VARIABLE));
    }
    Map<ConnectKey, String> keys = new EnumMap<>(ConnectString.parse(connectString));
    keys.remove(ConnectKey.SENDER_ID);
    keys.put(ConnectKey.DRAIN_ORPHANS, "off");
    keys.put(ConnectKey.INITIAL_CONNECT_RETRY, "async");
    keys.put(ConnectKey.CLOSE_FLUSH_TIMEOUT_MILLIS, "0");
    keys.putIfAbsent(ConnectKey.RECONNECT_MAX_DURATION_MILLIS, OUTAGE_MILLIS);
    changes.accept(keys);
    return SenderConfig.of(keys, ConfigPreset.SINK);
  }

  /** Refuses a slot that may belong to other servers, unless the user allows any target. */
  private void checkTarget(String mismatch) {
    if (!anyTarget) {
      throw new SfException(
          ErrorCode.SLOT_REFUSED,
          "slot %s: %s. Nothing was sent. To send its rows to this server anyway, add %s."
              .formatted(slot, mismatch, ANY_TARGET));
    }
    progress.println("sending anyway (" + ANY_TARGET + "): " + mismatch);
  }

  private void await(Drainer drainer, SiblingSlots siblings) throws InterruptedException {
    long reportedAt = context.clock().nanoTime() - REPORT_NANOS;
    while (true) {
      acked = drainer.ackedFsn();
      published = drainer.publishedFsn();
      Optional<SfException> error = drainer.error();
      if (error.isPresent()) {
        try {
          drainer.recordError(error.get());
        } catch (SfException writeFailure) {
          progress.println("the error is not recorded in the slot: " + writeFailure.getMessage());
        }
        throw error.get();
      }
      if (acked >= published) {
        return;
      }
      if (context.clock().nanoTime() - reportedAt >= REPORT_NANOS) {
        reportedAt = context.clock().nanoTime();
        SenderState state = drainer.delivery().state();
        progress.println(count() + "; " + describe(state));
      }
      siblings.follow();
      context.clock().sleep(POLL_MILLIS);
    }
  }

  private String count() {
    return (acked - ackedBefore) + " of " + (published - ackedBefore) + " frames acknowledged";
  }

  private static String describe(SenderState state) {
    return state.kind().name().toLowerCase(Locale.ROOT)
        + (state.host() == null ? "" : ", " + state.host())
        + (state.cause() == null ? "" : ": " + state.cause());
  }

  private String json(SfException error) {
    return ("{\"slot\": %s, \"drained\": %s, \"acked_fsn\": %s, \"published_fsn\": %s,"
            + " \"rows_dropped\": %s, \"code\": %s, \"error\": %s}")
        .formatted(
            JsonString.quote(slot.toString()),
            error == null,
            acked,
            published,
            rowsDropped,
            error == null ? "null" : JsonString.quote(error.code().name()),
            error == null ? "null" : JsonString.quote(error.getMessage()));
  }
}
