"""Runs the engine's JMH benchmarks, and prints each job's cost relative to its floor in the same run."""

from __future__ import annotations

import json
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.harness.server import REPOSITORY


@dataclass(frozen=True)
class Cost:
    """One job's result: nanoseconds and allocated bytes per operation, and back-pressure waits per run."""

    nanos: float
    error: float
    allocated: float
    waits: float


def read(path: Path) -> dict[tuple[str, ...], Cost]:
    """All results of a run, by class, method and parameters."""
    costs = {}
    for result in json.loads(path.read_text(encoding="utf-8")):
        name = tuple(result["benchmark"].split(".")[-2:])
        parameters = tuple(str(v) for _, v in sorted(result.get("params", {}).items()))
        secondary: dict[str, Any] = result["secondaryMetrics"]
        costs[name + parameters] = Cost(
            result["primaryMetric"]["score"],
            float(result["primaryMetric"]["scoreError"]),
            secondary.get("gc.alloc.rate.norm", secondary.get("·gc.alloc.rate.norm", {})).get(
                "score", 0
            ),
            secondary.get("waits", {}).get("score", 0),
        )
    return costs


def floor_of(job: tuple[str, ...]) -> tuple[str, ...]:
    """Returns the key of a job's baseline benchmark."""
    kind, _, *parameters = job
    return ("AppendFloorBench" if kind == "AppendBench" else kind, "floor", *parameters)


def _gradle(log: Path, *arguments: str) -> str:
    """Runs Gradle and returns its output, which is also saved in ``log``."""
    command = [
        "bash",
        "-c",
        '. tools/env.sh && set -o pipefail && run_gradle -q "$@"',
        "-",
        *arguments,
    ]
    with log.open("w", encoding="utf-8") as output:
        if subprocess.run(command, cwd=REPOSITORY, stdout=output, check=False).returncode:
            raise SystemExit(f"{arguments[0]} failed: see {log}")
    return log.read_text(encoding="utf-8")


def measure(out: Path, long: bool, arguments: list[str]) -> dict[str, Any]:
    """Runs JMH with further ``arguments``, counts the lanes' table queries, and prints and returns both."""
    path = out / "jmh.json"
    length = "-f 3 -wi 3 -i 5 -w 2 -r 2" if long else "-f 1 -wi 2 -i 3 -w 500ms -r 500ms"
    options = f"{length} -foe true -prof gc -rf json -rff {path} {' '.join(arguments)}"
    _gradle(out / "jmh.log", ":questdb-sf-bench:jmh", f"-PjmhArgs={options}")
    looks = _gradle(out / "looks.log", ":questdb-sf-bench:looks")
    costs = read(path)
    lines = []
    for job, cost in costs.items():
        floor = costs.get(floor_of(job))
        if job[1] == "floor" or floor is None:
            continue
        lines.append(
            {
                "job": " ".join(job[1:]),
                "nanos": round(cost.nanos, 2),
                "floor_nanos": round(floor.nanos, 2),
                "times_floor": round(cost.nanos / floor.nanos, 2),
                "allocated_bytes": round(cost.allocated, 3),
                "waits": round(cost.waits),
            }
        )
    head = ("job", "nanos", "floor_nanos", "times_floor", "allocated_bytes", "waits")
    print(
        "".join(f"{name:>16}" if name != "job" else f"{name:<24}" for name in head), file=sys.stderr
    )
    for line in lines:
        cells = (f"{line[n]:>16}" if n != "job" else f"{line[n]:<24}" for n in head)
        print("".join(cells), file=sys.stderr)
    found = next(line for line in looks.splitlines() if line.startswith("{"))
    (out / "looks.json").write_text(found + "\n", encoding="utf-8")
    per_second: dict[str, dict[str, float]] = json.loads(found)["looks_per_second"]
    for load, rates in per_second.items():
        print(
            f"table queries, {load}: {rates['lanes_1']} per second by one lane, "
            f"{rates['lanes_64']} by 64: {rates['ratio']} times",
            file=sys.stderr,
        )
    return {"results": lines, "jmh": str(path), "looks_per_second": per_second}
