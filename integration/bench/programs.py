"""The rows of a short program in a new process, while Java is still compiling."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Collection
from functools import partial
from pathlib import Path

from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave

_PROGRAM = Path(__file__).with_name("short_program.py")
_FIRST_ROWS, _LAST_ROWS = 30_000, 100_000
_NOT_INHERITED = (
    *("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS", "QUESTDB_SF_JVM_OPTIONS"),
    *("QUESTDB_SF_STANDALONE_JAR", "PYTHONDONTWRITEBYTECODE"),
)


def _turn(rig: Rig, package: str) -> Sample:
    """Runs the program into a table that the server creates."""
    server, table = rig.database, rig.unique("program")
    inherited = {name: value for name, value in os.environ.items() if name not in _NOT_INHERITED}
    caches = {
        "PYTHONPYCACHEPREFIX": str(rig.work / "bytecode"),
        "XDG_CACHE_HOME": str(rig.work / "cache"),
    }
    arguments = [package, server.addr, table, str(_FIRST_ROWS), str(_LAST_ROWS)]
    printed = subprocess.check_output(
        [sys.executable, _PROGRAM, *arguments], env=inherited | caches
    )
    check_rows(package, server.settled_count(table), _FIRST_ROWS + _LAST_ROWS)
    return Sample(_LAST_ROWS, *map(float, printed.split()))


def rows(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The last rows of the program, with each client's default settings.

    The last 100,000 of 130,000 prepared rows are timed until they are acknowledged. Bytecode is cached, and the
    server creates the table.
    """
    contenders = {
        "sender": partial(_turn, rig, "questdb_sf"),
        "released": partial(_turn, rig, "questdb"),
    }
    samples = interleave(contenders, 1, rig.effort.rounds)
    ratio = Comparison.of_rates(samples["sender"], samples["released"])
    return {"row_new_process_vs_released": ratio}
