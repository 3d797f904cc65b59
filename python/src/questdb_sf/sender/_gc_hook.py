"""Holds back JPype's hook in Python's garbage collector while a new JVM grows to its size.

The hook takes any growth of the process for garbage, and asks Java for a full collection. That shrinks Java's heap, so
more collections follow, and JPype answers them with full collections in Python. But only a collection in Java frees the
Arrow buffers that Java has seen, so the hook must be back before the first of these.
"""

from __future__ import annotations

import gc
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

MAX_HELD_SECONDS = 10
_held: list[Callable[..., Any]] = []


def is_hook(call: object) -> bool:
    """Whether one of the collector's callbacks is JPype's."""
    return getattr(call, "__module__", "") == "_jpype"


@contextmanager
def intercepted() -> Iterator[None]:
    """Takes the hook that a starting JVM installs. The collector goes on calling its original list."""
    original = gc.callbacks
    gc.callbacks = [*original]
    try:
        yield
    finally:
        changed, gc.callbacks = gc.callbacks, original
        _held.extend(filter(is_hook, changed))
        original[:] = [call for call in changed if not is_hook(call)]


def release() -> None:
    """Installs the hook, if it is still held. Any thread."""
    with suppress(IndexError):
        gc.callbacks.append(_held.pop())
