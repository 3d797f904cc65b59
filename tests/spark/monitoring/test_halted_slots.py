"""``health`` names a halted slot until the slot is drained."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from questdb_sf import slot_commands
from questdb_sf.spark import counters
from tests.harness.server import ServerProcess
from tests.harness.spark import assert_written, feed, keyed, last_progress, rows, write_stream
from tests.harness.waiting import eventually

CREATE = (
    "CREATE TABLE halted (id LONG, name VARCHAR, value DOUBLE, ts TIMESTAMP) TIMESTAMP(ts)"
    " PARTITION BY DAY WAL"
)


@pytest.mark.spark
def test_health_names_a_halted_slot(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    """The slot halts in one run, and the runs after it have no lane that failed."""
    slots = tmp_path / "sf"
    options = keyed(server.addr, slots, "store", table="halted", drain_orphans="off")
    options |= {"create_table": "off", "sender_id": "app"}
    del options["dedup_keys"]
    source = feed(tmp_path / "in", 0)

    def start(**more: str) -> Any:
        return write_stream(source.stream(spark), tmp_path / "checkpoint", options | more)

    def says_halted(health: str) -> bool:
        return str(slots / "app-0") in health and "TABLE_MISSING" in health

    def idle_health(query: Any) -> str:
        return str((last_progress(query) or {"sink": {}})["sink"].get("metrics", {}).get("health"))

    server.sql(CREATE)
    source.add([])
    query = start()
    query.processAllAvailable()
    server.sql("DROP TABLE halted")
    # The task commits before the lane has looked for its table.
    server.pause()
    try:
        source.add(rows(0, 10))
        query.processAllAvailable()
    finally:
        server.resume()
    eventually("the lane is closed", (slots / "app-0" / ".last_error").exists)
    assert says_halted(counters(query).health)
    query.stop()

    query = start()
    eventually("an idle run says so", lambda: says_halted(idle_health(query)))
    query.stop()

    server.sql(CREATE)
    source.add(rows(10, 20))
    query = start(frame_rows="7")
    query.processAllAvailable()
    eventually("a run with new lanes says so", lambda: says_halted(counters(query).health))
    slot_commands.drain(slots / "app-0", f"ws::addr={server.addr};")
    eventually("health is ok", lambda: counters(query).health == "ok")
    query.stop()
    assert_written(server, "halted", 20)
