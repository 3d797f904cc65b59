"""Tests one jar on every Spark version: writes 100,000 rows of every type by batch and stream, then verifies them.

Each version uses the wheel in ``build/venvs/VERSION``, and all must use an identical jar. Every value is read back over
SQL and through Spark, and compared with the source. Each version also pushes a filter, uses the catalog and shows the
tab in its UI. The Spark of ``.venv`` then reads and uses the catalog over Spark Connect.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from integration.proofs.runner import Run
from integration.proofs.versions import job
from integration.proofs.versions.job import COLUMNS, LIMIT_SECONDS
from tests.harness.ports import connect_port_held
from tests.harness.reports import REPOSITORY, say
from tests.harness.server import ServerProcess
from tests.harness.servers import scriptable
from tests.harness.ways import differences

VERSIONS = ("3.5.0", "3.5", "4.0", "4.1", "4.2", "4.3")
CONNECT = "connect"


@dataclass
class Outcome:
    """The result for one Spark version."""

    version: str
    spark: str = ""
    jar: str = ""
    rows: dict[str, int] = field(default_factory=dict)
    differing: dict[str, int] = field(default_factory=dict)
    refusals: int = 0
    read_and_catalog: bool = False
    problems: list[str] = field(default_factory=list)


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("versions", nargs="*", help=f"any of {', '.join(VERSIONS)}; default: all")
    parser.add_argument("--rows", type=int, default=100_000)


def obstacle(options: argparse.Namespace) -> str | None:
    unknown = sorted(set(options.versions) - set(VERSIONS))
    return f"no such version: {', '.join(unknown)}" if unknown else None


def prove(run: Run) -> None:
    """All versions share one server, and each gets its own tables."""
    verdict, server, total = run.verdict, run.server(), run.options.rows
    writers, connect = (
        [Outcome(name) for name in run.options.versions or VERSIONS],
        Outcome(CONNECT),
    )
    for outcome in writers:
        verdict.attempt(outcome.version, partial(one, outcome, server, total, run.work))
    verdict.attempt(
        CONNECT, partial(over_connect, connect, server, total, run.work, writers[-1].version)
    )
    outcomes = [*writers, connect]
    for outcome in outcomes:
        for problem in outcome.problems:
            verdict.fail(f"{outcome.version}: {problem}")
    verdict.at_most({"jars": 1})
    verdict.figures |= {
        "versions": {o.version: o.spark for o in writers},
        "rows": total,
        "columns": len(COLUMNS),
        "rows_read_back": {o.version: o.rows for o in writers},
        "differing": sum(sum(o.differing.values()) for o in outcomes),
        "jars": len({o.jar for o in outcomes if o.jar}),
        "refusals_in_handlers": {o.version: o.refusals for o in writers},
        "read_and_catalog": {o.version: o.read_and_catalog for o in outcomes},
    }


def application(outcome: Outcome, python: Path, part: str, task: dict[str, str]) -> Any:
    """Runs a part of the job in a Python, records what all parts report, and returns the report."""
    Path(task["work"]).mkdir()
    ran = subprocess.run(
        [python, job.__file__, part, json.dumps(task)],
        cwd=task["work"],
        capture_output=True,
        text=True,
        timeout=LIMIT_SECONDS,
        check=False,
    )
    if ran.returncode:
        raise RuntimeError(f"exit status {ran.returncode}: {ran.stderr[-3000:]}")
    said = json.loads(ran.stdout.splitlines()[-1])
    outcome.spark, outcome.jar = said["spark"], said["jar"]
    outcome.read_and_catalog = not said["problems"]
    outcome.problems += said["problems"][:5]
    return said


def over_connect(
    outcome: Outcome, server: ServerProcess, total: int, work: Path, writer: str
) -> None:
    """Reads the table that the version ``writer`` wrote. Only ``.venv`` has the client of Spark Connect."""
    say("Spark Connect: read and catalog")
    task = {"rows": str(total), "work": str(work / CONNECT), "port": str(server.port)}
    task["batch"] = f"batch_{writer.replace('.', '_')}"
    with connect_port_held():
        application(outcome, Path(sys.executable), "connect", task)


def one(outcome: Outcome, server: ServerProcess, total: int, work: Path) -> None:
    """Writes with one version, in its own Python, and compares both tables."""
    python = REPOSITORY / "build/venvs" / outcome.version / "bin/python"
    if not python.exists():
        raise FileNotFoundError(f"{python} is missing: run `make test-versions`")
    say(f"Spark {outcome.version}: {total:,} rows by batch and by stream, read and catalog")
    name = outcome.version.replace(".", "_")
    tables = {"batch": f"batch_{name}", "stream": f"stream_{name}"}
    task = {"rows": str(total), "work": str(work / outcome.version), "addr": server.addr, **tables}
    task |= {"refused": f"refused_{name}", "port": str(server.port)}
    said = application(outcome, python, "write", task)
    if not f"{outcome.spark}.".startswith(f"{outcome.version}."):
        outcome.problems.append(f"that was Spark {outcome.spark}")
    outcome.refusals = said["refusals"]
    if said["refusals"] != int(scriptable()) or said["counted"] != total:
        outcome.problems.append(f"handlers and counters: {said}")
    if said["shown"] != [total, True]:
        outcome.problems.append(f"Spark's UI: {said}")
    for way, table in tables.items():
        found = differences(server, table, COLUMNS, total)
        outcome.rows[way] = server.count(table)
        outcome.differing[way] = len(found)
        outcome.problems += [f"{way}: {difference}" for difference in found[:5]]
