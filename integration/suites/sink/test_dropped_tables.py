"""A table is dropped while a running query cannot reach the server. ``TableReplacedTest`` has the other moments."""

from __future__ import annotations

import itertools
from pathlib import Path
from typing import Any

import pytest

from tests.harness.server import ServerProcess
from tests.harness.spark import Feed, batches_done, feed, finish, keyed, rows, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.nightly

BOTH_MODES = pytest.mark.parametrize("commit_on", ["ack", "store"])


def begun(
    spark: Any, server: ServerProcess, tmp_path: Path, commit_on: str, **more: str
) -> tuple[Feed, Any]:
    """A feed and a query that has written its first 50 rows into table ``t``."""
    source = feed(tmp_path / "source", 1)
    chosen = keyed(server.addr, tmp_path / "slots", commit_on, **more)
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    eventually("the first micro-batch", lambda: batches_done(query) == 1)
    server.assert_count("t", 50)
    return source, query


def ends_with_table_missing(query: Any, source: Feed, server: ServerProcess) -> None:
    """Keeps feeding until the query fails. The lane's error surfaces in a task that starts after it."""
    firsts = itertools.count(10_000, 50)

    def told() -> bool:
        first = next(firsts)
        source.add(rows(first, first + 50))
        return not query.isActive

    eventually("a task is told", told, pause=0.5)
    with pytest.raises(Exception, match="TABLE_MISSING") as caught:
        finish(query)
    for word in ("table 't'", server.addr, "create_table"):
        assert word in str(caught.value), str(caught.value)


@BOTH_MODES
@pytest.mark.parametrize("on_missing_table", ["fail", "create"])
def test_table_dropped_in_an_outage(
    spark: Any,
    start_server: Any,
    new_server: Any,
    tmp_path: Path,
    commit_on: str,
    on_missing_table: str,
) -> None:
    """The table is missing on reconnect: `fail` reports it and sends nothing, `create` recreates it."""
    server = start_server()
    source, query = begun(spark, server, tmp_path, commit_on, on_missing_table=on_missing_table)
    server.stop()
    with new_server(root=server.root) as elsewhere:  # on a port that the sink does not know
        elsewhere.sql("DROP TABLE t")
    server.start()
    source.add(rows(50, 100))
    if on_missing_table == "create":
        server.assert_count("t", 50)
        assert server.sql("SELECT dedup FROM tables() WHERE table_name = 't'") == [[True]]
        eventually("the second micro-batch", lambda: batches_done(query) == 2)
        query.stop()
        return
    ends_with_table_missing(query, source, server)
    assert server.count("t") == 0
