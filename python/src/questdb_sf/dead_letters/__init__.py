"""Lists, shows and replays dead letters: the rows and frames in ``dead_letter_dir`` or ``sf_dir/.rejected``.

A ``rows-….jsonl`` file holds rows that could not be encoded, one per line. A ``….qwp`` file holds a refused frame,
with the server's message in ``….txt``. The engine replays both, and judges each value
against the live table. Sent files are renamed to ``….replayed``; unsent rows and frames stay.
``.sent`` records what was sent.
Local directories and ``file:``, ``s3:`` and ``s3a:`` URIs work;
for others the error names the command that fetches the files.
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import re
import time
from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone
from pathlib import Path
from typing import Any, Final, Literal, NamedTuple

from questdb_sf import frames, slots
from questdb_sf._engine import commands
from questdb_sf._engine.replays import FrameReplay, RowReplay
from questdb_sf._text import saved, times
from questdb_sf.dead_letters import _files, _options, _place, _sent, _spill, _symbols
from questdb_sf.dead_letters._files import File
from questdb_sf.errors import DataError, DeliveryError, ErrorCode

ROWS: Final = "rows"
FRAME: Final = "frame"
REPLAYED: Final = ".replayed"
_BATCH_ROWS = 5_000
_BATCH_CHARACTERS = 1 << 22
_RUN_BYTES = 4 << 20
_RUN_FRAMES = 1_000
_RUN_ROWS = 100_000  # a refusal may give a reason for each row
_NO_TABLE = "table {} does not exist; create it"
_LACKS_SYMBOLS = (
    "the frame relies on symbols from earlier frames, which it does not contain; `questdb-sf dlq show` prints its "
    "rows, with ids for those symbols: write them again from their source"
)
_REASON = re.compile(
    r"(?P<code>[A-Z_]+): (?P<reason>(?:table '(?P<table>[^']+)'(?:, column '(?P<column>[^']+)')?)?.*)",
    re.DOTALL,
)
_REFUSED_AT = "\nRefused at "
_VERSION = "\nVersion column: "
_WITHOUT_RECORD = re.compile(r", policy \w+: (\(record_types=off\) )?")
_CATEGORIES = ("schema", "parse", "security", "write", "internal", "unknown")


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


_Outcome = tuple[Replay, Iterable[str]]
"""The counts of a file, and its lines for ``left``, which can be read until the next outcome is asked for."""


def find(directory: str | os.PathLike[str]) -> list[DeadLetter]:
    """Returns the dead letters in a directory, oldest first.

    Example::

        print(len(find("dlq/trips")), "files")

    :param directory: a ``dead_letter_dir``, or an ``sf_dir`` that contains ``.rejected``; a path or a URI
    :raises ~questdb_sf.slots.SlotUnreadable: if the directory cannot be read
    :raises ~questdb_sf.errors.DataError: if a file is not a valid dead letter
    """
    with _indexed(directory) as letters:
        return list(letters)


@dataclass(frozen=True)
class _Index:
    """The letters of a directory, oldest first. It can be read many times, and keeps few in memory."""

    root: File
    entries: _spill.SortedSpool

    def add(self, file: File) -> None:
        refused, one = _dated(file)
        # A list, because the entries that have been in the spool's file are lists too.
        about = [one.kind, one.rows, one.tables, one.reason, one.at.isoformat()]
        self.entries.append([refused.timestamp(), file.name, *about])

    def __len__(self) -> int:
        return len(self.entries)

    def __iter__(self) -> Iterator[DeadLetter]:
        return map(_explained, self.brief(ROWS, FRAME))

    def brief(self, *kinds: str) -> Iterator[DeadLetter]:
        """The letters of some kinds, without the reasons of frames, which can be larger than the frames."""
        for _, name, kind, rows, tables, reason, at in self.entries:
            if kind in kinds:
                file = self.root / name
                yield DeadLetter(file, kind, rows, tables, reason, datetime.fromisoformat(at))


def _explained(letter: DeadLetter) -> DeadLetter:
    if letter.kind == ROWS:
        return letter
    return replace(letter, reason=_refusal_text(letter.file).partition(_REFUSED_AT)[0])


@contextlib.contextmanager
def _indexed(directory: str | os.PathLike[str]) -> Iterator[_Index]:
    with contextlib.closing(_spill.SortedSpool()) as entries:
        index = _Index(_place.of(directory), entries)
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


def _dated(file: File) -> tuple[datetime, DeadLetter]:
    """A letter with the time of its refusal, because copying or correcting a file changes the file's time."""
    at = datetime.fromtimestamp(_files.modified(file), timezone.utc)
    if file.suffix == ".qwp":
        tables = _decoded(file).tables
        names = [table.name for table in tables]
        rows = sum(table.rows for table in tables)
        return _refused_at(file, at), DeadLetter(file, FRAME, rows, names, "", at)
    rows, reason, stated, named = 0, "", "", set()
    for rows, (_, line) in enumerate(_lines(file), 1):
        if rows == 1:
            reason = ": ".join(filter(None, map(line.get, ("code", "reason"))))
            stated = str(line.get("at"))
        named.add(line["table"])
    letter = DeadLetter(file, ROWS, rows, sorted(filter(None, named)), reason, at)
    return _instant(stated, at), letter


