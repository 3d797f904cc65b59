"""Lists the dead letters of a directory in the order of their rejection."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from questdb_sf import slots
from questdb_sf.dead_letters import _files, _place, _spill
from questdb_sf.dead_letters._files import File
from questdb_sf.dead_letters._letter import (
    FRAME,
    ROWS,
    DeadLetter,
    dated,
    explained,
)


@dataclass(frozen=True)
class Index:
    """The letters of a directory, oldest first. It can be read many times, and keeps few in memory."""

    root: File
    entries: _spill.SortedSpool

    def add(self, file: File) -> None:
        refused, one = dated(file)
        # A list, because the entries that have been in the spool's file are lists too.
        about = [one.kind, one.rows, one.tables, one.reason, one.at.isoformat()]
        self.entries.append([refused.timestamp(), file.name, *about])

    def __len__(self) -> int:
        return len(self.entries)

    def __iter__(self) -> Iterator[DeadLetter]:
        return map(explained, self.brief(ROWS, FRAME))

    def brief(self, *kinds: str) -> Iterator[DeadLetter]:
        """The letters of some kinds, without the reasons of frames, which can be larger than the frames."""
        for _, name, kind, rows, tables, reason, at in self.entries:
            if kind in kinds:
                file = self.root / name
                yield DeadLetter(file, kind, rows, tables, reason, datetime.fromisoformat(at))


@contextlib.contextmanager
def indexed(directory: str | os.PathLike[str]) -> Iterator[Index]:
    with contextlib.closing(_spill.SortedSpool()) as entries:
        index = Index(_place.of(directory), entries)
        for file in _listing(index.root, directory):
            if file.suffix in (".jsonl", ".qwp") and not file.name.startswith("."):
                index.add(file)
        yield index


def _listing(root: File, directory: str | os.PathLike[str]) -> Iterator[File]:
    try:
        yield from _files.listing(root)
    except slots.SlotUnreadable:
        raise
    except OSError as error:
        text = f"cannot list {root}: {error.strerror}"
        if isinstance(error, FileNotFoundError) and root == Path(directory):
            text += (
                f". If it is on a cluster's default file system, {_place.how_to_fetch(str(root))}"
            )
        raise slots.SlotUnreadable(text) from error
