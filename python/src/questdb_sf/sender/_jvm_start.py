"""Starts the JVM in this process, or adds the engine to one that the application has started."""

from __future__ import annotations

import os
from contextlib import nullcontext
from typing import Any

from questdb_sf._engine import locales
from questdb_sf._engine.jar import MIN_JAVA, jar_path
from questdb_sf.errors import ErrorCode, SetupError
from questdb_sf.sender import _gc_hook, _jvm_options
from questdb_sf.sender._class_archive import ClassArchive
from questdb_sf.sender._jvm_exit import Lifetime, stopped_error
from questdb_sf.sender._threads import on_main_thread


def start(jpype: Any) -> None:
    """Makes the engine's classes available. Call it under the lock of :class:`Lifetime`."""
    jar = jar_path()
    if jpype.isJVMStarted():
        # The application started the JVM: classes can be added, options cannot.
        jpype.addClassPath(str(jar))
        return
    options = _jvm_options.required()
    if _jvm_options.may_tune():
        Lifetime.archive = ClassArchive.of(jpype, jar, options)
        options += _jvm_options.TUNING
    options += _jvm_options.of_user()
    sharing = Lifetime.archive.options() if Lifetime.archive else nullcontext(())
    if jpype.config.onexit:
        # JPype's own hook would stop the JVM before the exit hooks that the program has registered so far.
        jpype.config.onexit, Lifetime.stopped_by = False, os.getpid()
    try:
        with locales.for_jvm(), _gc_hook.intercepted(), sharing as shared:
            jpype.startJVM(*shared, *options, classpath=[str(jar)], convertStrings=False)
    except Exception as error:
        if Lifetime.exiting and "cannot be restarted" in str(error):
            raise stopped_error() from error  # the application's JVM, by JPype's hook
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"cannot start the JVM ({error}); install Java {MIN_JAVA} or newer and set JAVA_HOME to it",
        ) from error
    if not on_main_thread():
        # The JVM's shutdown waits for the thread that started it. Its next call attaches it again, as a daemon.
        jpype.JClass("java.lang.Thread").detach()


def check_version(version: str) -> None:
    """Rejects a Java that is too old for the engine."""
    if int(version.partition(".")[0]) < MIN_JAVA:
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"Java {version} is too old; install Java {MIN_JAVA} or newer and set JAVA_HOME to it",
        )
