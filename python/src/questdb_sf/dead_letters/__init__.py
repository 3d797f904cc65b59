"""Lists, shows and replays dead letters: the rows and frames in ``dead_letter_dir`` or ``sf_dir/.rejected``.

A ``rows-….jsonl`` file holds rows that could not be encoded, one per line. A ``….qwp`` file holds a refused frame,
with the server's message in ``….txt``. Each row is replayed as its own ``INSERT``, so its outcome is known. The
engine replays frames from a temporary slot. Sent files are renamed to ``….replayed``; unsent rows and frames stay.
Only local directories work; for others see the Spark recipe in docs/operating.md.
"""

from __future__ import annotations

import codecs
import json
import os
import re
import struct
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import datetime, timezone
from pathlib import Path
from typing import Any, Final

import google_crc32c

from questdb_sf import frames, slots
from questdb_sf._engine import commands
from questdb_sf._text import times
from questdb_sf.dead_letters import _insert, _symbols
from questdb_sf.errors import DataError, DeliveryError, ErrorCode
from questdb_sf.slot_commands import unused_name

ROWS: Final = "rows"
FRAME: Final = "frame"
REPLAYED: Final = ".replayed"
_REJECTED = ".rejected"
_NO_ANSWER = "no answer from the server"
_NO_TABLE = "table {} does not exist; create it"
_NAMES_NO_TABLE = "the line names no table; name it with --table NAME"
_NAME_THE_COLUMN = (
    ". If it is the designated timestamp or names the table, "
    "say so with --timestamp COLUMN or --table-column COLUMN"
)
_LACKS_SYMBOLS = (
    "the frame relies on symbols from earlier frames, which it does not contain; `questdb-sf dlq show` prints its "
    "rows, with ids for those symbols: write them again from their source"
)
_REASON = re.compile(
    r"(?P<code>[A-Z_]+): (?P<reason>(?:table '(?P<table>[^']+)'(?:, column '(?P<column>[^']+)')?)?.*)",
    re.DOTALL,
)
_CATEGORIES = ("schema", "parse", "security", "write", "internal", "unknown")


@dataclass(frozen=True)
class DeadLetter:
    """One file: rows of one task, or one frame.

    :param file: its path
    :param rows: number of rows in it
    :param tables: the tables they were meant for, as far as they name any
    :param at: when the file was last modified
    """

    file: Path
    kind: str
    """``rows`` or ``frame``."""
    rows: int
    tables: list[str]
    reason: str
    """Why the frame, or the first row, was refused."""
    at: datetime

    def to_json(self) -> dict[str, Any]:
        """The form that ``questdb-sf dlq list --json`` prints."""
        return {**vars(self), "file": str(self.file), "at": self.at.isoformat()}


@dataclass
class Replay:
    """The outcome of replaying one file.

    :param file: its path before the replay
    """

    file: str
    sent: int = 0
    """Rows that the server took."""
    left: list[str] = field(default_factory=list)
    """A line for each row, or for the frame, that was not sent: which, and why."""


def find(directory: str | os.PathLike[str]) -> list[DeadLetter]:
    """Returns the dead letters in a directory, oldest first.

    :param directory: a ``dead_letter_dir``, or an ``sf_dir`` that contains ``.rejected``
    :raises ~questdb_sf.slots.SlotUnreadable: if the directory cannot be read
    :raises ~questdb_sf.errors.DataError: if a file is not a valid dead letter
    """
    root = Path(directory)
    if (root / _REJECTED).is_dir():
        root = root / _REJECTED
    try:
        files = [file for file in root.iterdir() if file.suffix in (".jsonl", ".qwp")]
    except OSError as error:
        raise slots.SlotUnreadable(f"cannot list {root}: {error.strerror}") from error
    letters = [_letter(file) for file in files if not file.name.startswith(".")]
    return sorted(letters, key=lambda letter: (letter.at, letter.file))


def _letter(file: Path) -> DeadLetter:
    at = datetime.fromtimestamp(file.stat().st_mtime, timezone.utc)
    if file.suffix == ".qwp":
        tables = _decoded(file).tables
        names = [table.name for table in tables]
        rows = sum(table.rows for table in tables)
        return DeadLetter(file, FRAME, rows, names, _refusal_text(file), at)
    lines = list(_lines(file))
    names = sorted({line["table"] for line in lines if line["table"]})
    reason = ": ".join(filter(None, map(lines[0].get, ("code", "reason")))) if lines else ""
    return DeadLetter(file, ROWS, len(lines), names, reason, at)


