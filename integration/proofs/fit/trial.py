"""Writes pairs through all ways in: with the server up, with it down at the start, and with their columns altered."""

from __future__ import annotations

import itertools
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

from integration.proofs.fit import pairs
from integration.proofs.fit.findings import Findings, read
from integration.proofs.fit.messages import JSON_WAYS
from integration.proofs.fit.pairs import KEY, Group, Pair, Row
from integration.proofs.fit.ways import WAYS, Setting, Way
from tests.harness.database import QuestDb
from tests.harness.relay import Relay
from tests.harness.spark import end_writes

ALL_WAYS = (*WAYS, *JSON_WAYS)
LOOKUP_SECONDS = 0.1
"""How long a sender may rely on what it knows of a table."""
Trial = tuple[str, Mapping[str, Group]]
"""A situation, and the groups that meet it together, by table."""


def plan(seed: int, cases: int | None = None) -> list[Trial]:
    """The smallest draw of pairs that has at least ``cases`` cases; by default all pairs."""
    for percent in range(1 if cases else 100, 101):
        trials = list(_trials(list(pairs.groups(seed, percent / 100))))
        if cases and sum(map(_cases, trials)) >= cases:
            break
    return trials


def _trials(groups: Sequence[Group]) -> Iterator[Trial]:
    for situation in ("up", "down"):
        yield situation, {f"fit_{situation}_{n}": group for n, group in enumerate(groups)}
    # One table at a time: idle streams cost CPU.
    for n, group in enumerate(groups):
        changing = [p for p in group.pairs if p.keyed or p.column != p.source.natural]
        if changing and "spark" in group.apis:
            yield "altered", {f"fit_altered_{n}": Group(changing)}


def _cases(trial: Trial) -> int:
    situation, tables = trial
    return sum(
        situation in way.situations and way.api in group.apis and way.api in pair.source.apis
        for way in ALL_WAYS
        for group in tables.values()
        for pair in group.pairs
    )


def run(spark: Any, server: QuestDb, work: Path, trial: Trial, findings: Findings) -> None:
    """Runs a trial and enters its rows in the findings. All ways share the tables, which are dropped at the end."""
    situation, tables = trial
    ids = itertools.count()

    def write(way: Way, ordinary: bool) -> Iterator[tuple[Way, str, Row]]:
        for table, group in tables.items():
            rows = [
                Row(next(ids), pair, value)
                for pair in group.pairs
                for value in way.values(pair)[: 1 if ordinary else None]
                if way.api in group.apis and way.takes(pair, value)
            ]
            if rows:
                way.write(table, rows)
            yield from ((way, table, row) for row in rows)

    for table, group in tables.items():
        _create(server, table, group.pairs, natural=situation == "altered")
    with ExitStack() as stack:
        relay = stack.enter_context(Relay(server))
        stack.callback(end_writes, spark)
        addr = relay.addr if situation == "down" else server.addr
        setting = Setting(spark, addr, work / next(iter(tables)), situation, tables)
        ways = [
            stack.enter_context(closing(w(setting))) for w in ALL_WAYS if situation in w.situations
        ]
        if situation == "altered":
            for way in ways:
                first = [row for _, _, row in write(way, ordinary=True)]
                way.settle()
                findings.judge_ordinary(way, first)
            for table, group in tables.items():
                _alter(server, table, group.pairs)
            time.sleep(LOOKUP_SECONDS)
        written = [one for way in ways for one in write(way, ordinary=False)]
        relay.open()
        for way in ways:
            way.settle()
    found = {table: read(server, table, group.pairs) for table, group in tables.items()}
    for way, table, row in written:
        findings.judge(way, row, found[table].get(row.id, []))
    for table in tables:
        server.sql(f"DROP TABLE {table}")


def _create(server: QuestDb, table: str, group: Sequence[Pair], natural: bool) -> None:
    columns = [f"{pair.name} {pair.source.natural if natural else pair.column}" for pair in group]
    keys = f" DEDUP UPSERT KEYS(ts, {KEY})" if group[0].keyed and not natural else ""
    server.sql(
        f"CREATE TABLE {table} (id LONG, {KEY} LONG, {', '.join(columns)}, ts TIMESTAMP)"
        f" TIMESTAMP(ts) PARTITION BY DAY WAL{keys}"
    )


def _alter(server: QuestDb, table: str, group: Sequence[Pair]) -> None:
    for pair in group:
        if pair.keyed:
            server.sql(f"ALTER TABLE {table} DEDUP ENABLE UPSERT KEYS(ts, {KEY})")
        elif not _convert(server, table, pair):
            server.sql(f"ALTER TABLE {table} DROP COLUMN {pair.name}")
            server.sql(f"ALTER TABLE {table} ADD COLUMN {pair.name} {pair.column}")
    server.await_applied(table)


def _convert(server: QuestDb, table: str, pair: Pair) -> bool:
    """Alters the type of a column, if QuestDB can. For DECIMAL it may agree first, and suspend the table later."""
    if "DECIMAL" in pair.column + pair.source.natural:
        return False
    try:
        server.sql(f"ALTER TABLE {table} ALTER COLUMN {pair.name} TYPE {pair.column}")
    except RuntimeError:
        return False
    return True