def _refused_at(frame: File, default: datetime) -> datetime:
    return _instant(
        _refusal_text(frame).partition(_REFUSED_AT)[2].partition(_VERSION)[0].strip(), default
    )


def _version_column(frame: File) -> str | None:
    """It follows the time of the refusal, so no text of a rejected value can pass for it."""
    return _refusal_text(frame).rpartition(_REFUSED_AT)[2].partition(_VERSION)[2] or None


def _instant(text: str, default: datetime) -> datetime:
    """Parses Java's ISO text, for which Python 3.10 takes neither nanoseconds nor the Z."""
    try:
        return datetime.fromisoformat(text.removesuffix("Z")[:26]).replace(tzinfo=timezone.utc)
    except ValueError:
        return default


def _decoded(file: File) -> frames.Message:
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


def _texts(file: File) -> Iterator[tuple[int, str]]:
    """The lines by number, without blank ones. Users correct rows in editors, which may change the encoding."""
    try:
        with file.open("rb") as source:
            for number, text in enumerate(saved.lines(source), 1):
                if text.strip():
                    yield number, text.removesuffix("\n")
    except saved.NotText as error:
        raise DataError(ErrorCode.MESSAGE_MALFORMED, f"{file} {error}") from error


def _lines(file: File) -> Iterator[tuple[str, dict[str, Any]]]:
    """Each line as it is written, and parsed."""
    for number, text in _texts(file):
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


def show(letter: DeadLetter) -> Iterator[dict[str, Any]]:
    """Yields one dict per row, with ``table``, ``reason`` and ``row``. Times are ISO text.

    Rows that could not be encoded have further keys; their ``table`` is None if the line names none.

    Example::

        for letter in find("dlq/trips"):
            for record in show(letter):
                print(record["reason"], record["row"])

    :param letter: a result of :func:`find`
    :raises ~questdb_sf.errors.DataError: if the file is not a valid dead letter
    """
    if letter.kind == ROWS:
        yield from (line for _, line in _lines(letter.file))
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
    timestamp_unit: str | None = None,
    time_precision: Literal["exact", "truncate"] = "exact",
    options: Mapping[str, str | Collection[str]] | None = None,
) -> list[Replay]:
    """Sends the dead letters in a directory to a server, oldest first. Returns the outcome for each file.

    A letter that was sent before is skipped. If this process is killed, the next replay repeats only what was on its
    way: up to 5,000 rows, or about 4 MB of frames.

    Example::

        for outcome in replay("dlq/trips", "localhost:9000"):
            print(outcome)

    :param directory: as for :func:`find`, with the same errors
    :param server: ``host:port``, a connect string, or ``-`` for the one in ``QDB_CLIENT_CONF``. With
        ``record_types=off`` in it, recorded lengths and dates apply to no letter
    :param table: the table of rows whose line names none
    :param timestamp: the write's option ``timestamp``, for lines that do not record it
    :param table_column: the write's option ``table_column``, likewise
    :param timestamp_unit: ``s``, ``ms``, ``us`` or ``ns``: the unit of integers that go to a column of times
    :param time_precision: ``truncate`` cuts the digits of a time in a ``.jsonl`` file that its column cannot hold
    :param options: corrected options of the sink for the rows in ``.jsonl`` files, such as
        ``{"json_nulls": "ground"}``. They add to those of the write
    :raises ~questdb_sf.errors.ConfigError: if a replay does not take one of the options
    :raises ~questdb_sf.errors.DeliveryError: if the server cannot be used; nothing was sent
    :raises ~questdb_sf.errors.SetupError: if Java or the jar is missing
    :raises ~questdb_sf.errors.StorageError: if another process is replaying the directory
    """
    flags = {
        "table": table,
        "timestamp": timestamp,
        "table_column": table_column,
        "timestamp_unit": timestamp_unit,
        "time_precision": time_precision,
    }
    outcomes = _outcomes(directory, server, _options.added(flags, options or {}))
    with contextlib.closing(outcomes):
        return [replace(counts, left=list(left)) for counts, left in outcomes]


