"""Builds slots byte by byte, without a sender, to test readers, repairs and the docs."""

from __future__ import annotations

import fcntl
import os
import struct
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import google_crc32c

SEGMENT_BYTES = 4096
OUR_GENERATION = 1 << 40
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
LOCKS = Path("/proc/locks")


def message(number: int) -> bytes:
    """A QWP message: table t, one row, column n = number."""
    body = (
        b"\x00\x00"  # dictionary from 0, no entries
        b"\x01t\x01\x01\x01n\x05\x00" + struct.pack("<q", number)
    )
    return struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 1, len(body)) + body


def strings(texts: Sequence[str]) -> bytes:
    """Dictionary entries, each shorter than 128 bytes."""
    return b"".join(bytes([len(text.encode())]) + text.encode() for text in texts)


def symbol_message(number: int, symbol: int, start: int, delta: Sequence[str]) -> bytes:
    """The same with a column s = the id ``symbol``, and a dictionary section from the id ``start``."""
    body = bytes([start, len(delta)]) + strings(delta) + b"\x01t\x01\x02\x01n\x05\x01s\x09"
    body += struct.pack("<xqxB", number, symbol)
    return struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 1, len(body)) + body


def with_crc(body: bytes) -> bytes:
    return body + struct.pack("<I", google_crc32c.value(body))


def segment_of(base: int, payloads: Sequence[bytes], flags: int = 0) -> bytes:
    """A segment file with these frames."""
    data = struct.pack("<4sBBHqq", b"SF01", 1, flags, 0, base, 1_700_000_000_000_000)
    for payload in payloads:
        covered = struct.pack("<I", len(payload)) + payload
        data += struct.pack("<I", google_crc32c.value(covered)) + covered
    return data.ljust(SEGMENT_BYTES, b"\0")


def segment(base: int, count: int) -> bytes:
    """A segment file with frames whose rows are numbered by their FSN."""
    return segment_of(base, [message(fsn) for fsn in range(base, base + count)])


def record_pair(magic: bytes, *records: tuple[int, int, int]) -> bytes:
    """A manifest or a watermark of format 2. Each record is (generation, first value, second value)."""
    data = bytearray(8192)
    for record in records:
        at = record[0] % 2 * 4096
        data[at : at + 64] = with_crc(struct.pack("<4sIqqq28x", magic, 1, *record))
    return bytes(data)


def witness_file(marks: Sequence[int], boot_id: int | None = None) -> bytes:
    """A witness of the acknowledged, oldest needed, written and forced FSNs; by default of this boot."""
    return with_crc(struct.pack("<4sIqqqqq", b"SQW1", 0, *marks, boot_id or boot()))


def dictionary_file(texts: Sequence[str]) -> bytes:
    """A ``.symbol-dict`` with a chunk for each symbol."""
    entries = (strings([text]) for text in texts)
    return b"SYD1\x01\0\0\0" + b"".join(with_crc(bytes([1, len(e)]) + e) for e in entries)


FRAME_BYTES = 8 + len(message(0))


def make_slot(
    root: Path,
    *segments: tuple[int, int],
    acked: int | None = None,
    witness: tuple[int, int, int, int] | None = None,
) -> Path:
    """Creates the slot ``app-0`` in an ``sf_dir``, with an optional watermark and witness.

    Each segment is (base FSN, frame count). The witness holds the acknowledged, oldest needed, written and forced FSNs,
    and the current boot id.
    """
    slot = root / "app-0"
    slot.mkdir(parents=True)
    (root / ".questdb-sf").touch()
    (slot / ".lock").touch()
    if not LOCKS.exists():
        (slot / ".lock.pid").touch()  # Only an empty pid file then shows that the slot is free.
    for n, (base, count) in enumerate(segments):
        (slot / f"sf-{n:016x}.sfa").write_bytes(segment(base, count))
    if acked is not None:
        (slot / ".ack-watermark").write_bytes(struct.pack("<4sIq", b"AKW1", 0, acked))
    if witness is not None:
        (slot / ".witness").write_bytes(witness_file(witness))
    return slot


def make_delta_slot(
    root: Path, *segments: tuple[int, int], acked: int = -1, ours: bool = True
) -> Path:
    """Creates ``app-0`` in format 2. Frame n adds the symbol ``sn``, and its row has that of frame n // 2."""
    head, (active, count) = segments[0][0], segments[-1]
    last = active + count - 1
    slot = make_slot(root, witness=(acked, head, last, last) if ours else None)
    for n, (base, count) in enumerate(segments):
        payloads = [symbol_message(i, i // 2, i, [f"s{i}"]) for i in range(base, base + count)]
        (slot / f"sf-{n:016x}.sfa").write_bytes(segment_of(base, payloads, flags=1))
    generation = OUR_GENERATION if ours else 1
    (slot / "sf-manifest.bin").write_bytes(record_pair(b"SFM1", (generation, head, active)))
    (slot / ".ack-watermark").write_bytes(record_pair(b"AKW1", (1, acked, 0)))
    (slot / ".symbol-dict").write_bytes(dictionary_file([f"s{i}" for i in range(last + 1)]))
    return slot


def boot() -> int:
    """Returns the host's current boot id as a witness stores it; 0 if the system has none."""
    return int(google_crc32c.value(BOOT_ID.read_bytes().strip())) if BOOT_ID.exists() else 0


@contextmanager
def locked(slot: Path) -> Iterator[None]:
    """Holds a slot's lock. Where the kernel lists no locks, the pid file must name the holder."""
    unlisted = not LOCKS.exists()
    with (slot / ".lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if unlisted:
            (slot / ".lock.pid").write_text(f"{os.getpid()}\n")
        yield
        if unlisted:
            (slot / ".lock.pid").write_text("")


def damage(slot: Path, segment_number: int, frame: int) -> None:
    """Flips one byte of a frame's payload."""
    file = slot / f"sf-{segment_number:016x}.sfa"
    data = bytearray(file.read_bytes())
    data[24 + frame * FRAME_BYTES + FRAME_BYTES - 1] ^= 0xFF
    file.write_bytes(data)
