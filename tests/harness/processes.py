"""Programs that run in a process group of their own, so that all they start can be signalled with them."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any

from tests.harness.reports import REPOSITORY, signal_group
from tests.harness.waiting import eventually

END_SECONDS = 60
"""How long an interrupted program may take to remove its containers and processes."""
STDERR = 2


class Group:
    """A program and its children. Its input stays open for as long as this process lives.

    :param output: takes stdout and stderr
    :param environment: in addition to this process's
    :param descriptors: open files that the program inherits
    """

    def __init__(
        self,
        command: Sequence[str | Path],
        output: IO[Any] | int,
        environment: Mapping[str, str] | None = None,
        folder: Path = REPOSITORY,
        descriptors: Sequence[int] = (),
    ) -> None:
        self.leader = subprocess.Popen(
            command,
            cwd=folder,
            env={**os.environ, **(environment or {})},
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=output,
            pass_fds=descriptors,
            start_new_session=True,
        )
        self._ended = False

    def signal(self, number: int) -> bool:
        """Returns whether any process was there to get it."""
        if self._ended:  # Another group may have its id by now.
            return False
        return signal_group(self.leader.pid, number)

    def kill(self) -> None:
        """Sends SIGKILL, so no hooks run and nothing is flushed."""
        self.signal(signal.SIGKILL)
        self.await_end()

    def await_end(self) -> None:
        """Waits until every process has exited, and so released its locks and connections."""
        if self._ended:
            return
        self.leader.wait()
        eventually("the group's end", lambda: not self.signal(0), END_SECONDS, 0.02)
        self._ended = True
        self.leader.communicate()

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        """Stops all processes with SIGSTOP."""
        self.signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.signal(signal.SIGCONT)

    def finish(self, seconds: float | None) -> int | None:
        """Returns the exit status, or None if the time ran out. A program that is cut short may clean up first."""
        try:
            return self.leader.wait(seconds)
        except subprocess.TimeoutExpired:
            return None
        finally:
            self.signal(signal.SIGINT)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.leader.wait(END_SECONDS)
            self.signal(signal.SIGKILL)
            self.leader.communicate()


def bounded(
    command: Sequence[str | Path],
    log: Path,
    seconds: float,
    environment: Mapping[str, str] | None = None,
    folder: Path = REPOSITORY,
) -> tuple[int | None, str]:
    """Runs a command with its output in ``log``. Returns what :meth:`Group.finish` does, and the output."""
    with log.open("wb") as output:
        status = Group(command, output, environment, folder).finish(seconds)
    return status, log.read_text(encoding="utf-8", errors="replace")
