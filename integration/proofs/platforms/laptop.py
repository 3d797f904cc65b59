"""Does what a developer does with the installed package, on any system, and compares every row.

It needs ``questdb-sf[spark,sender]`` and pytest, and imports nothing else of this repository.
Each check has a process of its own, because a process starts only one Spark.
"""

from __future__ import annotations

import argparse
import io
import json
import os
import struct
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from datetime import datetime, timedelta, timezone
from itertools import accumulate
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import dead_letters
from questdb_sf._trial import signals
from questdb_sf._trial.server import BRIEF, LocalServer, free_port
from questdb_sf._trial.spark import builder
from questdb_sf.dead_letters._files import exclusive
from questdb_sf.errors import QuestDBSfError
from questdb_sf.spark import FORMAT, Repair, await_visible, configure, counters, on_event

WINDOWS = os.name == "nt"
TEXT = "Zoë 東京\r\n\x1a\\"
"""Windows' code pages, text mode and paths would each change a part of this."""
START = datetime(2024, 3, 10, 6, 59, tzinfo=timezone.utc)  # New York's clocks change a minute later
SCHEMA = "n LONG, note STRING, ts TIMESTAMP"
BEYOND_SHORT = 40_000
TIMEOUT_SECONDS = 120

USERS_TEST = """
from questdb_sf.spark import await_visible

pytest_plugins = ["questdb_sf.testing"]

def test_a_stream_outlives_its_server(questdb, questdb_spark, tmp_path):
    rows = questdb_spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 50).load()
    writer = rows.writeStream.format("questdb-sf").trigger(once=True)
    writer.options(addr=questdb.addr, table="t", timestamp="timestamp", create_table="on")
    for end in (questdb.kill, questdb.stop):
        await_visible(writer.start(checkpointLocation=str(tmp_path)))
        end()
        questdb.start()
    assert sorted(questdb.rows("t", "value")) == [(n,) for n in range(100)]
"""


def time_of(n: int) -> datetime:
    return START + timedelta(seconds=n, microseconds=n)


def row(n: int) -> dict[str, Any]:
    return {"n": n, "note": f"{TEXT}{n}", "ts": f"{time_of(n):%Y-%m-%dT%H:%M:%S.%fZ}"}


class Table:
    """A new table, which is read through the server's HTTP interface instead of the product."""

    def __init__(self, addr: str, name: str) -> None:
        self.addr, self.name = addr, f"laptop_{name}"
        self.options = {"addr": addr, "table": self.name, "timestamp": "ts"}
        self.sql(
            "CREATE TABLE {} (n SHORT, note VARCHAR, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
        )

    def sql(self, statement: str) -> Any:
        query = urllib.parse.quote(statement.format(f"'{self.name}'"))
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(
            f"http://{self.addr}/exec?query={query}", timeout=TIMEOUT_SECONDS
        ) as answer:
            return json.load(answer).get("dataset")

    def settle(self) -> None:
        behind = "SELECT name FROM wal_tables() WHERE name = {} AND writerTxn < sequencerTxn"
        signals.wait(f"the log of {self.name}", lambda: not self.sql(behind))

    def alter(self, change: str) -> None:
        self.sql("ALTER TABLE {} " + change)
        self.settle()

    def expect(self, numbers: Iterable[int]) -> None:
        self.settle()
        found = self.sql("SELECT n, note, ts FROM {}")
        assert found == [list(row(n).values()) for n in numbers], (len(found), found[:3])


def command(*words: object, status: int = 0) -> Any:
    """Runs ``questdb-sf``, and returns its first line of JSON."""
    program = [sys.executable, "-m", "questdb_sf.cli", *map(str, words), "--json"]
    done = subprocess.run(program, stdout=subprocess.PIPE, check=False)
    assert done.returncode == status, done
    return json.loads(done.stdout.splitlines()[0])


@contextmanager
def trial_server(work: Path) -> Iterator[LocalServer]:
    server = LocalServer(work / "server", free_port(), java_options=BRIEF)
    try:
        server.start()
        yield server
    finally:
        server.stop()


