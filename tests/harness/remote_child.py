"""The process that :class:`tests.harness.remote.RemoteDriver` starts, and the messages between the two."""

from __future__ import annotations

import os
import pickle
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from importlib.util import find_spec
from multiprocessing.connection import Connection
from pathlib import Path
from queue import SimpleQueue
from traceback import TracebackException
from typing import Any, NamedTuple


class Start(NamedTuple):
    """The parent's first message."""

    application: Callable[[], object]
    concurrent: bool


class Call(NamedTuple):
    """Gets one :class:`Answer` or :class:`Failure` with the same number."""

    number: int
    method: Callable[..., object]
    arguments: tuple[Any, ...]
    named: dict[str, Any]


class Exit:
    """The parent's last message."""


class Answer(NamedTuple):
    number: int
    value: object


class Failure(NamedTuple):
    """An error as text, because Spark's errors refer to objects in the JVM."""

    number: int
    error: str
    traceback: str


Event = dict[str, Any]
_sending = threading.Lock()


def tell(**event: Any) -> None:
    """Sends an event to the parent, from any thread. Once this returns, a kill cannot lose the event."""
    _send(event)


def main() -> None:
    """Makes the application, and runs the parent's calls on it."""
    # The parent sees this process end only if no other one holds the connection.
    os.set_inheritable(_parent().fileno(), False)
    inbox: SimpleQueue[bytes] = SimpleQueue()
    threading.Thread(target=_receive, args=(inbox,), daemon=True).start()
    _use_own_spark()

    start = pickle.loads(inbox.get())
    application = start.application()
    while True:
        message = pickle.loads(inbox.get())
        if isinstance(message, Exit):
            return
        if start.concurrent:
            threading.Thread(target=_answer, args=(application, message), daemon=True).start()
        else:
            _answer(application, message)


@cache
def _parent() -> Connection:
    return Connection(int(sys.argv[1]))


def _receive(inbox: SimpleQueue[bytes]) -> None:
    """Has a thread of its own, so that it notices the parent's death even while a call hangs."""
    with suppress(EOFError, OSError):
        while True:
            inbox.put(_parent().recv_bytes())
    os.killpg(0, signal.SIGKILL)  # Nothing else would end this process group.


def _use_own_spark() -> None:
    """The parent's ``SPARK_HOME`` may belong to another version than this Python's pyspark."""
    pyspark = find_spec("pyspark")
    assert pyspark and pyspark.origin, f"{sys.executable} has no pyspark"
    os.environ["SPARK_HOME"] = str(Path(pyspark.origin).parent)


def _answer(application: object, call: Call) -> None:
    _log(call)
    try:
        value = call.method(application, *call.arguments, **call.named)
        _send(Answer(call.number, value))
    except Exception as error:
        # Unlike str(error), this does not raise if the error's JVM has died.
        described = TracebackException.from_exception(error)
        text = f"{type(error).__name__}: {described}"
        _send(Failure(call.number, text, "".join(described.format())))


def _send(message: Answer | Failure | Event) -> None:
    _log(message)
    with _sending:
        _parent().send(message)


def _log(message: object) -> None:
    sys.stderr.write(f"{time.strftime('%X')} {message!r:.2000}\n")
