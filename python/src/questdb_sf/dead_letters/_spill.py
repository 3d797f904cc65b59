"""Collections that move to a temporary file when they grow, so that the memory of a command is bounded."""

from __future__ import annotations

import contextlib
import heapq
import itertools
import json
import tempfile
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from questdb_sf.errors import ErrorCode, StorageError

if TYPE_CHECKING:
    import sqlite3

_KEYS_IN_MEMORY = 20_000
_VALUES_IN_MEMORY = 2_000
_BYTES_IN_MEMORY = 1 << 20


def _no_room(error: Exception) -> StorageError:
    return StorageError(
        ErrorCode.DISK_FAILED,
        f"the command cannot write a temporary file: {error}; set TMPDIR to a directory with room, and run it again",
    )


class Spool:
    """A list of JSON values. Append all of them before you iterate."""

    def __init__(self) -> None:
        self._file = tempfile.SpooledTemporaryFile(_BYTES_IN_MEMORY)  # noqa: SIM115
        self._count = 0

    def append(self, value: object) -> None:
        try:
            self._file.write(json.dumps(value).encode() + b"\n")
        except OSError as error:
            raise _no_room(error) from error
        self._count += 1

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[Any]:
        self._file.seek(0)
        return map(json.loads, self._file)

    def close(self) -> None:
        self._file.close()


class SortedSpool(Spool):
    """A spool that yields its values in order. Its file has sorted runs, which each iteration merges."""

    def __init__(self) -> None:
        super().__init__()
        self._latest: list[Any] = []
        self._run_bounds = [0]

    def append(self, value: object) -> None:
        self._latest.append(value)
        if len(self._latest) == _VALUES_IN_MEMORY:
            for one in sorted(self._latest):
                super().append(one)
            self._run_bounds.append(self._file.tell())
            self._latest.clear()

    def __len__(self) -> int:
        return super().__len__() + len(self._latest)

    def __iter__(self) -> Iterator[Any]:
        runs = itertools.starmap(self._run, itertools.pairwise(self._run_bounds))
        yield from heapq.merge(sorted(self._latest), *runs)

    def _run(self, offset: int, end: int) -> Iterator[Any]:
        while offset < end:
            self._file.seek(offset)
            line = self._file.readline()
            offset += len(line)
            yield json.loads(line)


class Counts:
    """For each key, counts by name. The latest keys are in memory, and the others in SQLite."""

    def __init__(self) -> None:
        self._latest: dict[str, dict[str, int]] = {}
        self._database: sqlite3.Connection | None = None

    def of(self, *parts: str) -> dict[str, int]:
        """The counts of a key, which the caller may change until its next call."""
        key = ascii(parts)
        if key not in self._latest:
            if len(self._latest) >= _KEYS_IN_MEMORY:
                self._spill()
            self._latest[key] = self._spilled(key)
        return self._latest[key]

    def _spilled(self, key: str) -> dict[str, int]:
        if self._database is None:
            return {}
        with self._opened() as database:
            found = database.execute("SELECT value FROM counts WHERE key = ?", (key,)).fetchone()
        return json.loads(found[0]) if found else {}

    def _spill(self) -> None:
        rows = ((key, json.dumps(counts)) for key, counts in sorted(self._latest.items()) if counts)
        with self._opened() as database:
            database.executemany("REPLACE INTO counts VALUES (?, ?)", rows)
        self._latest.clear()

    @contextlib.contextmanager
    def _opened(self) -> Iterator[sqlite3.Connection]:
        import sqlite3  # some builds of Python lack it, and a small replay does without

        try:
            if self._database is None:
                self._database = sqlite3.connect("")  # a private file, which even a kill removes
                self._database.execute("PRAGMA journal_mode = OFF")
                self._database.execute("CREATE TABLE counts (key PRIMARY KEY, value) WITHOUT ROWID")
            yield self._database
        except sqlite3.Error as error:
            raise _no_room(error) from error

    def close(self) -> None:
        if self._database is not None:
            self._database.close()
