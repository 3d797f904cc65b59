"""Appends through faults, and compares with Spark's own Parquet output, in New York's time zone.

The ways are save, insert (SQL), saveAsTable, writeTo, stream, toTable, foreachBatch and Sender. A cell's name ends with
its path. ``held``, ``grouped`` and ``staged`` have default options and no keys, and another writer inserts identical
rows before and during the write. ``direct`` has ``atomic=off``, and ``keys`` a table with deduplication keys.
A grouped write has two groups, because its server has a low row limit. A fault of the commit strikes one of them, while
the other commits, and while the cells beside it set their fences. The faults are:

  none              nothing fails
  early_retry       a task fails before it has sent a row
  retry             a task fails midway; unless it holds its rows, it has sent some
  lost_connection   frames were sent, and their acknowledgement is lost
  cancel_in_outage  a write is cancelled while its task waits for the server, and then runs again
  cancel_midway     a write is cancelled midway, and then runs again
  lost_answer       the server has committed the write, and its answer is lost
  lost_commit       the commit never reaches the server
  delayed_commit    the commit reaches the server after the driver has sent the rows again
  lost_executor     an executor is killed midway through its task
  speculation       a task hangs midway, and its copy wins
  lost_shuffle      an executor is killed in a micro-batch that the sink has shuffled to two writers

A cell is ``wrong`` if a row is missing or altered, or if a counter differs from the warnings. Only a direct cell that
repeats rows may have duplicates, which the bounds in its warnings must cover. All others must be exact and not warn.
A cancelled task must end, and its rows must not arrive later. A write that fails with ``OUTCOME_UNKNOWN`` is wrong too,
and is counted. A cell is ``untried`` if its fault did not happen.

The last six faults, and the retries with default options, run on a standalone cluster. It has two executors, except for
``lost_executor``. The others run in local mode. Each runs on Spark 4.3 and 3.5.
"""

from __future__ import annotations

import argparse
import os
import re
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import cache, partial
from itertools import product
from pathlib import Path
from typing import Any

import pyspark

from integration.proofs.appends import cells, faults, judge, rows
from integration.proofs.appends.cells import Cell
from integration.proofs.appends.trial import Setup, Trial
from integration.proofs.appends.ways import new_session
from integration.proofs.runner import Run, in_new_york
from integration.proofs.verdict import Verdict
from questdb_sf import __version__
from questdb_sf.spark import jar_path, on_event
from tests.harness import class_archives
from tests.harness.database import QuestDb
from tests.harness.jars import of_another_version
from tests.harness.reports import REPOSITORY, say, short
from tests.harness.spark import end_writes, shared_settings
from tests.harness.standalone import Standalone
from tests.harness.waiting import eventually

AT_ONCE = 8
"""The cells of one fault and path. Each may keep a core waiting."""
_WARNING_SECONDS = 20
"""The warning of a cancelled write comes after its tasks have ended."""
_ROWS = {cells.HELD: rows.narrow, cells.GROUPED: rows.in_two_groups}
_BUNDLE = "questdb-sf-bundle"
_SETTINGS = {
    # Hadoop's own class forks chmod for each file.
    "spark.hadoop.fs.file.impl": "org.questdbsf.spark.deadletter.WindowsFileSystem",
    "spark.master": f"local[{AT_ONCE + 2},4]",
}
_CLUSTER = {
    "spark.executor.memory": "768m",
    "spark.locality.wait": "0",
    "spark.shuffle.io.maxRetries": "0",
    # Spark looks for stragglers only when the fault asks it to, and then takes any running task for one.
    "spark.speculation": "true",
    "spark.speculation.interval": "1h",
    "spark.speculation.quantile": "0.1",
    "spark.speculation.multiplier": "0",
    "spark.speculation.efficiency.enabled": "false",
}


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--only",
        default="",
        help="a pattern for a cell's part and name, such as 3.5-cluster or '4.3-local retry_save_direct'",
    )
    parser.add_argument(
        "--jar",
        type=Path,
        help="another questdb-sf-bundle in the folder questdb_sf/jars of its Python package, such as a release's",
    )


def obstacle(options: argparse.Namespace) -> str | None:
    if (jar := options.jar) and not (
        _BUNDLE in jar.name and jar.is_file() and _standalone(jar).is_file()
    ):
        return f"--jar needs {_BUNDLE}-VERSION.jar beside its standalone jar, and {jar} is not that"
    return None


def selected(part: str, pattern: str) -> list[Cell]:
    return [cell for cell in cells.cells_of(part) if re.search(pattern, f"{part} {cell.name}")]


def prove(run: Run) -> None:
    run.verdict.none_of("wrong", "untried", "outcome_unknown")
    run.verdict.at_least({"cells": 1})
    in_new_york()
    environment = os.environ | (_other_release(run) if run.options.jar else {})
    for part in cells.PARTS:
        if selected(part, run.options.only):
            oldest = part.startswith(cells.OLDEST)
            python = REPOSITORY / "build/venvs/3.5/bin/python" if oldest else sys.executable
            figures = run.apart(part, python, environment=environment)
            run.verdict.figures["version"] = figures.pop("version", None)
            run.verdict.add(figures)


def _standalone(bundle: Path) -> Path:
    return bundle.with_name(bundle.name.replace("bundle", "standalone"))


