"""``questdb-sf verify`` on a server that is 80 ms away and has a live feed."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness.alterations import tables_of, verify
from tests.harness.gateway import Gateway


def test_verify_passes_and_leaves_the_feed_alone(server: Any, table: str) -> None:
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, n LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
    before, ended = tables_of(server), threading.Event()

    def feed() -> int:
        rows = 0
        while not ended.wait(0.02):
            server.sql(f"INSERT INTO {table} VALUES ({rows}::timestamp, {rows})")
            rows += 1
        return rows

    with ThreadPoolExecutor() as pool, Gateway(server, round_trip=0.08) as far:
        fed = pool.submit(feed)
        try:
            status, report = verify(far.addr)
        finally:
            ended.set()
    assert status == 0
    assert report["seconds"] < 180
    assert tables_of(server) == before
    server.assert_rows(table, "n", [[n] for n in range(fed.result())])
