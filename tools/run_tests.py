"""Runs the tiers ``fast`` (``make test``), ``slow`` (``make test-slow``) and ``nightly``, subjects, or single parts.

The fast tier has the tests in ``tests`` and ``jvm/*/src/test`` that need neither Spark nor QuestDB, and one stream
through an outage. The slow tier has all other tests, except those marked ``nightly``.

The parts of a tier run side by side, each as soon as those it needs are done. A failed part does not stop the others.
A check that is not a test (a linter, a compilation) counts as one, and the last line is ``N passed, N failed``.
Each part leaves its output and the CPU time of its test files in ``build/test-results``.

This script needs only the standard library: it installs the packages of its own environment while Gradle builds.
"""

from __future__ import annotations

import os
import re
import shutil
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from dataclasses import dataclass, field
from pathlib import Path
from threading import Event
from typing import TextIO

import selection

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from tests.harness.reports import REPOSITORY as REPO
from tests.harness.reports import Tally, end_all, read_reports, run, say

RESULTS = REPO / "build/test-results"
OLDEST_SPARK = "3.5"
PYTHON = Path(sys.executable)
OLDEST_PYTHON = REPO / f"build/venvs/{OLDEST_SPARK}/bin/python"
PATIENCE_SECONDS = 120
"""For the folder ``tests``, where one wait may cover a whole job on a busy machine."""
PART_SECONDS = 5400
SUITES = "integration/suites"
WITH_SPARK = (f"{SUITES}/applications", f"{SUITES}/release", f"{SUITES}/sink")
"""The slow folders that use Spark most. They take longest, so they start first and the workers finish together."""
SAMPLES = f"{SUITES}/samples"
"""Its tests install Docker and Kafka, so they must run one at a time."""
INTEGRATION = (
    *WITH_SPARK,
    *(
        folder
        for path in sorted(REPO.glob(f"{SUITES}/*/__init__.py"))
        if (folder := f"{SUITES}/{path.parent.name}") not in (*WITH_SPARK, SAMPLES)
    ),
    "integration/bench",
)
OF_TABLES = ("tests/compat", "tests/spark/catalog", "tests/spark/reading")
"""The share of a second Spark session, chosen so that both sessions and Gradle end together."""
TWO_WORKERS = ("-n2", "--dist=loadfile", "--no-loadscope-reorder")
QUICK = "quick and not nightly"
NOT_QUICK = "not quick and not nightly"
ON_SPARK = "on_spark and not nightly"
NOT_ON_SPARK = "not on_spark and not nightly"
JAVA_SOURCES = selection.java_sources()
SERVER_CLASSES = selection.on_servers(JAVA_SOURCES)
QUICK_CLASSES = JAVA_SOURCES.keys() - SERVER_CLASSES

SHOWN_LINES = 200
"""How much of a failed part's output is printed."""


@dataclass
class Results:
    """Where the steps of one part record what they find."""

    log: TextIO
    cpu_times: Path
    """Test programs append a line to it for each test file: the seconds, a tab and the name."""
    tally: Tally = field(default_factory=Tally)


Step = Callable[[Results], None]


def in_shell(script: str) -> list[str]:
    """The command for a script that uses the functions of ``tools/env.sh``."""
    return ["bash", "-c", f". tools/env.sh; {script}"]


def gradle_command(tasks: str, otherwise: str) -> list[str]:
    """Runs Gradle's tasks. On a machine without Gradle 9, ``from_source.py`` takes the step ``otherwise``, if any."""
    script = f"run_gradle -q --continue -Dmaven.repo.local=$REPO/build/m2 {tasks}"
    if otherwise:
        fallback = f".venv/bin/python tools/jars/from_source.py {otherwise}"
        script = f"if find_gradle >/dev/null; then {script}; else {fallback}; fi"
    return in_shell(script)


def gradle(tasks: str, otherwise: str = "") -> Step:
    """Runs tasks that must succeed."""

    def step(results: Results) -> None:
        words, tally = gradle_command(tasks, otherwise), results.tally
        status, output = run(words, 1200, keep_output=True, out=results.log)
        failed = sorted(set(re.findall(r"Execution failed for task '(:[^']+)'", output)))
        tally.failures += [f"gradle {task}" for task in failed]
        if not failed:
            tally.check(f"gradle, exit status {status}", status == 0)

    return step


def command(*words: str | Path) -> Step:
    """Runs a program that must succeed."""

    def step(results: Results) -> None:
        status, _ = run(words, PART_SECONDS, out=results.log)
        results.tally.check(" ".join(map(str, words)), status == 0)

    return step


def class_archive(python: Path, program: str) -> Step:
    """Writes a class archive. A failure only makes the tests slower."""

    def step(results: Results) -> None:
        run([python, "-m", "tests.harness.class_archives", program], 300, out=results.log)

    return step


