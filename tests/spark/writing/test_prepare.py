"""``prepare`` gives the table that the write would give, and never changes a view."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest

from questdb_sf.errors import QuestDBSfError
from questdb_sf.spark import on_event, prepare
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

FIRST = ["timestamp_seconds(1767225600 + id) ts", "DATE'2026-01-02' d", "'a' k", "id n"]
LATER = [
    "TIMESTAMP_NTZ'2026-01-02 03:04:05' wall",
    "DATE'2026-01-03' due",
    "cast(id AS DECIMAL(10,2)) price",
    "array(1D) points",
    "'b' tag",
    "smallint(id) `select`",
]


def test_it_gives_the_writes_table_and_creates_views_once(spark, server, table):
    options = {"addr": server.addr, "timestamp": "ts", "create_table": "on", "dedup_keys": "k"}
    options |= {"partition_by": "MONTH", "ttl": "90 YEARS"}
    own, days, weeks = f"{table}_own", f"{table}_z", f"{table}_a"
    views = {weeks: f"SELECT ts, sum(n) n FROM {days} SAMPLE BY 7d"}
    views[days] = f"SELECT ts, sum(n) n -- it's a sum\nFROM {table} WHERE k != 'x' SAMPLE BY 1d;"

    def definition(name):
        schema = spark.read.format("questdb-sf").load(name, addr=server.addr).schema
        return server.sql(f"SHOW CREATE TABLE {name}")[0][0].replace(name, ""), schema

    warnings = []
    with on_event(spark, lambda event: event.kind == "warning" and warnings.append(event)):
        for columns, symbols in ((FIRST, "k"), (FIRST + LATER, "k,tag")):
            rows, given = spark.range(1).selectExpr(*columns), options | {"symbols": symbols}
            rows.write.format("questdb-sf").mode("append").save(own, **given)
            if "tag" in symbols:
                views[f"{table}_tags"] = f"SELECT ts, tag, count() n FROM {table} SAMPLE BY 1d"
            with ThreadPoolExecutor(4) as pool:
                jobs = [pool.submit(prepare, rows, given | {"table": table}, views) for _ in "1234"]
            assert [job.result() for job in jobs] == [None] * 4
            assert definition(table) == definition(own)

        listing = (
            f"SELECT view_name, view_sql FROM materialized_views() WHERE view_name ~ '^{table}'"
        )
        before = sorted(server.sql(listing))
        assert [name for name, _ in before] == sorted(views)
        with pytest.raises(QuestDBSfError, match=f"TABLE_MISMATCH.*view '{days}'.*another query"):
            prepare(rows, given | {"table": table}, {days: views[days].replace("'x'", "'X'")})
    assert [one for one in warnings if "VIEW" in one.warning_code or "view" in one.message] == []
    assert sorted(server.sql(listing)) == before
    assert server.count(table) == 0

    for code, more, wrong in (
        ("TABLE_MISSING", {"table": f"{table}_no", "create_table": "off"}, {}),
        ("TABLE_MISMATCH", {"table": table}, {own: views[days]}),
        ("VIEW_HISTORY_LOST", {"table": table}, {f"{table}_no": views[days].replace("1d", "99y")}),
        ("QUERY_FAILED", {"table": table}, {f"{table}_no": f"SELECT nothing FROM {table}"}),
        ("CONFIG_INVALID_VALUE", {"table": table}, {days: f"SELECT 1; DROP TABLE {table}"}),
        ("CONFIG_CONFLICT", {"table_column": "k"}, {}),
    ):
        with pytest.raises(QuestDBSfError, match=code):
            prepare(rows, {"addr": server.addr, "timestamp": "ts"} | more, wrong)


def test_it_waits_for_the_server_until_the_deadline(spark, spark_log, server, table):
    rows = spark.readStream.format("rate").load()
    options = {"addr": server.addr, "table": table, "timestamp": "timestamp", "create_table": "on"}
    server.kill()
    with ThreadPoolExecutor(1) as pool:
        try:
            with pytest.raises(QuestDBSfError, match="OUTAGE_BUDGET_EXHAUSTED"):
                prepare(rows, options | {"table": "other", "reconnect_max_duration_millis": 200})
            job = pool.submit(prepare, rows, options)
            eventually("the log line", lambda: f"to prepare table '{table}'" in spark_log())
        finally:
            server.start()
    job.result()
    assert server.count(table) == 0
