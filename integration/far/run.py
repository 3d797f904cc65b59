"""``make far``: writes and reads in New York's time zone through a relay of 80 ms, and compares every value."""

from __future__ import annotations

import argparse
import json
import os
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Sequence
from contextlib import ExitStack
from functools import cached_property
from pathlib import Path
from typing import Any

from integration.far import flushes, times
from integration.far.judge import Judge
from integration.far.ledger import Ledger
from integration.far.statements import MOST_FOR_BATCH, MOST_FOR_SMALL, Statements
from tests.harness import class_archives, servers
from tests.harness.gateway import Gateway
from tests.harness.reports import say
from tests.harness.spark import end_writes, session

ROUND_TRIP, ZONE = 0.08, "America/New_York"
MOST_VS_RELEASED = 4
PARTS = ("flush", "times", "requests", "shared")
"""``times`` leaves recorded types, so the statements of ``requests`` must look at those too."""


class Proof:
    """Has a method for each of the ``PARTS``. ``stack`` ends what they start."""

    def __init__(self, stack: ExitStack, options: argparse.Namespace) -> None:
        self._stack, self._options = stack, options
        self._work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="far-")))
        self._server = stack.enter_context(servers.new_server(self._work / "root"))
        self._ledger = Ledger(self._server)
        self._counts: Counter[str] = Counter()
        self._judge = Judge()

    def run(self, parts: Sequence[str]) -> dict[str, Any]:
        """Goes on after a part that raises, so that its rows are compared too."""
        for part in parts:
            self._judge.attempt(part, getattr(self, part))
        self._counts.update(self._ledger.compare())
        for key in ("lost", "altered", "twice"):
            self._judge.at_most(key, self._counts[key], 0)
        about = {
            "server": servers.kind(),
            "rows": self._counts["rows"],
            "failed": self._judge.failed,
        }
        return self._judge.figures | about

    def flush(self) -> None:
        with Gateway(self._server, ROUND_TRIP) as gateway:
            ours, released = flushes.seconds_to_flush(
                gateway.addr, self._ledger, self._tables, self._options.rounds
            )
        say(f"a later flush took {ours:.2f} s, and {released:.2f} s with the released client")
        key = f"flush_{len(self._tables)}_tables_vs_released"
        self._judge.at_most(key, round(ours / released, 2), MOST_VS_RELEASED)

    def requests(self) -> None:
        with Gateway(self._server, ROUND_TRIP) as gateway:
            statements = Statements(self._spark, gateway, self._ledger, flushes.PAUSE_SECONDS)
            for small in (statements.small_write, statements.small_read, statements.insert):
                _, median, _ = small()
                self._judge_requests(small.__name__, median, MOST_FOR_SMALL)
                end_writes(self._spark)
            made = statements.batch(self._tables)
            self._judge_requests(f"batch_{len(self._tables)}_tables", made, MOST_FOR_BATCH)
            end_writes(self._spark)

    def times(self) -> None:
        with Gateway(self._server, ROUND_TRIP) as gateway:
            self._counts.update(times.write_and_compare(self._spark, self._server, gateway.addr))
            end_writes(self._spark)

    def shared(self) -> None:
        """Frames share commits, on a server that calls itself 10.2 and on one that cannot be asked."""
        frames, shared = self._options.frames, 0
        for name, keys in (("untold", {"sql_path": "off"}), ("told", {})):
            with Gateway(self._server, ROUND_TRIP) as gateway:
                gateway.share_commits = True
                if not keys:
                    self._tell_10_2(gateway)
                tables = self._ledger.create(f"sender_{name}", 2)
                flushes.burst(gateway.addr, self._ledger, tables, frames, **keys)
                of_sender = gateway.deferred_frames
                tables = self._ledger.create(f"sink_{name}")
                statements = Statements(self._spark, gateway, self._ledger)
                statements.write(tables, 20 * frames, tasks=2, frame_rows="20", **keys)
                end_writes(self._spark)
            of_sink = gateway.deferred_frames - of_sender
            say(f"{name}: {of_sender} frames of Sender and {of_sink} of the sink shared a commit")
            assert of_sender and of_sink, "no frames arrived together; raise --frames"
            shared += gateway.deferred_frames
        self._judge.figures["frames_sharing_commits"] = shared

    def _tell_10_2(self, gateway: Gateway) -> None:
        if servers.scriptable():
            self._server.script(like="10.2")
            return
        real = self._server.version().encode()
        # The reply must keep its length.
        told = b"10.2.0-".ljust(len(real), b"X")[: len(real)]
        gateway.before = lambda data: data.replace(real, told)

    def _judge_requests(self, name: str, made: Sequence[str], most: int) -> None:
        self._judge.at_most(f"requests_{name}", len(made), most)
        if len(made) > most:
            for request, count in Counter(one[:150] for one in made).most_common(12):
                say(f"{count:5} {request}")

    @cached_property
    def _tables(self) -> list[str]:
        return self._ledger.create("many", self._options.tables)

    @cached_property
    def _spark(self) -> Any:
        settings = {"spark.sql.session.timeZone": ZONE, "spark.ui.enabled": "false"}
        spark = session("far", self._work, times.TASKS, settings)
        self._stack.callback(spark.stop)
        return spark


def main(words: Sequence[str]) -> int:
    """Returns the exit status."""
    parser = argparse.ArgumentParser(prog="make far", description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="parts to run")
    parser.add_argument("--tables", type=int, default=200, help="of a flush and of a batch")
    parser.add_argument("--rounds", type=int, default=11, help="timed flushes of each client")
    parser.add_argument("--frames", type=int, default=500, help="of each write with shared commits")
    options = parser.parse_args(words)
    os.environ["TZ"] = ZONE
    time.tzset()
    class_archives.use_in_children()
    with ExitStack() as stack:
        result = Proof(stack, options).run([part for part in PARTS if part in options.only])
    print(json.dumps(result))
    return 1 if result["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
