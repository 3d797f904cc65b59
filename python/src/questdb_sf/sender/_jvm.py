"""The Java virtual machine in this process: started once, when the first sender is opened.

The only module that imports JPype. It holds the engine's classes, runs its calls so that Ctrl-C ends them, and turns
its exceptions into those of :mod:`questdb_sf.errors`.
"""

from __future__ import annotations

import atexit
import ctypes
import gc
import logging
import mmap
import os
import queue
import sys
import threading
import weakref
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Protocol, TypeVar

from questdb_sf import __version__
from questdb_sf._engine import locales
from questdb_sf._engine.jar import MIN_JAVA, jar_path, mismatch
from questdb_sf.errors import (
    ErrorCode,
    QuestDBSfError,
    SetupError,
    UseError,
    ValueMismatchError,
    error_of,
)

T = TypeVar("T")

LOG = logging.getLogger(__name__)

_ADVICE = (
    f"point QUESTDB_SF_STANDALONE_JAR to questdb-sf-standalone-{__version__}.jar, or unset it to use the bundled jar; "
    "if you started the JVM yourself, remove the other jar from its class path"
)
_MADV_WIPEONFORK = 18
_OPENS = ("java.nio", "sun.nio.ch", "jdk.internal.misc")


class Closeable(Protocol):
    """What is closed when the interpreter ends."""

    def close(self) -> None:
        """Closes it."""


def missing(package: str) -> SetupError:
    """The error for an optional package that is not installed."""
    return SetupError(
        ErrorCode.PACKAGE_MISSING,
        f"the Python package {package} is required but not installed: pip install jpype1 pyarrow"
        + ("" if package in ("jpype1", "pyarrow") else f" {package}"),
    )


class Jvm:
    """The running engine. One per process; see :func:`jvm`."""

    def __init__(self) -> None:
        try:
            import jpype
            import jpype.config
            import jpype.nio
        except ImportError as error:
            raise missing("jpype1") from error
        self.jpype = jpype
        self._pid = os.getpid()
        self._not_forked = _byte_that_fork_clears()
        self._open: weakref.WeakSet[Closeable] = weakref.WeakSet()
        _start(jpype)
        try:
            self.system = jpype.JClass("java.lang.System")
            _check_version(str(self.system.getProperty("java.specification.version")))
            problem = mismatch(jpype.JClass("org.questdbsf.sender.BuildInfo"), _ADVICE)
            if problem is not None:
                raise SetupError(ErrorCode.VERSION_MISMATCH, problem)
            self.sf_exception = jpype.JClass("org.questdbsf.error.SfException")
            self.value_mismatch = jpype.JClass("org.questdbsf.sender.ValueMismatchException")
            self.interrupted = jpype.JClass("java.lang.InterruptedException")
            self.thread = jpype.JClass("java.lang.Thread")
            self.sender = jpype.JClass("org.questdbsf.sender.Sender")
            self.sender_config = jpype.JClass("org.questdbsf.config.SenderConfig")
            self.arrow_writer = jpype.JClass("org.questdbsf.arrow.ArrowWriter")
            self.conversion = jpype.JClass("org.questdbsf.arrow.Conversion")
            self.numbers = jpype.JClass("org.questdbsf.arrow.ArrowNumbers")
            self.types = jpype.JClass("org.questdbsf.qwp.QwpType")
            self.names = jpype.JClass("org.questdbsf.qwp.Names")
            self.column_type = jpype.JClass("org.questdbsf.convert.ColumnType")
            self.table_spec = jpype.JClass("org.questdbsf.table.TableSpec")
            self.list = jpype.JClass("java.util.ArrayList")
            self.packed_rows = jpype.JClass("org.questdbsf.sender.PackedRows")
            self.empty_buffer = jpype.JClass("java.nio.ByteBuffer").allocate(0)
        except TypeError as error:
            raise SetupError(
                ErrorCode.JAR_MISSING,
                f"the JVM cannot load the engine's classes from {jar_path()}: {error}",
            ) from error
        self._worker = _Worker(self)
        # Registered after JPype's hook, so it runs first, while the JVM is still up.
        atexit.register(self._close_all)
        if hasattr(os, "register_at_fork"):  # Windows has no fork
            self._mark_stopped = _stopped_marker()
            os.register_at_fork(after_in_child=self._detach_after_fork)

    def _detach_after_fork(self) -> None:
        """Keeps JPype out of the JVM in a forked child, where it would wait for threads that do not exist."""
        self._not_forked[0] = 0
        self._mark_stopped()
        self.jpype.config.onexit = False
        gc.callbacks[:] = [
            call for call in gc.callbacks if getattr(call, "__module__", "") != "_jpype"
        ]

    @property
    def in_forked_child(self) -> bool:
        """Whether this process is a fork of the one that started the JVM."""
        return os.getpid() != self._pid

    def check_process(self) -> None:
        """Raises in a forked child, which has none of the JVM's threads."""
        if not self._not_forked[0] and self.in_forked_child:
            raise UseError(
                ErrorCode.SENDER_CLOSED,
                "the JVM does not survive fork(); use the 'spawn' start method and open the sender in the child "
                "process",
            )

    def close_at_exit(self, sender: Closeable) -> None:
        """Closes the sender when the interpreter exits."""
        self._open.add(sender)

    def _close_all(self) -> None:
        if self.in_forked_child:
            return
        for sender in list(self._open):
            try:
                sender.close()
            except QuestDBSfError as error:
                LOG.warning("failed to close a sender at interpreter exit: %s", error)

    def direct(self, buffer: Any) -> Any:
        """The memory of an object with the buffer protocol as a direct ByteBuffer; not copied, not kept alive."""
        if len(buffer) == 0:
            return self.empty_buffer
        return self.jpype.nio.convertToDirectBuffer(buffer)

    def call(self, job: Callable[[], T]) -> T:
        """Runs a call that may wait. Ctrl-C ends it, and is raised here when it has ended."""
        self.check_process()
        if threading.current_thread() is threading.main_thread():
            return self._worker.run(job)
        return self.translated(job)

    def translated(self, job: Callable[[], T]) -> T:
        """Runs a call; what it throws becomes an error of this package."""
        try:
            return job()
        except self.jpype.JException as thrown:
            raise self.error(thrown) from thrown

    def error(self, thrown: Any) -> BaseException:
        """Converts a Java exception to a Python one."""
        if isinstance(thrown, self.value_mismatch):
            return ValueMismatchError(ErrorCode.VALUE_INVALID, str(thrown.detail()))
        if isinstance(thrown, self.sf_exception):
            return error_of(str(thrown.code().name()), str(thrown.getMessage()))
        if isinstance(thrown, self.interrupted):
            return KeyboardInterrupt()
        return error_of(ErrorCode.INTERNAL_FAULT, f"{thrown.toString()}; please report it")


