"""What live views do on a real server. JUnit's ``LiveViewsTest`` has the rules."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from questdb_sf import Micros, QuestDBSfError, Sender
from questdb_sf.spark import await_visible, execute
from tests.harness.pages import block
from tests.harness.server import REPOSITORY
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.spark, pytest.mark.real]

ANCHOR = "OVER w total FROM {} WINDOW w AS (PARTITION BY k ORDER BY ts ANCHOR DAILY '00:00')"
ROWS = "OVER (PARTITION BY k ORDER BY ts ROWS 3 PRECEDING) total FROM {} x WHERE x.v != 40"
RANGE = "OVER (PARTITION BY k ORDER BY ts RANGE '3' HOUR PRECEDING) total FROM {}"
KEYS = "DEDUP UPSERT KEYS(ts, k)"
DAY = "ts >= '1970-01-02 00:00:00Z' AND ts < '1970-01-03 00:00:00Z'"
HOURS = "SELECT timestamp_seconds(id * 3600) ts, 'a' k, id * 2 v, 0 other FROM range({}, {})"
MERGE = "MERGE INTO {q} USING (SELECT * FROM range(30, 33)) s ON v = id WHEN MATCHED THEN DELETE"

FOLLOWED = [
    ("", ANCHOR, "DELETE FROM {q} WHERE v = 35"),
    ("", ROWS, "DELETE FROM {q} WHERE v IN (35, 60)"),
    (KEYS, RANGE, "DELETE FROM {q} WHERE v = 30"),
    ("", RANGE, f"INSERT INTO {{q}} REPLACE WHERE {DAY} {HOURS.format(24, 48)}"),
    ("", ANCHOR, f"INSERT OVERWRITE {{q}} {HOURS.format(0, 72)}"),
    (KEYS, ROWS, "UPDATE {q} SET v = 0 WHERE v IN (24, 71)"),
    (KEYS, ROWS, MERGE),
    (KEYS, ANCHOR, MERGE),
    ("", ANCHOR, "ALTER TABLE {q} DROP COLUMN other"),
    ("", ANCHOR, "ALTER TABLE {t} DEDUP ENABLE UPSERT KEYS(ts, k)"),
]
REJECTED = [
    ("", ANCHOR, "DELETE FROM {q} WHERE v = 24"),
    ("", ROWS, "DELETE FROM {q} WHERE v = 30"),
    ("", ANCHOR, f"DELETE FROM {{q}} WHERE {DAY}"),
    ("", ANCHOR, f"INSERT OVERWRITE {{q}} {HOURS.format(0, 70)}"),
    ("", ANCHOR, "REPLACE TABLE {q} AS SELECT timestamp_seconds(0) ts, 'a' k, 1L v"),
    ("", ANCHOR, "TRUNCATE TABLE {q}"),
    ("", ANCHOR, "ALTER TABLE {q} RENAME COLUMN k TO key"),
    ("", ANCHOR, "ALTER TABLE {q} RENAME TO {t}_old"),
    ("", ANCHOR, "DROP TABLE {q}"),
    ("", ANCHOR, "UPDATE {t} SET other = 1"),
    ("", ANCHOR, "ALTER TABLE {t} REBASE WAL"),
]


@pytest.fixture(autouse=True)
def _needs_live_views(server):
    if not server.sql("SELECT 1 FROM functions() WHERE name = 'live_views'"):
        pytest.skip("the server has no live views")


def add_hours(server, table, first, count):
    server.sql(
        f"INSERT INTO {table} (ts, k, v) SELECT (n * 3600000000)::timestamp,"
        " CASE WHEN n = 30 THEN 'rare' ELSE 'a' END, n"
        f" FROM (SELECT x - 1 + {first} n FROM long_sequence({count}))"
    )


def create_table(server, table, keys=""):
    columns = "(ts TIMESTAMP, k SYMBOL, v LONG, other INT) TIMESTAMP(ts)"
    server.sql(f"CREATE TABLE {table} {columns} PARTITION BY DAY WAL {keys}")
    add_hours(server, table, 0, 72)


def create_view(server, view, base, window=ANCHOR, flush="100ms"):
    query = f"SELECT ts, k, sum(v) {window.format(base)}"
    server.sql(f"CREATE LIVE VIEW {view} FLUSH EVERY {flush} START FROM BEGINNING AS {query}")


@pytest.fixture
def catalog(spark, server, table):
    spark.conf.set(f"spark.sql.catalog.{table}", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"spark.sql.catalog.{table}.addr", server.addr)
    return table


def test_each_read_is_current_or_fails(spark, server, table, catalog):
    create_table(server, table, KEYS)
    hours = f"SELECT ts, k, sum(v) v FROM {table} SAMPLE BY 1h"
    server.sql(f"CREATE MATERIALIZED VIEW {table}_m AS ({hours}) PARTITION BY DAY")
    create_view(server, f"{table}_v", table, flush="2s")
    create_view(server, f"{table}_w", f"{table}_m", flush="2s")
    server.sql(f"CREATE VIEW {table}_plain AS (SELECT * FROM {table}_v)")
    reader = lambda: spark.read.format("questdb-sf").option("addr", server.addr)  # noqa: E731
    reads = [
        lambda: reader().load(f"{table}_v").collect(),
        lambda: reader().load(f"{table}_w").collect(),
        lambda: reader().load(f"{table}_plain").collect(),
        lambda: reader().option("query", f"SELECT ts FROM {table}_v").load().collect(),
        lambda: spark.table(f"{catalog}.{table}_v").collect(),
        lambda: execute(spark, f"SELECT * FROM {table}_v", addr=server.addr).collect(),
    ]
    with ThreadPoolExecutor(len(reads)) as pool:
        for rows in (73, 74, 75):
            add_hours(server, table, rows - 1, 1)
            assert list(pool.map(lambda read: len(read()), reads)) == [rows] * len(reads)

    spark.sql(f"INSERT INTO {catalog}.{table} {HOURS.format(75, 76)}")
    await_visible(spark, table=table, views=[f"{table}_v"])
    assert server.count(f"{table}_v") == 76

    server.sql(f"UPDATE {table} SET other = 1")
    for read in reads:
        with pytest.raises(Exception, match=r"(?s)TABLE_SUSPENDED.*is invalid"):
            read()

    with pytest.raises(Exception, match="SHOW CREATE LIVE VIEW") as stopped:
        reads[0]()
    execute(spark, re.findall(r"CREATE TABLE .*?\)", str(stopped.value))[0], addr=server.addr)
    [[definition]] = server.sql(f"SHOW CREATE LIVE VIEW {table}_v")
    for step in (f"DROP LIVE VIEW {table}_v", definition):
        execute(spark, step, addr=server.addr)
    assert len(reads[0]()) == server.settled_count(f"{table}_v_copy") == 76


def test_a_read_does_not_wait_for_a_distant_flush(spark, server, table):
    create_table(server, table, KEYS)
    server.await_applied(table)  # or these rows would use the first flush up
    create_view(server, f"{table}_v", table, flush="1h")
    read = spark.read.format("questdb-sf").option("addr", server.addr).load
    assert read(f"{table}_v").count() == 72
    add_hours(server, table, 72, 1)  # the first flush is due at once
    eventually("the view is flushed", lambda: server.count(f"{table}_v") == 73)
    add_hours(server, table, 73, 1)
    with pytest.raises(Exception, match=r"TABLE_SUSPENDED.*next flush"):
        read(f"{table}_v").count()


def test_the_view_of_the_manual_keeps_a_running_total(spark, server):
    columns = "(ts TIMESTAMP, meter SYMBOL, kwh DOUBLE) TIMESTAMP(ts)"
    server.sql(f"CREATE TABLE readings {columns} PARTITION BY DAY WAL")
    execute(spark, block(REPOSITORY / "docs/views.md", "CREATE LIVE VIEW"), addr=server.addr)
    server.sql("INSERT INTO readings VALUES (1, 'a', 1.5), (2, 'a', 2.0)")
    view = spark.read.format("questdb-sf").load("energy_so_far", addr=server.addr)
    assert [row.kwh for row in view.orderBy("ts").collect()] == [1.5, 3.5]


def test_no_write_erases_history(spark, server, table, catalog):
    create_table(server, table, KEYS)
    create_view(server, f"{table}_v", table)
    server.await_count(f"{table}_v", 72)
    drop = f"ALTER TABLE {table} DROP PARTITION LIST '1970-01-01'"
    for statement in (drop, f"ALTER TABLE {table} SET TTL 1 DAY"):
        with pytest.raises(Exception, match=r"VIEW_HISTORY_LOST.*going to have"):
            execute(spark, statement, addr=server.addr)
    execute(spark, drop, addr=server.addr, allow="VIEW_HISTORY_LOST")

    def append(first, *more, **options):
        rows = spark.sql(HOURS.format(first, first + 1)).selectExpr("*", *more)
        rows.write.format("questdb-sf").mode("append").save(addr=server.addr, **options)

    new_column = r"(?s)VIEW_HISTORY_LOST.*add column 'extra'"
    with pytest.raises(Exception, match=new_column):
        append(72, "1 extra", table=table)
    with pytest.raises(Exception, match=new_column):
        append(72, "1 extra", f"'{table}' name", table_column="name", timestamp="ts")
    with pytest.raises(Exception, match=r"(?s)VIEW_HISTORY_LOST.*is in the history"):
        append(23, table=table)
    with pytest.raises(Exception, match=r"VIEW_HISTORY_LOST.*first partition"):
        spark.sql(f"UPDATE {catalog}.{table} SET v = v + 1")
    with pytest.raises(Exception, match=r"(?s)VIEW_HISTORY_LOST.*not after the newest row"):
        append(71, table=table)
    with pytest.raises(Exception, match=r"VIEW_HISTORY_LOST.*no checkpoint"):
        spark.sql(f"UPDATE {catalog}.{table} SET v = 0 WHERE v = 70")
    append(72, table=table)
    assert spark.table(f"{catalog}.{table}_v").count() == 73
    append(23, "1 extra", table=table, allow="VIEW_HISTORY_LOST")
    server.assert_count(table, 50)


def test_a_sender_rejects_only_the_row_with_a_new_column(server, table):
    create_table(server, table, KEYS)
    server.sql(f"ALTER TABLE {table} SET TTL 2 DAYS")
    server.await_applied(table)
    create_view(server, f"{table}_v", table)

    def row(sender, hour, **columns):
        sender.row(table, symbols={"k": "a"}, columns=columns, at=Micros(hour * 3_600_000_000))

    with Sender(addr=server.addr) as sender:
        with pytest.raises(QuestDBSfError, match=r"VIEW_HISTORY_LOST.*add column 'extra'"):
            row(sender, 72, v=1, other=1, extra=1)
        row(sender, 73, v=1, other=1)
    with Sender(addr=server.addr, allow="VIEW_HISTORY_LOST") as sender:
        row(sender, 74, v=1, other=1, extra=1)
    server.await_applied(table)
    assert server.sql(f"SELECT hour(ts), extra FROM {table} LIMIT -3") == [
        [23, None],
        [1, None],
        [2, 1],
    ]


def test_each_statement_is_followed_or_rejected(spark, server, table, catalog, spark_log):
    def rows(name):
        return execute(spark, f"SELECT * FROM {name}", addr=server.addr).collect()

    def trial(numbered):
        name, (keys, window, template) = f"{table}_{numbered[0]}x", numbered[1]
        create_table(server, name, keys)
        create_view(server, f"{name}_v", name, window)
        statement = template.format(t=name, q=f"{catalog}.{name}")
        try:
            if "{q}" in template:
                spark.sql(statement)
            else:
                execute(spark, statement, addr=server.addr)
            error = ""
        except Exception as failure:
            error = str(failure)
        if numbered[1] in REJECTED:
            assert re.search(f"VIEW_LEFT_STALE.*Live view '{name}_v'", error), (statement, error)
            assert server.settled_count(name) == 72, statement
        else:
            assert not error, statement
        add_hours(server, name, 72, 1)  # shows whether the windows have kept removed rows
        create_view(server, f"{name}_new", name, window)
        assert rows(f"{name}_v") == rows(f"{name}_new"), statement

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(trial, enumerate(FOLLOWED + REJECTED)))
    assert "[VIEW_" not in "".join(re.findall("WARN.*", spark_log()))


def test_a_large_append_beside_a_live_view_is_one_transaction(spark, server, table):
    create_table(server, table)
    create_view(server, f"{table}_live", table)
    rows = spark.range(0, 1_000_001, 1, 2).selectExpr("timestamp_seconds(300000 + id / 100) ts")
    rows.write.format("questdb-sf").mode("append").save(table, addr=server.addr, timestamp="ts")
    assert server.sql(f"SELECT count() FROM wal_transactions('{table}')") == [[2]]
    server.sql(f"DROP LIVE VIEW {table}_live")
