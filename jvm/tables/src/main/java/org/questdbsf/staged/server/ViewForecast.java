package org.questdbsf.staged.server;

import java.time.Instant;
import java.util.function.Consumer;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.Views.Change;
import org.questdbsf.views.MaterializedView;

/**
 * Warns before a change of what it will cost a materialized view with history, and saves what the
 * server is about to erase. Never fails the write.
 */
record ViewForecast(StagingSql db, RefreshRules rules, Consumer<String> warnings) {
  /** Call this after {@link RefreshRules#classify}. */
  void prepare(MaterializedView view) throws InterruptedException {
    if (view.isInvalid()) {
      return; // the server refreshes nothing, and the warning after the change names it
    }
    boolean stops = rules.change() != Change.ADDS && !db.release().keepsViewsValid();
    Instant bucket = rules.partlyExpiredBucket(view).orElse(null);
    if (bucket != null && (!stops || db.release().number() == 0)) {
      save(view, bucket);
    }
    if (!rules.isDirectlyOverTable(view) && (!stops || db.release().number() == 0)) {
      saveBeyondTtlOfBase(view);
    }
    if (stops) {
      rules.knownObjection(view).ifPresent(why -> warnOfStop(view, why));
    }
  }

  private void warnOfStop(MaterializedView view, String why) {
    warnings.accept(
        ("This change will stop materialized view '%s', which then takes no new rows. QuestDB"
                + " before 10.4 invalidates it, and it gets no full refresh, because %s. A warning"
                + " after the change gives the statements that restart it.")
            .formatted(view.name(), why));
  }

  /**
   * A view with a TTL discards its refreshed buckets of old times at once. The server then
   * refreshes the views over it from nothing, although the table has those rows.
   */
  private void saveBeyondTtlOfBase(MaterializedView view) throws InterruptedException {
    TimeRanges buckets = TimeRanges.none();
    String outcome;
    try {
      TimeRanges old = new Partitions(db, db.require(view.base())).expired().and(rules.replaced());
      if (old.isEmpty()) {
        return;
      }
      TableDescription stored = db.require(view.name());
      buckets = new ViewBuckets(db, stored, view.sql()).toWholeBuckets(old);
      SavedHistory backup = new SavedHistory(db, stored);
      if (backup.copyRows(buckets, /* baseStart= */ null, warnings) == 0) {
        return;
      }
      outcome = "They were saved in table '%s'.".formatted(backup.name());
    } catch (SqlFailure | SfException e) {
      if (buckets.isEmpty()) {
        return; // the warning after the change names a view that cannot be inspected
      }
      outcome = "They could not be saved: " + e.getMessage();
    }
    warnings.accept(
        ("This change may erase the rows %s of materialized view '%s', because they are older than"
                + " the TTL of its base '%s'. %s")
            .formatted(buckets, view.name(), view.base(), outcome));
  }

  private void save(MaterializedView view, Instant bucket) throws InterruptedException {
    String outcome;
    try {
      SavedHistory backup = new SavedHistory(db, db.require(view.name()));
      backup.copyBucket(bucket, warnings);
      outcome = "The bucket was saved in table '%s'.".formatted(backup.name());
    } catch (SqlFailure | SfException e) {
      outcome = "The bucket could not be saved: " + e.getMessage();
    }
    warnings.accept(
        ("This change makes QuestDB refresh the bucket at %s of materialized view '%s'. Some source"
                + " rows of that bucket have expired, so its aggregates will lose them. %s")
            .formatted(bucket, view.name(), outcome));
  }
}
