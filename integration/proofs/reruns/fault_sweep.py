"""The fault sweep: runs each kind of staged write with one fault at one of its SQL statements.

A dry run of each scenario lists its statements. A point is a scenario, a statement and a fault, and has a table of its
own. A write that fails or leaves tables is followed by an unrelated write or by its rerun. ``fault_judge.py`` has the
rules. The depth selects the points, and each sample is the same in every run:

- ``default``: In each scenario, every change from the end of the tasks to the cleanup meets every fault. The reads are
  sampled, and so are the routine points: the set-up of the staging table, the heartbeat, the cleanup, and foreign rows
  after the table's last change. A scenario that runs with both WAL formats repeats in full only the foreign rows.
- ``changes``: Only the reads are sampled.
- ``all``: Every statement meets every fault, and each scenario runs with both WAL formats.

The fault "lost rows" is an imitation, because restoring a server is too slow for so many points. It takes the newer
half of the rows from the write's temporary tables, and cuts the connection. Unlike a power cut, it shortens no WAL and
spares the user's table. There is no Spark: SQL fills the staging table, so no task fails and no row is resent.
"""

from __future__ import annotations

import itertools
import json
import os
import re
import subprocess
import sys
import time
import zlib
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from integration.proofs.reruns.fault_judge import (
    Ending,
    Fault,
    is_named,
    judge,
    judge_recovery,
    judge_rerun,
)
from integration.proofs.reruns.fault_relay import Place, Reaction, Trap, cut
from integration.proofs.reruns.fault_scenarios import FOREIGN, SCENARIOS, UNRELATED, Scenario
from integration.proofs.reruns.fault_table import FaultTable
from integration.proofs.reruns.fault_writer import Java, Writer
from questdb_sf._engine.jar import jar_path
from tests.harness.database import QuestDb
from tests.harness.reports import REPOSITORY, say

FAULTS = ("lost answer", "lost request", "rejection", "interrupt", "lost rows", *FOREIGN)
LOGS_TIMES = {"QDB_CAIRO_DEFAULT_SEQUENCER_PART_TXN_COUNT": "5000"}
"""With this setting, the WAL of a new table records the timestamps of each transaction."""
AT_ONCE = 10
"""More would cost more in all, because each poll of ``wal_tables()`` opens files of every table."""
DEPTHS = ("default", "changes", "all")
ROUTINE_SAMPLE, READ_SAMPLE = 5, 60
"""One in so many of these points is run."""


class Selection(NamedTuple):
    """Which points to run on one server."""

    logs_times: bool = False
    """The server's WAL format."""
    scenarios: str = ""
    points: str = ""
    """A pattern for ``SCENARIO: FAULT at STATEMENT``."""
    depth: str = "default"
    jar: str = ""

    def chosen(self) -> list[Scenario]:
        scenarios = dict.fromkeys(
            replace(scenario, logs_times=self.logs_times)
            for scenario in SCENARIOS
            if self.depth == "all" or scenario.logs_times == self.logs_times
        )
        return [one for one in scenarios if re.search(self.scenarios, str(one))]


class Point(NamedTuple):
    scenario: Scenario
    fault: str
    place: Place | None
    """None for a dry run."""
    after_last_change: bool = False
    after_last_count: bool = False

    def __str__(self) -> str:
        return f"{self.scenario}: {self.fault} at {self.place}"

    @property
    def checksum(self) -> int:
        """Samples and mixes the points in the same way in each run."""
        return zlib.crc32(str(self).encode())


def points_of(scenario: Scenario, places: list[Place], staged: int, depth: str) -> list[Point]:
    """Returns the points of a dry run, in which ``staged`` statements had come when the tasks ended."""
    changes = [index for index, place in enumerate(places) if place.changes_table]
    counts = [
        index
        for index, place in enumerate(places[: changes[0]])
        if re.match(r'SELECT.* count\(\).*"STAGING', place.shape)
    ]
    commit = next(index for index in range(staged, len(places)) if not places[index].is_poll)
    points = []
    for (index, place), fault in itertools.product(enumerate(places), FAULTS):
        if not _applies(fault, scenario) or (
            fault == "lost rows" and not staged <= index <= changes[-1]
        ):
            continue
        point = Point(scenario, fault, place, index > changes[-1], index > max(counts, default=0))
        is_routine = index < staged or _is_routine(point, place)
        if depth == "all" or (fault, index) == ("lost rows", commit):
            one_in = 1
        elif place.is_change:
            one_in = ROUTINE_SAMPLE if is_routine and depth == "default" else 1
        elif place.is_poll:
            continue
        else:
            one_in = READ_SAMPLE
        if point.checksum % one_in == 0:
            points.append(point)
    return points


