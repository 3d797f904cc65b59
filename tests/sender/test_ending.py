"""What a sender holds is freed: when it is closed, when the program drops it, and when its threads end."""

from __future__ import annotations

import gc
import threading
import weakref
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

import questdb_sf.sender
from questdb_sf.errors import DeliveryError, UseError
from questdb_sf.sender import ErrorEvent, Micros, Sender, _packer, _unclosed
from questdb_sf.sender._jvm import jvm
from tests.harness.ports import delayed_outage, free_port
from tests.harness.relay import Relay
from tests.harness.sending import DRAIN_SECONDS, open_sender, times
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

jpype = pytest.importorskip("jpype")
pa = pytest.importorskip("pyarrow")

OFFLINE = (
    "initial_connect_retry=async;close_flush_timeout_millis=0;"
    "reconnect_max_backoff_millis=20;reconnect_initial_backoff_millis=1;"
)


class Service:
    """Its handler refers to its sender."""

    def __init__(self, conf: str, handle: Callable[[ErrorEvent], object] = print) -> None:
        self._handle = handle
        self.sender = Sender(conf, on_error=self.on_error)

    def on_error(self, event: ErrorEvent) -> None:
        self._handle(event)


@pytest.fixture
def without_collector() -> Iterator[None]:
    gc.disable()
    yield
    gc.enable()


def watch(java_object: Any) -> Callable[[], bool]:
    """Returns a function that tells whether the JVM can free the object."""
    reference = jpype.JClass("java.lang.ref.WeakReference")(java_object)
    return lambda: jvm().system.gc() or bool(reference.refersTo(None))


def add(sender: Sender, table: str, *values: int) -> None:
    for value in values:
        sender.row(table, columns={"x": value}, at=Micros(value))


def narrow(server: ServerProcess, table: str) -> None:
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, x BYTE) TIMESTAMP(ts) PARTITION BY DAY WAL")


@pytest.mark.usefixtures("without_collector")
@pytest.mark.parametrize("on_disk", [False, True])
def test_a_closed_sender_keeps_only_its_status(
    server: ServerProcess, table: str, tmp_path: Path, on_disk: bool
) -> None:
    service = Service(f"ws::addr={server.addr};" + on_disk * f"sf_dir={tmp_path};")
    sender, handler = service.sender, weakref.ref(service)
    add(sender, table, *range(_packer.ROWS_PER_TEMPLATE + 1))
    sender.write(pa.table({"x": [1], "ts": times(1)}), table=table, timestamp="ts")
    assert sender.drain(DRAIN_SECONDS)
    engine_is_free, name = watch(sender._sender), sender.name
    sender.close()
    del service
    assert handler() is None
    eventually("the engine is freed", engine_is_free)
    assert sender.counters().rows_written == _packer.ROWS_PER_TEMPLATE + 2
    assert (sender.name, sender.state.host) == (name, server.addr)
    with pytest.raises(UseError, match="closed"):
        sender.drain(1)


def test_a_sender_that_fails_to_open_frees_its_handler() -> None:
    def handler(event: ErrorEvent) -> None:
        pass

    alive = weakref.ref(handler)
    with pytest.raises(DeliveryError):
        Sender(f"ws::addr=127.0.0.1:{free_port()};", on_error=handler)
    del handler
    eventually("the handler is freed", lambda: gc.collect() >= 0 and alive() is None)


