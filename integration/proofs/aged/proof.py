"""Grows a database, plays a year of writes beside it, and measures what has grown with them.

The parts measure these figures, for which ``BARS`` has the limits:

- ``mappings``: Twelve new senders with different tokens write one row each to a server with eight network workers. The
  figure is the peak of the server's memory mappings, less those before.
- ``read``: Spark reads one row by its time and one by ``LIMIT``, from one partition in the empty database and from the
  long history in the grown one. The worse ratio of the server's bytes counts.
- ``year``: The live heap and the JVM's threads are measured after the first month and after the last day, each time
  after a rest of 15 seconds. The worse of the ``Sender``'s JVM and Spark's counts. The threads of Spark's block manager
  are left out.
- ``flush``: Another ``Sender`` writes a table for each day, and none is dropped. The server's bytes for a flush of one
  row after a pause are compared between the first day and 15 seconds into the last.
- ``batches``: A stream with a trigger of one second writes to one table from four executors. The SQL of driver and
  executors is counted over 20 micro-batches. This part always uses the test server with ``--like 10.2``.
- ``letters``: ``dlq list``, ``show`` and ``replay`` take 200 MB and then 2 GB of dead letters, as frames and as one
  file of rows, with 256 MiB of Java heap. The worst ratio of Python's peak memory counts. It needs 8 GB of disk.
- ``rotation``: The example ``whole_job.py`` runs on two executors, with its password in a file. The server's password
  changes a minute before the file, and then a minute after it. From the 15th second of each minute, no stream may be
  ``ok``. The refused logins of all three processes are counted, and the worse minute is the figure.

The year is played week by week: ``Sender`` flushes once for each day, and a micro-batch has the rows of a week. A table
has no keys, and is compared and dropped after 30 days. The streams' tables have a recorded DATE column. The token file
changes every week, when a batch write and a new ``Sender`` also run with a fresh literal token. SQL gets 429 for 35
seconds, and 503, 401 and the 400 of a busy queue for 7 seconds each. A writer that fails, or delivers nothing for 90
seconds, has ``halted`` and writes no more, and the rows that it has not delivered count as ``lost``. A dropped table
that exists again counts as ``altered``.
"""

from __future__ import annotations

import argparse
import os
from contextlib import ExitStack
from functools import cached_property
from typing import Any

import requests

from integration.proofs.aged import batches, costs, database, letters
from integration.proofs.aged.rotation import Rotation
from integration.proofs.aged.year import Year
from integration.proofs.runner import NEW_YORK, Run, in_new_york
from integration.proofs.soak import footprint
from tests.harness import class_archives, servers
from tests.harness.reports import say
from tests.harness.spark import end_writes, fast_settings

PARTS = ("mappings", "read", "year", "flush", "batches", "letters", "rotation")
"""``mappings`` is first, because the server keeps the files that another part has made it map."""
BARS = {
    "halted": 0,
    "server_mappings_added": 1000,
    "flush_bytes_day_365_vs_day_1": 1.5,
    "small_read_bytes_grown_vs_empty": 2,
    "heap_end_vs_warm": 1.2,
    "threads_end_vs_warm": 1.2,
    "statements_per_batch": 1.5,
    "letters_memory_large_vs_small": 2,
    "ok_in_rotation": 0,
    "refused_logins_in_rotation": 30,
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


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="parts to run")
    parser.add_argument("--days", type=int, default=365, help="of the year, at least 10")
    parser.add_argument("--tables", type=int, default=2000, help="other tables with recorded types")
    parser.add_argument("--hours", type=int, default=17_520, help="partitions of the oldest table")
    parser.add_argument("--refusal", type=float, default=35, help="seconds of the longest refusal")
    parser.add_argument("--letters", type=int, default=2000, help="megabytes of dead letters")
    parser.add_argument("--row-bytes", type=int, default=100_000, help="of each dead letter")


def obstacle(options: argparse.Namespace) -> str | None:
    if options.days < 10:
        return "--days must be at least 10, so that each refusal has a turn of its own"
    return None


def prove(run: Run) -> None:
    in_new_york()
    class_archives.use_in_children()
    os.environ["QUESTDB_SF_JVM_OPTIONS"] += " " + " ".join(footprint.JVM_OPTIONS)
    run.verdict.none_of("lost", "altered", "twice")
    run.verdict.at_most(BARS)
    Parts(run).run([part for part in PARTS if part in run.options.only])


def prove_part(run: Run) -> None:
    """The part ``batches``, which needs a cluster."""
    statements, found = batches.statements_per_batch(run.work, NEW_YORK)
    run.verdict.add({"statements_per_batch": round(statements, 2), **found})


class Parts:
    """Has a method for each of the ``PARTS``."""

    def __init__(self, run: Run) -> None:
        self._run, self._options, self._verdict = run, run.options, run.verdict
        settings = {
            "QDB_SHARED_NETWORK_WORKER_COUNT": "8",
            # A year passes in minutes, so idle tables must close their files as much sooner.
            "QDB_CAIRO_IDLE_CHECK_INTERVAL": "2000",
            "QDB_CAIRO_INACTIVE_WRITER_TTL": "5000",
            "QDB_CAIRO_WAL_INACTIVE_WRITER_TTL": "5000",
            "QDB_CAIRO_INACTIVE_READER_TTL": "5000",
            "JAVA_TOOL_OPTIONS": f"-XX:ErrorFile={run.work}/crash.log -XX:-CreateCoredumpOnCrash",
        }
        self._server = run.server(environment=settings)
        self._ledger = database.RetentionLedger(self._server)

    def run(self, parts: list[str]) -> None:
        """Goes on after a part that kills the server."""
        if "read" in parts:
            self._verdict.attempt("empty", self._read_empty)
        if set(parts) - {"batches", "letters", "rotation"}:
            self._verdict.attempt("grow", self._grow)
        for part in parts:
            self._verdict.attempt(part, getattr(self, part))
            self._revive_server()
        self._verdict.add(self._ledger.compare())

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
            year = Year(stack, self._spark, self._ledger, self._run.work)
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
        self._verdict.add(self._run.apart("batches"))

    def letters(self) -> None:
        folder, most, ratios = self._run.work / "letters", self._options.letters, []
        for kind in letters.WRITERS:
            small, large = (
                letters.peak_megabytes(self._server, folder, kind, size, self._options.row_bytes)
                for size in (most // 10, most)
            )
            ratios += [large[command] / small[command] for command in small]
        self._figure("letters_memory_large_vs_small", max(ratios))

    def rotation(self) -> None:
        with ExitStack() as stack:
            self._verdict.add(Rotation(stack, self._run.work / "rotation").play(seconds=60))

    def _read_empty(self) -> None:
        database.add_history(self._server, "young", 1)
        self._empty = costs.read_bytes(self._spark, self._server, "young")

    def _grow(self) -> None:
        database.add_recorded_tables(self._server, self._options.tables)
        database.add_history(self._server, "history", self._options.hours)

    def _figure(self, key: str, value: float) -> None:
        self._verdict.figures[key] = round(value, 2)

    def _revive_server(self) -> None:
        try:
            self._server.sql("SELECT 1")
        except (requests.RequestException, RuntimeError):
            self._verdict.fail("the server no longer answered, and was started again")
            self._server.kill()
            self._verdict.attempt("restart", self._server.start)

    @cached_property
    def _spark(self) -> Any:
        settings = {
            "spark.sql.session.timeZone": NEW_YORK,
            "spark.driver.defaultJavaOptions": " ".join(footprint.JVM_OPTIONS),
        }
        return self._run.spark(settings | _SHORT_HISTORY | fast_settings())
