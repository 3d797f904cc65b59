"""The shipped job against one that is written by hand, each in a new process, until its rows are visible."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Collection
from functools import partial
from pathlib import Path

import numpy as np

from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave, timed
from tests.harness.server import REPOSITORY

_FILES = 40
_CITIES = 20
_HEARTBEAT_EVERY = 1000
_TABLES = ("rides", "ride_bars")
_JOBS = {
    "job": [REPOSITORY / "examples/whole_job.py", "--once"],
    "by hand": [Path(__file__).with_name("job_by_hand.py")],
}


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


def whole(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Both jobs must store every ride, and the same bars."""
    server, rides, files = rig.database, rig.effort.rows, rig.work / "messages"
    write_messages(files, rides)
    environment = os.environ | {"PYSPARK_PYTHON": sys.executable, "SPARK_LOCAL_IP": "127.0.0.1"}
    environment.pop("JDK_JAVA_OPTIONS", None)
    bars = []

    def run(program: list[Path | str]) -> None:
        places = ["--files", files, "--addr", server.addr, "--state", rig.unique("state")]
        command = [sys.executable, *program, *places]
        done = subprocess.run(
            command, cwd=rig.work, env=environment, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise RuntimeError(f"{program[0]} failed: {done.stderr}")
        for table in _TABLES:
            server.await_applied(table, 300)

    def turn(name: str) -> Sample:
        sample = timed(rides, partial(run, _JOBS[name]), cpu=lambda: 0)
        check_rows(name, server.count("rides"), rides)
        columns = "ts, city, open, high, low, close, rides"
        bars.append(server.sql(f"SELECT {columns} FROM ride_bars ORDER BY ts, city"))
        if bars[-1] != bars[0]:
            raise ValueError(f"the bars of '{name}' differ from those of the first turn")
        for table in _TABLES:
            server.sql(f"DROP TABLE {table}")
        return sample

    contenders = {name: partial(turn, name) for name in _JOBS}
    samples = interleave(contenders, 0, rig.effort.rounds // 2)
    return {"job_vs_by_hand": Comparison.of_rates(samples["job"], samples["by hand"])}
