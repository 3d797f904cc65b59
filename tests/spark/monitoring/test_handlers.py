"""Errors, events, counters and history reach Python."""

from __future__ import annotations

import signal
import threading
from io import StringIO
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from questdb_sf.errors import ErrorCode, UseError
from questdb_sf.spark import (
    SinkError,
    SinkEvent,
    SinkOptions,
    counters,
    failure,
    history,
    on_error,
    on_event,
    watch,
)
from questdb_sf.spark._events import _Callback
from tests.harness.server import ServerProcess
from tests.harness.spark import ROW, Feed, assert_written, feed, finish, rows, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark


def test_a_call_without_the_token_reaches_no_handler() -> None:
    """Any local process can connect to the callback port."""
    told: list[dict[str, Any]] = []
    callback = _Callback(told.append)
    for token in ("", "guess", _Callback(told.append).token):
        with pytest.raises(PermissionError):
            callback.onEvent(token, "{}")
    assert not told
    callback.onEvent(callback.token, "{}")
    assert told == [{}]


@pytest.mark.oldest_spark
def test_handlers_hear_of_starts_ends_and_row_errors(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    events: list[SinkEvent] = []
    errors: list[SinkError] = []
    threads: set[str] = set()

    def heard(event: SinkEvent) -> None:
        threads.add(threading.current_thread().name)
        assert spark.range(3).count() == 3  # a handler may use Spark
        events.append(event)

    options = SinkOptions(
        addr=server.addr,
        table="heard",
        timestamp="ts",
        create_table=True,
        nulls_boolean="zero",
    )
    with on_event(spark, heard) as registration, on_error(spark, errors.append):
        good = Feed(tmp_path / "good", ROW)
        good.add(rows(0, 30))
        query = write_stream(good.stream(spark), tmp_path / "cp", options.to_options())
        query.processAllAvailable()
        now = counters(query)
        assert now.rows_written == 30
        query.stop()
        eventually("start and end", lambda: {e.kind for e in events} >= {"started", "ended"})
        started = next(event for event in events if event.kind == "started")
        assert started.query_id == query.id
        assert "commit_on=ack" in started.message

        bad = Feed(tmp_path / "bad", ROW)
        bad.add([*rows(0, 3), {"id": -(2**63), "ts": "2024-01-01T00:00:00Z"}])
        query = write_stream(bad.stream(spark), tmp_path / "cp2", options.to_options())
        with pytest.raises(Exception, match="VALUE_INVALID") as raised:
            finish(query)
        found = failure(raised.value)
        assert found is not None and found.code == ErrorCode.VALUE_INVALID
        error = eventually("the row error", lambda: errors and errors[-1])
        assert (error.category, error.policy) == ("VALUE_INVALID", "HALT")
        assert (error.table, error.row_range) == ("heard", (4, 4))
        assert error.query_id == query.id
        assert (error.status, error.executor) == (None, "driver")
        eventually("three events", lambda: registration.delivered >= 3)
        assert registration.failed == 0
    assert not registration.active
    assert registration.delivered >= 3  # still readable
    assert threading.main_thread().name not in threads


@pytest.mark.scripted
def test_the_rows_of_the_frame_that_was_refused_are_named(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    nack = {
        "status": 0x09,
        "message": "not now",
        "table": "third",
        "after_messages": 2,
        "times": 1,
    }
    server.script(nack=nack)
    options = SinkOptions(
        addr=server.addr,
        table="third",
        timestamp="ts",
        create_table=True,
        frame_rows=30,
    )
    errors: list[SinkError] = []
    with on_error(spark, errors.append):
        source = feed(tmp_path / "feed", 1, 100)
        stream = source.stream(spark).coalesce(1)
        query = write_stream(stream, tmp_path / "cp", options.to_options(), availableNow=True)
        finish(query)
        error = eventually("the refusal", lambda: errors and errors[0])
    assert (error.category, error.table, error.row_range) == (
        "WRITE_ERROR",
        "third",
        (61, 90),
    )
    assert_written(server, "third", 100)


@pytest.mark.scripted
def test_rows_that_were_committed_to_a_slot_are_named_when_they_are_refused(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    # A transient error keeps the frames in their slot and never makes them poison.
    server.script(nack={"status": 0x09, "message": "No space left", "table": "late"})
    errors: list[SinkError] = []
    options = SinkOptions(
        addr=server.addr,
        table="late",
        timestamp="ts",
        create_table=True,
        commit_on="store",
        sf_dir=tmp_path / "slots",
        on_schema_error="drop",
        dead_letter_dir=str(tmp_path / "letters"),
    )
    with on_error(spark, errors.append):
        source = feed(tmp_path / "feed", 2, 7)
        query = write_stream(source.stream(spark), tmp_path / "cp", options.to_options())
        query.processAllAvailable()
        assert counters(query).undelivered_rows == 14  # committed but not acknowledged
        server.script(nack={"status": 0x03, "message": "too late", "table": "late", "times": 1})
        error = eventually("the refusal", lambda: [e for e in errors if e.status != 0x09])[0]
        query.stop()
    assert (error.category, error.policy, error.table) == (
        "SCHEMA_MISMATCH",
        "DROP",
        "late",
    )
    assert error.row_range == (1, 7)
    assert error.batch in (0, 1)
    assert error.query_id == query.id
    assert error.slot is not None and error.slot.startswith(str(tmp_path / "slots"))
    assert error.dead_letter is not None


def test_a_handler_that_was_removed_hears_nothing(
    spark: Any, server: ServerProcess, tmp_path: Path
) -> None:
    first: list[SinkEvent] = []
    second: list[SinkEvent] = []
    removed = on_event(spark, first.append)
    removed.remove()
    removed.remove()
    with on_event(spark, second.append):
        query = write_stream(
            feed(tmp_path / "feed", 1).stream(spark),
            tmp_path / "cp",
            {
                "addr": server.addr,
                "table": "removed",
                "timestamp": "ts",
                "create_table": "on",
            },
            availableNow=True,
        )
        finish(query)
        eventually("the end", lambda: any(event.kind == "ended" for event in second))
    assert first == []


def test_history_and_watch(spark: Any, server: ServerProcess, tmp_path: Path) -> None:
    options = {
        "addr": server.addr,
        "table": "watched",
        "timestamp": "ts",
        "create_table": "on",
    }
    source = feed(tmp_path / "feed", 3, 10)
    with history(spark) as kept:
        query = write_stream(source.stream(spark), tmp_path / "cp", options)
        query.processAllAvailable()
        drawn = StringIO()
        last = watch(query, every=0.2, seconds=0.5, file=drawn)
        assert last.rows_written == 30
        assert 2 <= drawn.getvalue().count("rows in      30") <= 5
        assert watch(query, every=0.0001, seconds=0.5, file=StringIO()).rows_written == 30
        assert drawn.getvalue().count("nothing pending") == drawn.getvalue().count("rows in")
        handler = signal.getsignal(signal.SIGINT)
        interrupting = SimpleNamespace(
            isatty=lambda: False, flush=lambda: None, write=lambda _: signal.raise_signal(2)
        )
        assert watch(query, every=600, file=interrupting).rows_written == 30
        assert (query.isActive, signal.getsignal(signal.SIGINT)) == (True, handler)
        of_query = history(query)
        assert [row["batch"] for row in of_query.rows()] == [0, 1, 2]
        of_query.remove()
        with history(query, batches=1) as latest:
            assert [row["batch"] for row in latest.rows()] == [2]
        query.stop()
        eventually(
            "three micro-batches",
            lambda: sum(r["input_rows"] for r in kept.rows()) == 30,
        )
    rate, lag = kept.plot().axes
    assert [len(line.get_xdata()) for line in rate.lines] == [2], "between three micro-batches"
    assert [len(line.get_xdata()) for line in lag.lines] == [3]
    frame = kept.frame()
    assert frame["rows_written"].max() == 30
    assert set(frame["query_id"]) == {query.id}
    assert frame["at"].is_monotonic_increasing


def test_counters_of_another_sink_are_refused(spark: Any, tmp_path: Path) -> None:
    query = (
        feed(tmp_path / "feed", 1)
        .stream(spark)
        .writeStream.format("noop")
        .option("checkpointLocation", str(tmp_path / "cp"))
        .start()
    )
    query.processAllAvailable()
    with pytest.raises(UseError) as refused:
        counters(query)
    assert refused.value.code is ErrorCode.SPARK_UNSUPPORTED
    query.stop()
