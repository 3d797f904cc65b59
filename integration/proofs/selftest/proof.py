"""Injects faults into the engine and checks that the tests detect them.

Each fault is applied to a copy of one source file under ``build/proofs/selftest``. The compiled classes replace the
originals in copies of the jars (kill runs, scenarios, demo, drops, fit) or precede them on the class path (JUnit).
Nothing else changes. Every proof (test run) must first pass without a fault, then fail with each fault that lists it.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import Any

from integration.proofs import runner
from integration.proofs.kills import proof as kills
from integration.proofs.kills.scenario import Plan
from integration.proofs.selftest.faults import (
    FAULTS,
    Demo,
    Drops,
    Fault,
    Fit,
    JUnit,
    Proof,
    Scenario,
)
from tests.harness import processes
from tests.harness.reports import REPOSITORY, say
from tests.harness.server import ServerProcess

PACKAGE = REPOSITORY / "python/src/questdb_sf"
WORK = runner.WORK / "selftest"
WITH_ENVIRONMENT = ("bash", "-c", '. "$0" && "$@"', str(REPOSITORY / "tools/env.sh"))
KILL_PATIENCE = 300
PROGRAM_PATIENCE = 1200
"""For the demo, a scenario, a sample or a run of JUnit. Only a hang should reach it."""
TEST_SECONDS = 90
"""How long a JUnit test may take. With a fault, some tests never end."""
EVENT_SECONDS = 15
"""How long a JUnit test waits for an event. With a fault, some events never come."""


class NotPlanted(Exception):
    """A fault no longer matches the source, or does not compile."""


class NoVerdict(Exception):
    """A proof failed without finding wrong rows, so the result is inconclusive."""


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--fault", action="append", help="only faults whose name contains this text; repeatable"
    )
    parser.add_argument("--list", action="store_true", help="only list the faults")


def prove(run: runner.Run) -> None:
    texts = run.options.fault or [""]
    faults = [fault for fault in FAULTS if any(text in fault.name for text in texts)]
    run.verdict.figures["planted"] = 0 if run.options.list else len(faults)
    if run.options.list:
        say("\n".join(fault.name for fault in faults))
    else:
        run.verdict.at_least({"caught": max(1, len(faults))})
        Selftest(run).run(faults)


class Selftest:
    """One selftest run. Its server starts on first use."""

    def __init__(self, run: runner.Run) -> None:
        self._run, self._verdict = run, run.verdict
        self._server: ServerProcess | None = None
        self._classpath = engine_tests()

    def run(self, faults: Sequence[Fault]) -> None:
        """Runs all baselines, then all faults."""
        for proof in baselines(faults):
            self._verdict.attempt(f"{label(proof)} without a fault", partial(self._baseline, proof))
        for fault in faults:
            self._verdict.attempt(fault.name, partial(self._catch, fault))

    def _baseline(self, proof: Proof) -> None:
        if failure := self._failure(proof, None):
            self._verdict.fail(f"{label(proof)} fails without a fault: {failure}")

    def _catch(self, fault: Fault) -> None:
        classes = plant(
            [fault], WORK / re.sub(r"[^a-z]+", "-", fault.name.lower()), self._classpath
        )
        failures = {label(proof): self._failure(proof, classes) for proof in fault.proofs}
        caught = all(failures.values())
        self._verdict.add({"caught": caught})
        say(f"{'caught' if caught else 'NOT CAUGHT':10}  {fault.name}")
        for name, failure in failures.items():
            say(f"            {name}: {failure or 'passes'}")
        if not caught:
            self._verdict.fail(f"not caught: {fault.name}")

    def _failure(self, proof: Proof, classes: Path | None) -> str | None:
        """Runs a proof with or without faulty classes. Returns a description of the failure, or None if it passed.

        :raises NoVerdict: if the result is inconclusive
        """
        if isinstance(proof, JUnit):
            return junit(proof, self._classpath, classes)
        package = None if classes is None else variant(classes)
        if isinstance(proof, Demo):
            return demo(package)
        if isinstance(proof, Scenario):
            return scenario(proof, package)
        if isinstance(proof, Drops):
            options = [f"--rounds={proof.rounds}", f"--seed={proof.seed}", "--fail-fast"]
            return sample(proof, ["drops", *options], package)
        if isinstance(proof, Fit):
            options = [f"--cases={proof.cases}", f"--seed={proof.seed}"]
            return sample(proof, ["fit", *options], package)
        return self._kill(proof, package)

    def _kill(self, plan: Plan, package: Path | None) -> str | None:
        if self._server is None:
            self._server = self._run.server()
        outcome = kills.one(plan, self._server, WORK / "kills", KILL_PATIENCE, package)
        if outcome.good:
            return None
        return wrong_rows(plan, asdict(outcome), outcome.problem or "")


def plant(faults: Iterable[Fault], root: Path, classpath: str) -> Path:
    """Applies one fault per file and compiles the copies under ``root``. Returns the class directory.

    :raises NotPlanted: if a fault no longer matches the source, or does not compile
    """
    classes, sources = root / "classes", root / "src"
    classes.mkdir(parents=True)
    sources.mkdir()
    for fault in faults:
        text = (REPOSITORY / fault.file).read_text(encoding="utf-8")
        if text.count(fault.old) != 1:
            raise NotPlanted(
                f"{fault.file} contains the snippet {text.count(fault.old)} times, expected once"
            )
        faulty = text.replace(fault.old, fault.new)
        (sources / Path(fault.file).name).write_text(faulty, encoding="utf-8")
    made = build_tool(
        "javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC",
        "-nowarn", "--release", "17", "-proc:none", "-encoding", "UTF-8", "-d", str(classes),
        "-cp", classpath, *map(str, sources.iterdir()),
    )  # fmt: skip
    if made.returncode:
        raise NotPlanted(f"it does not compile: {made.stderr}")
    return classes


def wrong_rows(proof: Proof, told: Mapping[str, Any], problem: str) -> str:
    """Formats the counts of wrong rows. Raises :class:`NoVerdict` with ``problem`` if there are none."""
    names = ("lost", "altered", "unexpected_duplicates", "stranded", "differing")
    counts = {name: told[name] for name in names if name in told}
    if not any(counts.values()):
        raise NoVerdict(f"{label(proof)} failed, and no row was wrong: {problem[-500:]}")
    return ", ".join(f"{name.replace('_', ' ')} {count}" for name, count in counts.items())


def baselines(faults: Sequence[Fault]) -> list[Proof]:
    """Returns the distinct proofs, with all JUnit classes merged to run in one JVM."""
    proofs: list[Proof] = []
    classes: list[str] = []
    for proof in (proof for fault in faults for proof in fault.proofs):
        if isinstance(proof, JUnit):
            classes += [name for name in proof.classes if name not in classes]
        elif proof not in proofs:
            proofs.append(proof)
    return [*([JUnit(tuple(classes))] if classes else []), *proofs]


def label(proof: Proof) -> str:
    """Returns a proof's display name."""
    if isinstance(proof, JUnit):
        return "JUnit " + " ".join(name.rsplit(".", 1)[1] for name in proof.classes)
    if isinstance(proof, Demo):
        return "demo"
    if isinstance(proof, Scenario):
        return f"integration {proof.name} {proof.commit_on}"
    if isinstance(proof, Drops):
        return f"{proof.rounds} rounds of drops"
    if isinstance(proof, Fit):
        return f"{proof.cases} cases of fit"
    return f"kill run {proof.scenario} {proof.mode}"


