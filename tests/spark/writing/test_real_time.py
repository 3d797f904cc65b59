"""In Real-Time Mode nothing waits for the end of the batch, which no test here ever reaches."""

from __future__ import annotations

import tempfile
import time

import pytest

from questdb_sf.errors import UseError
from questdb_sf.spark import configure, counters, failure, on_event
from tests.harness.spark import ROW, Feed, assert_refused, finish, row
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

TIME = "timestamp_seconds(1767225600) AS ts"


@pytest.fixture
def real_time(spark, server, table, tmp_path):
    """Starts a query on a source of texts. Returns the query, and a function that adds texts."""
    import pyspark
    from pyspark.sql import DataFrame, SparkSession

    if pyspark.__version__ < "4.1":
        with pytest.raises(UseError, match=r"SPARK_UNSUPPORTED.*4\.1"):
            configure(SparkSession.Builder(), real_time=True)
        pytest.skip("Spark has Real-Time Mode from 4.1 on")
    made = configure(SparkSession.Builder(), real_time=True)._options
    settings = {key: value for key, value in made.items() if "realTimeMode" in key}
    # All tasks of a batch run at once, and the session has two cores.
    settings["spark.sql.shuffle.partitions"] = "1"
    partitions = spark.conf.get("spark.sql.shuffle.partitions")
    for key, value in settings.items():
        spark.conf.set(key, value)

    def start(shape, **options):
        checkpoint = tempfile.mkdtemp(dir=tmp_path)
        sql = spark._jvm.org.apache.spark.sql
        memory = sql.execution.streaming.sources.LowLatencyMemoryStream
        source = memory.apply(spark._jsparkSession, 1, sql.Encoders.STRING())
        query = (
            shape(DataFrame(source.toDF(), spark))
            .writeStream.format("questdb-sf")
            .outputMode("update")
            .trigger(realTime="60 minutes")
            .options(addr=server.addr, table=table, timestamp="ts", create_table="on", **options)
            .start(checkpointLocation=checkpoint)
        )

        def add(*texts):
            source.addData(spark._jvm.PythonUtils.toSeq(list(texts)))

        return query, add

    yield start
    for key in settings:
        spark.conf.unset(key)
    spark.conf.set("spark.sql.shuffle.partitions", partitions)


def test_rows_counters_and_letters(spark, server, table, tmp_path, real_time):
    """A stateless query needs no keys and may use store."""
    events = []
    with on_event(spark, events.append):
        query, add = real_time(
            lambda texts: texts.selectExpr("try_cast(value AS BOOLEAN) AS flag", TIME),
            commit_on="store",
            sf_dir=str(tmp_path / "slots"),
            sf_min_free_bytes="0",
            on_row_error="dead_letter",
            dead_letter_dir=str(tmp_path / "letters"),
        )
        add("true", "maybe", "false")
        server.await_count(table, 2)
        add(*["true"] * 1000)
        server.await_count(table, 1002)
        eventually("the counters", lambda: counters(query).rows_written == 1002)
        assert counters(query).rows_dropped == 1
        letter = eventually("an event", lambda: [e for e in events if e.kind == "dead_letter"])
    assert "row 2 of partition 0" in letter[0].message
    [[transactions]] = server.sql(f"SELECT sequencerTxn FROM wal_tables() WHERE name = '{table}'")
    assert transactions < 200


def test_a_failed_lane_ends_a_query_whose_source_is_silent(server, table, real_time):
    query, add = real_time(lambda texts: texts.selectExpr("value", TIME), on_missing_table="fail")
    add("first")
    server.await_count(table, 1)
    server.sql(f"DROP TABLE {table}")
    server.sql(
        f"CREATE TABLE {table} (value DOUBLE[], ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY"
    )
    time.sleep(1)  # only a frame after a pause needs a lookup; the server refuses an earlier one
    add("second")
    with pytest.raises(Exception, match=table) as caught:
        finish(query)
    assert_refused(caught.value, "TABLE_MISMATCH", table)
    assert failure(query).code == "TABLE_MISMATCH"


def counted(texts):
    return texts.selectExpr("value", TIME).groupBy("value", "ts").count()


def test_a_stateful_query_keeps_its_newest_values(server, table, real_time):
    query, _ = real_time(counted)
    with pytest.raises(Exception, match="update_keys") as caught:
        finish(query)
    assert "append" not in failure(caught.value).message
    _, add = real_time(counted, update_keys="value")
    add(*"ab" * 100, "a")
    server.await_count(table, 2)
    newest = [["a", 101], ["b", 100]]
    eventually(
        "the counts", lambda: server.sql(f"SELECT value, count FROM {table} ORDER BY 1") == newest
    )


def test_only_state_in_the_stream_needs_keys(spark, server, table, tmp_path):
    """The rule is the same for micro-batches, and a static side may be an aggregate."""
    source = Feed(tmp_path / "source", ROW)
    source.add([row(n) for n in range(5)])
    static = spark.range(5).groupBy("id").count()
    options = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}

    def write(frame, name):
        writer = frame.writeStream.format("questdb-sf").outputMode("update").options(**options)
        finish(writer.trigger(availableNow=True).start(checkpointLocation=str(tmp_path / name)))

    with pytest.raises(Exception, match=r"CONFIG_MISSING.*update_keys"):
        write(source.stream(spark).dropDuplicates(["id"]), "stateful")
    write(source.stream(spark).join(static.hint("broadcast"), "id"), "stateless")
    server.assert_count(table, 5)
