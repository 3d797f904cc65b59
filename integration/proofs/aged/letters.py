"""Lists, shows and replays a heap of dead letters, and measures the memory of each command."""

from __future__ import annotations

import json
import os
import shutil
import struct
import subprocess
import sys
from datetime import datetime, timezone
from pathlib import Path

from questdb_sf.dead_letters._symbols import _varint
from tests.harness.reports import say
from tests.harness.server import ServerProcess

HEAP = "-Xmx256m"
_FRAME_BYTES = 120_000  # about the size of the frames that an outage leaves
_START_SECONDS = 1_767_225_600
# getrusage() would include the memory of the parent that has forked this process.
_MEASURED = """
import pathlib, sys
from questdb_sf import cli
status = cli.main(sys.argv[1:])
print(pathlib.Path("/proc/self/status").read_text().split("VmHWM:")[1].split()[0], file=sys.stderr)
sys.exit(status)
"""


def peak_megabytes(
    server: ServerProcess, folder: Path, kind: str, megabytes: int, row_bytes: int
) -> dict[str, float]:
    """Python's peak memory for each command. Raises unless each row arrives once, with its own text."""
    table, rows = f"letters_{kind}_{megabytes}", megabytes * 10**6 // row_bytes
    server.sql(
        f"CREATE TABLE {table} (ts TIMESTAMP, n LONG, v VARCHAR) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    folder.mkdir()
    try:
        WRITERS[kind](folder, table, range(rows), row_bytes)
        peaks = {
            "list": _peak("list", str(folder)),
            "show": _peak("show", str(folder)),
            "replay": _peak("replay", str(folder), "--to", server.addr),
        }
        server.assert_count(table, rows)
        exact = server.sql(
            f"SELECT count_distinct(n) FROM {table} WHERE length_bytes(v) = {row_bytes}"
            f" AND starts_with(v, concat(n, 'x')) AND ts::long = ({_START_SECONDS} + n) * 1000000"
        )
        assert exact == [[rows]], f"{exact} of {rows} rows are exact"
    finally:
        shutil.rmtree(folder)
        server.sql(f"DROP TABLE {table}")
    say(f"{megabytes} MB of {kind}: {rows} rows arrived; Python's peaks in MB: {peaks}")
    return peaks


def _peak(*words: str) -> float:
    done = subprocess.run(
        [sys.executable, "-c", _MEASURED, "dlq", *words],
        env=os.environ | {"JAVA_TOOL_OPTIONS": HEAP},
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
        check=False,
    )
    assert done.returncode == 0, f"dlq {words[0]} exited with {done.returncode}: {done.stderr}"
    return round(int(done.stderr.split()[-1]) * 1024 / 10**6, 1)


def _text(number: int, size: int) -> str:
    return str(number).ljust(size, "x")


def _write_rows(folder: Path, table: str, numbers: range, size: int) -> None:
    with (folder / "rows-q-0-0-0.jsonl").open("w") as file:
        for n in numbers:
            time = datetime.fromtimestamp(_START_SECONDS + n, timezone.utc).isoformat()
            row = {"ts": time, "n": n, "v": _text(n, size)}
            line = {"table": table, "timestamp": "ts", "row_hash": f"{n:032x}", "row": row}
            print(json.dumps(line), file=file)


def _write_frames(folder: Path, table: str, numbers: range, size: int) -> None:
    step = max(1, _FRAME_BYTES // size)
    for start in numbers[::step]:
        (folder / f"frame-{start}.qwp").write_bytes(
            _frame(table, numbers[start : start + step], size)
        )
        (folder / f"frame-{start}.txt").write_text("refused")


def _frame(table: str, numbers: range, size: int) -> bytes:
    """A QWP message without symbols or nulls."""
    count = len(numbers)
    body = b"\0\0" + _varint(len(table)) + table.encode() + _varint(count)
    body += b"\x03\x01n\x05\x01v\x0f\x00\x0a"  # n LONG, v VARCHAR, and the designated timestamp
    body += struct.pack(f"<x{count}q", *numbers)
    body += struct.pack(f"<x{count + 1}I", *range(0, (count + 1) * size, size))
    body += "".join(_text(n, size) for n in numbers).encode()
    body += struct.pack(f"<x{count}q", *((_START_SECONDS + n) * 10**6 for n in numbers))
    return struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 1, len(body)) + body


WRITERS = {"frames": _write_frames, "rows": _write_rows}
