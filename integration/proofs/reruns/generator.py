"""Draws tables and statements. The three days are those around New York's change to summer time."""

from __future__ import annotations

import random
from datetime import datetime
from zoneinfo import ZoneInfo

from integration.proofs.reruns.jobs import SPELLINGS
from integration.proofs.reruns.model import UNITS, Row, Statement
from integration.proofs.reruns.steps import Step

NEW_YORK = "America/New_York"
LAYOUTS = (("UTC", "DAY"), (NEW_YORK, "HOUR"), ("UTC", "HOUR"), (NEW_YORK, "DAY"))
DAYS = (7, 8, 9)
REFUSALS = {
    "forbidden": "allow_truncate=on",
    "untranslatable": "cannot translate expression",
    "inexact": "SPARK_UNSUPPORTED.*exactly as Spark",
    "outside": "VALUE_INVALID.*outside",
    "null time": "VALUE_INVALID|NOT_NULL_ASSERT_VIOLATION",
    "overtaken": "TABLE_MISMATCH.*since that read",
}
_KEEP_THE_TIME = ("save", "insertInto", "overwrite")
"""A null time is no mistake in a REPLACE of a table without keys, which then gets another time."""
_MISTAKES = {
    "range": list(REFUSALS),
    "dynamic": ["forbidden", "null time"],
    "full": ["forbidden", "null time", "overtaken"],
    "append": ["null time"],
    "delete": ["forbidden", "untranslatable", "inexact"],
    "truncate": ["forbidden"],
}


