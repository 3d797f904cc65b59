"""Rotates the password under the example ``whole_job.py``, which runs on two executors."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import requests

from integration.proofs.clusters.kafka import Ride
from integration.proofs.clusters.whole_job import bars_of
from tests.harness.ports import free_port
from tests.harness.relay import Relay
from tests.harness.reports import REPOSITORY, say
from tests.harness.servers import new_server
from tests.harness.waiting import eventually

_START = 1_767_225_600
_STEP_SECONDS = 3
_NOTICE_SECONDS = 15
"""The time that the job has to meet a disagreement and report it."""


class Rotation:
    """The job, its server, and a relay between them that counts refused logins."""

    def __init__(self, stack: ExitStack, work: Path) -> None:
        self._work, self._ui = work, free_port()
        self._rides: list[Ride] = []
        self._refusals: list[float] = []
        (work / "incoming").mkdir(parents=True)
        self._server = new_server(work / "root", "--user", "writer", "--password", "first")
        stack.callback(self._server.kill)
        self._server.start()
        self._relay = stack.enter_context(Relay(self._server))
        self._relay.before = self._count_refusal
        self._relay.open()
        self._change_file("first")
        self._job = self._submit()
        stack.callback(self._end_job)

    def play(self, seconds: float) -> dict[str, float]:
        """Rotates in each order, with a disagreement of this length, and returns the figures."""
        self._await_tables()
        executors = self._get(
            f"api/v1/applications/{self._get('api/v1/applications')[0]['id']}/executors"
        )
        assert len(executors) == 3, "the job must have a driver and two executors"
        orders = [
            self._rotate("second", self._change_server, self._change_file, seconds),
            self._rotate("third", self._change_file, self._change_server, seconds),
        ]
        stored, due = self._stored(), self._due()
        extra = stored - due
        return {
            "ok_in_rotation": sum(green for green, _ in orders),
            "refused_logins_in_rotation": max(refused for _, refused in orders),
            "lost": sum((due - stored).values()),
            "twice": sum(count for row, count in extra.items() if row in due),
            "altered": sum(count for row, count in extra.items() if row not in due),
        }

    def _rotate(
        self,
        password: str,
        first: Callable[[str], None],
        then: Callable[[str], None],
        seconds: float,
    ) -> tuple[int, int]:
        """Returns how often a stream was ``ok`` in the disagreement, and how many logins were refused."""
        self._refusals.clear()
        first(password)
        began = time.monotonic()
        states: Counter[str] = Counter()
        while time.monotonic() - began < seconds:
            self._feed()
            time.sleep(_STEP_SECONDS)
            if time.monotonic() - began >= _NOTICE_SECONDS:
                states.update(self._states())
        then(password)
        agreed = time.monotonic()
        self._await_tables()
        times = [round(at - began) for at in self._refusals]
        say(f"health was {dict(states)}, and logins were refused at the seconds {times}")
        say(
            f"{len(self._rides)} rides were there {time.monotonic() - agreed:.0f} s after the agreement"
        )
        assert self._refusals, "no login was refused"
        return states["ok"], len(self._refusals)

    def _change_file(self, password: str) -> None:
        self._put(self._work / "secret", password)

    def _change_server(self, password: str) -> None:
        self._server.stop()
        self._server.change_arguments("--user", "writer", "--password", password)
        self._server.start()

    def _count_refusal(self, data: bytes) -> bytes:
        if data.startswith(b"HTTP/1.1 401"):
            self._refusals.append(time.monotonic())
        return data

    def _put(self, file: Path, text: str) -> None:
        fresh = self._work / "fresh"
        fresh.write_text(text, encoding="utf-8")
        fresh.replace(file)

    def _feed(self) -> None:
        numbers = range(len(self._rides), len(self._rides) + 50)
        rides = [(_START + n, f"city {n % 3}", n % 97 / 4) for n in numbers]
        lines = [json.dumps({"at": at, "city": city, "fare": fare}) for at, city, fare in rides]
        self._put(self._work / f"incoming/{numbers[0]}", "\n".join(lines))
        self._rides += [(at * 1_000_000, city, fare) for at, city, fare in rides]

    def _await_tables(self) -> None:
        """Feeds more rides, and waits until both tables count them all and both streams are well."""

        def arrived() -> bool:
            assert self._job.poll() is None, f"the job has ended; see {self._work}/job.log"
            return (
                self._server.count("rides") >= len(self._rides)
                and self._server.count("ride_bars") > 0
                and self._server.sql("SELECT sum(rides) FROM ride_bars")[0][0] >= len(self._rides)
                and self._states() == ["ok", "ok"]
            )

        self._feed()
        eventually("all rides and bars", arrived)

    def _due(self) -> Counter[tuple[Any, ...]]:
        return Counter([*self._rides, *bars_of(self._rides)])

    def _stored(self) -> Counter[tuple[Any, ...]]:
        for table in ("rides", "ride_bars"):
            self._server.await_applied(table)
        rides = self._server.sql('SELECT "at"::LONG, city, fare FROM rides')
        bars = self._server.sql(
            "SELECT ts::LONG, city, open, high, low, close, rides FROM ride_bars"
        )
        return Counter(map(tuple, rides + bars))

    def _states(self) -> list[str]:
        return [write["state"] for write in self._get("questdb/json/")["writes"]]

    def _get(self, path: str) -> Any:
        return requests.get(f"http://127.0.0.1:{self._ui}/{path}", timeout=30).json()

    def _submit(self) -> subprocess.Popen[bytes]:
        import pyspark

        home = self._work / "spark-home"  # the workers keep their files in Spark's home
        home.mkdir()
        for part in ("bin", "jars", "python"):
            (home / part).symlink_to(Path(pyspark.__file__).parent / part)
        environment = os.environ | {
            "SPARK_HOME": str(home),
            "SPARK_LOCAL_IP": "127.0.0.1",
            "PYSPARK_SUBMIT_ARGS": f"--master local-cluster[2,1,1024] --conf spark.ui.port={self._ui} pyspark-shell",
        }
        command = [sys.executable, str(REPOSITORY / "examples/whole_job.py")]
        command += ["--files=incoming", f"--state={self._work}/state", f"--addr={self._relay.addr}"]
        command += ["username=writer", f"password=${{file:{self._work}/secret}}"]
        with (self._work / "job.log").open("wb") as log:
            return subprocess.Popen(
                command,
                cwd=self._work,
                env=environment,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def _end_job(self) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self._job.pid, signal.SIGKILL)
        self._job.wait()
