"""``exactly_once`` stores each row of a stream once, although the rows have no key."""

import re
import shutil
from collections import Counter

import pytest

from questdb_sf import dead_letters
from questdb_sf.spark import await_visible
from tests.harness.spark import Feed, finish, write_stream

pytestmark = pytest.mark.spark

ROWS = [(second, value) for second in (1, 2, 3) for value in (1, 1, 1, 2, 2, None)]
ONCE = {"exactly_once": "on", "timestamp": "ts"}


class Job:
    def __init__(self, spark, server, work):
        self.spark, self.server, self.work = spark, server, work
        self.feed = Feed(work / "in", "second LONG, v LONG")
        self.options = ONCE | {"addr": server.addr, "table": "t", "create_table": "on"}

    def add(self, rows):
        self.feed.add({"second": second, "v": value} for second, value in rows)

    def frame(self, *more):
        return self.feed.stream(self.spark).selectExpr("timestamp_seconds(second) ts", "v", *more)

    def run(self, frame=None, checkpoint="checkpoint", mode="append", **more):
        options = {key: value for key, value in (self.options | more).items() if value}
        frame = self.frame() if frame is None else frame
        query = write_stream(frame, self.work / checkpoint, options, mode, availableNow=True)
        finish(query)
        return query

    def forget_commit(self, batch):
        """Makes Spark repeat a micro-batch, as after a crash."""
        for file in (self.work / "checkpoint/commits").glob(f"*{batch}*"):
            file.unlink()
        shutil.rmtree(self.work / "checkpoint/questdb-sf")

    def stored(self, table="t"):
        self.server.settle(table)
        return Counter(map(tuple, self.server.sql(f"SELECT second(ts), v FROM {table}")))


@pytest.fixture
def job(spark, server, tmp_path):
    return Job(spark, server, tmp_path)


@pytest.mark.parametrize("commit_on", ["ack", "store"])
def test_a_repeated_batch_gives_each_row_the_same_id(job, server, commit_on):
    job.options["commit_on"] = commit_on
    if commit_on == "store":
        job.options |= {"sf_dir": str(job.work / "sf"), "sf_min_free_bytes": "0"}
    job.add(ROWS)
    job.add(ROWS)
    await_visible(job.run())
    assert job.stored() == Counter(2 * ROWS)
    everything = "SELECT * FROM t ORDER BY ts, sf_row_id"
    before = server.sql(everything)
    job.forget_commit(1)
    await_visible(job.run(job.frame().repartition(5, "v")))
    assert server.sql("SELECT wal_dedup_row_count_since_start FROM tables()")[0] == [len(ROWS)]
    assert server.sql(everything) == before


def test_a_new_checkpoint_replaces_no_row_and_a_writer_without_ids_is_refused(job):
    job.add(ROWS)
    job.run()
    job.run(checkpoint="another")
    with pytest.raises(Exception, match="the rows lack 'sf_row_id', a DEDUP key"):
        job.run(checkpoint="plain", exactly_once=None, create_table=None)
    assert job.stored() == Counter(2 * ROWS)


@pytest.mark.parametrize(
    "time", ["1000000000 + v", "'1970-01-01T00:00:01.00000000' || v || 'Z'"], ids=["long", "text"]
)
def test_times_that_become_equal_when_they_are_stored_stay_apart(job, server, time):
    server.sql(
        "CREATE TABLE t (ts TIMESTAMP, sf_row_id UUID) TIMESTAMP(ts) PARTITION BY DAY WAL"
        " DEDUP UPSERT KEYS(ts, sf_row_id)"
    )
    job.add([(0, 1), (0, 2), (0, 2)])
    job.run(job.frame().selectExpr(f"{time} ts"), timestamp_unit="ns", time_precision="truncate")
    server.settle("t")
    assert server.sql("SELECT count(), count_distinct(ts::long) FROM t") == [[3, 1]]


def test_the_ids_of_a_checkpoint_never_change(job, server):
    (job.work / "checkpoint").mkdir()
    (job.work / "checkpoint/metadata").write_text('{"id":"00000000-0000-0000-0000-000000000001"}')
    job.add([(1, 7), (1, 5)])
    job.add([(1, 7)])
    await_visible(job.run())
    assert server.sql("SELECT v, sf_row_id FROM t ORDER BY sf_row_id") == [
        [5, "b179095b-cd03-ad1f-0000-000000000000"],
        [7, "b179095b-cd03-ad1f-0000-000000000001"],
        [7, "b179095b-cd03-ad1f-0000-000100000000"],
    ]


