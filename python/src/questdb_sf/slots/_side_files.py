"""The files beside the segments of a slot: watermark, witness, manifest, symbols. Read only, as all of `slots`."""

from __future__ import annotations

import os
import re
import stat
import struct
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import google_crc32c

from questdb_sf import _platform

MANIFEST: Final = "sf-manifest.bin"
WATERMARK: Final = ".ack-watermark"
WITNESS: Final = ".witness"
OWNER_DIRECTORY: Final = ".lock.owner"
"""The lock of the Node.js client, which flock does not see."""
DICTIONARY: Final = ".symbol-dict"
_RECORD_FILE_BYTES = 8192
_WITNESS_LAYOUT = struct.Struct("<4sIqqqqq")
_ESCAPED = re.compile(r"\\(.)")
_ESCAPES = {"n": "\n", "r": "\r"}
_READ = os.O_RDONLY | getattr(os, "O_NOFOLLOW", 0) | getattr(os, "O_NONBLOCK", 0)


class NotOurs(OSError):
    """The path is not a regular file, or belongs to another user, so it is not opened."""


def check_own(path: Path) -> None:
    """Raises :class:`NotOurs` unless it is a regular file of this user; ``FileNotFoundError`` if it is missing.

    Root may also read the files of the directory's owner, so that an operator can inspect a container's volume.
    """
    found = path.lstat()
    if not stat.S_ISREG(found.st_mode):
        raise NotOurs(f"{path} is not a regular file; remove it")
    user = _platform.user()
    if user is None:
        return
    if found.st_uid != user and (user != 0 or found.st_uid != path.parent.lstat().st_uid):
        raise NotOurs(
            f"{path} belongs to user id {found.st_uid}, but this process runs as {user}; run as "
            "its owner; chown it only if no running application uses the slot"
        )


def read(path: Path, limit: int = -1) -> bytes:
    """The bytes of a regular file of this user, at most ``limit``; never through a link, never waiting for a FIFO."""
    check_own(path)
    descriptor = os.open(path, _READ)
    with os.fdopen(descriptor, "rb") as file:
        return file.read(limit)


def read_text(path: Path) -> str | None:
    """A small text file, or None if there is none that can be read."""
    try:
        return read(path, 1 << 20).decode("utf-8", "replace").strip()
    except OSError:
        return None


def properties(path: Path) -> dict[str, str]:
    """The ``key=value`` lines of ``.target`` or ``.outage``; empty if the file cannot be read."""
    text = read_text(path) or ""
    pairs = (line.split("=", 1) for line in text.splitlines() if "=" in line)
    return {key: _ESCAPED.sub(lambda m: _ESCAPES.get(m[1], m[1]), value) for key, value in pairs}


def _read_exactly(path: Path, size: int) -> bytes | None:
    """The bytes of a file, or None if it is missing or has another size."""
    try:
        data = read(path, size + 1)
    except FileNotFoundError:
        return None
    return data if len(data) == size else None


def _crc_matches(record: bytes) -> bool:
    """Whether the last four bytes are the CRC of the others."""
    return record[-4:] == struct.pack("<I", google_crc32c.value(record[:-4]))


@dataclass(frozen=True)
class Witness:
    """What ``.witness`` says: how far the slot was when its last owner wrote it."""

    acked: int
    head: int
    written: int
    forced: int
    same_boot: bool = False

    @property
    def all_written(self) -> int:
        """All frames up to here were in the segments."""
        return max(self.written, self.forced)

    @property
    def promised(self) -> int:
        """All frames up to here must be in the segments, or acknowledged."""
        return self.all_written if self.same_boot else self.forced

    def encode(self) -> bytes:
        """Returns the file's content, stamped with the current boot."""
        marks = (self.acked, self.head, self.written, self.forced)
        body = _WITNESS_LAYOUT.pack(b"SQW1", 0, *marks, boot())
        return body + struct.pack("<I", google_crc32c.value(body))


def boot() -> int:
    """Which boot of the host this is, 0 if that is not known."""
    boot_id = _platform.boot_id()
    return 0 if boot_id is None else int(google_crc32c.value(boot_id))


def holder(directory: Path) -> tuple[bool | None, int | None]:
    """Whether a process holds a slot, and its PID; None for what is not known."""
    if os.path.lexists(directory / OWNER_DIRECTORY):
        return True, None
    return _platform.holder(directory / ".lock", read_text(directory / ".lock.pid"))


def witness(directory: Path) -> Witness | None:
    """What the slot's own witness says, or None if it says nothing. Raises ``OSError`` if it cannot be read."""
    data = _read_exactly(directory / WITNESS, _WITNESS_LAYOUT.size + 4)
    if data is None or not _crc_matches(data):
        return None
    magic, reserved, acked, head, written, forced, booted = _WITNESS_LAYOUT.unpack_from(data)
    if magic != b"SQW1" or reserved:
        return None
    return Witness(acked, head, written, forced, booted != 0 and booted == boot())


def latest_record(path: Path, magic: bytes) -> tuple[int, int] | None:
    """The valid record of a two-record side file with the greater generation, without its generation."""
    data = _read_exactly(path, _RECORD_FILE_BYTES)
    if data is None:
        return None
    latest, values = 0, None
    for offset in (0, 4096):
        record = data[offset : offset + 64]
        found, version, generation, first, second = struct.unpack_from("<4sIqqq", record)
        if found == magic and version == 1 and generation > latest and _crc_matches(record):
            latest, values = generation, (first, second)
    return values


def watermark(directory: Path) -> int | None:
    """Returns the acknowledged FSN from the watermark file of either layout, or None if there is none.

    :param directory: the slot
    :raises OSError: if the file exists and cannot be read
    """
    plain = plain_watermark(directory)
    record = latest_record(directory / WATERMARK, b"AKW1") if plain is None else None
    return plain if record is None else record[0]


def plain_watermark(directory: Path) -> int | None:
    """The same for the layout without a manifest alone."""
    data = _read_exactly(directory / WATERMARK, 16)
    if data is None:
        return None
    magic, reserved, fsn = struct.unpack("<4sIq", data)
    return int(fsn) if magic == b"AKW1" and not reserved and fsn >= -1 else None


def dictionary(path: Path) -> list[str]:
    """The entries of a file of symbols, up to the first chunk that is not whole."""
    try:
        data = read(path)
    except FileNotFoundError:
        return []
    symbols: list[str] = []
    if data[:5] != b"SYD1\x01":
        return symbols
    offset = 8
    while (chunk := _dictionary_chunk(data, offset)) is not None:
        entries, offset = chunk
        symbols.extend(entries)
    return symbols


def _dictionary_chunk(data: bytes, offset: int) -> tuple[list[str], int] | None:
    """The entries of the chunk at ``offset`` and where it ends, or None if no valid chunk begins."""
    try:
        count, at = _varint(data, offset)
        size, at = _varint(data, at)
        end = at + size
        (crc,) = struct.unpack_from("<I", data, end)
        if count == 0 or google_crc32c.value(data[offset:end]) != crc:
            return None
        entries = []
        while at < end:
            length, at = _varint(data, at)
            entries.append(data[at : at + length].decode("utf-8"))
            at += length
        return (entries, end + 4) if len(entries) == count else None
    except (IndexError, struct.error, UnicodeDecodeError):
        return None


def _varint(data: bytes, offset: int) -> tuple[int, int]:
    value = 0
    for shift in range(0, 70, 7):
        byte = data[offset]
        offset += 1
        value |= (byte & 0x7F) << shift
        if not byte & 0x80:
            return value, offset
    raise IndexError("varint too long")
