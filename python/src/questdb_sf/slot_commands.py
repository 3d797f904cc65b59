"""Commands for operators: extract, drain, repair, quarantine, clear-failed.

Every change takes the slot's locks, so it cannot disturb a running sender. Repair and quarantine keep the data they
remove under another name. The engine drains in a separate JVM. To read a slot, use :mod:`questdb_sf.slots`.
"""

from __future__ import annotations

import json
import os
import shutil
import struct
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import zip_longest
from pathlib import Path
from typing import TextIO

from questdb_sf import _platform, frames, slots
from questdb_sf._engine import commands
from questdb_sf.errors import ErrorCode, SetupError
from questdb_sf.slots import _judge, _side_files
from questdb_sf.slots._segments import in_order
from questdb_sf.slots._side_files import Witness

CONNECT_STRING_VARIABLE = commands.CONNECT_STRING_VARIABLE
"""The environment variable from which :func:`drain` takes its server."""
FAILED = ".failed"
_LOCK_DIR = ".slot-locks"
_PROBE_RETRIES = 5  # the Java client probes a lock by taking it for a moment
_PROBE_SECONDS = 0.01


class SlotHeld(slots.SlotUnreadable):
    """A running process holds the slot."""


class NotRepairable(RuntimeError):
    """Giving up frames cannot repair this slot."""


class _JavaMissing(SetupError, slots.SlotUnreadable):
    """Callers of :func:`drain` catch it as either class."""


@dataclass
class RepairPlan:
    """The changes that a repair makes.

    :param slot: the slot's path
    :param aside: segments to set aside whole
    :param cut: segments to cut short, with their new end offsets
    :param marks: the new watermark and witness, if any
    :param kept_frames: number of frames kept
    :param given_up: a description of each loss; empty if there is nothing to repair
    :param watermark: the FSN in the new watermark, if any
    """

    slot: str
    aside: list[str] = field(default_factory=list)
    cut: dict[str, int] = field(default_factory=dict)
    marks: Witness | None = None
    kept_frames: int = 0
    given_up: list[str] = field(default_factory=list)
    watermark: int | None = None


@contextmanager
def held(slot: str | os.PathLike[str]) -> Iterator[Path]:
    """Holds both locks of a slot, as a sender does. Raises :class:`SlotHeld` at once if somebody has one."""
    if not _platform.supports_slots():
        raise slots.SlotUnreadable(_platform.NO_SLOTS)
    directory = _directory(slot)
    if os.path.lexists(node := directory / _side_files.OWNER_DIRECTORY):
        raise SlotHeld(
            f"slot {directory} is held by a Node.js client; stop it, or remove {node} if it has ended"
        )
    if _platform.user() == 0 and (owner := directory.stat().st_uid) != 0:
        raise _side_files.NotOurs(
            f"{directory} belongs to user id {owner}, who could not open files that root writes; run this command as "
            "that user"
        )
    lock_dir = directory.parent / _LOCK_DIR
    lock_dir.mkdir(exist_ok=True)
    outer, inner = lock_dir / f"{directory.name}.lock", directory / ".lock"
    with _locked(outer, directory), _locked(inner, directory):
        yield directory


