"""Pushdown never changes a result."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Any

import pytest

from tests.harness import predicates
from tests.harness.server import ServerProcess

PREDICATES = 2000
SEEDS = range(1, 5)
FILTERS = ("true", "indexed IN ('a', 'b', '')", "i32 <> 0 AND f64 > 0", "i64 = 3")


@pytest.fixture(scope="module")
def sources(shared_spark: Any, module_server: ServerProcess) -> Iterator[Any]:
    """A session with the views of ``predicates.SOURCES``."""
    predicates.create_tables(module_server)
    with predicates.views(shared_spark, module_server):
        yield shared_spark


@pytest.mark.parametrize("seed", SEEDS)
def test_generated_predicates_keep_the_same_rows(
    sources: Any, module_server: ServerProcess, request: pytest.FixtureRequest, seed: int
) -> None:
    result = predicates.compare(sources, PREDICATES // len(SEEDS), seed)
    request.node.user_properties += [
        ("predicates", result.predicates),
        ("predicates_pushed", result.pushed),
        ("predicates_differing", len(result.differing)),
    ]
    result.assert_same_rows()
    assert module_server.count("micros") == predicates.ROWS


def test_the_tables_hold_infinities(sources: Any) -> None:
    for name in ("f32", "f64"):
        found = {row[0] for row in sources.sql(f"SELECT {name} FROM micros_off").collect()}
        assert found >= {None, -math.inf, math.inf}


def both(spark: Any, query: str, source: str) -> list[list[Any]]:
    """The rows of a query with and without pushdown, as text: Python has no year 294247, and no equal NaNs."""
    frames = (spark.sql(query.format(view)) for view in (source, f"{source}_off"))
    return [frame.selectExpr("to_json(struct(*))").collect() for frame in frames]


@pytest.mark.parametrize("source", predicates.SOURCES)
def test_counts_and_extremes_are_the_same(sources: Any, source: str) -> None:
    columns = predicates.SOURCES[source][0]
    # One aggregate that cannot be pushed keeps the others of its query in Spark, so each has its own.
    selects = [
        f"SELECT {n}, string(count(`{name}`)), string(min(`{name}`)), string(max(`{name}`)), count(*)"
        f" FROM {{0}} WHERE {FILTERS[n % len(FILTERS)] if source != 'micros' else 'true'}"
        for n, name in enumerate(columns)
    ]
    pushed, plain = both(sources, " UNION ALL ".join(selects), source)
    assert len(plain) == len(columns)
    assert sorted(pushed) == sorted(plain)


@pytest.mark.parametrize("source", predicates.SOURCES)
@pytest.mark.parametrize("order", ["ASC", "DESC"])
def test_the_oldest_and_newest_rows_are_the_same(sources: Any, source: str, order: str) -> None:
    for condition in FILTERS:
        query = f"SELECT ts FROM {{}} WHERE {condition} ORDER BY ts {order} LIMIT 5"
        pushed, plain = both(sources, query, source)
        assert pushed == plain, condition
        assert len(plain) == (0 if condition == "i64 = 3" else 5)
