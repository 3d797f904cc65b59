"""The streaming sink's checks warn once in ``foreachBatch``, and leave correct writes alone."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark.sql import functions as sf

from questdb_sf.spark import on_event
from tests.harness.spark import Feed, finish
from tests.harness.waiting import eventually
from tests.harness.warning_codes import heard

pytestmark = pytest.mark.spark

RESTART, OUTDATED, OTHER_KEYS = (
    "NO_DEDUP_KEYS",
    "OUTDATED_RESULTS_KEPT",
    "KEYS_DIFFER_FROM_GROUPING",
)
CHECKS = (RESTART, OUTDATED, OTHER_KEYS, "UPDATES_OUT_OF_ORDER", "SPECULATION_ENABLED")
NO_KEYS = (OUTDATED, "no DEDUP UPSERT KEYS")
ONCE = {"exactly_once": "on"}


class Job:
    """Makes several writes in each of two micro-batches, each to a table of its own."""

    def __init__(self, spark, server, catalog, work):
        self.spark, self.server, self.catalog, self.work = spark, server, catalog, work
        feed = Feed(work / "in", "at LONG, pair STRING, size LONG")
        for second in range(2):
            feed.add({"at": second, "pair": pair, "size": 5} for pair in "AB")
        self.trades = feed.stream(spark).selectExpr("timestamp_seconds(at) ts", "pair", "size")
        self.bars = self.trades.groupBy(sf.window("ts", "1 minute"), "pair").agg(
            sf.sum("size").alias("volume"), sf.max("ts").alias("last")
        )

    def save(self, rows, table, mode="append", **options):
        options = {"addr": self.server.addr, "timestamp": "ts", "create_table": "on"} | options
        rows.write.format("questdb-sf").mode(mode).save(table, **options)

    def check(self, rows, mode, write, expected):
        """``expected`` has the code and a fact of the one warning of each table that must get one."""
        events = []
        with on_event(self.spark, events.append):
            writer = rows.writeStream.outputMode(mode).foreachBatch(lambda batch, _: write(batch))
            writer.option("checkpointLocation", str(self.work / "checkpoint"))
            finish(writer.trigger(availableNow=True).start())
            self.save(self.spark.sql("SELECT now() ts"), "last")  # events arrive in order
            eventually("the last write", lambda: any("'last'" in one.message for one in events))
        warnings = heard(events, *CHECKS)
        assert len(warnings) == len(expected), warnings
        for table, (code, fact) in expected.items():
            assert any(f"'{table}'" in text and fact in text for text in heard(events, code)), (
                table,
                warnings,
            )


@pytest.fixture
def job(spark, server, table, tmp_path):
    spark.conf.set(f"spark.sql.catalog.{table}", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"spark.sql.catalog.{table}.addr", server.addr)
    return Job(spark, server, table, tmp_path)


def test_update_mode_on_each_way(job):
    columns = "(ts TIMESTAMP, ticker SYMBOL, volume LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
    job.server.sql(f"CREATE TABLE by_sql {columns} DEDUP UPSERT KEYS(ts, volume)")
    job.server.sql(f"CREATE TABLE by_position {columns} DEDUP UPSERT KEYS(ts, ticker)")
    job.server.sql(f"CREATE TABLE by_name {columns}")

    def write(batch):
        bars = batch.persist().selectExpr("window.start ts", "pair ticker", "volume")
        job.save(bars, "with_ids", **ONCE)
        job.save(bars.where("volume > 0"), "too_few", dedup_keys="ts")
        job.save(bars.where("ticker = 'A'"), "one_ticker", dedup_keys="ts")
        job.save(batch.agg(sf.max("last").alias("ts")), "summary", **ONCE)
        job.save(bars, "replaced", "overwrite", allow_truncate="on")
        with ThreadPoolExecutor() as pool:
            pool.submit(job.save, bars, "threaded").result()
        bars.createOrReplaceTempView("bars")
        insert = f"INSERT INTO {job.catalog}.by_sql WITH b AS (SELECT * FROM bars) SELECT * FROM b"
        batch.sparkSession.sql(insert)
        bars.toDF("a", "b", "c").write.insertInto(f"{job.catalog}.by_position")
        bars.write.mode("append").saveAsTable(f"{job.catalog}.by_name")
        batch.unpersist()

    expected = {
        "with_ids": (OUTDATED, "remove exactly_once"),
        "too_few": (OTHER_KEYS, "differ only in [pair]"),
        "threaded": NO_KEYS,
        "by_sql": (OTHER_KEYS, "changes [volume]"),
        "by_name": NO_KEYS,
    }
    job.check(job.bars, "update", write, expected)


def test_complete_mode(job):
    def write(batch):
        bars = batch.selectExpr("window.start ts", "pair", "volume")
        job.save(bars, "plain")
        job.save(bars, "keyed", dedup_keys="pair")
        copied = batch.withColumn("ts", sf.col("window.start")).localCheckpoint()
        job.save(copied.drop("window"), "copied", **ONCE)

    expected = {"plain": (OUTDATED, "complete mode"), "copied": (OUTDATED, "remove exactly_once")}
    job.check(job.bars, "complete", write, expected)


def test_rows_that_are_emitted_once_need_no_grouping(job):
    def write(batch):
        job.save(batch, "default")
        job.save(batch, "plain", atomic="off")
        job.save(batch, "with_ids", **ONCE)

    job.check(job.trades.dropDuplicates(), "update", write, {"plain": (RESTART, "foreachBatch")})
