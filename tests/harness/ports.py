"""Ports on 127.0.0.1 that no other test uses."""

from __future__ import annotations

import contextlib
import fcntl
import os
import random
import socket
import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path

_UNUSED = iter(random.SystemRandom().sample(range(20_000, 32_000), 12_000))
"""Below the ephemeral range: no outgoing connection takes such a port, and no client can connect to itself."""


@cache
def _reservations() -> int:
    """A file in which each test process locks one byte per port, until it exits."""
    path = Path(tempfile.gettempdir(), f"questdb-sf-ports-{os.getuid()}")
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)


def free_port() -> int:
    """Reserves a port. It is never handed out again, so it stays free while its server is down."""
    for port in _UNUSED:
        with socket.socket() as probe, contextlib.suppress(OSError):
            fcntl.lockf(_reservations(), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
            probe.bind(("127.0.0.1", port))
            return port
    raise OSError("no free port between 20000 and 32000")


@contextlib.contextmanager
def connect_port_held() -> Iterator[None]:
    """Makes all processes take turns: a local Spark Connect server always listens on port 15002."""
    with Path(__file__).open("rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextlib.contextmanager
def delayed_outage() -> Iterator[str]:
    """An address that leaves connections waiting until the block ends, and refuses them afterwards.

    A sender gives up only after a failed attempt, so a short outage budget cannot end it within the block.
    """
    port = free_port()
    with socket.create_server(("127.0.0.1", port)):
        yield f"127.0.0.1:{port}"
