"""Compares the tables of generated queries with Spark's own Parquet output, cell by cell, in New York's time zone.

A stream has three micro-batches, and repeats the second after a restart. An overwrite gets the same query as a batch.
The parts are Spark 4.3, Spark 3.5, and Spark 4.3 on two executors, of which one is killed while it has a task.

A query is ``wrong`` if it fails, if its rows differ, or if it draws the warning on the ids of exactly_once. Where
Spark's own result may vary, it must be exact or ``warned``. It is ``unplanned`` if its final plans lack what it is
meant to try. ``broadcast``, ``coalesced`` and ``skew_join`` count the queries whose final plans have that change.

A query's line gives its name, shape, write, way, times, adaptive settings, and parallelism/shuffle partitions.
"""

from __future__ import annotations

import argparse
import os
import re
import signal
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import pyspark
from pyspark.java_gateway import ensure_callback_server_started

from integration.proofs.plans import judge, planning
from integration.proofs.plans.queries import EXECUTORS, OLDEST, PARTS, Query, generate
from integration.proofs.plans.trial import Setup, Trial
from integration.proofs.runner import Run, in_new_york, seeded
from integration.proofs.verdict import Verdict
from questdb_sf.spark import jar_path
from tests.harness.remote import executors_in
from tests.harness.reports import REPOSITORY, say, short
from tests.harness.spark import shared_settings
from tests.harness.waiting import eventually

QUERIES = 150
AT_ONCE = 4
_SETTINGS = {
    "spark.driver.memory": "3g",
    "spark.driver.defaultJavaOptions": "-XX:+Inline -XX:CompileThresholdScaling=1 -Xms2g -Xmn768m",
    # Hadoop's own class forks chmod for each file.
    "spark.hadoop.fs.file.impl": "org.questdbsf.spark.deadletter.WindowsFileSystem",
    # Otherwise each task of a shuffle opens a file for each partition.
    "spark.shuffle.sort.bypassMergeThreshold": "0",
    "spark.shuffle.checksum.enabled": "false",
    "spark.locality.wait": "0",
}
_CLUSTER = {
    "spark.master": "local-cluster[2,1,1024]",
    "spark.cores.max": "2",
    "spark.scheduler.minRegisteredResourcesRatio": "1",
    "spark.scheduler.maxRegisteredResourcesWaitingTime": "120s",
}


def arguments(parser: argparse.ArgumentParser) -> None:
    seeded(parser)
    parser.add_argument(
        "--only",
        default="",
        help="a pattern for a query's line, such as q35_07, qexecutors or 'q43.*witness'",
    )
    parser.add_argument("--jar", type=Path, help="another questdb-sf-bundle, such as a release's")


def obstacle(options: argparse.Namespace) -> str | None:
    if options.jar and not (options.jar.is_file() and "questdb-sf-bundle" in options.jar.name):
        return f"--jar needs a file questdb-sf-bundle-VERSION.jar, and {options.jar} is none"
    return None


def selected(part: str, seed: int, pattern: str) -> dict[str, Query]:
    """The queries of a part whose lines match, by their names."""
    prefix = "q" + part.replace(".", "")
    named = {f"{prefix}_{number:02}": one for number, one in enumerate(generate(seed)[part])}
    return {name: one for name, one in named.items() if re.search(pattern, f"{name} {one}")}


def prove(run: Run) -> None:
    options = run.options
    run.verdict.add({"queries": 0})
    run.verdict.none_of("wrong", "unplanned")
    run.verdict.at_least({"queries": 1 if options.only else QUERIES})
    in_new_york()
    for part in PARTS:
        if selected(part, options.seed, options.only):
            python = REPOSITORY / "build/venvs/3.5/bin/python" if part == OLDEST else sys.executable
            figures = run.apart(part, python)
            run.verdict.figures["version"] = figures.pop("version", None)
            run.verdict.add(figures)


