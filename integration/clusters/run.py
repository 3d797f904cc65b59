"""``make clusters``: runs the manual's job from Kafka on each platform, through kills, and compares every message."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from integration.clusters import kubernetes, machine, software
from integration.clusters.cloud import Cloud
from integration.clusters.scenarios import Kafka, Kubernetes, Platform, Yarn
from integration.clusters.verdict import Verdict
from tests.harness import servers
from tests.harness.server import REPOSITORY

PLATFORMS: dict[str, type[Platform]] = {
    "kafka": Kafka,
    "yarn": Yarn,
    "kubernetes": Kubernetes,
    "cloud": Cloud,
}
SCENARIOS = [f"{name}-{one}" for name, kind in PLATFORMS.items() for one in kind.scenarios]
BARS = {"real_time_p50_millis": 100, "backlog_transactions": 200}
"""They hold on idle cores, so a miss is reported and does not fail the run."""


def say(text: str) -> None:
    """Prints a line at once."""
    print(text, flush=True)


def inside(name: str, chosen: Sequence[str], work: Path) -> None:
    """Runs the scenarios of one platform, in its namespaces. Keeps ``result.json`` up to date."""
    began = time.monotonic()
    platform = PLATFORMS[name](machine.Machine(work))
    say(f"{name}: ready in {time.monotonic() - began:.0f} s")
    verdict = Verdict()
    for done, scenario in enumerate(chosen, 1):
        began = time.monotonic()
        steps = getattr(platform, scenario.removeprefix(f"{name}-").replace("-", "_"))
        steps()
        verdict |= platform.judge()
        topic = platform.stream.topic
        say(
            f"{scenario}: {steps.__doc__} {len(topic.rides)} rows and {len(topic.malformed)} letters"
            f" compared after {time.monotonic() - began:.0f} s"
        )
        for kind, places in vars(verdict).items():
            if places:
                say(f"  {kind}: {len(places)}, such as partition and offset {sorted(places)[:3]}")
        result = {"scenarios": done, **verdict.counts(), **platform.figures}
        (work / "result.json").write_text(json.dumps(result), encoding="utf-8")


def enclose(name: str, chosen: Sequence[str]) -> dict[str, Any]:
    """Downloads what a platform needs, and runs it in new namespaces. A failed run leaves its files."""
    common = (software.kafka, software.kafka_source, software.user_environment)
    for download in (*common, *PLATFORMS[name].downloads):
        download()
    work = REPOSITORY / "build/clusters-run" / name
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir(parents=True)
    # The job must find only the wheel, and behave the same outside UTC.
    theirs = ("PYSPARK_", "PYTHON", "SPARK_", "HADOOP_", "AWS_", "QDB_CLIENT", "JDK_JAVA_OPTIONS")
    environment = {key: value for key, value in os.environ.items() if not key.startswith(theirs)}
    environment |= {
        "TZ": "Asia/Kathmandu",
        "LC_ALL": "C.UTF-8",
        "AWS_EC2_METADATA_DISABLED": "true",
    }
    environment.setdefault("JAVA_HOME", str(Path(shutil.which("java") or "").resolve().parents[1]))
    run = [sys.executable, "-m", "integration.clusters.run", name, f"--inside={work}"]
    run = [*PLATFORMS[name].launcher, *run]
    run += [f"--scenario={scenario}" for scenario in chosen]
    with kubernetes.cgroups_removed():
        subprocess.run([*machine.ENCLOSED, *run], cwd=REPOSITORY, env=environment, check=False)
    file = work / "result.json"
    result: dict[str, Any] = json.loads(file.read_bytes()) if file.exists() else {}
    if holds(result, len(chosen)):
        shutil.rmtree(work)
    else:
        say(f"{name}: failed; its files are in {work}")
    return result


def holds(result: dict[str, Any], scenarios: int) -> bool:
    """Whether all scenarios ran and no message went wrong."""
    return result.get("scenarios") == scenarios and not any(map(result.get, Verdict().counts()))


def obstacle(platforms: Sequence[str]) -> str | None:
    """Says why these platforms cannot run here, or returns None."""
    if servers.kind() == "image":
        return "a container is outside the run's namespaces: set QUESTDB_JAR"
    if {"kubernetes", "cloud"} & set(platforms) and not shutil.which("micromamba"):
        return "micromamba, which installs Kubernetes and SeaweedFS from conda-forge, is not on the path"
    return machine.obstacle() or (kubernetes.obstacle() if "kubernetes" in platforms else None)


def main(words: Sequence[str]) -> int:
    """Runs the chosen scenarios. Returns the exit status."""
    parser = argparse.ArgumentParser(prog="make clusters", description=__doc__)
    parser.add_argument("platform", nargs="?", choices=list(PLATFORMS))
    parser.add_argument("--scenario", action="append", choices=SCENARIOS)
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args(words)
    if arguments.inside:
        inside(arguments.platform, arguments.scenario, arguments.inside)
        return 0
    chosen: dict[str, list[str]] = {}
    for scenario in arguments.scenario or SCENARIOS:
        name = scenario.partition("-")[0]
        if arguments.platform in (None, name):
            chosen.setdefault(name, []).append(scenario)
    if why := obstacle(list(chosen)) if chosen else "no such scenario is on that platform":
        parser.error(f"cannot run: {why}")
    total = Counter({"scenarios": 0, **Verdict().counts()})
    for name, scenarios in chosen.items():
        total.update(enclose(name, scenarios))
    result: dict[str, Any] = dict(total)
    for figure, bar in BARS.items():
        if (value := result.pop(figure, None)) is not None:
            say(f"{figure}: {value}, {'under' if value < bar else 'NOT under'} {bar}")
    say(json.dumps(result | {"real_time_p50_millis": total.get("real_time_p50_millis")}))
    return 0 if holds(result, sum(map(len, chosen.values()))) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
