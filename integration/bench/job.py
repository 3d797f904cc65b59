"""The example jobs against ones that are written by hand, each in a new process, until its rows are visible.

Each side reads 4 million messages in 40 files with the same Spark settings. The jobs by hand parse with
``from_json`` and send with the Python client. They have no dead-letter queue and no exactly-once guarantee.
Spark's startup and Java's compilers limit both cases.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable, Collection
from functools import partial
from pathlib import Path

import numpy as np

from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave, timed
from tests.harness.server import REPOSITORY
from tests.harness.waiting import eventually

_FOLDER = "ride-messages"
_FILES = 40
_CITIES = 20
_HEARTBEAT_EVERY = 1000
_EXAMPLES = REPOSITORY / "examples"
_WAIT_SECONDS = 300


def write_messages(directory: Path, rides: int) -> None:
    """Writes fifty rides for each second, up to a second out of order, and some heartbeats."""
    directory.mkdir()
    random = np.random.default_rng(3)
    for file, numbers in enumerate(np.array_split(np.arange(rides), _FILES)):
        millis = 20 * numbers + random.integers(0, 1000, len(numbers))
        times = np.datetime_as_string(np.datetime64("2024-01-01T08:00", "ms") + millis).tolist()
        cities = random.integers(0, _CITIES, len(numbers)).tolist()
        cents = random.integers(300, 9000, len(numbers)).tolist()
        with (directory / f"{file:02}.json").open("w", encoding="utf-8") as lines:
            for line, (at, city, fare) in enumerate(zip(times, cities, cents, strict=True)):
                if line % _HEARTBEAT_EVERY == 0:
                    lines.write('{"type": "heartbeat"}\n')
                lines.write(
                    f'{{"at": "{at}+01:00", "city": "City {city}", "fare": {fare / 100}}}\n'
                )


def _run(rig: Rig, program: list[Path | str]) -> None:
    environment = os.environ | {"PYSPARK_PYTHON": sys.executable, "SPARK_LOCAL_IP": "127.0.0.1"}
    environment.pop("JDK_JAVA_OPTIONS", None)
    places = ["--files", _FOLDER, "--addr", rig.database.addr, "--state", rig.unique("state")]
    command = [sys.executable, *program, *places]
    done = subprocess.run(
        command, cwd=rig.work, env=environment, capture_output=True, text=True, check=False
    )
    if done.returncode:
        raise RuntimeError(f"{program[0]} failed: {done.stderr}")


def _compare(
    rig: Rig, example: str, peer: str, wait: Callable[[], None], aggregates: str, drop: str
) -> Comparison:
    """Both jobs must store every ride, and give the query ``aggregates`` the same result.

    ``wait`` returns when the aggregates are visible, and ``drop`` removes them.
    """
    server, rides, files = rig.database, rig.effort.rows, rig.work / _FOLDER
    if not files.exists():
        write_messages(files, rides)
    results = []

    def run(program: list[Path | str]) -> None:
        _run(rig, program)
        server.await_applied("rides", _WAIT_SECONDS)
        wait()

    def turn(name: str) -> Sample:
        sample = timed(rides, partial(run, jobs[name]), cpu=lambda: 0)
        check_rows(name, server.count("rides"), rides)
        results.append(server.sql(aggregates))
        if results[-1] != results[0]:
            raise ValueError(f"the aggregates of '{name}' differ from those of the first turn")
        server.sql(drop)
        server.sql("DROP TABLE rides")
        return sample

    jobs = {"job": [_EXAMPLES / example, "--once"], "by hand": [Path(__file__).with_name(peer)]}
    samples = interleave({name: partial(turn, name) for name in jobs}, 0, rig.effort.rounds // 2)
    return Comparison.of_rates(samples["job"], samples["by hand"])


def with_view(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The job of one stream. Rides with the same timestamp have no order, so open and close are not compared."""

    def wait() -> None:
        counted = partial(rig.database.sql, "SELECT sum(rides) FROM ride_minutes")
        eventually("a current view", lambda: counted()[0][0] == rig.effort.rows, _WAIT_SECONDS)

    found = _compare(
        rig,
        "first_job.py",
        "view_job_by_hand.py",
        wait,
        'SELECT "at", city, high, low, rides FROM ride_minutes ORDER BY "at", city',
        "DROP MATERIALIZED VIEW ride_minutes",
    )
    return {"view_job_vs_by_hand": found}


def whole(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The job of two streams, which aggregates in Spark."""
    found = _compare(
        rig,
        "whole_job.py",
        "job_by_hand.py",
        partial(rig.database.await_applied, "ride_bars", _WAIT_SECONDS),
        "SELECT ts, city, open, high, low, close, rides FROM ride_bars ORDER BY ts, city",
        "DROP TABLE ride_bars",
    )
    return {"job_vs_by_hand": found}