def _is_routine(point: Point, place: Place) -> bool:
    """Whether other scenarios have much the same point."""
    scenario = point.scenario
    if place.is_heartbeat:
        return True
    if point.fault in FOREIGN:
        return point.after_last_change
    is_second_format = scenario.logs_times and replace(scenario, logs_times=False) in SCENARIOS
    # An append that has dropped its claim can no longer recognize its rerun.
    cleans_up = (
        point.after_last_change and place.shape.startswith("DROP") and scenario.kind != "append"
    )
    return is_second_format or cleans_up


def _applies(fault: str, scenario: Scenario) -> bool:
    """Leaves out the faults that would be the same as another one, or none at all."""
    if fault == "lost rows":
        return scenario.kind != "delete" or scenario.rewrites
    if fault == "correction":
        return scenario.keys
    if fault == "correction during a feed":
        return scenario.keys and (scenario.reads or scenario.rewrites)
    if fault in ("foreign row beside", "foreign row elsewhere"):
        return scenario.kind in ("range", "dynamic", "delete")
    return True


class Trial:
    """Runs one point."""

    def __init__(self, java: Java, table: FaultTable, point: Point) -> None:
        self._java, self._table, self._point = java, table, point
        self._writer = Writer(java, table)
        self._fault = Fault(after_last_change=point.after_last_change)
        self._endings: list[Ending] = []
        self.trap = Trap(table, table.name)
        self.staged = 0
        """How many statements had come when the tasks ended."""

    @property
    def has_failed(self) -> bool:
        return bool(self._endings[0].error)

    def run(self) -> list[str]:
        """Returns what is wrong."""
        scenario, writer = self._point.scenario, self._writer
        with self.trap:
            self.trap.place, self.trap.reaction = self._point.place, self._reaction()
            writer.after_tasks = self._after_tasks
            first = self._write(scenario, self.trap.addr)
        writer.after_tasks = lambda: None
        wrong = judge(scenario, self._fault, first)
        if first.kept and (scenario.rewrites or not first.error):
            wrong += judge_recovery(scenario, self._fault, first, self._write(UNRELATED))
        if first.error:
            wrong += judge_rerun(scenario, self._fault, first, self._write(scenario))
        return wrong + self._unreported()

    def _write(self, scenario: Scenario, relay: str | None = None) -> Ending:
        self._endings.append(self._writer.run(scenario, relay))
        return self._endings[-1]

    def _after_tasks(self) -> None:
        self.staged = len(self.trap.places)
        if self._point.fault == "correction during a feed":
            self._table.repeat_last_row()

    def _reaction(self) -> Reaction:
        return {
            "lost answer": Reaction(after=cut),
            "lost request": Reaction(before=cut),
            "rejection": Reaction(rejects=True),
            "interrupt": Reaction(after=self._interrupt),
            "lost rows": Reaction(before=self._lose_rows),
        }.get(self._point.fault, Reaction(before=self._add_foreign_row))

    def _interrupt(self) -> None:
        self._fault = replace(self._fault, interrupt=True)
        self._writer.interrupt()

    def _lose_rows(self) -> None:
        lost = self._table.lose_newest_rows()
        if self._point.after_last_count:
            self._fault = replace(self._fault, destroyed=lost)
        cut()

    def _add_foreign_row(self) -> None:
        self._fault = replace(self._fault, foreign=[FOREIGN[self._point.fault]])
        self._table.add(self._fault.foreign)

    def _unreported(self) -> list[str]:
        """Finds the tables that are left, and a wrong view, unless a message names them."""
        table, last = self._table, self._endings[-1]
        said = "\n".join(f"{ending.error}\n{ending.warnings}" for ending in self._endings)
        said += self._java.logged()
        wrong = [f"no message names table {name}" for name in last.kept if not is_named(name, said)]
        is_view_named = table.view in said or f"Materialized views of table '{table.name}'" in said
        if self._point.scenario.view and not is_view_named and not table.has_right_view(last.rows):
            wrong.append("the view is wrong, and no warning names it")
        return wrong

    def story(self) -> str:
        """Returns what each write has reported, with the values of the rows."""
        lines = []
        for ending in self._endings:
            tables = {"rows": ending.rows, **ending.kept}
            values = (f"{name} {[row[2] for row in rows]}" for name, rows in tables.items())
            lines += [f"{ending.error or 'success'} ({ending.state}) {ending.warnings}"]
            lines += [f"  {', '.join(values)}"]
        return "\n".join(f"    {line}" for line in lines)