def prove_part(run: Run) -> None:
    part, log = run.work.name, run.work / "spark.log"
    setup = Setup(_spark(run), run.server(), run.work, partial(log.read_text, "utf-8", "replace"))
    queries = selected(part, run.options.seed, run.options.only)
    trials = [Trial(setup, name, query) for name, query in queries.items()]
    if part == EXECUTORS:
        play(setup, trials, run.verdict, meanwhile=partial(_kill_executor, setup, trials[0]))
        run.verdict.add({"killed_tasks": len(re.findall("Lost task.*ExecutorLost", setup.log()))})
        run.verdict.at_least({"killed_tasks": 1})
    else:
        play(setup, trials, run.verdict)


def _spark(run: Run) -> Any:
    jar = str((run.options.jar or jar_path()).resolve())
    os.environ["SPARK_HOME"] = str(Path(pyspark.__file__).parent)
    os.environ["SPARK_DIST_CLASSPATH"] = jar  # Spark needs the file system to load spark.jars.
    cluster = _CLUSTER if run.work.name == EXECUTORS else {}
    spark = run.spark(shared_settings() | _SETTINGS | cluster | {"spark.jars": jar}, AT_ONCE)
    say(f"Spark {spark.version} on {spark.sparkContext.master} with {jar}")
    return spark


def play(
    setup: Setup,
    trials: Sequence[Trial],
    verdict: Verdict,
    meanwhile: Callable[[], None] = lambda: None,
) -> None:
    """Runs the queries of each parallelism side by side, and prints each when it ends."""
    # Two threads that each start a first foreachBatch would race for this.
    ensure_callback_server_started(setup.spark.sparkContext._gateway)
    for cores in sorted({one.query.parallelism for one in trials}):
        with planning.parallelism(setup.spark, cores), ThreadPoolExecutor(AT_ONCE) as pool:
            group = [one for one in trials if one.query.parallelism == cores]
            outcomes = pool.map(_outcome, group)
            meanwhile()
            for counts in outcomes:
                verdict.add(counts)
    allowed = {line for one in trials if judge.may_warn(one.query) for line in one.warnings()}
    # A false alarm may come after its query was judged.
    for line in set(judge.id_warnings(setup.log())) - allowed:
        verdict.fail(f"no result that may vary explains this warning: {short(line)}")


def _outcome(trial: Trial) -> dict[str, int]:
    began = time.monotonic()
    trial.play()
    adapted, warned = planning.adaptations(trial.plans), bool(trial.warnings())
    lacking = [] if trial.problems else planning.lacking(trial.query, trial.plans)
    if trial.problems:
        words = ["WRONG", *trial.problems]
    else:
        words = ["not exact" if trial.differing else "exact", *["warned"] * warned]
    words += [*adapted, *(f"UNPLANNED: no plan has {sign}" for sign in lacking)]
    say(f"{trial.name} {trial.query}: {'; '.join(words)} ({time.monotonic() - began:.0f} s)")
    return dict.fromkeys(["queries", *adapted], 1) | {
        "wrong": int(bool(trial.problems)),
        "unplanned": int(bool(lacking)),
        "warned": int(warned),
        "rows": len(trial.parquet),
    }


def _kill_executor(setup: Setup, trial: Trial) -> None:
    """Strikes once a query has begun to write. The victim is frozen first, so that it cannot finish its task."""
    written = f"SELECT name FROM wal_tables() WHERE name = '{trial.tables[0]}' AND sequencerTxn > 0"
    eventually("the first rows", lambda: trial.problems or setup.server.sql(written))
    victim = executors_in(os.getpgrp())[0]
    words = Path(f"/proc/{victim}/cmdline").read_text(encoding="utf-8").split("\0")
    executor = words[words.index("--executor-id") + 1]
    scheduler = setup.spark.sparkContext._jsc.sc().taskScheduler()
    os.kill(victim, signal.SIGSTOP)
    try:
        eventually("a task on the frozen executor", lambda: scheduler.isExecutorBusy(executor))
    finally:
        os.kill(victim, signal.SIGKILL)
    say(f"killed executor {executor}")
