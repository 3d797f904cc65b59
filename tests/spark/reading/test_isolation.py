"""One scan reads one table, and a write never reads its own rows."""

from __future__ import annotations

import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.harness.relay import Relay
from tests.harness.spark import feed
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark
DAY = "INTERVAL 24 HOURS"


def create(server, table, rows=600):
    """Six days of rows."""
    server.sql(
        f"CREATE TABLE {table} AS (SELECT ((x - 1) * 864000000)::timestamp ts, x n"
        f" FROM long_sequence({rows})) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )


@pytest.fixture
def read(spark, server, table):
    create(server, table)

    def load(**options):
        chosen = {"addr": server.addr, "table": table, "tasks": 6, **options}
        return spark.read.format("questdb-sf").options(**chosen).load()

    return load


def append(frame, server, table):
    frame.write.format("questdb-sf").options(addr=server.addr, table=table).mode("append").save()


def test_tasks_do_not_mix_two_tables(read, server, table):
    rows = read().toLocalIterator()
    whole = read(tasks=1)
    assert next(rows).n == 1
    assert len(whole.collect()) == 600
    server.sql(f"DROP TABLE {table}")
    create(server, table, 500)
    with pytest.raises(Exception, match="READ_INTERRUPTED"):
        list(rows)
    assert len(whole.collect()) == 500


def test_tasks_follow_a_table_that_is_replaced_after_planning(read, server, table):
    planned = read().rdd
    assert planned.getNumPartitions() == 6
    server.sql(f"DROP TABLE {table}")
    create(server, table, 700)
    assert [row.n for row in planned.collect()] == list(range(1, 701))


def test_a_second_action_follows_a_replaced_table(spark, read, server, table):
    spark.conf.set("spark.sql.adaptive.enabled", False)  # It may fill a whole cache at once.
    frame, partly_cached = read(), read(tasks=5).cache()
    try:
        assert len(frame.collect()) == 600
        assert partly_cached.first().n == 1
        server.sql(f"DROP TABLE {table}")
        create(server, table, 700)
        assert [row.n for row in frame.collect()] == list(range(1, 701))
        with pytest.raises(Exception, match="READ_INTERRUPTED"):
            partly_cached.collect()
    finally:
        spark.conf.unset("spark.sql.adaptive.enabled")
        partly_cached.unpersist()


@pytest.mark.oldest_spark
@pytest.mark.parametrize("way", ["format", "other address", "rdd", "catalog", "not adaptive"])
def test_a_write_gets_the_rows_from_before_it(spark, read, server, table, way):
    source = read(addr=f"localhost:{server.port}") if way == "other address" else read()
    if way == "rdd":
        source = type(source)(
            spark._jsparkSession.createDataFrame(source._jdf.rdd(), source._jdf.schema()), spark
        )
    later = source.selectExpr(f"ts + {DAY} AS ts", "n")
    if way == "catalog":
        name = f"spark.sql.catalog.own_{table}"
        spark.conf.set(name, "org.questdbsf.spark.QuestDbCatalog")
        spark.conf.set(f"{name}.addr", server.addr)
        spark.conf.set(f"{name}.tasks", "6")
        spark.sql(f"INSERT INTO own_{table}.{table} SELECT ts + {DAY}, n FROM own_{table}.{table}")
    else:
        spark.conf.set("spark.sql.adaptive.enabled", way != "not adaptive")
        try:
            append(later, server, table)
        finally:
            spark.conf.unset("spark.sql.adaptive.enabled")
    server.assert_count(table, 1200)


def test_a_copy_to_another_table_gets_no_shuffle(spark, read, server, table):
    def stages(target):
        spark.sparkContext.setJobGroup(target, target)
        append(read().selectExpr(f"ts + {DAY} AS ts", "n"), server, target)
        spark.sparkContext._jsc.clearJobGroup()
        spark.sparkContext._jsc.sc().listenerBus().waitUntilEmpty()
        tracker = spark.sparkContext.statusTracker()
        jobs = map(tracker.getJobInfo, tracker.getJobIdsForGroup(target))
        # A slow lookup has a job too, without tasks.
        return sum(tracker.getStageInfo(max(job.stageIds)).numTasks > 0 for job in jobs)

    create(server, f"{table}_copy", 1)
    assert stages(table) == stages(f"{table}_copy") + 1


def test_a_micro_batch_gets_the_rows_from_before_it(spark, read, server, table, tmp_path):
    one = feed(tmp_path / "feed", batches=1, size=1).stream(spark).select("id")
    later = read().join(one.hint("broadcast"), one.id >= 0).selectExpr(f"ts + {DAY} AS ts", "n")
    query = (
        later.writeStream.format("questdb-sf")
        .options(addr=server.addr, table=table, timestamp="ts")
        .option("checkpointLocation", str(tmp_path / "checkpoint"))
        .start()
    )
    query.processAllAvailable()
    server.assert_count(table, 1200)


def test_rows_that_spark_has_lost_are_not_read_again(spark, read, server, table, tmp_path):
    scheduler = spark.sparkContext._jsc.sc().dagScheduler()  # Py4J cannot inspect SparkEnv.
    fields = scheduler.getClass().getDeclaredFields()
    field = next(field for field in fields if field.getName().endswith("mapOutputTracker"))
    field.setAccessible(True)
    tracker = field.get(scheduler)
    jobs, release = spark.sparkContext.statusTracker(), str(tmp_path / "release")

    def occupy_a_core(_):
        while not Path(release).exists():
            time.sleep(0.05)

    def hold_frames(data):
        if data[0] == 0x82 and len(data) > 1000:  # a binary WebSocket message with rows
            waits.set()
            goes_on.wait()
        return data

    waits, goes_on = threading.Event(), threading.Event()
    with Relay(server) as relay, ThreadPoolExecutor(2) as pool:
        relay.before = hold_frames
        relay.open()
        try:
            pool.submit(spark.sparkContext.parallelize([0], 1).foreach, occupy_a_core)
            eventually("one core is left", jobs.getActiveJobsIds)
            shuffle = spark.sparkContext._jsc.sc().newShuffleId() + 1
            writer = read().write.format("questdb-sf").mode("append").option("timestamp", "ts")
            job = pool.submit(writer.options(addr=relay.addr, table=table, atomic="off").save)
            eventually("all is read", lambda: tracker.getNumAvailableOutputs(shuffle) == 6, 30)
            eventually("the first of two tasks waits for the server", waits.is_set, 30)
            tracker.unregisterAllMapAndMergeOutput(shuffle)
            goes_on.set()
            assert "READ_INTERRUPTED" in str(job.exception())
        finally:
            goes_on.set()
            Path(release).touch()
            spark.sparkContext.cancelAllJobs()
    assert server.settled_count(table) < 1200
