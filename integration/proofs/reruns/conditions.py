"""Draws a table with a column of each type, its possible rows, and conditions, all in Spark's SQL."""

from __future__ import annotations

import random
from datetime import datetime, timedelta, timezone
from typing import NamedTuple
from zoneinfo import ZoneInfo

CHANGES = {
    "Europe/Berlin": ("2026-03-29T01:00", "2026-10-25T01:00"),
    "America/New_York": ("2026-03-08T07:00", "2026-11-01T06:00"),
    "Asia/Kolkata": ("2026-03-29T01:00", "2026-10-31T18:30"),
}
"""Each zone's clock changes, in UTC. Kolkata has none."""
UNITS = ("HOUR", "DAY", "WEEK", "MONTH", "YEAR")
TIME_TYPES = ("TIMESTAMP", "TIMESTAMP_NTZ", "TIMESTAMP", "TIMESTAMP_NS", "TIMESTAMP", "DATE")
_ORDER, _EQUALITY, _TEXT = "order", "equality", "text"
_STAMPS = "TIMESTAMP '2026-10-25 02:30:00.001' | TIMESTAMP '1969-12-31 23:59:59' | NULL"
_UUID = "01234567-89ab-cdef-fedc-ba987654321"
_FLOATS = "0.1F | float('-0.0') | 0F | 1E-11F | 3.4E38F | NULL"
_DOUBLES = "0.3D | 0.30000000000000004D | double('-0.0') | 4.9E-324D | 1E-11D | -1E-11D | NULL"
_FLOAT_BOUNDS = ("0", "0.1", "1E-11", "-1E308", "double('inf')", "double('-inf')", "double('nan')")
_FILLERS = {"i": "{}", "l": "-{}L", "x": "{}.5D", "device": f"'{_UUID[:-3]}{{:04}}'"}
"""The patterns of the values that no row has in a long list, except for those of texts."""


class Column(NamedTuple):
    name: str
    type: str
    literals: str
    conditions: str = ""
    """What QuestDB evaluates exactly; empty for nothing."""
    stored_as: str = ""

    @property
    def values(self) -> list[str]:
        return self.literals.split(" | ")


KEY = Column("k", "STRING", "'a' | 'b' | NULL", _TEXT)
COLUMNS = (
    Column("flag", "BOOLEAN", "true | false", _EQUALITY),
    Column("tiny", "TINYINT", "-126Y | 0Y | 127Y", _ORDER, "BYTE"),
    Column("small", "SMALLINT", "-32766S | 0S | 7S", _ORDER, "SHORT"),
    Column("i", "INT", "-2147483647 | 0 | 16777217 | NULL", _ORDER),
    Column("l", "BIGINT", "-1L | 9007199254740992L | 9007199254740993L | NULL", _ORDER),
    Column("f", "FLOAT", _FLOATS, _ORDER),
    Column("x", "DOUBLE", _DOUBLES, _ORDER),
    Column("price", "DECIMAL(9,2)", "-0.01 | 0.00 | 9999999.99 | NULL", _ORDER),
    Column("wide", "DECIMAL(30,4)", "-1.0001 | 12345678901234567890123456.7891 | NULL", _ORDER),
    Column("huge", "STRING", f"'{'9' * 50}.25' | '-0.01' | NULL", "", "DECIMAL(60,2)"),
    Column("day", "DATE", "DATE '2026-03-29' | DATE '1969-12-31' | NULL", _ORDER),
    Column("seen", "TIMESTAMP", _STAMPS, _ORDER),
    Column("millis", "TIMESTAMP", _STAMPS, _ORDER, "DATE"),
    Column("nanos", "TIMESTAMP", _STAMPS, _ORDER, "TIMESTAMP_NS"),
    Column("wall", "TIMESTAMP_NTZ", _STAMPS.replace("STAMP", "STAMP_NTZ")),
    Column("note", "STRING", "'' | 'é 東😀' | \"it's\" | 'a_%b' | 'axyb' | NULL", _TEXT),
    Column("tag", "STRING", "'' | 'A' | 'a' | 'a b' | 'null' | NULL", _TEXT),
    Column("name", "VARCHAR(4)", "'ab' | 'ab ' | 'abcd' | NULL", _TEXT),
    Column("code", "CHAR(3)", "'de ' | 'usa' | NULL"),
    Column("letter", "STRING", "'a' | 'Z' | '7'", "", "CHAR"),
    Column("device", "STRING", f"'{_UUID}0' | '{_UUID}f' | NULL", _EQUALITY, "UUID"),
    Column("ip", "STRING", "'192.0.2.1' | '128.0.0.0' | NULL", _EQUALITY, "IPV4"),
    Column("place", "STRING", "'u33d' | '0000' | NULL", "", "GEOHASH(4c)"),
    Column("digest", "STRING", f"'0x{'f' * 64}' | '0x{'12' * 32}' | NULL", "", "LONG256"),
    Column("bytes", "BINARY", "X'00FF' | X'80' | NULL"),
    Column("levels", "ARRAY<DOUBLE>", "array(0.1D, -2D) | array(7D) | NULL"),
)


