"""Another client of the server, and the count of the server's connections."""

from __future__ import annotations

import re
import threading

import requests

from integration.proofs.crowd.sockets import open_at_once
from tests.harness.server import ServerProcess
from tests.harness.servers import kind

_PATIENCE_SECONDS = 3
"""A server at its limit leaves a new connection waiting, and closes its port after five seconds."""


class Bystander(threading.Thread):
    """Asks ``SELECT 1`` four times a second, each time on a new connection."""

    def __init__(self, server: ServerProcess) -> None:
        super().__init__(daemon=True)
        self.answered = self.refused = 0
        self.asking = threading.Lock()
        """Whoever takes the server down on purpose holds this."""
        self._server = server
        self._ended = threading.Event()
        self._sampled = 0

    def run(self) -> None:
        """Asks until :meth:`end`."""
        while not self._ended.wait(0.25):
            with self.asking, requests.Session() as session:
                session.trust_env = False
                try:
                    url = f"{self._server.http}/exec?query=SELECT+1"
                    session.get(url, timeout=_PATIENCE_SECONDS).raise_for_status()
                    self.answered += 1
                except requests.RequestException:
                    self.refused += 1
                self._sampled = max(self._sampled, open_at_once(self._server.port))

    def end(self) -> int:
        """Stops asking. Returns the most connections that the server has had at once.

        A real server logs its count with each new connection. Of the test server there are only samples.
        """
        self._ended.set()
        self.join()
        log = self._server.root.with_name(f"{self._server.root.name}-server.log")
        logged = re.findall(rb"http-server connected .*connCount=(\d+)", log.read_bytes())
        if not logged and kind() != "testserver":
            raise RuntimeError(f"{log} has no connCount, and samples alone can miss the peak")
        return max([self._sampled, *map(int, logged)])
