"""The demo's lines on standard error. On a terminal, a clock shows between them that the demo still runs."""

from __future__ import annotations

import contextlib
import os
import sys
import threading
import time
from collections.abc import Iterator

from questdb_sf._text import output

_TICK_SECONDS = 1.0
_CLOCK = "  working, {:.0f} s"
_ERASE = "\r" + " " * 20 + "\r"
_screen = threading.Lock()


def say(text: str) -> None:
    """Prints lines in place of the clock."""
    with _screen:
        if sys.stderr.isatty():
            sys.stderr.write(_ERASE)
        for line in text.split("\n"):
            output.say(line, file=sys.stderr)
        sys.stderr.flush()


@contextlib.contextmanager
def clock() -> Iterator[None]:
    """Shows the seconds since the block began, if standard error is a terminal."""
    if not sys.stderr.isatty():
        yield
        return
    terminal = os.dup(sys.stderr.fileno())  # the original leads to a file while Spark starts
    began, ended = time.monotonic(), threading.Event()

    def tick() -> None:
        with contextlib.suppress(OSError):  # the terminal was closed
            while not ended.wait(_TICK_SECONDS):
                with _screen:
                    os.write(terminal, (_ERASE + _CLOCK.format(time.monotonic() - began)).encode())
            os.write(terminal, _ERASE.encode())

    thread = threading.Thread(target=tick, name="questdb-sf-demo-clock", daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
        os.close(terminal)
