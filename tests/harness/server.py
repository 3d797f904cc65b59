"""A QuestDB process that tests can start, freeze, kill and restart on the same root and port.

:mod:`tests.harness.servers` selects the kind of server.
"""

from __future__ import annotations

import os
import resource
import shutil
import signal
import subprocess
import time
import warnings
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from types import TracebackType
from typing import Any

import requests

from tests.harness.database import QuestDb
from tests.harness.ports import free_port

REPOSITORY = Path(__file__).resolve().parents[2]
CAN_FILL_DISK = hasattr(resource, "prlimit")
"""Only Linux lets a process limit the files of another."""

SMALL_FILES = {
    # QuestDB preallocates one page per file: by default 16 MiB for each column of each partition.
    "QDB_CAIRO_WRITER_DATA_APPEND_PAGE_SIZE": "65536",
    "QDB_CAIRO_WRITER_DATA_INDEX_VALUE_APPEND_PAGE_SIZE": "65536",
    "QDB_CAIRO_WAL_WRITER_DATA_APPEND_PAGE_SIZE": "65536",
    "QDB_CAIRO_SYSTEM_WAL_WRITER_DATA_APPEND_PAGE_SIZE": "65536",
}
"""Keeps files small. With the defaults, a server shared by many tests allocates 30 GB of column files."""


class NotApplicable(RuntimeError):
    """This kind of server does not support the operation."""


