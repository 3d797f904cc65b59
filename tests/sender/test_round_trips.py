"""A flush takes few round trips, however many tables it has. ``make far`` times it at a distance."""

import time

import pytest

from integration.far import flushes
from integration.far.ledger import Ledger
from questdb_sf import Sender
from tests.harness.gateway import Gateway

pytest.importorskip("jpype")


@pytest.mark.scripted
def test_on_10_2_a_flush_after_a_pause_is_one_request_and_one_frame(server):
    server.script(like="10.2")
    ledger = Ledger(server)
    tables = ledger.create("many", 10)
    with Gateway(server) as gateway, Sender(flushes.connect_string(gateway.addr)) as sender:

        def round_trips(pause):
            time.sleep(pause)
            gateway.requests.clear()
            gateway.messages.clear()
            flushes.add_rows(sender, tables, ledger.take(tables, 1))
            flushes.deliver(sender)
            return len(gateway.requests) + len(gateway.messages)

        assert round_trips(0) > 0
        # On a slow machine, a periodic lookup may fall into a flush.
        attempts = (round_trips(flushes.PAUSE_SECONDS) for _ in range(3))
        assert any(count <= 2 for count in attempts), (gateway.requests, gateway.messages)
    ledger.assert_exact()
