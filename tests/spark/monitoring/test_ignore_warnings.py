"""``ignore_warnings`` hides a code in the log and the events, on each way in."""

import re

import pytest

from questdb_sf.spark import on_event
from tests.harness.spark import time_zone
from tests.harness.waiting import eventually

LAST = "OF_A_LATER_RELEASE"


@pytest.fixture
def codes(spark, spark_log):
    """A function that returns the codes that were logged since its last call."""
    seen = 0

    def take():
        nonlocal seen
        logged = re.findall(r" WARN .*?: \[([A-Z_]+)\] ", spark_log())
        new, seen = logged[seen:], len(logged)
        return sorted(new)

    return take


def test_a_write_hides_only_what_it_lists(spark, server, table, codes):
    server.sql(f"CREATE TABLE {table} (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    writer = spark.range(3).write.format("questdb-sf").mode("append")
    writer.options(addr=server.addr, table=table, path="a/folder")
    events = []
    with on_event(spark, events.append):
        writer.save(ignore_warnings=["server_timestamp_used", "OPTION_IGNORED", LAST])
        assert codes() == ["WARNING_NOT_IGNORED"]
        writer.save(ignore_warnings=[])
        assert set(codes()) == {"OPTION_IGNORED", "SERVER_TIMESTAMP_USED"}
        eventually("both ends", lambda: [one.kind for one in events].count("ended") == 2)
    assert [(one.kind, one.warning_code) for one in events if one.warning_code] == [
        ("warning", "WARNING_NOT_IGNORED"),
        ("warning", "SERVER_TIMESTAMP_USED"),
    ]
    server.assert_count(table, 6)


def test_the_lists_of_a_catalog_and_a_read_add_up(spark, server, table, codes):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, day DATE) TIMESTAMP(ts) PARTITION BY DAY WAL")
    spark.conf.set("spark.sql.catalog.quiet", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.quiet.addr", server.addr)
    spark.conf.set("spark.sql.catalog.quiet.ignore_warnings", f"TIMESTAMP_CHOSEN,{LAST}")
    with time_zone(spark, "America/Chicago"):
        own = spark.read.option("ignore_warnings", "DATE_READ_AS_TIMESTAMP,WARNING_NOT_IGNORED")
        own.table(f"quiet.{table}").collect()
        assert codes() == []
        spark.table(f"quiet.{table}").collect()
        assert codes() == ["DATE_READ_AS_TIMESTAMP", "WARNING_NOT_IGNORED"]
    rows = spark.range(3).selectExpr("now() a", "now() b")
    rows.write.option("ignore_warnings", "WARNING_NOT_IGNORED").saveAsTable(f"quiet.{table}_new")
    assert codes() == []
    server.assert_count(f"{table}_new", 3)
