"""Commands for operators: extract, drain, repair, quarantine, clear-failed.

Every change takes the slot's locks, so it cannot disturb a running sender. Repair and quarantine keep the data they
remove under another name. The engine drains and repairs, in a separate JVM. To read a slot, use
:mod:`questdb_sf.slots`.
"""

from __future__ import annotations

import hashlib
import json
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from itertools import zip_longest
from pathlib import Path
from typing import TextIO

from questdb_sf import _platform, frames, slots
from questdb_sf._engine import commands
from questdb_sf.errors import ErrorCode
from questdb_sf.slots import _judge, _side_files, _symbols
from questdb_sf.slots._side_files import DICTIONARY, MANIFEST, Witness

FAILED = ".failed"
_LOCK_DIR = ".slot-locks"
_EVIDENCE = (slots.WATERMARK, slots.WITNESS, MANIFEST, DICTIONARY)
_MAX_FILE_BYTES = (1 << 31) - 1
_PROBE_RETRIES = 5  # the Java client probes a lock by taking it for a moment
_PROBE_SECONDS = 0.01


class SlotHeld(slots.SlotUnreadable):
    """A running process holds the slot."""


class NotRepairable(RuntimeError):
    """Giving up frames cannot repair this slot."""


@dataclass
class RepairPlan:
    """The changes that a repair makes.

    :param slot: the slot's path
    :param aside: segments to set aside whole, and the dictionary if the frames contradict it
    :param cut: segments to cut short, with their new end offsets
    :param marks: the new watermark and witness, if any
    :param kept_frames: number of frames kept
    :param given_up: a description of each loss; empty if there is nothing to repair
    """

    slot: str
    aside: list[str] = field(default_factory=list)
    cut: dict[str, int] = field(default_factory=dict)
    marks: Witness | None = None
    kept_frames: int = 0
    given_up: list[str] = field(default_factory=list)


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

    Example::

        moved_to = quarantine("/var/lib/sf/spark-trips-0")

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

    Example::

        reason = clear_failed("/var/lib/sf/spark-trips-0")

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

    Example::

        with open("rows.jsonl", "w") as out:
            frames, rows = extract("/var/lib/sf/spark-trips-0", out)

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

    Example::

        print(plan_repair("/var/lib/sf/spark-trips-0"))

    :param slot: the slot's directory
    :raises NotRepairable: if the slot has a newer format
    :raises ~questdb_sf.slots.SlotUnreadable: if it cannot be read
    """
    return _planner(_directory(slot)).plan()


def _planner(directory: Path) -> _Planner:
    report = slots.inspect(directory)
    if report.verdict == slots.UNREADABLE:
        raise slots.SlotUnreadable(f"{directory} cannot be read: {report.reason}")
    if report.newer:
        raise NotRepairable(
            f"slot {directory} has a newer format: drain it with the program that wrote it"
        )
    names = sorted(path.name for path in directory.iterdir())
    return _Planner(directory, report, slots.clues(directory, names))


class _Planner:
    """Walks the segments in the order of their FSNs and keeps the first contiguous run that has its symbols."""

    def __init__(self, directory: Path, report: slots.SlotReport, clues: _judge.Clues) -> None:
        self.format = report.format
        self.active = 0  # base FSN of the last segment that the plan keeps
        self._directory = directory
        self._clues = clues
        self._result = RepairPlan(str(directory))
        self._found = sorted(report.segments, key=lambda segment: segment.file)
        self._framed = _judge.with_frames(self._found)
        self._judgement = _judge.judge(self._found, clues)
        # The number of frames after a hole is unknown, so trust the watermark.
        plausible = any(s.hole or s.last_fsn >= clues.acked for s in self._framed[-1:])
        self._acked = max(clues.acked if plausible else -1, _judge.below_head(self._found, clues))
        self._released = max(clues.released if plausible else -1, self._acked)

    def plan(self) -> RepairPlan:
        if self._judgement.refusal:
            kept = self._without_damage()
            acked = self._trusted_ack(kept) if kept else -1
        else:
            kept, acked = self._judgement.kept, self._judgement.acked
        kept = self._with_symbols(kept, acked)
        if self._result.given_up and (not kept or kept[-1].last_fsn <= acked):
            # Nothing unacknowledged is left; a watermark above the last frame would be taken for a wrong one.
            self._result.cut.clear()
            aside = self._result.aside
            aside[:0] = [s.file for s in self._framed if s.file not in aside]
            kept = []
        self._result.kept_frames = sum(s.frames for s in kept)
        if kept and self._result.given_up:
            self.active, last = kept[-1].base_fsn, kept[-1].last_fsn
            self._result.marks = Witness(acked, kept[0].base_fsn, last, last)
        return self._result

    def _without_damage(self) -> list[slots.Segment]:
        for segment in self._found:
            if segment.fault:
                self._set_aside(segment, f"{segment.file} {segment.fault}")
        kept = self._contiguous(self._live())
        if kept and kept[0].base_fsn > self._released + 1:
            self._result.given_up.append(
                f"FSN {self._released + 1} to {kept[0].base_fsn - 1}, which are missing before {kept[0].file}"
            )
        if not self._result.given_up:
            self._name_refusal()
        return kept

    def _name_refusal(self) -> None:
        """Says why a slot is refused whose frames are all kept."""
        if fault := _judge.manifest_fault(self._found, self._clues):
            self._result.given_up.append(
                f"the list of segments, and any segment that is lost with it: {fault}"
            )
        if refusal := _judge.judge_frames(self._found, self._clues).refusal:
            self._result.given_up.append(refusal)

    def _with_symbols(self, kept: list[slots.Segment], acked: int) -> list[slots.Segment]:
        """Ends the run before the first frame whose symbols are unknown."""
        stored = _side_files.dictionary(self._directory) if kept else []
        symbols = self._dictionary(kept, stored, acked)
        if symbols.damage and symbols.redefined and stored:
            self._result.aside.append(DICTIONARY)
            self._result.given_up.append(f"{DICTIONARY}, which is in doubt: {symbols.damage}")
            symbols = self._dictionary(kept, [], acked)
        if (first := symbols.first_unsendable) is None:
            return kept
        at = [s.file for s in kept].index(first.segment)
        content = self._scan(kept[at]).content
        count = content.index(first)
        self._result.cut[first.segment] = first.offset
        self._result.given_up.append(
            f"{symbols.damage}: {_contents(content[count:])} from there on in {first.segment}"
        )
        for segment in kept[at + 1 :]:
            self._result.cut.pop(segment.file, None)
            self._set_aside(segment, f"{segment.file} comes after the frame without symbols")
        return [*kept[:at], replace(kept[at], frames=count)]

    def _dictionary(
        self, kept: list[slots.Segment], stored: list[str], acked: int
    ) -> _symbols.Dictionary:
        symbols = _symbols.Dictionary(stored, acked)
        for segment in kept:
            for frame in self._scan(segment).content:
                symbols.read(frame)
        return symbols

    def _scan(self, segment: slots.Segment) -> slots.Segment:
        """The segment with its frames, which a report omits."""
        return slots.scan(self._directory / segment.file)

    def _live(self) -> list[slots.Segment]:
        """The segments that hold, or may hold, what is not acknowledged."""
        live = []
        for segment, following in zip_longest(self._framed, self._framed[1:]):
            if segment.hole and following and following.base_fsn <= self._acked + 1:
                self._set_aside(segment, f"{segment.file} is damaged but fully acknowledged")
            elif segment.hole or segment.last_fsn > self._acked or following is None:
                live.append(segment)
        return live

    def _trusted_ack(self, kept: list[slots.Segment]) -> int:
        """The watermark of the repaired slot. If the FSNs are unreliable, all frames are sent again."""
        proven = self.format == 2 or bool(self._result.aside or self._result.cut)
        heads = {e.head for e in (self._clues.witness, self._clues.manifest) if e is not None}
        present = heads <= {s.base_fsn for s in self._framed}
        return max(self._acked if proven and present else -1, kept[0].base_fsn - 1)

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
                f"{_contents(self._scan(segment).behind)} after it"
            )

    def _set_aside(self, segment: slots.Segment, why: str) -> None:
        self._result.aside.append(segment.file)
        whole = self._scan(segment)
        self._result.given_up.append(f"{why}: {_contents([*whole.content, *whole.behind])} in it")


def repair(slot: str | os.PathLike[str]) -> RepairPlan:
    """Copies each damaged segment aside as ``.corrupt``, then keeps the frames before the damage.

    Example::

        with open("rows.jsonl", "w") as out:  # the repair discards the rows after the damage
            extract("/var/lib/sf/spark-trips-0", out)
        repair("/var/lib/sf/spark-trips-0")

    :param slot: the slot's directory
    :raises SlotHeld: if a process holds the slot
    :raises NotRepairable: if the slot has a newer format, changes meanwhile, or is still refused afterwards
    :raises ~questdb_sf.slots.SlotUnreadable: if it cannot be read or written
    :raises ~questdb_sf.errors.SetupError: if Java or the jar is missing
    """
    with held(slot) as directory:
        planner = _planner(directory)
        plan = planner.plan()
        if not plan.given_up:
            return plan
        order = {
            "files": _fingerprints(directory),
            "format": planner.format,
            "aside": plan.aside,
            "cut": plan.cut,
            "marks": plan.marks and {**vars(plan.marks), "active": planner.active},
        }
    answer = commands.repair(directory, order)
    if answer["code"] is not None:
        kinds = {ErrorCode.SLOT_LOCKED.value: SlotHeld, ErrorCode.SLOT_REFUSED.value: NotRepairable}
        raise kinds.get(answer["code"], slots.SlotUnreadable)(answer["error"])
    report = slots.inspect(directory)
    if report.verdict == slots.REFUSED:
        raise NotRepairable(f"slot {directory} is still refused: {report.reason}")
    return plan


def _fingerprints(directory: Path) -> dict[str, str]:
    """Size and digest of each file that a plan depends on, as the engine's ``SlotRepair`` computes them."""
    found = {}
    for path in directory.iterdir():
        if path.name in _EVIDENCE or path.name.endswith(slots.SEGMENT_SUFFIX):
            size = path.lstat().st_size
            content = _side_files.read(path, size if size <= _MAX_FILE_BYTES else 0)
            found[path.name] = f"{size}:{hashlib.sha256(content).hexdigest()}"
    return found


def unused_name(file: Path, suffix: str) -> Path:
    """Appends a suffix to a file's name, and a number if that name is taken."""
    n = 0
    while (name := file.with_name(f"{file.name}{suffix}" + (f".{n}" if n else ""))).exists():
        n += 1
    return name


def _contents(found: list[slots.Frame]) -> str:
    """How many frames and rows can be read."""
    rows = 0
    for frame in found:
        try:
            rows += frames.count_rows(frame.payload)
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

    Example::

        status = drain("/var/lib/sf/spark-trips-0", "ws::addr=localhost:9000;")

    :param slot: the slot's directory
    :param connect_string: the server; by default the environment variable ``QDB_CLIENT_CONF``
    :param any_target: send even if the slot's ``.target`` does not name this server
    :param dead_letters: move rows that do not fit their table to ``sf_dir/.rejected``, and send the others
    :param timestamp_unit: ``s``, ``ms``, ``us`` or ``ns``: the unit of integers that go to a column of times
    :raises ~questdb_sf.errors.SetupError: if Java or the jar is missing
    """
    status, _ = commands.drain(
        Path(slot),
        connect_string,
        any_target,
        dead_letters=dead_letters,
        timestamp_unit=timestamp_unit,
    )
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
