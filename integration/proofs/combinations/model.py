"""A job's input, and the rows and dead letters that it must leave. Uses neither Spark nor the connector."""

from __future__ import annotations

import json
import random
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Any
from zoneinfo import ZoneInfo

from integration.proofs.combinations.jobs import Choice, Job, makes_bars

Row = dict[str, Any]

ZONE = "America/New_York"
BATCHES = 3
MESSAGES_PER_BATCH = 40
NULL_LONG = -(2**63)
"""Valid in JSON and in Spark, but QuestDB would read it as null."""
NOT_A_NUMBER = "1,5"
FEE = 1
"""A job subtracts this after ``parse_messages``, so that some rows pass the parser and still become letters."""
OUTAGE_BATCH = 1
_START = datetime(2025, 11, 2, 5, 57, tzinfo=timezone.utc)
"""Three minutes before New York's clocks go back."""
_JUNK: dict[str, Row] = {
    '{"heartbeat": true}': {"column": "ts", "positions": [0]},
    '{"data": [{"ts": 17620': {"column": "value", "positions": None},
}
"""Messages without rows, and what their letters blame."""


@dataclass(frozen=True)
class Message:
    """``outer`` has the columns beside the text: the version, which grows like an offset, and the table."""

    outer: Row
    text: str
    trades: Sequence[Row]

    def rows(self) -> list[Row]:
        return [trade | self.outer for trade in self.trades]

    def raw(self) -> Row:
        return {"value": self.text} | self.outer


Batch = Sequence[Message]


def history(job: Job, tables: Sequence[str]) -> list[Row]:
    """The rows that existing tables begin with."""
    old = {"ts": _START, "pair": "OLD", "id": 0, "amount": 1, "price": 0.5, "version": 0}
    return [old | {"target": table} for table in tables if Choice.EXISTING in job]


def batches(job: Job, tables: Sequence[str], chance: random.Random) -> list[Batch]:
    """Many trades share a time, and later batches correct some trades of earlier ones."""
    made: list[Batch] = []
    for number in range(BATCHES):
        # Only version_column orders the rows of one key within a batch.
        draw: Any = chance.choices if Choice.VERSIONS in job else chance.sample
        ids = draw(range(3 * MESSAGES_PER_BATCH), k=MESSAGES_PER_BATCH)
        batch = []
        for at, key in enumerate(ids):
            outer = {"version": number * 100 + at, "target": tables[key % len(tables)]}
            trades = [_trade(3 * key + n, chance) for n in range(chance.randint(1, 3))]
            if Choice.LETTERS in job and at % 20 == 0:
                chance.choice(trades)["amount"] = NULL_LONG
            if _has_bad_json(job) and at % 20 == 1:
                chance.choice(trades)["price"] = NOT_A_NUMBER
            fee = FEE if Choice.PARSED in job else 0
            gross = [trade | {"amount": trade["amount"] + fee} for trade in trades]
            text = json.dumps({"data": gross}, default=lambda time: _spelled(time, chance))
            batch.append(Message(outer, text, trades))
        if _has_bad_json(job):
            batch += [Message(batch[0].outer, text, []) for text in _JUNK]
        if Choice.EXACTLY_ONCE in job:
            batch += batch[:4] + batch[-1:]
        made.append(batch)
    return made


def _has_bad_json(job: Job) -> bool:
    return Choice.PARSED in job or (Choice.JSON_COLUMN in job and Choice.LETTERS in job)


