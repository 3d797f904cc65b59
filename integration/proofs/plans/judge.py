"""Decides whether a query has left the right rows."""

from __future__ import annotations

from collections.abc import Sequence
from operator import itemgetter

from integration.proofs.combinations import model
from integration.proofs.combinations.model import Row
from integration.proofs.plans.queries import KEYS, ONCE, VERSIONS, Query
from integration.proofs.plans.shapes import SHAPES
from tests.harness.warning_codes import logged

TABLE_KEYS = {KEYS: ("ts", "id"), VERSIONS: ("ts", "key")}
VERSION = "id"


def differences(query: Query, parquet: Sequence[Row], stored: Sequence[Row]) -> list[str]:
    """Compares each cell. Of Parquet's rows with equal keys, a table keeps the newest version."""
    assert parquet, "the query has no rows to compare"
    if query.write in TABLE_KEYS:
        key = itemgetter(*TABLE_KEYS[query.write])
        parquet = list({key(row): row for row in sorted(parquet, key=itemgetter(VERSION))}.values())
    steady = SHAPES[query.shape].steady or dict
    return model.differences("rows", [*map(steady, parquet)], [*map(steady, stored)])


def id_warnings(log: str) -> list[str]:
    """Reads the driver's log, because ``on_event`` refuses the jar of another version."""
    return logged(log, "EXACTLY_ONCE_BROKEN")


def may_warn(query: Query) -> bool:
    return query.write == ONCE and SHAPES[query.shape].steady is not None


def problems(query: Query, differing: Sequence[str], warnings: Sequence[str]) -> list[str]:
    """The warning on ids excuses a result that may vary. For any other, it is a false alarm."""
    if warnings and may_warn(query):
        return []
    return [*differing, *(f"a false alarm: {warning}" for warning in warnings)]
