"""A stream of many small tasks makes few transactions, and has the results that it had without the sink's shuffle."""

import json

import pytest

from questdb_sf.spark import await_visible
from tests.harness.corrections import assert_corrected, corrections
from tests.harness.relay import Relay
from tests.harness.spark import Feed, finish, time_zone, write_stream
from tests.harness.waiting import eventually
from tests.harness.warning_codes import logged

pytestmark = pytest.mark.spark

TASKS, VERSIONS, BATCHES = 16, 5, 3
CHOICE = "shuffles their rows to fewer tasks"
"""Tells the sink's own choice from the other warning of ``SMALL_TASKS``."""


class Job:
    """In each micro-batch, each task has one key and its versions, in order."""

    def __init__(self, spark, server, table, work, batches=BATCHES):
        self.spark, self.server, self.table, self.work = spark, server, table, work
        self.options = {"addr": server.addr, "table": table, "timestamp": "ts"}
        self.feed = Feed(work / "in", "batch LONG")
        for batch in range(batches):
            self.feed.add([{"batch": batch}])

    def create(self, keys="DEDUP UPSERT KEYS(ts, k)"):
        self.server.sql(
            f"CREATE TABLE {self.table} (ts TIMESTAMP, k LONG, v INT) TIMESTAMP(ts)"
            f" PARTITION BY DAY WAL {keys}"
        )

    def frame(self, tasks=TASKS, value=f"id % {VERSIONS}", versions=VERSIONS):
        numbers = self.spark.range(0, tasks * versions, 1, tasks)
        rows = numbers.crossJoin(self.feed.stream(self.spark).hint("broadcast"))
        return rows.selectExpr(
            "timestamp_seconds(batch) ts", "bigint(spark_partition_id()) k", f"{value} v"
        )

    def run(self, frame, mode="append", **more):
        options = self.options | more
        query = write_stream(frame, self.work / "checkpoint", options, mode, availableNow=True)
        finish(query)
        return query

    def transactions(self):
        self.server.settle(self.table)
        return self.server.sql(f"SELECT count() FROM wal_transactions('{self.table}')")[0][0]

    def stored(self):
        self.server.settle(self.table)
        return self.server.sql(f"SELECT second(ts), k, v FROM {self.table} ORDER BY 1, 2, 3")


@pytest.fixture
def job(spark, server, table, tmp_path):
    return Job(spark, server, table, tmp_path)


@pytest.fixture
def short_job(spark, server, table, tmp_path):
    """Has two micro-batches: the sink measures the first, and may shuffle the second."""
    return Job(spark, server, table, tmp_path, batches=2)


def _ack(job):
    job.run(job.frame())


def _store(job):
    slots = {"sf_dir": str(job.work / "sf"), "sf_min_free_bytes": "0"}
    await_visible(job.run(job.frame(), commit_on="store", **slots))


def _start(job, write):
    writer = job.frame(value=f"int(id % {VERSIONS})").writeStream.trigger(availableNow=True)
    job.spark.conf.set("spark.sql.catalog.many", "org.questdbsf.spark.QuestDbCatalog")
    job.spark.conf.set("spark.sql.catalog.many.addr", job.server.addr)
    finish(write(writer.option("checkpointLocation", str(job.work / "checkpoint"))))


def _catalog(job):
    allowed = {key: value for key, value in job.options.items() if key == "allow"}
    _start(job, lambda writer: writer.toTable(f"many.{job.table}", **allowed))


def _each_batch(job):
    def save(rows, _):
        rows.write.format("questdb-sf").mode("append").options(**job.options).save()

    _start(job, lambda writer: writer.foreachBatch(save).start())


def _each_batch_in_the_catalog(job):
    def save(rows, _):
        rows.writeTo(f"many.{job.table}").append()

    _start(job, lambda writer: writer.foreachBatch(save).start())


@pytest.mark.parametrize("way", [_ack, _store, _catalog, _each_batch, _each_batch_in_the_catalog])
def test_later_batches_have_one_writer_and_the_last_row_of_a_task_wins(job, spark_log, way):
    job.create()
    way(job)
    assert job.stored() == [[b, k, VERSIONS - 1] for b in range(BATCHES) for k in range(TASKS)]
    assert job.transactions() <= TASKS + BATCHES - 1  # Frames of one lane may share one.
    assert sum(CHOICE in line for line in logged(spark_log(), "SMALL_TASKS")) == 1


