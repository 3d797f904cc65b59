"""A relay that makes a server behave like another, by changing its SQL, its answers and its frames."""

from __future__ import annotations

import contextlib
import http.client
import json
import socket
from collections.abc import Callable
from dataclasses import dataclass
from typing import IO
from urllib.parse import parse_qsl, urlencode, urlsplit

from tests.harness.database import QuestDb
from tests.harness.relay import Relay, hang_up, in_background

_BINARY, _MASKED = 0x82, 0x80


class Refused(Exception):
    """Makes the relay answer in the server's place. Its arguments are an HTTP status and an error's text."""


@dataclass(frozen=True)
class Alteration:
    """Each function returns what passes in the place of its argument."""

    statement: Callable[[str], str] = str
    """Sees each statement over HTTP, and the path of each WebSocket. It may raise :class:`Refused`."""
    answer: Callable[[str], str] = str
    """Sees the JSON of each answer over HTTP."""
    request: Callable[[bytes], bytes] = bytes
    """Sees each message to the server, on the connections for writes and reads."""
    reply: Callable[[bytes], bytes] = bytes
    """Sees each message from the server."""


class AlteredServer(Relay):
    """Is open within its ``with`` block."""

    def __init__(self, server: QuestDb | Relay, alteration: Alteration) -> None:
        super().__init__(server)
        self._alteration = alteration
        self.statements: list[str] = []
        """Those that came over HTTP, before the alteration."""

    def __enter__(self) -> AlteredServer:
        self.open()
        return self

    def _join(self, client: socket.socket, server: socket.socket) -> None:
        in_background(self._serve, client, server)

    def _serve(self, client: socket.socket, server: socket.socket) -> None:
        ended = contextlib.suppress(OSError, http.client.HTTPException)
        with client, server, ended, client.makefile("rb") as requests:
            while head := read_head(requests):
                try:
                    if b"upgrade: websocket" in head.lower():
                        self._upgrade(head, requests, client, server)
                        return
                    status, body = self._ask(head, server)
                except Refused as refused:
                    status, error = refused.args
                    body = json.dumps({"query": "", "error": error, "position": 0}).encode()
                start = b"HTTP/1.1 %d Altered\r\nContent-Length: %d\r\n" % (status, len(body))
                client.sendall(start + b"Content-Type: application/json\r\n\r\n" + body)

    def _ask(self, head: bytes, server: socket.socket) -> tuple[int, bytes]:
        method, target, rest = head.split(b" ", 2)
        url = urlsplit(target.decode())
        fields = dict(parse_qsl(url.query))
        if "query" in fields:
            self.statements.append(fields["query"])
            fields["query"] = self._alteration.statement(fields["query"])
        server.sendall(b" ".join([method, f"{url.path}?{urlencode(fields)}".encode(), rest]))
        with http.client.HTTPResponse(server) as response:
            response.begin()
            return response.status, self._alteration.answer(response.read().decode()).encode()

    def _upgrade(
        self, head: bytes, requests: IO[bytes], client: socket.socket, server: socket.socket
    ) -> None:
        self._alteration.statement(head.split()[1].decode())
        server.sendall(head)
        replies = server.makefile("rb")
        client.sendall(read_head(replies))
        in_background(pass_frames, replies, client, self._alteration.reply)
        pass_frames(requests, server, self._alteration.request)


def read_head(source: IO[bytes]) -> bytes:
    """The head of a request or a response; empty at the end of the connection."""
    head = b""
    for line in source:
        head += line
        if line == b"\r\n":
            return head
    return b""


def pass_frames(source: IO[bytes], sink: socket.socket, change: Callable[[bytes], bytes]) -> None:
    """Copies WebSocket frames until either side ends, and changes the binary ones."""
    with source, contextlib.suppress(OSError):
        while len(start := source.read(2)) == 2:
            kind, masked, length = start[0], start[1] & _MASKED, start[1] & ~_MASKED
            if length >= 126:
                length = int.from_bytes(source.read(2 if length == 126 else 8), "big")
            mask = source.read(4) if masked else b""
            payload = source.read(length)
            if len(payload) < length:
                break
            payload = _unmasked(payload, mask)
            if kind == _BINARY:
                payload = change(payload)
            # A mask of zeros leaves the payload as it is.
            sink.sendall(bytes([kind]) + _length(len(payload), masked) + bytes(len(mask)) + payload)
    hang_up(sink)


def _unmasked(payload: bytes, mask: bytes) -> bytes:
    key = (mask * (len(payload) // 4 + 1))[: len(payload)]
    return (int.from_bytes(payload, "big") ^ int.from_bytes(key, "big")).to_bytes(
        len(payload), "big"
    )


def _length(length: int, masked: int) -> bytes:
    if length < 126:
        return bytes([masked | length])
    if length < 1 << 16:
        return bytes([masked | 126]) + length.to_bytes(2, "big")
    return bytes([masked | 127]) + length.to_bytes(8, "big")
