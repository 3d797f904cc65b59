"""Keeps an archive of the JVM's classes in the user's cache (class data sharing), which shortens later starts.

The first program only leaves a mark when it exits, so a container that is always new pays nothing. The second one
records which classes it loads. When it exits, a child process archives them: a JVM that fails to write an archive ends
its process. Later programs give the JVM a checked copy in memory, because a JVM crashes on a damaged archive, and on
one that is truncated while it is mapped. Any trouble with the cache means a start without it.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import time
import zlib
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO, Any

from questdb_sf import _platform

MAX_ARCHIVES = 4
MAX_MARKS = 64
_RETRY_SECONDS = 24 * 3600
_BUILD_TIMEOUT_SECONDS = 20
_MIN_FREE_BYTES = 1 << 30  # the disk may hold slots too
_MIN_HEAP_BYTES = 200 << 20  # a quarter of the memory by default; less leaves no room for the child
_CHUNK_BYTES = 1 << 18
_DELIVERED = b"org/questdbsf/net/ws/ServerReply$Ok"
"""A program that has not loaded this class lacks most of the others."""


class ClassArchive:
    """The archive for one Java, one set of jars and the package's own JVM options."""

    def __init__(self, library: Path, jars: Sequence[Path], options: Sequence[str]) -> None:
        home = library.parents[2]
        self._command = [str(home / "bin/java"), *options, "-cp", os.pathsep.join(map(str, jars))]
        # Only a HotSpot that can share classes has classes.jsa.
        files = [library, library.with_name("classes.jsa"), home / "lib/modules", *jars]
        # Whole seconds, as the JVM compares them and as the layers of an image keep them.
        stamps = [(stat.st_size, int(stat.st_mtime)) for stat in map(Path.stat, files)]
        setup = zlib.crc32(ascii((self._command, stamps)).encode())
        with jars[0].open("rb") as engine:
            self._key = f"{setup:08x}{_checksum(engine)}"
        cache = Path(os.environ.get("XDG_CACHE_HOME", ""))
        self._folder = (cache if cache.is_absolute() else Path.home() / ".cache") / "questdb-sf"
        self._seen = self._folder / f"{self._key}.seen.mark"
        self._tried = self._folder / f"{self._key}.tried.mark"
        self._loaded: IO[bytes] | None = None

    @classmethod
    def of(cls, jpype: Any, jar: Path, options: Sequence[str]) -> ClassArchive | None:
        """Returns None if this host or this Java cannot use an archive."""
        if sys.platform == "linux":
            with suppress(OSError, ValueError, RuntimeError, IndexError):
                jars = [jar, Path(jpype.__file__).resolve().parents[1] / "org.jpype.jar"]
                # JPype switches sharing off for a path that is not ASCII.
                if all(path.is_absolute() and str(path).isascii() for path in jars):
                    return cls(Path(jpype.getDefaultJVMPath()), jars, options)
        return None

    @contextmanager
    def options(self) -> Iterator[list[str]]:
        """The options for a JVM that starts within this block."""
        with ExitStack() as files:
            chosen = []
            with suppress(OSError):
                _check_own(self._folder.stat())
                if archive := self._find():
                    copy = files.enter_context(_unnamed_file())
                    self._copy(archive, copy)
                    chosen = [f"-XX:SharedArchiveFile={_path_of(copy)}", "-Xlog:cds*=off"]
                elif self._is_due():
                    self._loaded = _unnamed_file()
                    chosen = [f"-XX:DumpLoadedClassList={_path_of(self._loaded)}"]
            yield chosen

    def update(self, heap_bytes: int) -> None:
        """Takes the next step towards an archive. Call it when the JVM has stopped."""
        with suppress(OSError, subprocess.SubprocessError, KeyboardInterrupt), ExitStack() as files:
            loaded = self._loaded and files.enter_context(self._loaded)
            # With sudo, the home directory may be another user's.
            nearest = next(path for path in (self._folder, *self._folder.parents) if path.exists())
            if nearest.stat().st_uid != _platform.user() or heap_bytes < _MIN_HEAP_BYTES:
                return
            self._folder.mkdir(0o700, parents=True, exist_ok=True)
            _check_own(self._folder.stat())
            self._seen.touch()
            self._prune("*.mark", MAX_MARKS)
            if loaded and _DELIVERED in loaded.read():
                lock = files.enter_context((self._folder / "lock").open("ab"))
                if _platform.try_lock(lock) and self._is_due():
                    self._build(loaded, lock)

    def _find(self) -> Path | None:
        return next(filter(Path.is_file, self._folder.glob(f"{self._key}-*.jsa")), None)

    def _name(self, checksum: str) -> Path:
        return self._folder / f"{self._key}-{checksum}.jsa"

    def _copy(self, archive: Path, copy: IO[bytes]) -> None:
        with archive.open("rb") as source:
            _check_own(os.fstat(source.fileno()))
            checksum = _checksum(source, copy)
        copy.flush()
        if archive != self._name(checksum):
            archive.unlink()
            self._tried.unlink()
            raise OSError(f"{archive} is damaged")
        with suppress(OSError):  # a read-only cache still serves
            os.utime(archive)

    def _is_due(self) -> bool:
        """A build that has failed, or whose archive was pruned, must not delay every program."""
        tried = self._tried.stat().st_mtime if self._tried.exists() else 0
        return (
            self._seen.exists()
            and abs(time.time() - tried) > _RETRY_SECONDS
            and os.access(self._folder, os.W_OK)
            and shutil.disk_usage(self._folder).free >= _MIN_FREE_BYTES
        )

    def _build(self, loaded: IO[bytes], lock: IO[bytes]) -> None:
        """The child shares the lock, since it finishes its file even if this process is killed."""
        self._tried.touch()
        part = self._folder / "archive.part"
        dump = [
            *("-Xshare:dump", "-Xmx128m", "-XX:+SuppressFatalErrorMessage"),
            f"-XX:SharedClassListFile={_path_of(loaded)}",
            f"-XX:SharedArchiveFile={part.name}",
        ]
        try:
            subprocess.run(
                [*self._command, *dump],
                cwd=self._folder,
                env={name: text for name, text in os.environ.items() if "_OPTIONS" not in name},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                pass_fds=(loaded.fileno(), lock.fileno()),
                umask=0o077,  # an archive that others can write is refused
                timeout=_BUILD_TIMEOUT_SECONDS,
                check=True,
            )
            self._prune("*.jsa", MAX_ARCHIVES - 1)
            with part.open("rb") as built:
                part.replace(self._name(_checksum(built)))
        finally:
            part.unlink(missing_ok=True)

    def _prune(self, pattern: str, kept: int) -> None:
        by_last_use = sorted(self._folder.glob(pattern), key=lambda path: path.lstat().st_mtime)
        for path in by_last_use[:-kept]:
            path.unlink(missing_ok=True)


def _check_own(stat: os.stat_result) -> None:
    """An archive is code, so nobody else may have written it."""
    if stat.st_uid != _platform.user() or stat.st_mode & 0o022:
        raise PermissionError("another user can write to the cache")


def _checksum(source: IO[bytes], copy: IO[bytes] | None = None) -> str:
    crc = 0
    while chunk := source.read(_CHUNK_BYTES):
        crc = zlib.crc32(chunk, crc)
        if copy is not None:
            copy.write(chunk)
    return f"{crc:08x}"


def _unnamed_file() -> IO[bytes]:
    """A killed program leaves nothing of such a file."""
    if hasattr(os, "memfd_create"):
        return os.fdopen(os.memfd_create("questdb-sf-classes"), "w+b")
    return tempfile.TemporaryFile()


def _path_of(file: IO[bytes]) -> Path:
    """Raises if the JVM could not open the path, as on a host without /proc."""
    path = Path(f"/proc/self/fd/{file.fileno()}")
    path.open("r+b").close()
    return path
