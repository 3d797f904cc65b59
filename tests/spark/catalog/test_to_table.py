"""A first ``toTable`` creates the table that the format would create, and changes no other."""

from __future__ import annotations

import re
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark.sql.types import StructType

from questdb_sf.spark import await_visible
from tests.harness.spark import Feed, assert_refused, finish
from tests.harness.waiting import PATIENCE_SECONDS

pytestmark = pytest.mark.spark

TIME = "timestamp_seconds(1767225600 + id)"
TS = f"{TIME} AS ts"
MESSAGE = f"to_json(named_struct('ts', {TIME}, 'id', id, 'value', id / 2)) AS value"
JSON = {"json_column": "value", "json_schema": "ts TIMESTAMP, id LONG NOT NULL, value DOUBLE"}
KEYS = {"timestamp": "ts", "dedup_keys": "id"}
NANOS = 1_767_225_600_123_456_789


class Job:
    """A stream of the ids 0, 1 and 1."""

    def __init__(self, spark, server, work):
        self.spark, self.server, self.work = spark, server, work
        self.feed = Feed(work / "source", "id LONG")
        self.feed.add({"id": number} for number in (0, 1, 1))
        self.catalog = f"first_{uuid.uuid4().hex[:8]}"
        spark.conf.set(f"spark.sql.catalog.{self.catalog}", "org.questdbsf.spark.QuestDbCatalog")
        spark.conf.set(f"spark.sql.catalog.{self.catalog}.addr", server.addr)

    def writer(self, columns=(TS, "id"), mode="append", checkpoint="checkpoint", **options):
        rows = self.feed.stream(self.spark).selectExpr(*columns)
        rows = rows if mode == "append" else rows.groupBy(*rows.columns).count()
        writer = rows.writeStream.outputMode(mode).trigger(availableNow=True)
        return writer.options(checkpointLocation=str(self.work / checkpoint), **options)

    def start(self, *arguments, **options):
        return self.writer(*arguments, **options).toTable(f"{self.catalog}.t")

    def without_input(self):
        self.feed = Feed(self.work / "empty", "id LONG")

    def shown(self, table="t"):
        """The table's statement, the types that a read gives, and its rows without their ids."""
        self.server.await_applied(table)
        statement = self.server.sql(f"SHOW CREATE TABLE {table}")[0][0].split("(", 1)[1]
        frame = self.spark.table(f"{self.catalog}.{table}")
        return statement, frame.schema, sorted(frame.drop("sf_row_id").collect())

    def properties(self):
        return dict(self.spark.sql(f"SHOW TBLPROPERTIES {self.catalog}.t").collect())


@pytest.fixture
def job(spark, server, tmp_path):
    return Job(spark, server, tmp_path)


# Spark sorts or groups the rows of these streams. StreamCreationTest has the other shapes.
SHAPES = {
    "json exactly once": ([MESSAGE], JSON | {"exactly_once": "on"}),
    "json from Kafka, with versions": (
        [MESSAGE, f"{TIME} AS timestamp", "id AS offset"],
        JSON | KEYS | {"version_column": "offset"},
    ),
    "update mode": (
        [f"named_struct('start', {TIME}) AS bar", "id"],
        {"mode": "update", "update_keys": "id", "timestamp": "bar.start"},
    ),
}


@pytest.mark.parametrize("shape", SHAPES)
def test_the_table_is_that_of_the_format(job, server, shape):
    columns, options = SHAPES[shape]
    options = {"timestamp": "ts"} | options
    writer = job.writer(columns, checkpoint="other", **options).format("questdb-sf")
    wanted = writer.start(addr=server.addr, table="wanted", create_table="on")
    finish(job.start(columns, **options))
    finish(wanted)
    assert job.shown() == job.shown("wanted")


@pytest.mark.oldest_spark
def test_the_table_exists_when_the_call_returns(job):
    job.without_input()
    query = job.start(**KEYS)
    assert job.properties() == {"timestamp": "ts", "dedup_keys": "ts,id", "partition_by": "DAY"}
    finish(query)


@pytest.mark.parametrize(
    ("options", "code"),
    [
        ({"mode": "update"}, "CONFIG_MISSING"),
        ({"mode": "complete"}, "SPARK_UNSUPPORTED"),
        ({"dedup_key": "id"}, "CONFIG_UNKNOWN_KEY"),
    ],
)
def test_a_refused_stream_ends_at_once_and_leaves_no_table(job, spark, options, code):
    job.without_input()
    with pytest.raises(Exception, match=code) as caught:
        finish(job.start(**options))
    assert_refused(caught.value, code)
    assert not spark.catalog.tableExists(f"{job.catalog}.t")


