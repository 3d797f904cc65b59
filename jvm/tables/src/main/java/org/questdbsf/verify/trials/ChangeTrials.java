package org.questdbsf.verify.trials;

import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.sender.Sender;
import org.questdbsf.verify.sandbox.BareConnection;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/**
 * Tables that change under a writer. A bare connection shows what the server does, and a sender
 * shows that the connector copes with it.
 */
final class ChangeTrials {
  /** A sender may rely on its last lookup for a second. */
  private static final long NOTICE_MILLIS = 1500;

  private ChangeTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "dropped-table",
            "no row is lost when a table is dropped during a write",
            "DROP TABLE and mode(\"overwrite\") while a stream or a Sender writes to the table",
            ChangeTrials::dropped),
        new Trial(
            "renamed-table",
            "rows go to the named table when a table is renamed during a write",
            "RENAME TABLE and mode(\"overwrite\") while a stream or a Sender writes to the table",
            ChangeTrials::renamed),
        new Trial(
            "altered-table",
            "a writer handles TRUNCATE TABLE, a new column and a changed type",
            "ALTER TABLE and TRUNCATE TABLE while a stream or a Sender writes to the table",
            ChangeTrials::altered),
        new Trial(
            "removed-column",
            "a writer recreates a column that was dropped or renamed",
            "DROP COLUMN and RENAME COLUMN while a stream or a Sender writes to the table",
            ChangeTrials::removedColumn));
  }

  private static void recreate(Sandbox box, String table) throws SqlFailure, InterruptedException {
    box.db().drop(table);
    box.create(Tick.table(table).dedupKeys(List.of("k")));
  }

  private static void dropped(Sandbox box) throws Exception {
    String table = box.tableWith(Tick.series(0, 1), "k");
    dropUnderBareConnection(box, table, false);
    dropUnderBareConnection(box, table, true);
    Sender sender = box.sender();
    box.write(sender, table, Tick.series(10, 11));
    recreate(box, table);
    List<Tick> later = Tick.series(11, 16);
    for (Tick row : later) {
      box.publish(sender, table, List.of(row));
    }
    box.drain(sender);
    box.expect("the rows that were written after the drop", table, later);
  }

  /** Takes whether the server holds the first row, without a commit, when the table is dropped. */
  private static void dropUnderBareConnection(Sandbox box, String table, boolean buffered)
      throws Exception {
    List<Tick> rows = Tick.series(2, 6);
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(table, Tick.series(1, 2));
      bare.ok();
      if (buffered) {
        bare.sendDeferred(table, rows.get(0));
      }
      recreate(box, table);
      bare.send(table, rows.subList(buffered ? 1 : 0, rows.size()));
      if (!isAcknowledged(bare)) {
        return;
      }
    }
    if (box.db().release().refusesDiscardedRows()) {
      box.expect(
          "every row that was acknowledged after DROP TABLE, because the connector trusts each"
              + " acknowledgement from QuestDB 10.2 on",
          table,
          rows);
    } else if (!box.ticks(table).equals(rows)) {
      box.knownFault(
          "after DROP TABLE, the server acknowledges rows and discards them",
          "the connector checks the table after an acknowledgement and resends the rows, unless you"
              + " set sql_path=off");
    }
  }

  /** False for a refusal after which the connector sends the frame again. Any other one fails. */
  private static boolean isAcknowledged(BareConnection bare) throws InterruptedException {
    if (!(bare.reply() instanceof ServerReply.Nack refusal)) {
      return true;
    }
    boolean passes =
        switch (BareConnection.meaning(refusal).retryability()) {
          case NEW_CONNECTION, TRANSIENT -> true;
          case UNCLEAR, PERMANENT -> false;
        };
    Expect.that(
        passes,
        "an acknowledgement, or an error that the connector recognizes as transient",
        BareConnection.describe(refusal));
    return false;
  }

  private static void renamed(Sandbox box) throws Exception {
    String table = box.tableWith(List.of(), "k");
    String aside = box.name("aside");
    Sender sender = box.sender();
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(table, Tick.series(0, 1));
      bare.ok();
      box.write(sender, table, Tick.series(1, 2));
      box.query("RENAME TABLE " + table + " TO " + aside);
      box.create(Tick.table(table).dedupKeys(List.of("k")));
      box.write(sender, table, Tick.series(2, 5));
      bare.send(table, Tick.series(5, 6));
      long end = isAcknowledged(bare) ? 6 : 5;
      box.expect("the later rows in the new table", table, Tick.series(2, end));
    }
    box.expect("the earlier rows in the renamed table", aside, Tick.series(0, 2));
  }

  private static void altered(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(List.of());
    Sender sender = box.sender();
    box.write(sender, table, Tick.series(0, 2));
    box.query("TRUNCATE TABLE " + table);
    box.write(sender, table, Tick.series(2, 4));
    box.alter(table, "ADD COLUMN added INT");
    box.write(sender, table, Tick.series(4, 6));
    box.expect("the rows since TRUNCATE TABLE", table, Tick.series(2, 6));

    box.alter(table, "ALTER COLUMN v TYPE FLOAT");
    box.db().clock().sleep(NOTICE_MILLIS);
    Expect.refused(
        "16777217 for a column that has become FLOAT",
        () -> box.write(sender, table, List.of(Tick.at(1, 16_777_217))),
        ErrorCode.VALUE_INVALID,
        ErrorCode.TABLE_MISMATCH);
    box.alter(table, "ALTER COLUMN v TYPE LONG");
    box.expect("the rows after two changes of type", table, Tick.series(2, 6));
  }

  private static void removedColumn(Sandbox box) throws Exception {
    WriteTrials.requireCreation(box, "columns");
    String table = box.tableWith(List.of());
    Sender sender = box.sender();
    long hour = 0;
    for (String change : List.of("DROP COLUMN v", "RENAME COLUMN v TO former")) {
      Tick guarded = Tick.at(++hour, 1);
      Tick unguarded = Tick.at(++hour, 2);
      try (BareConnection bare = new BareConnection(box)) {
        bare.send(table, Tick.series(0, 1));
        bare.ok();
        box.write(sender, table, Tick.series(1, 2));
        box.alter(table, change);
        Expect.that(
            box.db().require(table).columnType("v").isEmpty(),
            "no column v after " + change,
            "the column is still listed");
        box.db().clock().sleep(NOTICE_MILLIS);
        box.write(sender, table, List.of(guarded));
        bare.send(table, List.of(unguarded));
        boolean acknowledged = isAcknowledged(bare);
        List<Tick> stored = box.ticks(table);
        Expect.that(stored.contains(guarded), "the row " + guarded + " after " + change, stored);
        if (acknowledged && !stored.contains(unguarded)) {
          box.knownFault(
              "after DROP COLUMN or RENAME COLUMN, the server loses or misplaces that column's"
                  + " values in a connection's next frame",
              "the connector reconnects when it detects the change, which can take a second, so"
                  + " stop a stream before such a change");
        }
      }
    }
  }
}
