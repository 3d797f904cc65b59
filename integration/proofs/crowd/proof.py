"""Runs three streams against a server that accepts 16 connections, and against one that accepts 256.

Only a real server enforces its limit. Against the test server, the run still shows the connections that the sink opens.
"""

from __future__ import annotations

import argparse
import os
from pathlib import Path

from integration.proofs.crowd import streams
from integration.proofs.runner import Run
from tests.harness.reports import say
from tests.harness.spark import fast_settings

LIMIT, BASELINE, BAR = 16, 256, 1.5
CLUSTERS = {"executors": (6, 1), "lanes": (1, 64)}
"""The number of executors, and the cores of each."""


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("cluster", nargs="?", choices=list(CLUSTERS))
    parser.add_argument("--batches", type=int, default=6, help="timed micro-batches of a stream")


def prove(run: Run) -> None:
    run.verdict.none_of("others_refused", "lost", "altered", "twice")
    run.verdict.at_most({"peak_connections": LIMIT - 1})
    each = [run.apart(name) for name in CLUSTERS if run.options.cluster in (None, name)]
    run.verdict.figures |= {key: max(one[key] for one in each) for key in each[0]}
    if run.verdict.figures.get("batch_vs_unlimited", 0) > BAR:
        say(f"batch_vs_unlimited is above {BAR}, which holds on idle cores")


def prove_part(run: Run) -> None:
    """Starts a cluster, and runs the streams three times."""
    import pyspark

    executors, cores = CLUSTERS[run.work.name]
    os.environ["SPARK_HOME"] = str(Path(pyspark.__file__).parent)
    spark = run.spark(
        {"spark.master": f"local-cluster[{executors},{cores},1024]"} | fast_settings()
    )
    # JVMs get faster as they warm up, so the baseline comes last, where that counts against the limit.
    runs = {"restart": (LIMIT, True), "limit": (LIMIT, False), "baseline": (BASELINE, False)}
    found = {}
    for name, (limit, restart) in runs.items():
        found[name] = streams.run(
            spark,
            run.work / name,
            limit=limit,
            tasks=executors * cores,
            batches=run.options.batches,
            restart=restart,
        )
        say(f"{run.work.name}, {name}: {vars(found[name])}")
    limited = (found["restart"], found["limit"])
    run.verdict.figures |= {
        "batch_vs_unlimited": round(
            found["limit"].batch_millis / found["baseline"].batch_millis, 2
        ),
        "peak_connections": max(outcome.peak_connections for outcome in limited),
        "others_refused": sum(outcome.others_refused for outcome in limited),
        "lost": sum(outcome.rows["lost"] for outcome in found.values()),
        "altered": sum(outcome.rows["altered"] for outcome in found.values()),
        "twice": found["limit"].rows["twice"] + found["baseline"].rows["twice"],
    }
