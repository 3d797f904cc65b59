"""Changes the files of dead letters, on a disk or in a bucket, so that a kill at any step loses none."""

from __future__ import annotations

import contextlib
import os
import uuid
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import cast

from questdb_sf import _platform
from questdb_sf.dead_letters._objects import ObjectPath, held, lease
from questdb_sf.slot_commands import unused_name

File = Path | ObjectPath
_CHUNK_BYTES = 1 << 20


def modified(file: File) -> float:
    """When a file of a listing was last changed."""
    return file.listed_at if isinstance(file, ObjectPath) else file.stat().st_mtime


def listing(directory: File) -> Iterator[File]:
    """The files of a directory, one by one. ``Path.iterdir`` would hold all their names."""
    if isinstance(directory, ObjectPath):
        yield from directory.iterdir()
        return
    with os.scandir(directory) as entries:
        yield from (directory / entry.name for entry in entries)


def chunks(file: File) -> Iterator[bytes]:
    """Reads a file piece by piece."""
    with file.open("rb") as source:
        while chunk := source.read(_CHUNK_BYTES):
            yield chunk


def set_aside(file: File, suffix: str, rest: Iterable[bytes] | None = None) -> None:
    """Gives the file a suffix, and keeps ``rest`` under the original name. ``rest`` may read the file."""
    name = unused_name(cast("Path", file), suffix).name
    if isinstance(file, ObjectPath):
        file.with_name(name).upload(chunks(file))
    else:
        os.link(file, file.with_name(name))
        _checksum(file).unlink(missing_ok=True)
    if rest is None:
        file.unlink()
    else:
        replace(file, rest)


def _checksum(file: Path) -> Path:
    """Hadoop keeps this beside a local file, and would refuse to read the changed file."""
    return file.with_name(f".{file.name}.crc")


def replace(file: File, content: Iterable[bytes]) -> None:
    """Writes a file in one step."""
    if isinstance(file, ObjectPath):
        file.replace_with(content)
        return
    _checksum(file).unlink(missing_ok=True)
    temporary = file.with_name(f".{file.name}.rest")
    _force(temporary, os.O_TRUNC, content)
    temporary.replace(file)


def append(journal: File, line: bytes) -> None:
    """Forces a line to a journal. In a bucket, each line is an object whose name begins with the journal's."""
    if isinstance(journal, ObjectPath):
        journal.with_name(f"{journal.name}-{uuid.uuid4().hex}").write_bytes(line)
    else:
        _force(journal, os.O_APPEND, [b"\n" + line])


def lines(journal: File) -> Iterator[bytes]:
    """The lines of a journal, also of one that was copied between a bucket and a disk."""
    if isinstance(journal, Path):
        _force(journal, os.O_APPEND, [])  # fails before a row is sent that could not be recorded
    parts = (one for one in listing(journal.parent) if one.name.split("-")[0] == journal.name)
    for part in parts:
        begun = b""
        for chunk in chunks(part):
            *whole, begun = (begun + chunk).split(b"\n")
            yield from whole
        yield begun


def _force(file: Path, flag: int, content: Iterable[bytes]) -> None:
    with os.fdopen(os.open(file, os.O_WRONLY | os.O_CREAT | flag, 0o600), "wb") as out:
        out.writelines(content)
        out.flush()
        _platform.full_sync(out.fileno())


@contextlib.contextmanager
def exclusive(directory: File) -> Iterator[Callable[[], None]]:
    """Keeps a second replay out of a directory, where the system can. Yields a check to call before each send."""
    with contextlib.ExitStack() as stack:
        if isinstance(directory, ObjectPath):
            yield stack.enter_context(lease(directory))
            return
        with contextlib.suppress(OSError):
            if _platform.WINDOWS:  # which opens no directory
                descriptor = os.open(directory / ".replay.lock", os.O_WRONLY | os.O_CREAT, 0o600)
            else:
                descriptor = os.open(directory, os.O_RDONLY)
            stack.callback(os.close, descriptor)
            if _platform.try_lock(descriptor) is False:
                raise held(directory)
        yield lambda: None
