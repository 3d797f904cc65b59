"""Counts the statements of a live stream on four executors. Only the test server can be a QuestDB 10.2."""

from __future__ import annotations

import os
from collections import Counter
from pathlib import Path

from questdb_sf.spark import counters
from tests.harness.gateway import Gateway
from tests.harness.spark import fast_settings, last_progress, session, write_stream
from tests.harness.testserver import TestServer
from tests.harness.waiting import eventually

_EXECUTORS, _ROWS = 4, 400
_OPENING, _COUNTED = 5, 20
"""Micro-batches."""


def statements_per_batch(work: Path, zone: str) -> tuple[float, Counter[str]]:
    """Also counts the rows that are ``lost``, ``altered`` or there ``twice``. Needs a process without a Spark."""
    import pyspark

    os.environ["SPARK_HOME"] = str(Path(pyspark.__file__).parent)
    settings = fast_settings() | {
        "spark.master": f"local-cluster[{_EXECUTORS},1,1024]",
        "spark.scheduler.minRegisteredResourcesRatio": "1",
        "spark.scheduler.maxRegisteredResourcesWaitingTime": "120s",
        "spark.cores.max": str(_EXECUTORS),
        "spark.sql.session.timeZone": zone,
        "spark.ui.enabled": "false",
    }
    with (
        TestServer(work / "root", "--like", "10.2") as server,
        Gateway(server) as gateway,
        session("aged", work, settings=settings) as spark,
    ):
        source = spark.readStream.format("rate-micro-batch")
        rows = source.load(rowsPerBatch=_ROWS, numPartitions=_EXECUTORS).selectExpr(
            "value AS id", "value / 8 AS value", "current_timestamp() AS ts"
        )
        options = {"addr": gateway.addr, "table": "live", "timestamp": "ts", "create_table": "on"}
        options["atomic"] = "off"  # Each executor then sends its rows, and checks the table.
        query = write_stream(rows, work / "checkpoint", options, processingTime="1 second")

        def reach(batches: int) -> tuple[int, int]:
            """Returns how many micro-batches have ended, and how many requests were made."""

            def reached() -> int:
                assert query.isActive, query.exception()
                progress = last_progress(query)
                ended = progress["batchId"] + 1 if progress else 0
                return ended if ended >= batches else 0

            return eventually(f"{batches} micro-batches", reached), len(gateway.requests)

        try:
            first, begin = reach(_OPENING)
            last, end = reach(first + _COUNTED)
            writing = len(counters(query).executors)
        finally:
            query.stop()
        assert writing == _EXECUTORS, f"{writing} executors have written"
        server.await_applied("live")
        stored = server.sql("SELECT id, value FROM live")
    ids = {n for n, _ in stored}
    found = Counter(
        lost=len(set(range(last * _ROWS)) - ids),
        altered=sum(value != n / 8 for n, value in stored),
        twice=len(stored) - len(ids),
    )
    statements = sum("/exec" in request for request in gateway.requests[begin:end])
    return statements / (last - first), found