def _start(jpype: Any) -> None:
    jar = jar_path()
    if jpype.isJVMStarted():
        # The application started the JVM: classes can be added, options cannot.
        jpype.addClassPath(str(jar))
        return
    options = [
        # Leave signals to Python; otherwise Ctrl-C and SIGTERM would bypass its handlers.
        "-Xrs",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        "-Dio.netty.tryReflectionSetAccessible=true",
        *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in _OPENS),
        *os.environ.get("QUESTDB_SF_JVM_OPTIONS", "").split(),
    ]
    try:
        with locales.for_jvm():
            jpype.startJVM(*options, classpath=[str(jar)], convertStrings=False)
    except Exception as error:
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"cannot start the JVM ({error}); install Java {MIN_JAVA} or newer and set JAVA_HOME to it",
        ) from error


def _check_version(version: str) -> None:
    if int(version.partition(".")[0]) < MIN_JAVA:
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"Java {version} is too old; install Java {MIN_JAVA} or newer and set JAVA_HOME to it",
        )


class _Job:
    """A call queued for the worker."""

    def __init__(self, call: Callable[[], Any]) -> None:
        self.call = call
        self.done = threading.Event()
        self.result: Any = None
        self.error: BaseException | None = None


class _Worker:
    """A thread for the main thread's calls: Python delivers signals only outside native code."""

    def __init__(self, owner: Jvm) -> None:
        self._jvm = owner
        self._jobs: queue.SimpleQueue[_Job] = queue.SimpleQueue()
        self._java_thread: Any = None
        threading.Thread(target=self._work, name="questdb-sf-calls", daemon=True).start()

    def _work(self) -> None:
        self._java_thread = self._jvm.thread.currentThread()
        while True:
            job = self._jobs.get()
            # Clear an interrupt that was meant for the previous job.
            self._jvm.thread.interrupted()
            try:
                job.result = self._jvm.translated(job.call)
            except BaseException as error:
                job.error = error
            job.done.set()
            del job

    def run(self, call: Callable[[], T]) -> T:
        job = _Job(call)
        self._jobs.put(job)
        try:
            job.done.wait()
        except BaseException:
            self._java_thread.interrupt()
            job.done.wait()
            raise
        if job.error is not None:
            raise job.error
        result: T = job.result
        return result


class _Holder:
    """Holds the process's only JVM."""

    lock = threading.Lock()
    instance: Jvm | None = None


def jvm() -> Jvm:
    """Returns the JVM, starting it if needed. Raises :class:`~questdb_sf.errors.SetupError` if it cannot start."""
    with _Holder.lock:
        if _Holder.instance is None:
            _Holder.instance = Jvm()
        _Holder.instance.check_process()
        return _Holder.instance


def _byte_that_fork_clears() -> mmap.mmap | bytearray:
    """Spares each row a system call. It also notices the forks of C code, which skip Python's hooks.

    On a system without such memory, the byte is always 0.
    """
    if sys.platform == "linux":
        with suppress(OSError):
            page = mmap.mmap(-1, 1, flags=mmap.MAP_PRIVATE)
            page.madvise(_MADV_WIPEONFORK)
            page[0] = 1
            return page
    return bytearray(1)


def _stopped_marker() -> Callable[[], object]:
    """Returns a function that makes JPype treat the JVM as stopped, without entering the JVM.

    If a process forks while the JVM is at a safepoint, every JNI call of the child blocks, and JPype makes one for each
    Java object that Python frees. Its public shutdown blocks too, so this is the native hook that Java calls at exit.
    """
    try:
        library = ctypes.PyDLL(str(sys.modules["_jpype"].__file__))
        hook = library.Java_org_jpype_JPypeContext_onShutdown
        context = ctypes.c_void_p.in_dll(library, "JPContext_global")
    except (AttributeError, OSError, ValueError) as error:
        LOG.warning("a forked child may hang with this JPype; end it with os._exit(): %s", error)
        return lambda: None
    return lambda: hook(None, None, context)
