"""A short program in a new process: its start, and its rows while Java is still compiling."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Collection
from functools import partial
from pathlib import Path

from integration.bench.rig import OUT, Rig
from integration.bench.rounds import Comparison, Contender, Sample, check_rows, interleave
from tests.harness.server import REPOSITORY

COMMIT = "b277bf13975bc83f26dd5b5d5545e1df87896a23"
"""Release 0.6.0, the last that started without a class archive."""
LAST_WHEEL = "QUESTDB_SF_LAST_WHEEL"
"""The variable that names that release's wheel. Without it, the wheel is built once from git's history."""
_PROGRAM = Path(__file__).with_name("short_program.py")
_FIRST_ROWS, _LAST_ROWS = 30_000, 100_000
_NOT_INHERITED = (
    *("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS", "QUESTDB_SF_JVM_OPTIONS"),
    *("QUESTDB_SF_STANDALONE_JAR", "PYTHONDONTWRITEBYTECODE"),
)


def _run(rig: Rig, package: str, first: int, last: int, **variables: str) -> list[float]:
    """Runs the program into a table that the server creates. Returns the figures that the program prints."""
    server, table = rig.database, rig.unique("program")
    inherited = {name: value for name, value in os.environ.items() if name not in _NOT_INHERITED}
    caches = {
        "PYTHONPYCACHEPREFIX": str(rig.work / "bytecode"),
        "XDG_CACHE_HOME": str(rig.work / "cache"),
    }
    command = [sys.executable, str(_PROGRAM), package, server.addr, table, str(first), str(last)]
    printed = subprocess.check_output(command, env=inherited | caches | variables)
    check_rows(package, server.settled_count(table), first + last)
    return [float(figure) for figure in printed.split()]


def _last_wheel() -> Path | None:
    """Returns None in a clone that lacks that release, and on a host that cannot build it."""
    if named := os.environ.get(LAST_WHEEL):
        return Path(named)
    kept = OUT / f"release-{COMMIT[:8]}"
    if not any(kept.glob("*.whl")):
        git = ["git", "archive", COMMIT]
        archive = subprocess.run(git, cwd=REPOSITORY, capture_output=True, check=False)
        if archive.returncode:
            return None
        with tempfile.TemporaryDirectory(dir=OUT) as tree:
            subprocess.run(["tar", "-xf", "-"], cwd=tree, input=archive.stdout, check=True)
            build = [sys.executable, "-m", "build", "--no-isolation", "--wheel", "-o", str(kept)]
            afresh = os.environ | {"QUESTDB_SF_PREBUILT": ""}
            if subprocess.call(build, cwd=tree, env=afresh, stdout=sys.stderr):
                return None
    return next(kept.glob("*.whl"))


def start(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """From the first import to the first flush. ``uncached`` is for the log: a host's first run."""
    wheel, site = _last_wheel(), rig.work / "last-release"
    if wheel is None:
        print(f"  not measured: cannot build {COMMIT[:8]}; set {LAST_WHEEL}", file=sys.stderr)
        return {}
    with zipfile.ZipFile(wheel) as packed:
        packed.extractall(site)

    def turn(**variables: str) -> Sample:
        return Sample(1, _run(rig, "questdb_sf", 1, 0, **variables)[0])

    contenders: dict[str, Contender] = {
        "sender": turn,
        "uncached": lambda: turn(XDG_CACHE_HOME=str(rig.work / rig.unique("cache"))),
        "last": partial(turn, PYTHONPATH=str(site)),
    }
    for name in ("sender", "sender", "last"):  # these runs fill the caches on disk
        contenders[name]()
    samples = interleave(contenders, 0, rig.effort.rounds)
    return {"start_vs_last_release": Comparison.of_times(samples["sender"], samples["last"])}


def rows(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The last rows of the program, with each client's default settings."""

    def turn(package: str) -> Sample:
        return Sample(_LAST_ROWS, *_run(rig, package, _FIRST_ROWS, _LAST_ROWS)[1:])

    contenders = {"sender": partial(turn, "questdb_sf"), "released": partial(turn, "questdb")}
    samples = interleave(contenders, 1, rig.effort.rounds)
    ratio = Comparison.of_rates(samples["sender"], samples["released"])
    return {"row_new_process_vs_released": ratio}
