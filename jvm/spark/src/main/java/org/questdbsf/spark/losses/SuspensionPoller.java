package org.questdbsf.spark.losses;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.audit.Mark;
import org.questdbsf.runtime.Clock;

/**
 * Tracks which of a stream's tables are suspended, and polls the server until they are resumed.
 * QuestDB still acknowledges rows for a suspended table, but does not apply them, so no query sees
 * them. Not thread-safe.
 */
final class SuspensionPoller {
  private static final long POLL_MILLIS = 2000;

  /** The pause after a failed poll is longer, since the server may be refusing the login. */
  private static final long UNANSWERED_POLL_MILLIS = 30_000;

  private final Audits servers;
  private final Clock clock;
  private final KeeperTasks.DebouncedTask poll;
  private final BooleanSupplier hasStreamEnded;

  /** The stream's latest acknowledged transactions, whose tables are the ones to ask about. */
  private final Supplier<List<Mark>> newestMarks;

  private Set<String> names = Set.of();
  @Nullable private Instant since; // never null while a table is suspended

  SuspensionPoller(
      Audits servers,
      Clock clock,
      KeeperTasks tasks,
      Supplier<List<Mark>> newestMarks,
      BooleanSupplier hasStreamEnded) {
    this.servers = servers;
    this.clock = clock;
    this.newestMarks = newestMarks;
    this.hasStreamEnded = hasStreamEnded;
    this.poll = tasks.debounced(this::askWhetherResumed);
  }

  Set<String> names() {
    return names;
  }

  /** When the suspension was noticed; null if no table is known to be suspended. */
  @Nullable
  Instant since() {
    return names.isEmpty() ? null : since;
  }

  /** Schedules a poll because an executor has seen a suspension, unless one is known already. */
  void startPolling() {
    if (names.isEmpty()) {
      since = clock.now();
      poll.runWithin(POLL_MILLIS);
    }
  }

  /** Records the tables that a server reports as suspended, and polls again if there are any. */
  void update(Set<String> tables) {
    update(tables, POLL_MILLIS);
  }

  private void update(Set<String> tables, long pollMillis) {
    names = tables;
    if (names.isEmpty()) {
      since = null;
    } else {
      since = Objects.requireNonNullElseGet(since, clock::now);
      poll.runWithin(pollMillis);
    }
  }

  /** Polling goes on after the stream's end, but then only while the server answers. */
  private void askWhetherResumed() throws InterruptedException {
    Set<String> answer = servers.suspended(newestMarks.get());
    if (answer != null) {
      update(answer);
    } else {
      update(hasStreamEnded.getAsBoolean() ? Set.of() : names, UNANSWERED_POLL_MILLIS);
    }
  }
}
