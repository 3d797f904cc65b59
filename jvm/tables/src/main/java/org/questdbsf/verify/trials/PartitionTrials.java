package org.questdbsf.verify.trials;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.sender.Sender;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.commit.Removal;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.verify.sandbox.Capability;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.NotOffered;
import org.questdbsf.verify.sandbox.Sandbox;
import org.questdbsf.verify.sandbox.Tick;

/** Where a table's partitions begin and end, and when they go. */
final class PartitionTrials {
  private static final String RANGES =
      "overwrite(condition), REPLACE WHERE, partitionOverwriteMode=dynamic and DELETE";

  private PartitionTrials() {}

  static List<Trial> all() {
    return List.of(
        new Trial(
            "partitions",
            "hourly, weekly, monthly and yearly partitions have the expected boundaries",
            RANGES + " on such tables",
            PartitionTrials::units),
        new Trial(
            "minute-partitions",
            "minute partitions have the expected boundaries",
            "partition_by in minutes",
            PartitionTrials::minutes),
        new Trial(
            "detached-partitions",
            "an overwrite detects a detached partition, which it would delete",
            "mode(\"overwrite\") on tables with detached partitions",
            PartitionTrials::detached),
        new Trial(
            "drop-deadline",
            "DROP PARTITION takes effect before its deadline, and not after it",
            RANGES,
            PartitionTrials::deadline),
        new Trial(
            "ttl",
            "a TTL removes the rows that the connector expects it to",
            "the option ttl, and old rows for a table with a TTL",
            PartitionTrials::ttl));
  }

  private static void units(Sandbox box) throws SqlFailure, InterruptedException {
    for (String unit : List.of("HOUR", "WEEK", "MONTH", "YEAR")) {
      String table = box.create(Tick.table(box.name(unit)).partitionBy(unit));
      dropOne(box, table);
      box.db().drop(table);
    }
  }

  private static void minutes(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.name("t");
    box.requireOffered(
        Tick.table(table).partitionBy("5 MINUTES").createStatement(), Capability.MINUTE_PARTITIONS);
    dropOne(box, table);
  }

  /** Puts a row on each side of a partition's bounds, and drops that partition. */
  private static void dropOne(Sandbox box, String table) throws SqlFailure, InterruptedException {
    TableDescription described = box.db().require(table);
    Partitions partitions = new Partitions(box.db(), described);
    TimeRanges one = partitions.partitionAt(Tick.day(2).start());
    List<Tick> rows =
        Stream.of(one.start().minusNanos(1000), one.start(), one.end().minusNanos(1000), one.end())
            .map(time -> new Tick(time, "k", 1L))
            .toList();
    box.write(table, rows);
    box.db().requireApplied(table);
    TimeRanges filled =
        TimeRanges.union(rows.stream().map(row -> partitions.partitionAt(row.time())).toList());
    Expect.equal("the time ranges in table_partitions()", filled, partitions.filled());
    box.query(Removal.dropUntil(described, one, inTime(box)));
    box.expect("the rows beside a dropped partition", table, List.of(rows.get(0), rows.get(3)));
  }

  private static void detached(Sandbox box) throws SqlFailure, InterruptedException {
    String table = box.tableWith(Tick.ofDays(0, 0, 1));
    box.alter(table, "DETACH PARTITION WHERE " + Tick.day(0).sql(box.db().require(table)));
    Expect.equal(
        "the detached partitions in table_partitions()", 1, box.db().detached(table).size());
    Expect.refused(
        "an overwrite",
        () -> StagedJob.run(box, table, new Replaced.All(), Tick.ofDays(0, 2)),
        ErrorCode.TABLE_MISMATCH);
    box.expect("the attached rows", table, Tick.ofDays(0, 1));
  }

  private static long inTime(Sandbox box) throws SqlFailure, InterruptedException {
    return box.db().nowMicros() + TimeUnit.MILLISECONDS.toMicros(Sandbox.PATIENCE_MILLIS);
  }

  private static void deadline(Sandbox box) throws SqlFailure, InterruptedException {
    for (QwpType time : List.of(QwpType.TIMESTAMP, QwpType.TIMESTAMP_NANOS)) {
      String table = box.create(Tick.table(box.name(time.name()), time));
      box.write(table, Tick.ofDays(0, 0, 1, 2));
      TableDescription described = box.db().require(table);
      box.query(Removal.dropUntil(described, Tick.day(0), box.db().nowMicros() - 1));
      box.expect("all rows after a late drop, with " + time, table, Tick.ofDays(0, 0, 1, 2));
      box.query(Removal.dropUntil(described, Tick.day(1), inTime(box)));
      box.expect("the other days after a drop in time, with " + time, table, Tick.ofDays(0, 0, 2));
    }
  }

  private static void ttl(Sandbox box) throws SqlFailure, InterruptedException {
    box.refusals().countLookups();
    StagingSql db = box.db();
    String table = box.create(Tick.table(box.name("t")).ttl("2 DAYS"));
    TableDescription described = db.require(table);
    if (described.ttl().isEmpty() && db.release().mayHavePolicies()) {
      throw new NotOffered(
          "this server shows no TTL; QuestDB Enterprise converts it to a storage policy",
          ServerTables.definition(box.sql(), box.host(), table).replaceAll("\\s+", " "));
    }
    Expect.equal("the TTL in tables()", "2 DAY", described.ttl().orElse("none"));
    box.write(table, Tick.ofDays(0, 0, 1, 2));
    List<Tick> newest = Tick.ofDays(0, 3, 4);
    box.write(table, newest);
    box.expect("the rows within the TTL", table, Tick.ofDays(0, 2, 3, 4));
    Expect.equal(
        "the expired time range",
        TimeRanges.of(null, Tick.day(2).start()),
        new Partitions(db, described).expired(newest.get(newest.size() - 1).time()));

    Sender sender = box.sender();
    Tick kept = Tick.at(49, 1);
    box.write(sender, table, List.of(Tick.at(47, 1), kept));
    box.expect(
        "the rows after a late one on each side of the TTL",
        table,
        Tick.both(Tick.ofDays(0, 2, 3, 4), List.of(kept)));
    Expect.equal(
        "the rows that the connector counts as expired", 1L, sender.counters().rowsDropped());

    String hourly = box.create(Tick.table(box.name("hourly")).partitionBy("HOUR"));
    for (String unit : List.of("HOUR", "WEEK", "MONTH", "YEAR")) {
      box.alter(hourly, "SET TTL 5 " + unit + "S");
      Expect.equal("the TTL in tables()", "5 " + unit, db.require(hourly).ttl().orElse("none"));
    }
  }
}
