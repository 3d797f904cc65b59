package org.questdbsf.spark.lane;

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
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.TaskRef;

/**
 * Makes the sinks that save an executor's dropped frames to files, as "dead letters". A frame is a
 * group of encoded rows that is sent and acknowledged as a whole; its sequence number is its FSN. A
 * sink enforces {@code max_dead_letter_rows} by throwing {@link DeadLetterSink.Full}, which halts
 * the sender instead of dropping the frame. Thread-safe.
 *
 * <p>There are sinks for lanes and for adopters. A lane is a sender with its log of unacknowledged
 * rows, which one task uses at a time. The log is in memory or in a slot, a directory below {@code
 * sf_dir}. An adopter sends the rows that ended processes or closed senders have left in slots.
 *
 * <p>A run is one start of a stream, or one batch write; later runs have higher numbers. A frame in
 * a slot can outlive its run, so it goes to the {@code dead_letter_dir} of the newest run with the
 * same slots and table.
 */
final class FrameDeadLetters {
  /** Stands for the table of a run with {@code table_column}. */
  private static final String ANY_TABLE = "";

  /**
   * The size of {@link #newest}. A table that is evicted falls back on the settings with which its
   * sink was made.
   */
  private static final int MAX_TABLES = 1024;

  /**
   * Part of the error that release 0.6.0 stored in a slot as soon as the limit was exceeded. The
   * rule of {@link OfAdopter} is more lenient, so such a stored error is ignored.
   */
  private static final String HALTED_BY_COUNT = "rows of this slot cannot be written; last error";