class ServerProcess(QuestDb, ABC):
    """A server with a fixed root directory and port.

    Use as a context manager, or call :meth:`start` and :meth:`stop`.

    :param arguments: test server options, e.g. ``"--ack-delay-millis", "200"``; other servers accept only those with an
        equivalent setting
    :param environment: QuestDB settings as ``QDB_...`` variables
    """

    launcher: Sequence[str] = ()
    """A command that executes the server's command in its own place, such as ``ip netns exec NAME``."""
    ready_seconds: float = 90
    frugal = True
    """Whether the server saves disk and idle CPU at the cost of speed. Benchmarks turn it off before the start."""

    def __init__(
        self,
        root: Path,
        *arguments: str,
        port: int | None = None,
        environment: Mapping[str, str] | None = None,
    ) -> None:
        self.root = root
        self.port = port or free_port()
        self._arguments = arguments
        self._settings = dict(environment or {})
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def http(self) -> str:
        """The base URL of the HTTP API."""
        return f"{'https' if self._argument('--tls-') else 'http'}://{self.addr}"

    @property
    def pid(self) -> int:
        """The id of the process that :meth:`start` started."""
        return self._running().pid

    def change_arguments(self, *arguments: str) -> None:
        """Sets the arguments for the next start."""
        self._arguments = arguments

    def change_settings(self, **variables: str) -> None:
        """Sets ``QDB_...`` variables for the next start."""
        self._settings |= variables

    def _argument(self, name: str) -> str | None:
        """Returns the value of the first option that starts with ``name``."""
        for given, value in self._options():
            if given.startswith(name):
                return value
        return None

    def _options(self) -> Iterator[tuple[str, str]]:
        """Returns the arguments as (name, value) pairs."""
        return zip(self._arguments[::2], self._arguments[1::2], strict=True)

    def _request(self, method: str, path: str, seconds: float, **what: Any) -> requests.Response:
        """Sends a request with the server's credentials, without verifying its certificate."""
        if token := self._argument("--token"):
            what["headers"] = {"Authorization": f"Bearer {token}"}
        user, password = self._argument("--user"), self._argument("--password")
        if user and password:
            what["auth"] = (user, password)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return super()._request(method, path, seconds, verify=False, **what)

    @abstractmethod
    def _command(self) -> list[str]:
        """Returns the command that starts the server."""

    def _environment(self) -> dict[str, str]:
        """Returns the server's environment variables."""
        return {**os.environ, **(SMALL_FILES if self.frugal else {}), **self._settings}

    def start(self) -> ServerProcess:
        """Starts the server and waits until it answers SQL."""
        self._process, path = self._launch()
        deadline = time.monotonic() + self.ready_seconds
        while not self._answers():
            if self._process.poll() is not None:
                raise RuntimeError(f"the server ended with {self._process.returncode}; see {path}")
            if time.monotonic() > deadline:
                self.kill()
                raise RuntimeError(
                    f"no answer from the server in {self.ready_seconds} s; see {path}"
                )
            time.sleep(0.05)
        return self

    def _launch(self, piped: bool = False) -> tuple[subprocess.Popen[bytes], Path]:
        """Starts the process. Returns it and its log. With ``piped``, stdin and stdout are pipes."""
        command, environment = [*self.launcher, *self._command()], self._environment()
        self.root.mkdir(parents=True, exist_ok=True)
        path = self.root.parent / f"{self.root.name}-server.log"
        with path.open("ab") as log:
            stdin, stdout = (subprocess.PIPE, subprocess.PIPE) if piped else (None, log)
            return subprocess.Popen(
                command, bufsize=0, env=environment, stdin=stdin, stdout=stdout, stderr=log
            ), path

    def _answers(self) -> bool:
        """Whether the server answers SQL."""
        try:
            return bool(self._request("GET", "/exec", 5, params={"query": "SELECT 1"}).ok)
        except requests.RequestException:
            return False

    def kill(self) -> None:
        """Sends SIGKILL and waits for the server to exit."""
        self._end(signal.SIGKILL)

    def stop(self) -> None:
        """Sends SIGTERM and waits for the server to exit."""
        self._end(signal.SIGTERM)

    def pause(self) -> None:
        """Sends SIGSTOP. Connections stay open but get no replies."""
        self._running().send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Sends SIGCONT."""
        self._running().send_signal(signal.SIGCONT)

    def back_up(self, copy: Path) -> Path:
        """Copies the root of the running server within a ``CHECKPOINT``, as QuestDB's manual says. Returns the copy."""
        self.sql("CHECKPOINT CREATE")
        try:
            # Unlike shutil, cp keeps the preallocated files sparse.
            subprocess.run(["cp", "-a", self.root, copy], check=True)
        finally:
            self.sql("CHECKPOINT RELEASE")
        return copy

    def restore(self, backup: Path | None) -> None:
        """Kills the server, and starts it from a backup, which is used up. Without one, it comes back empty."""
        self.kill()
        shutil.rmtree(self.root)
        if backup is not None:
            backup.rename(self.root)
            (self.root / "_restore").touch()
        self.start()

    def fill_disk(self) -> None:
        """Simulates a full disk: file writes fail, but pages that are already mapped stay writable."""
        self._limit_files(0)

    def free_disk(self) -> None:
        """Undoes :meth:`fill_disk`."""
        if CAN_FILL_DISK:
            self._limit_files(resource.getrlimit(resource.RLIMIT_FSIZE)[0])

    def _limit_files(self, size: int) -> None:
        _, hard = resource.prlimit(self._running().pid, resource.RLIMIT_FSIZE)
        resource.prlimit(self._running().pid, resource.RLIMIT_FSIZE, (size, hard))

    def counters(self) -> dict[str, Any]:
        """Returns the test server's counters. Row counters are stored on disk and survive a kill."""
        raise NotApplicable("counters() needs a scriptable server: SERVER=testserver")

    def script(self, **changes: Any) -> None:
        """Changes how the test server behaves from now on."""
        raise NotApplicable(
            f"script({', '.join(changes)}) needs a scriptable server: SERVER=testserver"
        )

    def __enter__(self) -> ServerProcess:
        return self.start()

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.stop()

    def _running(self) -> subprocess.Popen[bytes]:
        if self._process is None:
            raise RuntimeError("the server is not running")
        return self._process

    def _end(self, how: signal.Signals) -> None:
        process, self._process = self._process, None
        if process is None:
            return
        process.send_signal(how)
        try:
            process.wait(30)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
