"""Closes the open senders and stops the JVM when the interpreter exits. Importing it registers that hook."""

from __future__ import annotations

import atexit
import os
import sys
import threading
from contextlib import nullcontext
from typing import Any, Protocol

from questdb_sf.errors import ErrorCode, UseError
from questdb_sf.sender._class_archive import ClassArchive

# This imports logging and multiprocessing, whose hooks must be older than this module's, so that they run later.
from questdb_sf.sender._unclosed import Unclosed, exit_with_failure


class Running(Protocol):
    """What the exit needs of the running engine."""

    jpype: Any
    unclosed: Unclosed

    def close_senders(self) -> None:
        """Closes the senders that the program has left open."""


class Lifetime:
    """Holds the process's only JVM, and how far its exit has come."""

    lock = threading.Lock()
    running: Running | None = None
    archive: ClassArchive | None = None
    stopped_by: int | None = None  # the pid that must shut the JVM down
    exiting = False
    stopped = False  # from the moment at which its senders begin to close for good


def check_not_stopped() -> None:
    """Refuses a sender that has no JVM to run in, or that would open too late to be closed."""
    running = Lifetime.running
    if Lifetime.stopped or (Lifetime.exiting and running and not running.jpype.isJVMStarted()):
        raise stopped_error()


def stopped_error() -> UseError:
    """The error for a sender that is opened too late in the exit."""
    return UseError(
        ErrorCode.SENDER_CLOSED,
        "the interpreter is exiting, and its JVM is stopped; write from a thread that is no daemon, or "
        "register the exit hook after importing Sender",
    )


@atexit.register
def _exit() -> None:
    """Closes the senders, then the JVM. It is registered on import, so the program's own hooks can still write.

    Older hooks, such as that of ``logging``, run later, and may open the program's first sender.
    """
    Lifetime.exiting = True
    atexit.register(id, _AfterHooks())
    _shut_down()


class _AfterHooks:
    """Ends what the older hooks have begun.

    Python calls no hook that is registered during the exit, but it frees that hook's arguments after the last one.
    """

    def __del__(self) -> None:
        Lifetime.stopped = True
        _shut_down()
        running = Lifetime.running
        if running is not None and running.unclosed.failed_at_exit:
            exit_with_failure()


def _shut_down() -> None:
    stops = Lifetime.stopped_by == os.getpid()
    Lifetime.stopped |= stops
    try:
        # A daemon thread may be starting the JVM.
        with Lifetime.lock if stops else nullcontext():
            running = Lifetime.running
        if running is not None:
            running.close_senders()
    finally:
        if stops and sys.modules["jpype"].isJVMStarted():
            _stop(sys.modules["jpype"])


def _stop(jpype: Any) -> None:
    archive = Lifetime.archive
    heap_bytes = int(jpype.JClass("java.lang.Runtime").getRuntime().maxMemory()) if archive else 0
    jpype.shutdownJVM()
    if archive:
        archive.update(heap_bytes)