def send(table: Table) -> None:
    """Sends the rows 0 to 999, singly and from Arrow."""
    import pyarrow as pa

    from questdb_sf.sender import Sender

    zoned = pa.timestamp("us", "Europe/Oslo")
    schema = pa.schema({"n": pa.int64(), "note": pa.string(), "ts": zoned})
    rest = pa.Table.from_pylist([row(n) | {"ts": time_of(n)} for n in range(500, 1000)], schema)
    with Sender(addr=table.addr) as out:
        for n in range(500):
            at = pa.scalar(time_of(n), zoned) if n % 2 else time_of(n)
            out.row(table.name, columns={"n": n, "note": row(n)["note"]}, at=at)
        out.dataframe(rest, table_name=table.name, at="ts")


def sender(addr: str, work: Path) -> None:
    from questdb_sf.sender import Sender

    table = Table(addr, "sender")
    send(table)
    table.expect(range(1000))
    if WINDOWS:
        with pytest.raises(QuestDBSfError, match="not supported on Windows"):
            Sender(addr=addr, sf_dir=work / "slots")
        assert not (work / "slots").exists()


def commands(addr: str, work: Path) -> None:
    table = Table(addr, "東京")
    assert table.name in command("check", addr, table.name)["tables"]
    fields = [{"name": "ts", "type": "timestamp", "nullable": False, "metadata": {}}]
    schema = work / "schema.json"
    schema.write_text(
        json.dumps({"type": "struct", "fields": fields}), "utf-8-sig"
    )  # as PowerShell's -Encoding utf8 does
    command("check", addr, table.name, "--schema", schema, "--option", "timestamp=ts")
    findings = command("doctor", "--addr", addr)["findings"]
    assert any(one["about"] == "winutils.exe" for one in findings) == WINDOWS, findings
    assert "commit_on" in command("manual", "options")["text"]
    if WINDOWS:
        assert "Windows" in command("slots", "list", work, status=2)["error"]["message"]


def server(_: str, work: Path) -> None:
    with trial_server(work) as trial:
        table = Table(trial.addr, "server")
        send(table)
        for port, folder, why in (
            (trial.ready["port"], work, "another program"),
            (0, trial.directory, "another server"),
        ):
            answer = command("server", "--port", port, "--dir", folder, status=2)
            assert why in answer["error"]["message"], answer
        trial.kill()
        trial.start()
        table.expect(range(1000))


def batch(addr: str, work: Path) -> None:
    """Uses a plain session, which has no stand-in for winutils.exe."""
    from pyspark.sql import SparkSession
    from pyspark.sql.functions import explode, from_json, lit

    def frame(numbers: Iterable[int]) -> Any:
        rows = from_json(lit(json.dumps([*map(row, numbers)])), f"ARRAY<STRUCT<{SCHEMA}>>")
        return spark.range(1).select(explode(rows)).select("col.*")

    own = work.parent / "own classes"
    own.mkdir()
    (own / "own.txt").touch()
    plain = configure(SparkSession.Builder(), catalog={"addr": addr})
    spark = plain.config("spark.driver.extraClassPath", str(own)).getOrCreate()
    assert spark._jvm.ClassLoader.getSystemResource("own.txt")

    table, letters = Table(addr, "batch"), work / "letters"
    writer = frame([*range(1000), BEYOND_SHORT]).write.format(FORMAT).mode("append")
    writer.save(**table.options, on_row_error="dead_letter", dead_letter_dir=str(letters))
    table.expect(range(1000))
    assert sorted(spark.table(f"questdb.{table.name}").collect()) == frame(range(1000)).collect()

    assert [one["rows"] for one in command("dlq", "list", letters.as_uri())] == [1]
    assert command("dlq", "show", letters)["row"]["note"] == row(BEYOND_SHORT)["note"]
    table.alter("ALTER COLUMN n TYPE INT")
    with exclusive(letters):
        assert "error" in command("dlq", "replay", letters, "--to", addr, status=2)
    command("dlq", "replay", letters, "--to", addr)
    table.expect([*range(1000), BEYOND_SHORT])
    assert not dead_letters.find(letters)

    frame(range(5)).write.format(FORMAT).mode("overwrite").save(
        **table.options, allow_truncate="on"
    )
    table.expect(range(5))
    if WINDOWS:
        with pytest.raises(Exception, match="not supported on Windows"):
            writer.save(commit_on="store", sender_id="laptop", sf_dir=str(work / "slots"))
    spark.stop()


