"""Counts a port's connections in the kernel's socket tables."""

from __future__ import annotations

import re
from pathlib import Path


def open_at_once(port: int) -> int:
    """The connections to a local port that were all established at one moment of this call.

    A read of the tables is no snapshot: it can list both a connection and the one that replaced it. A connection that
    two reads list was open between them.
    """
    return len(_peers(port) & _peers(port))


def _peers(port: int) -> set[str]:
    tables = (Path("/proc/net", name) for name in ("tcp", "tcp6"))
    text = "".join(table.read_text(encoding="ascii") for table in tables if table.exists())
    return set(re.findall(rf"^ *\d+: \w+:{port:04X} (\S+) 01 ", text, re.MULTILINE))
