"""A job can run again: ranges of time, the dynamic mode, atomic appends and versions."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from urllib.parse import parse_qs, urlsplit

import pytest

from questdb_sf.spark import on_event
from tests.harness.relay import Relay
from tests.harness.spark import feed, finish, keyed, time_zone, write_stream
from tests.harness.waiting import eventually
from tests.harness.warning_codes import heard
from tests.spark.catalog.test_overwrite import tables

pytestmark = pytest.mark.spark
THIRD = "ts >= '2026-01-03' AND ts < '2026-01-04'"
MODE = "spark.sql.sources.partitionOverwriteMode"


class Days:
    """A table of five days, with the value 1 in each hour. Its catalog goes through a relay."""

    def __init__(self, spark, server, table, relay):
        self.spark, self.server, self.table, self.relay = spark, server, table, relay
        self.name = f"c_{table}.{table}"
        spark.conf.set(f"spark.sql.catalog.c_{table}", "org.questdbsf.spark.QuestDbCatalog")
        spark.conf.set(f"spark.sql.catalog.c_{table}.addr", relay.addr)

    def create(self, unit="DAY", rest="", time="TIMESTAMP", hours=120):
        self.server.sql(
            f"CREATE TABLE {self.table} (ts {time}, v LONG) TIMESTAMP(ts) PARTITION BY {unit} WAL {rest}"
        )
        self.server.sql(
            f"INSERT INTO {self.table} SELECT timestamp_sequence('2026-01-01', 3600000000L), 1"
            f" FROM long_sequence({hours})"
        )

    def row(self, value, day=3):
        return self.spark.sql(f"SELECT TIMESTAMP '2026-01-0{day} 08:00' ts, {value}L v")

    def replace(self, frame, condition=THIRD):
        from pyspark.sql.functions import expr

        frame.writeTo(self.name).overwrite(expr(condition))

    def save(self, frame, mode, **options):
        writer = frame.write.format("questdb-sf").mode(mode).option("allow_truncate", "on")
        writer.options(addr=self.relay.addr, table=self.table, **options).save()

    def sums(self):
        self.server.settled_count(self.table)
        return [v for _, v in self.server.sql(f"SELECT ts, sum(v) FROM {self.table} SAMPLE BY 1d")]

    def left(self):
        return tables(self.server, f"{self.table}_staging")

    def once_before(self, words, act):
        """Runs ``act`` just before the next request with these words reaches the server."""

        def before(data):
            if words in data:
                self.relay.before = lambda later: later
                act(data)
            return data

        self.relay.before = before

    def lose_answer(self, request):
        self.server.sql(parse_qs(urlsplit(request.decode().split()[1]).query)["query"][0])
        raise ConnectionResetError


def lose_request(_):
    raise ConnectionResetError


@pytest.fixture
def days(spark, server, table):
    with Relay(server) as relay:
        relay.open()
        yield Days(spark, server, table, relay)


@contextmanager
def dynamic(spark):
    spark.conf.set(MODE, "dynamic")
    try:
        yield
    finally:
        spark.conf.unset(MODE)


@pytest.mark.oldest_spark
def test_every_spelling_replaces_one_day(spark, days):
    days.create()
    name = days.name

    def check(value, write):
        frame = days.row(value)
        frame.createOrReplaceTempView("fresh")
        write(frame)
        assert days.sums() == [24, 24, value, 24, 24]

    def overwriting(frame, **options):
        return frame.write.mode("overwrite").options(**options)

    check(1, days.replace)
    check(2, lambda f: days.replace(f, "to_date(ts) = '2026-01-03'"))
    check(12, lambda f: days.replace(f, "date_trunc('day', ts) = '2026-01-03'"))
    check(3, lambda _: spark.sql(f"INSERT INTO {name} REPLACE WHERE {THIRD} TABLE fresh"))
    check(4, lambda f: f.writeTo(name).overwritePartitions())
    check(5, lambda f: days.save(f, "overwrite", partitionOverwriteMode="DYNAMIC"))
    check(6, lambda f: overwriting(f, partitionOverwriteMode="dynamic").insertInto(name))
    check(7, lambda f: overwriting(f, **{"overwrite-mode": "dynamic"}).saveAsTable(name))
    with dynamic(spark):
        check(8, lambda f: days.save(f, "overwrite"))
        check(9, lambda f: overwriting(f).saveAsTable(name))
        check(10, lambda _: spark.sql(f"INSERT OVERWRITE {name} TABLE fresh"))
        check(10, lambda f: overwriting(f.limit(0)).insertInto(name))
        spark.sql(f"CREATE OR REPLACE TABLE {name} USING questdb AS TABLE fresh")
        assert days.sums() == [10]
        days.save(days.row(11, day=1), "overwrite", partitionOverwriteMode="static")
    assert (days.sums(), days.left()) == ([11], [])


def test_the_dynamic_mode_keeps_days_that_share_a_partition(spark, days):
    days.create("WEEK")
    with dynamic(spark):
        days.row(7).write.insertInto(days.name, overwrite=True)
    assert days.sums() == [24, 24, 7, 24, 24]
    spark.sql(f"CREATE TABLE {days.name}_hidden (day DATE)")
    with pytest.raises(Exception, match="needs rows with their own times"):
        spark.sql("SELECT current_date() day").writeTo(f"{days.name}_hidden").overwritePartitions()


@pytest.mark.parametrize("value", [1, -(2**63)])
def test_a_first_run_keeps_the_day_of_another(spark, days, value):
    other = f"INSERT INTO {days.table} VALUES ('2026-01-04', 9)"
    days.once_before(b"ADD+COLUMN", lambda _: days.server.sql(other))
    outcome = pytest.raises(Exception, match="VALUE_INVALID") if value < 0 else nullcontext()
    with dynamic(spark), outcome:
        days.row(value).write.saveAsTable(days.name, mode="overwrite", timestamp="ts")
    assert days.sums() == ([9] if value < 0 else [1, 9])


def test_the_dynamic_mode_needs_a_declared_column(spark, days):
    def night(day):
        return spark.sql(f"SELECT id, DATE '2026-01-0{day}' day FROM range(3)").write

    named = f"{days.name}_named"
    with dynamic(spark):
        night(1).saveAsTable(days.name, mode="overwrite")
        night(1).saveAsTable(named, mode="overwrite", partitionBy="day")
        night(2).saveAsTable(named, mode="overwrite")
        with pytest.raises(Exception, match=r"CONFIG_MISSING.*column 'day'.*keep 3"):
            night(2).saveAsTable(days.name, mode="overwrite")
        spark.sql(f"INSERT OVERWRITE {days.name} PARTITION (day) SELECT 9, DATE '2026-01-02'")
    assert [spark.table(table).count() for table in (days.name, named)] == [4, 6]


def test_a_day_is_repaired_beside_rows_for_another(spark, days):
    def beside(time):
        other = f"INSERT INTO {days.table} VALUES ('2026-01-0{time}', 100)"
        days.once_before(b"SELECT+_staged_row", lambda _: days.server.sql(other))

    days.create()
    doubled = spark.table(days.name).where(THIRD).selectExpr("ts", "v * 2 v")
    beside("5T01:30")
    doubled.writeTo(days.name).overwritePartitions()
    beside("4T01:30")  # The job replaces that day without having read it.
    days.replace(doubled, "ts >= '2026-01-03' AND ts < '2026-01-05'")
    beside("3T01:30")
    with pytest.raises(Exception, match="since that read"):
        doubled.writeTo(days.name).overwritePartitions()
    assert days.sums() == [24, 24, 196, 124]


def test_each_refusal_names_what_works(days):
    days.create(rest="DEDUP UPSERT KEYS(ts)")
    with pytest.raises(Exception, match=r"CONFIG_CONFLICT.*Remove them from an overwrite"):
        days.row(1).write.saveAsTable(days.name, mode="overwrite", txnAppId="x", txnVersion=1)


def test_skip_keys_cannot_keep_the_newest_version(days):
    def as_skip(data):  # Each text keeps its length.
        build = b"Information: QuestDB "
        newer = re.sub(build + b"[^,]+", lambda old: (build + b"10.2.0").ljust(len(old[0])), data)
        return newer.replace(b"DEDUP UPSERT", b"DEDUP   SKIP")

    days.create(rest="DEDUP UPSERT KEYS(ts)")
    days.relay.before = as_skip
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*SKIP KEYS"):
        days.save(days.row(1), "append", version_column="v")


def test_what_would_touch_other_rows_is_refused(spark, days):
    days.create()
    with pytest.raises(Exception, match=r"VALUE_INVALID.*outside"):
        days.replace(days.row(1).union(days.row(1, day=4)))
    with pytest.raises(Exception, match=r"VALUE_INVALID.*do not match .* v = 1"):
        days.replace(days.row(2), "v = 1")
    days.server.sql(f"ALTER TABLE {days.table} ADD COLUMN x BINARY")
    nested = " OR (".join(f"v = {n}" for n in range(66)) + ")" * 65
    for condition, words in (
        ("v = 1 AND x IS NULL", "SPARK_UNSUPPORTED.*where x IS NULL: .*designated"),
        ("v = 1 OR hour(ts) = 3", "SPARK_UNSUPPORTED.*HOUR"),
        ("v = 1 AND string(v) RLIKE '2'", "cannot translate .*RLIKE.* Combine these"),
        ("v IN (SELECT id FROM range(2))", "SPARK_UNSUPPORTED.*subquery.*no deduplication keys"),
        ("month(ts) = 1", "SPARK_UNSUPPORTED.*at most 100 years.*Add the year"),
        (nested, "SPARK_UNSUPPORTED.*65 levels.*limit is 64"),
    ):
        with pytest.raises(Exception, match=words):
            spark.sql(f"DELETE FROM {days.name} WHERE {condition}")
    assert (days.sums(), days.left()) == ([24] * 5, [])


@pytest.mark.oldest_spark
def test_a_local_day_and_any_exact_condition(spark, days):
    days.create()
    days.server.sql(f"INSERT INTO {days.table} VALUES ('2026-01-01', NULL)")
    spark.sql(f"ALTER TABLE {days.name} ADD COLUMN padded CHAR(3)")
    with pytest.raises(Exception, match=r"SPARK_UNSUPPORTED.*CHAR\(n\)"):
        spark.sql(f"DELETE FROM {days.name} WHERE padded <> 'a'")
    with time_zone(spark, "America/New_York"):
        days.replace(days.row(100), "to_date(ts) = '2026-01-03' AND V > 0")
        assert days.sums() == [24, 24, 105, 19, 24]
        spark.sql(f"DELETE FROM {days.name} WHERE NOT (v > 1 OR ts >= '2026-01-05')")
    assert days.server.sql(f"SELECT count(), sum(v) FROM {days.table}") == [[21, 119]]
    # Too long for a URL.
    lists = (f"v IN {(100, *range(n * 10**18, n * 10**18 + 720))}" for n in (1, 2))
    spark.sql(f"DELETE FROM {days.name} WHERE {' OR '.join(lists)}")
    assert (days.sums()[-1], days.server.count(days.table), days.left()) == (19, 20, [])


@pytest.mark.oldest_spark
def test_a_cached_table_loses_the_rows_of_the_usual_conditions(spark, days):
    """``ExactConditionsTest`` and ``TimeConditionTest`` have the rules; Spark must pass them on."""
    days.create()
    days.server.sql(f"ALTER TABLE {days.table} ADD COLUMN f FLOAT")
    days.server.sql(
        f"INSERT INTO {days.table} VALUES ('2026-01-01', 1, 1e-11), ('2026-01-01', 1, 0)"
    )
    condition = (
        f"(f > 0 AND NOT f = 0.1 AND v IN {tuple(range(5000))}) OR (year(TS) = 2026 AND day(ts) = 2)"
        " OR date_format(ts, 'yyyy-MM-dd') >= '2026-01-05' OR date_trunc('day', ts) <=> '2026-01-03'"
        " OR to_date(ts) IN ('2026-01-06', '2026-01-07')"
    )
    try:
        spark.sql(f"CACHE TABLE {days.name}")
        kept = spark.table(days.name).where(f"({condition}) IS NOT TRUE").count()
        spark.sql(f"DELETE FROM {days.name} WHERE {condition}")
        assert spark.catalog.isCached(days.name)
        assert (kept, spark.table(days.name).count(), days.left()) == (49, 49, [])
    finally:
        spark.catalog.clearCache()


@pytest.mark.oldest_spark
def test_replace_where_applies_or_fails(spark, days):
    from pyspark.sql.functions import expr

    local_day = "date_trunc('day', ts) BETWEEN '2026-01-03' AND '2026-01-03'"

    def writer(value, mode="overwrite", condition=local_day):
        return days.row(value).write.mode(mode).option("replaceWhere", condition)

    def to_table(value):
        return days.row(value).writeTo(days.name).option("replaceWhere", local_day)

    with time_zone(spark, "Asia/Kolkata"), dynamic(spark):
        writer(1).saveAsTable(days.name, partition_by="DAY")
        for value, write in enumerate(
            (
                lambda v: days.save(days.row(v), "overwrite", replaceWhere=local_day),
                lambda v: writer(v).saveAsTable(days.name),
                lambda v: writer(v).insertInto(days.name),
                lambda v: to_table(v).createOrReplace(),
            )
        ):
            # Each way must remove this row of its local day, and keep that of another day.
            days.server.sql(
                f"INSERT INTO {days.table} VALUES ('2026-01-02T19', 9), ('2026-01-05', 1)"
            )
            write(value)
            assert days.sums() == [value, value + 1]
        for words, write in (
            ("CONFLICT.*only to an overwrite", lambda: writer(9, "append").saveAsTable(days.name)),
            (
                "CONFLICT.*only to an overwrite",
                lambda: writer(9, "error").saveAsTable(f"{days.name}2"),
            ),
            ("CONFLICT.*cannot be combined", lambda: to_table(9).overwritePartitions()),
            ("CONFLICT.*cannot be combined", lambda: to_table(9).overwrite(expr("v = 9"))),
            (
                "INVALID_VALUE.*absent",
                lambda: writer(9, condition="absent = 1").insertInto(days.name),
            ),
            (
                "UNSUPPORTED.*subquery",
                lambda: writer(9, condition="v IN (SELECT 9)").insertInto(days.name),
            ),
        ):
            with pytest.raises(Exception, match=words):
                write()
    assert (days.sums(), days.left()) == ([3, 4], [])


def test_all_obey_allow_truncate(spark, days):
    days.create()
    spark.conf.set(f"spark.sql.catalog.c_{days.table}.allow_truncate", "off")
    for statement in (
        "TRUNCATE TABLE {0}",
        f"DELETE FROM {{0}} WHERE {THIRD}",
        "DELETE FROM {0} WHERE v = 1",
        f"INSERT INTO {{0}} REPLACE WHERE {THIRD} TABLE {{0}} LIMIT 0",
    ):
        with pytest.raises(Exception, match="allow_truncate=on"):
            spark.sql(statement.format(days.name))


def test_a_local_day_on_hours_and_on_dates(spark, days):
    days.create("HOUR", hours=32)
    with time_zone(spark, "America/New_York"):
        days.replace(days.row(100, day=1), "to_date(ts) = '2026-01-01'")
        assert days.sums() == [105, 3]
        if spark.conf.get("spark.sql.ansi.enabled") == "true":  # otherwise Spark passes on no cast
            listed = "to_date(ts) IN (DATE '2025-12-31', DATE '2026-01-02')"
            spark.sql(f"DELETE FROM {days.name} WHERE {listed}")
            assert days.sums() == [100]
        dates = f"{days.name}_dates"
        spark.sql(f"CREATE TABLE {dates} (d DATE, v INT) PARTITIONED BY (days(d))")
        spark.sql(f"INSERT INTO {dates} SELECT DATE '2026-01-01' + int(id), 1 FROM range(3)")
        spark.sql("SELECT DATE '2026-01-02' d, 2 v").writeTo(dates).overwritePartitions()
        spark.sql(f"DELETE FROM {dates} WHERE d = '2026-01-03'")
        assert [row.v for row in spark.table(dates).collect()] == [1, 2]


def test_delete_and_truncate_in_nanoseconds(spark, days):
    days.create(time="TIMESTAMP_NS")
    second, day = 1767312000 * 10**9, 86400 * 10**9
    spark.sql(f"DELETE FROM {days.name} WHERE NOT ts BETWEEN {second} AND {second + 2 * day - 1}")
    assert days.sums() == [24, 24]
    spark.sql(f"TRUNCATE TABLE {days.name}")
    assert days.sums() == []


def test_a_lost_answer_is_made_up_for(days):
    days.create()
    for value, words in enumerate((b"DROP+PARTITION", b"INSERT+ATOMIC")):
        days.once_before(words, days.lose_answer)
        days.replace(days.row(value))
        assert (days.sums(), days.left()) == ([24, 24, value, 24, 24], [])


@pytest.mark.nightly
def test_the_next_write_finishes_one_that_emptied_its_range(spark, days):
    days.create()
    days.once_before(b"INSERT+ATOMIC", lose_request)
    corrected = spark.table(days.name).where(THIRD).selectExpr("ts", "2L AS v")
    with pytest.raises(Exception, match="new rows are kept in") as caught:
        days.replace(corrected)
    assert days.sums() == [24] * 4 and days.left()[0] in str(caught.value)
    days.replace(corrected)
    assert (days.sums(), days.left()) == ([24, 24, 48, 24, 24], [])


@pytest.mark.nightly
def test_a_live_write_keeps_its_tables(days):
    days.create()
    days.once_before(
        b"INSERT+ATOMIC", lambda _: days.replace(days.row(2, day=4), "ts >= '2026-01-04'")
    )
    days.replace(days.row(1))
    assert (days.sums(), days.left()) == ([24, 24, 1, 2], [])


def test_an_atomic_append_is_all_or_nothing(spark, days):
    days.create()
    rows = spark.range(0, 40, 1, 2).selectExpr("TIMESTAMP '2026-01-05' ts", "id v")
    with pytest.raises(Exception, match="VALUE_INVALID"):
        days.save(rows.selectExpr("if(v < 39, ts, null) ts"), "append", atomic="on", frame_rows=5)
    with pytest.raises(Exception, match=r"LIMIT_EXCEEDED.*atomic_max_bytes"):
        days.save(rows, "append", atomic="on", atomic_max_bytes=800)
    days.save(rows.selectExpr("ts", "1L v", "date(ts) added"), "append", atomic="on")
    assert (days.sums()[-1], days.left()) == (64, [])
    assert spark.table(days.name).dtypes[2:] == [("added", "date")]


def test_an_atomic_append_with_a_version_restores_a_dead_overwrite(days):
    def vanish(request):
        days.relay.before = lose_request
        lose_request(request)

    days.create()
    days.once_before(b"INSERT+ATOMIC", vanish)
    with pytest.raises(Exception, match="may lack rows"):
        days.save(days.row(2), "overwrite", replaceWhere=THIRD, reconnect_max_duration_millis=1000)
    days.relay.before = lambda data: data
    days.save(days.row(7, day=5), "append", atomic="on", txnAppId=days.table, txnVersion=1)
    assert days.sums() == [24, 24, 2, 24, 31]


@pytest.mark.nightly
def test_a_restart_after_an_atomic_append_leaves_no_doubt(days):
    def restart(request):
        down = iter([True] * 5)
        days.relay.before = lambda data: lose_request(data) if next(down, False) else data
        lose_request(request)

    days.create()
    days.once_before(b"DROP+TABLE", restart)
    days.save(days.row(7), "append", atomic="on")
    assert (days.sums(), days.left()) == ([24, 24, 31, 24, 24], [])


@pytest.mark.nightly
def test_an_unknown_outcome_is_said(days):
    def vanish(request):
        days.relay.before = lose_request
        days.lose_answer(request)

    days.create()
    days.once_before(b"INSERT+ATOMIC", vanish)
    for _ in range(2):
        with pytest.raises(Exception, match="OUTCOME_UNKNOWN"):
            days.save(days.row(100), "append", atomic="on", reconnect_max_duration_millis=2000)
        days.relay.before = lambda data: data
        assert days.sums()[2] == 124
    days.server.sql(f"DROP TABLE {days.left()[0]}")
    days.save(days.row(100), "append", atomic="on")
    assert (days.sums()[2], days.left()) == (224, [])


@pytest.mark.parametrize(
    ("keys", "time"), [("", "ts"), ("DEDUP UPSERT KEYS(ts, v)", "ts"), ("", "now()")]
)
def test_resent_rows_and_failed_attempts_do_not_count(spark, days, keys, time):
    def repeat(_):
        [staging] = days.left()
        days.server.sql(
            f"INSERT INTO {staging} SELECT {time}, v, _staged_row FROM {staging}"
            f" UNION ALL SELECT ts, 1000, _staged_row + {1 << 60} FROM {staging}"
        )
        days.server.settled_count(staging)

    days.create(rest=keys)
    before = days.server.sql(f"SHOW CREATE TABLE {days.table}")
    days.once_before(b"SELECT+_staged_row", repeat)
    rows = spark.range(0, 4, 1, 2).selectExpr("timestamp_seconds(0) ts", "id % 2 v")
    days.save(rows if time == "ts" else rows.drop("ts"), "overwrite")
    assert (sum(days.sums()), days.left()) == (1 if keys else 2, [])
    assert days.server.sql(f"SHOW CREATE TABLE {days.table}") == before


@pytest.mark.parametrize("moment", [b"=CREATE+TABLE", b"RENAME+TABLE", None])
def test_an_overwrite_does_not_undo_another_write(spark, days, moment):
    def insert(_):
        days.server.sql(f"INSERT INTO {days.table} VALUES ('2026-01-05', 100)")

    days.create()
    rows = spark.table(days.name).selectExpr("ts", "v * 2 v").repartition(2)
    if moment:
        days.once_before(moment, insert)
    else:
        insert(rows.cache().count())
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*since that read"):
        days.save(rows, "overwrite")
    rows.unpersist()
    assert days.sums()[-1] == 124


def test_detached_partitions_and_similar_tables_stay(days):
    days.create()
    own = [f"{days.table}_staging_{i}{end}" for i in ("20240101", "a" * 13) for end in ("", "_old")]
    for name in own:
        days.server.sql(f"CREATE TABLE {name} (LIKE {days.table})")
    days.server.sql(f"ALTER TABLE {days.table} DETACH PARTITION LIST '2026-01-01'")
    with pytest.raises(Exception, match=r"detached partitions \[2026-01-01"):
        days.save(days.row(1), "overwrite")
    days.replace(days.row(1), "ts >= '1900-01-01'")
    assert (days.sums(), days.left()) == ([1], own)
    detached = f"SELECT numRows FROM table_partitions('{days.table}') WHERE detached"
    assert days.server.sql(detached) == [[24]]


@pytest.mark.oldest_spark
def test_a_repeated_micro_batch_says_that_it_restores_deleted_rows(spark, days, tmp_path):
    """``RemovalCheckTest`` has the rules; Spark must tell that a batch is repeated."""
    source, events = feed(tmp_path / "feed", 1, size=2), []
    options = keyed(days.server.addr, tmp_path, "ack", table=days.table)

    def write(batch, _):
        batch.write.format("questdb-sf").save(mode="append", **options)

    def run():
        writer = source.stream(spark).writeStream.foreachBatch(write).trigger(availableNow=True)
        finish(writer.start(checkpointLocation=str(tmp_path / "checkpoint")))

    with on_event(spark, events.append):
        run()
        days.server.sql(f"TRUNCATE TABLE {days.table}")
        source.add([{"id": 2, "ts": "2026-01-05T00:00:00Z"}])
        run()
        days.server.sql(f"TRUNCATE TABLE {days.table}")
        for file in tmp_path.glob("checkpoint/commits/*1*"):
            file.unlink()
        run()
        eventually("the warning", lambda: any(one.kind == "warning" for one in events))
    days.server.assert_rows(days.table, "id", [[2]])
    [warning] = [one.message for one in events if one.kind == "warning"]
    assert heard(events, "DELETED_ROWS_MAY_RETURN") == [warning]
    assert "Micro-batch 1 " in warning and f"'{days.table}'" in warning


def test_replace_takes_the_types_that_spark_shows_and_new_columns(spark, server, days):
    server.sql(
        f"CREATE TABLE {days.table} (ts TIMESTAMP_NS, s SYMBOL INDEX, u UUID, b SHORT, d DATE, t STRING)"
        " TIMESTAMP(ts) PARTITION BY HOUR TTL 9 YEARS WAL DEDUP UPSERT KEYS(ts, s)"
    )
    columns = f"SELECT type, indexed, upsertKey FROM table_columns('{days.table}')"
    before = server.sql(columns)
    row = spark.sql(
        "SELECT 1767312000000000001 ts, 'a' s, uuid() u, 1S b, TIMESTAMP '2026-01-01 08:00' d, 't' t"
    )
    row.write.saveAsTable(days.name, mode="overwrite")
    assert server.sql(columns) == before
    wider = row.drop("t").selectExpr("*", "DATE '2026-01-01' day")
    wider.writeTo(days.name).createOrReplace()
    assert server.sql(columns) == [*before[:-1], ["TIMESTAMP", False, False]]
    assert spark.table(days.name).collect() == wider.collect()


def test_the_newest_version_wins(spark, server, days, tmp_path):
    server.sql(
        f"CREATE TABLE {days.table} (ts TIMESTAMP, k LONG, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
        " DEDUP UPSERT KEYS(ts, k)"
    )

    def versions(ids, newest):
        return ids.selectExpr("timestamp_seconds(0) ts", "id % 10 k", f"{newest} - id DIV 10 v")

    ids = spark.range(0, 60, 1, 3)
    days.save(versions(ids, 10), "append", version_column="v")
    assert days.sums() == [100]
    writer = versions(ids, 20).toDF("a", "v", "c").write.option("version_column", "v")
    writer.insertInto(days.name, overwrite=True)
    assert days.sums() == [200]
    stream = versions(feed(tmp_path / "feed", batches=1, size=60).stream(spark), 30)
    options = {"addr": server.addr, "table": days.table, "timestamp": "ts", "version_column": "v"}
    finish(write_stream(stream, tmp_path / "checkpoint", options, availableNow=True))
    assert days.sums() == [300]
    with pytest.raises(Exception, match="version_column with commit_on=store"):
        days.save(ids, "append", version_column="v", commit_on="store", sf_dir=str(tmp_path))
    server.sql(f"ALTER TABLE {days.table} DEDUP DISABLE")
    server.settled_count(days.table)
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*DEDUP"):
        days.save(versions(ids, 10), "append", version_column="v")


def test_a_delete_obeys_the_limit_for_an_outage(spark, days):
    days.create()
    spark.conf.set(f"spark.sql.catalog.c_{days.table}.reconnect_max_duration_millis", "300")
    days.once_before(b"materialized_views", lambda _: days.relay.close())
    with ThreadPoolExecutor() as pool:
        delete = pool.submit(spark.sql, f"DELETE FROM {days.name} WHERE {THIRD}")
        assert "CONNECT_FAILED" in str(delete.exception(timeout=45))
    assert days.sums() == [24] * 5


def test_speculation_alone_does_not_fail_repeated_keys_without_the_hidden_column(spark, days):
    days.create(rest="DEDUP UPSERT KEYS(ts, v)")
    days.server.sql(f"ALTER TABLE {days.table} ADD COLUMN _staged_row LONG")
    days.server.await_applied(days.table)
    rows = spark.range(8, numPartitions=2).selectExpr("TIMESTAMP '2026-01-03' ts", "id % 2 v")
    conf = spark._jsc.sc().conf()  # The scheduler has read it already, so it starts no copy.
    conf.set("spark.speculation", "true")
    try:
        where = {"addr": days.server.addr, "timestamp": "ts", "allow_truncate": "on"}
        rows.write.save(days.table, "questdb-sf", "overwrite", allow="ROWS_MERGED", **where)
    finally:
        conf.remove("spark.speculation")
    assert days.server.sql(f"SELECT v FROM {days.table} ORDER BY v") == [[0], [1]]
