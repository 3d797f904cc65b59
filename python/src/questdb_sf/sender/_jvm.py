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
import sys
import threading
from collections.abc import Callable
from contextlib import nullcontext, suppress
from functools import partial
from typing import Any, TypeVar

from questdb_sf import __version__
from questdb_sf._engine import locales
from questdb_sf._engine.jar import MIN_JAVA, jar_path, mismatch
from questdb_sf.errors import ErrorCode, SetupError, UseError, error_of
from questdb_sf.sender import _gc_hook, _jvm_options
from questdb_sf.sender._class_archive import ClassArchive
from questdb_sf.sender._threads import Attachments, Worker, on_main_thread
from questdb_sf.sender._unclosed import Unclosed, exit_with_failure

T = TypeVar("T")

LOG = logging.getLogger(__name__)

_ADVICE = (
    f"point QUESTDB_SF_STANDALONE_JAR to questdb-sf-standalone-{__version__}.jar, or unset it to use the bundled jar; "
    "if you started the JVM yourself, remove the other jar from its class path"
)
_MADV_WIPEONFORK = 18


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
        _start(jpype)
        try:
            self.system = jpype.JClass("java.lang.System")
            _check_version(str(self.system.getProperty("java.specification.version")))
            problem = mismatch(jpype.JClass("org.questdbsf.sender.BuildInfo"), _ADVICE)
            if problem is not None:
                raise SetupError(ErrorCode.VERSION_MISMATCH, problem)
            self.sf_exception = jpype.JClass("org.questdbsf.error.SfException")
            self.interrupted = jpype.JClass("java.lang.InterruptedException")
            self.thread = jpype.JClass("java.lang.Thread")
            self.sender = jpype.JClass("org.questdbsf.sender.Sender")
            self.sender_config = jpype.JClass("org.questdbsf.config.SenderConfig")
            self.connect_string = jpype.JClass("org.questdbsf.config.ConnectString")
            self.arrow_writer = jpype.JClass("org.questdbsf.arrow.ArrowWriter")
            self.conversion = jpype.JClass("org.questdbsf.arrow.Conversion")
            self.numbers = jpype.JClass("org.questdbsf.arrow.ArrowNumbers")
            self.types = jpype.JClass("org.questdbsf.qwp.QwpType")
            self.names = jpype.JClass("org.questdbsf.qwp.Names")
            self.column_type = jpype.JClass("org.questdbsf.convert.ColumnType")
            self.table_spec = jpype.JClass("org.questdbsf.admission.TableSpec")
            self.list = jpype.JClass("java.util.ArrayList")
            self.map = jpype.JClass("java.util.HashMap")
            self.packed_rows = jpype.JClass("org.questdbsf.sender.PackedRows")
            self.empty_buffer = jpype.JClass("java.nio.ByteBuffer").allocate(0)
            # The parameter of an overload that is not chosen. JPype wraps a class at its first use, and
            # crashes if another thread matches an argument against that class meanwhile.
            jpype.JClass("java.lang.ThreadGroup")
        except TypeError as error:
            raise SetupError(
                ErrorCode.JAR_MISSING,
                f"the JVM cannot load the engine's classes from {jar_path()}: {error}",
            ) from error
        self._attachments = Attachments(self.thread)
        alarm = (_gc_hook.MAX_HELD_SECONDS, _gc_hook.release)
        # Python 3.12 starts no thread at exit.
        self._worker = None if _Holder.exiting else Worker(self.thread, alarm)
        self.unclosed = Unclosed(jpype, in_background=not _Holder.exiting)
        if jpype.config.onexit:
            # The application started the JVM, and JPype's hook stops it. This hook is newer, so it runs first.
            atexit.register(self.close_senders)
        if hasattr(os, "register_at_fork"):  # Windows has no fork
            self._mark_stopped = _stopped_marker()
            os.register_at_fork(after_in_child=self._detach_after_fork)

    def _detach_after_fork(self) -> None:
        """Keeps JPype out of the JVM in a forked child, where it would wait for threads that do not exist."""
        self._not_forked[0] = 0
        self._mark_stopped()
        self.jpype.config.onexit = False
        gc.callbacks[:] = [call for call in gc.callbacks if not _gc_hook.is_hook(call)]

    @property
    def in_forked_child(self) -> bool:
        """Whether this process is a fork of the one that started the JVM."""
        return os.getpid() != self._pid

    def enter(self) -> None:
        """Precedes each use of the JVM. Raises in a forked child, which has none of the JVM's threads."""
        if not self._not_forked[0] and self.in_forked_child:
            raise UseError(
                ErrorCode.SENDER_CLOSED,
                "the JVM does not survive fork(); use the 'spawn' start method and open the sender in the child "
                "process",
            )
        _ = self._attachments.own

    def close_senders(self) -> None:
        """Closes the senders that the program has left open."""
        if not self.in_forked_child:
            self.unclosed.close_all()

    def direct(self, buffer: Any) -> Any:
        """The memory of an object with the buffer protocol as a direct ByteBuffer; not copied, not kept alive."""
        if len(buffer) == 0:
            return self.empty_buffer
        return self.jpype.nio.convertToDirectBuffer(buffer)

    def call(self, job: Callable[[], T]) -> T:
        """Runs a call that may wait. Ctrl-C ends it, and is raised here when it has ended."""
        self.enter()
        if self._worker is not None and on_main_thread():
            return self._worker.run(partial(self.translated, job))
        return self.translated(job)

    def translated(self, job: Callable[[], T]) -> T:
        """Runs a call; what it throws becomes an error of this package."""
        try:
            return job()
        except self.jpype.JException as thrown:
            raise self.error(thrown) from thrown

    def error(self, thrown: Any) -> BaseException:
        """Converts a Java exception to a Python one."""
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
    options = _jvm_options.required()
    if _jvm_options.may_tune():
        _Holder.archive = ClassArchive.of(jpype, jar, options)
        options += _jvm_options.TUNING
    options += _jvm_options.of_user()
    sharing = _Holder.archive.options() if _Holder.archive else nullcontext(())
    if jpype.config.onexit:
        # JPype's own hook would stop the JVM before the exit hooks that the program has registered so far.
        jpype.config.onexit, _Holder.stopped_by = False, os.getpid()
    try:
        with locales.for_jvm(), _gc_hook.intercepted(), sharing as shared:
            jpype.startJVM(*shared, *options, classpath=[str(jar)], convertStrings=False)
    except Exception as error:
        if _Holder.exiting and "cannot be restarted" in str(error):
            raise _stopped() from error  # the application's JVM, by JPype's hook
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"cannot start the JVM ({error}); install Java {MIN_JAVA} or newer and set JAVA_HOME to it",
        ) from error
    if not on_main_thread():
        # The JVM's shutdown waits for the thread that started it. Its next call attaches it again, as a daemon.
        jpype.JClass("java.lang.Thread").detach()


