"""Replays ``.qwp`` files in their order, and keeps the rows that are rejected again."""

from __future__ import annotations

import base64
import contextlib
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from questdb_sf import frames
from questdb_sf._engine.replays import FrameReplay
from questdb_sf.dead_letters import _files, _place, _sent, _symbols
from questdb_sf.dead_letters._index import Index
from questdb_sf.dead_letters._letter import (
    FRAME,
    REFUSED_AT,
    REPLAYED,
    VERSION,
    DeadLetter,
    Replay,
    explained,
    refused_at,
    version_column,
)

_RUN_BYTES = 4 << 20
_RUN_FRAMES = 1_000
_RUN_ROWS = 100_000  # a refusal may give a reason for each row
_NO_TABLE = "table {} does not exist; create it"
_LACKS_SYMBOLS = (
    "the frame relies on symbols from earlier frames, which it does not contain; `questdb-sf dlq show` prints its "
    "rows, with ids for those symbols: write them again from their source"
)
_WITHOUT_RECORD = re.compile(r", policy \w+: (\(record_types=off\) )?")
_CATEGORIES = ("schema", "parse", "security", "write", "internal", "unknown")
_FLAGS = ("timestamp_unit", "timestamp_units", "columns", "replace")


@dataclass
class _Run:
    """Frames that the engine gets at once. They are few, and have one ``record_types`` for each table."""

    letters: list[DeadLetter] = field(default_factory=list)
    frames: list[bytes] = field(default_factory=list)
    without_record: dict[str, bool] = field(default_factory=dict)
    size: int = 0
    rows: int = 0
    version: str | None = None
    """The ``version_column`` of a frame that is alone in its run."""

    def takes(self, letter: DeadLetter, off: bool, version: str | None) -> bool:
        if self.letters and (version or self.version):
            return False
        own = {name.lower() for name in letter.tables}
        agrees = all(was == off for name, was in self.without_record.items() if name.lower() in own)
        is_full = (
            self.size >= _RUN_BYTES or self.rows >= _RUN_ROWS or len(self.frames) >= _RUN_FRAMES
        )
        return agrees and not is_full

    def add(self, letter: DeadLetter, frame: bytes, off: bool) -> None:
        self.letters.append(letter)
        self.frames.append(frame)
        self.without_record |= dict.fromkeys(letter.tables, off)
        self.size += len(frame)
        self.rows += letter.rows


def replay_frames(
    letters: Index,
    existing: set[str],
    target: str,
    flags: dict[str, Any],
    check: Callable[[], None],
) -> Iterator[Replay]:
    """Sends the frames in their order, run by run."""
    root = letters.root
    drops = "".join(f"on_{category}_error=drop;" for category in _CATEGORIES)
    taken = {key: flags.get(key) for key in _FLAGS}
    with contextlib.ExitStack() as stack:
        engine = stack.enter_context(FrameReplay(target.replace("::", f"::{drops}", 1), taken))
        sent = None
        # Beside the slots, a new frame may get the name of one that was sent.
        if root.name != _place.REJECTED:
            sent = stack.enter_context(contextlib.closing(_sent.Sent(root)))
        run = _Run()
        for letter in letters.brief(FRAME):
            if sent and sent.has(_sent.Entry(letter.file.name)):
                _files.set_aside(letter.file, REPLAYED)
                yield Replay(str(letter.file), repeated=letter.rows)
            elif missing := [name for name in letter.tables if name.lower() not in existing]:
                yield Replay(str(letter.file), 0, [_NO_TABLE.format(missing[0])])
            elif (frame := _symbols.self_contained(letter.file.read_bytes())) is None:
                yield Replay(str(letter.file), 0, [_LACKS_SYMBOLS])
            else:
                policy = _WITHOUT_RECORD.search(explained(letter).reason)
                off = bool(policy and policy[1])
                version = version_column(letter.file) or flags.get("version_column")
                if not run.takes(letter, off, version):
                    yield from _send_run(run, engine, sent, check)
                    run = _Run()
                run.add(letter, frame, off)
                run.version = version
        if run.letters:
            yield from _send_run(run, engine, sent, check)


def _send_run(
    run: _Run, engine: FrameReplay, sent: _sent.Sent | None, check: Callable[[], None]
) -> list[Replay]:
    """Rows that are refused again stay."""
    check()
    report = engine.send(run.frames, run.without_record, run.version)
    refused: list[list[_Part]] = [[] for _ in run.letters]
    for part in report["refused"]:
        reason = part["reason"].strip().partition(REFUSED_AT)[0]
        refused[part["fsn"]].append(_Part(base64.b64decode(part["frame"]), reason, part["held"]))
    outcomes = []
    for fsn, letter in enumerate(run.letters):
        if fsn > report["acked_fsn"]:
            why = str(report["error"] or "not acknowledged")
            outcomes.append(Replay(str(letter.file), 0, [why]))
        else:
            if sent and not refused[fsn]:
                sent.record([_sent.Entry(letter.file.name)])
            outcome = _keep_refused(letter, refused[fsn])
            outcomes.append(replace(outcome, outdated=report["outdated"]))
    return outcomes


class _Part(NamedTuple):
    """The rows of a frame that were refused again."""

    frame: bytes
    reason: str
    is_held: bool
    """Whether they were not sent, because they may replace different stored rows."""


def _keep_refused(letter: DeadLetter, refused: list[_Part]) -> Replay:
    """Replaces a frame with the parts of it that were refused again."""
    left = sum(frames.count_rows(part.frame) for part in refused)
    sent = max(0, letter.rows - left)
    # The user may delete the held rows, so they need a file of their own.
    if sent or not refused or (len(refused) > 1 and refused[0].is_held):
        # Held rows keep their first reason, which also records record_types=off.
        reasons = [explained(letter).reason if part.is_held else part.reason for part in refused]
        first = ""
        if refused:
            first = f"{REFUSED_AT}{refused_at(letter.file, letter.at):%Y-%m-%dT%H:%M:%S.%fZ}"
            if version := version_column(letter.file):
                first += VERSION + version
        # The first part takes the letter's name, last: a kill may repeat rows, but loses none.
        for n, part in enumerate(refused[1:], 1):
            name = letter.file.with_name(f"{letter.file.stem}-{time.time_ns():x}-{n}.qwp")
            _files.replace(name.with_suffix(".txt"), [(reasons[n] + first).encode()])
            _files.replace(name, [part.frame])
        _files.set_aside(letter.file, REPLAYED, [refused[0].frame] if refused else None)
        if refused:
            _files.replace(letter.file.with_suffix(".txt"), [(reasons[0] + first).encode()])
    return Replay(str(letter.file), sent, [part.reason for part in refused])
