"""Runs the manual's job from Kafka on each platform, through kills, and compares every message."""

from __future__ import annotations

import argparse
import os
import shutil
import time
from collections.abc import Iterable
from pathlib import Path

from integration.proofs.clusters import kubernetes, machine, software
from integration.proofs.clusters.cloud import Cloud
from integration.proofs.clusters.first_job import FirstJob
from integration.proofs.clusters.messages import Mismatches
from integration.proofs.clusters.scenarios import Kafka, Kubernetes, Platform, Yarn
from integration.proofs.clusters.whole_job import WholeJob
from integration.proofs.runner import Run
from tests.harness import servers
from tests.harness.reports import say

PLATFORMS: dict[str, type[Platform]] = {
    "kafka": Kafka,
    "view": FirstJob,
    "job": WholeJob,
    "yarn": Yarn,
    "kubernetes": Kubernetes,
    "cloud": Cloud,
}
SCENARIOS = [f"{name}-{one}" for name, kind in PLATFORMS.items() for one in kind.scenarios]
BARS = {"real_time_p50_millis": 100, "backlog_transactions": 200}
"""They hold on idle cores, so a miss is reported and does not fail the run."""


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("platform", nargs="?", choices=list(PLATFORMS))
    parser.add_argument("--scenario", action="append", choices=SCENARIOS)


def obstacle(options: argparse.Namespace) -> str | None:
    chosen = _chosen(options)
    why = cannot_run(chosen) if chosen else "no such scenario is on that platform"
    return why and f"cannot run: {why}"


def cannot_run(platforms: Iterable[str]) -> str | None:
    """Says why these platforms cannot run here, or returns None."""
    if servers.kind() == "image":
        return "a container is outside the run's namespaces: set QUESTDB_JAR"
    if {"kubernetes", "cloud"} & set(platforms) and not shutil.which("micromamba"):
        return "micromamba, which installs Kubernetes and SeaweedFS from conda-forge, is not on the path"
    return machine.obstacle() or (kubernetes.obstacle() if "kubernetes" in platforms else None)


def prove(run: Run) -> None:
    """Downloads what each platform needs, and runs it in new namespaces."""
    chosen = _chosen(run.options)
    run.verdict.none_of(*Mismatches().counts())
    run.verdict.at_least({"scenarios": sum(map(len, chosen.values()))})
    for name in chosen:
        common = (software.kafka, software.kafka_source, software.user_environment)
        for download in (*common, *PLATFORMS[name].downloads):
            download()
        launcher = [*machine.ENCLOSED, *PLATFORMS[name].launcher]
        with kubernetes.cgroups_removed():
            run.verdict.add(run.apart(name, launcher=launcher, environment=_environment()))
    for figure, bar in BARS.items():
        if (value := run.verdict.figures.setdefault(figure, None)) is not None:
            say(f"{figure}: {value}, {'under' if value < bar else 'NOT under'} {bar}")


def prove_part(run: Run) -> None:
    """Runs the scenarios of one platform."""
    name, began = run.work.name, time.monotonic()
    platform = PLATFORMS[name](machine.Machine(run.work))
    say(f"{name}: ready in {time.monotonic() - began:.0f} s")
    found = Mismatches()
    for done, scenario in enumerate(_chosen(run.options)[name], 1):
        began = time.monotonic()
        steps = getattr(platform, scenario.removeprefix(f"{name}-").replace("-", "_"))
        steps()
        found |= platform.judge()
        topic = platform.stream.topic
        say(
            f"{scenario}: {steps.__doc__} {len(topic.rides)} rows and {len(topic.malformed)} letters"
            f" compared after {time.monotonic() - began:.0f} s"
        )
        for kind, places in vars(found).items():
            if places:
                say(f"  {kind}: {len(places)}, such as partition and offset {sorted(places)[:3]}")
        run.verdict.figures |= {"scenarios": done, **found.counts(), **platform.figures}


def _chosen(options: argparse.Namespace) -> dict[str, list[str]]:
    """The scenarios by platform."""
    chosen: dict[str, list[str]] = {}
    for scenario in options.scenario or SCENARIOS:
        name = scenario.partition("-")[0]
        if options.platform in (None, name):
            chosen.setdefault(name, []).append(scenario)
    return chosen


def _environment() -> dict[str, str]:
    """The job must find only the wheel, and behave the same outside UTC."""
    theirs = (
        "PYSPARK_",
        "PYTHON",
        "SPARK_",
        "HADOOP_",
        "AWS_",
        "QDB_CLIENT",
        "QUESTDB_ADDR",
        "JDK_JAVA_OPTIONS",
    )
    environment = {key: value for key, value in os.environ.items() if not key.startswith(theirs)}
    environment.setdefault("JAVA_HOME", str(Path(shutil.which("java") or "").resolve().parents[1]))
    return environment | {
        "TZ": "Asia/Kathmandu",
        "LC_ALL": "C.UTF-8",
        "AWS_EC2_METADATA_DISABLED": "true",
    }