  /**
   * A run's settings for dead letters.
   *
   * @param letters the run's {@code dead_letter_dir}, if it has one
   * @param limit the run's {@code max_dead_letter_rows}
   * @param soft whether the limit is a stream's default, which only halts if most rows are bad
   * @param unlimited whether the run drops rows that do not fit their table by {@code
   *     on_schema_error}, which has no limit
   */
  private record Run(
      long number,
      String queryId,
      @Nullable DeadLetterDir letters,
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
          !settings.options().is(SfOption.ON_ROW_ERROR, "dead_letter") && dropsUnfit(settings));
    }

    private static boolean dropsUnfit(LaneSettings settings) {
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
  private final Map<List<String>, Run> newest = new LruMap<>(MAX_TABLES);

  FrameDeadLetters(Clock clock) {
    this.clock = clock;
  }

  /** Lets a run's {@code dead_letter_dir} apply to the frames in its slots. */
  synchronized void usedBy(LaneSettings run) {
    if (run.options().isSet(SfOption.SF_DIR)) {
      newest.merge(key(run, run.plan().table()), new Run(run), BinaryOperator.maxBy(byRun()));
    }
  }

  /** The sink of a lane; null if its frames are in memory and have no place to go. */
  @Nullable
  DeadLetterSink ofLane(LaneSettings settings, FrameRows rows, Consumer<String> warnings) {
    boolean onDisk = settings.options().commitOn().onDisk();
    if (!onDisk && settings.letters() == null) {
      return null;
    }
    Run own = new Run(settings);
    DeadLetterSink files = fileSink(settings, rows, onDisk);
    DeadLetterSink limited =
        (slot, fsn, frame, error) -> {
          // Charge the rows to the task that wrote them, if they count and the task is known.
          Optional<TaskRef> task =
              own.countsTowardsLimit(error)
                  ? rows.find(fsn).map(range -> range.task())
                  : Optional.empty();
          if (task.isPresent()) {
            LetterLimit.of(settings, task.get()).countDrop(task.get(), error, warnings);
          }
          try {
            return files.store(slot, fsn, frame, error);
          } catch (IOException | RuntimeException e) {
            task.ifPresent(writer -> LetterLimit.of(settings, writer).undoDrop(error));
            throw e;
          }
        };
    return settings.forUser(limited); // names the user's table in place of a staging table
  }

  /** The sink of an adopter's slots. */
  OfAdopter ofAdopter(LaneSettings first, EngineContext engine) {
    return new OfAdopter(first, engine);
  }

  /**
   * Counts the rows dropped from an adopted slot. A slot does not record which task wrote a frame,
   * so a burst stands in for a task: consecutive frames, up to one that is not full or ends its
   * batch.
   *
   * @param slot the row counts of all the slot's frames
   * @param total the rows dropped since the adoption
   * @param burst the first FSN of the burst with the latest drop
   * @param ofBurst the rows dropped from that burst
   */
  private record Drops(SlotRows slot, long total, long burst, long ofBurst) {
    static Drops none(SlotRows slot) {
      return new Drops(slot, /* total= */ 0, /* burst= */ -1, /* ofBurst= */ 0);
    }

    Drops plus(long fsn, long rows) {
      long next = slot.burstOf(fsn);
      long earlierOfBurst = next == burst ? ofBurst : 0;
      return new Drops(slot, total + rows, next, earlierOfBurst + rows);
    }

    boolean exceedLimitAndHalfOfSlot(long limit) {
      return total > Math.max(limit, slot.total() / 2);
    }

    /** Compares with the burst's rows up to this frame. */
    boolean exceedLimitAndHalfOfBurst(long limit, long fsn) {
      return ofBurst > Math.max(limit, slot.between(burst, fsn) / 2);
    }
  }

  /**
   * The sink of adopted slots.
   *
   * <p>Such a slot holds the rows of any number of unknown tasks, so a count above {@code
   * max_dead_letter_rows} alone does not halt the slot. The unfit rows must also be most of the
   * slot's rows, or most of one burst so far (see {@link Drops}). The second test stops a large
   * task with only bad rows as soon as it reaches the limit, long before half of the slot has
   * become dead letters. A soft limit omits that test, because a task's bad rows may come first.
   *
   * <p>A slot that the limit has halted gets no more letters until the limit is raised, because
   * otherwise every retry and every restart would drop as many rows again.
   */
  final class OfAdopter implements DeadLetterSink {
    private final LaneSettings first;
    private final EngineContext engine;
    private final DeadLetterSink files;

    /** By slot, since its adoption. Only the slot's send loop adds to its counts. */
    private final Map<String, Drops> dropped = new ConcurrentHashMap<>();

    private OfAdopter(LaneSettings first, EngineContext engine) {
      this.first = first;
      this.engine = engine;
      this.files = fileSink(first, new FrameRows(), /* onDisk= */ true);
    }

    /** Call this before a slot is sent. Returns the number of the slot's rows. */
    long beginSlot(Slot slot, SenderConfig config) throws InterruptedException {
      SlotRows rows = SlotRows.read(slot, config, engine.disk());
      dropped.put(slot.name(), Drops.none(rows));
      return rows.total();
    }

    @Override
    public String store(String slot, long fsn, byte[] frame, SenderError error) throws IOException {
      Run run = newest(first, error.table());
      if (!run.countsTowardsLimit(error)) {
        return files.store(slot, fsn, frame, error);
      }
      Drops drops = dropped.get(slot).plus(fsn, error.rows());
      String tooMany = LetterLimit.tooMany(run.limit(), "slot");
      if (drops.exceedLimitAndHalfOfSlot(run.limit())) {
        throw new Full(tooMany + ", and they are most of its rows");
      } else if (!run.soft() && drops.exceedLimitAndHalfOfBurst(run.limit(), fsn)) {
        throw new Full(
            tooMany + ", and they are most of frames %s to %s".formatted(drops.burst, fsn));
      } else if (limitOfEarlierHalt(slot) >= run.limit()) {
        throw new Full(tooMany + ", as an earlier attempt has found");
      }
      String location = files.store(slot, fsn, frame, error);
      dropped.put(slot, drops);
      return location;
    }

    /** The limit that has halted a slot, in this process or an earlier one; 0 if none has. */
    private long limitOfEarlierHalt(String slot) throws IOException {
      Path directory = Path.of(first.options().get(SfOption.SF_DIR)).resolve(slot);
      if (!SlotDirectory.hasError(directory, engine.disk())) {
        return 0;
      }
      String error = SlotDirectory.error(directory, engine.disk());
      return error.contains(HALTED_BY_COUNT) ? 0 : LetterLimit.exceededIn(error);
    }

    /** Forgets the count of a slot that the adopter has released, because names are reused. */
    void forgetSlot(String slot) {
      dropped.remove(slot);
    }
  }

  /**
   * A sink without a limit. It writes to {@code dead_letter_dir}, or else below {@code sf_dir}. One
   * of the two exists, because {@link #ofLane} makes no sink otherwise.
   */
  private DeadLetterSink fileSink(LaneSettings own, FrameRows rows, boolean onDisk) {
    DeadLetterSink besideSlots =
        onDisk ? new LocalDeadLetters(Path.of(own.options().get(SfOption.SF_DIR))) : null;
    return (slot, fsn, frame, error) -> {
      Run run = onDisk ? newest(own, error.table()) : new Run(own);
      if (run.letters() == null) {
        return besideSlots.store(slot, fsn, frame, error);
      }
      // The FSN alone is not unique: a task attempt may use several lanes, each with its own FSNs.
      String unique = "%s_%x".formatted(fsn, clock.nanoTime());
      String name =
          rows.find(fsn)
              .map(range -> range.task().attempt())
              .map(attempt -> "frame-" + attempt + "." + unique)
              .orElse(run.queryId() + "-" + slot + "-" + unique);
      return DeadLetterFile.saveFrame(
          run.letters(), name, frame, LocalDeadLetters.explanation(error));
    };
  }

  /**
   * The newest run that names this table or uses {@code table_column}; failing that, {@code own}.
   */
  private synchronized Run newest(LaneSettings own, String table) {
    return Stream.of(newest.get(key(own, table)), newest.get(key(own, /* table= */ null)))
        .filter(Objects::nonNull)
        .max(byRun())
        .orElseGet(() -> new Run(own));
  }

  private static Comparator<Run> byRun() {
    return Comparator.comparingLong(Run::number);
  }

  private static List<String> key(LaneSettings run, String table) {
    String folded = table == null ? ANY_TABLE : Names.fold(table);
    return List.of(run.options().get(SfOption.SF_DIR), run.senderId(), folded);
  }
}
