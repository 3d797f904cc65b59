"""Sets up Wine with Windows builds of Python and Java, all in one folder that later runs reuse."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from importlib import metadata
from pathlib import Path

from integration.proofs.platforms import debian
from tests.harness.reports import say

HOME = debian.HOME / "windows"
DRIVE = HOME / "prefix/drive_c"
_ROOT, _CONDA, _SITE = HOME / "wine", HOME / "conda", HOME / "site"
_WINE, _SERVER = _ROOT / "usr/lib/wine/wine64", _ROOT / "usr/lib/wine/wineserver64"
_LIBRARIES = _ROOT / "usr/lib/x86_64-linux-gnu"
_PYTHON_VERSION = "3.11"
_WHEELS = ("google-crc32c", "jpype1", "pyarrow", "pytest", "pip")
_DOS_HEADER_BYTES = 64

PYTHON = (str(_WINE), r"C:\Python\python.exe")
"""The command of Windows' Python, which needs :func:`environment`."""


def path(file: Path) -> str:
    """A path of this machine as a Windows program sees it."""
    named = f"C:/{file.relative_to(DRIVE)}" if file.is_relative_to(DRIVE) else f"Z:{file}"
    return named.replace("/", "\\")


def environment() -> dict[str, str]:
    """Inherits nothing, so Wine finds no display and no home, and Spark finds no Hadoop."""
    return {
        "HOME": str(HOME / "home"),
        "TMPDIR": str(HOME / "tmp"),
        "LC_ALL": "C.UTF-8",  # for file names; the programs' code page is 1252
        "TZ": "America/New_York",
        "LD_LIBRARY_PATH": str(_LIBRARIES),
        "WINEPREFIX": str(DRIVE.parent),
        "WINELOADER": str(_WINE),
        "WINEDEBUG": "-all",
        # The first two would download Mono and Gecko. The debugger would keep a crashed program alive.
        "WINEDLLOVERRIDES": "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=",
        "WINEPATH": r"C:\Python;C:\Python\Library\bin",
        "JAVA_HOME": r"C:\Python\Library\lib\jvm",
        "PYTHONTZPATH": "",  # conda brings time zones, which other builds for Windows lack
    }


def set_up() -> None:
    for folder in ("home", "tmp"):
        (HOME / folder).mkdir(parents=True, exist_ok=True)
    debian.unpack(["wine64", "libwine", "libz-mingw-w64"], "amd64", _ROOT)
    _once(_CONDA, _fetch_runtimes, f"python={_PYTHON_VERSION}", "openjdk=17")
    pins = [f"{name}=={metadata.version(name)}" for name in (*_WHEELS, "pyspark")]
    _once(_SITE, _fetch_libraries, *pins)
    _once(DRIVE.parent, _boot)
    # Python starts Wine's desktop. If a JVM did, the desktop would keep that JVM's pipes open.
    desktop = "import ctypes; ctypes.windll.user32.GetDesktopWindow()"
    (_CONDA / "Lib/site-packages/libraries.pth").write_text(f"C:\\Libraries\n{desktop}\n")


def shut_down() -> None:
    """Ends the programs of this prefix, and no others."""
    for option in ("--kill", "--wait"):
        subprocess.run([_SERVER, option], env=environment(), check=False)


def _once(folder: Path, make: Callable[..., None], *contents: str) -> None:
    record = folder / ".complete"
    if not record.exists() or tuple(record.read_text().split()) != contents:
        say(f"making {folder}")
        shutil.rmtree(folder, ignore_errors=True)
        make(*contents)
        record.write_text("\n".join(contents))


def _fetch_runtimes(*packages: str) -> None:
    if not shutil.which("micromamba"):
        raise RuntimeError("micromamba is missing: install it, for Windows' Python and Java")
    home = HOME / "home"
    own = {"HOME": home, "MAMBA_ROOT_PREFIX": home / "mamba", "XDG_CACHE_HOME": home / ".cache"}
    create = ["micromamba", "create", "--yes", "--quiet", "--platform=win-64", f"--prefix={_CONDA}"]
    _run(*create, "--override-channels", "--channel=conda-forge", *packages, **own)
    # A folder for Linux, which Wine would confuse with Lib.
    shutil.rmtree(_CONDA / "lib", ignore_errors=True)


def _fetch_libraries(*pins: str) -> None:
    """PySpark has no wheel, and is the same on all systems, so this environment's is copied."""
    _run(
        *(sys.executable, "-m", "pip", "install", "--quiet", "--no-cache-dir", "--no-compile"),
        *("--platform=win_amd64", f"--python-version={_PYTHON_VERSION}", "--only-binary=:all:"),
        f"--target={_SITE}",
        *(pin for pin in pins if not pin.startswith("pyspark")),
        *("colorama", "tzdata"),  # pip resolves the dependencies of Linux
    )
    for folder in Path(str(metadata.distribution("pyspark").locate_file(""))).iterdir():
        if re.fullmatch(r"(pyspark|py4j)(-.*-info)?", folder.name):
            shutil.copytree(folder, _SITE / folder.name)


def _boot() -> None:
    # Debian's installation script gives Wine this library, with the mark of Wine's own libraries.
    zlib = bytearray((_ROOT / "usr/x86_64-w64-mingw32/lib/zlib1.dll").read_bytes())
    zlib[_DOS_HEADER_BYTES : _DOS_HEADER_BYTES + 32] = b"Wine builtin DLL".ljust(32, b"\0")
    (_LIBRARIES / "wine/x86_64-windows/zlib1.dll").write_bytes(zlib)
    # Debian's script of this name looks for the server in /usr.
    shutil.copy(_SERVER, _SERVER.with_name("wineserver"))
    for command in (["wineboot", "--init"], ["winecfg", "-v", "win10"]):
        subprocess.run([_WINE, *command], env=environment(), stdout=sys.stderr, check=True)
    (DRIVE / "Python").symlink_to(_CONDA)
    (DRIVE / "Libraries").symlink_to(_SITE)
    _add_random_numbers()


def _add_random_numbers() -> None:
    """QuestDB needs ``ProcessPrng``, which Wine 8 lacks. The stand-in forwards it to ``RtlGenRandom``."""
    library = DRIVE / "windows/system32/bcryptprimitives.dll"
    if not library.exists():
        exports = HOME / "tmp/bcryptprimitives.def"
        exports.write_text("EXPORTS\nProcessPrng = advapi32.SystemFunction036\n")
        _run("ld", "-m", "i386pep", "--shared", "--entry=0", "-o", library, exports)


def _run(*command: str | Path, **variables: Path) -> None:
    subprocess.run(command, env={**os.environ, **variables}, stdout=sys.stderr, check=True)
