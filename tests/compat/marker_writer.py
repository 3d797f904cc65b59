"""Leaves the forms that are stored since 0.12.0. `record.py` runs it with the Python of a release.

The tests rely on these tables and values, so change nothing that exists here: add.
"""

import shutil
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from tests.compat import database, history, writer
from tests.compat.later_writer import catalog
from tests.compat.writer import BATCH_ROWS
from tests.harness.gateway import Gateway
from tests.harness.ports import free_port
from tests.harness.testserver import TestServer
from tests.harness.waiting import eventually

VERSIONED = "(ts TIMESTAMP, k LONG, v LONG, n {}) TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, k)"


def targets(kind):
    """The tables of a stream. The function of `foreachBatch` writes each row to two."""
    return [kind, f"{kind}_too"] if kind.startswith("foreach") else [kind]


def run_batch(spark, addr, kind, directory, after_write=lambda _table: None, **more):
    """Runs the next micro-batch of a stream with the default settings, whose tables have no keys."""
    options = {"addr": addr, "timestamp": "ts", "symbols": "sym", **more}

    def write(batch, _number):
        for table in targets(kind):
            batch.write.format("questdb-sf").save(table, mode="append", **options)
            after_write(table)

    source = spark.readStream.format("rate-micro-batch")
    tasks = 1 if more else 2  # tasks that write directly have their own transactions and slots
    rows = source.load(rowsPerBatch=BATCH_ROWS, numPartitions=tasks).selectExpr(*writer.COLUMNS)
    sink = rows.writeStream.trigger(once=True)
    if kind.startswith("foreach"):
        sink.foreachBatch(write)
    else:
        sink.format("questdb-sf").options(table=kind, **options)
    sink.start(checkpointLocation=str(directory / "checkpoint")).awaitTermination()


def append_version(spark, addr, version):
    """Appends the rows that a stream has in the micro-batch of this number."""
    numbers = spark.range(version * BATCH_ROWS, (version + 1) * BATCH_ROWS, numPartitions=2)
    rows = numbers.withColumnRenamed("id", "value").selectExpr(*writer.COLUMNS)
    options = {"addr": addr, "timestamp": "ts", "txnAppId": "nightly", "txnVersion": version}
    rows.write.format("questdb-sf").save("versions", mode="append", symbols="sym", **options)


class _Streams:
    """Each stream has completed micro-batch 0, and is saved in the course of micro-batch 1."""

    def __init__(self, spark, server, directory):
        self.spark, self.server, self.directory = spark, server, directory
        self.work = server.root.parent / "streams"

    def run(self, kind, addr=None, **more):
        run_batch(self.spark, addr or self.server.addr, kind, self.work / kind, **more)

    def save(self, kind, state=None):
        checkpoint = self.work / kind / "checkpoint"
        assert not (checkpoint / "commits/1").exists()
        history.save(self.server, targets(kind), checkpoint, self.directory / (state or kind))

    def run_and_save(self, kind, states, **script):
        """Runs micro-batch 1, and saves each state just before the first request that meets its condition."""
        lock = threading.Lock()

        def status(request):
            with lock:
                for state in [state for state, is_due in states.items() if is_due(request)]:
                    del states[state]
                    self.save(kind, state)

        with Gateway(self.server) as gateway:  # the connector knows nothing of a new address
            gateway.status = status
            self.server.script(**script)
            self.run(kind, gateway.addr)
        self.server.script(reset=True)
        assert not states, f"{kind} has not reached {[*states]}: {gateway.requests}"

    def has_marker(self, table, kind):
        self.server.await_applied(table)
        return self.server.sql(
            f"SELECT 1 FROM {table} WHERE table_name = '{kind}' AND batch_id = 1"
        )

    def rewind(self, kind):
        """Takes the checkpoint back to before the end of micro-batch 1."""
        for log, first in (("commits", 1), ("offsets", 2)):
            for file in self.work.glob(f"{kind}/checkpoint/{log}/*[{first}-9]*"):
                file.unlink()

    def write_sink(self):
        self.run("sink")
        self.server.script(hold_acks=True)
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(self.run, "sink")
            eventually("the commit", lambda: self.has_marker("questdb_sf_commits", "sink"))
            self.save("sink")
            self.server.script(hold_acks=False)
            running.result()

    def write_foreach(self):
        states = dict(zip(targets("foreach"), ("foreach-halfway", "foreach"), strict=True))
        self.run("foreach")
        self.run("foreach", after_write=lambda table: self.save("foreach", states[table]))

    def write_staged(self):
        states = {
            "staged": lambda request: 'INSERT ATOMIC INTO "staged"' in request,
            "staged-inserted": lambda request: "INSERT INTO" in request and "'committed" in request,
        }
        self.run("staged")
        self.run_and_save("staged", states, max_uncommitted_rows=BATCH_ROWS)

    def write_fenced(self):
        """The connection ends after the first marker. A second attempt commits, and a restart fences the first."""
        self.run("fenced")
        intent = {"fenced-intent": lambda _: self.has_marker("questdb_sf_begun", "fenced")}
        self.run_and_save("fenced", intent, drop_after_messages=1, drop_times=1)
        self.rewind("fenced")
        fenced = {"fenced": lambda request: "INSERT INTO" in request and "'void" in request}
        self.run_and_save("fenced", fenced, reset=True)

    def write_alert(self, kind, batches, **more):
        for _ in range(batches):
            self.run(kind, **more)
        self.rewind(kind)
        with suppress(Exception):
            self.run(kind)
        assert any(self.work.glob(f"{kind}/checkpoint/questdb-sf/outcome-unknown-*.txt"))
        self.save(kind)