def _decoded(file: Path) -> frames.Message:
    try:
        return frames.decode(file.read_bytes())
    except frames.MalformedMessage as error:
        raise DataError(
            ErrorCode.MESSAGE_MALFORMED, f"{file} is not a valid frame: {error}"
        ) from error


def _refusal_text(frame: Path) -> str:
    try:
        return frame.with_suffix(".txt").read_text("utf-8", "replace").strip()
    except FileNotFoundError:
        return "(reason unknown: no .txt file)"


def _texts(file: Path) -> dict[int, str]:
    """The lines by number, without blank ones. Users correct rows in editors, which may change the encoding."""
    with file.open("rb") as raw:
        wide = raw.read(2) in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
    try:
        lines = file.read_text("utf-16" if wide else "utf-8-sig").split("\n")
    except UnicodeDecodeError as error:
        raise DataError(
            ErrorCode.MESSAGE_MALFORMED,
            f"{file} is not {error.encoding} at byte {error.start}; save it as UTF-8",
        ) from error
    return {number: text for number, text in enumerate(lines, 1) if text.strip()}


def _lines(file: Path, number_type: type = float) -> Iterator[dict[str, Any]]:
    for number, text in _texts(file).items():
        try:
            line = json.loads(text, parse_float=number_type)
            line["row"].items()
        except (ValueError, KeyError, AttributeError, TypeError) as error:
            raise DataError(
                ErrorCode.MESSAGE_MALFORMED,
                f"{file}, line {number} is not a valid dead letter: {error!r}",
            ) from error
        yield line if "table" in line else _completed(line)


def _completed(line: dict[str, Any]) -> dict[str, Any]:
    """Adds the keys that lines of the first 0.1.0 lack. Their reason begins with code, table and column."""
    found = _REASON.fullmatch(str(line.get("reason")))
    return line | (found.groupdict() if found else {"table": None})


def show(letter: DeadLetter) -> Iterator[dict[str, Any]]:
    """Yields one dict per row, with ``table``, ``reason`` and ``row``. Times are ISO text.

    Rows that could not be encoded have further keys; their ``table`` is None if the line names none.

    :param letter: a result of :func:`find`
    :raises ~questdb_sf.errors.DataError: if the file is not a valid dead letter
    """
    if letter.kind == ROWS:
        yield from _lines(letter.file)
        return
    for table in _decoded(letter.file).to_json()["tables"]:
        for row in times.readable(table):
            yield {"table": table["table"], "reason": letter.reason, "row": row}


def replay(
    directory: str | os.PathLike[str],
    server: str,
    *,
    table: str | None = None,
    timestamp: str | None = None,
    table_column: str | None = None,
) -> list[Replay]:
    """Sends the dead letters in a directory to a server, oldest first. Returns the outcome for each file.

    If this process is killed midway, the next replay repeats the rows whose file was not yet renamed.

    :param directory: as for :func:`find`, with the same errors
    :param server: ``host:port``, a connect string, or ``-`` for the one in ``QDB_CLIENT_CONF``
    :param table: the table of rows whose line names none
    :param timestamp: the write's option ``timestamp``, for lines that do not record it
    :param table_column: the write's option ``table_column``, likewise
    :raises ~questdb_sf.errors.DeliveryError: if the server cannot be used; nothing was sent
    :raises ~questdb_sf.errors.SetupError: if Java or the jar is missing
    """
    letters = find(directory)
    if not letters:
        return []
    target = commands.connect_string(server)
    tables = {name for letter in letters for name in letter.tables} | ({table} if table else set())
    report = commands.check(target, *sorted(tables))
    for finding in report["findings"]:
        if finding["level"] == "error" and not finding["about"].startswith("table "):
            raise DeliveryError(
                ErrorCode.CONNECT_FAILED,
                f"{finding['what']} ({finding['about']}); nothing was sent",
            )
    found = {name.lower(): described for name, described in report["tables"].items()}
    defaults = {"table": table, "timestamp": timestamp, "table_column": table_column}
    with commands.Sql(target) as sql:
        outcomes = [
            _replay_rows(one.file, defaults, found, sql) for one in letters if one.kind == ROWS
        ]
    ready = []
    for letter in (one for one in letters if one.kind == FRAME):
        if missing := [name for name in letter.tables if name.lower() not in found]:
            outcomes.append(Replay(str(letter.file), 0, [_NO_TABLE.format(missing[0])]))
        elif (frame := _symbols.self_contained(letter.file.read_bytes())) is None:
            # The engine would refuse the whole temporary slot for it.
            outcomes.append(Replay(str(letter.file), 0, [_LACKS_SYMBOLS]))
        else:
            ready.append((letter, frame))
    return outcomes + (_replay_frames(ready, target) if ready else [])


