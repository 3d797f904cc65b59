"""A pytest plugin that appends the CPU seconds of each test file to the file named by ``QUESTDB_SF_CPU_TIMES``."""

from __future__ import annotations

import os
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

_START = pytest.StashKey[float]()


def _seconds() -> float:
    """The CPU time of this process and its descendants. A child that has ended counts in its parent's times."""
    total, own = 0.0, psutil.Process()
    for process in (own, *own.children(recursive=True)):
        with suppress(psutil.Error):
            times = process.cpu_times()
            total += times.user + times.system + times.children_user + times.children_system
    return total


def pytest_collection_finish(session: pytest.Session) -> None:
    """The first file does not pay for the collection."""
    session.stash[_START] = _seconds()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(
    item: pytest.Item, nextitem: pytest.Item | None
) -> Generator[None, object, object]:
    """Records a file after its last test."""
    result = yield
    if nextitem is None or nextitem.path != item.path:
        start, item.session.stash[_START] = item.session.stash[_START], _seconds()
        # A process that outlives its parent takes its time with it.
        spent = max(0.0, item.session.stash[_START] - start)
        with Path(os.environ["QUESTDB_SF_CPU_TIMES"]).open("a", encoding="utf-8") as file:
            file.write(f"{spent:.1f}\t{item.nodeid.partition('::')[0]}\n")
    return result