class Generator:
    """One sequence's table, and its statements."""

    def __init__(self, seed: int, number: int, step: Step | None, faults: list[str]) -> None:
        self._draw = draw = random.Random(f"{seed} {number}")
        self._faults = faults
        self.zone, self.unit = LAYOUTS[number % len(LAYOUTS)]
        self.keyed, self.parquet = draw.random() < 0.5, draw.random() < 0.5
        partial = not step or step.kind not in ("full", "truncate")
        self.streamed = partial and draw.random() < 0.35
        self.detached = partial and draw.random() < 0.2
        self.views = draw.random() < 0.15
        self._days_fit = (self.zone, self.unit) != (NEW_YORK, "DAY")

    def midnight(self, day: int) -> int:
        zone = ZoneInfo(self.zone if self._days_fit else "UTC")
        return int(datetime(2026, 3, day, tzinfo=zone).timestamp()) * 1_000_000

    def _ends(self, day: int) -> tuple[int, int]:
        return self.midnight(day), self.midnight(day + 1) - 1

    def _row(self, time: int, key: str) -> Row:
        draw = self._draw
        x, note = (
            draw.choice([None, draw.randrange(999) / 8]),
            draw.choice([None, "", "é 東", "x" * 20]),
        )
        return time, key, draw.randrange(10**9), x, note

    def history(self) -> list[Row]:
        """Returns rows for the first and the last microsecond of each day. No job brings the key h."""
        times = [time for day in DAYS for time in self._ends(day)]
        return [self._row(time, key) for time in times for key in self._draw.choice(["h", "ah"])]

    def obstacles(self, statement: Statement) -> list[Row]:
        """Returns the rows of another writer that make a statement a mistake."""
        return [self._row(max(statement.ranges[0][0], self.midnight(DAYS[0])), "late")]

    def elsewhere(self, number: int) -> Row:
        """Returns a row just before or just after the days."""
        start, end = self.midnight(DAYS[0]), self.midnight(DAYS[-1] + 1)
        return (start - number if number % 3 == 1 else end + number), "other", number, None, None

    def _condition(self, day: int) -> str:
        zone = "" if self._days_fit else "Z"
        date = f"2026-03-{day:02}"
        start, end = (f"TIMESTAMP '2026-03-{one:02} 00:00:00{zone}'" for one in (day, day + 1))
        forms = [
            f"ts >= {start} AND ts < {end}",
            f"NOT (ts < {start} OR {end} <= ts)",
            f"ts BETWEEN {start} AND TIMESTAMP '{date} 23:59:59.999999{zone}'",
        ]
        return self._draw.choice(forms + [f"to_date(ts) = '{date}'"] * self._days_fit)

    def plain(self, kind: str, fault: str = "", last: bool = False) -> Statement:
        """Returns a statement that brings its own rows. Only the ``last`` may change the columns."""
        draw = self._draw
        spellings = [one for one in SPELLINGS[kind] if one != "new column"]
        made = Statement(kind, draw.choice(spellings))
        days = draw.sample(DAYS, draw.choice([1, 1, 2]))
        if kind not in ("delete", "truncate"):
            keys = [(time, key) for day in days for time in self._ends(day) for key in "abcdefg"]
            rows = [self._row(*key) for key in draw.sample(keys, 11)]
            made.rows, made.fault = [*rows, draw.choice(rows)], fault  # Equal rows must both stay.
        if kind in ("range", "delete"):
            made.ranges = [(self.midnight(day), self.midnight(day + 1)) for day in days]
            made.condition = " OR ".join(f"({self._condition(day)})" for day in days)
        elif kind == "dynamic":
            size = UNITS[self.unit]
            made.ranges = [
                (n * size, (n + 1) * size) for n in {row[0] // size for row in made.rows}
            ]
        elif kind != "append":
            made.ranges = [(0, 2**63)]
        if kind == "full" and self.detached:
            made.refusal = "TABLE_MISMATCH.*detached"
        elif kind == "full" and last and draw.random() < 0.4:
            made.spelling, made.rows = "new column", [(*row, -row[2]) for row in made.rows]
        return made

    def next(self, old: list[Row], last: bool = False) -> Statement:
        """Returns any statement. The ``last`` one succeeds."""
        draw = self._draw
        weights = {"range": 5, "dynamic": 6, "append": 3, "delete": 2, "full": 6, "truncate": 1}
        if self.streamed or (last and self.detached):
            del weights["full"], weights["truncate"]
        if not self._days_fit:
            weights["dynamic"] = 0
        [kind] = draw.choices(list(weights), list(weights.values()))
        made = self.plain(kind, draw.choice(self._faults), last)
        if last or made.refusal:
            return made
        chance = draw.random()
        if chance < 0.25:
            self._spoil(made, old)
        elif chance < 0.45 and kind in ("range", "full"):
            self._correct(made, old)
        elif chance > 0.95:
            made.rows, made.ranges = [], [] if kind == "dynamic" else made.ranges
        return made

    def reaching(self, step: Step, old: list[Row]) -> Statement:
        """Returns a statement that takes this step, if each day has rows."""
        if (step.kind, step.name) == ("full", "insert"):  # Only a repetition makes it copy.
            return self.plain("full", "retried")
        dynamic = step.kind == "range" and self._days_fit and self._draw.random() < 0.4
        made = self.plain(
            "dynamic" if dynamic else step.kind, self._draw.choice(["", "", "retried"])
        )
        may_read = made.kind in ("range", "full") and step.name != "tasks"
        if self.keyed:  # A correction is then an upsert, which has fewer steps.
            may_read &= made.kind == "range" and step.name != "remove"
        if may_read and self._draw.random() < 0.3:
            self._correct(made, old)
        return made

    def _correct(self, made: Statement, old: list[Row]) -> None:
        made.correction, made.fault = self._draw.randrange(10**9), ""
        made.rows = [(*row[:2], made.correction, *row[3:]) for row in old if made.removes(row)]

    def _spoil(self, made: Statement, old: list[Row]) -> None:
        made.mistake, made.fault = self._draw.choice(_MISTAKES[made.kind]), ""
        if made.mistake == "untranslatable":
            made.condition = f"({made.condition}) AND note RLIKE 'x'"
        elif made.mistake == "inexact":
            made.condition = f"({made.condition}) AND note > 'é'"
        elif made.mistake == "outside":
            made.rows[-1] = self._row(max(made.ranges)[1], "a")
        elif made.mistake == "null time":
            made.rows[-1] = (None, *made.rows[-1][1:])
            if made.kind == "full" and not self.keyed and made.spelling not in _KEEP_THE_TIME:
                made.spelling = "INSERT OVERWRITE"
        elif made.mistake == "overtaken":
            self._correct(made, old)
        made.refusal = REFUSALS[made.mistake]
