"""Replays a directory: checks the server, then sends the rows, and then the frames."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Generator, Iterable, Iterator
from typing import Any

from questdb_sf._engine import commands
from questdb_sf._engine.replays import RowReplay
from questdb_sf.dead_letters import _files, _options, _place, _sent, _spill
from questdb_sf.dead_letters._files import File
from questdb_sf.dead_letters._index import Index, indexed
from questdb_sf.dead_letters._letter import (
    FRAME,
    REPLAYED,
    ROWS,
    Replay,
    decoded,
    lines,
)
from questdb_sf.dead_letters._replay_frames import replay_frames
from questdb_sf.dead_letters._replay_rows import replay_rows
from questdb_sf.errors import DataError, DeliveryError, ErrorCode

_Outcome = tuple[Replay, Iterable[str]]
"""The counts of a file, and its lines for ``left``, which can be read until the next outcome is asked for."""


def outcomes(
    directory: str | os.PathLike[str], server: str, flags: dict[str, Any]
) -> Generator[_Outcome]:
    """Replays file by file, so that the command need not hold a line for each unsent row."""
    with _files.exclusive(_place.of(directory)) as check, indexed(directory) as letters:
        if letters:
            yield from _replay(letters, commands.connect_string(server), flags, check)


def _replay(
    letters: Index, target: str, flags: dict[str, Any], check: Callable[[], None]
) -> Iterator[_Outcome]:
    tables = {name for letter in letters.brief(FRAME) for name in letter.tables}
    report = commands.check(target, *sorted(tables))
    for finding in report["findings"]:
        if finding["level"] == "error" and not finding["about"].startswith("table "):
            raise DeliveryError(
                ErrorCode.CONNECT_FAILED,
                f"{finding['what']} ({finding['about']}); nothing was sent",
            )
    found = {name.lower() for name in report["tables"]}
    root = letters.root
    if any(map(flags.get, _options.NAMING)):
        flags = flags | {"columns": sorted(_columns(root, report["tables"]))}
    if any(letters.brief(ROWS)):
        with contextlib.closing(_sent.Sent(root)) as sent, RowReplay(target) as engine:
            for letter in letters.brief(ROWS):
                with contextlib.closing(_spill.Spool()) as unsent:
                    counts = replay_rows(letter.file, flags, engine, sent, unsent, check)
                    yield counts, (why for _, why in unsent)
    if any(letters.brief(FRAME)):
        for outcome in replay_frames(letters, found, target, flags, check):
            yield outcome, outcome.left


def _columns(root: File, tables_of_frames: dict[str, Any]) -> set[str]:
    """The columns that options may name. Sent letters count, so that a command can be repeated."""
    # A frame has no name for its designated timestamp.
    names = {table["designated"] for table in tables_of_frames.values()}
    for file in _files.listing(root):
        name = file.name.partition(REPLAYED)[0]
        with contextlib.suppress(DataError):  # find() has checked the letters that are to be sent
            if name.endswith(".qwp"):
                names.update(own for table in decoded(file).tables for own, _ in table.columns)
            elif name.endswith(".jsonl"):
                for _, line in lines(file):
                    names.update(line["row"], _message_fields(line))
    return set(filter(None, names))


def _message_fields(line: dict[str, Any]) -> list[str]:
    try:
        return [str(one["name"]) for one in line["json"]["fields"]]
    except (KeyError, TypeError):  # no message, or a damaged layout, which the engine reports
        return []
