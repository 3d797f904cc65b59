"""A table that a staged write has renamed takes rows after the server has let it rest."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from tests.harness.fixtures import NewServer
from tests.harness.server import ServerProcess
from tests.harness.servers import scriptable
from tests.harness.waiting import eventually

SOONER = {
    "QDB_CAIRO_WAL_INACTIVE_WRITER_TTL": "2000",
    "QDB_CAIRO_INACTIVE_READER_TTL": "2000",
    "QDB_CAIRO_IDLE_CHECK_INTERVAL": "500",
}
"""QuestDB's own times are equal too, but take minutes. The trial server keeps those that it ships with."""


def has_log_open(server: ServerProcess, directory: str) -> bool:
    for link in Path(f"/proc/{server.pid}/fd").iterdir():
        with suppress(FileNotFoundError):  # closed meanwhile
            if f"/{directory}/txn_seq/" in str(link.readlink()):
                return True
    return False


def test_a_renamed_table_takes_rows_after_a_rest(start_server: NewServer) -> None:
    server = start_server(environment=None if scriptable() else SOONER)
    server.sql("CREATE TABLE staged (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.sql("INSERT INTO staged VALUES (0, 1)")
    server.sql("RENAME TABLE staged TO rested")
    ((directory,),) = server.sql("SELECT directoryName FROM tables() WHERE table_name = 'rested'")
    assert has_log_open(server, directory)
    eventually("the server closes the table's log", lambda: not has_log_open(server, directory))
    server.sql("INSERT INTO rested VALUES (1, 2)")
    server.assert_rows("rested", "v", [[1], [2]])
