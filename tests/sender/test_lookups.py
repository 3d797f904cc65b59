"""What a ``Sender`` asks the server depends only on the rows that are waiting."""

import time
from datetime import datetime, timezone

import pytest

from questdb_sf import Sender
from tests.harness.gateway import Gateway
from tests.harness.waiting import PATIENCE_SECONDS

pytest.importorskip("jpype")

PAUSE_SECONDS = 1.2
"""After this time, a lookup no longer covers the tables of the last flush."""


def flush(sender, *tables):
    for table in tables:
        sender.row(table, columns={"n": 1}, at=datetime.now(timezone.utc))
    assert sender.drain(PATIENCE_SECONDS)


def test_a_flush_asks_only_about_its_own_table_and_not_about_history(server, table):
    with Gateway(server) as gateway, Sender(f"ws::addr={gateway.addr};auto_flush=off;") as sender:
        server.sql(
            f"CREATE TABLE {table} (ts TIMESTAMP, n LONG) TIMESTAMP(ts) PARTITION BY DAY TTL 3 DAYS WAL"
        )
        flush(sender, table, "finished_1", "finished_2")
        time.sleep(PAUSE_SECONDS)
        before = len(gateway.requests)
        flush(sender, table)
        lookups = [one for one in gateway.requests[before:] if "table_columns" in one]
        assert lookups
        assert not any("finished" in one or "starts_with" in one for one in lookups)
        for costly in ("table_partitions", 'max("ts")', "FROM questdb_sf_types"):
            assert not any(costly in one for one in gateway.requests), costly


@pytest.mark.scripted
@pytest.mark.parametrize(("like", "asks"), [("10.2", False), ("10.1", True)])
def test_a_busy_sole_writer_need_not_ask_on_10_2(server, table, like, asks):
    server.script(like=like)
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, n LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
    with Gateway(server) as gateway, Sender(f"ws::addr={gateway.addr};auto_flush=off;") as sender:

        def is_silent_for(seconds):
            before, end = len(gateway.requests), time.monotonic() + seconds
            while time.monotonic() < end:
                flush(sender, table)
            return len(gateway.requests) == before

        # A pause of the machine counts as one of the writer, so some rounds may ask.
        assert any(is_silent_for(0.3) for _ in range(3 if asks else 30)) != asks
