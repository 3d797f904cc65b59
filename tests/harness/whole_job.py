"""Runs the whole job in the process's Spark session, and follows the recipes of its page."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.harness.healthy import healthy
from tests.harness.pages import block
from tests.harness.server import REPOSITORY, ServerProcess

PAGE = REPOSITORY / "docs/views.md"


def ride(second: int, fare: float, **more: Any) -> str:
    """A message whose time is so many seconds after the start of 2026."""
    return json.dumps({"at": 1_767_225_600 + second, "city": "Lyon", "fare": fare, **more})


class Job:
    """A user's copy of the script, and of the page's program that completes the bars."""

    def __init__(self, spark: Any, server: ServerProcess, work: Path, *source: str) -> None:
        self.state = work / "state"
        self._spark = spark
        self._server = server
        self._script = (REPOSITORY / "examples/whole_job.py").read_text(encoding="utf-8")
        self._completion = block(PAGE, "date_trunc").replace("localhost:9000", server.addr)
        self._arguments = [*source, "--addr", server.addr, "--state", str(self.state), "--once"]

    def edit(self, old: str, new: str) -> None:
        """Replaces a text in both programs."""
        assert old in self._script
        self._script = self._script.replace(old, new)
        self._completion = self._completion.replace(old, new)

    def add_total(self) -> None:
        """Adds the page's new aggregate."""
        self.edit(".agg(", '.agg(sf.sum("fare").alias("total"),')
        self.edit(' AS ts",', ' AS ts", "total",')

    def run(self) -> None:
        with healthy(self._spark, self._script):
            self._execute(self._script)

    def complete_bars(self) -> None:
        with healthy(self._spark, self._completion):
            self._execute(self._completion)

    def repair(self, alarm_file: Path) -> None:
        with (
            healthy(self._spark, self._script, "DELETED_ROWS_MAY_RETURN"),
            pytest.raises(SystemExit) as ended,
        ):
            self._execute(self._script, "--repair", str(alarm_file))
        assert ended.value.code is None

    def lose_and_repair(self, survivors: str) -> None:
        """Loses all bars and the rides that do not meet a condition, and repairs from the first batch."""
        self._server.sql(f"CREATE TABLE kept AS (SELECT * FROM rides WHERE {survivors})")
        for table in ("rides", "ride_bars"):
            self._server.sql(f"TRUNCATE TABLE {table}")
        self._server.sql("INSERT INTO rides SELECT * FROM kept")
        alarm = self.state / "lost.json"
        alarm.write_text(json.dumps({"batch": 0, "offsets": [None]}))
        for table in ("rides", "ride_bars"):
            self._server.await_applied(table)
        self.repair(alarm)
        self.complete_bars()

    def assert_tables(self, fares: list[float], bars: list[list[float]]) -> None:
        """Takes the fares, and each bar's open, close and count, in the order of their times."""
        for table in ("rides", "ride_bars"):
            self._server.await_applied(table)
        assert self._server.sql("SELECT fare FROM rides") == [[fare] for fare in fares]
        assert self._server.sql("SELECT open, close, rides FROM ride_bars") == bars

    def _execute(self, program: str, *more: str) -> None:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(sys, "argv", ["whole_job.py", *self._arguments, *more])
            exec(program, {})
