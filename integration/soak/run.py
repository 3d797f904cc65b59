"""``make soak``: streams on a standalone cluster through packet loss, partitions and kills, and checks every row.

The workers and the server have hosts of their own (:mod:`integration.soak.network`). After each fault
(:mod:`integration.soak.faults`), every stream must commit again and every slot must be sent. Heap and descriptors are
measured after the first fifth of the faults, and after the last. The seed repeats the faults, but not their timing.

Prints progress to stderr and one JSON line to stdout. Exits 0 if all checks pass, 1 if not, and 2 if it cannot run
here. A run that fails leaves its files in ``build/soak``.
"""

from __future__ import annotations

import argparse
import json
import math
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path

from integration.kills.run import say
from integration.rows import Verdict
from integration.soak import network
from integration.soak.cluster import PATIENCE, Cluster
from integration.soak.faults import FAULTS, plan
from integration.soak.footprint import Footprint
from integration.soak.streams import RETAINED, TABLES
from integration.soak.verdict import Outcome, holds
from tests.harness import servers
from tests.harness.server import REPOSITORY

KEPT = REPOSITORY / "build/soak"
MAX_MINUTES = 180
"""The timestamps of :func:`integration.rows.row` last for four hours of the streams."""


def main(arguments: Sequence[str]) -> int:
    parser = argparse.ArgumentParser(prog="soak", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--minutes", type=float, default=30, help="how long faults go on (30)")
    parser.add_argument(
        "--faults",
        type=int,
        help="how many to spread over that time (4 in 3 minutes); a slow machine may skip the last quarter",
    )
    parser.add_argument(
        "--trigger-seconds", type=int, default=4, help="time between micro-batches (4)"
    )
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10_000))
    parser.add_argument("--enclosed-in", type=Path, help=argparse.SUPPRESS)
    chosen = parser.parse_args(arguments)
    if not 0 < chosen.minutes <= MAX_MINUTES:
        parser.error(f"--minutes must be above 0 and at most {MAX_MINUTES}")
    if chosen.faults is None:
        chosen.faults = math.ceil(chosen.minutes * 4 / 3)
    if min(chosen.faults, chosen.trigger_seconds) < 1:
        parser.error("--faults and --trigger-seconds must be at least 1")
    if chosen.enclosed_in:
        return Soak(chosen).run()
    if servers.kind() == "image":
        parser.error("a container cannot join the run's network: give SERVER=real a QUESTDB_JAR")
    if obstacle := network.obstacle():
        say(f"soak cannot run here: {obstacle}")
        return 2
    return enclose(arguments)


def enclose(arguments: Sequence[str]) -> int:
    """Runs this program again in namespaces of its own, and ends them if it is interrupted."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    KEPT.mkdir(parents=True, exist_ok=True)
    work = tempfile.mkdtemp(prefix="run-", dir=KEPT)
    command = [sys.executable, "-m", "integration.soak.run", *arguments, "--enclosed-in", work]
    process = subprocess.Popen(
        [*network.ENCLOSED, *command], stdin=subprocess.DEVNULL, start_new_session=True
    )
    try:
        status = process.wait()
    except KeyboardInterrupt:
        return 130
    finally:
        process.kill()
    if status == 0:
        shutil.rmtree(work)
    return status


class Soak:
    """One run, inside its namespaces."""

    def __init__(self, chosen: argparse.Namespace) -> None:
        self.seed: int = chosen.seed
        self.seconds: float = chosen.minutes * 60
        self.kinds = plan(chosen.seed, chosen.faults)
        self.outcome = Outcome()
        say(f"seed {self.seed}; files in {chosen.enclosed_in}, which stay unless the run passes")
        self.cluster = Cluster(chosen.enclosed_in, chosen.trigger_seconds)

    def run(self) -> int:
        began = time.monotonic()
        version = self.cluster.server.version()
        say(f"{servers.kind()} {version}: {len(self.kinds)} faults in {self.seconds / 60:g} min")
        self._attempt(self._stream)
        for step in (
            self.cluster.network.heal,
            self.cluster.streams.stop,
            self.cluster.await_slots,
        ):
            self._attempt(step)
        for table in TABLES:
            self._attempt(self._judge, table)
        summary = self.outcome.summary() | {
            "query_failures": self.cluster.streams.failures,
            "server": servers.kind(),
            "version": version,
            "seed": self.seed,
            "seconds": round(time.monotonic() - began),
        }
        print(json.dumps(summary), flush=True)
        return 0 if holds(summary) else 1

    def _attempt(self, step: Callable[..., object], *arguments: str) -> None:
        """Notes the failure of a step, so that a long run still ends with its verdict."""
        try:
            step(*arguments)
        except Exception as error:
            traceback.print_exc()
            self.outcome.problems.append(f"{type(error).__name__}: {str(error)[:500]}")

    def _stream(self) -> None:
        cluster, count = self.cluster, len(self.kinds)
        cluster.await_batches(RETAINED)
        began = time.monotonic()
        for done, kind in enumerate(self.kinds):
            if done == count // 5:
                self.outcome.early = self._measure({})
            if time.monotonic() - began > self.seconds and done >= count * 3 / 4:
                break
            cluster.wait(began + self.seconds * done / count - time.monotonic())
            self._inflict(kind, time.monotonic() - began)
        cluster.wait(began + self.seconds - time.monotonic())
        self.outcome.late = self._measure(self.outcome.early)

    def _inflict(self, kind: str, at: float) -> None:
        cluster, number = self.cluster, len(self.outcome.faults) + 1
        what = FAULTS[kind](cluster, random.Random(f"{self.seed}/{number}"))
        waiting, dropped = cluster.waiting(), cluster.network.heal()
        self.outcome.faults.append(kind)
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

    def _judge(self, table: str) -> None:
        server, streams = self.cluster.server, self.cluster.streams
        self._attempt(lambda: server.await_applied(table, PATIENCE))
        committed = streams.committed(table)
        verdict = Verdict.of(server, table, range(streams.begun(table)))
        examples = self.outcome.add(verdict, committed, keyed=table.endswith("keyed"))
        say(
            f"      {table}: {committed} rows committed, {verdict.fed} begun, {verdict.there} there"
        )
        for text in examples:
            say(f"        {text}")


def _most(more: Counter[str]) -> str:
    return ", ".join(f"{name} +{count:,}" for name, count in more.most_common(8)) or "none"


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