def suite(name: str, words: Sequence[str | Path], folders: Sequence[Path]) -> Step:
    """Runs a program that writes JUnit reports to these folders, and counts them."""

    def step(results: Results) -> None:
        for folder in folders:
            shutil.rmtree(folder, ignore_errors=True)
        measured: list[str | Path] = ["env", f"QUESTDB_SF_CPU_TIMES={results.cpu_times}", *words]
        status, _ = run(measured, PART_SECONDS, out=results.log)
        tally = results.tally
        before = len(tally.failures)
        found = sum(read_reports(folder, name, tally) for folder in folders)
        if (status or not found) and len(tally.failures) == before:
            tally.failures.append(f"{name} ended with exit status {status} after {found} tests")

    return step


def junit_reports(task: str) -> list[Path]:
    """The folders to which one of Gradle's test tasks writes."""
    return [module / "build/test-results" / task for module in sorted(REPO.glob("jvm/*"))]


def junit(task: str, otherwise: str = "") -> Step:
    """Runs one of Gradle's test tasks in all modules."""
    return suite(task, gradle_command(task, otherwise), junit_reports(task))


def junit_classes(name: str, classes: set[str], jvms: int = 1) -> Step:
    """Runs some classes of ``src/test``, in at most ``jvms`` modules at a time."""
    names = sorted(classes)
    filters = " ".join(f"--tests {one}" for one in names)
    words = gradle_command(f"-PtestJvms={jvms} test {filters}", f"test {' '.join(names)}")
    folders = junit_reports("test")

    def step(results: Results) -> None:
        shutil.rmtree(RESULTS / name, ignore_errors=True)
        suite(name, words, folders)(results)
        # The next tier runs the same task, which replaces its reports.
        for folder in filter(Path.is_dir, folders):
            shutil.copytree(folder, RESULTS / name / folder.parents[2].name)

    return step


def pytest(name: str, *arguments: str, python: Path = PYTHON, patience: int | None = None) -> Step:
    """Runs pytest. ``patience`` is the seconds after which a test's wait fails."""
    settings = [] if patience is None else ["env", f"QUESTDB_SF_PATIENCE={patience}"]
    options = ["-q", "--timeout=1800", f"--junitxml={RESULTS / name}/pytest.xml"]
    options += ["-p", "tests.harness.cpu_times"]
    words: list[str | Path] = [*settings, python, "-m", "pytest", *options, *arguments]
    return suite(name, words, [RESULTS / name])


def on_one_spark(name: str, markers: str, *paths: str, but: Sequence[str] = ()) -> Step:
    """Runs tests of the folder ``tests``, whose waits fail early."""
    ignored = (f"--ignore={folder}" for folder in but)
    return pytest(name, "-m", markers, *paths, *ignored, patience=PATIENCE_SECONDS)


def not_quick(name: str, *folders: str, but: Sequence[str] = ()) -> Step:
    """Runs what the fast tier leaves of these folders."""
    return on_one_spark(name, NOT_QUICK, *folders, but=but)


@dataclass(frozen=True)
class Part:
    """Steps that run in order, after the parts in ``needs``, and after those in ``after`` that run too."""

    steps: Sequence[Step]
    needs: Sequence[str] = ()
    after: Sequence[str] = ()


