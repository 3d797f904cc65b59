package org.questdbsf.staged.recovery;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.StagingTables;

/**
 * The gaps that one write has found in its target: the survivors of dead rewrites that could not be
 * restored. A write that would change their partitions fails, unless it replaces all of them there.
 * Any other write warns. One thread at a time.
 */
final class Gaps {
  private final StagingSql db;
  private final Consumer<Warning> warnings;

  private final Map<StagingTables, Gap> found = new LinkedHashMap<>();
  private final Set<StagingTables> reported = new HashSet<>();

  Gaps(StagingSql db, Consumer<Warning> warnings) {
    this.db = db;
    this.warnings = warnings;
  }

  /** Notes the gap of a dead write; null for none. */
  void put(StagingTables deadWrite, Gap gap) {
    if (gap == null) {
      found.remove(deadWrite);
    } else {
      found.put(deadWrite, gap);
    }
  }

  /** Forgets the gaps of all other writes. */
  void retain(Set<StagingTables> deadWrites) {
    found.keySet().retainAll(deadWrites);
  }

  boolean isEmpty() {
    return found.isEmpty();
  }

  Optional<Gap> of(StagingTables deadWrite) {
    return Optional.ofNullable(found.get(deadWrite));
  }

  /**
   * Throws if a write would change a partition that lacks survivors.
   *
   * @param changed the times whose rows the write may change
   * @param replaced the times of which it replaces every row
   */
  void requireNoneIn(TimeRanges changed, TimeRanges replaced)
      throws SqlFailure, InterruptedException {
    for (Gap gap : found.values()) {
      TimeRanges partitions = changed.or(new Partitions(db, gap.columns().target()).cutBy(changed));
      if (gap.columns().hasSurvivors(db, gap.times().and(partitions).minus(replaced))) {
        throw gap.obstacle();
      }
    }
  }

  /** Warns once of each gap that remains when these times have been replaced. */
  void warnOutside(TimeRanges replaced) {
    found.forEach((deadWrite, gap) -> {
      if (!replaced.covers(gap.times()) && reported.add(deadWrite)) {
        warnings.accept(gap.without(replaced).warning());
      }
    });
  }
}
