"""One dead letter: its two file formats, and the outcome of its replay."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone
from typing import Any, Final

from questdb_sf import frames
from questdb_sf._text import saved
from questdb_sf.dead_letters import _files
from questdb_sf.dead_letters._files import File
from questdb_sf.errors import DataError, ErrorCode

ROWS: Final = "rows"
FRAME: Final = "frame"
REPLAYED: Final = ".replayed"
_REASON = re.compile(
    r"(?P<code>[A-Z_]+): (?P<reason>(?:table '(?P<table>[^']+)'(?:, column '(?P<column>[^']+)')?)?.*)",
    re.DOTALL,
)
REFUSED_AT = "\nRefused at "
VERSION = "\nVersion column: "


@dataclass(frozen=True)
class DeadLetter:
    """One file: rows of one task, or one frame.

    :param file: its path; for a bucket, an object with ``name`` and ``read_bytes()``, whose ``str()`` is the URI
    :param rows: number of rows in it
    :param tables: the tables they were meant for, as far as they name any
    :param at: when the file was last modified
    """

    file: File
    kind: str
    """``rows`` or ``frame``."""
    rows: int
    tables: list[str]
    reason: str
    """Why the frame, or the first row, was refused."""
    at: datetime

    def to_json(self) -> dict[str, Any]:
        """The form that ``questdb-sf dlq list --json`` prints.

        Example::

            print(json.dumps([letter.to_json() for letter in find("dlq/trips")]))
        """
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
    repeated: int = 0
    """Rows that were not sent, because a replay has sent the same letters before."""
    outdated: int = 0
    """Sent rows that were skipped, because the stored row has a higher value in ``version_column``."""


def explained(letter: DeadLetter) -> DeadLetter:
    if letter.kind == ROWS:
        return letter
    return replace(letter, reason=_refusal_text(letter.file).partition(REFUSED_AT)[0])


def dated(file: File) -> tuple[datetime, DeadLetter]:
    """A letter with the time of its refusal, because copying or correcting a file changes the file's time."""
    at = datetime.fromtimestamp(_files.modified(file), timezone.utc)
    if file.suffix == ".qwp":
        tables = decoded(file).tables
        names = [table.name for table in tables]
        rows = sum(table.rows for table in tables)
        return refused_at(file, at), DeadLetter(file, FRAME, rows, names, "", at)
    rows, reason, stated, named = 0, "", "", set()
    for rows, (_, line) in enumerate(lines(file), 1):
        if rows == 1:
            reason = ": ".join(filter(None, map(line.get, ("code", "reason"))))
            stated = str(line.get("at"))
        named.add(line["table"])
    letter = DeadLetter(file, ROWS, rows, sorted(filter(None, named)), reason, at)
    return _instant(stated, at), letter


def refused_at(frame: File, default: datetime) -> datetime:
    return _instant(
        _refusal_text(frame).partition(REFUSED_AT)[2].partition(VERSION)[0].strip(), default
    )


def version_column(frame: File) -> str | None:
    """It follows the time of the refusal, so no text of a rejected value can pass for it."""
    return _refusal_text(frame).rpartition(REFUSED_AT)[2].partition(VERSION)[2] or None


def _instant(text: str, default: datetime) -> datetime:
    """Parses Java's ISO text, for which Python 3.10 takes neither nanoseconds nor the Z."""
    try:
        return datetime.fromisoformat(text.removesuffix("Z")[:26]).replace(tzinfo=timezone.utc)
    except ValueError:
        return default


def decoded(file: File) -> frames.Message:
    try:
        return frames.decode(file.read_bytes())
    except frames.MalformedMessage as error:
        raise DataError(
            ErrorCode.MESSAGE_MALFORMED, f"{file} is not a valid frame: {error}"
        ) from error


def _refusal_text(frame: File) -> str:
    try:
        return frame.with_suffix(".txt").read_bytes().decode("utf-8-sig", "replace").strip()
    except FileNotFoundError:
        return "(reason unknown: no .txt file)"


def texts(file: File) -> Iterator[tuple[int, str]]:
    """The lines by number, without blank ones. Users correct rows in editors, which may change the encoding."""
    try:
        with file.open("rb") as source:
            for number, text in enumerate(saved.lines(source), 1):
                if text.strip():
                    yield number, text.removesuffix("\n")
    except saved.NotText as error:
        raise DataError(ErrorCode.MESSAGE_MALFORMED, f"{file} {error}") from error


def lines(file: File) -> Iterator[tuple[str, dict[str, Any]]]:
    """Each line as it is written, and parsed."""
    for number, text in texts(file):
        try:
            line = _parsed(text)
        except (ValueError, TypeError, RecursionError) as error:
            raise DataError(
                ErrorCode.MESSAGE_MALFORMED,
                f"{file}, line {number} is not a valid dead letter: {error}; each must be a JSON object on one line",
            ) from error
        yield text, line if "table" in line else _completed(line)


def _parsed(text: str) -> dict[str, Any]:
    try:
        line = json.loads(text)
    except json.JSONDecodeError as error:
        raise ValueError(f"{error.msg} at character {error.colno}") from error
    if not isinstance(line, dict) or not isinstance(line.get("row"), dict):
        raise TypeError('it has no object "row"')
    for key in ("table", "code", "reason"):
        if not isinstance(line.get(key), str | None):
            raise TypeError(f'"{key}" is not a string')
    line.setdefault("reason", "")
    return line


def _completed(line: dict[str, Any]) -> dict[str, Any]:
    """Adds the keys that lines of the first 0.1.0 lack. Their reason begins with code, table and column."""
    found = _REASON.fullmatch(str(line.get("reason")))
    return line | (found.groupdict() if found else {"table": None})