class Sweep:
    """Runs the points of one server, in this process."""

    def __init__(self, port: int, log: Path, selection: Selection) -> None:
        self._port, self._selection = port, selection
        self._java = Java(Path(selection.jar or jar_path()), log)

    def run(self) -> Counter[str]:
        selection, began = self._selection, time.monotonic()
        chosen = selection.chosen()
        points = [point for scenario in chosen for point in self._dry_run(scenario)]
        points = [point for point in points if re.search(selection.points, str(point))]
        # Mixed, so that the points which wait for a takeover do not all come at once.
        points.sort(key=lambda point: point.checksum)
        say(f"{len(points)} fault points in {len(chosen)} scenarios", sys.stderr)
        counts = Counter(fault_points=0, fault_points_wrong=0, fault_points_missed=0)
        with ThreadPoolExecutor(AT_ONCE) as pool:
            running = [pool.submit(self._count, point) for point in points]
            for done, keys in enumerate(as_completed(running), 1):
                counts.update(keys.result())
                if done % 100 == 0 or done == len(points):
                    say(f"{time.monotonic() - began:.0f} s: {done} fault points", sys.stderr)
        return counts

    def _table(self, scenario: Scenario) -> FaultTable:
        return FaultTable(self._port, f"fault{os.urandom(5).hex()}", scenario)

    def _dry_run(self, scenario: Scenario) -> list[Point]:
        with self._table(scenario) as table:
            trial = Trial(self._java, table, Point(scenario, "no fault", None))
            wrong = trial.run()
        assert not wrong and not trial.has_failed, f"{scenario}: {wrong}\n{trial.story()}"
        return points_of(scenario, trial.trap.places, trial.staged, self._selection.depth)

    def _count(self, point: Point) -> list[str]:
        """A point is missed if its statement does not come, as when a view needs no refresh this time."""
        with self._table(point.scenario) as table:
            trial = Trial(self._java, table, point)
            try:
                wrong = trial.run()
            except Exception as error:
                wrong = [f"it raised {error!r}"]
        if wrong:
            say(f"WRONG {point!s:.240}\n  {'; '.join(wrong)}\n{trial.story()}", sys.stderr)
        elif not trial.trap.sprung:
            say(f"missed {point!s:.240}", sys.stderr)
            return ["fault_points_missed"]
        return ["fault_points", *["fault_points_wrong"] * bool(wrong)]


def sweep(server: QuestDb, work: Path, selection: Selection) -> dict[str, int]:
    """Returns the counts. The points run in another process, whose JVM has the selected jar and its own log."""
    arguments = (str(server.port), str(work / "driver.log"), json.dumps(selection))
    command = [sys.executable, "-m", __name__, *arguments]
    done = subprocess.run(command, cwd=REPOSITORY, check=True, stdout=subprocess.PIPE)
    return dict(json.loads(done.stdout.splitlines()[-1]))


if __name__ == "__main__":
    _, port, log, selected = sys.argv
    print(
        json.dumps(Sweep(int(port), Path(log), Selection(*json.loads(selected))).run()), flush=True
    )
    os._exit(0)  # The JVM would wait for the threads that have called it.
