"""The Python sender and refusals: slots, handlers and shutdown."""

from __future__ import annotations

import datetime
import os
from pathlib import Path

import pytest

from questdb_sf.errors import (
    ConfigError,
    DeliveryError,
    ErrorCode,
    StorageError,
    UseError,
)
from questdb_sf.sender import (
    ErrorEvent,
    Micros,
    Sender,
    StateKind,
)
from tests.harness.ports import free_port
from tests.harness.sending import (
    DRAIN_SECONDS,
    UTC,
    open_sender,
    times,
)
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

pytest.importorskip("jpype")
pa = pytest.importorskip("pyarrow")
np = pytest.importorskip("numpy")


@pytest.mark.scripted
def test_a_refusal_reaches_the_handler_with_table_and_rows(
    server: ServerProcess, tmp_path: Path
) -> None:
    events: list[ErrorEvent] = []
    conf = f"ws::addr={server.addr};sf_dir={tmp_path / 'store'};"
    with Sender(conf, on_error=events.append) as sender:
        sender.write(pa.table({"x": [0], "ts": times(1)}), table="fine", timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
        server.script(
            nack={
                "status": 3,
                "message": "no such shape",
                "table": "refused",
                "times": 1,
            }
        )
        sender.write(pa.table({"x": [1, 2, 3], "ts": times(3)}), table="refused", timestamp="ts")
        sender.write(pa.table({"x": [4], "ts": times(1)}), table="fine", timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
        eventually("the handler is told", lambda: len(events) == 1)
        eventually("it has returned", lambda: sender.counters().error_notifications_delivered)
        counters = sender.counters()
    event = events[0]
    assert (event.category, event.policy, event.status) == (
        "SCHEMA_MISMATCH",
        "DROP",
        3,
    )
    assert (event.table, event.rows, event.from_fsn, event.to_fsn) == (
        "refused",
        3,
        1,
        1,
    )
    assert "no such shape" in event.message
    assert event.endpoint == server.addr
    assert abs(event.at - datetime.datetime.now(UTC)) < datetime.timedelta(minutes=5)
    assert event.dead_letter
    assert (counters.server_errors, counters.rows_dropped, counters.frames_dropped) == (
        1,
        3,
        1,
    )
    assert counters.error_notifications_delivered == 1
    server.assert_count("fine", 2)


@pytest.mark.scripted
def test_without_a_place_to_keep_them_refused_rows_end_the_sender(
    server: ServerProcess,
) -> None:
    server.script(nack={"status": 3, "message": "no such shape", "table": "refused", "times": 1})
    sender = open_sender(server)
    sender.write(pa.table({"x": [1, 2, 3], "ts": times(3)}), table="refused", timestamp="ts")
    with pytest.raises(DeliveryError, match="no such shape") as ended:
        sender.drain(DRAIN_SECONDS)
    assert ended.value.code is ErrorCode.SERVER_REJECTED
    assert "table 'refused', 3 rows" in str(ended.value)
    assert sender.counters().rows_dropped == 0
    with pytest.raises(DeliveryError, match=" 3 rows ") as closed:
        sender.close()
    assert closed.value.code is ErrorCode.ROWS_ABANDONED


@pytest.mark.scripted
def test_close_says_how_many_rows_were_set_aside(
    server: ServerProcess, tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    server.script(nack={"status": 3, "message": "no", "table": "refused", "times": 1})
    with Sender(f"ws::addr={server.addr};sf_dir={tmp_path / 'store'};") as sender:
        sender.write(pa.table({"x": [1, 2, 3], "ts": times(3)}), table="refused", timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
    assert "dropped: 3" in capfd.readouterr().err
    assert len(list((tmp_path / "store" / ".rejected").glob("*.qwp"))) == 1


@pytest.mark.scripted
def test_a_handler_that_raises_is_counted_and_harms_nothing(
    server: ServerProcess, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:

    def handler(event: ErrorEvent) -> None:
        raise ValueError(f"handler of {event.table}")

    with Sender(f"ws::addr={server.addr};sf_dir={tmp_path / 'store'};", on_error=handler) as sender:
        server.script(nack={"status": 3, "message": "no", "table": "refused", "times": 2})
        for _ in range(2):
            sender.write(pa.table({"x": [1], "ts": times(1)}), table="refused", timestamp="ts")
        sender.write(pa.table({"x": [4], "ts": times(1)}), table="fine", timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
        eventually("both are counted", lambda: sender.counters().handler_failures == 2)
    assert "handler of refused" in caplog.text
    server.assert_count("fine", 1)


@pytest.mark.scripted
def test_a_halt_is_raised_by_whoever_uses_the_sender_next(server: ServerProcess) -> None:
    server.script(nack={"status": 3, "message": "never"})
    sender = open_sender(server, on_schema_error="halt", close_flush_timeout_millis=0)
    sender.write(pa.table({"x": [1], "ts": times(1)}), table="halted", timestamp="ts")
    with pytest.raises(DeliveryError, match="never") as halted:
        sender.drain(DRAIN_SECONDS)
    assert halted.value.code is ErrorCode.SERVER_REJECTED
    assert sender.state.kind is StateKind.FAILED
    with pytest.raises(DeliveryError):
        sender.write(pa.table({"x": [1], "ts": times(1)}), table="halted", timestamp="ts")
    sender.close()


def test_nobody_there() -> None:
    with pytest.raises(DeliveryError) as nobody:
        Sender(f"ws::addr=127.0.0.1:{free_port()};")
    assert nobody.value.code is ErrorCode.CONNECT_FAILED


def test_settings_are_refused_in_words(tmp_path: Path) -> None:
    for conf, code in (
        ("ws::addr=h;adr=x;", ErrorCode.CONFIG_UNKNOWN_KEY),
        ("ws::addr=h;frame_rows=none;", ErrorCode.CONFIG_INVALID_VALUE),
        ("ws::", ErrorCode.CONFIG_MISSING),
    ):
        with pytest.raises(ConfigError) as refused:
            Sender(conf)
        assert refused.value.code is code


def test_a_held_slot_is_refused(server: ServerProcess, tmp_path: Path) -> None:
    with (
        open_sender(server, tmp_path, sender_id="one"),
        pytest.raises(StorageError) as held,
    ):
        open_sender(server, tmp_path, sender_id="one")
    assert held.value.code is ErrorCode.SLOT_LOCKED
    assert str(os.getpid()) in str(held.value)


def test_a_full_store_raises_after_its_deadline(tmp_path: Path) -> None:
    conf = (
        f"ws::addr=127.0.0.1:{free_port()};sf_dir={tmp_path};initial_connect_retry=async;sf_max_segment_bytes=256k;"
        "sf_max_total_bytes=1m;sf_append_deadline_millis=500;close_flush_timeout_millis=0;"
    )
    table = pa.table({"x": np.arange(1_000_000), "ts": times(1_000_000)})
    with Sender(conf) as sender, pytest.raises(StorageError) as full:
        sender.write(table, table="full", timestamp="ts")
    assert full.value.code is ErrorCode.BACKPRESSURE_TIMEOUT
    assert full.value.rows_written is not None
    assert 0 < full.value.rows_written < 1_000_000


def test_a_closed_sender_says_so(server: ServerProcess) -> None:
    sender = open_sender(server)
    sender.close()
    sender.close()
    for use in (
        lambda: sender.row("t", at=Micros(1)),
        lambda: sender.write(pa.table({"x": [1]}), table="t", timestamp=None),
        sender.flush,
        lambda: sender.drain(1),
    ):
        with pytest.raises(UseError) as closed:
            use()
        assert closed.value.code is ErrorCode.SENDER_CLOSED
