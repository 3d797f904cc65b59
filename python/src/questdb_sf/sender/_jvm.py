"""The Java virtual machine in this process: started once, when the first sender is opened.

The only module that imports JPype. It holds the engine's classes, runs its calls so that Ctrl-C ends them, and turns
its exceptions into those of :mod:`questdb_sf.errors`. ``_jvm_start`` starts the JVM, ``_jvm_exit`` stops it, and
``_jvm_fork`` keeps a forked child out of it.
"""

from __future__ import annotations

import atexit
import os
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar

from questdb_sf import __version__
from questdb_sf._engine.jar import jar_path, mismatch
from questdb_sf.errors import ErrorCode, SetupError, UseError, error_of
from questdb_sf.sender import _gc_hook, _jvm_fork, _jvm_start
from questdb_sf.sender._jvm_exit import Lifetime, check_not_stopped
from questdb_sf.sender._packages import missing
from questdb_sf.sender._threads import Attachments, Worker, on_main_thread
from questdb_sf.sender._unclosed import Unclosed

T = TypeVar("T")

_ADVICE = (
    f"point QUESTDB_SF_STANDALONE_JAR to questdb-sf-standalone-{__version__}.jar, or unset it to use the bundled jar; "
    "if you started the JVM yourself, remove the other jar from its class path"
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
        self._not_forked = _jvm_fork.byte_that_fork_clears()
        _jvm_start.start(jpype)
        try:
            self.system = jpype.JClass("java.lang.System")
            _jvm_start.check_version(str(self.system.getProperty("java.specification.version")))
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
        self._worker = None if Lifetime.exiting else Worker(self.thread, alarm)
        self.unclosed = Unclosed(jpype, in_background=not Lifetime.exiting)
        if jpype.config.onexit:
            # The application started the JVM, and JPype's hook stops it. This hook is newer, so it runs first.
            atexit.register(self.close_senders)
        _jvm_fork.detach_in_children(jpype, self._not_forked)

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


def jvm() -> Jvm:
    """Returns the JVM, starting it if needed. Raises :class:`~questdb_sf.errors.SetupError` if it cannot start."""
    with Lifetime.lock:
        check_not_stopped()
        running = Lifetime.running
        if not isinstance(running, Jvm):
            running = Lifetime.running = Jvm()
        running.enter()
        return running