def build_tool(*command: str) -> subprocess.CompletedProcess[str]:
    """Runs a command with the JDK and shell functions from tools/env.sh."""
    return subprocess.run(
        [*WITH_ENVIRONMENT, *command],
        cwd=REPOSITORY,
        capture_output=True,
        text=True,
        check=False,
    )


def engine_tests() -> str:
    """Compiles the engine and its tests. Returns the tests' class path."""
    made = build_tool("run_gradle", "-q", ":questdb-sf-engine:printTestClassPath")
    if made.returncode:
        raise SystemExit(f"the engine's tests do not compile:\n{made.stdout}{made.stderr}")
    return made.stdout.splitlines()[-1]


def junit(proof: JUnit, classpath: str, classes: Path | None) -> str | None:
    """Runs engine tests with the faulty classes first on the class path."""
    path = classpath if classes is None else f"{classes}{os.pathsep}{classpath}"
    temporary = WORK / "tmp"
    temporary.mkdir(exist_ok=True)
    status, output = bounded(
        [
            *WITH_ENVIRONMENT, "java", f"@{REPOSITORY}/tools/gradle/test-jvm.options", "-Xmx1g",
            f"-Djava.io.tmpdir={temporary}", "-Dquestdbsf.testserver.noConsole=true",
            f"-Dquestdbsf.test.waitSeconds={EVENT_SECONDS}",
            f"-Djunit.jupiter.execution.timeout.default={TEST_SECONDS}s",
            f"-Dorg.slf4j.simpleLogger.logFile={WORK / 'junit-log.txt'}", "-cp", path,
            "org.junit.platform.console.ConsoleLauncher", "execute", "--disable-banner",
            "--disable-ansi-colors", "--details=summary", "--fail-if-no-tests",
            *(part for name in proof.classes for part in ("--select-class", name)),
        ],
        REPOSITORY / "jvm/engine",
        {},
        PROGRAM_PATIENCE,
    )  # fmt: skip
    if status is None:
        raise NoVerdict(f"{label(proof)}: not done within {PROGRAM_PATIENCE} s")
    if status == 0:
        return None
    failed = re.search(r"\[\s*(\d+) tests failed", output)
    if failed is None or failed.group(1) == "0":
        raise SystemExit(f"JUnit did not run: {output[-3000:]}")
    names = sorted(
        set(re.findall(r"MethodSource \[className = '[\w.]*\.(\w+)', methodName = '(\w+)'", output))
    )
    return f"{failed.group(1)} failed: {', '.join('.'.join(name) for name in names)}"