@contextmanager
def _locked(file: Path, slot: Path) -> Iterator[None]:
    pid_file = file.with_name(f"{file.name}.pid")
    for path in (file, pid_file):
        if path.is_symlink() or path.exists():
            _side_files.check_own(path)
    descriptor = os.open(file, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
    try:
        for _ in range(_PROBE_RETRIES):
            if _platform.try_lock(descriptor):
                break
            time.sleep(_PROBE_SECONDS)
        else:
            _, pid = slots.lock_holder(slot)
            holder = f"process {pid}" if pid else "a running process"
            raise SlotHeld(f"slot {slot} is held by {holder}; stop it first, or wait")
        locked, named = os.fstat(descriptor), file.stat()
        if (locked.st_dev, locked.st_ino) != (named.st_dev, named.st_ino):
            raise SlotHeld(f"slot {slot} was just locked by another process")
        with pid_file.open("w") as record:  # stays valid if the slot is renamed
            print(os.getpid(), file=record, flush=True)
            try:
                yield
            finally:
                if not _platform.lists_locks():
                    record.truncate(0)
    finally:
        os.close(descriptor)


def quarantine(slot: str | os.PathLike[str]) -> Path:
    """Renames a slot to ``SLOT.unreplayable-n``, which prevents adoption and frees its name. Returns the new path.

    :param slot: the slot's directory
    :raises SlotHeld: if a process holds the slot
    :raises ~questdb_sf.slots.SlotUnreadable: if it is not a slot
    """
    with held(slot) as directory:
        n = 1
        while (aside := directory.with_name(f"{directory.name}.unreplayable-{n}")).exists():
            n += 1
        directory.rename(aside)
        _force(directory.parent)
    return aside


def clear_failed(slot: str | os.PathLike[str]) -> str | None:
    """Deletes ``.failed``, so that adopters retry the slot. Returns the file's text, or None if there was no file.

    :param slot: the slot's directory
    :raises SlotHeld: if a process holds the slot
    :raises ~questdb_sf.slots.SlotUnreadable: if it is not a slot
    """
    with held(slot) as directory:
        try:
            text = (directory / FAILED).read_text("utf-8", "replace").strip()
        except FileNotFoundError:
            return None
        (directory / FAILED).unlink()
        _force(directory)
    return text


def extract(slot: str | os.PathLike[str], out: TextIO) -> tuple[int, int]:
    """Writes every readable frame with its rows as a JSON line; returns how many frames and rows.

    :param slot: the slot's directory
    :param out: receives the lines
    :raises ~questdb_sf.slots.SlotUnreadable: if the directory cannot be read
    """
    count = rows = 0
    for line in slots.dump(slot, rows=True):
        out.write(json.dumps(line) + "\n")
        count += 1
        rows += sum(table["rows"] for table in line.get("tables", []))
    return count, rows


def plan_repair(slot: str | os.PathLike[str]) -> RepairPlan:
    """Plans a repair without changing anything.

    :param slot: the slot's directory
    :raises NotRepairable: if the slot has a newer format
    :raises ~questdb_sf.slots.SlotUnreadable: if it cannot be read
    """
    directory = _directory(slot)
    report = slots.inspect(directory)
    if report.verdict == slots.UNREADABLE:
        raise slots.SlotUnreadable(f"{directory} cannot be read: {report.reason}")
    names = sorted(path.name for path in directory.iterdir())
    found = sorted(report.segments, key=lambda segment: segment.file)
    if report.format != 1 or any(s.newer for s in found):
        raise NotRepairable(
            f"slot {directory} has a newer format: drain it with the program that wrote it"
        )
    return _Planner(directory, found, slots.clues(directory, names)).plan()


class _Planner:
    """Walks the segments in the order of their FSNs and keeps the first contiguous run."""

    def __init__(self, directory: Path, found: list[slots.Segment], clues: _judge.Clues) -> None:
        self._result = RepairPlan(str(directory))
        self._faulty = [s for s in found if s.fault]
        self._framed = in_order(s for s in found if not s.fault and (s.frames or s.torn_bytes))
        self._refusal = _judge.judge(found, clues).refusal
        self._head = clues.witness.head if clues.witness else None
        # The number of frames after a hole is unknown, so trust the watermark.
        plausible = any(s.hole or s.last_fsn >= clues.acked for s in self._framed[-1:])
        self._acked = clues.acked if plausible else -1
        self._released = clues.released if plausible else -1

    def plan(self) -> RepairPlan:
        for segment in self._faulty:
            self._set_aside(segment, f"{segment.file} {segment.fault}")
        kept = self._contiguous(self._live())
        if kept and kept[-1].last_fsn <= self._acked and self._result.given_up:
            # Nothing unacknowledged is left; a watermark above the last frame would be taken for a wrong one.
            for segment in kept:
                self._result.cut.pop(segment.file, None)
                self._result.aside.append(segment.file)
            kept = []
        elif kept and kept[0].base_fsn > self._released + 1 and self._refusal:
            self._result.given_up.append(
                f"FSN {self._released + 1} to {kept[0].base_fsn - 1}, which are missing before {kept[0].file}"
            )
        if self._refusal and not self._result.given_up:
            self._result.given_up.append(self._refusal)
        self._result.kept_frames = sum(s.frames for s in kept)
        if kept and self._result.given_up:
            self._result.marks = self._marks(kept)
            self._result.watermark = self._result.marks.acked
        return self._result

    def _live(self) -> list[slots.Segment]:
        """The segments that hold, or may hold, what is not acknowledged."""
        live = []
        for segment, following in zip_longest(self._framed, self._framed[1:]):
            if segment.hole and following and following.base_fsn <= self._acked + 1:
                self._set_aside(segment, f"{segment.file} is damaged but fully acknowledged")
            elif segment.hole or segment.last_fsn > self._acked or following is None:
                live.append(segment)
        return live

    def _marks(self, kept: list[slots.Segment]) -> Witness:
        """The witness of the repaired slot. If the FSNs are unreliable, all frames are sent again."""
        base, last = kept[0].base_fsn, kept[-1].last_fsn
        proven = bool(self._result.aside or self._result.cut)
        head_present = self._head is None or any(s.base_fsn == self._head for s in self._framed)
        acked = max(self._acked, base - 1) if proven and head_present else base - 1
        return Witness(acked, base, last, last)

    def _contiguous(self, live: list[slots.Segment]) -> list[slots.Segment]:
        kept: list[slots.Segment] = []
        intact = True
        for segment in live:
            if not intact:
                self._set_aside(segment, f"{segment.file} comes after the damage")
            elif kept and segment.base_fsn != kept[-1].last_fsn + 1:
                intact = False
                self._cut(kept[-1], damaged=False)
                self._set_aside(
                    segment,
                    f"{segment.file} begins with FSN {segment.base_fsn}, not {kept[-1].last_fsn + 1}",
                )
            else:
                kept.append(segment)
                if segment.hole:
                    intact = False
                    self._cut(segment, damaged=True)
        return kept

    def _cut(self, segment: slots.Segment, damaged: bool) -> None:
        """Cuts a segment after its last contiguous frame."""
        if damaged or segment.torn_bytes:
            self._result.cut[segment.file] = segment.valid_end
            self._result.given_up.append(
                f"{segment.file} is damaged at offset {segment.valid_end} (FSN {segment.last_fsn + 1}): "
                f"{_contents(segment.behind)} after it"
            )

    def _set_aside(self, segment: slots.Segment, why: str) -> None:
        self._result.aside.append(segment.file)
        whole = slots.scan(Path(self._result.slot, segment.file))  # segment would keep the frames
        self._result.given_up.append(f"{why}: {_contents([*whole.content, *whole.behind])} in it")


def repair(slot: str | os.PathLike[str]) -> RepairPlan:
    """Copies each damaged segment aside as ``.corrupt``, then keeps the frames before the damage.

    :param slot: the slot's directory
    :raises SlotHeld: if a process holds the slot
    :raises NotRepairable: if the slot has a newer format, or is still refused afterwards
    :raises ~questdb_sf.slots.SlotUnreadable: if it cannot be read
    """
    with held(slot) as directory:
        plan = plan_repair(directory)
        if not plan.given_up:
            return plan
        for name in sorted({*plan.aside, *plan.cut}):
            _back_up(directory / name)
        _force(directory)
        if plan.marks is not None:
            _write_marks(directory, plan.marks)
        # Delete in reverse, so that an interrupted repair leaves a slot that can be repaired again.
        for name in reversed(plan.aside):
            (directory / name).unlink()
        if plan.marks is None:
            for name in (slots.WATERMARK, slots.WITNESS):
                (directory / name).unlink(missing_ok=True)
        _force(directory)
        for name, end in plan.cut.items():
            _zero(directory / name, end)
    report = slots.inspect(directory)
    if report.verdict == slots.REFUSED:
        raise NotRepairable(f"slot {directory} is still refused: {report.reason}")
    return plan


def unused_name(file: Path, suffix: str) -> Path:
    """Appends a suffix to a file's name, and a number if that name is taken."""
    n = 0
    while (name := file.with_name(f"{file.name}{suffix}" + (f".{n}" if n else ""))).exists():
        n += 1
    return name


def _back_up(file: Path) -> None:
    copy = unused_name(file, slots.CORRUPT_SUFFIX)
    shutil.copy2(file, copy)
    _force(copy)


def _write_marks(directory: Path, marks: Witness) -> None:
    """Writes watermark and witness, each atomically."""
    watermark = struct.pack("<4sIq", b"AKW1", 0, marks.acked)
    for name, content in ((slots.WATERMARK, watermark), (slots.WITNESS, marks.encode())):
        temporary = directory / f"{name}.tmp"
        temporary.write_bytes(content)
        _force(temporary)
        temporary.replace(directory / name)
    _force(directory)


def _zero(file: Path, offset: int) -> None:
    with file.open("r+b") as segment:
        size = segment.seek(0, os.SEEK_END)
        segment.seek(offset)
        segment.write(bytes(size - offset))
        segment.flush()
        _platform.full_sync(segment.fileno())


def _contents(found: list[slots.Frame]) -> str:
    """How many frames and rows can be read."""
    rows = 0
    for frame in found:
        try:
            rows += sum(t.rows for t in frames.decode(frame.payload).tables)
        except frames.MalformedMessage:
            continue
    return f"{len(found)} readable frames with {rows} rows"


def drain(
    slot: str | os.PathLike[str],
    connect_string: str | None = None,
    any_target: bool = False,
    *,
    dead_letters: bool = False,
    timestamp_unit: str | None = None,
) -> int:
    """Sends a slot's pending frames from a separate JVM and returns its exit status. Progress goes to stderr.

    :param slot: the slot's directory
    :param connect_string: the server; by default the environment variable ``QDB_CLIENT_CONF``
    :param any_target: send even if the slot's ``.target`` does not name this server
    :param dead_letters: move rows that do not fit their table to ``sf_dir/.rejected``, and send the others
    :param timestamp_unit: ``s``, ``ms``, ``us`` or ``ns``: the unit of integers that go to a column of times
    :raises ~questdb_sf.errors.SetupError: if Java or the jar is missing
    """
    try:
        status, _ = commands.drain(
            Path(slot),
            connect_string,
            any_target,
            dead_letters=dead_letters,
            timestamp_unit=timestamp_unit,
        )
    except SetupError as error:
        if error.code != ErrorCode.JAVA_MISSING:
            raise
        raise _JavaMissing(error.code, error.message) from None
    return status


def _directory(slot: str | os.PathLike[str]) -> Path:
    directory = Path(slot).resolve()
    if not directory.is_dir():
        raise slots.SlotUnreadable(f"{directory} is not a directory: name a slot")
    if not (directory / ".lock").exists() and not any(directory.glob("*.sfa")):
        raise slots.SlotUnreadable(f"{directory} is not a slot: it has no .lock and no segment")
    return directory


def _force(path: Path) -> None:
    """Forces a file or directory to disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        _platform.full_sync(descriptor)
    finally:
        os.close(descriptor)
