"""Runs a Spark application in another process, calls into it, and stops, freezes or kills it.

An application is a plain class whose constructor starts Spark::

    with RemoteDriver(home, partial(Jobs, "local[2]")) as driver:
        count = driver.call(Jobs.count, "trades")

Classes, arguments and results are pickled, so both processes must be able to import them.
:mod:`tests.harness.remote_child` is the other end.
"""

from __future__ import annotations

import itertools
import os
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import Future, wait
from contextlib import AbstractContextManager, suppress
from multiprocessing import Pipe
from pathlib import Path
from typing import Any, TypeVar

from tests.harness.processes import END_SECONDS, Group
from tests.harness.remote_child import Answer, Call, Event, Exit, Failure, Start
from tests.harness.reports import REPOSITORY

CALL_SECONDS = 900
"""A timeout that only a hang should reach. The first call also waits for Spark's start."""
_MAIN = "from tests.harness.remote_child import main; main()"
T = TypeVar("T")


class DriverEnded(RuntimeError):
    """The process has exited. The message has its status and its last output."""


class CallFailed(RuntimeError):
    """A call raised an error, whose type and text are the message. The application goes on."""


class RemoteTraceback(Exception):
    """The cause of a :class:`CallFailed`, which shows where the application raised the error."""


class RemoteDriver:
    """One run of an application: Python, the driver's JVM and, with ``local-cluster``, the executors.

    The constructor does not wait for Spark. Any thread may make calls. The application is killed at the end of a
    ``with`` block, and kills itself if this process dies.

    :param home: the working directory. Its ``driver.log`` gets the output, the calls and the events.
    :param application: runs first in the new process, and returns the object that takes the calls
    :param python: the interpreter, whose environment decides the version of Spark
    :param package: a directory with another ``questdb_sf`` to import
    :param environment: in addition to this process's
    :param concurrent: gives each call a thread. Otherwise calls run in order, in the thread that started Spark.
    :param on_event: gets what the application passes to :func:`tests.harness.remote_child.tell`
    :param patience: the seconds that :meth:`call` waits
    """

    def __init__(
        self,
        home: Path,
        application: Callable[[], object],
        *,
        python: str | Path = sys.executable,
        package: Path | None = None,
        environment: Mapping[str, str] | None = None,
        concurrent: bool = False,
        on_event: Callable[[Event], None] = lambda event: None,
        patience: float = CALL_SECONDS,
    ) -> None:
        self.killed = False
        """Whether :meth:`kill` was called."""
        self._log = home / "driver.log"
        self._on_event, self._patience = on_event, patience
        self._numbers = itertools.count()
        self._sending = threading.RLock()
        self._unanswered: dict[int, Future[Any]] = {}
        self._ended = False
        """Set under ``_sending``. From then on, no call joins ``_unanswered``."""

        home.mkdir(parents=True, exist_ok=True)
        variables = {**_environment(home, package), **(environment or {})}
        self._connection, childs_end = Pipe()
        with childs_end, self._log.open("ab") as output:
            command = [python, "-c", _MAIN, str(childs_end.fileno())]
            self._group = Group(command, output, variables, home, [childs_end.fileno()])
        self._receiver = threading.Thread(target=self._receive, daemon=True)
        self._receiver.start()
        self._send(Start(application, concurrent))

    def call(self, method: Callable[..., T], /, *arguments: Any, **named: Any) -> T:
        """Runs a method of the application. Raises :class:`CallFailed`, :class:`DriverEnded` or ``TimeoutError``."""
        answer = self.submit(method, *arguments, **named)
        return result_of(answer, method.__name__, self._patience)

    def submit(self, method: Callable[..., T], /, *arguments: Any, **named: Any) -> Future[T]:
        """Like :meth:`call`, but does not wait."""
        answer: Future[T] = Future()
        with self._sending:
            if self._ended:
                raise self._end_error()
            number = next(self._numbers)
            self._unanswered[number] = answer
            self._send(Call(number, method, arguments, named))
        return answer

    def executors(self) -> list[int]:
        """Returns the pids of the running executors of a ``local-cluster``."""
        return executors_in(self._group.leader.pid)

    def frozen(self) -> AbstractContextManager[None]:
        """Stops all processes with SIGSTOP."""
        return self._group.frozen()

    def exit(self, seconds: float = END_SECONDS) -> None:
        """Lets Python exit as at the end of a script, and raises unless its status is 0.

        Earlier calls finish first, unless they are concurrent. The JVM may outlive Python; see :meth:`await_end`.
        """
        self._send(Exit())
        try:
            status = self._group.leader.wait(seconds)
        except subprocess.TimeoutExpired:
            raise TimeoutError(
                f"the driver did not exit within {seconds:.0f} s; see {self._log}"
            ) from None
        if status != 0:
            raise self._end_error()

    def kill(self) -> None:
        """Sends SIGKILL to all processes, and waits for their end."""
        self.killed = True
        self._group.kill()
        self._receiver.join()

    def kill_python(self) -> None:
        """Sends SIGKILL to Python only, and waits for the JVM to exit on its own."""
        self._group.leader.kill()
        self.await_end()

    def await_end(self) -> None:
        """Waits until all processes have exited, and their last answers and events have arrived."""
        self._group.await_end()
        self._receiver.join()

    def __enter__(self) -> RemoteDriver:
        return self

    def __exit__(self, *error: object) -> None:
        self.kill()

    def _send(self, message: Start | Call | Exit) -> None:
        # If the process has died, the receiver fails the calls.
        with self._sending, suppress(ConnectionError):
            if not self._ended:
                self._connection.send(message)

    def _receive(self) -> None:
        with suppress(EOFError, OSError):  # A kill may cut a message short.
            while True:
                self._deliver(self._connection.recv())
        self._group.leader.wait()
        with self._sending:
            self._ended = True
            self._connection.close()
        for answer in self._unanswered.values():
            answer.set_exception(self._end_error())

    def _deliver(self, message: Answer | Failure | Event) -> None:
        if isinstance(message, Answer):
            self._unanswered.pop(message.number).set_result(message.value)
        elif isinstance(message, Failure):
            error = CallFailed(message.error)
            error.__cause__ = RemoteTraceback(message.traceback)
            self._unanswered.pop(message.number).set_exception(error)
        else:
            self._on_event(message)

    def _end_error(self) -> DriverEnded:
        status = self._group.leader.returncode
        output = self._log.read_text(encoding="utf-8", errors="replace")
        return DriverEnded(f"the driver ended with {status}; {self._log} says: {output[-5000:]}")


def result_of(answer: Future[T], what: str, seconds: float) -> T:
    """Waits for a submitted call. Unlike ``Future.result``, it names the call that hangs."""
    if not wait([answer], seconds).done:
        raise TimeoutError(f"the driver did not answer within {seconds:.0f} s: {what}")
    return answer.result()


def executors_in(process_group: int) -> list[int]:
    """Returns the pids of the running executors in a process group."""
    found = []
    for entry in Path("/proc").iterdir():
        if not entry.name.isdigit():
            continue
        try:
            ours = os.getpgid(int(entry.name)) == process_group
            arguments = (entry / "cmdline").read_bytes().split(b"\0") if ours else []
        except OSError:
            continue  # the process has exited
        if any(a.endswith(b"CoarseGrainedExecutorBackend") for a in arguments):
            found.append(int(entry.name))
    return sorted(found)


def _environment(home: Path, package: Path | None) -> dict[str, str]:
    path = (package, REPOSITORY, os.environ.get("PYTHONPATH"))
    return {
        "PYTHONPATH": os.pathsep.join(str(part) for part in path if part),
        "SPARK_LOCAL_IP": "127.0.0.1",
        "SPARK_WORKER_DIR": str(home / "executors"),
    }
