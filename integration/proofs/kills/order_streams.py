"""The streams of the scenario ``order``, and what their tables must hold in the end."""

from __future__ import annotations

import random
from collections import Counter
from pathlib import Path
from typing import Any

from integration.proofs.kills.stream import Stream
from tests.harness.server import ServerProcess
from tests.harness.spark import Feed, keyed

KEYS = 60
ROWS = 400
SCHEMA = "ts TIMESTAMP, id LONG, version LONG"


def _time(second: int) -> str:
    return f"2026-01-01T00:00:{second:02d}Z"


class _Through(Stream):
    """Writes through another address than the server's own."""

    def __init__(self, home: Path, server: ServerProcess, mode: str, addr: str) -> None:
        super().__init__(home, server, mode)
        self.feed = Feed(home / "rows", SCHEMA)
        self._options = keyed(addr, self.slots, mode, table=self.table, frame_rows="25")

    def options(self, mode: str | None = None) -> dict[str, str]:
        return self._options

    def _stored(self, columns: str) -> list[tuple[Any, ...]]:
        self.server.await_applied(self.table)
        return [tuple(row) for row in self.server.sql(f"SELECT {columns} FROM {self.table}")]


class Corrections(_Through):
    """Each file has new keys, and corrects those of the file before. So every change of order leaves its trace."""

    def add(self, files: int) -> None:
        for number in range(self.files, self.files + files):
            rows = [
                {"ts": _time(key % 3), "id": key, "version": number}
                for key in range(max(0, number - 1) * KEYS, (number + 1) * KEYS)
            ]
            self.feed.add(rows)
        self.files += files

    def differences(self) -> Counter[str]:
        stored = dict(self._stored("id, version"))
        newest = {key: min(key // KEYS + 1, self.files - 1) for key in range(self.files * KEYS)}
        return Counter(
            rows=len(newest),
            lost=len(newest.keys() - stored.keys()),
            stale_keys=sum(version != newest[key] for key, version in stored.items()),
        )


class EqualRows(_Through):
    """Has few times and few values, so most rows are equal to others, also in other files and other streams."""

    def __init__(self, home: Path, server: ServerProcess, mode: str, addr: str, once: bool) -> None:
        super().__init__(home, server, mode, addr)
        self._fed: Counter[tuple[Any, ...]] = Counter()
        self._random = random.Random(1)
        if once:
            self._options["exactly_once"] = "on"
        # Without the option, keys merge equal rows, and a table without keys doubles them.
        if once or mode == "ack":
            del self._options["dedup_keys"]

    def add(self, files: int) -> None:
        for _ in range(files):
            rows = [(self._random.randrange(20), self._random.randrange(4)) for _ in range(ROWS)]
            self._fed.update(rows)
            self.feed.add({"ts": _time(second), "id": value} for second, value in rows)
        self.files += files

    def differences(self) -> Counter[str]:
        stored = Counter(self._stored("second(ts), id"))
        return Counter(
            rows=self._fed.total(),
            once_lost=(self._fed - stored).total(),
            once_twice=(stored - self._fed).total(),
        )
