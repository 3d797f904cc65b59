"""Changes the time zone of the test's own process."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest


@contextmanager
def process_zone(name: str) -> Iterator[None]:
    """Sets ``TZ`` for a block, or as a decorator for each call."""
    try:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("TZ", name)
            time.tzset()
            yield
    finally:
        time.tzset()
