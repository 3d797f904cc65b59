"""``make crowd``: runs three streams against a server that accepts 16 connections, and against one that accepts 256.

Only a real server enforces its limit. Against the test server, the run still shows the connections that the sink opens.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from integration.crowd import streams
from tests.harness import class_archives
from tests.harness.spark import fast_settings, session

LIMIT, BASELINE, BAR = 16, 256, 1.5
CLUSTERS = {"executors": (6, 1), "lanes": (1, 64)}
"""The number of executors, and the cores of each."""


def measure(cluster: str, batches: int, work: Path) -> dict[str, Any]:
    """Starts a cluster, and runs the streams three times."""
    import pyspark

    executors, cores = CLUSTERS[cluster]
    os.environ["SPARK_HOME"] = str(Path(pyspark.__file__).parent)
    settings = {"spark.master": f"local-cluster[{executors},{cores},1024]", **fast_settings()}
    spark = session("crowd", work, settings=settings | {"spark.ui.enabled": "false"})
    # JVMs get faster as they warm up, so the baseline comes last, where that counts against the limit.
    runs = {"restart": (LIMIT, True), "limit": (LIMIT, False), "baseline": (BASELINE, False)}
    found = {}
    try:
        for name, (limit, restart) in runs.items():
            found[name] = streams.run(
                spark,
                work / name,
                limit=limit,
                tasks=executors * cores,
                batches=batches,
                restart=restart,
            )
            print(f"{cluster}, {name}: {vars(found[name])}", flush=True)
    finally:
        spark.stop()
    limited = (found["restart"], found["limit"])
    return {
        "batch_vs_unlimited": round(
            found["limit"].batch_millis / found["baseline"].batch_millis, 2
        ),
        "peak_connections": max(outcome.peak_connections for outcome in limited),
        "others_refused": sum(outcome.others_refused for outcome in limited),
        "lost": sum(outcome.lost for outcome in found.values()),
        "twice": found["limit"].twice + found["baseline"].twice,
    }


def _in_own_process(cluster: str, batches: int) -> dict[str, Any]:
    """A Python process has one JVM, and so one master."""
    command = [sys.executable, "-m", "integration.crowd.run", cluster, f"--batches={batches}"]
    lines = []
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as child:
        for line in child.stdout or ():
            print(line, end="", flush=True)
            lines.append(line)
    if not lines or not lines[-1].startswith("{"):
        raise SystemExit(f"the run with {cluster} ended with status {child.returncode}")
    return dict(json.loads(lines[-1]))


def main(words: Sequence[str]) -> int:
    """Runs the chosen clusters. Returns the exit status."""
    parser = argparse.ArgumentParser(prog="make crowd", description=__doc__)
    parser.add_argument("cluster", nargs="?", choices=list(CLUSTERS))
    parser.add_argument("--batches", type=int, default=6, help="timed micro-batches of a stream")
    arguments = parser.parse_args(words)
    class_archives.use_in_children()
    if arguments.cluster:
        with tempfile.TemporaryDirectory(prefix="crowd-") as work:
            result = measure(arguments.cluster, arguments.batches, Path(work))
    else:
        each = [_in_own_process(cluster, arguments.batches) for cluster in CLUSTERS]
        result = {key: max(one[key] for one in each) for key in each[0]}
    if result["batch_vs_unlimited"] > BAR:
        print(f"batch_vs_unlimited is above {BAR}, which holds on idle cores")
    print(json.dumps(result))
    wrong = result["others_refused"] or result["lost"] or result["twice"]
    return 1 if wrong or result["peak_connections"] >= LIMIT else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