def encode(table: str, numbers: list[int]) -> bytes:
    """A QWP message with a few rows: a LONG, a VARCHAR and the designated time, without nulls."""
    count, notes = len(numbers), [row(n)["note"].encode() for n in numbers]
    micros = [round(time_of(n).timestamp() * 1e6) for n in numbers]
    body = bytes([0, 0, len(table), *table.encode(), count, 3]) + b"\1n\x05\4note\x0f\0\x0a"
    body += struct.pack(f"<x{count}qx{count + 1}i", *numbers, 0, *accumulate(map(len, notes)))
    body += b"".join(notes) + struct.pack(f"<x{count}q", *micros)
    return struct.pack("<4sBBHI", b"QWP1", 1, 8, 1, len(body)) + body


def frames(addr: str, work: Path) -> None:
    """Replays a refused frame, of which the table at first takes only a part."""
    table, numbers = Table(addr, "frames"), [1, 2, BEYOND_SHORT]
    frame = encode(table.name, numbers)
    (work / "refused.qwp").write_bytes(frame)
    assert command("frame", "decode", frame.hex())["tables"][0]["table"] == table.name
    command("dlq", "replay", work, "--to", addr, status=1)
    table.expect(numbers[:2])
    table.alter("ALTER COLUMN n TYPE INT")
    command("dlq", "replay", work, "--to", addr)
    table.expect(numbers)


def stream(addr: str, work: Path) -> None:
    """The first run writes to another database, so the ledger finds those rows lost, and a repair brings them."""
    spark = configure(builder("laptop", work.parent)).getOrCreate()
    source, checkpoint = work / "source", work / "checkpoint"
    source.mkdir()
    messages: list[str] = []
    on_event(spark, lambda event: messages.append(event.message))

    def run(table: Table, numbers: range) -> Any:
        (source / f"{numbers[0]}.json").write_text("\n".join(json.dumps(row(n)) for n in numbers))
        writer = spark.readStream.schema(SCHEMA).json(str(source)).writeStream.format(FORMAT)
        query = writer.trigger(availableNow=True).start(
            **table.options, checkpointLocation=str(checkpoint)
        )
        assert query.awaitTermination(TIMEOUT_SECONDS)
        return query

    with trial_server(work) as other:
        first, table = Table(other.addr, "stream"), Table(addr, "stream")
        for keyed in (first, table):
            keyed.alter("DEDUP ENABLE UPSERT KEYS(ts, n)")
        await_visible(run(first, range(500)), TIMEOUT_SECONDS)
        first.expect(range(500))
    query = run(table, range(500, 1000))
    with pytest.raises(QuestDBSfError, match="lost"):
        await_visible(query, TIMEOUT_SECONDS)
    alarm = checkpoint / "questdb-sf/lost-0.json"
    signals.wait("a warning that names the alarm", lambda: str(alarm) in "".join(messages), 30)

    repair = Repair(spark, checkpoint, alarm, table.options)
    repair.write(repair.read(spark.read.format("json").schema(SCHEMA), repair.files()))
    alarm.unlink()
    query = run(table, range(1000, 1500))
    await_visible(query, TIMEOUT_SECONDS)
    assert counters(query).health == "ok"
    table.expect(range(1500))
    spark.stop()


def fixtures(_: str, work: Path) -> None:
    (work / "pytest.ini").touch()
    (work / "test_job.py").write_text(USERS_TEST)
    assert pytest.main(["-q", "--tb=short", f"--basetemp={work.parent / 'pytest'}", str(work)]) == 0


def demo(_: str, __: Path) -> None:
    """The demo compares the rows itself, and fails unless its kill made the sink repeat some."""
    assert command("demo")["rows_in_questdb"] > 0


CHECKS = {
    one.__name__: one for one in (sender, commands, frames, server, batch, stream, fixtures, demo)
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("check", nargs="?", choices=CHECKS, help="by default all")
    parser.add_argument(
        "--addr", help="a server without tables laptop_*; by default a trial server"
    )
    options = parser.parse_args()
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
    os.environ.update(PYSPARK_PYTHON=sys.executable, SPARK_LOCAL_IP="127.0.0.1")
    with ExitStack() as cleanup:
        root = Path(
            cleanup.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
        ).resolve()
        addr = options.addr or cleanup.enter_context(trial_server(root)).addr
        if options.check:
            work = root / "Zoë's files"
            work.mkdir()
            CHECKS[options.check](addr, work)
            return
        program = [sys.executable, __file__, "--addr", addr]
        if failed := [name for name in CHECKS if subprocess.call([*program, name])]:
            raise SystemExit(f"failed: {', '.join(failed)}")
        print(f"passed: {', '.join(CHECKS)}")


if __name__ == "__main__":
    main()