def _rows_of_the_last_tasks(spark, query):
    tracker = spark.sparkContext.statusTracker()
    context = spark.sparkContext._jsc.sc()
    context.listenerBus().waitUntilEmpty()
    stage = max(tracker.getJobInfo(max(tracker.getJobIdsForGroup(query.runId))).stageIds)
    tasks = context.statusStore().taskList(stage, 0, TASKS)
    read = [tasks.apply(i).taskMetrics().get().shuffleReadMetrics() for i in range(tasks.size())]
    return [one.recordsRead() for one in read]


def test_larger_batches_without_keys_have_two_writers_with_equal_shares(
    short_job, spark, spark_log
):
    short_job.create(keys="")
    query = short_job.run(short_job.frame(32, "id % 3000", 3000), atomic="off")
    assert _rows_of_the_last_tasks(spark, query) == [16 * 3000] * 2
    assert short_job.transactions() < 2 * 32
    last = f"SELECT second(ts), k, count(), last(v) FROM {short_job.table} ORDER BY 1, 2"
    assert short_job.server.sql(last) == [[b, k, 3000, 2999] for b in range(2) for k in range(32)]
    assert f"{CHOICE}, now 2." in spark_log()


@pytest.mark.parametrize("way", [_ack, _each_batch])
def test_batches_without_keys_are_one_transaction_and_need_no_advice(short_job, spark_log, way):
    short_job.create(keys="")
    way(short_job)
    assert short_job.transactions() == 2
    assert not logged(spark_log(), "SMALL_TASKS")


class Corrections(Job):
    """Two micro-batches whose tasks correct each other. The sink shuffles the second."""

    def __init__(self, spark, server, table, work):
        super().__init__(spark, server, table, work, batches=2)
        self.options["allow"] = "ROWS_MERGED"

    def frame(self, **_):
        return corrections(self.spark, self.feed.stream(self.spark))


def _json(job):
    messages = job.frame().selectExpr("ts", "to_json(struct(k, v)) message")
    job.run(messages, json_column="message", json_schema="k LONG, v INT")


def _table_column(job):
    del job.options["table"]
    job.run(job.frame().selectExpr("*", f"'{job.table}' name"), table_column="name")


def _keys_that_come_later(job):
    job.server.sql(f"ALTER TABLE {job.table} DEDUP DISABLE")
    job.server.settle(job.table)

    def save(rows, _):
        rows.write.format("questdb-sf").mode("append").options(**job.options).save()
        job.server.sql(f"ALTER TABLE {job.table} DEDUP ENABLE UPSERT KEYS(ts, k)")
        job.server.settle(job.table)

    _start(job, lambda writer: writer.foreachBatch(save).start())


def _outage(job, frame=None, **more):
    slots = {"commit_on": "store", "sf_dir": str(job.work / "sf"), "sf_min_free_bytes": "0"}
    waiting = {"initial_connect": "wait", "reconnect_max_backoff_millis": "200"}
    with Relay(job.server) as relay:
        options = job.options | slots | waiting | more | {"addr": relay.addr}
        query = write_stream(frame or job.frame(), job.work / "checkpoint", options)
        query.processAllAvailable()
        relay.open()
        await_visible(query)
        query.stop()


def _outage_with_several_slots(job):
    job.server.sql(f"ALTER TABLE {job.table} ADD COLUMN s SYMBOL")
    frame = job.frame().selectExpr("*", "string(k * second(ts)) s")
    _outage(job, frame, symbols="s", max_symbols_per_slot="5000", frame_rows="1000")


@pytest.mark.parametrize(
    "way",
    [
        _ack,
        _catalog,
        _json,
        _table_column,
        _keys_that_come_later,
        _outage,
        _outage_with_several_slots,
    ],
)
def test_a_later_task_corrects_an_earlier_one(spark, server, table, tmp_path, spark_log, way):
    job = Corrections(spark, server, table, tmp_path)
    job.create()
    way(job)
    assert_corrected(server, table, 1)
    assert f"{CHOICE}, now 1." in spark_log()


@pytest.mark.parametrize("columns", [63, 64, 65])
def test_texts_and_nulls_of_wide_rows_pass_the_shuffle(short_job, columns):
    texts = [f"if(k % 3 = {n % 3}, null, k || '-{n}') c{n}" for n in range(columns - 2)]
    frame = short_job.frame(versions=1).selectExpr("ts", "k", *texts)
    short_job.run(frame, create_table="on", atomic="off")
    assert short_job.transactions() == TASKS + 1
    names = ", ".join(f"c{n}" for n in range(columns - 2))
    assert short_job.server.sql(f"SELECT {names} FROM {short_job.table} ORDER BY k") == [
        [None if k % 3 == n % 3 else f"{k}-{n}" for n in range(columns - 2)]
        for k in range(TASKS)
        for _ in range(2)
    ]


