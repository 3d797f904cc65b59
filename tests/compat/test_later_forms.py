"""What `later_writer.py` left with a release is drained, replayed, read or recovered."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import dead_letters
from tests.compat import database, later_writer, writer
from tests.compat.later_writer import CUT, catalog, day, replace_day
from tests.compat.releases import DATA, copy_of
from tests.compat.test_stored_data import drain
from tests.harness.server import ServerProcess

pytestmark = pytest.mark.parametrize(
    "release", sorted(tables.parent.name for tables in DATA.glob("*/tables"))
)


def restore(server: ServerProcess, release: str, *tables: str) -> None:
    for table in tables:
        database.restore(server, DATA / release / f"tables/{table}.json")


def test_a_slot_still_cuts_its_times(server: ServerProcess, tmp_path: Path, release: str) -> None:
    server.sql(
        "CREATE TABLE cuts (id LONG, seen TIMESTAMP, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    drain(copy_of(release, "cuts", tmp_path), server)
    server.assert_rows("cuts", "id, seen", [[n, CUT] for n in range(writer.BATCH_ROWS)])


def test_only_the_refused_rows_of_a_message_are_replayed(
    server: ServerProcess, tmp_path: Path, release: str
) -> None:
    later_writer.create_trades(server, "INT")
    outcomes = dead_letters.replay(copy_of(release, "message-letters", tmp_path), server.addr)
    assert [one.left for one in outcomes] == [[]]
    due = "2024-03-05T00:00:00.000000Z"
    rows = [[CUT, "BTC", 1, 300, due], [CUT, "BTC", 3, 400, due]]
    server.assert_rows("trades", "ts, pair, n, qty, due", rows)


def test_the_marks_in_the_record_are_understood(
    spark: Any, server: ServerProcess, table: str, release: str
) -> None:
    restore(server, release, "guessed", "recreated")
    db = catalog(spark, table, server.addr)
    recreated = spark.table(f"{db}.recreated")
    assert recreated.dtypes == [("ts", "timestamp"), ("due", "timestamp")]
    assert recreated.selectExpr("unix_seconds(due) - unix_seconds(ts)").first() == (12 * 3600,)

    rows = spark.sql("SELECT 2L id, DATE '2026-01-02' day").write
    with pytest.raises(Exception, match=r"column 'day', which the write does not name"):
        rows.option("partitionOverwriteMode", "dynamic").insertInto(f"{db}.guessed", overwrite=True)
    server.assert_rows("guessed", "id", [[1]])


@pytest.mark.nightly
def test_the_next_write_recovers_what_a_dead_one_left(
    spark: Any, server: ServerProcess, table: str, release: str
) -> None:
    """Each waits for the heartbeat of its dead write, so they run at once."""
    # Each dead write but the DELETE was to store a 5. Each next one stores a 7 on the first day.
    expected = {
        "emptied": ([[1, 7], [2, 5], [3, 1]], {"", "_ready"}),
        "unbegun": ([[1, 7], [2, 1], [3, 1]], {"", "_ready"}),
        "deleted": ([[1, 7], [2, 1]], {"", "_ready"}),
        "taken": ([[1, 7], [2, 5]], {"", "_backup", "_taken_2"}),
        "created": ([[1, 7]], {""}),
    }
    restore(server, release, *expected)
    for name, (_, suffixes) in expected.items():
        start = len(f"{name}_staging_0123456789abc")
        assert {one[start:] for one in database.names(server, f"{name}_staging_")} == suffixes
    db = catalog(spark, table, server.addr)

    def write(name: str) -> None:
        if name == "created":
            spark.sql(f"CREATE TABLE {db}.created AS {day(1, 7)}")
        else:
            replace_day(spark, f"{db}.{name}", 1, 7)

    with ThreadPoolExecutor(len(expected)) as pool:
        list(pool.map(write, expected))
    for name, (rows, _) in expected.items():
        server.assert_rows(name, "day(ts), v", rows)
        assert database.names(server, name) == [name]
