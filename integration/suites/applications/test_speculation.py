"""Speculation: Spark runs a second copy of a slow task, keeps the first to finish, and kills the other."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from questdb_sf.slots import list_slots
from tests.harness.driver import Driver
from tests.harness.spark import ROW, Feed, differences, fast_settings, keyed, missing, rows
from tests.harness.standalone import Standalone
from tests.harness.waiting import eventually

pytestmark = pytest.mark.nightly

SIZE = 4000
BATCHES = 2
FRAME_ROWS = 50
HELD = SIZE - 10
"""A row in the second task of the first micro-batch."""

SPECULATION = {
    "spark.speculation": "true",
    "spark.speculation.interval": "100ms",
    "spark.speculation.quantile": "0.1",
    **fast_settings(),
    "spark.executor.memory": "512m",
    # Run two tasks per micro-batch, even though its file is small.
    "spark.sql.files.minPartitionNum": "2",
    "spark.sql.files.openCostInBytes": "1",
}


def options(addr: str, slots: Path) -> dict[str, dict[str, Any]]:
    """Returns the options by query. Each query is named after its table."""
    with_keys = keyed(addr, slots, "ack", frame_rows=str(FRAME_ROWS), table="keys")
    without = keyed(addr, slots, "store", frame_rows=str(FRAME_ROWS), table="plain")
    del without["dedup_keys"]
    return {"keys": with_keys, "plain": without}


def copies(server: Any, table: str) -> dict[int, int]:
    """Returns the count of each duplicated id."""
    found = server.sql(f"SELECT id, c FROM (SELECT id, count() c FROM '{table}') WHERE c > 1")
    return {row[0]: row[1] for row in found}


def test_the_copy_of_a_slow_task_wins(start_server: Any, tmp_path: Path) -> None:
    """A task hangs after sending some rows, and its copy on another host completes the micro-batch.

    No row is missing or altered, only the table without keys has duplicates, and the loser leaves nothing in a slot.
    """
    server = start_server()
    source = Feed(tmp_path / "source", ROW)
    for batch in range(BATCHES):
        source.add(rows(batch * SIZE, (batch + 1) * SIZE))
    total = BATCHES * SIZE
    queries = options(server.addr, tmp_path / "slots")
    with (
        Standalone(tmp_path / "cluster", cores=4) as cluster,
        Driver(
            tmp_path / "driver", source, SPECULATION | {"spark.master": cluster.master}
        ) as driver,
    ):
        driver.start(queries, hold_at=HELD, hold_first=True)
        eventually(
            "all micro-batches", lambda: len(driver.events("batch")) == len(queries) * BATCHES
        )
        assert driver.holds()
        last = {event["query"]: event["metrics"] for event in driver.events("batch")}
        for table in queries:
            server.await_count(table, total)
            assert int(last[table]["rows_written"]) == total
            assert last[table]["server_errors"] == last[table]["failed_slots"] == "0"
        assert differences(server, "keys", total) == []
        merged = "SELECT wal_dedup_row_count_since_start FROM tables() WHERE table_name = 'keys'"
        eventually("the loser's rows are replaced", lambda: server.sql(merged)[0][0] > HELD / 4)
        distinct = "SELECT count_distinct(id) FROM plain"  # await_count includes duplicates
        eventually("every id", lambda: server.sql(distinct)[0][0] >= total)
        assert missing(server, "plain", total) == []
        twice = eventually("rows of the loser", lambda: copies(server, "plain"))
        # The duplicates come from the loser, which never got past the held row.
        assert set(twice.values()) == {2}
        assert any(number < HELD for number in twice)
        assert not any(HELD <= number < SIZE for number in twice)
        eventually(
            "all is acknowledged, the loser's too",
            lambda: all(
                slot.published_fsn == slot.acked_fsn for slot in list_slots(tmp_path / "slots")
            ),
        )
        driver.stop(60)
