package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.questdbsf.qwp.Names;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.LocalDeadLetters;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.deadletter.DeadLetterFile;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;

/**
 * Saves the frames that an executor drops. A frame in a slot can outlive its run, so the newest run
 * with the same slots and table decides the directory. This applies to lanes and adopters alike.
 * Thread-safe.
 */
final class FrameDeadLetters {
  /** Stands for the table of a run with {@code table_column}. */
  private static final String ANY_TABLE = "";

  /** For a table beyond the latest so many, the run that opened the lane or adopter decides. */
  private static final int MOST_TABLES = 1024;

  /** What is needed of a run; {@code letters} may be null. */
  private record Run(long number, String queryId, DeadLetterDir letters) {
    Run(LaneSettings settings) {
      this(settings.run(), settings.queryId(), settings.letters());
    }
  }

  private final Clock clock;
  private final Map<List<String>, Run> newest = new LinkedHashMap<>(16, 0.75f, true);

  FrameDeadLetters(Clock clock) {
    this.clock = clock;
  }

  /** Lets a run's {@code dead_letter_dir} apply to the frames in its slots. */
  synchronized void usedBy(LaneSettings run) {
    if (run.options().isSet(SfOption.SF_DIR)) {
      newest.merge(key(run, run.plan().table()), new Run(run), BinaryOperator.maxBy(byRun()));
      if (newest.size() > MOST_TABLES) {
        newest.remove(newest.keySet().iterator().next());
      }
    }
  }

  /** The sink of a lane; null if its frames are in memory and have no place to go. */
  DeadLetterSink ofLane(LaneSettings settings, FrameRows rows) {
    boolean stored = settings.options().commitOn().onDisk();
    return stored || settings.letters() != null
        ? settings.forUser(sink(settings, rows, stored))
        : null;
  }

  /** The sink of adopted slots, whose tasks are unknown. */
  DeadLetterSink ofAdopter(LaneSettings first) {
    return sink(first, new FrameRows(), true);
  }

  private DeadLetterSink sink(LaneSettings own, FrameRows rows, boolean stored) {
    DeadLetterSink besideSlots =
        stored ? new LocalDeadLetters(Path.of(own.options().get(SfOption.SF_DIR))) : null;
    return (slot, fsn, frame, error) -> {
      Run run = stored ? newest(own, error.table()) : new Run(own);
      long limit = own.options().number(SfOption.MAX_DEAD_LETTER_ROWS).orElseThrow();
      boolean counts =
          own.options().is(SfOption.ON_ROW_ERROR, "dead_letter")
              && error.category() == Category.SCHEMA_MISMATCH
              && error.status() < 0; // the server's own refusals have their policies
      if (counts
          && rows.find(fsn)
              .filter(range -> !RowDeadLetters.admits(range.task(), error.rows(), limit))
              .isPresent()) {
        throw new DeadLetterSink.Full(RowDeadLetters.tooMany(limit));
      }
      if (run.letters() == null) {
        return besideSlots.store(slot, fsn, frame, error);
      }
      // An attempt may use several lanes, and each counts its own FSNs.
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

  private synchronized Run newest(LaneSettings own, String table) {
    return Stream.of(newest.get(key(own, table)), newest.get(key(own, null)))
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
