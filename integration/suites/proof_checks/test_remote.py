"""The remote driver, with an application that starts no Spark. A proof must learn of each failure in it."""

from __future__ import annotations

import os
import subprocess
import threading
from functools import partial
from pathlib import Path

import pytest

from tests.harness.remote import CallFailed, DriverEnded, RemoteDriver
from tests.harness.remote_child import Event, tell
from tests.harness.reports import signal_group
from tests.harness.waiting import eventually


class Jobs:
    def __init__(self) -> None:
        self._pair = threading.Barrier(2)

    def parse(self, text: str) -> int:
        tell(parsing=text)
        return int(text)

    def meet(self, name: str) -> str:
        """Returns only when a second call has come."""
        self._pair.wait()
        return name

    def start_child(self) -> int:
        """The child stands for the JVM. Returns the process group."""
        subprocess.Popen(["sleep", "600"], close_fds=False)
        return os.getpgrp()

    def die(self) -> None:
        os._exit(3)

    def package(self) -> str:
        import questdb_sf

        return questdb_sf.__file__

    def start_stuck_driver(self, home: Path) -> int:
        driver = RemoteDriver(home, Jobs)
        group = driver.call(Jobs.start_child)
        driver.submit(Jobs.meet, "nobody")
        return group


def test_results_errors_and_events_come_back(tmp_path: Path) -> None:
    events: list[Event] = []
    with RemoteDriver(tmp_path, Jobs, on_event=events.append) as driver:
        with pytest.raises(CallFailed, match=r"^ValueError: .*'x'$") as raised:
            driver.call(Jobs.parse, "x")
        assert "in parse" in str(raised.value.__cause__)
        last = driver.submit(Jobs.parse, text="7")
        driver.exit()
        driver.await_end()
        assert last.result(0) == 7
    assert events == [{"parsing": "x"}, {"parsing": "7"}]


def test_concurrent_calls_get_their_own_answers_until_a_kill(tmp_path: Path) -> None:
    with RemoteDriver(tmp_path, Jobs, concurrent=True) as driver:
        first = driver.submit(Jobs.meet, "first")
        assert driver.call(Jobs.meet, "second") == "second"
        assert first.result() == "first"
        stuck = driver.submit(Jobs.meet, "nobody")
        group = driver.call(Jobs.start_child)
    assert isinstance(stuck.exception(0), DriverEnded)
    assert not signal_group(group, 0)


def test_a_death_fails_all_calls_although_a_child_lives(tmp_path: Path) -> None:
    with RemoteDriver(tmp_path, Jobs) as driver:
        driver.call(Jobs.start_child)
        for method in (Jobs.die, Jobs.package):
            with pytest.raises(DriverEnded, match="ended with 3"):
                driver.call(method)


def test_a_failed_start_shows_its_error(tmp_path: Path) -> None:
    with (
        RemoteDriver(tmp_path, partial(int, "x")) as driver,
        pytest.raises(DriverEnded, match="ValueError"),
    ):
        driver.exit()


def test_a_call_that_hangs_is_named(tmp_path: Path) -> None:
    with (
        RemoteDriver(tmp_path, Jobs, patience=0) as driver,
        pytest.raises(TimeoutError, match="meet"),
    ):
        driver.call(Jobs.meet, "nobody")


def test_another_package_comes_before_the_installed_one(tmp_path: Path) -> None:
    (tmp_path / "questdb_sf.py").touch()
    with RemoteDriver(tmp_path / "home", Jobs, package=tmp_path) as driver:
        assert driver.call(Jobs.package) == str(tmp_path / "questdb_sf.py")


def test_a_stuck_application_ends_with_its_parent(tmp_path: Path) -> None:
    with RemoteDriver(tmp_path, Jobs) as parent:
        group = parent.call(Jobs.start_stuck_driver, tmp_path / "inner")
    eventually("the orphan's end", lambda: not signal_group(group, 0))
