"""The project's test server: QuestDB 9.3.4 behind our own scriptable QWP endpoint."""

from __future__ import annotations

import os
import re
import select
import subprocess
from pathlib import Path
from typing import Any, ClassVar

from tests.harness import class_archives
from tests.harness.server import REPOSITORY, ServerProcess


def jar() -> Path:
    """Returns the runnable jar: ``QUESTDB_SF_TESTSERVER_JAR`` if set, otherwise the one in the build tree."""
    named = os.environ.get("QUESTDB_SF_TESTSERVER_JAR")
    if named:
        return Path(named)
    found = sorted((REPOSITORY / "jvm/testserver/build/libs").glob("*-all.jar"))
    if not found:
        raise FileNotFoundError("no test server jar in jvm/testserver/build/libs: run `make build`")
    return found[-1]


def _java() -> list[str]:
    # QuestDB requests two full GCs at startup, which cost a sixth of its startup time.
    options = ["-Xmx1g", "-XX:+DisableExplicitGC", "-XX:+Inline"]
    return ["java", *options, *class_archives.options("server")]


class TestServer(ServerProcess):
    """A server with real storage and SQL, and scriptable replies to frames."""

    __test__ = False  # stop pytest from collecting this class

    def _command(self) -> list[str]:
        return [*_java(), "-jar", str(jar()), *self._all_arguments()]

    def _all_arguments(self) -> list[str]:
        address = ["--host", self.host, "--port", str(self.port)]
        return ["--root", str(self.root), *address, *self._arguments]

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


class HostedServer(TestServer):
    """A test server that reuses the JVM of a stopped one. Its root, port, script and counters are its own.

    A JVM runs one server at a time, so :meth:`kill` and :meth:`pause` affect no other. It exits with this process.
    """

    _idle: ClassVar[list[tuple[subprocess.Popen[bytes], Path]]] = []

    def _command(self) -> list[str]:
        # The JVM's own warnings go to stdout by default, which is reserved for replies.
        warnings = ["-Xlog:disable", "-Xlog:all=warning,cds*=off:stderr"]
        no_console = "-Dquestdbsf.testserver.noConsole=true"
        return [*_java(), *warnings, no_console, "-cp", str(jar()), "org.questdbsf.testserver.Host"]

    def _launch(self, piped: bool = True) -> tuple[subprocess.Popen[bytes], Path]:
        self._idle[:] = [(jvm, log) for jvm, log in self._idle if jvm.poll() is None]
        self._host = self._idle.pop() if self._idle else super()._launch(piped)
        self._send("\t".join(self._all_arguments()))
        return self._host

    def stop(self) -> None:
        """Shuts the server down as SIGTERM would, and keeps its JVM. Kills a JVM that does not confirm in 30 s."""
        process = self._process
        if process is not None and process.poll() is None:
            assert process.stdout is not None
            self.free_disk()
            self._send("stop")
            replied, _, _ = select.select([process.stdout], [], [], 30)
            if replied and process.stdout.readline() == b"stopped\n":
                self._idle.append(self._host)
                self._process = None
        self.kill()

    def _send(self, line: str) -> None:
        process, _ = self._host
        assert process.stdin is not None
        process.stdin.write(f"{line}\n".encode())
