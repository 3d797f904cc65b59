"""Threads between Python and the JVM: one for the main thread's calls, background tasks, and the end of attachments."""

from __future__ import annotations

import os
import queue
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any, TypeVar

T = TypeVar("T")

_SIGNAL_CHECK_SECONDS = 0.1


def on_main_thread() -> bool:
    """Unlike ``current_thread()``, this registers no dummy for a thread of the JVM."""
    return threading.get_ident() == threading.main_thread().ident


class _Attachment:
    def __init__(self, detach: Callable[[], None]) -> None:
        self._detach = detach
        # Kept here, because a module's names may be gone when the interpreter frees this.
        self._whoami = (os.getpid, threading.get_ident)
        self._owner = [ask() for ask in self._whoami]

    def __del__(self) -> None:
        # After a fork and at exit, one thread frees the values of all others.
        if [ask() for ask in self._whoami] == self._owner:
            self._detach()


class Attachments(threading.local):
    """Detaches each thread that reads ``own`` from the JVM when it ends. JPype attaches threads, but never lets go."""

    def __init__(self, java_threads: Any) -> None:
        self.own = None if on_main_thread() else _Attachment(java_threads.detach)


class _Job:
    """A call that runs on another thread."""

    def __init__(self, call: Callable[[], Any]) -> None:
        self._calls = [call]
        self._errors: list[BaseException] = []
        self._result: Any = None
        self.begun = self.cancelled = self._ended = False
        # Not an Event, whose inner lock a KeyboardInterrupt can leave held.
        self._running = threading.Lock()
        self._running.acquire()

    def run(self) -> None:
        # The call and its error are popped, so that no reference to a sender outlasts them.
        try:
            self._result = self._calls.pop()()
        except BaseException as error:
            self._errors.append(error)
        self._ended = True
        self._running.release()

    def wait(self) -> None:
        # In slices, because a signal that comes just before a wait does not end it.
        while not self._ended:
            self._running.acquire(timeout=_SIGNAL_CHECK_SECONDS)

    def result(self) -> Any:
        if self._errors:
            raise self._errors.pop()
        return self._result


class Worker:
    """A thread for the main thread's calls: Python delivers signals only outside native code.

    :param alarm: a call that this thread makes once, between two others, after so many seconds
    """

    def __init__(
        self, java_threads: Any, alarm: tuple[float, Callable[[], None]] | None = None
    ) -> None:
        self._alarm = alarm and (time.monotonic() + alarm[0], alarm[1])
        self._java_threads = java_threads
        self._jobs: queue.SimpleQueue[_Job] = queue.SimpleQueue()
        self._java_thread: Any = None
        started = threading.Event()
        threading.Thread(
            target=self._work, args=[started], name="questdb-sf-calls", daemon=True
        ).start()
        started.wait()

    def _work(self, started: threading.Event) -> None:
        try:
            self._java_thread = self._java_threads.currentThread()
        finally:
            started.set()
        while True:
            job = self._next_job()
            if not job.begun:
                # Clear an interrupt that was meant for the previous job.
                self._java_threads.interrupted()
                job.begun = True
                if job.cancelled:
                    self._java_thread.interrupt()
                job.run()
            del job

    def _next_job(self) -> _Job:
        if self._alarm:
            due, call = self._alarm
            if (left := due - time.monotonic()) > 0:
                with suppress(queue.Empty):
                    return self._jobs.get(timeout=left)
            self._alarm = None
            call()
        return self._jobs.get()

    def run(self, call: Callable[[], T]) -> T:
        """Runs a call. Ctrl-C ends it, and is raised here when it has ended."""
        job = _Job(call)
        try:
            self._jobs.put(job)
            job.wait()
        except BaseException:
            job.cancelled = True
            if job.begun:
                self._java_thread.interrupt()
            else:
                self._jobs.put(job)  # Ctrl-C may have come before the first put
            job.wait()
            raise
        result: T = job.result()
        return result


class Task:
    """Runs a call on a new thread of the JVM, because Python 3.12 starts none of its own at exit."""

    def __init__(self, jpype: Any, name: str, call: Callable[[], None]) -> None:
        self._job = _Job(call)
        runnable = jpype.JProxy("java.lang.Runnable", dict={"run": self._job.run})
        self._thread = jpype.JClass("java.lang.Thread")(runnable, name)
        self._thread.setDaemon(True)

    def start(self) -> None:
        """Begins the call."""
        self._thread.start()

    def interrupt(self) -> None:
        """Ends the call's wait in the engine."""
        self._thread.interrupt()

    def join(self) -> None:
        """Waits until the thread has ended. Ctrl-C ends the wait."""
        if self._thread.isAlive():
            self._job.wait()
            self._thread.join()