def test_a_slow_handler_gets_its_errors_after_the_sender_is_closed_and_gone(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    narrow(server, table)
    go_on, events = threading.Event(), []

    def slow(event: ErrorEvent) -> None:
        go_on.wait()
        events.append(event)

    with Sender(f"ws::addr={server.addr};sf_dir={tmp_path};", on_error=slow) as sender:
        for value in (300, 400):
            add(sender, table, value)
            assert sender.drain(DRAIN_SECONDS)
    status = sender._status
    del sender, slow
    go_on.set()
    eventually("both errors", lambda: status.counters().error_notifications_delivered == 2)
    assert len(events) == 2


def test_a_dropped_sender_outlasts_an_outage_with_its_handler_and_is_then_freed(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    narrow(server, table)
    events: list[ErrorEvent] = []
    with Relay(server) as relay:
        service = Service(f"ws::addr={relay.addr};sf_dir={tmp_path};{OFFLINE}", events.append)
        add(service.sender, table, 1, 300)
        service.sender.flush()
        add(service.sender, table, 2)
        counters, engine_is_free = service.sender._sender.counters(), watch(service.sender._sender)
        del service
        gc.collect()
        eventually("the buffered row is flushed", lambda: counters.rowsWritten() == 3)
        relay.open()
        server.assert_rows(table, "x", [[1], [2]])
        eventually("the handler is told", lambda: events)
        eventually("the engine is freed", engine_is_free)


def test_a_dropped_sender_delivers_the_rows_that_found_its_ring_full(
    server: ServerProcess, table: str
) -> None:
    small = "sf_max_segment_bytes=64k;sf_max_total_bytes=128k;sf_append_deadline_millis=1;auto_flush=off;"
    with Relay(server) as relay:
        sender = Sender(f"ws::addr={relay.addr};{OFFLINE}{small}")
        for n in range(3):
            sender.row(table, columns={"text": "x" * 40_000}, at=Micros(n))
        status = sender._status
        del sender
        eventually("the ring is full", lambda: status.counters().backpressure_stalls)
        relay.open()
        server.assert_count(table, 3)


def test_a_new_sender_takes_over_the_slot_of_a_dropped_one(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    with Relay(server) as relay:
        conf = f"ws::addr={relay.addr};sf_dir={tmp_path};{OFFLINE}"
        for value in range(3):
            add(Sender(conf), table, value)
        relay.open()
        server.assert_count(table, 3)


def test_a_dropped_sender_drains_the_slots_that_it_adopts(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    with Relay(server) as relay:
        conf = f"ws::addr={relay.addr};sf_dir={tmp_path};{OFFLINE}"
        with Sender(conf + "sender_id=earlier;") as earlier:
            add(earlier, table, 1)
        engine_is_free = watch(Sender(conf + "drain_orphans=on;")._sender)
        relay.open()
        server.assert_count(table, 1)
        eventually("the engine is freed", engine_is_free)


def test_senders_are_not_opened_faster_than_dropped_ones_close(
    server: ServerProcess, table: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_unclosed, "_MOST_DROPPED", 1)
    monkeypatch.setattr(_unclosed, "_PACE_SECONDS", DRAIN_SECONDS)
    monkeypatch.setattr(jvm().unclosed, "_dropped", {})
    sender = open_sender(server)
    add(sender, table, 1)
    status = sender._status
    del sender
    with open_sender(server):
        assert status.counters().acked_fsn == 0


def test_dropped_senders_in_cycles_do_not_pile_up(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(jvm().unclosed, "_open", {})
    conf = f"ws::addr=127.0.0.1:{free_port()};{OFFLINE}"
    thresholds = gc.get_threshold()
    gc.set_threshold(0)  # as in a program that allocates little
    try:
        first = weakref.ref(Service(conf))
        for _ in range(_unclosed._MOST_DROPPED):
            Service(conf)
        assert first() is None
    finally:
        gc.set_threshold(*thresholds)


def test_the_loss_of_a_dropped_senders_rows_is_logged(caplog: pytest.LogCaptureFixture) -> None:
    with delayed_outage() as down:
        conf = f"ws::addr={down};initial_connect_retry=async;reconnect_max_duration_millis=300;"
        add(Sender(conf), "never", 1, 2)
    eventually("the warning", lambda: "closed with 2 rows in memory" in caplog.text)


def test_threads_that_have_ended_leave_the_jvm(server: ServerProcess, table: str) -> None:
    attached = []

    def work(value: int) -> None:
        add(sender, table, value)
        attached.append(jvm().thread.currentThread())

    with open_sender(server) as sender:
        threads = [threading.Thread(target=work, args=[n]) for n in range(5)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 5)
    eventually("all are detached", lambda: not any(thread.isAlive() for thread in attached))


def test_the_shapes_of_past_tables_are_forgotten(monkeypatch: pytest.MonkeyPatch) -> None:
    day = 0
    monkeypatch.setattr(_packer, "monotonic", lambda: day * 86_400)
    with Sender(f"ws::addr=127.0.0.1:{free_port()};{OFFLINE}") as sender:
        add(sender, "always", 1)
        always = sender._packer._shapes["always", "x"]
        for day in range(1, 6):
            add(sender, f"day_{day}", 1)
            add(sender, "always", 1)
        kept = sender._packer._shapes | sender._packer._older
    assert sorted(names[0] for names in kept) == ["always", "day_4", "day_5"]
    assert kept["always", "x"] is always


def test_only_the_latest_requests_for_tables_are_remembered(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(questdb_sf.sender, "_MOST_REQUESTED", 2)
    data = pa.table({"ts": times(1)})
    with Sender(f"ws::addr=127.0.0.1:{free_port()};{OFFLINE}") as sender:
        for name in ("always", "monday", "always", "tuesday"):
            sender.write(data, table=name, timestamp="ts", create_table=True)
        assert [*sender._requested] == ["always", "tuesday"]