def _trade(number: int, chance: random.Random) -> Row:
    return {
        "ts": _START + timedelta(milliseconds=number // 2 % 41 * 20_001),
        "pair": ("BTC-USD", "ETH-€", "it's")[number // 3 % 3],
        "id": number,
        "amount": chance.randrange(-(2**62), 2**62),
        "price": chance.randrange(10**6) / 100,
    }


def _spelled(time: datetime, chance: random.Random) -> object:
    local = time.astimezone(ZoneInfo(ZONE))
    return chance.choice([time.isoformat(), local.isoformat(), round(time.timestamp() * 1000)])


def rows(job: Job, given: Sequence[Batch]) -> list[Row]:
    """What the job adds to its tables."""
    good = [row for row in _results(job, given) if not _fault(row)]
    if Choice.EXACTLY_ONCE in job:
        return good
    key = ("target", "ts", *keys(job))
    return list({tuple(row[name] for name in key): row for row in good}.values())


def keys(job: Job) -> list[str]:
    """The table's keys, besides its time."""
    if Choice.EXACTLY_ONCE in job:
        return ["sf_row_id"]
    return ["pair"] if makes_bars(job) else ["pair", "id"]


@dataclass(frozen=True)
class Letter:
    """``line`` has the row or message, the ``column`` at fault, and a message's refused ``positions``."""

    line: Row
    row: Row | None = None


def letters(job: Job, given: Sequence[Batch]) -> list[Letter]:
    """The letters, batch by batch. No message has two faults."""
    if Choice.JSON_COLUMN not in job:
        bad = filter(_fault, _results(job, given))
        return [Letter(row | {"column": _fault(row), "positions": None}, row) for row in bad]
    messages = [message for batch in given for message in batch]
    found = []
    for message in messages:
        if message.text in _JUNK:
            found.append(Letter(message.raw() | _JUNK[message.text]))
        found += [
            Letter(message.raw() | {"column": _fault(row), "positions": [at]}, row)
            for at, row in enumerate(message.rows())
            if _fault(row)
        ]
    return found


def letter_differences(
    job: Job, given: Sequence[Batch], lines: Sequence[Row], framed: Sequence[Row]
) -> list[str]:
    """Each letter must be one line, with the exception that docs/internals/rare-cases.md describes.

    In an outage, ``store`` may not know a row's table. The row is then refused when it is sent, and saved in a frame.
    That is after the driver has removed repeated letters, so each of the batch's two runs may leave a copy.
    """
    expected = letters(job, given)
    begin, end = (len(letters(job, given[:count])) for count in (OUTAGE_BATCH, OUTAGE_BATCH + 1))
    late = [one for one in expected[begin:end] if Choice.STORE in job and one.row in framed]
    found = [
        *lines,
        *(next((one.line for one in late if one.row == row), row) for row in framed),
    ]
    due = [one.line for one in expected]
    for one in late:
        if found.count(one.line) > due.count(one.line):
            found.remove(one.line)
    return differences("letters", due, found)


def _fault(row: Row) -> str | None:
    return next((name for name in row if row[name] in (NULL_LONG, NOT_A_NUMBER)), None)


def _results(job: Job, given: Sequence[Batch]) -> Iterator[Row]:
    """The trades that can be parsed, oldest first, or the bars that each batch changes."""
    groups = defaultdict(list)
    for batch in given:
        trades = [row for message in batch for row in message.rows() if _fault(row) != "price"]
        if not makes_bars(job):
            yield from trades
            continue
        for row in trades:
            groups[_group(row)].append(row)
        for group in set(map(_group, trades)):
            yield dict(zip(("target", "ts", "pair"), group, strict=True)) | {
                name: combine(row[name] for row in groups[group])
                for name, combine in {
                    "id": sum,
                    "amount": min,
                    "price": max,
                    "version": max,
                }.items()
            }


def _group(row: Row) -> tuple[str, datetime, str]:
    return row["target"], row["ts"].replace(second=0, microsecond=0), row["pair"]


def differences(what: str, expected: Sequence[Row], found: Sequence[Row]) -> list[str]:
    """Compares in any order, and counts equal rows."""
    due, there = (
        Counter(json.dumps(row, sort_keys=True, default=str) for row in side)
        for side in (expected, found)
    )
    return [
        f"{odd.total()} {what} {how}, such as {min(odd)}"
        for how, odd in (("missing", due - there), ("unexpected", there - due))
        if odd
    ]
