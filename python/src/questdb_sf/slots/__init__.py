"""Slot directories on disk, read without the JVM: a second implementation of the format.

For operators and tests: :func:`list_slots`, :func:`inspect`, :func:`scan`, :func:`dump`. Reads both layouts, the one
without a manifest (1) and the one with manifest and symbol file (2). Opens files for reading only, never takes or
tries a lock (who holds one is looked up), and never changes a byte. Nothing that writes
to a slot comes in here.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any, Final

from questdb_sf import _platform, frames
from questdb_sf.slots import _judge, _obstacles, _side_files, _symbols
from questdb_sf.slots._segments import (
    FRAME_HEADER_BYTES,
    HEADER_BYTES,
    SEGMENT_SUFFIX,
    Frame,
    Segment,
    in_order,
    scan,
)
from questdb_sf.slots._side_files import MANIFEST, WATERMARK, WITNESS, watermark

__all__ = [
    "BLOCKED",
    "CLEAN",
    "CORRUPT_SUFFIX",
    "FRAME_HEADER_BYTES",
    "HEADER_BYTES",
    "LIVE",
    "REFUSED",
    "SEGMENT_SUFFIX",
    "TORN",
    "UNREADABLE",
    "WATERMARK",
    "WITNESS",
    "Frame",
    "Segment",
    "SlotReport",
    "SlotUnreadable",
    "clues",
    "dump",
    "inspect",
    "list_slots",
    "lock_holder",
    "scan",
    "watermark",
]

CLEAN: Final = "clean"
TORN: Final = "torn"
BLOCKED: Final = "blocked"
REFUSED: Final = "refused"
LIVE: Final = "live"
UNREADABLE: Final = "unreadable"

CORRUPT_SUFFIX: Final = ".corrupt"
_LOCKS = (".lock", ".lock.pid")
_TRACES = frozenset({".lock", ".failed", ".target", MANIFEST, WATERMARK, WITNESS})


@dataclass(frozen=True)
class SlotReport:
    """The result of :func:`inspect`.

    :param slot: the directory's name
    :param format: 1 without a manifest, 2 with one
    :param verdict: ``clean``, ``torn``, ``blocked`` (undamaged, but not sent until somebody acts), ``refused``,
        ``live`` or ``unreadable``
    :param reason: explains the last four verdicts
    :param base_fsn: first FSN of the segments that recovery keeps; None without frames
    :param published_fsn: FSN of the newest frame, or -1
    :param acked_fsn: highest acknowledged FSN, or -1
    :param torn_bytes: bytes in torn segment tails
    :param symbols: size of the symbol dictionary
    :param segments: the segment files, in FSN order and without their frames
    :param held: whether a process holds the lock
    :param pid: that process, if known
    :param failed: the text of ``.failed``, if present
    :param newer: why the format is too new for this version to send; this is not damage
    :param missing: frames that the slot opens without; they may or may not have arrived
    """

    slot: str
    format: int
    verdict: str
    reason: str | None
    base_fsn: int | None
    published_fsn: int
    acked_fsn: int
    torn_bytes: int
    symbols: int
    segments: list[Segment]
    held: bool
    pid: int | None
    failed: str | None
    newer: str | None = None
    missing: list[_judge.Missing] = field(default_factory=list)

    @property
    def waiting(self) -> int:
        """How many frames are not acknowledged."""
        return self.published_fsn - self.acked_fsn

    @property
    def countable(self) -> bool:
        """Whether :attr:`waiting` is reliable. An unreadable or refused slot may hold more frames."""
        return self.verdict not in (UNREADABLE, REFUSED)

    def to_json(self) -> dict[str, Any]:
        """The form that ``questdb-sf slots show --json`` prints.

        Example::

            print(json.dumps(inspect("/var/lib/sf/spark-trips-0").to_json()))
        """
        body = asdict(replace(self, segments=[]))
        body["segments"] = [
            {k: getattr(s, k) for k in ("file", "base_fsn", "frames", "valid_end", "torn_bytes")}
            for s in self.segments
        ]
        body["lock"] = {"held": body.pop("held"), "pid": body.pop("pid")}
        return body


class SlotUnreadable(OSError):
    """The directory cannot be inspected."""


def list_slots(sf_dir: str | os.PathLike[str]) -> list[SlotReport]:
    """Inspects every slot (a directory with a lock or a segment), in order of name.

    A slot that cannot be read is listed with the verdict ``unreadable``.

    Example::

        for report in list_slots("/var/lib/sf"):
            print(report.to_json())

    :param sf_dir: the parent directory of the slots
    :raises SlotUnreadable: if ``sf_dir`` cannot be listed
    """
    if not _platform.supports_slots():
        raise SlotUnreadable(_platform.NO_SLOTS)
    root = Path(sf_dir)
    try:
        with os.scandir(root) as found:
            entries = sorted(
                Path(e.path)
                for e in found
                if _obstacles.NAME.fullmatch(e.name) and e.is_dir(follow_symlinks=False)
            )
    except OSError as error:
        raise SlotUnreadable(f"cannot list {root}: {error.strerror}") from error
    reports = []
    for entry in entries:
        try:
            names = _names(entry)
            if ".lock" in names or any(n.endswith(SEGMENT_SUFFIX) for n in names):
                reports.append(inspect(entry))
        except OSError as error:
            reports.append(_unreadable(entry, [], str(error)))
    return reports


def inspect(slot: str | os.PathLike[str]) -> SlotReport:
    """Reports what recovery would find in a slot.

    Example::

        print(inspect("/var/lib/sf/spark-trips-0").verdict)

    :param slot: the slot's directory
    :raises SlotUnreadable: if it cannot be listed, or is not a slot
    """
    directory = Path(slot)
    names = _names(directory)
    if not any(n in _TRACES or n.endswith((SEGMENT_SUFFIX, CORRUPT_SUFFIX)) for n in names):
        inside = sorted(
            p.name for p in directory.iterdir() if p.is_dir() and (p / ".lock").exists()
        )
        hint = f"; it holds slots, such as {inside[0]}: specify one of them" if inside else ""
        raise SlotUnreadable(f"{directory} is not a slot: it has no lock or segment files{hint}")
    try:
        return _inspect(directory, names)
    except OSError as error:
        return _unreadable(directory, names, str(error))


def _unreadable(directory: Path, names: list[str], reason: str) -> SlotReport:
    held, pid = lock_holder(directory)
    return SlotReport(
        slot=directory.name,
        format=2 if MANIFEST in names else 1,
        verdict=UNREADABLE,
        reason=reason,
        base_fsn=None,
        published_fsn=-1,
        acked_fsn=-1,
        torn_bytes=0,
        symbols=0,
        segments=[],
        held=held,
        pid=pid,
        failed=_side_files.read_text(directory / ".failed"),
    )


def _inspect(directory: Path, names: list[str]) -> SlotReport:
    for lock in _LOCKS:
        if lock in names:
            _side_files.check_own(directory / lock)
    held, pid = lock_holder(directory)
    evidence = clues(directory, names)
    segments = []
    for name in names:
        if name.endswith(SEGMENT_SUFFIX):
            segment = scan(directory / name)
            if segment.unreadable:
                raise SlotUnreadable(f"{directory / name} {segment.fault}")
            segment.leaning = _last_delta(segment)
            # Otherwise the frames of all segments would be in memory.
            segments.append(replace(segment, content=[], behind=[]))
    found = _judge.judge(segments, evidence)
    symbols, bad_frame = _read_kept(directory, found, validate=not held and not found.refusal)
    torn = sum(s.torn_bytes for s in found.kept)
    newer = next((f"{s.file} {s.fault}" for s in segments if s.newer), None)
    reason = found.refusal or symbols.damage
    pending = found.published > found.acked
    verdict = REFUSED if reason else TORN if torn else CLEAN
    if held:
        verdict, reason = LIVE, "held by a running process: its last frame may be half written"
    elif reason is None and pending and (reason := _obstacles.find(directory, names, bad_frame)):
        verdict = BLOCKED
    return SlotReport(
        slot=directory.name,
        format=2 if evidence.manifest or any(s.flagged for s in segments) else 1,
        verdict=verdict,
        reason=reason,
        base_fsn=found.kept[0].base_fsn if any(s.frames for s in found.kept) else None,
        published_fsn=found.published,
        acked_fsn=found.acked,
        torn_bytes=torn,
        symbols=len(symbols.texts),
        segments=in_order(segments),
        held=held,
        pid=pid,
        failed=_side_files.read_text(directory / ".failed"),
        newer=newer,
        missing=found.missing,
    )


def _last_delta(segment: Segment) -> int:
    """FSN of the last frame that needs symbols from other frames, or -1."""
    deltas = (n for n, frame in enumerate(segment.content) if _symbols.delta(frame.payload)[0])
    return max((segment.base_fsn + n for n in deltas), default=-1)


def _read_kept(
    directory: Path, found: _judge.Judgement, validate: bool
) -> tuple[_symbols.Dictionary, str | None]:
    """The dictionary that recovery rebuilds, and what is wrong with the first pending frame that no server takes."""
    stored = _side_files.dictionary(directory) if found.kept else []
    symbols = _symbols.Dictionary(stored, found.acked)
    bad_frame = None
    for segment in found.kept:
        content = scan(directory / segment.file).content[: segment.frames]
        for fsn, frame in enumerate(content, segment.base_fsn):
            symbols.read(frame)
            if validate and fsn > found.acked and not (bad_frame or symbols.damage):
                bad_frame = _obstacles.in_frame(frame, symbols.texts)
    return symbols, bad_frame


def clues(directory: Path, names: list[str]) -> _judge.Clues:
    """Reads the evidence in a slot's side files.

    :param directory: the slot
    :param names: the names of its files
    :raises OSError: if a side file cannot be read
    """
    manifest = _side_files.manifest(directory)
    return _judge.Clues(
        watermark(directory),
        _side_files.witness(directory) if manifest is None or manifest.ours else None,
        ".target" in names or WITNESS in names,
        [n for n in names if n.endswith(SEGMENT_SUFFIX + CORRUPT_SUFFIX)],
        manifest,
    )


def dump(slot: str | os.PathLike[str], rows: bool = False) -> Iterator[dict[str, Any]]:
    """Yields one dict per readable frame, in FSN order, even for a refused slot.

    Frames that follow damage appear with their segment and have an ``fsn`` of None. A symbol whose text is lost
    appears as ``{"id": n}``. One segment at a time is in memory.

    Example::

        for frame in dump("/var/lib/sf/spark-trips-0", rows=True):
            print(frame)

    :param slot: the slot's directory
    :param rows: whether to include the values
    :raises SlotUnreadable: if the directory cannot be read
    """
    directory = Path(slot)
    files = [directory / name for name in _names(directory) if name.endswith(SEGMENT_SUFFIX)]
    if (
        inspect(directory).verdict == REFUSED
    ):  # a header may be damaged, but the names tell the order
        files.sort(key=lambda file: (_judge.generation(found := scan(file)), found.base_fsn))
    else:
        files.sort(key=lambda file: scan(file).base_fsn)
    try:
        symbols = _symbols.Dictionary(_side_files.dictionary(directory))
    except OSError:  # inspect() reports it; the frames can still be saved
        symbols = _symbols.Dictionary([])
    for frame in (f for segment in map(scan, files) for f in (*segment.content, *segment.behind)):
        symbols.read(frame)
        line: dict[str, Any] = {
            "fsn": frame.fsn,
            "segment": frame.segment,
            "offset": frame.offset,
            "length": len(frame.payload),
            "crc32c": f"{frame.crc32c:08x}",
        }
        try:
            message = frames.decode(frame.payload, symbols.texts)
            line.update(message.to_json(rows=rows))
        except frames.MalformedMessage as error:
            line["malformed"] = str(error)
        yield line


def lock_holder(directory: Path) -> tuple[bool, int | None]:
    """Whether some process holds the slot's ``.lock`` by flock, and its PID; never tries the lock itself.

    Example::

        held, pid = lock_holder(Path("/var/lib/sf/spark-trips-0"))

    :param directory: the slot
    """
    held, pid = _side_files.holder(directory)
    return bool(held), pid


def _names(directory: Path) -> list[str]:
    if not _platform.supports_slots():
        raise SlotUnreadable(_platform.NO_SLOTS)
    try:
        return sorted(path.name for path in directory.iterdir())
    except OSError as error:
        raise SlotUnreadable(f"cannot read slot {directory}: {error.strerror}") from error
