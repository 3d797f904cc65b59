"""Replays a ``.jsonl`` file in batches, and keeps the lines that were not sent."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from typing import Any

from questdb_sf._engine.replays import RowReplay
from questdb_sf.dead_letters import _files, _sent, _spill
from questdb_sf.dead_letters._files import File
from questdb_sf.dead_letters._letter import (
    REPLAYED,
    Replay,
    lines,
    texts,
)

_BATCH_ROWS = 5_000
_BATCH_CHARACTERS = 1 << 22


def replay_rows(
    file: File,
    flags: dict[str, Any],
    engine: RowReplay,
    sent: _sent.Sent,
    unsent: _spill.Spool,
    check: Callable[[], None],
) -> Replay:
    """Adds to ``unsent`` the position and the reason of each row that stays."""
    outcome = Replay(str(file))
    for batch in _batches(file):
        check()
        done, new = [], []
        for position, text, line in batch:
            entry = _sent.Entry.of(file, text, line)
            if sent.has(entry):
                continue
            if sent.add(entry):
                new.append((position, text, line, entry))
            else:
                done.append(entry)
        outcome.repeated += len(batch) - len(new)
        requests = [_request(text, line, flags) for _, text, line, _ in new]
        reasons, outdated = engine.send(requests)
        outcome.outdated += outdated
        for (position, _, line, entry), why in zip(new, reasons, strict=True):
            if why is None:
                outcome.sent += 1
                done.append(entry)
                continue
            sent.withdraw(entry)
            partition = f" of partition {line['partition']}" if "partition" in line else ""
            unsent.append((position, f"row {line.get('row_number')}{partition}: {why}"))
        sent.record(done)
    if outcome.sent or outcome.repeated:
        _files.set_aside(file, REPLAYED, _unsent_lines(file, unsent) if unsent else None)
    return outcome


def _unsent_lines(file: File, unsent: _spill.Spool) -> Iterator[bytes]:
    positions = (position for position, _ in unsent)
    wanted = next(positions, None)
    for position, (_, text) in enumerate(texts(file)):
        if position == wanted:
            yield f"{text}\n".encode()
            wanted = next(positions, None)


def _batches(file: File) -> Iterator[list[tuple[int, str, dict[str, Any]]]]:
    batch, characters = [], 0
    for position, (text, line) in enumerate(lines(file)):
        batch.append((position, text, line))
        characters += len(text)
        if len(batch) == _BATCH_ROWS or characters >= _BATCH_CHARACTERS:
            yield batch
            batch, characters = [], 0
    if batch:
        yield batch


def _request(text: str, line: dict[str, Any], flags: dict[str, Any]) -> str:
    """The engine gets the line as it is written, because a float would have other digits."""
    known = json.dumps(flags | {"table": line["table"] or flags["table"]})
    return f"[{known},{text}]"
