"""Intact slots, and the faults to apply to their files."""

from __future__ import annotations

import os
import struct
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import google_crc32c

from questdb_sf import frames, slots
from questdb_sf.slots import _side_files
from questdb_sf.slots._side_files import DICTIONARY, MANIFEST
from tests.harness.slotfiles import OUR_GENERATION, record_pair, strings, witness_file

HEADER_BYTES = slots.HEADER_BYTES
FRAME_BYTES = 1200  # three fit in a 4096-byte segment
MASKS = (0x01, 0x80, 0xFF)
HOLE_BYTES = 3 << 40
NOBODY = 65534
SYMBOLS = tuple(f"symbol-{n}" for n in range(9))


def message(number: int, delta: bool) -> bytes:
    """Returns a one-row QWP message padded with text, so that a change to any byte is detectable.

    It adds a symbol, and its row has that of an earlier message. Only a ``delta`` does not repeat those.
    """
    start = number if delta else 0
    head = bytes([start, number + 1 - start]) + strings(SYMBOLS[start : number + 1])
    head += b"\1t\1\3\1n\5\1y\x09\1s\x0f" + struct.pack("<xqxBx", number, number // 3)
    text = bytes(33 + (number * 31 + i) % 90 for i in range(FRAME_BYTES - 28 - len(head)))
    body = head + struct.pack("<II", 0, len(text)) + text
    return struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 1, len(body)) + body


@dataclass(frozen=True)
class Whole:
    """An intact slot. ``frames`` identifies its frames, of which the first ``acked`` are acknowledged.

    ``witnessed`` slots were written by this library. In other slots of format 1, a wrong watermark or missing leading
    frames are undetectable. ``settled`` means that the witness covers every frame; truncation beyond the witness is
    undetectable. ``rows`` has the rows of each frame, by the checksum that ``slots dump`` prints.
    """

    name: str
    files: dict[str, bytes]
    frames: tuple[str, ...]
    acked: int
    rows: dict[str, list[dict]]
    witnessed: bool = True
    settled: bool = True

    def variant(self, name: str, files: dict[str, bytes | None], **changes: bool) -> Whole:
        """Returns the slot with other side files; None deletes one."""
        left = {n: data for n, data in (self.files | files).items() if data is not None}
        return replace(self, name=f"{self.name}-{name}", files=left, **changes)


@dataclass(frozen=True)
class Fault:
    """One fault in one file. ``apply`` creates the damaged version at the given path."""

    file: str
    what: str
    apply: Callable[[Path], None]
    segment: bool = False
    offset: int = -1  # for a fault of the whole file


def identity(frame: bytes, symbols: Sequence[str]) -> str:
    """Returns what both readers call a frame: its checksum, and that of the earlier symbols which it gets."""
    earlier = ",".join(symbols[: frames.decode_dictionary(frame, [])])
    return f"{google_crc32c.value(frame):08x}/{google_crc32c.value(earlier.encode()):08x}"


def whole(directory: Path, acked: int, symbols: Sequence[str] = SYMBOLS) -> Whole:
    """Reads an intact slot whose dictionary is known."""
    files = {
        path.name: path.read_bytes()
        for path in sorted(directory.iterdir())
        if not path.name.startswith(".lock")
    }
    held = [f for n in files if n.endswith(".sfa") for f in slots.scan(directory / n).content]
    rows = {
        f"{f.crc32c:08x}": [
            row
            for table in frames.decode(f.payload, list(symbols)).to_json()["tables"]
            for row in table["data"]
        ]
        for f in held
    }
    names = tuple(identity(f.payload, symbols) for f in held)
    return Whole(directory.name, files, names, acked + 1 - held[0].fsn, rows)


def recorded(directory: Path, acked: int) -> Whole:
    """Reads a slot that the released client left behind."""
    return replace(whole(directory, acked, _side_files.dictionary(directory)), witnessed=False)


def foreign(made: Whole) -> Whole:
    """Returns the slot as another client would leave it, without witness or target."""
    files = {slots.WITNESS: None, ".target": None, **_their_manifest(made)}
    return made.variant("foreign", files, witnessed=False)


def _bounds(slot: Whole) -> tuple[int, int]:
    """The lowest and the highest base FSN."""
    segments = (data for name, data in slot.files.items() if name.endswith(slots.SEGMENT_SUFFIX))
    bases = [struct.unpack_from("<q", data, 8)[0] for data in segments]
    return min(bases), max(bases)


