"""The project's test server: QuestDB 9.3.4 behind our own scriptable QWP endpoint."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Any

from harness import class_archives
from harness.server import REPOSITORY, ServerProcess


def jar() -> Path:
    """Returns the runnable jar: ``QUESTDB_SF_TESTSERVER_JAR`` if set, otherwise the one in the build tree."""
    named = os.environ.get("QUESTDB_SF_TESTSERVER_JAR")
    if named:
        return Path(named)
    found = sorted((REPOSITORY / "jvm/testserver/build/libs").glob("*-all.jar"))
    if not found:
        raise FileNotFoundError("no test server jar in jvm/testserver/build/libs: run `make build`")
    return found[-1]


class TestServer(ServerProcess):
    """A server with real storage and SQL, and scriptable replies to frames."""

    __test__ = False  # stop pytest from collecting this class

    def _command(self) -> list[str]:
        # QuestDB requests two full GCs at startup, which cost a sixth of its startup time.
        memory = ["-Xmx1g", "-Xmn256m", "-XX:+DisableExplicitGC"]
        java = ["java", *memory, *class_archives.options("server"), "-jar", str(jar())]
        return [*java, "--root", str(self.root), "--port", str(self.port), *self._arguments]

    def version(self) -> str:
        """Reads the version from gradle.properties, because an embedded QuestDB does not report it."""
        build = (REPOSITORY / "gradle.properties").read_text(encoding="utf-8")
        (version,) = re.findall(r"^questdbVersion=(\S+)$", build, re.MULTILINE)
        return str(version)

    def untouched(self, table: str) -> bool:
        """Whether nothing was sent for a table."""
        return table not in self.counters()["tables"] and super().untouched(table)

    def counters(self) -> dict[str, Any]:
        """Returns the server's counters. Row counters are stored on disk and survive a kill."""
        answer = self._request("GET", "/qwp/counters", 10)
        answer.raise_for_status()
        return dict(answer.json())

    def script(self, **changes: Any) -> None:
        """Changes how the server behaves from now on."""
        answer = self._request("POST", "/qwp/script", 10, json=changes)
        answer.raise_for_status()
