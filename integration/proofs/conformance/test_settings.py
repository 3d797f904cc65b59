"""Servers whose settings are not the defaults."""

from __future__ import annotations

from typing import Any

import pytest

from tests.harness.fixtures import NewServer
from tests.harness.sending import START
from tests.harness.ways import save

ROWS = 400_000


@pytest.mark.spark
@pytest.mark.parametrize("options", [{}, {"atomic": "off"}], ids=["default", "direct"])
def test_a_lowered_limit_of_uncommitted_rows(
    session: Any, new_server: NewServer, options: dict[str, str]
) -> None:
    """The server commits a full frame early, and leaves it out of the acknowledgement."""
    server = new_server("--max-uncommitted-rows", "50000").start()
    server.sql("CREATE TABLE t (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    numbers = session().range(ROWS, numPartitions=1)
    rows = numbers.selectExpr("id", f"timestamp_micros({START} + id) AS ts")
    # Larger frames would be split, and the acknowledgement of the small rest would name the table.
    save(rows, server, "t", frame_rows="60000", **options)
    server.await_applied("t")
    assert server.sql("SELECT count(), count_distinct(id) FROM t") == [[ROWS, ROWS]]
