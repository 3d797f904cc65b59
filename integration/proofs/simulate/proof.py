"""Runs delivery and the driver's state against models, through random histories of faults.

The parts are ``seeds``, which must find nothing; ``planted``, in which the same histories must find each delivery
fault of ``make selftest``; and ``replay``, which compares the model with the server of ``SERVER=real``. A failure is
printed with the shortest history that has it. ``--trace`` prints all that happens in one seed or history.

The part ``driver`` runs the seeds and the faults of the driver's simulation. With ``--only driver``, ``--trace`` takes
one of those seeds.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path

from integration.proofs import runner
from integration.proofs.selftest.faults import FAULTS, Fault
from integration.proofs.selftest.proof import WITH_ENVIRONMENT, build_tool, plant
from integration.proofs.simulate.faults import DRIVER_FAULTS
from tests.harness import servers
from tests.harness.reports import REPOSITORY, say

PARTS = ("seeds", "planted", "replay", "driver")
CORES = os.cpu_count() or 1
MAX_FAILURES = 10


@cache
def classpath(module: str) -> str:
    """Compiles a module and its tests. Returns the tests' class path."""
    made = build_tool("run_gradle", "-q", f":questdb-sf-{module}:printTestClassPath")
    if made.returncode:
        raise SystemExit(f"the tests of {module} do not compile:\n{made.stdout}{made.stderr}")
    return made.stdout.splitlines()[-1]


@dataclass(frozen=True)
class Simulator:
    """One of the two simulations.

    :param prefix: of its keys ``seeds``, ``planted`` and ``caught``
    :param seeds: how many run by default, and at most for each fault
    :param failures: the keys that must be 0
    """

    module: str
    main_class: str
    prefix: str
    seeds: int
    failures: tuple[str, ...]
    faults: tuple[Fault, ...]

    def run(self, *words: object, faulty: Path | None = None) -> str:
        """Runs the main class, perhaps behind faulty classes, and returns what it prints."""
        path = os.pathsep.join(str(part) for part in (faulty, classpath(self.module)) if part)
        options = ("-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", path)
        command = [*WITH_ENVIRONMENT, "java", *options, self.main_class, *map(str, words)]
        return subprocess.run(
            command, cwd=REPOSITORY, stdout=subprocess.PIPE, text=True, check=True
        ).stdout

    def report(self, *words: object, faulty: Path | None = None) -> tuple[str, dict[str, int]]:
        """Returns the failures that the simulator describes, and the counts in its last line."""
        text, _, counts = self.run(*words, faulty=faulty).rstrip().rpartition("\n")
        return text, json.loads(counts)


ENGINE = Simulator(
    module="engine",
    main_class="org.questdbsf.sim.Simulate",
    prefix="",
    seeds=100_000,
    failures=("lost", "altered", "doubled_without_cause", "stale", "stuck"),
    faults=tuple(fault for fault in FAULTS if fault.simulated),
)
DRIVER = Simulator(
    module="spark",
    main_class="org.questdbsf.spark.sim.SimulateDriver",
    prefix="driver_",
    seeds=20_000,
    failures=("false_green", "false_alarms", "disagreeing", "unbounded"),
    faults=DRIVER_FAULTS,
)


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="these parts")
    parser.add_argument("--seeds", type=int, default=ENGINE.seeds, help="how many of delivery")
    parser.add_argument(
        "--driver-seeds", type=int, default=DRIVER.seeds, help="how many of the driver"
    )
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument(
        "--fault", action="append", help="only faults whose name contains this text; repeatable"
    )
    parser.add_argument("--histories", type=int, default=40, help="how many to replay")
    parser.add_argument("--trace", metavar="SEED|FILE", help="only print this history's events")


def prove(run: runner.Run) -> None:
    options = run.options
    if options.trace:
        say((DRIVER if options.only == ["driver"] else ENGINE).run("trace", options.trace))
        return
    parts = (
        ("seeds", partial(seeds, run, ENGINE, options.seeds)),
        ("planted", partial(planted, run, ENGINE)),
        ("replay", partial(replay, run)),
        ("driver", partial(seeds, run, DRIVER, options.driver_seeds)),
        ("driver", partial(planted, run, DRIVER)),
    )
    for name, part in parts:
        if name in options.only:
            run.verdict.attempt(name, part)


def seeds(run: runner.Run, simulator: Simulator, count: int) -> None:
    """Deals the seeds out to the cores. Each count is a number of seeds."""
    first, done = run.options.first, f"{simulator.prefix}seeds"
    run.verdict.none_of(*simulator.failures)
    run.verdict.at_least({done: count})
    classpath(simulator.module)  # before the threads, so that Gradle runs once

    def share(core: int) -> tuple[str, dict[str, int]]:
        start, end = (first + count * border // CORES for border in (core, core + 1))
        return simulator.report("seeds", start, end - start, MAX_FAILURES)

    total: Counter[str] = Counter()
    with ThreadPoolExecutor(CORES) as pool:
        for failures, counts in pool.map(share, range(CORES)):
            total.update(counts)
            if failures:
                say(failures)
    run.verdict.add({key: total.pop(key) for key in (done, *simulator.failures)})
    for key, reached in sorted(total.items()):
        say(f"{reached:8}  {key}")
    if unreached := [key for key, reached in total.items() if not reached]:
        run.verdict.fail(f"no seed has reached {', '.join(unreached)}")


def planted(run: runner.Run, simulator: Simulator) -> None:
    """Plants each chosen fault in a copy of its source file, and runs seeds until one fails."""
    texts = run.options.fault or [""]
    chosen = [
        fault
        for fault in (*ENGINE.faults, *DRIVER.faults)
        if any(text in fault.name for text in texts)
    ]
    faults = [fault for fault in chosen if fault in simulator.faults]
    if chosen and not faults:
        return
    prefix, path = simulator.prefix, classpath(simulator.module)
    run.verdict.figures[f"{prefix}planted"] = len(faults)
    run.verdict.at_least({f"{prefix}caught": max(1, len(faults))})

    def search(number: int, fault: Fault) -> str:
        classes = plant([fault], run.work / f"{prefix}fault-{number}", path)
        return simulator.report("seeds", 0, simulator.seeds, 1, faulty=classes)[0]

    with ThreadPoolExecutor(CORES) as pool:
        for fault, found in zip(faults, pool.map(search, range(len(faults)), faults), strict=True):
            run.verdict.add({f"{prefix}caught": bool(found)})
            say(f"{'caught' if found else 'NOT CAUGHT'}: {fault.name}\n{found}")


def replay(run: runner.Run) -> None:
    if servers.kind() != "real":
        say("The model is compared only with SERVER=real.")
        run.verdict.at_most({"differing": 0})
        return
    run.verdict.none_of("differing")
    run.verdict.at_least({"replayed_on_real": run.options.histories})
    differences, counts = ENGINE.report("replay", run.server().addr, run.options.histories)
    if differences:
        say(differences)
    run.verdict.add(counts)
