"""A relay that loses one direction of one writer's connection."""

from __future__ import annotations

import socket
import threading
from contextlib import suppress
from dataclasses import dataclass

from tests.harness.database import QuestDb
from tests.harness.relay import Relay, hang_up, in_background

FRAMES, ACKNOWLEDGEMENTS, NOTHING = "frames", "acknowledgements", "nothing"
_LARGE_BYTES = 64 << 10
"""More than all small tasks send together, and less than any full frame."""


@dataclass
class _Connection:
    is_websocket: bool = False
    sent: int = 0


class LossyRelay(Relay):
    """Once ``loses`` is set, it picks the first WebSocket that sends a large frame, before the frame's end."""

    def __init__(self, server: QuestDb) -> None:
        super().__init__(server)
        self.loses: str | None = None
        self._victim: _Connection | None = None
        self._picking = threading.Lock()

    @property
    def victim_bytes(self) -> int:
        """What the picked connection has sent, or 0 if there is none yet."""
        return self._victim.sent if self._victim else 0

    def _join(self, client: socket.socket, server: socket.socket) -> None:
        connection = _Connection()
        in_background(self._carry, connection, FRAMES, client, server)
        in_background(self._carry, connection, ACKNOWLEDGEMENTS, server, client)

    def _carry(
        self, connection: _Connection, direction: str, source: socket.socket, sink: socket.socket
    ) -> None:
        with suppress(OSError):
            while data := source.recv(1 << 16):
                if direction == ACKNOWLEDGEMENTS:
                    connection.is_websocket |= data.startswith(b"HTTP/1.1 101")
                elif self.loses and connection.is_websocket:
                    self._count(connection, len(data))
                if connection is not self._victim or direction != self.loses:
                    sink.sendall(data)
        hang_up(sink)

    def _count(self, connection: _Connection, size: int) -> None:
        with self._picking:
            connection.sent += size
            if self._victim is None and connection.sent > _LARGE_BYTES:
                self._victim = connection
