"""Plays a year, week by week: new tables, retention, new tokens and refused SQL. Measures what the JVMs hold."""

from __future__ import annotations

import os
import re
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import replace
from operator import methodcaller
from pathlib import Path
from typing import Any

from integration.proofs.aged.database import RetentionLedger
from integration.proofs.aged.writers import (
    REST_SECONDS,
    LongSender,
    Setting,
    Stream,
    WeeklyJobs,
    Writer,
)
from integration.proofs.soak import footprint
from questdb_sf.errors import QuestDBSfError
from tests.harness.gateway import Gateway
from tests.harness.reports import say, short

_SAMPLES = 3


class Refusal:
    """Answers SQL with a status, for so many seconds from the first statement that it refuses.

    :param after_frame: whether it begins only after the next frame, and so meets the check of an acknowledgement
    """

    def __init__(self, status: int, seconds: float, after_frame: bool, error: str | None = None):
        self.status, self._seconds = status, seconds
        self._after_frame, self._error = after_frame, error
        self.times: list[float] = []

    def begin(self, gateway: Gateway) -> None:
        frames = len(gateway.messages) + self._after_frame

        def status(request: str) -> int | None:
            now = time.monotonic()
            over = self.times and now > self.times[0] + self._seconds
            if over or "/exec" not in request or len(gateway.messages) < frames:
                return None
            self.times.append(now)
            return self.status

        gateway.sql_error, gateway.status = self._error, status


class Year:
    """``stack`` ends the writers. One that halts writes no more, and its tables stay."""

    def __init__(self, stack: ExitStack, spark: Any, ledger: RetentionLedger, work: Path) -> None:
        self._gateway = stack.enter_context(Gateway(ledger.server))
        self._setting = setting = Setting(spark, ledger, self._gateway, work)
        self._put_token(0)
        # A job may refuse to start without SQL, so the weekly ones have a gateway that never refuses it.
        weekly = WeeklyJobs(replace(setting, gateway=stack.enter_context(Gateway(ledger.server))))
        self._writers = [
            LongSender(setting),
            Stream("ack", setting),
            Stream("store", setting),
            weekly,
        ]
        for writer in self._writers:
            stack.callback(self._close, writer)
        self.halted: list[str] = []
        self._pids = {"Sender": os.getpid(), "Spark": spark._jvm.ProcessHandle.current().pid()}

    def play(self, days: int, longest_refusal: float) -> dict[str, float]:
        """Returns by what factor ``heap`` and ``threads`` have grown since the first tables were dropped.

        A short year has shorter weeks.
        """
        length = max(1, days // 52)
        weeks = [range(days)[first : first + length] for first in range(0, days, length)]
        kept = max(3, days // 12)
        brief = longest_refusal / 5
        refusals = [
            Refusal(429, longest_refusal, after_frame=True),
            Refusal(503, brief, after_frame=False),
            Refusal(401, brief, after_frame=True),
            Refusal(400, brief, after_frame=False, error="Resource Group admission queue is full"),
        ]
        # In odd weeks, because Sender may raise if it is told to create a table without SQL.
        due = {(len(weeks) * fifth // 5) | 1: one for fifth, one in enumerate(refusals, 1)}
        warm: dict[tuple[str, str], Counter[str]] = {}
        for week, its_days in enumerate(weeks):
            self._put_token(week)
            if week in due:
                say(f"week {week}: SQL gets {due[week].status}")
                due[week].begin(self._gateway)
            self._each(week, methodcaller("write", week, its_days))
            self._each(week, methodcaller("deliver"))
            self._gateway.expired_tokens.add(f"filed-{week - 1}")
            for writer in self._writers:
                writer.drop_before(its_days[-1] - kept)
            if its_days[-1] > kept and not warm:
                warm = self._measure()
        end = self._measure()
        unmet = [one.status for one in refusals if not one.times]
        assert self.halted or not unmet, f"no statement met the refusals {unmet}"
        growth: dict[str, float] = {}
        for (jvm, what), before in warm.items():
            after = end[jvm, what]
            most = (after - before).most_common(3)
            say(
                f"{what} of {jvm}: {before.total()} warm, {after.total()} at the end; grown: {most}"
            )
            growth[what] = max(growth.get(what, 0), after.total() / before.total())
        return growth

    def _each(self, week: int, step: Callable[[Writer], None]) -> None:
        for writer in list(self._writers):
            try:
                step(writer)
            except Exception as error:
                say(
                    f"week {week}: {writer.name} halted: {type(error).__name__}: {short(str(error))}"
                )
                self._writers.remove(writer)
                self.halted.append(writer.name)

    def _close(self, writer: Writer) -> None:
        with suppress(*[QuestDBSfError] if writer.name in self.halted else []):
            writer.close()

    def _put_token(self, week: int) -> None:
        fresh = self._setting.token_file.with_suffix(".new")
        fresh.write_text(f"filed-{week}", encoding="utf-8")
        fresh.replace(self._setting.token_file)

    def _measure(self) -> dict[tuple[str, str], Counter[str]]:
        """Takes the least of several samples after a rest, with the writers open."""
        time.sleep(REST_SECONDS)
        return {
            (jvm, what): min((measure(pid) for _ in range(_SAMPLES)), key=Counter.total)
            for jvm, pid in self._pids.items()
            for what, measure in (("threads", _threads), ("heap", footprint.live_heap))
        }


def _threads(pid: int) -> Counter[str]:
    """Counts the threads that a JVM has started, by the names that it gave them.

    Python's threads have the name of the process. Spark's block manager takes up to 200 after a collection.
    """
    process = Path(f"/proc/{pid}")
    left_out = ((process / "comm").read_text(), "block-manager")
    names = []
    for task in (process / "task").iterdir():
        with suppress(OSError):  # ended meanwhile
            names.append((task / "comm").read_text())
    return Counter(re.sub(r"[\d\n]", "", name) for name in names if not name.startswith(left_out))
