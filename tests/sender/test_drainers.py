"""A sender shows the slots that it has adopted, and a short program can wait for them."""

from __future__ import annotations

import queue
import threading

import pytest

from questdb_sf import DeliveryError, ErrorCode, Micros, Sender, UseError
from tests.harness.gateway import Gateway
from tests.harness.waiting import PATIENCE_SECONDS, eventually

SLOTS = ("monday", "tuesday")
FRAMES = 3


@pytest.fixture
def gateway(server):
    with Gateway(server) as relay:
        relay.status = lambda request: 503
        yield relay


@pytest.fixture
def conf(gateway, table, tmp_path):
    """The connect string of a sender that finds two orphaned slots, while the server is away."""
    text = f"ws::addr={gateway.addr};sf_dir={tmp_path};initial_connect_retry=async;"
    text += "reconnect_max_backoff_millis=100;"
    for name in SLOTS:
        with Sender(text, sender_id=name, close_flush_timeout_millis=0) as sender:
            for number in range(FRAMES):
                sender.row(table, columns={"id": number}, at=Micros(number))
                sender.flush()
    return text + "drain_orphans=on;"


def counts(sender):
    now = sender.counters()
    return now.drainers_active, now.drainers_succeeded, now.drainers_failed


def test_the_wait_covers_slots_that_take_turns(server, gateway, conf, table):
    heard = []

    def listen(event):
        heard.append(event)
        raise ValueError("this must not cost the next event")

    with Sender.from_conf(conf, max_background_drainers=1, on_drainer=listen) as sender:
        assert counts(sender) == (1, 0, 0)
        assert sender.drain(0)
        assert not sender.await_drainers(0)
        gateway.status = lambda request: None
        assert sender.await_drainers(PATIENCE_SECONDS)
    assert counts(sender) == (0, 2, 0)
    server.assert_count(table, 2 * FRAMES)
    for slot in SLOTS:
        first, *between, last = (event for event in heard if event.slot == slot)
        assert (first.kind, first.published_fsn) == ("STARTED", FRAMES - 1)
        assert all(event.kind == "PROGRESS" for event in between)
        assert (last.kind, last.acked_fsn, last.error) == ("DRAINED", FRAMES - 1, None)
    with pytest.raises(UseError):
        sender.await_drainers()


def test_a_failed_slot_is_no_success_in_any_run(gateway, conf):
    gateway.status = lambda request: 401
    heard = []
    with Sender(conf, on_drainer=heard.append) as sender:
        assert not sender.await_drainers()
        assert counts(sender) == (0, 0, 2)
        eventually("the sender's own login fails", lambda: sender.state.kind == "FAILED")
        with pytest.raises(DeliveryError):
            sender.flush()
    failures = {event.slot: event.error.code for event in heard if event.kind == "FAILED"}
    assert failures == dict.fromkeys(SLOTS, ErrorCode.AUTH_FAILED)
    gateway.status = lambda request: None
    with Sender(conf) as sender:
        assert not sender.await_drainers()
        assert counts(sender) == (0, 0, 0)


def test_a_listener_holds_up_no_slot_and_may_close_its_sender(server, gateway, conf, table):
    senders, closed = queue.SimpleQueue(), threading.Event()

    def listen(event):
        if not closed.is_set():
            senders.get(timeout=PATIENCE_SECONDS).close()
            closed.set()

    gateway.status = lambda request: None
    with Sender(conf, on_drainer=listen) as sender:
        eventually("both slots are sent", lambda: counts(sender) == (0, 2, 0))
        assert not sender.await_drainers(0)
        senders.put(sender)
        assert closed.wait(PATIENCE_SECONDS)
    server.assert_count(table, 2 * FRAMES)
