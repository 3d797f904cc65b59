"""The SQL tab counts every row and frame of a finished write, including those counted at commit.

Batch writes also report their results.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from questdb_sf.spark import Counters, SinkEvent, SinkOptions, counters, history, on_event
from tests.harness.relay import Relay
from tests.harness.server import ServerProcess
from tests.harness.spark import (
    await_sql_tab,
    feed,
    last_execution,
    row,
    sql_tab,
    sql_tab_total,
    write_stream,
)
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark
BATCHES, SIZE = 3, 250
LABELS = ["rows written", "bytes written", "frames written", "frames sent", "frames acknowledged"]


def options(server: ServerProcess, table: str) -> SinkOptions:
    return SinkOptions(addr=server.addr, table=table, timestamp="ts", create_table=True)


def totals(spark: Any, after: int, written: int) -> dict[str, int]:
    executions = await_sql_tab(spark, after, written)
    return {name: sql_tab_total(executions, name) for name in LABELS if name != "bytes written"}


def has_old_frame(now: Counters) -> bool:
    return now.unacked_frames > 0 and now.oldest_unacked_millis >= 200


def test_of_a_stream_that_waits_for_acknowledgements(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    before = last_execution(spark)
    source = feed(tmp_path / "source", BATCHES, SIZE)
    with Relay(server) as relay:
        relay.open()
        relayed = {**options(server, "tab_stream"), "addr": relay.addr}
        with relay.holding_acks():  # on loopback, an acknowledgement can take less than 1 ms
            query = write_stream(source.stream(spark), tmp_path / "cp", relayed)
            eventually("a task waits", lambda: has_old_frame(counters(query)))
        query.processAllAvailable()
        assert counters(query).ack_wait_millis > 0
        query.stop()
    shown = totals(spark, before, BATCHES * SIZE)
    assert shown["rows written"] == BATCHES * SIZE
    assert shown["frames written"] >= BATCHES
    assert shown["frames acknowledged"] == shown["frames sent"] == shown["frames written"], shown


def test_of_a_batch_write(spark: Any, server: ServerProcess) -> None:
    """The tab shows the metrics and the table name. Completion adds an event and a history row."""
    before = last_execution(spark)
    events: list[SinkEvent] = []
    frame = spark.range(SIZE).selectExpr("id", "timestamp_millis(1704067200000 + id) ts")
    with on_event(spark, events.append), history(spark) as kept:
        writer = frame.write.format("questdb-sf").mode("append")
        writer.options(**options(server, "tab_batch")).save()
        ended = eventually("its end", lambda: [e for e in events if e.kind == "ended"])[0]
        eventually("its row", lambda: len(kept) == 1)
        assert [e.kind for e in events] == ["started", "ended"]
        shown = totals(spark, before, SIZE)
        failing = frame.selectExpr("id", "CAST(IF(id = 7, NULL, ts) AS TIMESTAMP) ts")
        with pytest.raises(Exception, match="VALUE_INVALID"):
            failing.write.format("questdb-sf").mode("append").options(
                **options(server, "tab_batch")
            ).save()
        failed = eventually("its failure", lambda: [e for e in events if e.kind == "failed"])[0]
    assert shown["rows written"] == SIZE
    assert shown["frames acknowledged"] == shown["frames sent"] == shown["frames written"] > 0
    executions = sql_tab(spark, after=before)
    nodes = [node for execution in executions for node in execution["nodes"]]
    (node, *_) = [n for n in nodes if any(m["name"] == LABELS[0] for m in n["metrics"])]
    named = node["nodeName"] if spark.version >= "4" else executions[0]["planDescription"]
    assert "table 'tab_batch'" in named
    names = [metric["name"] for metric in node["metrics"]]
    assert set(LABELS) <= set(names)
    assert ended.write is not None
    assert (ended.write.rows, ended.write.target) == (SIZE, "table 'tab_batch'")
    assert ended.write.counters.frames_acked == ended.write.counters.frames_written > 0
    assert ended.message.startswith(f"committed: {SIZE} rows, ")
    assert ended.message.endswith(" rows/s")
    assert failed.message.startswith("VALUE_INVALID: row ")
    (found,) = [one for one in kept.rows() if one["query_id"] == ended.query_id]
    assert (found["input_rows"], found["rows_written"], found["batch"]) == (SIZE, SIZE, None)


def test_of_foreach_batch(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    """foreachBatch writes count towards the stream: counters in total, history per micro-batch."""

    def write(frame: Any, number: int) -> None:
        for table in ("each_a", "each_b"):
            frame.write.format("questdb-sf").options(**options(server, table)).mode("append").save()

    source = feed(tmp_path / "source", 1)
    with history(spark) as kept:
        query = (
            source.stream(spark)
            .writeStream.foreachBatch(write)
            .option("checkpointLocation", str(tmp_path / "cp"))
            .start()
        )
        query.processAllAvailable()
        source.add([row(n) for n in range(50, 60)])
        query.processAllAvailable()
        assert counters(query).rows_written == 120
        query.stop()
        eventually("four writes", lambda: len(kept) == 4)
    assert {one["query_id"] for one in kept.rows()} == {str(query.id)}
    assert [one["batch"] for one in kept.rows()] == [0, 0, 1, 1]
