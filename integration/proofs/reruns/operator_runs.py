"""The operator: cuts a rewrite off, does what people do about the gap, and then runs the write again.

``operator_plan.py`` lists the runs, and ``operator_judge.py`` has the rules. From the cut on, a relay rejects every
request, which leaves the tables of a killed driver. The staged writes run as in the fault sweep, without Spark.

If the rerun fails, the operator pastes the statements that its error shows, and takes the steps that it describes in
words. The next run must then succeed and be exact. The warnings of streams and appends are followed in the same way.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path

from integration.proofs.reruns.fault_judge import Ending
from integration.proofs.reruns.fault_scenarios import UNRELATED, Scenario
from integration.proofs.reruns.fault_sweep import AT_ONCE
from integration.proofs.reruns.fault_writer import Java, Writer
from integration.proofs.reruns.operator_judge import (
    ASKS_FOR_COPY,
    Judge,
    lacking,
    statements_in,
)
from integration.proofs.reruns.operator_plan import Rewrite, Run, late_row, runs
from integration.proofs.reruns.operator_signals import STOPS, Stop, stopped
from integration.proofs.reruns.operator_spark import Appender
from integration.proofs.reruns.operator_table import OperatorTable, Watch
from questdb_sf._engine.jar import jar_path
from tests.harness.database import QuestDb
from tests.harness.remote import RemoteDriver
from tests.harness.reports import REPOSITORY, say

COUNTS = (
    *("operator_runs", "operator_runs_wrong", "operator_signals", "operator_gaps"),
    *("operator_reruns_rejected", "operator_statements_pasted", "operator_repairs_by_hand"),
)


class Wrong(Exception):
    """Ends a run at its first wrong step, because the later ones would only repeat that."""


class Operator:
    """Looks after one table."""

    def __init__(self, java: Java, table: OperatorTable, rewrite: Rewrite) -> None:
        self._java, self._table, self._rewrite = java, table, rewrite
        self._writer = Writer(java, table)
        self._judge = Judge(rewrite, rewrite.old, keeps_column=True)
        self._last = Ending(rewrite.old)
        self.story: list[str] = []
        self.counts = Counter[str]()

    def after_cut(self, run: Run, spark: RemoteDriver | None) -> None:
        table, act = self._table, run.act
        with (
            Watch(table, run.rewrite.batch, run.moment, lambda: 400) as watch,
            self._java.impatient(lambda: watch.has_struck) as engine,
        ):
            first = self._writer.run(run.rewrite, watch.addr, engine)
        self._check("the cut", first, self._judge.any_step(first))
        has_gap = bool(self._judge.missing(first))
        assert watch.has_struck and has_gap == run.rewrite.leaves_gap(run.moment), (
            "the cut has missed"
        )
        self.counts["operator_gaps"] += has_gap

        table.undergo(act)
        left = self._look()
        added = late_row(run.rewrite) if act.spark else []
        self._judge = Judge(run.rewrite, left.rows, keeps_column=bool(act.column))
        self._check(act.name, left, [])
        if act.retries or (run.begins_unrelated and not act.spark):
            ending, logged = self._write(UNRELATED)
            self._check("an unrelated write", ending, self._judge.bystander(ending, logged))
        if spark and act.spark:
            self._judge = Judge(run.rewrite, left.rows + added, keeps_column=True)
            events, logged = spark.call(
                Appender.write, act.spark, table.name, table.columns, *added
            )
            ending = replace(self._look(), warnings=events)
            self._check(f"the {act.spark}", ending, self._judge.bystander(ending, logged))
            for warning in self._judge.gap_warnings(ending, events)[:1]:
                self._follow(warning)
        self._rerun(must_succeed=act.is_clear(run.rewrite))

    def after_signal(self, stop: Stop, home: Path) -> None:
        ending, later_drops = stopped(stop, self._table, home)
        self.counts["operator_signals"] += 1
        wrong = ["surviving rows are missing"] * bool(self._judge.missing(ending))
        wrong += ["a further batch has started"] * bool(later_drops)
        wrong += ["new rows are missing"] * bool(set(stop.rewrite.new) - set(ending.rows))
        self._check("the driver's end", ending, wrong + self._judge.any_step(ending))
        self._rerun(must_succeed=True)

    def _rerun(self, must_succeed: bool, step: str = "the rerun") -> None:
        ending, logged = self._write(self._rewrite)
        said = replace(ending, warnings=f"{ending.warnings}\n{logged}")
        self._check(step, said, self._judge.rerun(self._last, said, must_succeed))
        self._follow(ending.error or ending.warnings)
        if ending.error:
            self.counts["operator_reruns_rejected"] += 1
            self._rerun(must_succeed=True, step="the run after the advice")

    def _follow(self, message: str) -> None:
        """Does what a message says, and nothing else."""
        if statements := statements_in(message):
            self.counts["operator_statements_pasted"] += len(statements)
            ending = self._paste(statements)
            self._check("the pasted SQL", ending, self._judge.pasted(message, self._last, ending))
        if asked := re.search(ASKS_FOR_COPY, message):
            self.counts["operator_repairs_by_hand"] += 1
            if missing := self._judge.missing(self._last):
                there = self._last.kept[asked["table"]]
                assert not lacking(missing, there), "the named table lacks the missing rows"
                self._table.add(missing)
            self._table.sql(f"DROP TABLE {asked['table']}")
            self._check("the repair by hand", self._look(), [])

    def _paste(self, statements: list[str]) -> Ending:
        for statement in statements:
            self.story.append(f"pasted: {statement}")
            try:
                self._table.sql(statement)
            except RuntimeError as rejection:
                return replace(self._look(), error=str(rejection))
            self._table.await_applied(self._table.name)
        return self._look()

    def _write(self, scenario: Scenario) -> tuple[Ending, str]:
        """Returns a write's ending, and its lines of the driver log."""
        earlier = len(self._java.logged())
        ending = self._writer.run(scenario, None)
        lines = self._java.logged()[earlier:].splitlines()
        return ending, "\n".join(line for line in lines if self._table.name in line)

    def _look(self) -> Ending:
        rows, kept = self._table.contents()
        return Ending(rows, kept=kept)

    def _check(self, step: str, ending: Ending, wrong: list[str]) -> None:
        self._last = ending
        rows = " ".join(f"{key}{value}/{loaded}" for _, key, value, loaded in ending.rows)
        self.story.append(f"{step}: {ending.error or 'no error'} {ending.warnings}".strip())
        self.story.append(f"  rows {rows}; tables {list(ending.kept)}")
        if wrong:
            raise Wrong(f"{step}: {'; '.join(dict.fromkeys(wrong))}")


