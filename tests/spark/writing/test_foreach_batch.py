"""A write in ``foreachBatch`` has its stream's row ids, slots and patience."""

import json
import re
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark import inheritable_thread_target

from questdb_sf.spark import Repair, await_visible, counters
from tests.harness.gateway import Gateway
from tests.harness.spark import Feed, end_writes
from tests.harness.waiting import eventually
from tests.harness.warning_codes import logged

pytestmark = pytest.mark.spark

ROWS = [(second, value) for second in (1, 2) for value in (1, 1, 2)]
COLUMNS = ("timestamp_seconds(second) ts", "v")
SCHEMA = "second LONG, v LONG"
AMBIGUOUS = "CONFIG_CONFLICT.*sender_id of its own"
UNKNOWN = "CONFIG_CONFLICT.*own thread"


class Job:
    def __init__(self, spark, server, work):
        self.spark, self.server, self.checkpoint = spark, server, work / "checkpoint"
        self.feed = Feed(work / "in", SCHEMA)
        self.options = {"addr": server.addr, "table": "t", "timestamp": "ts"}
        self.options |= {"create_table": "on", "exactly_once": "on"}
        self.add()

    def add(self):
        self.feed.add({"second": second, "v": value} for second, value in ROWS)

    def save(self, rows, mode="append", **more):
        options = {key: value for key, value in (self.options | more).items() if value}
        rows.write.format("questdb-sf").mode(mode).save(**options)

    def fails(self, error, rows, **more):
        try:
            self.save(rows, **more)
        except Exception as raised:
            outcome = str(raised)
        else:
            outcome = "written"
        assert re.search(error, outcome), outcome  # pytest.raises would end Py4J's thread

    def start(self, write):
        writer = self.feed.stream(self.spark).selectExpr(*COLUMNS).writeStream
        return writer.foreachBatch(write).start(checkpointLocation=str(self.checkpoint))

    def run(self, write):
        query = self.start(write)
        query.processAllAvailable()
        await_visible(query)
        query.stop()

    def repeat(self, batch, write):
        for file in (self.checkpoint / "commits").glob(f"*{batch}*"):
            file.unlink()
        self.run(write)

    def stored(self, table="t"):
        self.server.settle(table)
        return Counter(map(tuple, self.server.sql(f"SELECT second(ts), v FROM {table}")))


@pytest.fixture
def job(spark, server, tmp_path):
    return Job(spark, server, tmp_path)


def test_a_repeated_batch_keeps_the_ids_of_each_write_in_any_order(job, spark_log):
    writes = [
        ("v = 1", {}),
        ("v = 2", {"sender_id": "b"}),
        ("true", {"table": "u", "atomic": "on"}),
    ]

    def write(rows, _):
        for condition, options in writes:
            job.save(rows.where(condition), **options)

    job.add()
    job.run(write)
    writes.reverse()
    job.repeat(1, lambda rows, number: write(rows.repartition(3), number))
    assert job.stored() == job.stored("u") == Counter(2 * ROWS)
    assert not logged(spark_log(), "EXACTLY_ONCE_BROKEN")


def test_a_write_that_could_share_ids_is_refused(job, server):
    def write(rows, _):
        job.save(rows)
        job.fails(AMBIGUOUS, rows)
        job.fails(AMBIGUOUS, rows, table="T")
        job.fails(AMBIGUOUS, rows.where("v = 2"), addr=f"localhost:{server.port}")
        job.fails(AMBIGUOUS, rows.selectExpr("*", "'t' name"), table=None, table_column="name")
        job.save(rows, sender_id="write_2")
        job.fails(AMBIGUOUS, rows.where("v = 2"), sender_id="write_2")
        job.fails("CONFIG_MISSING.*needs timestamp", rows, timestamp=None, sender_id="c")
        job.fails("only to an append", rows, mode="overwrite", allow_truncate="on")
        job.save(rows, sender_id="c")

    job.run(write)
    assert job.stored() == Counter(3 * ROWS)


def test_a_retry_keeps_its_ids(job, server):
    server.sql(
        "CREATE TABLE u (ts TIMESTAMP, v INT, sf_row_id UUID) TIMESTAMP(ts)"
        " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, sf_row_id)"
    )

    def write(rows, _):
        wide = rows.selectExpr("ts", "shiftleft(v, 30) v")
        job.save(rows.where("v = 1"))
        job.fails("VALUE_INVALID", wide, table="u")
        job.fails(AMBIGUOUS, rows, table="u")
        server.sql("ALTER TABLE u ALTER COLUMN v TYPE LONG")
        server.await_applied("u")
        job.save(rows.where("v = 1"))
        job.save(wide, table="u")
        for _ in range(2):
            job.save(rows.where("v = 2"), sender_id="named")

    job.run(write)
    assert job.stored() == Counter(ROWS)
    assert job.stored("u") == Counter((second, value << 30) for second, value in ROWS)


