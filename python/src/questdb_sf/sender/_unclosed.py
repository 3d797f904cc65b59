"""Delivers and closes the senders that a program drops, or leaves open when it ends.

A sender that the garbage collector finds stays alive here until its rows are acknowledged, however long that takes
within its own limits. At exit all senders close at the same time, so each waits for its own timeout only.
An ``atexit`` hook that was registered before ``Sender`` was imported runs after that. If it opens the program's first
sender, that one is closed after the last hook.

A dropped sender keeps its memory meanwhile. So if many were dropped just now and are still sending, a new sender
waits briefly for the oldest of them.
"""

from __future__ import annotations

import ctypes
import gc
import logging
import multiprocessing
import multiprocessing.util
import os
import queue
import sys
import threading
import time
import weakref
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Protocol

from questdb_sf.errors import ErrorCode, QuestDBSfError
from questdb_sf.sender._threads import Task

LOG = logging.getLogger("questdb_sf.sender")

# Each sender holds some MB. So a loop that drops them is slowed to this many in this time, unless they close sooner.
_MOST_DROPPED = 8
_PACE_SECONDS = 2


class Closeable(Protocol):
    """A sender."""

    def close(self) -> None:
        """Closes it."""


@dataclass
class _Dropped:
    sender: Closeable
    slot: str | None
    deliver: Callable[[], None]
    at: float = field(default_factory=time.monotonic)
    closed: threading.Event = field(default_factory=threading.Event)


class Unclosed:
    """The senders of this process that are not closed yet.

    It has no lock, because the collector may call :meth:`dropped` in any thread at any time. Each access to its dicts
    is one atomic operation.

    :param in_background: false to leave dropped senders to :meth:`close_all`, which needs no thread of Python
    """

    def __init__(self, jpype: Any, in_background: bool) -> None:
        self._jpype = jpype
        self._open: dict[int, tuple[weakref.ref[Closeable], list[Any]]] = {}
        self._dropped: dict[int, _Dropped] = {}
        self._collect_at = _MOST_DROPPED
        self.failed_at_exit = False
        """Whether :meth:`close_all` has met an error that ``close()`` would have raised."""
        self._new: queue.SimpleQueue[_Dropped] = queue.SimpleQueue()
        if in_background:
            threading.Thread(target=self._dispatch, name="questdb-sf-dropped", daemon=True).start()
        forked = multiprocessing.get_start_method(allow_none=True) != "spawn"
        if forked and multiprocessing.parent_process() is not None:
            # Such a process ends without running the hooks of atexit.
            multiprocessing.util.Finalize(None, self._close_after_threads, exitpriority=-100)

    def opened(self, sender: Closeable, engine: list[Any]) -> None:
        """Keeps track of a sender, without keeping it alive.

        :param engine: its Java objects, which are kept alive. JPype empties those that the collector finds in a
            cycle, even if a finalizer saves the cycle.
        """
        self._open[id(sender)] = (weakref.ref(sender), engine)

    def closed(self, sender: Closeable) -> None:
        """Forgets a sender."""
        self._open.pop(id(sender), None)
        dropped = self._dropped.pop(id(sender), None)
        if dropped is not None:
            dropped.closed.set()

    def dropped(self, sender: Closeable, slot: str | None, deliver: Callable[[], None]) -> None:
        """Calls ``deliver`` in the background, and then closes the sender. Never waits."""
        dropped = self._dropped[id(sender)] = _Dropped(sender, slot, deliver)
        self._new.put(dropped)

    def make_room(self, slot: str | None) -> None:
        """Prepares for a new sender. It takes over the slot of a dropped one, with the frames that are left."""
        self._collect_if_many()
        waiting = [*self._dropped.copy().values()]
        for dropped in waiting:
            if slot is not None and dropped.slot == slot:
                _report("that was dropped", dropped.sender.close)
        if len(waiting) >= _MOST_DROPPED:
            oldest = waiting[-_MOST_DROPPED]
            oldest.closed.wait(oldest.at + _PACE_SECONDS - time.monotonic())

    def _collect_if_many(self) -> None:
        """Looks for senders in cycles when the open ones have doubled. The collector does not see their memory."""
        due = self._held() >= self._collect_at
        if due and gc.isenabled():
            gc.collect()
        doubled = max(_MOST_DROPPED, 2 * self._held())
        self._collect_at = doubled if due else min(self._collect_at, doubled)

    def _held(self) -> int:
        return len(self._open) - len(self._dropped)

    def _dispatch(self) -> None:
        while True:
            _report("that was dropped", partial(self._start, self._new.get()))

    def _start(self, dropped: _Dropped) -> None:
        def finish() -> None:
            _report("that was dropped", dropped.deliver)
            _report("that was dropped", dropped.sender.close)

        if not dropped.closed.is_set():
            Task(self._jpype, "questdb-sf-close", finish).start()

    def close_all(self) -> None:
        """Closes all senders. Ctrl-C ends their wait for the server, and what is lost is still logged."""
        if not self._jpype.isJVMStarted():
            return
        # The open ones are read first, so that one which is dropped meanwhile is not missed.
        senders = {key: ref() for key, (ref, _) in self._open.copy().items()}
        senders.update({key: one.sender for key, one in self._dropped.copy().items()})
        failed: list[Closeable] = []

        def close(sender: Closeable) -> None:
            if not _report("at exit", sender.close):
                failed.append(sender)

        tasks = [
            Task(self._jpype, "questdb-sf-close", partial(close, sender))
            for sender in senders.values()
            if sender is not None
        ]
        try:
            for task in tasks:
                task.start()
            for task in tasks:
                task.join()
        except KeyboardInterrupt:
            for task in tasks:
                task.interrupt()
            for task in tasks:
                task.join()
        self.failed_at_exit |= bool(failed)

    def _close_after_threads(self) -> None:
        """Leaves the senders to the threads that the process waits for, and closes them after the last."""
        own = threading.current_thread()
        while others := [
            thread
            for thread in threading.enumerate()
            if thread is not own and not thread.daemon and thread.is_alive()
        ]:
            if own is threading.main_thread():
                # The workers of an executor end only once the main thread has gone on.
                threading.Thread(target=self._close_after_threads, name="questdb-sf-exit").start()
                return
            others[0].join()
        self.close_all()
        if self.failed_at_exit:
            _exit_now()  # as multiprocessing is about to


def exit_with_failure() -> None:
    """Makes the exit status 1. Call it after the last exit hook, none of which can change the status.

    The C library ends the process only after Python has finished, and has flushed the files that were left open.
    """
    try:
        libc = ctypes.CDLL(None)
        libc["__cxa_atexit"](libc["_exit"], ctypes.c_void_p(1), None)
    except (AttributeError, OSError, TypeError):  # Windows
        _exit_now()


def _exit_now() -> None:
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError, OSError, ValueError):
            stream.flush()
    os._exit(1)


def _report(which: str, step: Callable[[], None]) -> bool:
    """Logs a step's failure, since no caller could catch it. Returns whether there was none."""
    try:
        step()
    except QuestDBSfError as error:
        if error.code == ErrorCode.SENDER_CLOSED:
            return True
        LOG.warning("[CLEANUP_FAILED] failed to close a sender %s: %s", which, error)
    except Exception:
        LOG.exception("[CLEANUP_FAILED] failed to close a sender %s", which)
    else:
        return True
    return False