class Shape:
    """One table. Any 15 tables with consecutive numbers have each unit in each zone."""

    def __init__(self, seed: int, number: int) -> None:
        self.draw = random.Random(f"{seed} {number}")
        turn = seed + number
        self.zone, self.unit = list(CHANGES)[turn % 3], UNITS[turn % 5]
        self.time_type = TIME_TYPES[turn // 2 % len(TIME_TYPES)]
        self.keyed, self.has_view = turn % 2 == 0, turn % 4 < 2
        self._times = self._draw_times()

    def __str__(self) -> str:
        return f"{self.time_type} by {self.unit} in {self.zone}, keys {self.keyed}"

    def _draw_times(self) -> list[datetime]:
        """Returns times around the clock changes and the new year, and at local midnights."""
        times = []
        for text in (*CHANGES[self.zone], "2026-01-01T00:00"):
            change = datetime.fromisoformat(text).replace(tzinfo=timezone.utc)
            local = change.astimezone(ZoneInfo(self.zone)).replace(hour=0, minute=0, fold=0)
            midnight = (local + timedelta(days=self.draw.randrange(2))).astimezone(timezone.utc)
            times += [midnight, midnight - timedelta(microseconds=1), change]
            halves = (self.draw.choice([-2, -1, 1, 2]), self.draw.randrange(-60, 60))
            times += [change + timedelta(minutes=30 * half) for half in halves]
        return times

    def definition(self) -> str:
        """Returns what follows the name in CREATE TABLE."""
        stored = [f"{one.name} {one.stored_as}" for one in COLUMNS if one.stored_as]
        stored += ["ts TIMESTAMP_NS"] * (self.time_type == "TIMESTAMP_NS")
        columns = ", ".join(f"{one.name} {one.type}" for one in (KEY, *COLUMNS))
        keys = ", dedup_keys 'k'" * self.keyed
        return (
            f"(ts {self._shown_type}, id BIGINT, {columns}) TBLPROPERTIES (timestamp 'ts', symbols 'k,tag',"
            f" partition_by '{self.unit}', column_types '{', '.join(stored)}'{keys})"
        )

    @property
    def _shown_type(self) -> str:
        return self.time_type.removesuffix("_NS")

    def rows(self) -> str:
        """Returns a query for all possible rows. Each time and key has several, which differ in ``id``."""
        keys = [(time, key) for time in self._times for key in KEY.values] * 2
        listed = ", ".join(f"({n}L, '{time}', {key})" for n, (time, key) in enumerate(keys))
        cells = []
        for column in COLUMNS:
            chosen = f"pmod(hash(id, {self.draw.randrange(10**6)}), {len(column.values)})"
            plain = "STRING" if "CHAR" in column.type else column.type
            cells.append(
                f"CAST(array({', '.join(column.values)})[{chosen}] AS {plain}) {column.name}"
            )
        return (
            f"SELECT CAST(timestamp(at) AS {self._shown_type}) ts, id, k, {', '.join(cells)}"
            f" FROM VALUES {listed} AS t(id, at, k)"
        )

    def dynamic_unit(self) -> str:
        """Returns an expression that is equal for the rows that the dynamic mode replaces together."""
        if self.unit == "HOUR" and self.time_type != "DATE":
            return "unix_seconds(date_trunc('hour', ts))"
        return "unix_date(to_date(ts))"

    def condition(self, depth: int = 2) -> str:
        """Returns a tree of AND, OR and NOT over times and other columns."""
        form = self.draw.choice(["time", "column", *["AND", "AND", "OR", "NOT"] * depth])
        if form == "time":
            return self._on_time()
        if form == "column":
            return self._on_column()
        if form == "NOT":
            return f"NOT ({self.condition(depth - 1)})"
        return f"({self.condition(depth - 1)}) {form} ({self.condition(depth - 1)})"

    def _on_time(self) -> str:
        draw = self.draw
        times = sorted(draw.sample(self._times, 2))
        first, last = (f"{time.astimezone(ZoneInfo(self.zone)):%F %T.%f}" for time in times)
        day, operator = first[:10], draw.choice(["<", "<=", ">", ">=", "=", "<>"])
        if self.time_type == "DATE":
            first, last = day, last[:10]
        forms = [
            f"ts >= '{first}' AND ts < '{last}'",
            f"TS BETWEEN '{first}' AND '{last}'",
            f"'{last}' {operator} ts",
            f"ts IN ({self._shown_type} '{first}', {self._shown_type} '{last}', NULL)",
            f"to_date(ts) = '{day}'",
            f"to_date(ts) {operator} DATE '{day}'",
        ]
        year, month = day[:4], day[5:7]
        unit = draw.choice(["year", "quarter", "month", "week", "day", "hour"])
        days = [f"'{time:%F}'" for time in draw.sample(self._times, 12)]
        forms += [
            f"year(TS) {operator} {year}",
            f"year(ts) = {year} AND month(ts) {operator} {month}",
            f"year(ts) = {year} AND quarter(ts) > 1 AND day(ts) IN (1, {day[8:]})",
            f"date_trunc('{unit}', ts) {operator} date_trunc('{unit}', '{first}')",
            f"date_trunc('day', ts) IN (TIMESTAMP {', TIMESTAMP '.join(days)})",
            f"to_date(ts) IN ({', '.join(days[:3])})",
            f"trunc(ts, 'month') {operator} '{year}-{month}-01'",
            f"date_format(ts, 'yyyy-MM-dd') BETWEEN '{day}' AND '{last[:10]}'",
            f"date_format(ts, 'yyyyMM') {operator} '{year}{month}'",
        ]
        if self.time_type != "DATE":  # The clock skips or repeats 02:30 or 01:30.
            change = draw.choice(CHANGES[self.zone])[:10]
            forms.append(f"ts {operator} '{change} 0{draw.choice('12')}:30:00'")
        if self._shown_type == "TIMESTAMP":
            forms.append(f"ts {operator} TIMESTAMP '{times[0]}'")
        return draw.choice(forms)

    def _on_column(self) -> str:
        draw = self.draw
        floats = [one for one in COLUMNS if one.type in ("FLOAT", "DOUBLE")]
        column = draw.choice([KEY, *floats] * 3 + [one for one in COLUMNS if one.conditions])
        name = draw.choice([column.name, column.name.upper()])
        value = draw.choice([one for one in column.values if one != "NULL"])
        if column in floats and draw.random() < 0.4:
            value = draw.choice(_FLOAT_BOUNDS)
        forms = [f"{name} {operator} {value}" for operator in ("=", "<>", "<=>")]
        forms += [f"{name} IS NULL", f"{name} IS NOT NULL"]
        if column.type != "BOOLEAN":
            forms.append(f"{name} IN ({', '.join(draw.sample(column.values, 2))})")
        if column.conditions == _ORDER:
            forms += [f"{name} {operator} {value}" for operator in ("<", "<=", ">", ">=")]
        if column.conditions == _TEXT:
            forms += [f"{name} LIKE 'a%'", f"endswith({name}, 'b')", f"contains({name}, '_')"]
            forms += [f"{name} > 'a'", f"{name} BETWEEN 'A' AND 'ab'"]
        filler = "'no{}'" if column.conditions == _TEXT else _FILLERS.get(column.name)
        if filler and draw.random() < 0.3:
            listed = [filler.format(n) for n in range(2, 100 if column in floats else 1200)]
            listed += draw.sample(column.values, 2)
            return f"{name} {draw.choice(['IN', 'NOT IN'])} ({', '.join(listed)})"
        return draw.choice(forms)