def _other_release(run: Run) -> dict[str, str]:
    """The package accepts only jars of the installed version, so the parts get copies that claim it."""
    bundle = run.options.jar.resolve()
    for jar in (bundle, _standalone(bundle)):
        of_another_version(jar, run.work / jar.name, __version__)
    return {
        "PYTHONPATH": str(bundle.parents[2]),
        "QUESTDB_SF_STANDALONE_JAR": str(run.work / _standalone(bundle).name),
    }


def prove_part(run: Run) -> None:
    part, logs = run.work.name, (run.work / "spark.log", run.work / "sender.log")
    jar = str(run.work.parent / run.options.jar.name if run.options.jar else jar_path())
    class_archives.use_in_children()
    os.environ["QUESTDB_SF_JVM_OPTIONS"] += f" -Dorg.slf4j.simpleLogger.logFile={logs[1]}"
    os.environ["SPARK_HOME"] = str(Path(pyspark.__file__).parent)
    os.environ["SPARK_DIST_CLASSPATH"] = jar  # Spark needs the file system to load spark.jars.
    server, settings = run.server(), shared_settings() | _SETTINGS | {"spark.jars": jar}
    cluster = None
    if part.endswith("cluster"):
        cluster = run.enter_context(Standalone(run.work / "cluster", 1, AT_ONCE + 2))
        settings |= _CLUSTER | {"spark.master": cluster.master}
    spark = run.spark(settings)
    run.callback(end_writes, spark)
    say(f"Spark {spark.version} on {spark.sparkContext.master} with {jar}")

    def log() -> str:
        return "".join(one.read_text("utf-8", "replace") for one in logs if one.exists())

    second_host = cache(partial(_add_host, cluster, spark)) if cluster else lambda: None
    limited = run.server("--max-uncommitted-rows", str(rows.GROUP_LIMIT), name="limited")
    setup = Setup(spark, server, run.work, log)
    play(setup, selected(part, run.options.only), run.verdict, second_host, limited)


def _add_host(cluster: Standalone, spark: Any) -> None:
    """Spark runs a speculative copy only on another host."""
    cluster.start_worker("worker-1", "127.0.0.2")
    backend = spark.sparkContext._jsc.sc().schedulerBackend()
    eventually("two executors", lambda: backend.getExecutorIds().size() == 2)


@contextmanager
def _small_results(spark: Any) -> Iterator[None]:
    """Each write looks the setting up when it begins, so a running application can change it."""
    key, live = "spark.driver.maxResultSize", spark.sparkContext._jsc.sc().conf()
    before = live.get(key, "1g")
    live.set(key, rows.MAX_RESULT_SIZE)
    try:
        yield
    finally:
        live.set(key, before)


def play(
    setup: Setup,
    chosen: Sequence[Cell],
    verdict: Verdict,
    second_host: Callable[[], None] = lambda: None,
    limited: QuestDb | None = None,
) -> None:
    """Runs the cells of each fault side by side, and judges all of them at the end.

    :param limited: the server of the grouped cells
    """
    session = new_session(setup.spark, setup.server.addr)
    source = cache(lambda make: make(session, setup.work))
    load = cache(partial(rows.load, session))
    with ExitStack() as stack:
        stack.enter_context(_small_results(setup.spark))
        stack.enter_context(on_event(setup.spark, setup.events.append, queue=10_000))
        trials: list[Trial] = []
        for name, path in product(cells.FAULTS, cells.PATHS):
            if group := [cell for cell in chosen if (cell.fault, cell.path) == (name, path)]:
                began = time.monotonic()
                if name != cells.LOST_EXECUTOR:
                    second_host()
                own = setup
                if path == cells.GROUPED and limited:
                    own = replace(setup, server=limited)
                usual = _ROWS.get(path, rows.plain)
                data = source(rows.spread if name == cells.LOST_SHUFFLE else usual)
                if path != cells.DIRECT:
                    load(own.server, data)
                new = [stack.enter_context(Trial(own, cell, data)) for cell in group]
                with ThreadPoolExecutor(AT_ONCE) as pool:
                    list(pool.map(partial(_attempt, faults.of(name, len(new))), new))
                trials += new
                say(f"{name}, {path} took {time.monotonic() - began:.0f} s")
        _judge(setup, trials, verdict)


def _attempt(fault: faults.Fault, trial: Trial) -> None:
    """A cell that fails leaves the others running."""
    try:
        fault(trial)
    except Exception as error:
        trial.is_in_doubt = "OUTCOME_UNKNOWN" in str(error)
        trial.failures.append(f"{type(error).__name__}: {short(str(error))}")


def _judge(setup: Setup, trials: Sequence[Trial], verdict: Verdict) -> None:
    def all_is_reported() -> bool:
        log = setup.log().splitlines()
        return all(one.failures or not one.problems(log) for one in trials)

    for trial in trials:
        trial.compare()
    with suppress(AssertionError):
        eventually("the warnings", all_is_reported, _WARNING_SECONDS)
    log = setup.log().splitlines()
    for trial in trials:
        problems, bound = trial.problems(log), judge.bound(trial.warnings(log))
        duplicates = trial.difference.duplicates
        word = "UNTRIED" if not trial.tried else "WRONG" if problems else "right"
        words = "; ".join([f"{word}, {duplicates} duplicates, bound {bound}", *problems])
        say(f"{trial.cell.name}: {words}")
        if word != "right":
            verdict.fail(f"{trial.cell.name}: {words}")
        verdict.add(
            {
                "cells": 1,
                "wrong": int(word == "WRONG"),
                "untried": int(word == "UNTRIED"),
                "outcome_unknown": int(trial.is_in_doubt),
                "duplicates": duplicates,
                "bound": bound,
            }
        )