def _write_markers(spark, server, directory):
    streams = _Streams(spark, server, directory)
    streams.write_sink()
    streams.write_foreach()
    streams.write_alert("unmarked", 2, atomic="off")
    streams.write_alert("rewound", 3)
    for version in range(2):
        append_version(spark, server.addr, version)
    history.save(server, ["versions"], None, directory / "versions")
    streams.write_staged()
    streams.write_fenced()  # last, because its fence stays


def _write_tables(spark, server, directory):
    db = catalog(spark, "direct", server.addr)
    spark.sql(
        f"CREATE TABLE {db}.constant (id BIGINT, since DATE)"
        " TBLPROPERTIES (timestamp 'none', dedup_keys 'id')"
    )
    spark.sql(f"INSERT INTO {db}.constant VALUES (1, DATE '2026-01-01'), (2, DATE '2026-01-02')")
    spark.sql(
        f"CREATE TABLE {db}.shops (day DATE, shop STRING, v BIGINT) PARTITIONED BY (day, shop)"
    )
    rows = (f"(DATE '2026-01-0{day}', '{shop}', 1)" for day in (1, 2) for shop in "ab")
    spark.sql(f"INSERT INTO {db}.shops VALUES {', '.join(rows)}")
    for table in ("constant", "shops"):
        database.save(server, table, directory / f"{table}.json")


def _write_letters(spark, server, directory):
    """Key k has version k. Keys 0 to 2 do not fit their table, and the frame of keys 3 to 5 is refused."""
    server.sql(f"CREATE TABLE versioned {VERSIONED.format('BYTE')}")
    options = {"addr": server.addr, "timestamp": "ts", "version_column": "v"}
    options["dead_letter_dir"] = str(directory)

    def write(first, n, **more):
        keys = spark.range(first, first + 3, numPartitions=1)
        rows = keys.selectExpr("timestamp_seconds(0) ts", "id k", "id v", f"{n} n")
        rows.write.format("questdb-sf").save("versioned", mode="append", **options, **more)

    write(0, 300, on_row_error="dead_letter")
    server.script(nack={"status": 3, "message": "refused", "times": None})
    write(3, 100, on_schema_error="drop")
    server.script(reset=True)


def _write_slots(spark, directory):
    from questdb_sf import Micros, Sender

    away = f"127.0.0.1:{free_port()}"
    stream = directory / "create-once"
    slot = {"sf_dir": str(stream / "sf"), "target_id": "compat", "sf_min_free_bytes": "0"}
    slot |= {"sf_max_segment_bytes": "4k"}
    stored = {
        "commit_on": "store",
        "frame_bytes": "2k",
        "drain_on_stop_millis": "0",
        "max_lanes": "1",
    }
    run_batch(spark, away, "created_once", stream, **slot, **stored)
    shutil.rmtree(stream / "checkpoint")

    # Each row omits the column `flag`, and only one sender lets it become false.
    for nulls in ("error", "zero"):
        slot |= {"sf_dir": directory / "unchecked", "sender_id": nulls, "nulls_boolean": nulls}
        keys = "".join(f"{key}={value};" for key, value in slot.items())
        patient = "initial_connect_retry=async;close_flush_timeout_millis=0;"
        with Sender(f"ws::addr={away};{keys}{patient}") as sender:
            for n in range(3):
                sender.row("unchecked", columns={"id": n}, at=Micros(writer.START + n))


def main(root, directory):
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    builder = SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false")
    builder = builder.config("spark.sql.session.timeZone", "UTC")
    spark = configure(builder.config("spark.driver.host", "127.0.0.1")).getOrCreate()
    with TestServer(root) as server:
        _write_slots(spark, directory)
        _write_tables(spark, server, directory / "tables")
        _write_letters(spark, server, directory / "version-letters")
        _write_markers(spark, server, directory / "markers")
        spark.stop()


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
