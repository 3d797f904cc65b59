"""A relay that understands HTTP and WebSocket, and stands in for a proxy or for the distance to a server."""

from __future__ import annotations

import contextlib
import json
import re
import socket
import time
from collections.abc import Callable
from queue import SimpleQueue
from selectors import EVENT_READ, DefaultSelector
from urllib.parse import unquote_plus

from tests.harness.database import QuestDb
from tests.harness.relay import Relay, hang_up, in_background

_BINARY, _FINAL = 0x02, 0x80
_FLAGS_AT, _DEFER_COMMIT = 5, 0x01


class Gateway(Relay):
    """Is open within its ``with`` block, where a test may change its settings.

    It has no TLS and no ``allowance``, and cannot hold acknowledgements.
    """

    def __init__(
        self, server: QuestDb, round_trip: float = 0, idle_limit: float | None = None
    ) -> None:
        super().__init__(server)
        self.round_trip = round_trip
        """The seconds that each round trip takes. A new connection costs one more."""
        self.idle_limit = idle_limit
        """The seconds of silence in both directions after which a connection is closed."""
        self.status: Callable[[str], int | None] = lambda request: None
        """Sees each request, and returns the gateway's own HTTP status, or None to pass it on. It may block."""
        self.sql_error: str | None = None
        """If set, the gateway's own answers have this text in the form of QuestDB's errors."""
        self.expired_tokens: set[str] = set()
        """A new request with one of these gets 401. An open WebSocket stays, as on a server."""
        self.share_commits = False
        """Whether frames that arrive together get one transaction, whatever the server would do."""
        self.swallows_frames = False
        """While set, a WebSocket that sends something passes nothing on, then and for good. SQL still works."""
        self.swallowed_frames = 0
        """How many of those had rows."""
        self.requests: list[str] = []
        """Each HTTP request, upgrades included, in the form ``GET /exec?query=SELECT 1``."""
        self.messages: list[bytes] = []
        """The first 8 bytes of each binary WebSocket message from a client, as the server gets them."""
        self._answer_sizes: list[int] = []

    @property
    def bytes_from_server(self) -> int:
        """What the server has sent on all connections."""
        return sum(self._answer_sizes)

    @property
    def frames_with_rows(self) -> int:
        """How many have been passed on."""
        return sum(map(_has_rows, self.messages))

    @property
    def deferred_frames(self) -> int:
        """How many frames have left their commit to a later one."""
        return sum(_has_rows(head) and _is_deferred(head) for head in self.messages)

    def __enter__(self) -> Gateway:
        self.open()
        return self

    def _join(self, client: socket.socket, server: socket.socket) -> None:
        in_background(self._serve, client, server)

    def _serve(self, client: socket.socket, server: socket.socket) -> None:
        up, down = _Line(self, server), _Line(self, client)
        inbound = _Inbound(self)
        time.sleep(self.round_trip)
        # ValueError: the gateway was closed during the handshake.
        with contextlib.suppress(OSError, ValueError), DefaultSelector() as selector:
            selector.register(client, EVENT_READ, client)
            selector.register(server, EVENT_READ, server)
            while not inbound.refusal and (ready := selector.select(self.idle_limit)):
                source = ready[0][0].data
                if not (data := source.recv(1 << 20)):
                    break
                data = self.before(data)
                self._sizes.append(len(data))
                if source is client:
                    up.send(inbound.take(data))
                else:
                    inbound.upgraded |= data.startswith(b"HTTP/1.1 101")
                    self._answer_sizes.append(len(data))
                    down.send(data)
        if inbound.refusal:
            error = self.sql_error
            body = (
                json.dumps({"query": "", "error": error, "position": 0}) if error else "no upstream"
            )
            head = f"HTTP/1.1 {inbound.refusal} Gateway\r\nConnection: close"
            down.send(f"{head}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        up.send(None)
        down.send(None)


class _Line:
    """One direction of a connection. It delays bytes without limiting their rate."""

    def __init__(self, gateway: Gateway, sink: socket.socket) -> None:
        self._gateway = gateway
        self._under_way: SimpleQueue[tuple[float, bytes | None]] = SimpleQueue()
        in_background(self._deliver, sink)

    def send(self, data: bytes | None) -> None:
        """None hangs up."""
        self._under_way.put((time.monotonic() + self._gateway.round_trip / 2, data))

    def _deliver(self, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                due, data = self._under_way.get()
                time.sleep(max(0, due - time.monotonic()))
                if data is None:
                    break
                sink.sendall(data)
        hang_up(sink)


class _Inbound:
    """Cuts what a client sends into requests, and after an upgrade into WebSocket frames."""

    def __init__(self, gateway: Gateway) -> None:
        self._gateway = gateway
        self._held = bytearray()
        self.upgraded = self._deaf = False
        self.refusal: int | None = None

    def take(self, data: bytes) -> bytes:
        """Returns the requests or frames that are now complete."""
        self._held += data
        end = self._pass_frames() if self.upgraded else self._pass_requests()
        passed = bytes(self._held[:end])
        del self._held[:end]
        return b"" if self._deaf else passed

    def _pass_requests(self) -> int:
        start = 0
        while (blank := self._held.find(b"\r\n\r\n", start)) >= 0:
            head = self._held[start:blank].decode("latin-1")
            body = re.search(r"(?im)^content-length: *(\d+)", head)
            end = blank + 4 + (int(body[1]) if body else 0)
            if end > len(self._held):
                break
            request = unquote_plus(head.partition(" HTTP/")[0])
            self._gateway.requests.append(request)
            token = re.search(r"(?im)^authorization: *Bearer +(\S+)", head)
            expired = token and token[1] in self._gateway.expired_tokens
            self.refusal = 401 if expired else self._gateway.status(request)
            if self.refusal:
                break
            start = end
        return start

    def _pass_frames(self) -> int:
        held, start = self._held, 0
        payloads = []
        committing = None
        while bounds := _payload_bounds(held, start):
            begin, end = bounds
            if held[start] & ~_FINAL == _BINARY:
                payloads.append(bounds)
            head = _head(held, begin, end)
            commits = held[start] == _FINAL | _BINARY and _has_rows(head) and not _is_deferred(head)
            if commits and committing and self._gateway.share_commits:
                # The mask is an XOR, so a bit flips through it.
                held[committing + _FLAGS_AT] ^= _DEFER_COMMIT
            committing = begin if commits else None
            start = end
        heads = [_head(held, *bounds) for bounds in payloads]
        self._deaf |= self._gateway.swallows_frames
        if self._deaf:
            self._gateway.swallowed_frames += sum(map(_has_rows, heads))
        else:
            self._gateway.messages.extend(heads)
        return start


def _payload_bounds(data: bytearray, start: int) -> tuple[int, int] | None:
    """Where the payload of a masked frame begins and ends, or None if the frame is not complete."""
    if len(data) < start + 2:
        return None
    length, mask = data[start + 1] & 0x7F, start + 2
    if length >= 126:
        mask += 2 if length == 126 else 8
        length = int.from_bytes(data[start + 2 : mask], "big")
    begin = mask + 4
    return (begin, begin + length) if begin + length <= len(data) else None


def _head(data: bytearray, begin: int, end: int) -> bytes:
    return bytes(data[begin + i] ^ data[begin - 4 + i % 4] for i in range(min(8, end - begin)))


def _has_rows(head: bytes) -> bool:
    return head.startswith(b"QWP1") and any(head[6:8])


def _is_deferred(head: bytes) -> bool:
    return bool(head[_FLAGS_AT] & _DEFER_COMMIT)
