"""The trial server: a real QuestDB behind this project's QWP endpoint, in a JVM of its own."""

from __future__ import annotations

import contextlib
import errno
import json
import random
import socket
import subprocess
import urllib.request
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from questdb_sf import _platform
from questdb_sf._engine import commands, jar
from questdb_sf._trial import signals
from questdb_sf.errors import ConfigError, DeliveryError, ErrorCode, SetupError

LOOPBACK = "127.0.0.1"
DESCRIPTION = "the trial server: QuestDB 9.3.4 behind this project's QWP endpoint"
BRIEF = ("-XX:TieredStopAtLevel=1", "-Dquestdbsf.testserver.noConsole=true")
"""The JVM's options for a server that runs briefly, and that nobody opens in a browser."""
_STOP_SECONDS = 30


def command(*java_options: str) -> list[str]:
    """The command that runs the server's jar."""
    server = jar.packaged("testserver", "-all")
    return commands.java_command("-Xmx1g", *java_options, "-jar", str(server))


def refusal(port: int, host: str = LOOPBACK) -> str | None:
    """Why nothing can listen on a port, or None."""
    with socket.socket() as probe:
        if not _platform.WINDOWS:  # where this option would take a port that is in use
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((host, port))
        except OSError as error:
            return "another program uses it" if error.errno == errno.EADDRINUSE else error.strerror
    return None


def free_port() -> int:
    """A port below the ephemeral range, so that no outgoing connection takes it while the server is down."""
    # Test runs may seed the shared generator, and alike in each of their processes.
    ports = random.Random().sample(range(10_000, 20_000), 10_000)
    return next(port for port in ports if refusal(port) is None)


class LocalServer:
    """A server that can be killed and started again on the same directory and port.

    :param port: 0 is any free port; the same for ``pg_port``
    :param java_options: options of the JVM
    :param arguments: further options of the server's jar
    """

    def __init__(
        self,
        directory: Path,
        port: int,
        *,
        pg_port: int = 0,
        host: str = LOOPBACK,
        java_options: Sequence[str] = (),
        arguments: Sequence[str] = (),
    ) -> None:
        self.directory = directory
        self.log = directory / "server.log"
        self.ready: dict[str, Any] = {}
        """What the server printed when it was ready: its ports."""
        self._host, self._port, self._pg_port = host, port, pg_port
        # A JVM that is killed does not delete its temporary files.
        own = [f"-Djava.io.tmpdir={directory / 'java-tmp'}", "-XX:-UsePerfData"]
        own += ["-XX:+DisableExplicitGC", f"-Dquestdbsf.testserver.pgPort={pg_port}"]
        own += ["-Dquestdbsf.testserver.endsWithInput=true"] if _platform.WINDOWS else []
        self._command = [*command(*own, *java_options), "--root", str(directory)]
        self._command += ["--host", host, "--port", str(port), *arguments]
        self._process: subprocess.Popen[bytes] | None = None
        self._held = contextlib.ExitStack()

    @property
    def addr(self) -> str:
        """host:port, once it has started."""
        return f"{self._host}:{self.ready['port']}"

    def start(self) -> None:
        """Starts the server and waits until it is ready."""
        for option, port, host in (
            ("--port", self._port, self._host),
            ("--pg-port", self._pg_port, LOOPBACK),
        ):
            if why := refusal(port, host):
                raise ConfigError(
                    ErrorCode.CONFIG_CONFLICT,
                    f"cannot listen on {host}:{port}: {why}; choose another port with {option}",
                )
        self._launch()
        signals.wait("the local development server to start", self._is_ready)

    def _launch(self) -> None:
        (self.directory / "java-tmp").mkdir(parents=True, exist_ok=True)
        self._held.close()
        with contextlib.ExitStack() as files:
            log = files.enter_context(self.log.open("ab"))
            # The JVM inherits the lock with the file, and holds it until it ends.
            if _platform.try_lock(log) is False:
                raise ConfigError(
                    ErrorCode.CONFIG_CONFLICT,
                    f"another server uses {self.directory}; choose another directory with --dir",
                )
            log.truncate(0)
            stdin = subprocess.PIPE if _platform.WINDOWS else subprocess.DEVNULL
            self._process = subprocess.Popen(self._command, stdin=stdin, stdout=log, stderr=log)
            if self._process.stdin:  # on Windows, where no process inherits a lock
                files.enter_context(self._process.stdin)
                self._held = files.pop_all()

    def _is_ready(self) -> bool:
        self.check()
        for line in self._logged().split("\n")[:-1]:
            if line.startswith('{"ready"'):
                self.ready = json.loads(line)
                return True
        return False

    def _logged(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def check(self) -> None:
        """Raises if the server has ended by itself."""
        if self._process is None or (status := self._process.poll()) is None:
            return
        logged = self._logged()
        if "UnsupportedClassVersionError" in logged:
            raise SetupError(
                ErrorCode.JAVA_MISSING,
                f"{self._command[0]} is too old: install Java {jar.MIN_JAVA} or later, and set JAVA_HOME",
            )
        last = [line for line in logged.splitlines() if line[:1].strip()][-1:]
        why = f": {last[0]}" if last and status > 0 else ""
        raise DeliveryError(
            ErrorCode.CONNECT_FAILED,
            f"the local development server ended with status {status}{why}; see {self.log}",
        )

    def kill(self) -> None:
        """Sends SIGKILL and waits for the end."""
        process, self._process = self._process, None
        if process is not None:
            _platform.kill(process)
        self._held.close()

    def stop(self) -> None:
        """Lets the server close its files, and waits for the end."""
        try:
            if self._process is not None:
                if self._process.stdin:  # on Windows, terminate() is a kill
                    self._process.stdin.close()
                else:
                    self._process.terminate()
                with contextlib.suppress(subprocess.TimeoutExpired):
                    self._process.wait(_STOP_SECONDS)
        finally:
            self.kill()

    def pause(self) -> None:
        """Keeps the server from acknowledging rows until its next start."""
        self._control("script", b'{"hold_acks": true}')

    def rows_received(self, table: str) -> int:
        """The rows that came for a table, repeats included. The count survives a kill."""
        tables = json.loads(self._control("counters"))["tables"]
        return int(tables.get(table, {}).get("rows_received", 0))

    def _control(self, path: str, body: bytes | None = None) -> bytes:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{self.addr}/qwp/{path}", body, timeout=60) as answer:
            return bytes(answer.read())
