"""Errors name their cure, and the cure works."""

from __future__ import annotations

import re
from decimal import Decimal

import pytest
from pyspark.errors import AnalysisException, UnsupportedOperationException
from pyspark.sql.functions import col

from integration.proofs.mistakes.cures import CURES
from integration.proofs.mistakes.follow import follow
from integration.proofs.mistakes.job import ZONE
from questdb_sf import DataError, Micros, Sender, dead_letters
from questdb_sf.errors import UseError
from questdb_sf.spark import counters
from tests.harness.sending import START
from tests.harness.spark import time_zone

TS = f"timestamp_micros({START}) AS ts"
# Other tests follow these too, so only the proof repeats them.
COVERED = ("a narrow column: dead letters", "once into an old table")
EVERYDAY = [advice for advice in CURES if advice.name not in COVERED]
TOO_WIDE = [
    ("BYTE", "1", 300, "LONG"),
    ("INT", "1", 2**40, "LONG"),
    ("LONG", "1", Decimal(2**70), "DECIMAL(38,0)"),
    ("FLOAT", "1.5", 0.1, "DOUBLE"),
    ("DECIMAL(4,2)", "1.25m", Decimal("100.5"), "DECIMAL(18,2)"),
    ("DECIMAL(18,2)", "1.25m", Decimal("0.125"), "DECIMAL(38,3)"),
    ("INT", "1", 1.5, "DOUBLE"),
]


def create(server, name, kind):
    server.sql(
        f'CREATE TABLE "{name}" ("order by" {kind}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL'
    )


def cure(error):
    return re.search(r'ALTER TABLE ".*" TYPE [A-Z]+(\(\d+,\d+\))?', str(error))[0]


def writer(frame, server, table, **options):
    given = {"addr": server.addr, "table": table, "timestamp": "ts", **options}
    return frame.write.format("questdb-sf").mode("append").options(**given)


@pytest.mark.parametrize(("kind", "old", "value", "wider"), TOO_WIDE)
def test_a_sender_names_the_statement_that_widens_a_column(server, table, kind, old, value, wider):
    name = f"{table} é"
    create(server, name, kind)
    server.sql(f'ALTER TABLE "{name}" DEDUP ENABLE UPSERT KEYS(ts, "order by")')
    server.sql(f'INSERT INTO "{name}" VALUES ({old}, 0)')
    with Sender(addr=server.addr) as sender:
        with pytest.raises(DataError) as caught:
            sender.row(name, columns={"order by": value}, at=Micros(START))
        assert cure(caught.value) == f'ALTER TABLE "{name}" ALTER COLUMN "order by" TYPE {wider}'
        server.sql(cure(caught.value))
        server.await_applied(name)
        for _ in range(2):  # the column is still a key
            sender.row(name, columns={"order by": value}, at=Micros(START))
        sender.drain()
    server.assert_count(name, 2)
    stored = [Decimal(str(row[0])) for row in server.sql(f'SELECT * FROM "{name}"')]
    assert stored == [Decimal(old.rstrip("m")), Decimal(str(value))]


@pytest.mark.parametrize("value", ["1e100", "many"])
def test_no_statement_is_named_if_no_wider_type_helps(server, table, value):
    create(server, table, "INT")
    with Sender(addr=server.addr) as sender, pytest.raises(DataError) as caught:
        sender.row(table, columns={"order by": value}, at=Micros(START))
    assert "ALTER" not in str(caught.value)


@pytest.mark.spark
@pytest.mark.parametrize("advice", EVERYDAY, ids=lambda advice: advice.name)
def test_advice_leaves_each_row_once_and_unchanged(advice, spark, server, tmp_path, spark_log):
    with time_zone(spark, ZONE):
        follow(advice, advice.contexts.split()[0], spark, server, tmp_path, spark_log)


def test_a_replay_names_the_statement_that_widens_a_column(spark, server, table, tmp_path):
    create(server, table, "INT")
    frame = spark.range(1).selectExpr(f"""'{{"ORDER BY": {2**40}}}' AS value""", TS)
    options = {"json_column": "value", "json_schema": "`ORDER BY` LONG"}
    options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(tmp_path)}
    writer(frame, server, table, **options).save()
    server.sql(cure(dead_letters.replay(tmp_path, server.addr)[0].left[0]))
    server.await_applied(table)
    assert not dead_letters.replay(tmp_path, server.addr)[0].left
    server.assert_rows(table, '"order by"', [[2**40]])


def test_a_variant_names_the_option_that_stores_it(spark, server, table):
    create(server, table, "VARCHAR")
    frame = spark.range(1).selectExpr("parse_json('[1]') AS `order by`", TS)
    for options in (
        {},
        {"column_types": "`order by` VARCHAR"},
        {"json_column": "order by", "json_schema": "a INT"},
    ):
        with pytest.raises(Exception, match="unsupported=json"):
            writer(frame, server, table, **options).save()
    writer(frame, server, table, unsupported="json").save()
    server.assert_rows(table, '"order by"', [["[1]"]])


@pytest.mark.oldest_spark
@pytest.mark.spark
def test_read_stream_names_the_batch_read(spark, server, table):
    create(server, table, "INT")
    advice = r"streamed reading.*spark\.read\b"
    reader = spark.readStream.format("questdb-sf").options(addr=server.addr, table=table)
    with pytest.raises(UnsupportedOperationException, match=advice):
        reader.load()
    with pytest.raises(UnsupportedOperationException, match=advice):
        reader.schema("ts TIMESTAMP").load()
    session = spark.newSession()
    session.conf.set("spark.sql.catalog.qdb", "org.questdbsf.spark.QuestDbCatalog")
    session.conf.set("spark.sql.catalog.qdb.addr", server.addr)
    with pytest.raises(AnalysisException, match=advice):
        session.readStream.table(f"qdb.{table}")


def test_errors_concern_only_their_failure(spark, server, table):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    session = spark.newSession()
    session.conf.set("spark.sql.catalog.qdb", "org.questdbsf.spark.QuestDbCatalog")
    session.conf.set("spark.sql.catalog.qdb.addr", server.addr)
    with pytest.raises(Exception, match=r"Cannot partition by bucket\(4, sym\)\."):
        session.sql(
            "CREATE TABLE qdb.u (ts TIMESTAMP, sym STRING) PARTITIONED BY (days(ts), bucket(4, sym))"
        )
    rows = session.range(1).selectExpr(TS, "DATE '2026-10-25' AS day")
    rows.writeTo(f"qdb.{table}_days").create()
    with pytest.raises(Exception, match="day = DATE '2026-10-26'"):
        rows.writeTo(f"qdb.{table}_days").overwrite(col("day") == "2026-10-26")
    with pytest.raises(Exception, match=r'run: .*"unsupported", "json"') as caught:
        writer(spark.range(1).selectExpr(TS, "map(1, 2) m"), server, table).save()
    assert "overwrite" not in str(caught.value)
    # The rows name their timestamp differently, so the server's time would replace it.
    renamed = spark.range(1).selectExpr("timestamp_seconds(id) AS seen").write.format("questdb-sf")
    with pytest.raises(Exception, match="set timestamp=seen"):
        renamed.save(addr=server.addr, dbtable=table)
    with pytest.raises(UseError, match=r"history\(spark\)"):
        counters(spark)
