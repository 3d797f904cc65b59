"""Connects a sender's error handler to the engine.

Neither garbage collector frees a cycle that runs through both runtimes, and a handler often refers to its sender. So
the engine reaches the handler by a weak reference, for as long as the program can reach the sender.
"""

from __future__ import annotations

import logging
import weakref
from collections.abc import Callable
from functools import partial
from typing import Any

from questdb_sf.sender._status import ErrorEvent, event_of

LOG = logging.getLogger("questdb_sf.sender")

ErrorHandler = Callable[[ErrorEvent], None]


class _Link:
    """What the engine holds."""

    def __init__(self, handler: ErrorHandler) -> None:
        self._weak = weakref.ref(handler)
        self.strong: ErrorHandler | None = None
        self.failures = 0

    def on_error(self, error: Any) -> None:
        handler = self.strong or self._weak()
        if handler is None:
            LOG.warning("error of a sender that is gone: %s", error.describe())
            return
        try:
            handler(event_of(error))
        except Exception:
            self.failures += 1
            LOG.exception("the error handler raised an exception; error: %s", error.describe())


class Handler:
    """What the sender holds."""

    def __init__(self, handler: ErrorHandler) -> None:
        # Not every callable can be referred to weakly, but a partial can.
        self._handler: ErrorHandler | None = partial(handler)
        self._link = _Link(self._handler)

    @property
    def failures(self) -> int:
        """How often the handler has raised an exception."""
        return self._link.failures

    def proxy(self, jpype: Any) -> Any:
        """The handler as the engine takes it."""
        interface = "org.questdbsf.status.SenderErrorHandler"
        return jpype.JProxy(interface, dict={"onError": self._link.on_error})

    def keep(self) -> None:
        """Lets the engine keep the handler alive. The sender must be closed without the help of a collector."""
        self._link.strong = self._handler

    def release(self) -> None:
        """Lets go of a handler that will not be called again."""
        self._handler = self._link.strong = None
