"""Ctrl-C and SIGTERM as a request to stop, so that no process is left half started."""

from __future__ import annotations

import signal
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from questdb_sf.errors import DeliveryError, ErrorCode

_received: list[int] = []


class Interrupted(BaseException):
    """A signal asked the command to stop."""

    @property
    def status(self) -> int:
        """The exit status that a shell gives to a process that the signal ended."""
        return 128 + (_received[0] if _received else signal.SIGINT)


def _note(number: int, _: object) -> None:
    _received.append(number)
    if len(_received) > 2:  # the user insists; make and timeout may repeat a signal once
        raise Interrupted


def listen() -> dict[signal.Signals, object]:
    """Installs the handlers, and returns the former ones."""
    numbers = [signal.SIGINT, signal.SIGTERM]
    if hasattr(signal, "SIGHUP") and signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # nohup
        numbers.append(signal.SIGHUP)
    return {number: signal.signal(number, _note) for number in numbers}


@contextmanager
def deferred() -> Iterator[None]:
    """In this block a signal raises :class:`Interrupted` at the next :func:`check` or :func:`wait`."""
    _received.clear()
    before = listen()
    try:
        yield
    except Exception:
        check()  # Ctrl-C reaches the child processes too, and their end is then no error
        raise
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)  # type: ignore[arg-type]


def check() -> None:
    """Raises :class:`Interrupted` if a signal has come."""
    if _received:
        raise Interrupted


def wait(what: str, done: Callable[[], object], seconds: float = 150) -> None:
    """Waits until ``done()`` is true, a signal comes, or the time is up."""
    deadline = time.monotonic() + seconds
    check()
    while not done():
        if time.monotonic() > deadline:
            raise DeliveryError(
                ErrorCode.OUTAGE_BUDGET_EXHAUSTED, f"waited {seconds:.0f} s in vain for {what}"
            )
        time.sleep(0.1)
        check()
