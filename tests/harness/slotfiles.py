"""Builds slots byte by byte, without a sender, to test readers, repairs and the docs."""

from __future__ import annotations

import struct
from pathlib import Path

import google_crc32c

SEGMENT_BYTES = 4096


def message(number: int) -> bytes:
    """A QWP message: table t, one row, column n = number."""
    body = (
        b"\x00\x00"  # dictionary from 0, no entries
        b"\x01t\x01\x01\x01n\x05\x00" + struct.pack("<q", number)
    )
    return struct.pack("<4sBBHI", b"QWP1", 1, 0x08, 1, len(body)) + body


def segment(base: int, count: int) -> bytes:
    """A segment file with frames whose rows are numbered by their FSN."""
    data = struct.pack("<4sBBHqq", b"SF01", 1, 0, 0, base, 1_700_000_000_000_000)
    for fsn in range(base, base + count):
        payload = message(fsn)
        covered = struct.pack("<I", len(payload)) + payload
        data += struct.pack("<I", google_crc32c.value(covered)) + covered
    return data.ljust(SEGMENT_BYTES, b"\0")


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
    for n, (base, count) in enumerate(segments):
        (slot / f"sf-{n:016x}.sfa").write_bytes(segment(base, count))
    if acked is not None:
        (slot / ".ack-watermark").write_bytes(struct.pack("<4sIq", b"AKW1", 0, acked))
    if witness is not None:
        body = struct.pack("<4sIqqqqq", b"SQW1", 0, *witness, boot())
        (slot / ".witness").write_bytes(body + struct.pack("<I", google_crc32c.value(body)))
    return slot


def boot() -> int:
    """Returns the host's current boot id as a witness stores it."""
    return int(google_crc32c.value(Path("/proc/sys/kernel/random/boot_id").read_bytes().strip()))


def damage(slot: Path, segment_number: int, frame: int) -> None:
    """Flips one byte of a frame's payload."""
    file = slot / f"sf-{segment_number:016x}.sfa"
    data = bytearray(file.read_bytes())
    data[24 + frame * FRAME_BYTES + FRAME_BYTES - 1] ^= 0xFF
    file.write_bytes(data)