def _outcomes(
    directory: str | os.PathLike[str], server: str, flags: dict[str, Any]
) -> Generator[_Outcome]:
    """As :func:`replay`, but file by file, so that the command need not hold a line for each unsent row."""
    with _files.exclusive(_place.of(directory)) as check, _indexed(directory) as letters:
        if letters:
            yield from _replay(letters, commands.connect_string(server), flags, check)


def _replay(
    letters: _Index, target: str, flags: dict[str, Any], check: Callable[[], None]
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
                    counts = _replay_rows(letter.file, flags, engine, sent, unsent, check)
                    yield counts, (why for _, why in unsent)
    if any(letters.brief(FRAME)):
        for outcome in _replay_frames(letters, found, target, flags, check):
            yield outcome, outcome.left


def _columns(root: File, tables_of_frames: dict[str, Any]) -> set[str]:
    """The columns that options may name. Sent letters count, so that a command can be repeated."""
    # A frame has no name for its designated timestamp.
    names = {table["designated"] for table in tables_of_frames.values()}
    for file in _files.listing(root):
        name = file.name.partition(REPLAYED)[0]
        with contextlib.suppress(DataError):  # find() has checked the letters that are to be sent
            if name.endswith(".qwp"):
                names.update(own for table in _decoded(file).tables for own, _ in table.columns)
            elif name.endswith(".jsonl"):
                for _, line in _lines(file):
                    names.update(line["row"], _message_fields(line))
    return set(filter(None, names))


def _message_fields(line: dict[str, Any]) -> list[str]:
    try:
        return [str(one["name"]) for one in line["json"]["fields"]]
    except (KeyError, TypeError):  # no message, or a damaged layout, which the engine reports
        return []


def _replay_rows(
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
    for position, (_, text) in enumerate(_texts(file)):
        if position == wanted:
            yield f"{text}\n".encode()
            wanted = next(positions, None)


def _batches(file: File) -> Iterator[list[tuple[int, str, dict[str, Any]]]]:
    batch, characters = [], 0
    for position, (text, line) in enumerate(_lines(file)):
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


def _replay_frames(
    letters: _Index,
    existing: set[str],
    target: str,
    flags: dict[str, Any],
    check: Callable[[], None],
) -> Iterator[Replay]:
    """Sends the frames in their order, run by run."""
    root = letters.root
    drops = "".join(f"on_{category}_error=drop;" for category in _CATEGORIES)
    units = {key: flags.get(key) for key in ("timestamp_unit", "timestamp_units", "columns")}
    with contextlib.ExitStack() as stack:
        engine = stack.enter_context(FrameReplay(target.replace("::", f"::{drops}", 1), units))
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
                policy = _WITHOUT_RECORD.search(_explained(letter).reason)
                off = bool(policy and policy[1])
                version = _version_column(letter.file) or flags.get("version_column")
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
        reason = part["reason"].strip().partition(_REFUSED_AT)[0]
        refused[part["fsn"]].append(_Part(base64.b64decode(part["frame"]), reason))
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


def _keep_refused(letter: DeadLetter, refused: list[_Part]) -> Replay:
    """Replaces a frame with the parts of it that were refused again."""
    left = sum(frames.count_rows(part.frame) for part in refused)
    sent = max(0, letter.rows - left)
    if sent or not refused:
        first = ""
        if refused:
            first = f"{_REFUSED_AT}{_refused_at(letter.file, letter.at):%Y-%m-%dT%H:%M:%S.%fZ}"
            if version := _version_column(letter.file):
                first += _VERSION + version
        # The first part takes the letter's name, last: a kill may repeat rows, but loses none.
        for n, part in enumerate(refused[1:], 1):
            name = letter.file.with_name(f"{letter.file.stem}-{time.time_ns():x}-{n}.qwp")
            _files.replace(name.with_suffix(".txt"), [(part.reason + first).encode()])
            _files.replace(name, [part.frame])
        _files.set_aside(letter.file, REPLAYED, [refused[0].frame] if refused else None)
        if refused:
            _files.replace(letter.file.with_suffix(".txt"), [(refused[0].reason + first).encode()])
    return Replay(str(letter.file), sent, [part.reason for part in refused])
