"""Runs the parts of `make test`. A failed part does not stop the others, and the last line is `N passed, N failed`.

Parts: Java (format, checkstyle, Error Prone, compilation), jars and wheel, Python (ruff, mypy), JUnit of all modules,
pytest on Spark 4.3, and the Spark tests again on 3.5. Each starts as soon as the parts it needs are done. A check that
is not a test (a linter, a compilation) counts as one.

This script needs only the standard library: it installs the packages of its own environment while Gradle builds.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from dataclasses import dataclass
from pathlib import Path
from threading import Event
from typing import Any

import python_lint

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from tests.harness.reports import REPOSITORY as REPO
from tests.harness.reports import Tally, end_all, read_reports, run, say

RESULTS = REPO / "build/test-results"
JUNIT_COMMANDS = "jvm/*/build/*-command.json"
OLDEST_SPARK = "3.5"
PYTHON = Path(sys.executable)
SPARK_PYTHON = REPO / f"build/venvs/{OLDEST_SPARK}/bin/python"


def gradle(arguments: str, limit: float) -> tuple[int, str]:
    """Runs Gradle; returns its exit status and output."""
    script = f". tools/env.sh; set -o pipefail; run_gradle -q --continue {arguments}"
    return run(["bash", "-c", script], limit, keep_output=True)


def java(tally: Tally) -> None:
    """Linters, Error Prone, compilation without warnings, jars, the local Maven repository, in one call of Gradle."""
    for stale in REPO.glob(JUNIT_COMMANDS):
        stale.unlink()
    tasks = "lint errorProne assemble publishToMavenLocal testCommand"
    status, output = gradle(f"-Dmaven.repo.local={REPO}/build/m2 {tasks}", 1200)
    failed = sorted(set(re.findall(r"Execution failed for task '(:[^']+)'", output)))
    tally.failures += [f"gradle {task}" for task in failed]
    if not failed:
        tally.check(f"gradle, exit status {status}", status == 0)


def junit(tally: Tally) -> None:
    """Runs JUnit for each module, outside Gradle, because other tests call Gradle meanwhile."""
    modules = [json.loads(path.read_bytes()) for path in sorted(REPO.glob(JUNIT_COMMANDS))]
    if not modules:
        tally.failures.append("junit: no module's tests were compiled")
    for module in modules:
        status = junit_module(module)
        name = module["module"]
        before = len(tally.failures)
        found = read_reports(RESULTS / f"junit-{name}", name, tally)
        say(f"  junit {name}: {found} tests, {len(tally.failures) - before} failed")
        if status and len(tally.failures) == before:
            tally.failures.append(f"junit {name} ended with exit status {status}")


def junit_module(module: Mapping[str, Any]) -> int:
    """Runs the tests of one module; returns the exit status."""
    name = module["module"]
    reports = RESULTS / f"junit-{name}"
    shutil.rmtree(reports, ignore_errors=True)
    status, _ = run(
        [
            *(module["java"], *module["jvm"], "-cp", module["classpath"]),
            *(module["main"], *module["arguments"], "--reports-dir", reports),
        ],
        1800,
        label=f"junit-{name}: ",
        directory=Path(module["directory"]),
    )
    return status


def class_archive(python: Path, program: str) -> None:
    """Writes a class archive. A failure only makes the tests slower."""
    run(
        [python, "-m", "tests.harness.class_archives", program],
        300,
        label=f"archive of {program}: ",
    )


def venvs(tally: Tally) -> None:
    """The virtual environments with the newest and the oldest Spark, and their class archives."""
    status, _ = run(["tools/setup.sh", "venv", "spark", OLDEST_SPARK], 2400)
    tally.check("virtual environments", status == 0)
    for python in (PYTHON, SPARK_PYTHON):
        class_archive(python, "spark")


def package(tally: Tally) -> None:
    """Builds wheel and sdist, and installs the wheel next to the oldest Spark."""
    status, _ = run([PYTHON, "tools/package.py"], 300)
    tally.check("jars and wheel", status == 0)
    if status == 0:
        status, _ = run(["tools/setup.sh", "spark", OLDEST_SPARK, "wheel", OLDEST_SPARK], 1200)
        tally.check(f"installation of the wheel beside Spark {OLDEST_SPARK}", status == 0)
    class_archive(PYTHON, "server")


def lint(tally: Tally) -> None:
    """Ruff and mypy."""
    for name, good in python_lint.main(fix=False).items():
        tally.check(name, good)


def pytest(
    name: str, python: Path, selection: str, limit: float, workers: int = 0
) -> Callable[[Tally], None]:
    """A part that runs the tests of a selection in one virtual environment.

    :param workers: how many processes share the test files; 0 runs them in pytest's own
    """

    def part(tally: Tally) -> None:
        folder = RESULTS / name
        shutil.rmtree(folder, ignore_errors=True)
        status, _ = run(
            [
                python,
                "-m",
                "pytest",
                "-q",
                "-m",
                selection,
                "--timeout=900",
                f"--junitxml={folder}/pytest.xml",
                *([f"-n{workers}", "--dist=loadfile", "--no-loadscope-reorder"] if workers else []),
            ],
            limit,
            label=f"{name}: ",
        )
        before = len(tally.failures)
        read_reports(folder, name, tally)
        # 5: nothing selected; 1: tests failed, which the report names.
        if status not in (0, 5) and len(tally.failures) == before:
            tally.failures.append(f"{name}: pytest ended with exit status {status}")

    return part


PARTS: dict[str, Callable[[Tally], None]] = {
    "java": java,
    "venv": venvs,
    "package": package,
    "lint": lint,
    "junit": junit,
    "pytest-4.3": pytest("pytest-4.3", PYTHON, "not versions", 2700, workers=3),
    f"pytest-{OLDEST_SPARK}": pytest(
        f"pytest-{OLDEST_SPARK}", SPARK_PYTHON, "spark and not versions", 2700
    ),
}
NEEDS = {
    "package": ("java", "venv"),
    "lint": ("venv",),
    "junit": ("java",),
    "pytest-4.3": ("java", "venv", "package"),
    f"pytest-{OLDEST_SPARK}": ("java", "venv", "package"),
}
"""The parts that a part waits for, if they were chosen too. They come before it in ``PARTS``."""


@dataclass
class Ran:
    """A part that has run."""

    tally: Tally
    seconds: float


def run_part(name: str, after: Sequence[Future[Ran]], stopped: Event) -> Ran:
    """Waits for other parts, then runs this one. An exception counts as a failure."""
    wait(after)
    if stopped.is_set():
        return Ran(Tally(), 0)
    say(f"== {name}")
    tally = Tally()
    started = time.monotonic()
    try:
        PARTS[name](tally)
    except Exception as error:
        tally.failures.append(f"{name}: {error!r}")
    return Ran(tally, time.monotonic() - started)


def main(names: Sequence[str]) -> int:
    """Runs the named parts, or all; returns the exit status."""
    unknown = [name for name in names if name not in PARTS]
    if unknown:
        say(f"unknown parts {unknown}: there are {list(PARTS)}")
        return 2
    # Without the part "venv", the other parts still need the packages of .venv.
    if names and "venv" not in names and run(["tools/setup.sh", "venv"], 1200)[0]:
        return 1
    if "junit" in names and "java" not in names and gradle("testCommand", 600)[0]:
        return 1
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # Its threads spin at each import of NumPy.
    if sys.platform == "linux":
        # Children inherit this. A thread that wakes up then does not preempt another, which keeps CPU caches warm.
        try:
            os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
        except OSError as error:
            say(f"no batch scheduling, so the tests take longer: {error}")
    started: dict[str, Future[Ran]] = {}
    stopped = Event()
    with ThreadPoolExecutor(len(PARTS)) as pool:
        try:
            for name in (name for name in PARTS if name in (names or PARTS)):
                after = [started[need] for need in NEEDS.get(name, ()) if need in started]
                started[name] = pool.submit(run_part, name, after, stopped)
            ran = {name: part.result() for name, part in started.items()}
        except KeyboardInterrupt:
            stopped.set()
            end_all()
            raise
    say("== what ran")
    for name, part in ran.items():
        say(
            f"{name}: {part.tally.passed} passed, {len(part.tally.failures)} failed, "
            f"{part.tally.skipped} skipped in {part.seconds:.0f} s"
        )
    failures = [failure for part in ran.values() for failure in part.tally.failures]
    for failure in failures:
        say(f"FAILED {failure}")
    say(f"{sum(part.tally.passed for part in ran.values())} passed, {len(failures)} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