def test_an_empty_table_stays_until_its_owner_drops_it(job, spark, server):
    spark.sql(f"CREATE TABLE {job.catalog}.t (ts TIMESTAMP, id LONG) USING parquet")
    before = job.shown()
    with pytest.raises(Exception, match="TABLE_MISMATCH") as caught:
        finish(job.start(**KEYS))
    assert job.shown() == before
    server.sql(re.search(r"DROP TABLE \S+", str(caught.value))[0])
    finish(job.start(**KEYS))
    server.assert_count("t", 2)


def test_other_creations_are_not_left_to_a_stream(job, spark, server):
    catalog = spark._jsparkSession.sessionState().catalogManager().catalog(job.catalog)
    identifier = spark._jvm.org.apache.spark.sql.connector.catalog.Identifier
    no_namespace = spark.sparkContext._gateway.new_array(spark._jvm.String, 0)
    creations = {
        "a": lambda name: spark.catalog.createTable(name, schema=StructType().add("id", "long")),
        "b": lambda name: spark.sql(f"CREATE TABLE IDENTIFIER('{name}') (id LONG) USING parquet"),
    }
    for table, create in creations.items():
        assert not catalog.tableExists(identifier.of(no_namespace, table))  # as toTable asks
        create(f"{job.catalog}.{table}")
        assert server.sql(f"SELECT id FROM {table}") == []


def test_jobs_that_start_at_once_share_the_table(job, spark, server):
    spark.sql(f"SHOW TABLES IN {job.catalog}")  # a new thread finds only a catalog that is loaded
    writers = [job.writer(checkpoint=name, exactly_once="on") for name in "abc"]
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda writer: finish(writer.toTable(f"{job.catalog}.t")), writers))
    server.assert_count("t", 9)


def test_a_cached_table_shows_the_next_micro_batch(job, spark):
    query = job.writer(**KEYS).trigger(processingTime="0 seconds").toTable(f"{job.catalog}.t")
    query.processAllAvailable()
    spark.sql(f"CACHE TABLE {job.catalog}.t")
    job.feed.add([{"id": 2}])
    query.processAllAvailable()
    assert [row.id for row in job.shown()[2]] == [0, 1, 2]


def test_without_the_hook_the_first_micro_batch_creates_the_table(job, spark, server):
    spark.conf.set("spark.questdb.disabledHooks", "stream")
    try:
        finish(job.start(**KEYS))
    finally:
        spark.conf.unset("spark.questdb.disabledHooks")
    server.assert_count("t", 2)


def test_in_an_outage_the_format_continues_the_checkpoint(spark, start_server, tmp_path):
    server = start_server()
    job = Job(spark, server, tmp_path)
    spark.conf.set(f"spark.sql.catalog.{job.catalog}.reconnect_max_duration_millis", "500")
    options = {"commit_on": "store", "sf_dir": str(tmp_path / "slots"), "sf_min_free_bytes": "1m"}
    options |= {"exactly_once": "on", "reconnect_max_backoff_millis": "200"}
    options |= {"reconnect_max_duration_millis": "0"}
    options |= {"columns": [TS, "id", "19.99 AS price", f"{NANOS} AS seen"]}
    server.sql(
        "CREATE TABLE t (ts TIMESTAMP, id LONG, price DOUBLE, seen TIMESTAMP_NS, sf_row_id UUID)"
        " TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, sf_row_id)"
    )
    first = job.start(**options)
    finish(first)
    await_visible(first, PATIENCE_SECONDS)
    server.stop()
    for commit in (tmp_path / "checkpoint/commits").iterdir():
        commit.unlink()  # the format repeats that micro-batch
    job.feed.add([{"id": 2}])
    with pytest.raises(Exception, match=r'CONNECT_FAILED.*format\("questdb-sf"\)'):
        job.start(**options)

    writer = job.writer(**options).format("questdb-sf").trigger(processingTime="0 seconds")
    writer.options(decimals_double="price", timestamp_units="seen ns")
    query = writer.start(addr=server.addr, table="t", timestamp="ts", create_table="on")
    query.processAllAvailable()
    server.start()
    await_visible(query, PATIENCE_SECONDS)
    query.stop()

    job.feed.add([{"id": 3}])
    last = job.start(**options)
    finish(last)
    await_visible(last, PATIENCE_SECONDS)
    seen = "2026-01-01T00:00:00.123456789Z"
    server.assert_rows("t", "id, price, seen", [[n, 19.99, seen] for n in (0, 1, 1, 2, 3)])
