"""Selects the server to test against from the ``SERVER`` environment variable.

- ``testserver`` (default): the project's test server
- ``real``: the QuestDB in ``QUESTDB_JAR``, on the Java of ``QUESTDB_JAVA``
- ``image``: a container of ``QUESTDB_IMAGE``; also ``real`` with that variable and no jar

``QUESTDB_SF_TESTSERVER_LIKE`` (``10.0``, ``10.1`` or ``10.2``) selects the QuestDB that the test server imitates.
The server reads it itself, so it holds for JUnit too.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

from tests.harness.real import ImageServer, JarServer
from tests.harness.server import ServerProcess
from tests.harness.testserver import TestServer

_KINDS: dict[str, type[ServerProcess]] = {
    "testserver": TestServer,
    "real": JarServer,
    "image": ImageServer,
}


def kind() -> str:
    """Returns the name of the selected server."""
    named = os.environ.get("SERVER") or "testserver"
    if named not in _KINDS:
        raise ValueError(f"SERVER={named}: must be one of {', '.join(_KINDS)}")
    if named == "real" and not os.environ.get("QUESTDB_JAR") and os.environ.get("QUESTDB_IMAGE"):
        return "image"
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
    """Creates a server without starting it. See :class:`tests.harness.server.ServerProcess`."""
    return _KINDS[kind()](root, *arguments, port=port, environment=environment)
