"""Test helpers that write tables with the Python sender and read them back over SQL."""

from __future__ import annotations

import datetime
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pytest

from questdb_sf.sender import (
    Sender,
)
from tests.harness.server import ServerProcess
from tests.harness.waiting import PATIENCE_SECONDS

UTC = datetime.timezone.utc
START = 1_704_067_200_000_000
DRAIN_SECONDS = PATIENCE_SECONDS


def open_sender(server: ServerProcess, store: Path | None = None, **keys: Any) -> Sender:
    """Opens a sender with the given connect string keys. ``store`` is its ``sf_dir``."""
    keys = {"ntz_zone": "UTC", **keys}  # so that the tests pass in every zone
    if store is not None:
        keys = {"sf_dir": store, **keys}
    return Sender(f"ws::addr={server.addr};" + "".join(f"{k}={v};" for k, v in keys.items()))


def times(rows: int) -> Any:
    """Returns ``rows`` designated timestamps, one microsecond apart."""
    return pa.array(np.arange(rows) + START, pa.timestamp("us", "UTC"))


def write(server: ServerProcess, name: str, columns: dict[str, Any], **options: Any) -> None:
    """Writes one table and waits until its rows are acknowledged and visible."""
    table = pa.table(columns)
    options.setdefault("timestamp", "ts")
    if "ts" not in columns:
        table = table.append_column("ts", times(table.num_rows))
    with open_sender(server) as sender:
        assert sender.write(table, table=name, **options) == table.num_rows
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(name, table.num_rows)


def read(server: ServerProcess, name: str, what: str = "x") -> list[Any]:
    """Evaluates an expression for every row, in timestamp order."""
    return [row[0] for row in server.sql(f"SELECT {what} FROM '{name}' ORDER BY timestamp")]


def column_type(server: ServerProcess, name: str, column: str = "x") -> str:
    """Queries the type of a column."""
    query = f"SELECT type FROM table_columns('{name}') WHERE \"column\" = '{column}'"
    return str(server.sql(query)[0][0])


def script(source: str, *arguments: str, **options: Any) -> subprocess.Popen[str]:
    """Starts a Python script in a subprocess with piped output."""
    return subprocess.Popen(
        [sys.executable, "-c", textwrap.dedent(source), *arguments],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        **options,
    )


def ran(source: str, *arguments: str, seconds: float = 120, **options: Any) -> str:
    """Runs a Python script and returns its stdout. Fails unless the script exits 0 in time."""
    process = script(source, *arguments, **options)
    try:
        out, err = process.communicate(timeout=seconds)
    except subprocess.TimeoutExpired:
        process.kill()
        out, err = process.communicate()
        pytest.fail(f"it did not end within {seconds} s: {out}{err}")
    assert process.returncode == 0, out + err
    return out
