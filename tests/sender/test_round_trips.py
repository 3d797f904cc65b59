"""A flush takes few round trips, however many tables it has. ``make far`` times it at a distance."""

import time

import pytest

from integration.proofs.far import flushes
from integration.proofs.ledger import Ledger
from questdb_sf import Sender
from tests.harness.gateway import Gateway
from tests.harness.spark import rows_received
from tests.harness.waiting import eventually

pytest.importorskip("jpype")


@pytest.mark.scripted
def test_on_10_2_a_flush_after_a_pause_takes_two_round_trips(server):
    server.script(like="10.2")
    ledger = Ledger(server)
    tables = ledger.create("many", 10)
    with Gateway(server) as gateway, Sender(flushes.connect_string(gateway.addr)) as sender:
        flushes.add_rows(sender, tables, ledger.take(tables, 1))
        flushes.deliver(sender)

        def requests_of_a_flush():
            time.sleep(flushes.PAUSE_SECONDS)
            expected = [rows + 1 for rows in rows_received(server, tables)]
            server.script(hold_acks=True)
            gateway.requests.clear()
            flushes.add_rows(sender, tables, ledger.take(tables, 1))
            sender.flush()
            # No frame waits for the reply to another, so together they take one round trip.
            eventually("all frames arrive", lambda: rows_received(server, tables) == expected)
            server.script(hold_acks=False)
            flushes.deliver(sender)
            return len(gateway.requests)

        # On a slow machine, a periodic lookup may fall into a flush.
        assert any(requests_of_a_flush() <= 1 for _ in range(3)), "\n".join(gateway.requests)
    ledger.assert_exact()