def test_a_retry_leaves_each_dead_letter_once(job, tmp_path):
    letters = tmp_path / "letters"
    job.options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(letters)}

    def write(rows, number):
        if number == 1:  # a run's first batch is searched for copies in any case
            for name in ("a", "b", "a", "a"):
                job.save(rows.selectExpr("if(v = 1, ts, null) ts", "v"), sender_id=name)

    job.add()
    job.run(write)
    assert job.stored() == {(1, 1): 4, (2, 1): 4}
    lines = [line for file in letters.glob("*.jsonl") for line in file.read_text().splitlines()]
    ids = [json.loads(line)["row"]["sf_row_id"] for line in lines]
    assert len(ids) == len(set(ids)) == 4


@pytest.mark.filterwarnings("ignore:Spark session is not provided")
def test_a_thread_must_know_the_current_batch(job):
    def write(rows, number):
        pool.submit(job.fails, UNKNOWN, rows).result()  # knows no batch, and then the previous one
        pool.submit(inheritable_thread_target(job.save), rows).result()

    job.add()
    with ThreadPoolExecutor(1) as pool:
        job.run(write)
    assert job.stored() == Counter(2 * ROWS)


def test_statements_of_the_catalog(job, spark, server):
    name = f"each_{server.port}"
    spark.conf.set(f"spark.sql.catalog.{name}", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"spark.sql.catalog.{name}.addr", server.addr)
    spark.conf.set(f"spark.sql.catalog.{name}.exactly_once", "on")
    server.sql(
        "CREATE TABLE t (ts TIMESTAMP, v LONG, sf_row_id UUID) TIMESTAMP(ts)"
        " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, sf_row_id)"
    )

    def write(rows, _):
        rows.select("v", "ts").writeTo(f"{name}.t").option("sender_id", "a").append()
        rows.toDF("v", "ts").write.option("sender_id", "b").insertInto(f"{name}.t")
        job.fails(AMBIGUOUS, rows, sender_id="a")
        rows.createOrReplaceTempView("batch")
        rows.sparkSession.sql(f"INSERT INTO {name}.t SELECT * FROM batch")
        with pytest.raises(Exception, match="only to an append"):
            rows.writeTo(f"{name}.u").option("timestamp", "ts").create()

    job.run(write)
    job.repeat(0, write)
    assert job.stored() == Counter(3 * ROWS)


@pytest.mark.parametrize(
    ("condition", "name", "change"),
    [("v = 1", None, "4 rows instead of 6"), ("true", "b", "another sender_id")],
)
def test_a_batch_that_comes_back_changed_draws_a_warning(job, spark_log, condition, name, change):
    job.run(lambda rows, _: job.save(rows))
    job.repeat(0, lambda rows, _: job.save(rows.where(condition), sender_id=name))
    eventually("the warning", lambda: change in "".join(logged(spark_log(), "EXACTLY_ONCE_BROKEN")))


def test_a_repair_counts_only_the_rows_of_its_write(job, spark, tmp_path):
    def write(rows, _):
        job.save(rows)
        job.save(rows.where("second(ts) = 1"), sender_id="b")

    job.run(write)
    eventually(
        "the ledger",
        lambda: any("senderId" in file.read_text() for file in job.checkpoint.glob("*/ledger-*")),
    )
    alarm = tmp_path / "lost-0.json"
    alarm.write_text(json.dumps({"batch": 0, "offsets": [None]}))
    repair = Repair(spark, str(job.checkpoint), str(alarm), job.options | {"sender_id": "b"})
    repair.write(spark.read.json(str(job.feed.directory), SCHEMA).selectExpr(*COLUMNS))
    assert job.stored() == Counter(2 * ROWS)


def test_stored_rows_outlast_an_outage_and_a_restart(job, spark, server, tmp_path, spark_log):
    def write(rows, _):
        job.save(rows)
        job.save(rows, table="u")

    def warnings(text):
        return [line for line in spark_log().splitlines() if "WARN" in line and text in line]

    with Gateway(server) as gateway:
        gateway.status = lambda request: 503
        job.options |= {"addr": gateway.addr, "commit_on": "store", "sf_dir": str(tmp_path / "sf")}
        job.options |= {"sf_min_free_bytes": "0", "drain_on_stop_millis": "0"}
        job.add()
        query = job.start(write)
        query.processAllAvailable()
        assert "They are sent when the cause is gone" in counters(query).advice
        (outage,) = warnings("spark.monitor.")
        assert f"Query {query.id}" in outage
        end_writes(spark)
        eventually(
            "the end",
            lambda: [
                line
                for line in logged(spark_log(), "ROWS_UNDELIVERED")
                if query.id in line and f" {4 * len(ROWS)} rows" in line
            ],
        )
        gateway.status = lambda request: None
        job.add()
        job.run(write)
        assert job.stored() == job.stored("u") == Counter(3 * ROWS)
        end_writes(spark)


def test_the_error_of_an_outage_names_the_cure(job, server):
    with Gateway(server) as gateway:
        gateway.status = lambda request: 503
        job.options |= {"addr": gateway.addr, "reconnect_max_duration_millis": "1"}
        with pytest.raises(Exception, match=r"EXHAUSTED.*reconnect_max_duration_millis=0"):
            job.run(lambda rows, _: job.save(rows))