PARTS = {
    # The fast tier.
    "venv": Part([command("tools/setup.sh", "venv"), class_archive(PYTHON, "spark")]),
    "java": Part([gradle("fatJar", otherwise="jars")]),
    "jars": Part(
        [
            command(PYTHON, "tools/package.py", "--jars"),
            class_archive(PYTHON, "server"),
            class_archive(PYTHON, "engine"),
        ],
        ("java", "venv"),
    ),
    "lint": Part(
        [command(PYTHON, "tools/python_lint.py"), pytest("wording", "tests/lint")], ("venv",)
    ),
    "junit-quick": Part([junit_classes("junit-quick", QUICK_CLASSES, jvms=2)], ("java",)),
    "pytest-quick": Part(
        [
            on_one_spark("pytest-quick", QUICK, "tests", but=("tests/lint", "tests/spark")),
            on_one_spark("stream", QUICK, "tests/spark"),
        ],
        ("jars",),
    ),
    # All of src/test, which is junit-quick and junit-server in one run. It is in no tier.
    "junit": Part([junit("test", otherwise="test")], ("java",), after=("junit-quick",)),
    # The slow tier. The waits of tests have limits, so `after` lets at most three parts run tests at a time.
    # It also lets Gradle run one build at a time. These three chains come first, and take about equally long:
    #   pytest-4.3
    #   pytest-python, pytest-tables
    #   junit-server, java-lint, maven, package, pytest-3.5
    "pytest-4.3": Part([not_quick("pytest-4.3", "tests/spark", but=OF_TABLES)], ("jars",)),
    "pytest-python": Part(
        [not_quick("pytest-python", "tests", but=("tests/lint", "tests/spark", *OF_TABLES))],
        ("jars",),
    ),
    "pytest-tables": Part(
        [not_quick("pytest-tables", *OF_TABLES)], ("jars",), after=("pytest-python",)
    ),
    "junit-server": Part(
        [junit_classes("junit-server", SERVER_CLASSES)], ("java",), after=("junit-quick", "junit")
    ),
    "java-lint": Part(
        [gradle("lint", otherwise="lint")],
        ("java",),
        after=("junit-quick", "junit", "junit-server"),
    ),
    "venv-3.5": Part(
        [command("tools/setup.sh", "maven", "spark", OLDEST_SPARK)], ("venv",), after=("java-lint",)
    ),
    "maven": Part([gradle("assemble publishToMavenLocal")], after=("java", "java-lint")),
    "package": Part(
        [
            command(PYTHON, "tools/package.py"),
            class_archive(PYTHON, "server"),
            command("tools/setup.sh", "wheel", OLDEST_SPARK),
        ],
        ("maven", "venv-3.5"),
        after=("jars",),
    ),
    "pytest-3.5": Part(
        [pytest("pytest-3.5", "-m", "oldest_spark", "tests/spark", python=OLDEST_PYTHON)],
        ("package",),
    ),
    # The other parts start many threads or JVMs, so they form only two chains:
    #   junit-integration, pytest-integration
    #   samples, pytest-jobs
    "junit-integration": Part(
        [junit("integrationTest")], ("maven",), after=("pytest-tables", "pytest-3.5")
    ),
    "pytest-integration": Part(
        [pytest("pytest-integration", "-m", NOT_ON_SPARK, *TWO_WORKERS, *INTEGRATION)],
        ("package",),
        after=("junit-integration",),
    ),
    "samples": Part(
        [pytest("samples", "-m", NOT_ON_SPARK, SAMPLES)], ("package",), after=("pytest-4.3",)
    ),
    # One process has all their tests on the shared session, because each further Spark must start and warm up.
    "pytest-jobs": Part(
        [pytest("pytest-jobs", "-m", ON_SPARK, SAMPLES, *INTEGRATION)],
        ("package",),
        after=("samples",),
    ),
    # The nightly tier.
    "venv-delta": Part([command("tools/setup.sh", "gradle", "delta", "dbt")], ("venv",)),
    "junit-nightly": Part([junit("nightlyTest")], ("maven",)),
    "pytest-nightly": Part(
        [pytest("pytest-nightly", "-m", "nightly", *TWO_WORKERS, *INTEGRATION, "tests")],
        ("package", "venv-delta"),
    ),
    "nightly-3.5": Part(
        [
            class_archive(OLDEST_PYTHON, "spark"),
            pytest(
                "nightly-3.5",
                *("-m", "spark and not oldest_spark", "tests/spark", *WITH_SPARK),
                python=OLDEST_PYTHON,
            ),
        ],
        ("package",),
    ),
}
"""A part comes after those that it waits for."""
TIERS = {
    "fast": ("lint", "junit-quick", "pytest-quick"),
    "slow": (
        *("junit-server", "java-lint", "pytest-4.3", "pytest-python", "pytest-tables"),
        *("pytest-3.5", "junit-integration", "pytest-integration", "samples", "pytest-jobs"),
    ),
    "nightly": ("junit-nightly", "pytest-nightly", "nightly-3.5"),
}


@dataclass(frozen=True)
class Clocks:
    """Seconds of the wall, and of all the machine's cores. Those of children would leave out Gradle's daemon."""

    wall: float
    busy: float = 0
    idle: float = 0

    @staticmethod
    def now() -> Clocks:
        """Only Linux tells the cores' times."""
        stat = Path("/proc/stat")
        if not stat.exists():
            return Clocks(time.monotonic())
        ticks = [int(word) for word in stat.read_text(encoding="ascii").split()[1:8]]
        idle, rate = ticks[3] + ticks[4], os.sysconf("SC_CLK_TCK")  # idle and iowait
        return Clocks(time.monotonic(), (sum(ticks) - idle) / rate, idle / rate)

    def since(self, start: Clocks) -> str:
        """The time that has passed, as text."""
        cores = f" (machine: {self.busy - start.busy:.0f} s of CPU, {self.idle - start.idle:.0f} s idle)"
        return f"{self.wall - start.wall:.0f} s{cores if self.busy else ''}"


