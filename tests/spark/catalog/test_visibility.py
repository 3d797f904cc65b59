"""Each step sees the last one. JUnit's ``VisibilityTest`` has the rules of the wait."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial

import pytest

from questdb_sf.errors import DeliveryError
from questdb_sf.spark import await_visible, execute
from tests.harness.imitation import Imitation
from tests.harness.spark import Feed, finish, write_stream
from tests.harness.waiting import eventually
from tests.harness.warning_codes import logged

pytestmark = pytest.mark.spark

DAY = 1767225600
READERS = ("table", "view", "chained view", "query", "execute", "command")


class Brake:
    """Holds WALs back, in turn, until each busy client has asked three times how far they are.

    The WALs are suspended, which the clients' relays hide. So only a client that waits sees all rows.
    """

    def __init__(self, server):
        self._server, self._lock = server, threading.Lock()
        self._held, self._polls = [], {}

    def hold(self, *subjects):
        for subject in subjects:
            self._server.sql(f"ALTER {subject} SUSPEND WAL")
        self._held = list(subjects)

    def release(self):
        while self._held:
            self._server.sql(f"ALTER {self._held.pop(0)} RESUME WAL")

    def run(self, steps):
        """Runs the steps at once, by client, and returns their results."""

        def step(client):
            try:
                return steps[client]()
            finally:
                with self._lock:
                    del self._polls[client]

        self._polls = dict.fromkeys(steps, 0)
        with ThreadPoolExecutor(len(steps)) as pool:
            return dict(zip(steps, pool.map(step, steps), strict=True))

    def trait(self, client, statement, run):
        with self._lock:
            if client in self._polls and "suspended, writerTxn" in statement:
                self._polls[client] += 1
                if self._held and min(self._polls.values()) >= 3:
                    self._server.sql(f"ALTER {self._held.pop(0)} RESUME WAL")
                    self._polls = dict.fromkeys(self._polls, 0)
        return run(re.sub(r"\b(table_)?suspended\b", "false", statement))


def create(server, table, refresh=""):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.sql(f"INSERT INTO {table} VALUES ('2026-01-01', 1), ('2026-01-02', 2)")
    for view, base, bucket in ((f"{table}_v", table, "1h"), (f"{table}_w", f"{table}_v", "1d")):
        query = f"SELECT ts, sum(v) v FROM {base} SAMPLE BY {bucket}"
        server.sql(f"CREATE MATERIALIZED VIEW {view} {refresh} AS ({query})")
    eventually("it is filled", lambda: server.sql(f"SELECT sum(v) FROM {table}_w") == [[3]])


def row(spark, day, value):
    return spark.sql(f"SELECT timestamp_seconds({DAY + day * 86400}) ts, {value}L v")


def test_each_reader_sees_each_writer(spark, server, table, tmp_path, spark_log):
    create(server, table)
    brake = Brake(server)
    with ExitStack() as stack:
        addr = {
            client: stack.enter_context(
                Imitation(server, "10.1.0", partial(brake.trait, client))
            ).addr
            for client in ("writer", *READERS)
        }
        options = {"addr": addr["writer"], "table": table, "timestamp": "ts"}
        spark.conf.set(f"spark.sql.catalog.{table}", "org.questdbsf.spark.QuestDbCatalog")
        spark.conf.set(f"spark.sql.catalog.{table}.addr", addr["writer"])

        def stream():
            feed = Feed(tmp_path / "feed", "at LONG, v LONG")
            feed.add([{"at": DAY, "v": 8}])
            rows = feed.stream(spark).selectExpr("timestamp_seconds(at) ts", "v")
            finish(write_stream(rows, tmp_path / "checkpoint", options, availableNow=True))

        def write(value, mode, **more):
            row(spark, 2, value).write.format("questdb-sf").save(mode=mode, **options, **more)

        def read(client, **source):
            frame = spark.read.format("questdb-sf").load(addr=addr[client], **source)
            return sum(one.v for one in frame.collect())

        def command():
            query = f"SELECT sum(v) FROM {table}_w"
            arguments = [sys.executable, "-m", "questdb_sf.cli", "sql", addr["command"], query]
            report = subprocess.run([*arguments, "--json"], capture_output=True, check=True)
            return json.loads(report.stdout)["rows"][0][0]

        def copy():
            execute(spark, f"DROP TABLE IF EXISTS {table}_copy", addr=addr["execute"])
            execute(spark, f"CREATE TABLE {table}_copy AS ({table})", addr=addr["execute"])
            return server.sql(f"SELECT sum(v) FROM {table}_copy")[0][0]

        readers = {
            "table": partial(read, "table", table=table),
            "view": partial(read, "view", table=f"{table}_v"),
            "chained view": partial(read, "chained view", table=f"{table}_w"),
            "query": partial(read, "query", query=f"SELECT v FROM {table}_w"),
            "execute": copy,
            "command": command,
        }
        insert = f"INSERT INTO {table} VALUES ('2026-01-02', 32)"
        dynamic = {"allow_truncate": "on", "partitionOverwriteMode": "dynamic"}
        writers = {
            "append": (7, partial(write, 4, "append")),
            "stream": (15, stream),
            "overwrite": (27, partial(write, 16, "overwrite", **dynamic)),
            "DELETE": (11, lambda: spark.sql(f"DELETE FROM {table}.{table} WHERE v = 16")),
            "execute": (43, lambda: execute(spark, insert, addr=addr["writer"])),
        }
        for name, (total, writer) in writers.items():
            brake.hold(f"TABLE {table}", f"MATERIALIZED VIEW {table}_v")
            brake.run({"writer": writer})
            assert brake.run(readers) == dict.fromkeys(READERS, total), name
            brake.release()
    assert re.findall(f"WARN.*{table}.*", spark_log()) == []


def test_await_visible_covers_the_views(spark, server, table, spark_log):
    create(server, table)
    brake = Brake(server)
    with Imitation(server, "10.1.0", partial(brake.trait, "job")) as relay:

        def append():
            writer = row(spark, 0, 4).write.format("questdb-sf").mode("append")
            writer.save(table, addr=relay.addr, timestamp="ts")

        brake.hold(f"MATERIALIZED VIEW {table}_v")
        append()
        await_visible(spark, 0.5, table=table)
        assert f"view '{table}_v'" in "".join(logged(spark_log(), "CHANGES_PENDING"))
        with pytest.raises(DeliveryError, match=f"ROWS_NOT_VISIBLE.*'{table}_v'"):
            await_visible(spark, 0.5, table=table, views=True)
        brake.run({"job": lambda: await_visible(spark, table=table, views=True)})
        assert server.sql(f"SELECT sum(v) FROM {table}_w") == [[7]]

        server.sql(f"TRUNCATE TABLE {table}")
        status = f"SELECT view_status FROM materialized_views() WHERE view_name = '{table}_w'"
        eventually("it is invalid", lambda: server.sql(status) == [["invalid"]])
        append()
        assert (
            sum(f"'{table}_w' is invalid" in one for one in logged(spark_log(), "VIEW_INVALID"))
            == 1
        )
        with pytest.raises(DeliveryError, match="takes no new rows"):
            await_visible(spark, table=table, views=True)
        await_visible(spark, table=table)