def test_rows_name_their_tables(job):
    job.add(ROWS)
    routed = {"table": None, "table_column": "target"}
    job.run(job.frame("explode(array('a', 'b')) target"), **routed)
    job.forget_commit(0)
    job.run(job.frame("explode(array('b', 'a')) target"), **routed)
    assert job.stored("a") == job.stored("b") == Counter(ROWS)


def test_a_table_of_the_catalog(job, spark, server):
    job.add(ROWS)
    job.run()
    catalog = f"spark.sql.catalog.once_{server.port}"
    spark.conf.set(catalog, "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"{catalog}.addr", server.addr)
    writer = job.frame().repartition(5).writeStream.option("exactly_once", "on")
    writer = writer.option("checkpointLocation", str(job.work / "other")).trigger(availableNow=True)
    finish(writer.toTable(f"once_{server.port}.t"))
    assert job.stored() == Counter(2 * ROWS)


def test_an_existing_table_is_not_altered_and_the_errors_statements_work(job, server):
    server.sql("CREATE TABLE t (at_time TIMESTAMP, v LONG) TIMESTAMP(at_time) PARTITION BY DAY WAL")
    job.add(ROWS)
    with pytest.raises(Exception, match=r"TABLE_MISMATCH.*every writer of the table") as refused:
        job.run()
    assert len(server.sql("SHOW COLUMNS FROM t")) == 2
    for statement in re.search(
        r"run (ALTER .*?), and then (ALTER .*?\))\.", str(refused.value)
    ).groups():
        server.sql(statement)
        server.await_applied("t")
    job.run()
    server.assert_count("t", len(ROWS))


def test_a_letter_that_is_replayed_twice_is_stored_once(job, server):
    server.sql(
        "CREATE TABLE t (ts TIMESTAMP, v INT, sf_row_id UUID) TIMESTAMP(ts) PARTITION BY DAY WAL"
        " DEDUP UPSERT KEYS(ts, sf_row_id)"
    )
    rows = [(1, 1), (1, 2**40), (1, 2**40)]
    job.add(rows)
    job.run(on_row_error="dead_letter", dead_letter_dir=str(job.work / "letters"))
    server.sql("ALTER TABLE t ALTER COLUMN v TYPE LONG")
    server.await_applied("t")
    for letters in (shutil.copytree(job.work / "letters", job.work / "copy"), job.work / "letters"):
        dead_letters.replay(letters, server.addr)
    assert job.stored() == Counter(rows)


def test_what_cannot_hold_is_refused_with_what_to_use(job, server, table):
    job.options["table"] = table
    job.add(ROWS)
    for advice, frame, more in (
        ("current_timestamp", job.frame(), {"timestamp": None, "server_timestamp": "on"}),
        ("remove exactly_once", job.frame(), {"dedup_keys": "v"}),
        ("use update_keys", job.frame(), {"mode": "update"}),
        ("dedup_keys=sf_row_id", job.frame("'x' SF_ROW_ID"), {}),
    ):
        with pytest.raises(Exception, match=f"CONFIG_CONFLICT.*{advice}"):
            job.run(frame, **more)
    rows = job.spark.sql("SELECT timestamp_seconds(1) ts")
    with pytest.raises(Exception, match=r"CONFIG_CONFLICT.*foreachBatch.*atomic=on"):
        rows.write.format("questdb-sf").mode("append").options(**job.options).save()
    assert server.untouched(table)


def test_a_stream_into_a_table_without_keys_is_told_to_use_row_ids(job, spark_log):
    job.add(ROWS)
    job.run(table="once")
    assert "[NO_DEDUP_KEYS]" not in spark_log()
    job.add(ROWS)
    job.add(ROWS)
    await_visible(job.run(exactly_once=None, linger_millis="1000", atomic="off"))
    assert len(re.findall(r"\[NO_DEDUP_KEYS\].*exactly_once=on", spark_log())) == 1
