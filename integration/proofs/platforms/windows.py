"""Installs the wheel with Windows' pip under Wine, and runs each check of ``laptop.py`` there."""

from __future__ import annotations

import shutil
import subprocess
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from integration.proofs import runner
from integration.proofs.platforms import laptop, proof, wine
from tests.harness.class_archives import SHORT_LIVED_JVM
from tests.harness.reports import REPOSITORY

TIMEOUT_SECONDS = 600
_PACKAGES = wine.DRIVE / "My Packages"
_VARIABLES = {
    "PYTHONUSERBASE": wine.path(_PACKAGES),
    "JAVA_TOOL_OPTIONS": f"-XX:+IgnoreUnrecognizedVMOptions {SHORT_LIVED_JVM}",
}


def prove(run: runner.Run) -> None:
    wine.set_up()
    addr = run.server().addr
    proof.check(run, "windows", "install", partial(_install, run.work / "install.log"))
    program = [*wine.PYTHON, wine.path(Path(laptop.__file__)), "--addr", addr]
    for name in laptop.CHECKS:
        proof.check(run, "windows", name, partial(_run, run.work / f"{name}.log", *program, name))


def _install(log: Path) -> None:
    shutil.rmtree(_PACKAGES, ignore_errors=True)
    (wheel,) = (REPOSITORY / "build/dist").glob("*.whl")
    pip = [*wine.PYTHON, "-m", "pip", "install", "--user", "--no-index"]
    _run(log, *pip, f"{wine.path(wheel)}[spark,sender]")
    (command,) = _PACKAGES.glob("*/Scripts/questdb-sf.exe")
    _run(log, wine.PYTHON[0], wine.path(command), "manual")


def _run(log: Path, *command: str) -> None:
    with ExitStack() as cleanup:
        # Python under Wine takes a pipe as its output, but no file of Linux.
        file = cleanup.enter_context(log.open("ab"))
        out = cleanup.enter_context(
            subprocess.Popen("cat", stdin=subprocess.PIPE, stdout=file)
        ).stdin
        cleanup.callback(wine.shut_down)
        done = subprocess.run(
            command,
            cwd=wine.DRIVE,
            env=wine.environment() | _VARIABLES,
            input=b"",
            stdout=out,
            stderr=out,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
    if done.returncode:
        raise AssertionError(f"status {done.returncode}; see {log}")
