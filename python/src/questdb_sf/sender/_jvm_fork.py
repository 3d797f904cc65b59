"""Keeps a forked child out of the JVM, where it would wait for threads that exist only in its parent."""

from __future__ import annotations

import ctypes
import gc
import logging
import mmap
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from questdb_sf.sender import _gc_hook

LOG = logging.getLogger(__name__)

_MADV_WIPEONFORK = 18


def detach_in_children(jpype: Any, not_forked: mmap.mmap | bytearray) -> None:
    """Makes JPype leave the JVM alone in each later child, and clears the :func:`byte_that_fork_clears` there."""
    if not hasattr(os, "register_at_fork"):  # Windows has no fork
        return
    mark_stopped = _stopped_marker()

    def detach() -> None:
        not_forked[0] = 0
        mark_stopped()
        jpype.config.onexit = False
        gc.callbacks[:] = [call for call in gc.callbacks if not _gc_hook.is_hook(call)]

    os.register_at_fork(after_in_child=detach)


def byte_that_fork_clears() -> mmap.mmap | bytearray:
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
