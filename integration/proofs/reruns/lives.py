"""Runs seeded lives side by side, and shrinks those that go wrong.

Hypothesis runs one example at a time, and replays it hundreds of times to shrink it. A life takes a minute, mostly
spent waiting, so this module runs many at once and drops steps itself.
"""

from __future__ import annotations

import itertools
import sys
import threading
import warnings
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from integration.proofs.reruns.life import Life, Story
from integration.proofs.reruns.life_plan import KINDS, Design, Move, pairs_missed
from integration.proofs.reruns.life_reader import Reader
from integration.proofs.reruns.life_scope import Restarts, Scope
from integration.proofs.reruns.life_warnings import Inbox
from questdb_sf.spark import on_event
from tests.harness.reports import say
from tests.harness.server import ServerProcess

BEGUN_AT_ONCE = 100
LAGGING_SERVER = {
    f"QDB_{pool}_WORKER_SLEEP_TIMEOUT": "100" for pool in ("WAL_APPLY", "MAT_VIEW_REFRESH")
}
"""Tiny tables would otherwise be current before the next step begins."""
Plan = tuple[Design, list[Move]]
Runner = Callable[[Iterable[Plan]], Iterator[Story]]


class Lives:
    """Any number of lives on one server, in one Spark application."""

    def __init__(self, spark: Any, server: ServerProcess, work: Path, reads: bool = False) -> None:
        """With ``reads``, a reader runs beside each step."""
        self._reads = reads
        self._spark, self._server, self._work = spark, server, work
        self._numbers, self._stopped = itertools.count(), threading.Event()
        self.inbox, self.restarts = Inbox(), Restarts(server)

    @contextmanager
    def running(self) -> Iterator[Runner]:
        with (
            on_event(self._spark, self.inbox.on_event, queue=10_000),
            warnings.catch_warnings(action="always"),
            ThreadPoolExecutor(BEGUN_AT_ONCE) as pool,
        ):
            warnings.showwarning = self.inbox.on_python_warning
            try:
                yield lambda plans: pool.map(self._live, plans)
            finally:
                self._stopped.set()  # After Ctrl-C, the pool would wait for whole lives.

    def _live(self, plan: Plan) -> Story:
        table, story = f"life{next(self._numbers):05}", Story(*plan)
        with Scope(self._spark, self._server, self.restarts, self._work / table, table) as scope:
            reader = scope.enter_context(Reader(scope.names["spark"])) if self._reads else None
            Life(self._server, scope, self.inbox, table, story, reader).live(self._stopped.is_set)
            self._drop(table)
        return story

    def _drop(self, table: str) -> None:
        query = f"SELECT table_name, matView FROM tables() WHERE starts_with(table_name, '{table}')"
        for name, is_view in self._server.sql(f"{query} ORDER BY id DESC"):
            with suppress(RuntimeError):  # A table that stays costs only disk space.
                self._server.sql(f"DROP {'MATERIALIZED VIEW' if is_view else 'TABLE'} {name}")


def shrunk(run: Runner, story: Story, kind: str) -> Story:
    """Drops runs of steps, and then single ones, for as long as the life keeps this kind of fault."""

    def steps_to_fault(one: Story) -> int | None:
        return next((fault.steps for fault in one.faults if fault.kind == kind), None)

    def shorter(moves: list[Move], size: int) -> Story | None:
        tails = ((moves[:at] + moves[at + size : -1]) for at in range(0, len(moves) - 1, size))
        stories = list(run((story.design, [*steps, moves[-1]]) for steps in tails))
        return next((one for one in stories if steps_to_fault(one) is not None), None)

    size = len(story.moves)
    while size:
        moves = story.moves[: steps_to_fault(story)]
        if found := shorter(moves, size):
            story = found
        else:
            size = min(size, len(moves)) // 2
    return story


def report(run: Runner, stories: dict[int, Story], shrinks: int) -> None:
    """Prints the earliest fault of each kind, and a program for the first few kinds."""
    earliest: dict[str, tuple[int, int]] = {}
    for number, story in stories.items():
        for fault in story.faults:
            earliest[fault.kind] = min(
                earliest.get(fault.kind, (sys.maxsize, 0)), (fault.steps, number)
            )
    for at, (kind, (_, number)) in enumerate(sorted(earliest.items(), key=lambda item: item[1])):
        story = shrunk(run, stories[number], kind) if at < shrinks else stories[number]
        fault = next(fault for fault in story.faults if fault.kind == kind)
        steps = ", ".join(story.kinds[: fault.steps])
        say(
            f"WRONG life {number}: {kind}\n  {fault.detail}\n  {story.design}\n  {steps}",
            sys.stderr,
        )
        if at < shrinks:
            say("\n".join(["", *story.program, ""]), sys.stderr)


def figures(lives: Lives, stories: list[Story]) -> dict[str, Any]:
    missed = pairs_missed(story.kinds for story in stories)
    kinds = (kind for story in stories for kind in {fault.kind for fault in story.faults})
    return {
        "lives": len(stories),
        "lives_wrong": sum(bool(story.faults) for story in stories),
        "life_faults": dict(Counter(kinds)),
        "life_steps": sum(len(story.kinds) for story in stories),
        "life_restarts": lives.restarts.count,
        "life_warnings": dict(sum((story.warnings for story in stories), Counter[str]())),
        "life_counts": dict(sum((story.counts for story in stories), Counter[str]())),
        "warnings_of_no_life": lives.inbox.take(""),
        "step_pairs_share": round(1 - len(missed) / len(KINDS) ** 2, 3),
        "step_pairs_missed": missed,
    }
