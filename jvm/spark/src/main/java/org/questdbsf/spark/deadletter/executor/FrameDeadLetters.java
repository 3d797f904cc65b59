package org.questdbsf.spark.deadletter.executor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.Warning;
import org.questdbsf.orphan.SlotRows;
import org.questdbsf.qwp.Names;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.ErrorPolicy;
import org.questdbsf.reject.FrameRefusal.Retryability;
import org.questdbsf.reject.LocalDeadLetters;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.deadletter.DeadLetterFile;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.FrameRows;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Makes the sinks that save an executor's dropped {@linkplain org.questdbsf.spark frames} to files,
 * as "dead letters". A sink enforces {@code max_dead_letter_rows} by throwing {@link
 * DeadLetterSink.Full}, which halts the sender instead of dropping the frame. Thread-safe.
 *
 * <p>There are sinks for lanes and for adopters.
 *
 * <p>A frame in a slot can outlive its run, so it goes to the {@code dead_letter_dir} of the newest
 * run with the same slots and table.
 */
public final class FrameDeadLetters {
  /** The table key of a run that picks a table for each row ({@code table_column}). */
  private static final String ANY_TABLE = "";

  /**
   * The capacity of {@link #newestRuns}. A table that is evicted falls back on the settings with
   * which its sink was made.
   */
  private static final int MAX_TABLES = 1024;

  /**
   * Part of the error that release 0.6.0 stored in a slot as soon as the limit was exceeded. The
   * rule of {@link OfAdopter} is more lenient, so such a stored error is ignored.
   */
  private static final String LEGACY_HALT_MESSAGE =
      "rows of this slot cannot be written; last error";

  /**
   * A run's settings for dead letters.
   *
   * @param deadLetterDir the run's {@code dead_letter_dir}, if it has one
   * @param limit the run's {@code max_dead_letter_rows}
   * @param soft whether the limit is a stream's default, which only halts if most rows are bad
   * @param unlimited whether rows are dropped under {@code on_schema_error}, which has no limit
   */
  private record Run(
      long number,
      String queryId,
      @Nullable DeadLetterDir deadLetterDir,
      long limit,
      boolean soft,
      boolean unlimited) {
    Run(LaneSettings settings) {
      this(
          settings.run(),
          settings.queryId(),
          settings.letters(),
          LetterLimit.valueIn(settings),
          LetterLimit.isSoft(settings),
          isUnlimited(settings));
    }

    private static boolean isUnlimited(LaneSettings settings) {
      return !settings.options().is(SfOption.ON_ROW_ERROR, "dead_letter")
          && dropsOnSchemaError(settings);
    }

    private static boolean dropsOnSchemaError(LaneSettings settings) {
      ErrorPolicy policy =
          new ErrorPolicy(settings.config(), ConfigPreset.SINK, /* hasDeadLetters= */ true);
      return policy.of(Category.SCHEMA_MISMATCH, Retryability.PERMANENT) == Policy.DROP;
    }

    /** Whether dropped rows count towards the limit. The server's own refusals do not. */
    boolean countsTowardsLimit(SenderError error) {
      boolean foundByClient = error.status() < 0;
      return !unlimited && error.category() == Category.SCHEMA_MISMATCH && foundByClient;
    }
  }

  private final Clock clock;

  /** The newest run by {@code sf_dir}, {@code sender_id} and table. Guarded by this object. */
  private final Map<List<String>, Run> newestRuns = new LruMap<>(MAX_TABLES);

  public FrameDeadLetters(Clock clock) {
    this.clock = clock;
  }

  /** Lets a run's {@code dead_letter_dir} apply to the frames in its slots. */
  public synchronized void registerRun(LaneSettings settings) {
    if (settings.options().isSet(SfOption.SF_DIR)) {
      newestRuns.merge(
          key(settings, settings.plan().table()), new Run(settings), BinaryOperator.maxBy(byRun()));
    }
  }