def variant(classes: Path) -> Path:
    """Copies ``questdb_sf`` with the faulty classes in its jars. Returns the directory to put on PYTHONPATH."""
    package = classes.parent / "python"
    if package.exists():
        return package
    shutil.copytree(
        PACKAGE, package / PACKAGE.name, ignore=shutil.ignore_patterns("jars", "__pycache__")
    )
    jars = package / PACKAGE.name / "jars"
    jars.mkdir()
    faulty = {str(path.relative_to(classes)): path for path in classes.rglob("*.class")}
    for kind in ("bundle", "standalone"):
        (jar,) = (PACKAGE / "jars").glob(f"questdb-sf-{kind}-*.jar")
        replace_classes(jar, faulty, jars / jar.name)
    (server,) = (PACKAGE / "jars").glob("questdb-sf-testserver-*.jar")
    (jars / server.name).symlink_to(server)  # the demo starts it
    return package


def replace_classes(jar: Path, faulty: Mapping[str, Path], target: Path) -> None:
    """Copies a jar, with faulty classes in place of its own."""
    with zipfile.ZipFile(jar) as old, zipfile.ZipFile(target, "w") as new:
        missing = set(faulty) - set(old.namelist())
        if missing:
            raise NotPlanted(f"{jar} has no {sorted(missing)}: run `make build`")
        for name, path in faulty.items():
            new.write(path, name)
        for entry in old.infolist():
            if entry.filename not in faulty:
                new.writestr(entry, old.read(entry))


def demo(package: Path | None) -> str | None:
    """Runs the demo as a user does."""
    path = {} if package is None else {"PYTHONPATH": str(package)}
    status, output = bounded(
        [sys.executable, "examples/demo/run.py"], REPOSITORY, path, PROGRAM_PATIENCE
    )
    if status is None:
        raise NoVerdict(f"the demo was not done within {PROGRAM_PATIENCE} s")
    if status == 0:
        return None
    lines = output.strip().splitlines()
    if not lines or not lines[-1].startswith("{"):
        raise NoVerdict(f"the demo ended with {status}: {lines[-1] if lines else ''}")
    told = json.loads(lines[-1])
    return ", ".join(
        f"{name} {told[name]}" for name in ("rows_read", "rows_in_questdb", "differing")
    )


def scenario(proof: Scenario, package: Path | None) -> str | None:
    """Runs one scenario of the integration tests."""
    found = WORK / "integration.json"
    found.unlink(missing_ok=True)
    environment = {"QUESTDB_SF_REPORT": str(found)}
    if package is not None:
        environment["PYTHONPATH"] = str(package)
    chosen = [
        "-k",
        f"{proof.name} and {proof.commit_on}",
        "integration/proofs/container/test_container.py",
    ]
    status, output = bounded(
        [sys.executable, "-m", "pytest", "-q", *chosen], REPOSITORY, environment, PROGRAM_PATIENCE
    )
    if status is None:
        raise NoVerdict(f"{label(proof)}: not done within {PROGRAM_PATIENCE} s")
    if status == 0:
        return None
    lines = json.loads(found.read_text(encoding="utf-8")) if found.exists() else []
    if status != 1 or not lines:
        raise SystemExit(f"the integration test did not run: {output[-3000:]}")
    errors = [text for text in output.splitlines() if text.startswith("E  ")]
    return wrong_rows(proof, lines[0], "\n".join(errors))


def sample(proof: Drops | Fit, words: Sequence[str], package: Path | None) -> str | None:
    """Runs a part of ``make drops`` or ``make fit``. ``words`` are its name and arguments."""
    path = {} if package is None else {"PYTHONPATH": str(package)}
    if isinstance(proof, Drops):  # only QuestDB 10.0 acknowledges rows that it discards
        path["QUESTDB_SF_TESTSERVER_LIKE"] = "10.0"
    status, output = bounded(
        [sys.executable, "-m", "integration.proofs", *words], REPOSITORY, path, PROGRAM_PATIENCE
    )
    if status is None:
        raise NoVerdict(f"{label(proof)}: not done within {PROGRAM_PATIENCE} s")
    if status == 0:
        return None
    told = [line for line in output.splitlines() if line.startswith("{")]
    if not told:
        raise NoVerdict(f"{label(proof)} ended with {status}: {output[-3000:]}")
    return wrong_rows(proof, json.loads(told[-1]), output)


def bounded(
    command: Sequence[str], folder: Path, environment: dict[str, str], seconds: float
) -> tuple[int | None, str]:
    """Returns a program's exit status, or None if the time ran out, and its output."""
    return processes.bounded(command, WORK / "last.log", seconds, environment, folder)
