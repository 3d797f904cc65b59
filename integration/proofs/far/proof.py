"""Writes and reads in New York's time zone through a relay of 80 ms, and compares every value."""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Sequence
from functools import cached_property
from typing import Any

from integration.proofs.far import flushes, times
from integration.proofs.far.statements import (
    MOST_FOR_BATCH,
    MOST_FOR_EXACT,
    MOST_FOR_SMALL,
    Statements,
)
from integration.proofs.ledger import Ledger
from integration.proofs.runner import NEW_YORK, Run, in_new_york
from tests.harness import class_archives, servers
from tests.harness.gateway import Gateway
from tests.harness.reports import say
from tests.harness.spark import end_writes

ROUND_TRIP = 0.08
MOST_VS_RELEASED = 4
PARTS = ("flush", "times", "requests", "shared")
"""``times`` leaves recorded types, so the statements of ``requests`` must look at those too."""


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="parts to run")
    parser.add_argument("--tables", type=int, default=200, help="of a flush and of a batch")
    parser.add_argument("--rounds", type=int, default=11, help="timed flushes of each client")
    parser.add_argument("--frames", type=int, default=500, help="of each write with shared commits")


def prove(run: Run) -> None:
    in_new_york()
    class_archives.use_in_children()
    run.verdict.none_of("lost", "altered", "twice")
    ledger = Ledger(run.server())
    parts = Parts(run, ledger)
    for part in PARTS:
        if part in run.options.only:
            run.verdict.attempt(part, getattr(parts, part))
    run.verdict.add(ledger.compare())


class Parts:
    """Has a method for each of the ``PARTS``."""

    def __init__(self, run: Run, ledger: Ledger) -> None:
        self._run, self._options, self._verdict = run, run.options, run.verdict
        self._ledger, self._server = ledger, ledger.server

    def flush(self) -> None:
        with Gateway(self._server, ROUND_TRIP) as gateway:
            ours, released = flushes.seconds_to_flush(
                gateway.addr, self._ledger, self._tables, self._options.rounds
            )
        say(f"a later flush took {ours:.2f} s, and {released:.2f} s with the released client")
        key = f"flush_{len(self._tables)}_tables_vs_released"
        self._verdict.figures[key] = round(ours / released, 2)
        self._verdict.at_most({key: MOST_VS_RELEASED})

    def requests(self) -> None:
        with Gateway(self._server, ROUND_TRIP) as gateway:
            statements = Statements(self._spark, gateway, self._ledger, flushes.PAUSE_SECONDS)
            for small in (statements.small_write, statements.small_read, statements.insert):
                _, median, _ = small()
                self._judge_requests(small.__name__, median, MOST_FOR_SMALL)
                end_writes(self._spark)
            _, median, _ = statements.small_exact_write()
            self._judge_requests("small_exact_write", median, MOST_FOR_EXACT)
            end_writes(self._spark)
            made = statements.batch(self._tables)
            self._judge_requests(f"batch_{len(self._tables)}_tables", made, MOST_FOR_BATCH)
            end_writes(self._spark)

    def times(self) -> None:
        with Gateway(self._server, ROUND_TRIP) as gateway:
            self._verdict.add(times.write_and_compare(self._spark, self._server, gateway.addr))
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
        self._verdict.figures["frames_sharing_commits"] = shared

    def _tell_10_2(self, gateway: Gateway) -> None:
        if servers.scriptable():
            self._server.script(like="10.2")
            return
        real = self._server.version().encode()
        # The reply must keep its length.
        told = b"10.2.0-".ljust(len(real), b"X")[: len(real)]
        gateway.before = lambda data: data.replace(real, told)

    def _judge_requests(self, name: str, made: Sequence[str], most: int) -> None:
        self._verdict.figures[f"requests_{name}"] = len(made)
        self._verdict.at_most({f"requests_{name}": most})
        if len(made) > most:
            for request, count in Counter(one[:150] for one in made).most_common(12):
                say(f"{count:5} {request}")

    @cached_property
    def _tables(self) -> list[str]:
        return self._ledger.create("many", self._options.tables)

    @cached_property
    def _spark(self) -> Any:
        return self._run.spark({"spark.sql.session.timeZone": NEW_YORK}, times.TASKS)