def _replay_rows(
    file: Path, defaults: dict[str, str | None], tables: dict[str, Any], sql: commands.Sql
) -> Replay:
    outcome = Replay(str(file))
    unsent = []
    outage = ""
    for text, line in zip(_texts(file).values(), _lines(file, _insert.Number), strict=True):
        why = outage or _send(line, defaults, tables, sql)
        if why is None:
            outcome.sent += 1
            continue
        if why.startswith(_NO_ANSWER):
            outage = why
        unsent.append(text + "\n")
        partition = f" of partition {line['partition']}" if "partition" in line else ""
        outcome.left.append(f"row {line.get('row_number')}{partition}: {why}")
    if outcome.sent:
        _mark_replayed(file, "".join(unsent))
    return outcome


def _send(
    line: dict[str, Any], defaults: dict[str, str | None], tables: dict[str, Any], sql: commands.Sql
) -> str | None:
    """Sends one row; returns why it was not sent."""
    name = line["table"] or defaults["table"]
    if not name:
        return _NAMES_NO_TABLE
    table = tables.get(str(name).lower())
    if table is None:
        return _NO_TABLE.format(name)
    try:
        statement = _insert.statement(defaults | line, table)
    except _insert.UnknownColumnError as error:
        return str(error) + ("" if "timestamp" in line else _NAME_THE_COLUMN)
    except _insert.NotWritableError as error:
        return str(error)
    answer = sql.run(statement)
    if answer["status"] == 0:
        return f"{_NO_ANSWER}, which may have stored the last row sent: {answer['error']}"
    return None if answer["error"] is None else str(answer["error"])


def _mark_replayed(file: Path, rest: str) -> None:
    """Moves the file to ``.replayed`` and keeps the unsent rows under the original name."""
    os.link(file, unused_name(file, REPLAYED))
    # Hadoop keeps a checksum beside a local file, and would refuse to read the changed file.
    file.with_name(f".{file.name}.crc").unlink(missing_ok=True)
    if not rest:
        file.unlink()
        return
    temporary = file.with_name(f".{file.name}.rest")
    descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
    with os.fdopen(descriptor, "w", encoding="utf-8") as out:
        out.write(rest)
        out.flush()
        os.fsync(out.fileno())
    temporary.replace(file)


def _replay_frames(ready: list[tuple[DeadLetter, bytes]], target: str) -> list[Replay]:
    """Drains the frames from a temporary slot. Frames that are refused again keep their files."""
    drops = "".join(f"on_{category}_error=drop;" for category in _CATEGORIES)
    with tempfile.TemporaryDirectory(prefix=".replay-", dir=ready[0][0].file.parent) as scratch:
        slot = Path(scratch, "replay")
        slot.mkdir(mode=0o700)
        (slot / ".lock").touch()
        for fsn, (_, frame) in enumerate(ready):
            _write_segment(slot, fsn, frame)
        _, report = commands.drain(
            slot, f"{target.rstrip(';')};{drops}", any_target=True, silent=True
        )
        outcomes = []
        for fsn, (letter, _) in enumerate(ready):
            refused = Path(scratch, _REJECTED, f"replay-{fsn:016x}.txt")
            if refused.exists():
                why = refused.read_text("utf-8", "replace").strip()
            elif fsn > report["acked_fsn"]:
                why = str(report["error"] or "not acknowledged")
            else:
                letter.file.rename(unused_name(letter.file, REPLAYED))
                outcomes.append(Replay(str(letter.file), letter.rows))
                continue
            outcomes.append(Replay(str(letter.file), 0, [why]))
        return outcomes


def _write_segment(slot: Path, fsn: int, message: bytes) -> None:
    """A segment of one frame (docs/slot-format.md, "Segments")."""
    covered = struct.pack("<I", len(message)) + message
    head = struct.pack("<4sBBHqq", b"SF01", 1, 0, 0, fsn, 0)
    file = slot / f"sf-{fsn:016x}{slots.SEGMENT_SUFFIX}"
    descriptor = os.open(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with os.fdopen(descriptor, "wb") as out:
        out.write(head + struct.pack("<I", google_crc32c.value(covered)) + covered)