def _count(
    java: Java, port: int, plan: Run | Stop, work: Callable[[Operator], None]
) -> Counter[str]:
    with OperatorTable(port, f"operator{os.urandom(5).hex()}", plan.rewrite) as table:
        operator = Operator(java, table, plan.rewrite)
        try:
            work(operator)
        except Exception as error:
            why = str(error) if isinstance(error, Wrong) else f"it raised {error!r:.2000}"
            story = "".join(f"\n    {line}" for line in operator.story)
            say(f"WRONG {plan}\n  {why}{story}", sys.stderr)
            operator.counts["operator_runs_wrong"] += 1
    return operator.counts + Counter(operator_runs=1)


def selected(pattern: str) -> tuple[list[Run], list[Stop]]:
    cuts = sorted(runs(every=bool(pattern)), key=lambda run: run.checksum)
    return (
        [run for run in cuts if re.search(pattern, str(run))],
        [stop for stop in STOPS if re.search(pattern, str(stop))],
    )


def _run_all(port: int, work: Path, pattern: str, jar: str) -> Counter[str]:
    cuts, stops = selected(pattern)
    say(f"{len(cuts) + len(stops)} runs of the operator", sys.stderr)
    java, began = Java(Path(jar or jar_path()), work / "driver.log"), time.monotonic()
    count, counts = partial(_count, java, port), Counter(dict.fromkeys(COUNTS, 0))
    with ExitStack() as stack:
        spark = None
        if any(run.act.spark for run in cuts):
            appender = partial(Appender, work / "spark", f"127.0.0.1:{port}")
            spark = stack.enter_context(RemoteDriver(work / "spark", appender))
        pool = stack.enter_context(ThreadPoolExecutor(AT_ONCE))
        running = [
            pool.submit(count, run, partial(Operator.after_cut, run=run, spark=spark))
            for run in cuts
        ]
        for done, future in enumerate(as_completed(running), 1):
            counts.update(future.result())
            if done % 100 == 0 or done == len(cuts):
                say(f"{time.monotonic() - began:.0f} s: {done} runs", sys.stderr)
    # The grace period is real time, so each of these drivers has the machine to itself.
    for number, stop in enumerate(stops):
        home = work / f"stopped-{number}"
        counts.update(count(stop, partial(Operator.after_signal, stop=stop, home=home)))
        say(f"{time.monotonic() - began:.0f} s: {stop}", sys.stderr)
    return counts


def operate(server: QuestDb, work: Path, pattern: str, jar: str) -> dict[str, int]:
    """Returns the counts. As in the fault sweep, the runs have a process and a JVM of their own."""
    command = [sys.executable, "-m", __name__, str(server.port), str(work), pattern, jar]
    done = subprocess.run(command, cwd=REPOSITORY, check=True, stdout=subprocess.PIPE)
    return dict(json.loads(done.stdout.splitlines()[-1]))


if __name__ == "__main__":
    print(json.dumps(_run_all(int(sys.argv[1]), Path(sys.argv[2]), *sys.argv[3:])), flush=True)
    os._exit(0)  # The JVM would wait for the threads that have called it.