  /** The sink of a lane; null if its frames are in memory and have no place to go. */
  @Nullable
  public DeadLetterSink ofLane(LaneSettings settings, FrameRows rows, Consumer<Warning> warnings) {
    boolean onDisk = settings.options().commitOn().onDisk();
    if (!onDisk && settings.letters() == null) {
      return null;
    }
    Run run = new Run(settings);
    DeadLetterSink files = fileSink(settings, rows, onDisk);
    DeadLetterSink limited =
        (slot, fsn, frame, error) -> {
          Optional<TaskRef> taskToCharge =
              run.countsTowardsLimit(error) ? writerOf(fsn, rows) : Optional.empty();
          if (taskToCharge.isEmpty()) {
            return files.store(slot, fsn, frame, error);
          }
          TaskRef task = taskToCharge.get();
          LetterLimit.of(settings, task).countDropOrThrowFull(task, error, warnings);
          try {
            return files.store(slot, fsn, frame, error);
          } catch (IOException | RuntimeException e) {
            LetterLimit.of(settings, task).undoDrop(error);
            throw e;
          }
        };
    return settings.forUser(limited); // names the user's table in place of a staging table
  }

  /** The task that wrote a frame, if it is known. */
  private static Optional<TaskRef> writerOf(long fsn, FrameRows rows) {
    return rows.find(fsn).map(range -> range.task());
  }

  public OfAdopter ofAdopter(LaneSettings fallbackSettings, EngineContext engine) {
    return new OfAdopter(fallbackSettings, engine);
  }

  /**
   * Counts the rows dropped from an adopted slot. A slot does not record which task wrote a frame,
   * so a <em>burst</em> approximates one task's output. It is a series of frames that ends with a
   * partly filled frame or with the last frame of a batch.
   *
   * @param slotRows the row counts of all the slot's frames
   * @param droppedInSlot the rows dropped since the adoption
   * @param burstStartFsn the first FSN of the burst with the latest drop
   * @param droppedInBurst the rows dropped from that burst
   */
  private record Drops(
      SlotRows slotRows, long droppedInSlot, long burstStartFsn, long droppedInBurst) {
    static Drops none(SlotRows slotRows) {
      return new Drops(
          slotRows, /* droppedInSlot= */ 0, /* burstStartFsn= */ -1, /* droppedInBurst= */ 0);
    }

    Drops plus(long fsn, long rows) {
      long frameBurstStart = slotRows.burstOf(fsn);
      long earlierOfBurst = frameBurstStart == burstStartFsn ? droppedInBurst : 0;
      return new Drops(slotRows, droppedInSlot + rows, frameBurstStart, earlierOfBurst + rows);
    }

    boolean exceedLimitAndHalfOfSlot(long limit) {
      return droppedInSlot > Math.max(limit, slotRows.total() / 2);
    }

    /** Compares with the burst's rows up to this frame. */
    boolean exceedLimitAndHalfOfBurst(long limit, long fsn) {
      return droppedInBurst > Math.max(limit, slotRows.between(burstStartFsn, fsn) / 2);
    }
  }

  /**
   * The sink of adopted slots.
   *
   * <p>Such a slot holds the rows of any number of unknown tasks, so a count above {@code
   * max_dead_letter_rows} alone does not halt the slot. The dropped rows must also exceed half of
   * the slot, or half of the current burst (see {@link Drops}).
   */
  public final class OfAdopter implements DeadLetterSink {
    private final LaneSettings fallbackSettings;
    private final EngineContext engine;
    private final DeadLetterSink files;

    /** Only a slot's own send loop adds to its counts. */
    private final Map<String, Drops> dropsBySlot = new ConcurrentHashMap<>();

    private OfAdopter(LaneSettings fallbackSettings, EngineContext engine) {
      this.fallbackSettings = fallbackSettings;
      this.engine = engine;
      FrameRows noKnownTasks = new FrameRows();
      this.files = fileSink(fallbackSettings, noKnownTasks, /* onDisk= */ true);
    }

    /** Call this before a slot is sent. Returns the number of the slot's rows. */
    public long beginSlot(Slot slot, SenderConfig config) throws InterruptedException {
      SlotRows rows = SlotRows.read(slot, config, engine.disk());
      dropsBySlot.put(slot.name(), Drops.none(rows));
      return rows.total();
    }

    @Override
    public String store(String slot, long fsn, byte[] frame, SenderError error) throws IOException {
      Run run = newestRunFor(fallbackSettings, error.table());
      if (!run.countsTowardsLimit(error)) {
        return files.store(slot, fsn, frame, error);
      }
      Drops drops = dropsBySlot.get(slot).plus(fsn, error.rows());
      throwIfSlotMustHalt(slot, fsn, drops, run);
      String location = files.store(slot, fsn, frame, error);
      dropsBySlot.put(slot, drops);
      return location;
    }

