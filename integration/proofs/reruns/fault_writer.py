"""Runs ``StagedWrite`` as Spark's driver does, in a JVM in this process. SQL stands in for the tasks."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import jpype

from integration.proofs.reruns.fault_judge import Ending
from integration.proofs.reruns.fault_scenarios import Scenario
from integration.proofs.reruns.fault_table import FaultTable

PATIENCE_MILLIS = 30_000
TASKS = (1, 2)
HASTE = 20
_CLASSES = {
    "java.lang": "Thread Throwable InterruptedException",
    "java.time": "Instant ZoneId Duration",
    "java.util": "List Set Map Collection ArrayList HashSet HashMap",
    "org.questdbsf.config": "SenderConfig",
    "org.questdbsf.error": "SfException",
    "org.questdbsf.net": "ConnectSettings",
    "org.questdbsf.runtime": "EngineContext Clock",
    "org.questdbsf.server": "TimeRanges RowFilter",
    "org.questdbsf.staged": "StagedWrite",
    "org.questdbsf.staged.request": "StagedRequest Replaced IfNameTaken",
    "org.questdbsf.staged.rows": "Committed Numbering",
}


class Java:
    """The JVM and its classes, by their simple names. A process can have one."""

    def __init__(self, jar: Path, log: Path) -> None:
        self._log = log
        jpype.startJVM(
            *("-Xrs", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            f"-Dorg.slf4j.simpleLogger.logFile={log}",
            classpath=[str(jar)],
            convertStrings=True,
        )
        # JPype can crash if one thread wraps a class while another matches an argument against it.
        self._classes = {
            name: jpype.JClass(f"{package}.{name}")
            for package, names in _CLASSES.items()
            for name in names.split()
        }
        self.hasty = self._engine(
            time.monotonic_ns, lambda millis: time.sleep(millis / 1000 / HASTE)
        )
        """Its pauses are shorter, so that a takeover does not wait ten seconds for a write that has ended."""

    def impatient(self, is_cut_off: Callable[[], bool]) -> Any:
        """Returns an engine whose time flies once it is cut off, so that its write soon gives up."""
        skipped = 0

        def sleep(millis: int) -> None:
            nonlocal skipped
            if is_cut_off():
                skipped += PATIENCE_MILLIS * 1_000_000
                millis //= HASTE
            self.Clock.SYSTEM.sleep(millis)

        return self._engine(lambda: time.monotonic_ns() + skipped, sleep)

    def _engine(self, nanos: Callable[[], int], sleep: Callable[[int], None]) -> Any:
        clock = {
            "nanoTime": nanos,
            "epochMillis": self.Clock.SYSTEM.epochMillis,
            "now": self.Clock.SYSTEM.now,
            "sleep": sleep,
        }
        disk = self.EngineContext.shared().disk()
        return self.EngineContext(jpype.JProxy(self.Clock, dict=clock), disk)

    def __getattr__(self, name: str) -> Any:
        return self._classes[name]

    def logged(self) -> str:
        """Returns the warnings of all writes in the driver log."""
        return self._log.read_text(errors="replace") if self._log.exists() else ""


class Writer:
    """Runs writes to one table on the thread that has created it."""

    def __init__(self, java: Java, table: FaultTable) -> None:
        self._java, self._table = java, table
        self._thread = java.Thread.currentThread()
        self.after_tasks: Callable[[], object] = lambda: None

    def interrupt(self) -> None:
        self._thread.interrupt()

    def run(self, scenario: Scenario, relay: str | None, engine: Any = None) -> Ending:
        """A write without a relay follows the one that has met the fault, and has shorter pauses."""
        java, error = self._java, ""
        creates = scenario.kind == "creation" and not self._table.exists()
        engine = engine or (java.EngineContext.shared() if relay else java.hasty)
        write = self._new(scenario, relay, creates, engine)
        try:
            prepared = write.prepare()
            if scenario.kind == "delete":
                prepared.delete()
            else:
                self._stage_and_commit(scenario, prepared, write.stagingName(), creates)
        except (java.SfException, java.InterruptedException) as thrown:
            error = thrown.toString()
        finally:
            write.close()
            java.Thread.interrupted()
        state = write.targetState().name()
        rows, kept = self._table.contents()
        notes = (note.message() for note in write.notes())
        return Ending(rows, error, "\n".join(notes), state, kept)

    def _new(self, scenario: Scenario, relay: str | None, creates: bool, engine: Any) -> Any:
        java, name = self._java, self._table.name
        servers = java.SenderConfig.parse(
            f"ws::addr={relay or self._table.addr};"
        ).connectSettings()
        if creates:
            request = java.StagedRequest.creating(name, java.IfNameTaken.OVERWRITE)
        else:
            request = java.StagedRequest.replacing(name, self._replaced(scenario))
        return java.StagedWrite(servers, request, PATIENCE_MILLIS, engine)

    def _times(self, scenario: Scenario) -> Any:
        bounds = (self._java.Instant.ofEpochMilli(micros // 1000) for micros in scenario.times)
        return self._java.TimeRanges.of(*bounds)

    def _replaced(self, scenario: Scenario) -> Any:
        java, replaced = self._java, self._java.Replaced
        if scenario.kind == "append":
            return getattr(replaced, "None")()
        if scenario.kind == "dynamic":
            return replaced.Touched(java.ZoneId.of(scenario.zone), replaced.Column.NAMED)
        if scenario.key:
            condition = f"k = '{scenario.key}'"
            rows = java.RowFilter(condition, condition, java.HashSet(["k"]))
            return replaced.Matching(self._times(scenario), rows)
        if scenario.kind in ("range", "delete"):
            return replaced.Times(self._times(scenario))
        return replaced.All()

    def _stage_and_commit(
        self, scenario: Scenario, write: Any, staging: str, creates: bool
    ) -> None:
        java, table = self._java, self._table
        if scenario.reads:
            write.guardReadRows(self._times(scenario), java.HashMap())
        if creates:
            write = write.defineTable(f"CREATE TABLE {scenario.definition(staging)}")
        planned = write.plan(java.ArrayList(table.columns), False)
        opened = planned.open()
        rows = scenario.input(table.rows(table.name) if scenario.reads else [])
        numbers = [planned.numbering().of(task) for task in TASKS]
        table.insert(
            staging,
            [
                (*row, int(numbers[index * len(TASKS) // len(rows)].getAsLong()))
                for index, row in enumerate(rows)
            ],
        )
        self.after_tasks()
        commit = opened.commitWithoutSwap if scenario.kind == "in place" else opened.commit
        commit(self._committed(len(rows)))

    def _committed(self, rows: int) -> Any:
        tasks = self._java.ArrayList([jpype.JLong(task) for task in TASKS])
        return self._java.Committed(tasks, rows, 0, 0, False)
