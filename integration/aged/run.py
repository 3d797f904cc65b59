"""``make aged``: grows a database, plays a year of writes beside it, and measures what has grown with them."""

from __future__ import annotations

import argparse
import json
import os
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack
from functools import cached_property
from multiprocessing import get_context
from pathlib import Path
from typing import Any

import requests

from integration.aged import batches, costs, database
from integration.aged.year import Year
from integration.far.judge import Judge
from integration.far.run import ZONE
from integration.soak import footprint
from tests.harness import class_archives, servers
from tests.harness.reports import say
from tests.harness.spark import end_writes, fast_settings, session

PARTS = ("mappings", "read", "year", "flush", "batches")
"""``mappings`` is first, because the server keeps the files that another part has made it map."""
BARS = {
    **dict.fromkeys(("lost", "altered", "twice", "halted"), 0),
    "server_mappings_added": 1000,
    "flush_bytes_day_365_vs_day_1": 1.5,
    "small_read_bytes_grown_vs_empty": 2,
    "heap_end_vs_warm": 1.2,
    "threads_end_vs_warm": 1.2,
    "statements_per_batch": 1.5,
}
_SHORT_HISTORY = {
    "spark.ui.retainedJobs": "5",
    "spark.ui.retainedStages": "5",
    "spark.sql.ui.retainedExecutions": "5",
    "spark.sql.streaming.numRecentProgressUpdates": "5",
    "spark.sql.streaming.minBatchesToRetain": "5",
    "spark.sql.codegen.cache.maxEntries": "20",
}
"""By default Spark's own history and caches grow for the first thousand jobs."""


class Proof:
    """Has a method for each of the ``PARTS``. ``stack`` ends what they start."""

    def __init__(self, stack: ExitStack, options: argparse.Namespace) -> None:
        self._stack, self._options = stack, options
        self._work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="aged-")))
        settings = {
            "QDB_SHARED_NETWORK_WORKER_COUNT": "8",
            # A year passes in minutes, so idle tables must close their files as much sooner.
            "QDB_CAIRO_IDLE_CHECK_INTERVAL": "2000",
            "QDB_CAIRO_INACTIVE_WRITER_TTL": "5000",
            "QDB_CAIRO_WAL_INACTIVE_WRITER_TTL": "5000",
            "JAVA_TOOL_OPTIONS": f"-XX:ErrorFile={self._work}/crash.log -XX:-CreateCoredumpOnCrash",
        }
        server = servers.new_server(self._work / "root", environment=settings)
        self._server = stack.enter_context(server)
        self._ledger = database.RetentionLedger(server)
        self._counts: Counter[str] = Counter()
        self._judge = Judge()

    def run(self, parts: Sequence[str]) -> bool:
        """Goes on after a part that raises, or that kills the server. A figure that was not measured is null."""
        judge = self._judge
        if "read" in parts:
            judge.attempt("empty", self._read_empty)
        if set(parts) != {"batches"}:
            judge.attempt("grow", self._grow)
        for part in parts:
            judge.attempt(part, getattr(self, part))
            self._revive_server()
        judge.attempt("compare", self._compare)
        say(f"server: {servers.kind()}; rows: {self._counts['rows']}; failed: {judge.failed}")
        self._stack.close()
        say(json.dumps({key: judge.figures.get(key) for key in BARS}))
        return not judge.failed

    def mappings(self) -> None:
        assert servers.kind() != "image", "the server's process is in a container; set QUESTDB_JAR"
        mappings = costs.Mappings(self._server.pid)
        try:
            mappings.watch_new_senders(self._ledger)
        finally:
            self._figure("server_mappings_added", mappings.added)

    def read(self) -> None:
        grown = costs.read_bytes(self._spark, self._server, "history")
        say(f"reads by time and by limit got {self._empty} bytes, and now get {grown}")
        worst = max(now / before for now, before in zip(grown, self._empty, strict=True))
        self._figure("small_read_bytes_grown_vs_empty", worst)

    def year(self) -> None:
        with ExitStack() as stack:
            stack.callback(end_writes, self._spark)
            year = Year(stack, self._spark, self._ledger, self._work)
            try:
                growth = year.play(self._options.days, self._options.refusal)
            finally:
                self._figure("halted", len(year.halted))
            for what, factor in growth.items():
                self._figure(f"{what}_end_vs_warm", factor)

    def flush(self) -> None:
        first, last = costs.flush_bytes(self._ledger, self._options.days)
        say(f"a flush got {first} bytes on the first day, and {last} on the last")
        self._figure("flush_bytes_day_365_vs_day_1", last / first)

    def batches(self) -> None:
        # A Python process has one JVM for Spark, and so one master.
        with ProcessPoolExecutor(1, get_context("spawn")) as child:
            run = child.submit(batches.statements_per_batch, self._work / "cluster", ZONE)
            statements, found = run.result()
        self._counts += found
        self._figure("statements_per_batch", statements)

    def _read_empty(self) -> None:
        database.add_history(self._server, "young", 1)
        self._empty = costs.read_bytes(self._spark, self._server, "young")

    def _grow(self) -> None:
        database.add_recorded_tables(self._server, self._options.tables)
        database.add_history(self._server, "history", self._options.hours)

    def _compare(self) -> None:
        self._counts += self._ledger.compare()
        for key in ("lost", "altered", "twice"):
            self._figure(key, self._counts[key])

    def _figure(self, key: str, value: float) -> None:
        self._judge.at_most(key, round(value, 2), BARS[key])

    def _revive_server(self) -> None:
        try:
            self._server.sql("SELECT 1")
        except (requests.RequestException, RuntimeError):
            say("the server no longer answers, and is started again")
            self._judge.failed.append("server")
            self._server.kill()
            self._judge.attempt("restart", self._server.start)

    @cached_property
    def _spark(self) -> Any:
        settings = {
            "spark.sql.session.timeZone": ZONE,
            "spark.ui.enabled": "false",
            "spark.driver.defaultJavaOptions": " ".join(footprint.JVM_OPTIONS),
        }
        spark = session("aged", self._work, settings=settings | _SHORT_HISTORY | fast_settings())
        self._stack.callback(spark.stop)
        return spark


def main(words: Sequence[str]) -> int:
    """Returns the exit status."""
    parser = argparse.ArgumentParser(prog="make aged", description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="parts to run")
    parser.add_argument("--days", type=int, default=365, help="of the year, at least 10")
    parser.add_argument("--tables", type=int, default=2000, help="other tables with recorded types")
    parser.add_argument("--hours", type=int, default=17_520, help="partitions of the oldest table")
    parser.add_argument("--refusal", type=float, default=35, help="seconds of the longest refusal")
    options = parser.parse_args(words)
    if options.days < 10:
        parser.error("--days must be at least 10, so that each refusal has a turn of its own")
    os.environ["TZ"] = ZONE
    time.tzset()
    class_archives.use_in_children()
    os.environ["QUESTDB_SF_JVM_OPTIONS"] += " " + " ".join(footprint.JVM_OPTIONS)
    with ExitStack() as stack:
        holds = Proof(stack, options).run([part for part in PARTS if part in options.only])
    return 0 if holds else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
