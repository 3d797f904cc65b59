"""Lets a kill run make the server unreachable and query its unacknowledged rows.

The test server can refuse connections, delay acks and report unacknowledged rows. Other servers can do none of this, so
they are frozen instead.
"""

from __future__ import annotations

from typing import Protocol

from tests.harness import servers
from tests.harness.server import ServerProcess


class Reach(Protocol):
    """Controls whether the sink can reach the server, and reports unacknowledged rows."""

    def cut(self) -> None:
        """Makes the server unreachable."""

    def heal(self) -> None:
        """Makes the server reachable, as at the start of a run."""

    def rows_unacked(self) -> int | None:
        """Counts the received but unacknowledged rows on open connections. None if unknown."""

    def rows_unacked_when_killed(self) -> int | None:
        """Like :meth:`rows_unacked`, but at the time the server last exited."""


class _Scripted:
    def __init__(self, server: ServerProcess, ack_delay_millis: int) -> None:
        self._server = server
        self._ack_delay_millis = ack_delay_millis

    def cut(self) -> None:
        self._server.script(drop_after_messages=0, refuse_status=503)

    def heal(self) -> None:
        self._server.script(reset=True, ack_delay_millis=self._ack_delay_millis)

    def rows_unacked(self) -> int:
        return int(self._server.counters()["rows_unacked"])

    def rows_unacked_when_killed(self) -> int:
        return int(self._server.counters()["rows_unacked_at_last_stop"])


class _Frozen:
    def __init__(self, server: ServerProcess) -> None:
        self._server = server

    def cut(self) -> None:
        self._server.pause()

    def heal(self) -> None:
        self._server.resume()

    def rows_unacked(self) -> None:
        return None

    def rows_unacked_when_killed(self) -> None:
        return None


def reach(server: ServerProcess, ack_delay_millis: int) -> Reach:
    """Returns the implementation for the selected server. Only the test server honours the delay."""
    return _Scripted(server, ack_delay_millis) if servers.scriptable() else _Frozen(server)