def with_needs(names: Iterable[str]) -> dict[str, Part]:
    """The parts, and all that they need, in the order of :data:`PARTS`."""
    wanted = {part for name in names for part in (name, *with_needs(PARTS[name].needs))}
    return {name: part for name, part in PARTS.items() if name in wanted}


def subject_parts(name: str) -> dict[str, Part]:
    """A part for each language, after the build."""
    subject = selection.SUBJECTS[name]
    java, python = f"junit-{name}", f"pytest-{name}"
    return with_needs(["jars"]) | {
        java: Part([junit_classes(java, subject.classes(JAVA_SOURCES))], ("java",)),
        python: Part([on_one_spark(python, "not nightly", *subject.paths())], ("jars",)),
    }


def rounds(names: Sequence[str]) -> list[dict[str, Part]]:
    """What runs one after the other: the named parts together, then each subject, then each tier."""
    return [
        with_needs(name for name in names if name in PARTS),
        *(subject_parts(name) for name in names if name in selection.SUBJECTS),
        *(with_needs(TIERS[name]) for name in names if name in TIERS),
    ]


def run_part(name: str, part: Part, after: Sequence[Future[Tally]], stopped: Event) -> Tally:
    """Waits for other parts, then runs this one and prints its line. An exception counts as a failure."""
    wait(after)
    start = time.monotonic()
    RESULTS.mkdir(parents=True, exist_ok=True)
    cpu_times = RESULTS / f"{name}.cpu"
    cpu_times.unlink(missing_ok=True)
    with (RESULTS / f"{name}.log").open("w", encoding="utf-8") as log:
        results = Results(log, cpu_times)
        tally = results.tally
        for step in part.steps:
            try:
                if not stopped.is_set():
                    step(results)
            except Exception as error:
                tally.failures.append(f"{name}: {error!r}")
    if cpu_times.exists():
        lines = cpu_times.read_text(encoding="utf-8").splitlines(keepends=True)
        lines.sort(key=lambda line: float(line.split()[0]), reverse=True)
        cpu_times.write_text("".join(lines), encoding="utf-8")
    if not stopped.is_set():
        say(
            f"{name}: {tally.passed} passed, {len(tally.failures)} failed, "
            f"{tally.skipped} skipped in {time.monotonic() - start:.0f} s"
        )
    return tally


def run_parts(parts: dict[str, Part]) -> dict[str, Tally]:
    """Runs parts side by side. Those that they need and that are not named count as done."""
    started: dict[str, Future[Tally]] = {}
    stopped = Event()
    with ThreadPoolExecutor(len(PARTS)) as pool:
        try:
            for name, part in parts.items():
                earlier = (*part.needs, *part.after)
                after = [started[other] for other in earlier if other in started]
                started[name] = pool.submit(run_part, name, part, after, stopped)
            return {name: part.result() for name, part in started.items()}
        except KeyboardInterrupt:
            stopped.set()
            end_all()
            raise


def report(ran: dict[str, Tally], began: Clocks) -> int:
    """Prints the output of the failed parts, the failures and the total. Returns the exit status."""
    for name in (name for name, tally in ran.items() if tally.failures):
        log = RESULTS / f"{name}.log"
        lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
        say("\n".join([f"== the end of {log}", *lines[-SHOWN_LINES:]]))
    failures = [failure for tally in ran.values() for failure in tally.failures]
    for failure in failures:
        say(f"FAILED {failure}")
    say(f"Finished in {Clocks.now().since(began)}")
    say(f"{sum(tally.passed for tally in ran.values())} passed, {len(failures)} failed")
    return 1 if failures else 0


def main(names: Sequence[str]) -> int:
    """Runs the named parts, subjects and tiers. Returns the exit status."""
    unknown = [name for name in names if name not in (*PARTS, *selection.SUBJECTS, *TIERS)]
    if unknown or not names:
        say(f"unknown names {unknown}: choose from these")
        say(f"subjects: {', '.join(selection.SUBJECTS)}")
        say(f"tiers: {', '.join(TIERS)}")
        say(f"parts: {', '.join(PARTS)}")
        return 2
    for name in (
        "MAKEFLAGS",
        "MAKELEVEL",
        "ARGS",
    ):  # Tests call make too, with arguments of their own.
        os.environ.pop(name, None)
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # Its threads spin at each import of NumPy.
    if sys.platform == "linux":
        # Children inherit this. A thread that wakes up then does not preempt another, which keeps CPU caches warm.
        try:
            os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
        except OSError as error:
            say(f"no batch scheduling, so the tests take longer: {error}")
    began = Clocks.now()
    say(f"Running {' '.join(names)}; the output of each part is in build/test-results")
    ran: dict[str, Tally] = {}
    for parts in rounds(names):
        ran |= run_parts({name: part for name, part in parts.items() if name not in ran})
    return report(ran, began)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
