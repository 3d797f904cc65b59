"""Freezes a driver at a step of each of its jobs, runs their retries in another, and then thaws it."""

from __future__ import annotations

from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace

from integration.proofs.reruns.application import Application
from integration.proofs.reruns.live import DAYS, ZONE, Days, of_day, rows_of
from integration.proofs.reruns.model import Statement
from integration.proofs.reruns.steps import STALLS, Gate, Step
from tests.harness.database import QuestDb
from tests.harness.waiting import eventually

VOLUME = "second"
AT_ONCE = 12
DAY = 4


def statement_for(step: Step, value: int) -> Statement:
    """Returns a job that takes this step. Its retry has another value."""
    if step.kind in ("full", "in place"):
        rows = rows_of(DAY, "b", value)
        return Statement("full", "overwrite", rows, [(0, 2**63)])
    if step.kind == "append":
        return Statement("append", "append", rows_of(DAYS, "b", 2))
    if step.kind == "delete":
        return of_day(DAY, "delete", [])
    if step.kind == "truncate":
        return Statement("truncate", "TRUNCATE", [], [(0, 2**63)])
    return of_day(DAY, "range", rows_of(DAY, "a" if step.kind == "upsert" else "b", value))


class Stall:
    """One job, its table and its retry."""

    def __init__(self, server: QuestDb, step: Step) -> None:
        self.step, self._server = step, server
        self.table = Days(
            server,
            f"stall{STALLS.index(step):03}x",
            keyed=step.kind == "upsert",
            views=step.name in ("remove", "insert"),
            by=f"DAY WAL IN VOLUME {VOLUME}" if step.kind == "in place" else "DAY WAL",
        )
        self.gate = Gate(server, lambda _: None, freezes=True)
        self.gate.step = step
        self._retry, self._error = statement_for(step, 3), ""

    def first(self, spark: Application) -> str:
        return spark.run(ZONE, self.gate.addr, self.table.name, statement_for(self.step, 2))

    def retry(self, spark: Application) -> None:
        """After a DELETE, the pipeline's next step fills the day again."""
        self._error = spark.run(ZONE, self._server.addr, self.table.name, self._retry)
        if "OUTCOME_UNKNOWN" in self._error:  # The first append is in the table.
            self._error = ""
        elif self.step.kind == "append" and self.step.is_past_claim:
            self._retry = replace(self._retry, rows=self._retry.rows * 2)
        self.table.rows = self._retry.applied(self.table.rows, self.table.keyed)
        if not self._retry.rows:
            self.table.insert(rows_of(DAY, "c", 5))

    def judge(self, first: str) -> Counter[str]:
        """The first job has undone nothing, whatever it reports."""
        counts = self.table.judge(self._retry)
        counts["refused_without_conflict"] += bool(self._error)
        for view in self.table.views:
            try:
                eventually("a view", lambda v=view: self.table.shown(v) == self.table.sums(v), 20)  # type: ignore[misc]
            except AssertionError:
                counts["views_wrong_unwarned"] += 1
        if +counts:
            print(f"frozen at '{self.step}': {+counts}\n  first: {first}\n  retry: {self._error}")
        self.table.drop()
        return counts + Counter(stalls=1)


def stalls(
    server: QuestDb, frozen: Application, other: Application, steps: list[Step]
) -> Counter[str]:
    """Returns the counts."""
    counts = Counter[str]()
    for start in range(0, len(steps), AT_ONCE):
        counts += _round([Stall(server, step) for step in steps[start:][:AT_ONCE]], frozen, other)
    return counts


def _round(group: list[Stall], frozen: Application, other: Application) -> Counter[str]:
    with ThreadPoolExecutor(2 * len(group)) as pool:
        jobs: dict[Stall, Future[str]] = {one: pool.submit(one.first, frozen) for one in group}
        try:
            eventually(
                "each job is at its step",
                lambda: all(one.gate.reached.is_set() or job.done() for one, job in jobs.items()),
            )
            missed = {
                str(one.step): job.result()
                for one, job in jobs.items()
                if not one.gate.reached.is_set()
            }
            assert not missed, f"jobs never came to their steps: {missed}"
            with frozen.frozen():
                list(pool.map(lambda one: one.retry(other), group))
        finally:
            for one in group:
                one.gate.release()
        counts = Counter[str]()
        for one, job in jobs.items():
            with one.gate:
                counts += one.judge(job.result())
        return counts
