"""A loopback port in front of a server, for outages that leave the server itself running."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Callable, Iterator

from tests.harness.database import QuestDb
from tests.harness.ports import free_port


class Relay:
    """Refuses connections until :meth:`open`, then passes them on to the server. A context manager."""

    def __init__(self, server: QuestDb | Relay) -> None:
        self._server = server
        self.port = free_port()
        self._sockets: list[socket.socket] = []
        self._closing = threading.Lock()
        self.addr = f"127.0.0.1:{self.port}"
        self.allowance: int | None = None
        """How many bytes each new connection may send. The rest is swallowed, as by a network that failed."""
        self.exhausted = threading.Event()
        """Set when a connection has used up its allowance."""
        self.before: Callable[[bytes], bytes] = lambda data: data
        """Sees what either side sends before it passes, and returns what passes. An OSError cuts the connection."""
        self._sizes: list[int] = []
        self._acks_pass = threading.Event()
        self._acks_pass.set()

    @property
    def bytes_passed(self) -> int:
        """What has gone through, in both directions."""
        return sum(self._sizes)

    def open(self) -> None:
        """Ends the outage."""
        listener = socket.create_server(("127.0.0.1", self.port))
        self._sockets.append(listener)
        in_background(self._accept, listener)

    def cut(self) -> None:
        """Ends the open connections. New ones are still accepted."""
        for one in self._sockets[1:]:
            hang_up(one)

    @contextlib.contextmanager
    def holding_acks(self) -> Iterator[None]:
        """Delays what the server sends on WebSockets until the block ends. SQL still works."""
        self._acks_pass.clear()
        try:
            yield
        finally:
            self._acks_pass.set()

    def close(self) -> None:
        """Begins an outage: ends the open connections, and refuses new ones."""
        with self._closing:
            sockets, self._sockets = self._sockets, []
        for one in sockets:
            hang_up(one)
            one.close()

    def _accept(self, listener: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = listener.accept()
                try:
                    server = socket.create_connection(("127.0.0.1", self._server.port))
                except ConnectionError:
                    client.close()
                    continue
                with self._closing:
                    if listener not in self._sockets:  # the outage has begun meanwhile
                        client.close()
                        server.close()
                        return
                    self._sockets += [client, server]
                for one in (client, server):
                    one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self._join(client, server)

    def _join(self, client: socket.socket, server: socket.socket) -> None:
        in_background(self._pump, client, server, self.allowance)
        in_background(self._pump, server, client, None)

    def _pump(self, source: socket.socket, sink: socket.socket, left: int | None) -> None:
        carries_acks = False
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                if carries_acks:
                    self._acks_pass.wait()
                carries_acks |= data.startswith(b"HTTP/1.1 101")
                data = self.before(data)
                self._sizes.append(len(data[:left]))
                sink.sendall(data[:left])
                if left:
                    left = max(0, left - len(data))
                    if not left:
                        self.exhausted.set()
        hang_up(sink)

    def __enter__(self) -> Relay:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def in_background(function: Callable[..., None], *arguments: object) -> None:
    """Runs a function in a thread that does not keep the process alive."""
    threading.Thread(target=function, args=arguments, daemon=True).start()


def hang_up(connection: socket.socket) -> None:
    """Also wakes the thread that reads it, which closing does not."""
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)
