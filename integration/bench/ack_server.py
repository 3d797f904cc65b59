"""A WebSocket server that acknowledges QWP messages, counts their rows and discards them.

It shares the cores with what is measured, so it reads only the start of each message. It runs no SQL, and stores and
validates nothing: use the test server for tests. ``GET /received`` answers with the rows of each table.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import socket
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from dataclasses import asdict, dataclass

import requests

_MAGIC = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_MAX_BATCH = 2 * 1024 * 1024
"""As QuestDB's default receive buffer."""
_BINARY, _CLOSE = 0x2, 0x8
_DISCARD = socket.MSG_WAITALL | (socket.MSG_TRUNC if sys.platform == "linux" else 0)
"""With MSG_TRUNC, Linux drops the bytes without copying them."""


@dataclass
class Received:
    """What has arrived for a table."""

    rows: int = 0
    transactions: int = 0
    last_at: float = 0
    """When the last message was acknowledged, in seconds since 1970."""


_received: dict[str, Received] = {}
_lock = threading.Lock()


def _handshake(connection: socket.socket) -> bool:
    """Completes a WebSocket handshake. Answers any other request and returns False."""
    request = b""
    while b"\r\n\r\n" not in request:
        request += _take(connection, 4096, whole=False)
    lines = (line.partition(": ") for line in request.decode("latin-1").split("\r\n")[1:])
    key = {name.lower(): value for name, _, value in lines}.get("sec-websocket-key")
    if key is None:
        status, body = "404 Not Found", ""
        if request.startswith(b"GET /received "):
            with _lock:
                status, body = "200 OK", json.dumps(_received, default=asdict)
        connection.sendall(
            f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n{body}".encode()
        )
        return False
    accept = base64.b64encode(hashlib.sha1(key.encode() + _MAGIC).digest()).decode()
    connection.sendall(
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        f"Sec-WebSocket-Accept: {accept}\r\nX-QWP-Version: 1\r\nX-QWP-Max-Batch-Size: {_MAX_BATCH}\r\n\r\n".encode()
    )
    return True


def _take(connection: socket.socket, count: int, whole: bool = True) -> bytes:
    got = connection.recv(count, socket.MSG_WAITALL if whole else 0)
    if len(got) < (count if whole else 1):
        raise EOFError
    return got


def _varint(message: bytes, at: int) -> tuple[int, int]:
    """Decodes the varint at ``at``. Returns its value and the offset after it."""
    value = shift = 0
    while True:
        byte = message[at]
        value |= (byte & 0x7F) << shift
        at, shift = at + 1, shift + 7
        if byte < 0x80:
            return value, at


def _block_of(start: bytes) -> tuple[bytes, int] | None:
    """Returns the table and rows of a message, if it has any. Raises IndexError if ``start`` is too short to tell."""
    (tables,) = struct.unpack_from("<H", start, 6)
    if tables == 0:
        return None
    if tables > 1:
        raise ValueError(f"a message has {tables} tables; this server counts the rows of one")
    at = 12
    if start[5] & 0x08:
        _, at = _varint(start, at)
        symbols, at = _varint(start, at)
        for _ in range(symbols):
            if start[at] < 0x80:
                at += 1 + start[at]
            else:
                at = sum(_varint(start, at))
    length, at = _varint(start, at)
    return start[at : at + length], _varint(start, at + length)[0]


def _read_start(
    connection: socket.socket, size: int, mask: bytes
) -> tuple[int, tuple[bytes, int] | None]:
    """Reads a message up to its number of rows. Returns the bytes read, and what :func:`_block_of` found."""
    start = b""
    while True:
        # Each part but the last is a multiple of 4 bytes, so the mask starts anew.
        count = min(size - len(start), max(256, 15 * len(start)))
        masks = (mask * (count // 4 + 1))[:count]
        part = int.from_bytes(_take(connection, count), "little") ^ int.from_bytes(masks, "little")
        start += part.to_bytes(count, "little")
        try:
            return len(start), _block_of(start)
        except IndexError:
            if len(start) == size:
                raise


def _acknowledgement(sequence: int, block: tuple[bytes, int] | None) -> bytes:
    """Counts a message's rows and returns its OK."""
    if block is None:
        return struct.pack("<BqH", 0, sequence, 0)
    table, rows = block
    with _lock:
        seen = _received.setdefault(table.decode(), Received())
        seen.rows += rows
        seen.transactions += 1
        seen.last_at = time.time()
        return struct.pack(
            f"<BqHH{len(table)}sq", 0, sequence, 1, len(table), table, seen.transactions
        )


def _serve(connection: socket.socket) -> None:
    with connection, contextlib.suppress(EOFError, ConnectionError):
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if not _handshake(connection):
            return
        unread = bytearray(_MAX_BATCH)
        sequence = 0
        while True:
            first, second = _take(connection, 2)
            opcode, size = first & 0x0F, second & 0x7F
            rest = _take(connection, 4 + {126: 2, 127: 8}.get(size, 0))
            if size >= 126:
                size = int.from_bytes(rest[:-4], "big")
            done, block = (
                _read_start(connection, size, rest[-4:]) if opcode == _BINARY else (0, None)
            )
            while done < size:
                got = connection.recv_into(unread, min(size - done, len(unread)), _DISCARD)
                if got == 0:
                    return
                done += got
            if opcode == _CLOSE:
                connection.sendall(b"\x88\x02\x03\xe8")
                return
            if opcode == _BINARY:
                reply = _acknowledgement(sequence, block)
                connection.sendall(bytes((0x82, len(reply))) + reply)
                sequence += 1


@dataclass(frozen=True)
class AckServer:
    """The running server."""

    addr: str

    def received(self, table: str) -> Received:
        """Returns what has arrived for a table."""
        with requests.Session() as session:
            session.trust_env = False
            tables = session.get(f"http://{self.addr}/received", timeout=30).json()
        return Received(**tables.get(table, {}))


@contextlib.contextmanager
def ack_server() -> Iterator[AckServer]:
    """Runs the server in a process of its own, which ends with this one."""
    with subprocess.Popen(
        [sys.executable, __file__], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as process:
        assert process.stdout is not None
        yield AckServer(f"127.0.0.1:{int(process.stdout.readline())}")


def main() -> None:
    """Prints the port, then serves until stdin is closed."""
    listener = socket.create_server(("127.0.0.1", 0))

    def accept() -> None:
        while True:
            threading.Thread(target=_serve, args=(listener.accept()[0],), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    print(listener.getsockname()[1], flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main()
