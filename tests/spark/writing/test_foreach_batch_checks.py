"""The streaming sink's checks hold in ``foreachBatch``, and leave correct writes alone."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from pyspark.sql import functions as sf

from questdb_sf.spark import on_event
from tests.harness.spark import Feed, finish
from tests.harness.waiting import eventually
from tests.harness.warning_codes import heard

pytestmark = pytest.mark.spark

RESTART = "NO_DEDUP_KEYS"
CHECKS = (RESTART, "SPECULATION_ENABLED")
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

    def reject(self, fact, write, *arguments, **options):
        try:
            write(*arguments, **options)
        except Exception as error:
            outcome = str(error)
        else:
            outcome = "written"
        # pytest.raises would end Py4J's thread.
        assert "KEYS_DIFFER_FROM_GROUPING" in outcome and fact in outcome, outcome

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
        job.reject("only in [pair]", job.save, bars.where("volume > 0"), "few", dedup_keys="ts")
        job.save(bars.where("ticker = 'A'"), "one_ticker", dedup_keys="ts")
        job.save(batch.agg(sf.max("last").alias("ts")), "summary", **ONCE)
        job.save(bars, "replaced", "overwrite", allow_truncate="on")
        with ThreadPoolExecutor() as pool:
            threaded = pool.submit(job.save, bars, "threaded", dedup_keys="ts")
            job.reject("only in [pair]", threaded.result)
        bars.createOrReplaceTempView("bars")
        insert = f"INSERT INTO {job.catalog}.by_sql WITH b AS (SELECT * FROM bars) SELECT * FROM b"
        job.reject("changes [volume]", batch.sparkSession.sql, insert)
        bars.toDF("a", "b", "c").write.insertInto(f"{job.catalog}.by_position")
        bars.write.mode("append").saveAsTable(f"{job.catalog}.by_name")
        batch.unpersist()

    job.check(job.bars, "update", write, {})


def test_complete_mode(job):
    def write(batch):
        bars = batch.selectExpr("window.start ts", "pair", "volume")
        job.save(bars, "plain")
        job.save(bars, "keyed", dedup_keys="pair")
        copied = batch.withColumn("one", sf.lit(1)).localCheckpoint()
        copied = copied.selectExpr("window.start ts", "pair", "volume")
        job.reject("only in [pair]", job.save, copied, "copied", dedup_keys="ts")

    job.check(job.bars, "complete", write, {})


def test_rows_that_are_emitted_once_need_no_grouping(job):
    def write(batch):
        job.save(batch, "default")
        job.save(batch, "plain", atomic="off")
        job.save(batch, "with_ids", **ONCE)

    job.check(job.trades.dropDuplicates(), "update", write, {"plain": (RESTART, "foreachBatch")})
