"""Remembers what a replay has sent, so that no letter is sent twice.

A repeated task or micro-batch saves its rows again, and equal rows in one batch are letters of their own. So a batch
has a row as often as the run that has it most often, and a task as often as the attempt that has it most often. A
line is sent if it raises that count among the lines that are done. The sink's ``RepeatedLetters`` counts alike.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import Any, Final, NamedTuple

from questdb_sf.dead_letters import _files, _spill

JOURNAL: Final = ".sent"
_NAME = re.compile(
    r"(?P<batch>rows-(?:[0-9a-f-]{36}|\w+)--?\d+)-(?P<partition>\d+)-"
    r"(?:(?P<run>[0-9a-f]+)_(?P<write>[0-9a-f]+)-)?[\w-]+\.jsonl"
)
_ROW = re.compile(r'"row"\s*:\s*(\{.*)\}', re.DOTALL)


class Entry(NamedTuple):
    """A letter that is done: its file's name, and the hashes of its row and its text. A frame has no hashes."""

    file: str
    row: str = ""
    text: str = ""

    @classmethod
    def of(cls, file: _files.File, text: str, line: dict[str, Any]) -> Entry:
        """The entry of a line. Earlier releases record no ``row_hash``."""
        found = _ROW.search(text)
        row = line.get("row_hash") or _hash(f"{line['table'] or ''}\n{found[1] if found else text}")
        return cls(file.name, str(row), _hash(text))


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:32]


class Sent:
    """The journal of a directory. It has a line of JSON for each batch that the server has acknowledged."""

    def __init__(self, directory: _files.File) -> None:
        self._journal = directory / JOURNAL
        self._counts = _spill.Counts()
        for line in _files.lines(self._journal):
            for entry in _entries(line):
                _increment(self._earlier(entry), entry.file)
                _increment(self._copies(entry), entry.file)

    def close(self) -> None:
        self._counts.close()

    def _earlier(self, entry: Entry) -> dict[str, int]:
        """For each file, the journal's records of this very line that no line has used yet."""
        return self._counts.of("line", entry.row, entry.text or entry.file)

    def _copies(self, entry: Entry) -> dict[str, int]:
        """How often each file of the entry's batch has its row among the lines that are done."""
        name = _NAME.fullmatch(entry.file)
        return self._counts.of("row", name["batch"] if name else entry.file, entry.row)

    def has(self, entry: Entry) -> bool:
        """Whether an earlier replay was done with this very letter. Each record answers for one line."""
        records = self._earlier(entry)
        if not records.get(entry.file):
            return False
        records[entry.file] -= 1
        return True

    def add(self, entry: Entry) -> bool:
        """Counts a line as done. Returns whether it must be sent; if that fails, call :meth:`withdraw`."""
        copies = self._copies(entry)
        before = _letters(copies)
        _increment(copies, entry.file)
        return _letters(copies) > before

    def withdraw(self, entry: Entry) -> None:
        """Takes back :meth:`add`."""
        self._copies(entry)[entry.file] -= 1

    def record(self, entries: Iterable[Entry]) -> None:
        """Forces the entries to the journal."""
        if done := list(entries):
            _files.append(self._journal, json.dumps(done).encode())


def _entries(line: bytes) -> list[Entry]:
    with contextlib.suppress(ValueError, TypeError):  # a kill may cut a line short
        return [Entry(*entry) for entry in json.loads(line)]
    return []


def _increment(counts: dict[str, int], file: str) -> None:
    counts[file] = counts.get(file, 0) + 1


def _letters(copies: dict[str, int]) -> int:
    """How many letters the copies of one row stand for. Files that name no run count as one run."""
    runs: defaultdict[str | None, Counter[Any]] = defaultdict(Counter)
    for file, count in copies.items():
        name = _NAME.fullmatch(file)
        run, task = (name["run"], name.group("write", "partition")) if name else (None, file)
        runs[run][task] = max(runs[run][task], count)
    return max((tasks.total() for tasks in runs.values()), default=0)
