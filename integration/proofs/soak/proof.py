"""Streams on a standalone cluster through packet loss, partitions and kills, and checks every row.

The workers and the server have hosts of their own (:mod:`.network`). After each fault
(:mod:`.faults`), every stream must commit again and every slot must be sent. Heap and descriptors are
measured after the first fifth of the faults, and after the last. The seed repeats the faults, but not their timing.

The two ``_growth`` keys give what exceeds an allowance of 4 MiB and 8 descriptors, in the driver and in the executor
that is never killed; ``heap_bytes`` and ``descriptors`` have the raw figures. The namespaces have no route out, and end
with the run.
"""

from __future__ import annotations

import argparse
import math
import random
import time
from collections import Counter
from functools import partial

from integration.proofs.runner import Run, seeded
from integration.proofs.soak import growth, network
from integration.proofs.soak.cluster import PATIENCE, Cluster
from integration.proofs.soak.faults import FAULTS, plan
from integration.proofs.soak.footprint import Footprint
from integration.proofs.soak.streams import RETAINED, ROWS_PER_SECOND, TABLES
from integration.proofs.verdict import Verdict
from integration.proofs.workload import MOST_ROWS, Comparison
from tests.harness import servers
from tests.harness.reports import say

MAX_MINUTES = MOST_ROWS // ROWS_PER_SECOND // 60 // 2
"""Half of the time that the rows last, since a run goes on after its last fault."""


def arguments(parser: argparse.ArgumentParser) -> None:
    seeded(parser)
    parser.add_argument("--minutes", type=float, default=30, help="how long faults go on (30)")
    parser.add_argument(
        "--faults",
        type=int,
        help="how many to spread over that time (4 in 3 minutes); a slow machine may skip the last quarter",
    )
    parser.add_argument(
        "--trigger-seconds", type=int, default=4, help="time between micro-batches (4)"
    )


def obstacle(options: argparse.Namespace) -> str | None:
    if not 0 < options.minutes <= MAX_MINUTES:
        return f"--minutes must be above 0 and at most {MAX_MINUTES}"
    if min(_fault_count(options), options.trigger_seconds) < 1:
        return "--faults and --trigger-seconds must be at least 1"
    if servers.kind() == "image":
        return "a container cannot join the run's network: give SERVER=real a QUESTDB_JAR"
    why = network.obstacle()
    return why and f"soak cannot run here: {why}"


def _fault_count(options: argparse.Namespace) -> int:
    return math.ceil(options.minutes * 4 / 3) if options.faults is None else options.faults


def prove(run: Run) -> None:
    run.verdict.figures |= run.apart("network", launcher=network.ENCLOSED)


def prove_part(run: Run) -> None:
    Soak(run).run()


def enter(verdict: Verdict, table: Comparison, is_exact: bool) -> None:
    """Counts the rows of a table. Only ``store`` without keys may duplicate a row."""
    verdict.none_of("lost", "altered", "unexpected_duplicates")
    counts = table.counts()
    counts["unexpected_duplicates" if is_exact else "duplicates"] = counts.pop("twice")
    verdict.add(counts)
    if not table.fed:
        verdict.fail(f"no row was committed to {table.table}")


class Soak:
    """One run, inside its namespaces."""

    def __init__(self, run: Run) -> None:
        self.verdict = run.verdict
        self.seed: int = run.options.seed
        self.seconds: float = run.options.minutes * 60
        self.kinds = plan(self.seed, _fault_count(run.options))
        self.faults: Counter[str] = Counter()
        self.early: dict[str, Footprint] = {}
        self.late: dict[str, Footprint] = {}
        self.cluster = Cluster(run.work, run.options.trigger_seconds)

    def run(self) -> None:
        cluster, verdict = self.cluster, self.verdict
        verdict.figures["version"] = cluster.server.version()
        say(f"{len(self.kinds)} faults in {self.seconds / 60:g} min")
        for step in (self._stream, cluster.network.heal, cluster.streams.stop, cluster.await_slots):
            verdict.attempt(step.__name__.lstrip("_"), step)
        for table in TABLES:
            verdict.attempt(
                f"applying {table}", partial(cluster.server.await_applied, table, PATIENCE)
            )
            verdict.attempt(f"comparing {table}", partial(self._compare, table))
        growth.enter(verdict, self.early, self.late)
        verdict.figures |= {
            "faults": self.faults.total(),
            "faults_by_kind": dict(sorted(self.faults.items())),
            "query_failures": cluster.streams.failures,
        }

    def _stream(self) -> None:
        cluster, count = self.cluster, len(self.kinds)
        cluster.await_batches(RETAINED)
        began = time.monotonic()
        for done, kind in enumerate(self.kinds):
            if done == count // 5:
                self.early = self._measure({})
            if time.monotonic() - began > self.seconds and done >= count * 3 / 4:
                break
            cluster.wait(began + self.seconds * done / count - time.monotonic())
            self._inflict(kind, time.monotonic() - began)
        cluster.wait(began + self.seconds - time.monotonic())
        self.late = self._measure(self.early)

    def _inflict(self, kind: str, at: float) -> None:
        cluster, number = self.cluster, self.faults.total() + 1
        what = FAULTS[kind](cluster, random.Random(f"{self.seed}/{number}"))
        waiting, dropped = cluster.waiting(), cluster.network.heal()
        self.faults[kind] += 1
        say(
            f"{number:>4}  {int(at) // 60:>3}:{int(at) % 60:02}  {kind}: {what};"
            f" {dropped} packets dropped, {waiting} frames in slots"
        )
        cluster.await_slots()
        cluster.await_batches(1)

    def _measure(self, before: dict[str, Footprint]) -> dict[str, Footprint]:
        found = self.cluster.measure()
        batches = sum(map(self.cluster.streams.batches, TABLES))
        for name, now in found.items():
            say(
                f"      {name} after {batches} micro-batches: live heap {now.heap.total():,} bytes,"
                f" {now.descriptors.total()} descriptors"
            )
            if name in before:
                say(f"        more bytes: {_most(now.heap - before[name].heap)}")
                say(
                    f"        more descriptors: {_most(now.descriptors - before[name].descriptors)}"
                )
        return found

    def _compare(self, table: str) -> None:
        streams = self.cluster.streams
        begun, committed = streams.begun(table), streams.committed(table)
        found = Comparison.of(self.cluster.server, table, range(begun), committed)
        say(f"      {table}: {committed} rows committed, {begun} begun, {found.there} there")
        enter(self.verdict, found, is_exact=table != "store_plain")


def _most(more: Counter[str]) -> str:
    return ", ".join(f"{name} +{count:,}" for name, count in more.most_common(8)) or "none"
