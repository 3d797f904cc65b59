"""What users see of a staged write that is running, or has failed halfway."""

from __future__ import annotations

import json
from urllib.request import urlopen

import pytest

from questdb_sf.errors import DeliveryError
from questdb_sf.spark import await_visible, on_event
from tests.harness.gateway import Gateway
from tests.harness.spark import feed
from tests.harness.waiting import eventually
from tests.harness.warning_codes import heard

pytestmark = pytest.mark.spark


@pytest.fixture
def gateway(spark, server, table):
    """Leads the catalog ``c_<table>`` to a table with two days of hourly rows."""
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
    hours = "SELECT timestamp_sequence('2026-01-01', 3600000000L), x FROM long_sequence(48)"
    server.sql(f"INSERT INTO {table} {hours}")
    with Gateway(server) as gateway:
        spark.conf.set(f"spark.sql.catalog.c_{table}", "org.questdbsf.spark.QuestDbCatalog")
        spark.conf.set(f"spark.sql.catalog.c_{table}.addr", gateway.addr)
        yield gateway


def test_a_delete_that_fails_halfway_shows_in_the_tab_in_health_and_in_reads(
    spark, gateway, table, tmp_path
):
    name, steps, events = f"c_{table}.{table}", [], []
    loaded, planned = spark.table(name), spark.table(name).select("v")
    planned.collect()

    def reject_insert(request):
        if f'INTO "{table}"' not in request:
            return None
        with urlopen(f"{spark.sparkContext.uiWebUrl}/questdb/json/") as answer:
            steps.extend(json.load(answer)["staged_writes"])
        return 400

    def delete(*_):
        try:
            spark.sql(f"DELETE FROM {name} WHERE ts < '2026-01-01 05:00'")
        except Exception as error:
            events.append(error)

    gateway.status, gateway.sql_error = reject_insert, "Access denied"
    stream = feed(tmp_path / "in", batches=1).stream(spark).writeStream.foreachBatch(delete)
    query = stream.start(checkpointLocation=str(tmp_path / "checkpoint"))
    query.processAllAvailable()
    query.stop()
    assert "may lack rows" in str(events.pop())
    assert (table, "inserting rows") in [(one["table"], one["step"]) for one in steps]
    with pytest.raises(DeliveryError, match="first restores the missing rows"):
        await_visible(query)

    by_query = spark.read.format("questdb-sf").options(
        addr=gateway.addr, query=f"SELECT v FROM {table}"
    )
    for read in (loaded.count, planned.collect, by_query.load().count):
        with pytest.raises(Exception, match=rf"TABLE_SUSPENDED.*'{table}' may lack rows"):
            read()
    assert loaded.where("ts >= '2026-01-02 00:00:00Z'").count() == 24
    spark.sql(f"SET spark.sql.catalog.c_{table}.wait_for_wal=off")
    assert spark.table(name).count() == 24
    row = "SELECT TIMESTAMP '2026-02-01 00:00:00' ts, 1L v"

    def insert():
        spark.sql(f"INSERT INTO {name} {row}")

    def save():
        writer = spark.sql(row).write.format("questdb-sf").mode("append")
        writer.save(addr=gateway.addr, table=table, timestamp="ts")

    def route():
        writer = spark.sql(f"{row}, '{table}' target").write.format("questdb-sf").mode("append")
        writer.save(addr=gateway.addr, table_column="target", timestamp="ts")

    with on_event(spark, events.append):
        for count, use in enumerate((insert, save, route), 1):
            use()
            eventually(
                "the append warns",
                lambda count=count: (
                    count
                    == sum(f"'{table}'" in one for one in heard(events, "OVERWRITE_UNFINISHED"))
                ),
            )


def test_a_job_that_fails_before_its_write_leaves_no_table(spark, server, gateway, table):
    def marks():
        created = (one for one in gateway.requests if 'CREATE TABLE "questdb_sf_read_' in one)
        return {one.split('"')[1] for one in created}

    rows = spark.table(f"c_{table}.{table}").selectExpr("ts", "if(v > 9, raise_error('no'), v) v")
    with pytest.raises(Exception, match=r"USER_RAISED_EXCEPTION|RuntimeException: no"):
        rows.repartition(2).writeTo(f"c_{table}.{table}").overwritePartitions()
    (mark,) = marks()
    eventually(
        "the mark is dropped",
        lambda: not server.sql(f"SELECT id FROM tables() WHERE table_name = '{mark}'"),
    )


@pytest.mark.parametrize("way", ["none", "group", "tag", "all"])
def test_only_a_cancelled_delete_fails_its_job_and_it_stops_between_batches(
    spark, server, gateway, table, way
):
    later = "SELECT timestamp_sequence('2026-01-03', 3600000000L), x FROM long_sequence(48)"
    server.sql(f"INSERT INTO {table} {later}")
    server.assert_count(table, 96)
    context, tracker = spark.sparkContext, spark.sparkContext.statusTracker()
    cancel = {
        "group": lambda: context.cancelJobGroup(table),
        "tag": lambda: context.cancelJobsWithTag(table),
        "all": context.cancelAllJobs,
    }.get(way)

    def states():
        """The state of the DELETE's job, which may follow that of a slow lookup."""
        last = sorted(tracker.getJobIdsForGroup(table))[-1:]
        return [tracker.getJobInfo(job).status for job in last]

    def cancel_at_drop(request):
        if cancel and f'ALTER TABLE "{table}" DROP PARTITION' in request:
            cancel()
            eventually("the job is cancelled", lambda: states() == ["FAILED"])

    gateway.status = cancel_at_drop
    delete = f"DELETE FROM c_{table}.{table} WHERE v BETWEEN 13 AND 36"
    context.setJobGroup(table, "retention")
    context.addJobTag(table)
    try:
        if cancel:
            with pytest.raises(Exception, match="the write was interrupted"):
                spark.sql(delete)
        else:
            spark.sql(delete)
            eventually("the job has succeeded", lambda: states() == ["SUCCEEDED"])
    finally:
        context.removeJobTag(table)
        context._jsc.clearJobGroup()
    server.assert_count(table, 72 if cancel else 48)
