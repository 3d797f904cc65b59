package org.questdbsf.verify.trials;

import java.time.ZoneOffset;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** Each way in which a staged write commits. */
final class StagedTrials {
  private static final long OLD = 100;
  private static final long NEW = 200;

  private StagedTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "staged-create",
            "a staged table appears with all its rows, and is replaced with a new definition",
            "saveAsTable, CREATE TABLE AS SELECT and REPLACE TABLE",
            StagedTrials::create),
        new Trial(
            "atomic-append",
            "an atomic append adds each row once, in one transaction",
            "atomic=on",
            StagedTrials::append),
        new Trial(
            "overwrite",
            "an overwrite replaces all rows, and keeps the table's definition",
            "mode(\"overwrite\") and INSERT OVERWRITE",
            box -> overwrite(box, false)),
        new Trial(
            "overwrite-in-place",
            "an overwrite can replace the rows without swapping the table",
            "mode(\"overwrite\") on Enterprise, on a volume, and beside live views",
            box -> overwrite(box, true)),
        new Trial(
            "replace-range",
            "a selective overwrite replaces one day, and keeps the others",
            "overwrite(condition) and REPLACE WHERE",
            StagedTrials::replaceRange),
        new Trial(
            "dynamic-overwrite",
            "a dynamic overwrite replaces the days of the new rows, with nanosecond timestamps",
            "partitionOverwriteMode=dynamic, and selective overwrites of a TIMESTAMP_NS table",
            StagedTrials::dynamic),
        new Trial(
            "upsert-range",
            "part of a day is replaced by its deduplication keys",
            "overwrites of a table with dedup_keys",
            StagedTrials::upsert),
        new Trial(
            "delete",
            "a delete removes a day, or all rows",
            "DELETE and TRUNCATE TABLE through the catalog",
            StagedTrials::delete),
        new Trial(
            "conflicts",
            "a write that reads its own table detects a concurrent change",
            "overwrites that read their own table while others write to it",
            StagedTrials::conflicts));
  }

  private static void expectOnly(Sandbox box, String table, List<Tick> rows)
      throws SqlFailure, InterruptedException {
    box.expect("the table after the write", table, rows);
    Expect.soon(
        "no staging table after the write", () -> box.tables().list().equals(List.of(table)));
  }

  private static void create(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.name("t");
    try (StagedJob job = StagedJob.creating(box, table)) {
      String definition = Tick.table(job.write().stagingName()).createStatement();
      job.stageAs(definition, Tick.ofDays(OLD, 0, 1)).commit();
    }
    expectOnly(box, table, Tick.ofDays(OLD, 0, 1));
    Expect.equal(
        "the new table's deduplication keys", List.of(), box.db().require(table).dedupKeys());
    try (StagedJob job = StagedJob.replacing(box, table, new Replaced.All())) {
      String definition =
          Tick.table(job.write().stagingName()).partitionBy("MONTH").createStatement();
      job.stageAs(definition, Tick.ofDays(NEW, 2)).commit();
    }
    expectOnly(box, table, Tick.ofDays(NEW, 2));
    Expect.equal("the new partitioning", "MONTH", box.db().require(table).partitionBy());
  }

  private static void append(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(Tick.ofDays(OLD, 0));
    long before = box.db().transactionCount(table);
    StagedJob.run(box, table, new Replaced.None(), Tick.ofDays(NEW, 0, 1));
    expectOnly(box, table, Tick.both(Tick.ofDays(OLD, 0), Tick.ofDays(NEW, 0, 1)));
    Expect.equal("the transactions of the append", 1L, box.db().transactionCount(table) - before);
  }

  private static void overwrite(Sandbox box, boolean inPlace)
      throws SqlFailure, InterruptedException {
    String table = box.tableWith(Tick.ofDays(OLD, 0, 1), "k");
    TableDescription before = box.db().require(table);
    String like = box.name("like");
    box.db().createLike(like, table);
    expectDefinition(box, "CREATE TABLE (LIKE)", before, like);
    box.db().drop(like);
    try (StagedJob job = StagedJob.replacing(box, table, new Replaced.All())) {
      StagedJob.Filled filled = job.stage(Tick.ofDays(NEW, 1, 2), true);
      if (inPlace) {
        filled.write().commitWithoutSwap(filled.sent());
      } else {
        filled.commit();
      }
    }
    expectOnly(box, table, Tick.ofDays(NEW, 1, 2));
    expectDefinition(box, "the overwrite", before, table);
  }

  private static void expectDefinition(
      Sandbox box, String after, TableDescription model, String table)
      throws SqlFailure, InterruptedException {
    TableDescription found = box.db().require(table);
    Expect.that(
        found.isDefinedAs(model),
        "the same columns, deduplication keys and partitioning after " + after,
        List.of(found.columns(), found.dedupKeys(), found.partitionBy()));
  }

  private static void replaceRange(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(Tick.ofDays(OLD, 0, 1, 2));
    StagedJob.run(box, table, new Replaced.Times(Tick.day(1)), Tick.ofDays(NEW, 1));
    expectOnly(box, table, Tick.both(Tick.ofDays(OLD, 0, 2), Tick.ofDays(NEW, 1)));
  }

  private static void dynamic(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.create(Tick.table(box.name("t"), QwpType.TIMESTAMP_NANOS));
    box.write(table, Tick.ofDays(OLD, 0, 1, 2));
    StagedJob.run(
        box,
        table,
        new Replaced.Touched(ZoneOffset.UTC, Replaced.Column.NAMED),
        Tick.ofDays(NEW, 0, 2, 3));
    expectOnly(box, table, Tick.both(Tick.ofDays(OLD, 1), Tick.ofDays(NEW, 0, 2, 3)));
  }

  private static void upsert(Sandbox box) throws SqlFailure, InterruptedException {
    List<Tick> old = Tick.ofDays(OLD, 0);
    String table = box.tableWith(old, "k");
    List<Tick> morning = Tick.ofDays(NEW, 0).subList(0, 2);
    TimeRanges times = TimeRanges.of(old.get(0).time(), old.get(2).time());
    StagedJob.run(box, table, new Replaced.Times(times), morning);
    expectOnly(box, table, Tick.both(morning, old.subList(2, old.size())));
  }

  private static void delete(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(Tick.ofDays(OLD, 0, 1, 2));
    StagedJob.delete(box, table, Tick.day(1));
    expectOnly(box, table, Tick.ofDays(OLD, 0, 2));
    StagedJob.delete(box, table, TimeRanges.all());
    expectOnly(box, table, List.of());
  }

  private static void conflicts(Sandbox box) throws SqlFailure, InterruptedException {
    StagingSql db = box.db();
    String table = box.tableWith(Tick.ofDays(OLD, 0, 1), "k");
    TableDescription described = db.require(table);
    Checksums sums = Checksums.of(db, described, RowSet.of(TimeRanges.all()), PartitionUnit.DAY);
    LogWindow window = new LogWindow(db, described, null);
    List<Tick> ofOther = Tick.ofDays(300, 0);
    try (StagedJob job = StagedJob.replacing(box, table, new Replaced.Times(Tick.day(0)))) {
      job.prepared().guardWithMarkNamedAfterTable(Tick.day(0));
      StagedJob.Filled filled = job.stage(Tick.ofDays(NEW, 0), false);
      box.write(table, ofOther);
      Expect.refused(
          "a write whose input another writer has changed",
          filled::commit,
          ErrorCode.TABLE_MISMATCH);
    }
    expectOnly(box, table, Tick.both(ofOther, Tick.ofDays(OLD, 1)));
    Expect.that(
        sums.stillHold(db, Tick.day(1)), "the same checksum for an unchanged day", "another");

    box.write(table, Tick.ofDays(NEW, 0));
    Expect.equal(
        "the result of an upsert that has merged another writer's rows",
        LogWindow.Interference.CONFLICT,
        window.afterUpsert(Tick.day(0), ofOther.size(), ofOther.size()));
    Expect.equal(
        "the merged rows in tables()",
        2L * ofOther.size(),
        LogWindow.Counts.of(db, described).merged());
  }
}