def _check_version(version: str) -> None:
    if int(version.partition(".")[0]) < MIN_JAVA:
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"Java {version} is too old; install Java {MIN_JAVA} or newer and set JAVA_HOME to it",
        )


class _Holder:
    """Holds the process's only JVM."""

    lock = threading.Lock()
    instance: Jvm | None = None
    archive: ClassArchive | None = None
    stopped_by: int | None = None  # the pid that must shut the JVM down
    exiting = False
    stopped = False  # from the moment at which its senders begin to close for good


def jvm() -> Jvm:
    """Returns the JVM, starting it if needed. Raises :class:`~questdb_sf.errors.SetupError` if it cannot start."""
    with _Holder.lock:
        check_not_stopped()
        if _Holder.instance is None:
            _Holder.instance = Jvm()
        _Holder.instance.enter()
        return _Holder.instance


def check_not_stopped() -> None:
    """Refuses a sender that has no JVM to run in, or that would open too late to be closed."""
    running = _Holder.instance
    if _Holder.stopped or (_Holder.exiting and running and not running.jpype.isJVMStarted()):
        raise _stopped()


def _stopped() -> UseError:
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
    _Holder.exiting = True
    atexit.register(id, _AfterHooks())
    _shut_down()


class _AfterHooks:
    """Ends what the older hooks have begun.

    Python calls no hook that is registered during the exit, but it frees that hook's arguments after the last one.
    """

    def __del__(self) -> None:
        _Holder.stopped = True
        _shut_down()
        running = _Holder.instance
        if running is not None and running.unclosed.failed_at_exit:
            exit_with_failure()


def _shut_down() -> None:
    stops = _Holder.stopped_by == os.getpid()
    _Holder.stopped |= stops
    try:
        # A daemon thread may be starting the JVM.
        with _Holder.lock if stops else nullcontext():
            running = _Holder.instance
        if running is not None:
            running.close_senders()
    finally:
        if stops and sys.modules["jpype"].isJVMStarted():
            _stop(sys.modules["jpype"])


def _stop(jpype: Any) -> None:
    archive = _Holder.archive
    heap_bytes = int(jpype.JClass("java.lang.Runtime").getRuntime().maxMemory()) if archive else 0
    jpype.shutdownJVM()
    if archive:
        archive.update(heap_bytes)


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
        LOG.warning(
            "[FORK_UNSAFE] a forked child may hang with this JPype; end it with os._exit(): %s",
            error,
        )
        return lambda: None
    return lambda: hook(None, None, context)
