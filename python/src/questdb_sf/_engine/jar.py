"""Finds the engine's jar, and checks that a jar has this package's version: only then do the two fit."""

from __future__ import annotations

import atexit
import os
import shutil
import tempfile
from fnmatch import fnmatch
from functools import cache
from importlib import resources
from pathlib import Path
from typing import Any

from questdb_sf import UNINSTALLED, __version__
from questdb_sf.errors import ErrorCode, SetupError

MIN_JAVA = 17
NATIVE_ACCESS = ("--enable-native-access=ALL-UNNAMED", "-Dsun.misc.unsafe.memory.access=allow")
"""Without these options, Java 24 and later print warnings about JNA and Netty."""


def packaged(name: str, suffix: str = "") -> Path:
    """One of the jars that the package carries. From a zip file, a copy that lasts until Python ends."""
    folder = resources.files("questdb_sf") / "jars"
    # A package without its metadata does not know its version.
    wanted = f"questdb-sf-{name}-{'*' if __version__ == UNINSTALLED else __version__}{suffix}.jar"
    files = folder.iterdir() if folder.is_dir() else ()
    found = [file.name for file in files if fnmatch(file.name, wanted)]
    if len(found) == 1:
        return folder / found[0] if isinstance(folder, Path) else _unpacked(found[0])
    advice = (
        "repeat the pip install that installed questdb-sf, with --force-reinstall --no-deps"
        if isinstance(folder, Path)
        else "use the whole wheel in place of this archive"
    )
    raise SetupError(ErrorCode.JAR_MISSING, f"cannot find {folder / wanted}; {advice}")


@cache
def _unpacked(name: str) -> Path:
    jar = Path(tempfile.mkdtemp(prefix="questdb-sf-")) / name
    owner = os.getpid()

    @atexit.register
    def remove() -> None:
        if os.getpid() == owner:  # a forked child runs the parent's exit handlers too
            shutil.rmtree(jar.parent, ignore_errors=True)

    jar.write_bytes((resources.files("questdb_sf") / "jars" / name).read_bytes())
    return jar


def jar_path() -> Path:
    """The engine's jar for this version: ``QUESTDB_SF_STANDALONE_JAR``, or the one in the package."""
    named = os.environ.get("QUESTDB_SF_STANDALONE_JAR")
    if not named:
        return packaged("standalone")
    if not Path(named).is_file():
        raise SetupError(
            ErrorCode.JAR_MISSING,
            f"cannot find {named}; unset QUESTDB_SF_STANDALONE_JAR to use the jar in the package",
        )
    return Path(named)


def mismatch(build_info: Any, advice: str) -> str | None:
    """Returns an error message if the loaded jar has another version, else ``None``.

    :param build_info: the Java class ``org.questdbsf.sender.BuildInfo``
    :param advice: what to do, other than to install the Python package of the jar's version
    """
    jar = build_info.loaded()
    version = str(jar.version())
    if __version__ in (version, UNINSTALLED):
        return None
    return (
        f"the Python package questdb-sf is {__version__}, but the jar is {version}, loaded from {jar.place()}: "
        f"{advice}, or install version {version} of the Python package; then restart Python"
    )
