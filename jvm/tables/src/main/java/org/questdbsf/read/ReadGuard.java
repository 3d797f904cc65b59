package org.questdbsf.read;

import java.util.Set;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.staged.recovery.RewriteWatch;

/**
 * Keeps each query of a cursor from a snapshot in which its {@link Watched} rows are incomplete. It
 * takes the claims from the cursor's own lookups, so a quiet table costs no request. For one
 * thread.
 */
final class ReadGuard {
  private final Set<String> views;
  private final RewriteWatch rewrites;
  private final Runnable cancellation;

  private boolean awaitsViews;
  private boolean hasCheckedViews;
  private int repeats;

  ReadGuard(CursorSettings settings, Runnable cancellation) {
    this.views = settings.watched().views();
    this.rewrites = settings.watched().rewrites(cancellation);
    this.cancellation = cancellation;
    this.awaitsViews = settings.awaitsWal();
  }

  /**
   * Returns false if a query may follow the last lookup of the floors. Otherwise it waits, and the
   * lookup must be repeated.
   *
   * @throws SfException TABLE_SUSPENDED
   */
  boolean holdsBack(ReadFloors floors, ServerTables server) {
    boolean isClear = rewrites.isClear(floors.claimTables());
    if (!isClear) {
      awaitsViews |= server.run(rewrites::await);
    }
    boolean mayBeEmptied = !hasCheckedViews && views.stream().anyMatch(floors::hasMoved);
    boolean checksViews = !views.isEmpty() && (awaitsViews || mayBeEmptied);
    if (checksViews) {
      server.run((sql, host) -> {
        SourceWait wait = new SourceWait(sql, host, cancellation);
        if (awaitsViews) {
          wait.await(views);
        } else {
          wait.awaitRefill(views);
        }
        return null;
      });
      hasCheckedViews = true;
      awaitsViews = false;
    }
    return !isClear || checksViews;
  }

  /**
   * Whether the running query must be repeated, given the claims after it has taken its snapshot.
   *
   * @param canRepeat false if some of its rows were handed out
   * @throws SfException READ_INTERRUPTED
   */
  boolean mustRepeat(Set<String> claimTables, boolean canRepeat, ServerTables server) {
    if (!server.run((sql, host) -> rewrites.mayHaveMissedRows(sql, host, claimTables))) {
      repeats = 0;
      return false;
    }
    if (!canRepeat || repeats++ == RewriteWatch.MAX_REPEATS) {
      throw RewriteWatch.overtaken();
    }
    awaitsViews = true;
    return true;
  }
}
