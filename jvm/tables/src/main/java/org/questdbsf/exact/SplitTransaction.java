package org.questdbsf.exact;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.StagingSql;
import org.questdbsf.swap.SwapNames;

/**
 * Finds the one case in which an attempt stores rows without its commit.
 *
 * <p>If a table is renamed and another takes its name between two frames, a server from 10.0.1 on
 * commits the earlier frames to the renamed table. The send loop then rolls the later ones back.
 * Sending them all again would leave the earlier ones in both tables, which the user must know.
 */
record SplitTransaction(StagingSql db, AppendKey key) {

  /**
   * Throws if a table of an attempt was renamed, and has had a commit since.
   *
   * @param began when the attempt did, in the clock's nanoseconds
   */
  void rejectIfSplit(List<Marker> intents, long began) throws SqlFailure, InterruptedException {
    if (intents.isEmpty()) {
      return;
    }
    Map<Long, Marker> byId =
        intents.stream()
            .collect(
                Collectors.toMap(one -> one.count().tableId(), one -> one, (one, same) -> one));
    String ids = byId.keySet().stream().map(String::valueOf).collect(Collectors.joining(","));
    for (List<Object> row :
        db.rows("SELECT id, table_name FROM tables() WHERE id IN (" + ids + ")")) {
      Marker intent = byId.get((Long) row.get(0));
      String name = (String) row.get(1);
      // An overwrite drops its old table, with whatever rows that has.
      boolean isKept = !SwapNames.isOldTable(intent.table(), name);
      if (!Names.fold(name).equals(intent.table()) && isKept && hasCommit(intent, name, began)) {
        throw split(intent, name);
      }
    }
  }

  private boolean hasCommit(Marker intent, String renamed, long began)
      throws SqlFailure, InterruptedException {
    long millis = TimeUnit.NANOSECONDS.toMillis(db.clock().nanoTime() - began);
    try {
      return WalMetadata.hasWriteAfterChange(
          db.sql(), db.host(), renamed, intent.count().tableId(), millis);
    } catch (SqlFailure e) {
      if (e.isTableMissing()) {
        return false;
      }
      throw e;
    }
  }

  private SfException split(Marker intent, String renamed) {
    String step =
        switch (key.kind()) {
          case SINK, FOREACH_BATCH -> "Restart the stream";
          case VERSION, PLAIN -> "Run the write again";
        };
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        "Table '%1$s' was renamed to '%2$s' during this write, and QuestDB may have stored some of the write's rows in '%2$s'. The new table '%1$s' has none of them. %3$s to store them all in '%1$s'. If you keep '%2$s', check it for copies of these rows."
            .formatted(intent.table(), renamed, step));
  }
}
