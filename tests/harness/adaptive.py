"""Imitates a crash in QuestDB's adaptive commit mode: tables go back to a save point, and their logs are replayed."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

KEEPS_LOGS = {"QDB_CAIRO_WAL_PURGE_INTERVAL": "36000000"}
"""The server needs these settings. It still deletes what it has applied when it starts."""


def _applied_files(table: Path) -> list[Path]:
    return [one for one in table.iterdir() if not one.name.startswith(("wal", "txn_seq", "_name"))]


class SavePoints:
    """Keeps copies of tables in ``home`` until the next crash."""

    def __init__(self, server: ServerProcess, home: Path) -> None:
        self._server, self._home = server, home

    def save(self, prefix: str) -> None:
        """Saves the tables whose names begin so, unless they have a save point."""
        for name, directory in self._directories(prefix).items():
            if not (self._home / directory).exists():
                self._save(name, directory)

    def _directories(self, prefix: str) -> dict[str, str]:
        rows = self._server.sql(
            "SELECT table_name, directoryName FROM tables() WHERE walEnabled AND table_type = 'T'"
        )
        # The server marks the link to a table on another volume.
        return {name: at.removesuffix(" (->)") for name, at in rows if name.startswith(prefix)}

    def _save(self, name: str, directory: str) -> None:
        copy, logged = (
            self._home / directory,
            f"SELECT sequencerTxn FROM wal_tables() WHERE name = '{name}'",
        )

        def copied_at_rest() -> bool:
            before = self._server.sql(logged)
            self._server.await_applied(name)
            shutil.rmtree(copy, ignore_errors=True)
            copy.mkdir(parents=True)
            files = _applied_files(self._server.root / "db" / directory)
            failed = subprocess.run(["cp", "-a", *files, copy], check=False).returncode
            return not failed and self._server.sql(logged) == before

        eventually(f"a save point of '{name}'", copied_at_rest)

    @contextmanager
    def crash(self) -> Iterator[int]:
        """Kills the server, and starts it without applying any log. Gives the number of tables that are behind.

        A second restart begins the replay when the block ends.
        """
        live = self._directories("").values()
        self._server.kill()
        for copy in self._home.glob("*"):
            if copy.name in live:
                self._put_back(copy, self._server.root / "db" / copy.name)
            shutil.rmtree(copy)
        self._start(applies=False)
        yield len(self._server.sql("wal_tables() WHERE writerTxn < sequencerTxn"))
        self._server.kill()
        self._start(applies=True)

    @staticmethod
    def _put_back(copy: Path, table: Path) -> None:
        for newer in _applied_files(table):
            if newer.is_dir():
                shutil.rmtree(newer)
            else:
                newer.unlink()
        for saved in copy.iterdir():
            shutil.move(saved, table)

    def _start(self, applies: bool) -> None:
        self._server.change_settings(QDB_CAIRO_WAL_APPLY_ENABLED=str(applies).lower())
        self._server.start()
