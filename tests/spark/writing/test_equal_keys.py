"""Different rows with equal keys fail a write, unless they have an order. ``make mistakes`` follows the advice."""

import pytest

from tests.harness.spark import Feed, assert_refused, finish, write_stream
from tests.spark.feeds import S

pytestmark = pytest.mark.spark

TRADE = (f"timestamp_seconds({S} + id % 20) ts", "'AB' pair", "id")
"""Of 100 such rows, five have each time."""
LAST = [[n] for n in range(80, 100)]


@pytest.fixture
def options(server, table):
    return {"addr": server.addr, "table": table, "timestamp": "ts"}


@pytest.fixture
def trades(spark):
    return spark.range(100, numPartitions=1).selectExpr(*TRADE)


def append(rows, options, **more):
    rows.write.format("questdb-sf").mode("append").options(**options | more).save()


@pytest.mark.parametrize("way", ["table_column", "new tables", "catalog", "cut times"])
def test_they_are_found_on_each_way(spark, server, table, options, trades, way):
    if way == "new tables":
        options["dedup_keys"] = "pair"
    else:
        server.sql(
            f"CREATE TABLE {table} (ts TIMESTAMP, pair SYMBOL, id LONG) TIMESTAMP(ts)"
            " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, pair)"
        )
    with pytest.raises(Exception, match="ROWS_MERGED") as caught:
        if way == "catalog":
            spark.conf.set("spark.sql.catalog.equal", "org.questdbsf.spark.QuestDbCatalog")
            spark.conf.set("spark.sql.catalog.equal.addr", server.addr)
            trades.writeTo(f"equal.{table}").append()
        elif way == "cut times":
            fine = trades.selectExpr("unix_micros(ts) * 1000 + id ts", "pair", "id")
            append(fine, options, timestamp_unit="ns", time_precision="truncate")
        else:
            append(trades.selectExpr("*", f"'{table}' t"), options, table=None, table_column="t")
    assert_refused(
        caught.value, "ROWS_MERGED", "20 keys", f'"{table}" DEDUP ENABLE UPSERT KEYS("ts"'
    )


def test_identical_rows_and_rows_of_other_tables_pass(server, table, options, trades):
    nested = ("map(pair, array(1.5)) m", "struct(binary(pair) b, 1e0 d) s")
    copies = trades.selectExpr("ts", *nested).repartition(2)
    append(copies, options, dedup_keys="ts", unsupported="json")
    apart = trades.limit(40).selectExpr("*", f"concat('{table}_', id div 20) t")
    append(apart, options, dedup_keys="pair", table=None, table_column="t")
    for name in (table, f"{table}_0", f"{table}_1"):
        server.assert_count(name, 20)


@pytest.mark.parametrize("order", [{"version_column": "id"}, {"allow": "ROWS_MERGED"}], ids=str)
def test_the_highest_version_or_else_the_last_row_wins(server, table, options, trades, order):
    rows = trades.sortWithinPartitions(-trades.id) if "version_column" in order else trades
    append(rows, options, dedup_keys="pair", **order)
    server.assert_rows(table, "id", LAST)


@pytest.mark.oldest_spark
@pytest.mark.parametrize("way", ["sink", "foreachBatch"])
def test_the_last_line_of_a_streams_file_wins(spark, server, table, options, tmp_path, way):
    feed = Feed(tmp_path / "in", "id LONG")
    feed.add({"id": n} for n in range(100))
    rows, checkpoint = feed.stream(spark).selectExpr(*TRADE), tmp_path / "checkpoint"
    options["dedup_keys"] = "pair"
    if way == "sink":
        finish(write_stream(rows, checkpoint, options, availableNow=True))
    else:
        writer = rows.writeStream.foreachBatch(lambda batch, _: append(batch, options))
        finish(writer.trigger(availableNow=True).start(checkpointLocation=str(checkpoint)))
    server.assert_rows(table, "id", LAST)
