"""A pytest plugin that appends the CPU seconds of each test file to the file named by ``QUESTDB_SF_CPU_TIMES``.

A process whose parent is killed, such as a Spark driver's JVM, leaves pytest's process tree and takes its CPU time
with it. So a meter samples the tree, and adds up the increases. It has a process of its own, because tests count
threads and descriptors.
"""

from __future__ import annotations

import os
import select
import subprocess
import sys
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

SAMPLE_SECONDS = 2
_METER = pytest.StashKey["subprocess.Popen[bytes]"]()


def _seconds(root: psutil.Process) -> float:
    """The CPU time of a process and its descendants. A child that has ended counts in its parent's times."""
    total = 0.0
    for process in (root, *root.children(recursive=True)):
        with suppress(psutil.Error):
            times = process.cpu_times()
            total += times.user + times.system + times.children_user + times.children_system
    return total


def _meter() -> None:
    """Each line of input names a file that has ended, and an empty line ends the meter. It answers each."""
    root = psutil.Process(os.getppid())
    last, spent = _seconds(root), 0.0
    print(flush=True)
    while True:
        has_line = select.select([sys.stdin], [], [], SAMPLE_SECONDS)[0]
        now = _seconds(root)
        last, spent = now, spent + max(0.0, now - last)
        if has_line:
            if not (name := sys.stdin.readline().strip()):
                return
            with Path(os.environ["QUESTDB_SF_CPU_TIMES"]).open("a", encoding="utf-8") as file:
                file.write(f"{spent:.1f}\t{name}\n")
            spent = 0.0
            print(flush=True)


def pytest_collection_finish(session: pytest.Session) -> None:
    """The first file does not pay for the collection."""
    command = [sys.executable, "-m", __name__]
    meter = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
    session.stash[_METER] = meter
    meter.stdout.readline()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(
    item: pytest.Item, nextitem: pytest.Item | None
) -> Generator[None, object, object]:
    """Records a file after its last test."""
    result = yield
    if nextitem is None or nextitem.path != item.path:
        meter = item.session.stash[_METER]
        meter.stdin.write(f"{item.nodeid.partition('::')[0]}\n".encode())
        meter.stdout.readline()
    return result


def pytest_sessionfinish(session: pytest.Session) -> None:
    """With xdist, only the workers have a meter."""
    if meter := session.stash.get(_METER, None):
        meter.communicate(b"\n")


if __name__ == "__main__":
    _meter()
