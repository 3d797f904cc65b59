"""Selects the server to test against from the ``SERVER`` environment variable.

- ``testserver`` (default): the project's test server
- ``source``: the QuestDB that ``make questdb`` built from source
- ``image``: a container of the image ``QUESTDB_IMAGE``
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

from harness.server import ServerProcess
from harness.source import ImageServer, SourceServer
from harness.testserver import TestServer

_KINDS: dict[str, type[ServerProcess]] = {
    "testserver": TestServer,
    "source": SourceServer,
    "image": ImageServer,
}


def kind() -> str:
    """Returns the name of the selected server."""
    named = os.environ.get("SERVER") or "testserver"
    if named not in _KINDS:
        raise ValueError(f"SERVER={named}: must be one of {', '.join(_KINDS)}")
    return named


def scriptable() -> bool:
    """Whether the selected server supports scripts and counters."""
    return kind() == "testserver"


def new_server(
    root: Path,
    *arguments: str,
    port: int | None = None,
    environment: Mapping[str, str] | None = None,
) -> ServerProcess:
    """Creates a server without starting it. See :class:`harness.server.ServerProcess`."""
    return _KINDS[kind()](root, *arguments, port=port, environment=environment)