def _their_manifest(slot: Whole) -> dict[str, bytes]:
    head, active = _bounds(slot)
    manifest = record_pair(b"SFM1", (1, 0, head), (2, head, active))
    return {MANIFEST: manifest} if MANIFEST in slot.files else {}


def _offsets(slot: Whole, name: str) -> list[int]:
    """Where to damage a file: everywhere, except for a sample of padding and of what format 1 has covered."""
    size = len(slot.files[name])
    if MANIFEST not in slot.files or name in (DICTIONARY, slots.WITNESS):
        return [*range(size)]
    if name in (MANIFEST, slots.WATERMARK):
        return [at for at in range(size) if at % 4096 < 64 or at % 509 == 0]
    return [at for at in range(size) if at < 2 * HEADER_BYTES or at % 13 == 0]


def faults(slot: Whole) -> Iterator[Fault]:
    """Yields every fault: byte flips, bit flips in headers and side files, truncations, and replaced files."""
    for name, data in slot.files.items():
        segment = name.endswith(slots.SEGMENT_SUFFIX)
        offsets = _offsets(slot, name)
        for offset in offsets:
            head = not segment or offset < HEADER_BYTES
            for mask in (*(1 << bit for bit in range(8)), 0xFF) if head else MASKS:
                yield _flip(name, data, offset, mask, segment)
        for size in offsets if slot.settled or not segment else ():
            yield Fault(name, f"cut to {size} bytes", _content(data[:size]), segment, size)
        yield Fault(name, "zeroed", _content(bytes(len(data))), segment)
        yield Fault(name, "deleted", lambda path: None, segment)
        yield Fault(name, "a hole", _hole, segment)
        yield from _not_files(name, segment)
        yield from _not_ours(name, data, segment)
    for lock in (".lock", ".lock.pid"):
        yield from _not_files(lock, False)
        yield from _not_ours(lock, b"", False)


def _flip(name: str, data: bytes, offset: int, mask: int, segment: bool) -> Fault:
    def apply(path: Path) -> None:
        changed = bytearray(data)
        changed[offset] ^= mask
        path.write_bytes(changed)

    return Fault(name, f"byte {offset} ^ 0x{mask:02x}", apply, segment, offset)


def _content(data: bytes) -> Callable[[Path], None]:
    def apply(path: Path) -> None:
        path.write_bytes(data)

    return apply


def _hole(path: Path) -> None:
    with path.open("wb") as file:
        file.truncate(HOLE_BYTES)


def _not_files(name: str, segment: bool) -> Iterator[Fault]:
    yield Fault(name, "a FIFO", os.mkfifo, segment)
    yield Fault(name, "a link", lambda path: path.symlink_to("/etc/passwd"), segment)
    yield Fault(name, "a loop", lambda path: path.symlink_to(path.name), segment)
    yield Fault(name, "a directory", lambda path: path.mkdir(), segment)


def _not_ours(name: str, data: bytes, segment: bool) -> Iterator[Fault]:
    def apply(path: Path) -> None:
        path.write_bytes(data)
        os.chown(path, NOBODY, -1)

    if os.geteuid() == 0:  # only root can change a file's owner
        yield Fault(name, "another user's", apply, segment)


def after_power_cut(slot: Whole) -> Whole:
    """Returns the slot after a power cut with nothing forced, so any of its frames may be missing.

    The latest witness reached the disk, but the latest watermark and manifest did not.
    """
    acked, head, written, _ = struct.unpack_from("<qqqq", slot.files[slots.WITNESS], 8)
    files = {
        slots.WITNESS: witness_file((acked, head, written, -1), boot_id=1),
        slots.WATERMARK: struct.pack("<4sIq", b"AKW1", 0, acked - 1),
    }
    if MANIFEST in slot.files:
        files[slots.WATERMARK] = record_pair(b"AKW1", (1, head - 1, 0), (2, acked - 1, 0))
        files[MANIFEST] = record_pair(b"SFM1", (OUR_GENERATION, head, head))
    return slot.variant("power-cut", files)


def begun_anew(slot: Whole) -> Whole:
    """Returns the slot after another client drained it, left our witness behind, and restarted at FSN 0."""
    files = {slots.WITNESS: witness_file((500, 400, 500, 500)), **_their_manifest(slot)}
    return slot.variant("restarted", files, witnessed=False)


def stale_witness(slot: Whole) -> Whole:
    """Returns the slot after a crash, with a witness that lags behind the frames."""
    acked, head, written, forced = struct.unpack_from("<qqqq", slot.files[slots.WITNESS], 8)
    lagging = witness_file((acked, head, written - 1, forced - 1))
    return slot.variant("stale", {slots.WITNESS: lagging}, settled=False)
