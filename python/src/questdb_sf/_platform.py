"""What differs between operating systems. An answer of ``None`` means "unknown"."""

from __future__ import annotations

import contextlib
import errno
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import IO, Final

WINDOWS: Final = os.name == "nt"
NO_SLOTS: Final = "slots on disk (sf_dir) are not supported on Windows; use Linux or macOS"
_PROC = Path("/proc")
_LOCK_OFFSET = 1 << 30  # beyond the content, because on Windows a lock also keeps readers out


def supports_slots() -> bool:
    """Whether this system has flock and user ids. Windows has neither."""
    return user() is not None


def user() -> int | None:
    """The user id of this process."""
    return os.geteuid() if hasattr(os, "geteuid") else None


def boot_id() -> bytes | None:
    """A text that stays the same until the host reboots."""
    try:
        return (_PROC / "sys/kernel/random/boot_id").read_bytes().strip()
    except OSError:
        return None


def is_running(pid: int) -> bool | None:
    """Whether a process exists."""
    if user() is None:
        return None  # on Windows the signal 0 is Ctrl-C
    try:
        with contextlib.suppress(PermissionError):  # it belongs to another user
            os.kill(pid, 0)
    except (ProcessLookupError, OverflowError):
        return False
    return pid > 0


def lists_locks() -> bool:
    """Whether :func:`holder` asks the kernel. If not, a holder must clear its pid file."""
    return (_PROC / "locks").exists()


def holder(lock: Path, record: str | None) -> tuple[bool | None, int | None]:
    """Whether a process holds a file's flock, and its PID. Never tries the lock.

    :param record: the text of the lock's pid file, if there is one
    """
    recorded = int(record) if record and record.isascii() and record.isdigit() else None
    try:
        stat = lock.stat()
    except OSError:
        return False, None
    try:
        table = (_PROC / "locks").read_text()
    except OSError:
        if recorded is None:
            return (False if record == "" else None), None
        running = is_running(recorded)
        return running, recorded if running else None
    wanted = f"{os.major(stat.st_dev):02x}:{os.minor(stat.st_dev):02x}:{stat.st_ino}"
    for line in table.splitlines():
        fields = line.split()
        if "->" not in fields and fields[1] == "FLOCK" and fields[5] == wanted:
            return True, int(fields[4]) if fields[4].isdigit() else recorded
    return False, None


def try_lock(file: int | IO[bytes]) -> bool | None:
    """Locks an open file until it is closed. False if another process has the lock; None without locks."""
    if sys.platform == "win32":
        import msvcrt

        descriptor = file if isinstance(file, int) else file.fileno()
        os.lseek(descriptor, _LOCK_OFFSET, os.SEEK_SET)
        try:
            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
        except OSError as error:
            return None if error.errno == errno.EINVAL else False
        finally:
            os.lseek(descriptor, 0, os.SEEK_SET)
        return True
    try:
        import fcntl
    except ImportError:
        return None
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def full_sync(descriptor: int) -> None:
    """Forces a file or directory to disk. On macOS, fsync alone stops at the drive's cache."""
    os.fsync(descriptor)
    try:
        import fcntl
    except ImportError:
        return
    if (command := getattr(fcntl, "F_FULLFSYNC", None)) is not None:
        try:
            fcntl.fcntl(descriptor, command)
        except OSError as error:
            if error.errno not in (errno.ENOTSUP, errno.EINVAL, errno.ENOTTY):
                raise


def kill(process: subprocess.Popen[bytes]) -> None:
    """Kills a JVM, and waits for its end. On Windows, the process may be a launcher whose child is the JVM."""
    if WINDOWS and process.poll() is None:
        tree = ["taskkill", "/f", "/t", "/pid", str(process.pid)]
        subprocess.run(tree, capture_output=True, check=False)
    process.kill()
    process.wait()


def from_uri_path(path: str) -> str:
    """The path of a ``file:`` URI as the system takes it: on Windows, without the slash before a drive."""
    return re.sub(r"^/+(?=[A-Za-z]:)", "", path) if WINDOWS else path


def temporary_directories() -> set[Path]:
    """Where the engine may have put its temporary files."""
    named = (os.environ.get(name) for name in ("TMPDIR", "TMP", "TEMP"))
    return {Path(directory).resolve() for directory in (*named, "/tmp") if directory}


def quoted(path: str | Path) -> str:
    """A path as one word of a command that the user may paste into a shell."""
    return f'"{path}"' if WINDOWS else shlex.quote(str(path))
