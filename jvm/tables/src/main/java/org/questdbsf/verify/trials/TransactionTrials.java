package org.questdbsf.verify.trials;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.verify.sandbox.BareConnection;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/**
 * What a server does with deferred rows, on which an exactly-once append relies. The trials' own
 * tables stand in for the marker tables, because renaming those would disturb running jobs.
 */
final class TransactionTrials {
  private static final String AVOID =
      "appends and streams to a table without deduplication keys; add keys, or set atomic=off and"
          + " accept duplicates after a retry";

  private static final List<Tick> NONE = List.of();

  private TransactionTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "rollback",
            "a lost connection stores none of its uncommitted rows, even after a new column",
            AVOID,
            TransactionTrials::rollback),
        new Trial(
            "commit-order",
            "one frame commits a connection's tables in the order of their first use",
            AVOID,
            TransactionTrials::order),
        new Trial(
            "fencing",
            "a commit stores nothing after the connection's first table was renamed",
            AVOID,
            TransactionTrials::fencing));
  }

  private static void rollback(Sandbox box) throws Exception {
    String table = box.tableWith(NONE);
    boolean addsColumns =
        !LookupTrials.setting(box, "line.auto.create.new.columns").equals(Optional.of("false"));
    try (BareConnection bare = new BareConnection(box)) {
      bare.sendDeferred(table, row(0));
      box.alter(table, "ADD COLUMN altered LONG");
      bare.sendDeferred(table, row(1));
      if (addsColumns) {
        bare.sendDeferred(
            table,
            block -> {
              block.column("added", QwpType.LONG).putLong(1);
              row(2).putInto(block);
            });
        // A new column is the only effect of a deferred frame that other connections can see.
        box.db().requireApplied(table);
        Expect.that(
            box.db().require(table).columnType("added").isPresent(),
            "the new column of a frame, once a later PING is answered",
            "no such column");
      }
      box.expect("no row before its commit", table, NONE);
      bare.cut();
    }
    // The next connection may get the same WAL writer, and must not commit what is left in it.
    box.write(table, List.of(row(3)));
    box.expect("only the row of the next connection", table, List.of(row(3)));
  }

  /** The order shows in where a commit stops, so the second one fails at the middle table. */
  private static void order(Sandbox box) throws Exception {
    Tables tables = Tables.create(box);
    try (BareConnection bare = new BareConnection(box)) {
      bare.sendDeferred(tables.first, row(0));
      bare.sendDeferred(tables.middle, row(0));
      bare.send(tables.last, List.of(row(0)));
      Set<String> named = new TreeSet<>();
      bare.ok().tables().forEach(one -> named.add(one.table()));
      Expect.equal(
          "the tables in the acknowledgement of a commit",
          new TreeSet<>(List.of(tables.first, tables.middle, tables.last)),
          named);
    }
    String renamed;
    try (BareConnection bare = new BareConnection(box)) {
      bare.sendDeferred(tables.first, row(1));
      bare.sendDeferred(tables.middle, row(1));
      bare.sendDeferred(tables.first, row(2));
      renamed = rename(box, tables.middle);
      bare.send(tables.last, List.of(row(1)));
      bare.refusal("a commit to a renamed table");
    }
    box.expect("all rows of the table before the renamed one", tables.first, Tick.series(0, 3));
    box.expect("no rejected row in the renamed table", renamed, List.of(row(0)));
    box.expect("no rejected row in the table after it", tables.last, List.of(row(0)));
  }

  /** Has the steps of a stream's commit, and of the writer that fences it. */
  private static void fencing(Sandbox box) throws Exception {
    Tables tables = Tables.create(box);
    String renamed;
    try (BareConnection bare = new BareConnection(box)) {
      bare.send(tables.first, List.of(row(0)));
      bare.ok();
      bare.sendDeferred(tables.first, row(1));
      bare.sendDeferred(tables.middle, row(1));
      renamed = rename(box, tables.first);
      box.create(Tick.table(tables.first));
      bare.send(tables.last, List.of(row(1)));
      ServerReply.Nack refusal = bare.refusal("a commit whose first table was renamed");
      Expect.that(
          refusal.rawMessage().contains(tables.first),
          "an error that names the renamed table",
          BareConnection.describe(refusal));
    }
    box.expect("only the earlier row in the renamed table", renamed, List.of(row(0)));
    for (String table : List.of(tables.first, tables.middle, tables.last)) {
      box.expect("no row of the rejected commit", table, NONE);
    }
  }

  private static String rename(Sandbox box, String table) throws SqlFailure, InterruptedException {
    String renamed = box.name("renamed");
    box.query("RENAME TABLE " + table + " TO " + renamed);
    return renamed;
  }

  private static Tick row(long number) {
    return Tick.series(number, number + 1).get(0);
  }

  /** Three tables in the order of their use. */
  private record Tables(String first, String middle, String last) {
    /** That order is neither the one of their names nor the one of their IDs. */
    static Tables create(Sandbox box) throws SqlFailure, InterruptedException {
      String last = box.create(Tick.table(box.name("a")));
      String first = box.create(Tick.table(box.name("b")));
      return new Tables(first, box.create(Tick.table(box.name("c"))), last);
    }
  }
}