    private void throwIfSlotMustHalt(String slot, long fsn, Drops drops, Run run)
        throws IOException {
      String tooMany = LetterLimit.tooMany(run.limit(), "slot");
      if (drops.exceedLimitAndHalfOfSlot(run.limit())) {
        throw new Full(tooMany + ", and they are most of its rows");
      }
      // This rule stops an all-bad task early. A soft limit skips it, because a task's bad rows may
      // come first.
      if (!run.soft() && drops.exceedLimitAndHalfOfBurst(run.limit(), fsn)) {
        throw new Full(
            tooMany + ", and they are most of frames %s to %s".formatted(drops.burstStartFsn, fsn));
      }
      // A halt lasts until the limit is raised, or each retry would drop as many rows again.
      if (limitOfEarlierHalt(slot) >= run.limit()) {
        throw new Full(tooMany + ", as an earlier attempt has found");
      }
    }

    /** The limit that has halted a slot, in this process or an earlier one; 0 if none has. */
    private long limitOfEarlierHalt(String slot) throws IOException {
      Path directory = Path.of(fallbackSettings.options().get(SfOption.SF_DIR)).resolve(slot);
      if (!SlotDirectory.hasError(directory, engine.disk())) {
        return 0;
      }
      String error = SlotDirectory.error(directory, engine.disk());
      return error.contains(LEGACY_HALT_MESSAGE) ? 0 : LetterLimit.parseExceededLimit(error);
    }

    /** Forgets the count of a slot that the adopter has released, because names are reused. */
    public void forgetSlot(String slot) {
      dropsBySlot.remove(slot);
    }
  }

  /**
   * A sink without a limit. It writes to {@code dead_letter_dir}, or else below {@code sf_dir}. One
   * of the two exists, because {@link #ofLane} makes no sink otherwise.
   */
  private DeadLetterSink fileSink(LaneSettings settings, FrameRows rows, boolean onDisk) {
    DeadLetterSink besideSlots =
        onDisk ? new LocalDeadLetters(Path.of(settings.options().get(SfOption.SF_DIR))) : null;
    return (slot, fsn, frame, error) -> {
      Run run = onDisk ? newestRunFor(settings, error.table()) : new Run(settings);
      if (run.deadLetterDir() == null) {
        return besideSlots.store(slot, fsn, frame, error);
      }
      String name = fileName(run, slot, fsn, rows);
      // A replay reads this line.
      String version =
          settings
              .options()
              .text(SfOption.VERSION_COLUMN)
              .map("Version column: %s\n"::formatted)
              .orElse("");
      return DeadLetterFile.saveFrame(
          run.deadLetterDir(), name, frame, LocalDeadLetters.explanation(error) + version);
    };
  }

  private String fileName(Run run, String slot, long fsn, FrameRows rows) {
    // The FSN alone is not unique: a task attempt may use several lanes, each with its own FSNs.
    String unique = "%s_%x".formatted(fsn, clock.nanoTime());
    return rows.find(fsn)
        .map(range -> range.task().attempt())
        .map(attempt -> "frame-" + attempt + "." + unique)
        .orElse(run.queryId() + "-" + slot + "-" + unique);
  }

  /**
   * The newest run that names this table or uses {@code table_column}; failing that, the run of
   * {@code settings}.
   */
  private synchronized Run newestRunFor(LaneSettings settings, String table) {
    Run ofThisTable = newestRuns.get(key(settings, table));
    Run ofAnyTable = newestRuns.get(key(settings, /* table= */ null));
    return Stream.of(ofThisTable, ofAnyTable)
        .filter(Objects::nonNull)
        .max(byRun())
        .orElseGet(() -> new Run(settings));
  }

  private static Comparator<Run> byRun() {
    return Comparator.comparingLong(Run::number);
  }

  private static List<String> key(LaneSettings settings, String table) {
    String folded = table == null ? ANY_TABLE : Names.fold(table);
    return List.of(settings.options().get(SfOption.SF_DIR), settings.senderId(), folded);
  }
}
