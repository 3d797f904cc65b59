"""A server that has lost acknowledged rows raises an alarm, and the manual's repair makes the table exact."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.errors import DeliveryError
from questdb_sf.spark import SinkEvent, await_visible, counters, on_event
from tests.harness.pages import block
from tests.harness.server import REPOSITORY, ServerProcess
from tests.harness.spark import ROW, differences, feed, finish, keyed, row, rows, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

PAGE = REPOSITORY / "docs/losses.md"


@pytest.mark.parametrize(("commit_on", "first_lost"), [("ack", 2), ("store", 0)])
def test_a_restore_or_an_empty_server_is_noticed_and_repaired(
    spark: Any, start_server: Any, tmp_path: Path, commit_on: str, first_lost: int
) -> None:
    server = start_server()
    source = feed(tmp_path / "my input", 2)
    options = keyed(server.addr, tmp_path / "sf", commit_on)
    checkpoint = tmp_path / "checkpoint"
    events: list[SinkEvent] = []

    def write(first: int, last: int) -> None:
        source.add(rows(first, last))
        query.processAllAvailable()

    with on_event(spark, events.append):
        query = write_stream(source.stream(spark), checkpoint, options)
        query.processAllAvailable()
        await_visible(query)
        backup = server.back_up(tmp_path / "backup") if first_lost else None
        write(100, 150)
        write(150, 200)
        await_visible(query)
        server.restore(backup)
        write(200, 250)
        eventually("the warning", lambda: any("were lost" in one.message for one in events))
    (warning,) = [one.message for one in events if one.message.startswith("Rows were lost")]
    assert f"micro-batch is {first_lost}, which began at 20" in warning
    query.stop()

    query = write_stream(source.stream(spark), checkpoint, options)
    with pytest.raises(DeliveryError, match="health is lost since"):
        await_visible(query)
    alarm = Path(re.search(r"offsets in (\S+\.json)", warning)[1])
    names = {"spark": spark, "alarm_file": str(alarm), "checkpoint": checkpoint, "schema": ROW}
    names["options"] = keyed(server.addr, tmp_path, "ack")
    exec(block(PAGE, "alarm_file") + block(PAGE, "logOffset"), names)
    assert len(names["files"]) == 5 - first_lost
    alarm.unlink()
    await_visible(spark, table="t")
    await_visible(query)
    assert not counters(query).health.startswith("lost")
    assert differences(server, "t", 250) == []


def test_what_users_do_on_purpose_raises_no_alarm(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    source = feed(tmp_path / "in", 0)
    options = keyed(server.addr, tmp_path, "ack")
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", options)
    other = spark.sql(f"SELECT 0L id, 'a' name, 0D value, timestamp'{row(0)['ts']}' ts").write
    changes = [
        lambda: server.sql("TRUNCATE TABLE t"),
        lambda: other.format("questdb-sf").mode("overwrite").save(**options, allow_truncate="on"),
        lambda: server.sql("DROP TABLE t"),
        lambda: server.sql("RENAME TABLE t TO earlier"),
    ]
    for number, change in enumerate(changes):
        source.add(rows(number, number + 1))
        query.processAllAvailable()
        await_visible(query)
        change()
        await_visible(query)  # checks the ledger
        assert counters(query).health == "ok", number


@pytest.mark.parametrize("harm", ["missing", "damaged"])
def test_a_ledger_that_cannot_be_read_gives_a_warning(
    spark: Any, server: ServerProcess, spark_log: Callable[[], str], tmp_path: Path, harm: str
) -> None:
    source = feed(tmp_path / "in", 1)
    checkpoint = tmp_path / "checkpoint"
    options = keyed(server.addr, tmp_path, "ack")

    def run() -> None:
        query = write_stream(source.stream(spark), checkpoint, options, availableNow=True)
        finish(query)
        await_visible(query)

    run()
    assert "The ledger in" not in spark_log()
    # A copy under another name is a checkpoint of which this process knows nothing.
    checkpoint = checkpoint.rename(tmp_path / "moved")
    for copy in (checkpoint / "questdb-sf").iterdir():
        copy.unlink() if harm == "missing" else copy.write_bytes(copy.read_bytes()[:-9])
    source.add(rows(50, 100))
    run()
    assert f"The ledger in {checkpoint}/questdb-sf is {harm}" in spark_log()
    assert differences(server, "t", 100) == []