def test_a_view_follows_shuffled_batches_beside_a_feed(job):
    job.create()
    job.server.sql(f"ALTER TABLE {job.table} SET TTL 30 DAYS")
    sums = f"SELECT ts, sum(v) v FROM {job.table} SAMPLE BY 1s"
    job.server.sql(f"CREATE MATERIALIZED VIEW {job.table}_sums AS ({sums}) PARTITION BY DAY")

    def save(rows, batch):
        job.server.sql(f"INSERT INTO {job.table} VALUES ({batch}000000L, -1, 1000)")
        rows.write.format("questdb-sf").mode("append").options(**job.options).save()

    _start(job, lambda writer: writer.foreachBatch(save).start())
    assert job.transactions() == TASKS + 2 * BATCHES  # The TTL and the feed have their own.
    expected = [[1000 + TASKS * (VERSIONS - 1)]] * BATCHES
    eventually("the view", lambda: job.server.sql(f"SELECT v FROM {job.table}_sums") == expected)


@pytest.mark.parametrize(("tasks", "options"), [(TASKS - 1, {}), (TASKS, {"linger_millis": "100"})])
def test_few_tasks_and_rows_that_must_not_wait_stay_as_they_are(
    short_job, spark_log, tasks, options
):
    short_job.create()
    query = short_job.run(short_job.frame(tasks), **options)
    assert "source_partition" not in query._jsq.explainInternal(False)
    assert CHOICE not in "".join(logged(spark_log(), "SMALL_TASKS"))


def test_dead_letters_are_limited_and_numbered_by_the_task_that_made_them(job):
    job.create()
    job.feed.add([{"batch": BATCHES}])
    bad = f"id % {VERSIONS} = 1 OR batch = {BATCHES} AND id = {7 * VERSIONS + 3}"
    letters = {"on_row_error": "dead_letter", "dead_letter_dir": str(job.work / "letters")}
    with pytest.raises(Exception, match="more than max_dead_letter_rows=1 rows"):
        job.run(job.frame(value=f"if({bad}, 1e12, 0)"), max_dead_letter_rows="1", **letters)
    files = (job.work / "letters").glob("rows-*.jsonl")
    saved = [json.loads(line) for file in files for line in file.read_text().splitlines()]
    found = sorted((one["batch"], one["partition"], one["row_number"]) for one in saved)
    assert found[: BATCHES * TASKS] == [(b, k, 2) for b in range(BATCHES) for k in range(TASKS)]


def test_an_error_names_the_partition_that_made_the_row(job):
    job.create()
    with pytest.raises(Exception, match="row 4 of partition 7, batch 1, cannot be written"):
        job.run(job.frame(value=f"if(batch = 1 AND id = {7 * VERSIONS + 3}, 1e12, 0)"))


@pytest.mark.oldest_spark
def test_an_aggregation_keeps_its_partitions_and_its_checkpoint(
    spark, server, table, tmp_path, spark_log
):
    from pyspark.sql import functions as f

    job = Job(spark, server, table, tmp_path, batches=1)
    rows = job.frame().selectExpr("ts", "explode(sequence(k * 10, k * 10 + 9)) k")
    counts = rows.groupBy(f.window("ts", "1 hour"), "k").count()
    frame = counts.selectExpr("window.start ts", "k", "count v")
    job.create()
    before = spark.conf.get("spark.sql.shuffle.partitions")
    spark.conf.set("spark.sql.shuffle.partitions", TASKS)
    try:
        with time_zone(spark, "Asia/Tokyo"):
            job.run(frame, "update", update_keys="k")  # a first micro-batch is never shuffled
            unshuffled = job.transactions()
            for batch in range(1, 1 + BATCHES):
                job.feed.add([{"batch": batch}])
            query = job.run(frame, "update", update_keys="k")
    finally:
        spark.conf.set("spark.sql.shuffle.partitions", before)
    assert query.lastProgress["stateOperators"][0]["numShufflePartitions"] == TASKS
    assert job.stored() == [[0, k, (1 + BATCHES) * VERSIONS] for k in range(10 * TASKS)]
    assert job.transactions() - unshuffled == TASKS + BATCHES - 1
    assert CHOICE in spark_log()
