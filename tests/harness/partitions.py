"""Makes a partition read-only, as an operator does who moves it to a slower disk."""

from __future__ import annotations

import shutil
from pathlib import Path

from tests.harness.server import ServerProcess


def make_read_only(server: ServerProcess, table: str, index: int) -> None:
    """Detaches the partition with this index, and attaches it again by a symbolic link."""
    server.await_applied(table)
    [[name]] = server.sql(f"SELECT name FROM table_partitions('{table}') WHERE index = {index}")
    [[directory]] = server.sql(f"SELECT directoryName FROM tables() WHERE table_name = '{table}'")
    server.sql(f"ALTER TABLE {table} DETACH PARTITION LIST '{name}'")
    server.await_applied(table)
    folder = Path(server.root, "db", directory)
    cold = f"../../cold-{directory}-{name}"
    shutil.move(folder / f"{name}.detached", folder / cold)
    (folder / f"{name}.attachable").symlink_to(cold)
    server.sql(f"ALTER TABLE {table} ATTACH PARTITION LIST '{name}'")
    server.await_applied(table)
    assert server.sql(f"SELECT name FROM table_partitions('{table}') WHERE readOnly") == [[name]]


def days_with_one_read_only(server: ServerProcess, table: str, days: int) -> int:
    """Creates a table with a row for each day since 1970, in which ``n`` is null. Returns the read-only day."""
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, n LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.sql(
        f"INSERT INTO {table} (ts) SELECT ((x - 1) * 86400000000)::timestamp FROM long_sequence({days})"
    )
    make_read_only(server, table, days - 2)
    return days - 2
