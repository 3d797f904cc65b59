"""A relay that spoils one commit of the driver."""

from __future__ import annotations

import re
import socket
import threading
from contextlib import suppress
from dataclasses import dataclass, field
from typing import BinaryIO

from integration.proofs.appends.cells import GROUPED, HELD, STAGED
from tests.harness.database import QuestDb
from tests.harness.relay import Relay, hang_up, in_background
from tests.harness.waiting import PATIENCE_SECONDS

_SIGNS = {
    HELD: re.compile(b"questdb_sf_commits"),
    GROUPED: re.compile(b"questdb_sf_commits.*groups", re.DOTALL),
    STAGED: re.compile(rb"INSERT\+ATOMIC"),
}
_NAME_WITHIN_BYTES = 128


@dataclass
class _Connection:
    client: socket.socket
    server: socket.socket
    commit: bytes = b""
    """The spoiled commit. From then on, nothing else passes in either direction."""
    answered: threading.Event = field(default_factory=threading.Event)


class CommitRelay(Relay):
    """After :meth:`catch`, it withholds the next commit. The caller decides what each side gets.

    :param path: decides whether that is the last message of a held commit, that of a group, or an INSERT
    """

    def __init__(self, server: QuestDb, path: str) -> None:
        super().__init__(server)
        self._sign, self._is_sql = _SIGNS[path], path == STAGED
        self._wanted = threading.Semaphore(0)
        self._caught: _Connection | None = None

    def catch(self) -> None:
        self._caught = None
        self._wanted.release()

    def has_caught(self) -> bool:
        return self._caught is not None

    def deliver(self) -> None:
        """Gives the server the commit, and waits for its answer, which the client does not get."""
        assert self._caught
        self._caught.server.sendall(self._caught.commit)
        assert self._caught.answered.wait(PATIENCE_SECONDS), "the server has not answered"

    def cut_client(self) -> None:
        assert self._caught
        hang_up(self._caught.client)

    def cut_server(self) -> None:
        assert self._caught
        hang_up(self._caught.server)

    def _join(self, client: socket.socket, server: socket.socket) -> None:
        connection = _Connection(client, server)
        in_background(self._carry_requests, connection)
        in_background(self._carry_answers, connection)

    def _carry_answers(self, connection: _Connection) -> None:
        with suppress(OSError):
            while (data := connection.server.recv(1 << 16)) and not connection.commit:
                connection.client.sendall(data)
        connection.answered.set()
        if not connection.commit:
            hang_up(connection.client)

    def _carry_requests(self, connection: _Connection) -> None:
        with suppress(OSError, EOFError), connection.client.makefile("rb") as source:
            is_websocket = False
            while True:
                raw, text = _frame(source) if is_websocket else _head(source)
                is_candidate = is_websocket != self._is_sql
                if (
                    is_candidate
                    and self._sign.search(text)
                    and self._wanted.acquire(blocking=False)
                ):
                    connection.commit, self._caught = raw, connection
                    return
                connection.server.sendall(raw)
                is_websocket |= b"\r\nupgrade: websocket" in text.lower()
        hang_up(connection.server)


def _read(source: BinaryIO, size: int) -> bytes:
    if len(data := source.read(size)) < size:
        raise EOFError
    return data


def _head(source: BinaryIO) -> tuple[bytes, bytes]:
    """The connector's requests have no body."""
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        head += source.readline() or _read(source, 1)
    return head, head


def _frame(source: BinaryIO) -> tuple[bytes, bytes]:
    """Returns a client's WebSocket frame, and the start of its unmasked payload."""
    start = _read(source, 2)
    length = start[1] & 0x7F
    longer = _read(source, {126: 2, 127: 8}.get(length, 0))
    mask = _read(source, 4)
    payload = _read(source, int.from_bytes(longer, "big") if longer else length)
    text = bytes(byte ^ mask[at % 4] for at, byte in enumerate(payload[:_NAME_WITHIN_BYTES]))
    return start + longer + mask + payload, text
