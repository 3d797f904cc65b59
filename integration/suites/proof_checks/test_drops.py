"""Runs one round of ``make drops`` per event, and checks that the comparison detects wrong rows."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.server import ServerProcess

pytest.importorskip("jpype")
pytest.importorskip("pyarrow")

from integration.proofs.drops import rounds
from integration.proofs.drops.lanes import Lane
from integration.proofs.drops.rounds import Event, Plan
from integration.proofs.drops.rows import compare
from integration.proofs.writer import Rhythm, Writer

pytestmark = pytest.mark.nightly

SECONDS = 0.05
NUMBERS = itertools.count()


@pytest.fixture
def like() -> str | None:
    """The release to imitate, if it is not the selected one."""
    return None


@pytest.fixture
def lanes(server: ServerProcess, tmp_path: Path, like: str | None) -> Iterator[list[Lane]]:
    """One lane per mode."""
    if like:
        server.script(like=like)
    both = [Lane(0, server.addr, None), Lane(1, server.addr, tmp_path)]
    yield both
    for lane in both:
        lane.close()


def written(server: ServerProcess, lanes: list[Lane], event: Event) -> tuple[Plan, list[Writer]]:
    """Runs a round on a table with dedup keys, without verifying it."""
    rhythms = (Rhythm.STEADY, Rhythm.WAITING)
    plan = Plan(next(NUMBERS), event, True, SECONDS, SECONDS, rhythms, "fixed")
    return plan, rounds.run(server, lanes, plan)


@pytest.mark.parametrize("like", [None, pytest.param("10.0", marks=pytest.mark.scripted)])
@pytest.mark.parametrize("event", Event)
def test_every_row_is_there_as_it_was_written(
    server: ServerProcess, lanes: list[Lane], event: Event
) -> None:
    plan, writers = written(server, lanes, event)
    counts = compare(server, plan, writers)
    assert [writer.problem for writer in writers] == [None, None]
    assert counts["rows"] > 0
    assert counts["lost"] == counts["altered"] == counts["unexpected_duplicates"] == 0


@pytest.mark.parametrize("statement", ["DROP TABLE '{0}'", "TRUNCATE TABLE '{0}'"])
def test_all_rows_lost(server: ServerProcess, lanes: list[Lane], statement: str) -> None:
    plan, writers = written(server, lanes, Event.ADD_COLUMN)
    server.sql(statement.format(plan.table))
    assert compare(server, plan, writers)["lost"] == sum(len(writer.written) for writer in writers)


def test_one_row_lost(server: ServerProcess, lanes: list[Lane]) -> None:
    plan, writers = written(server, lanes, Event.ADD_COLUMN)
    writers[1].next += 1  # as if it had written one more
    assert compare(server, plan, writers)["lost"] == 1


@pytest.mark.parametrize(
    "change",
    [
        *("sym = 'other'", "name = 'other'", "name = NULL", "value = value + 1", "value = NULL"),
        *("extra = 0", "extra = NULL", "added = 0", "added = NULL"),
    ],
)
def test_a_value_altered(server: ServerProcess, lanes: list[Lane], change: str) -> None:
    plan, writers = written(server, lanes, Event.ADD_COLUMN)
    server.await_applied(plan.table)
    # The lane's first row has a name, and its last one has ``added``.
    number = writers[1].written[0 if change.startswith("name") else -1]
    server.sql(f"UPDATE '{plan.table}' SET {change} WHERE id = {number}")
    assert compare(server, plan, writers)["altered"] == 1


def test_a_row_twice_in_spite_of_keys(server: ServerProcess, lanes: list[Lane]) -> None:
    plan, writers = written(server, lanes, Event.ADD_COLUMN)
    server.sql(f"ALTER TABLE '{plan.table}' DEDUP DISABLE")
    server.await_applied(plan.table)
    server.sql(f"INSERT INTO '{plan.table}' SELECT * FROM '{plan.table}' LIMIT 1")
    server.sql(f"ALTER TABLE '{plan.table}' DEDUP ENABLE UPSERT KEYS(ts, id)")
    assert compare(server, plan, writers)["unexpected_duplicates"] == 1
