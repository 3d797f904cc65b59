"""The manual's job as its user sees it: a shell with the built wheel, a topic, QuestDB and the job's directory."""

from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping

from integration.proofs.clusters import messages, software
from integration.proofs.clusters.kafka import Topic, in_order, start_broker
from integration.proofs.clusters.machine import QUICK_JVM, Machine, unread_bytes
from tests.harness.pages import ANY_BLOCK
from tests.harness.server import REPOSITORY
from tests.harness.servers import new_server
from tests.harness.waiting import eventually

TABLE, PORT, PASSWORD = "rides", 9000, "a made-up password"
_FRAME_BYTES = 4096
"""More than any SQL request of the sink."""


def command(page: str, *words: str, without: str = "\0") -> str:
    """Returns the only block of a page of the manual that has all the words."""
    blocks = ANY_BLOCK.findall((REPOSITORY / "docs" / page).read_text(encoding="utf-8"))
    (found,) = [t for _, t in blocks if all(word in t for word in words) and without not in t]
    return (
        re.sub(r"org.apache.spark:spark-sql-kafka[\w.:-]+", software.KAFKA_SOURCE, found)
        if software.OTHER_SPARK
        else str(found)
    )


class Stream:
    """Starts the broker and QuestDB, submits the job, and judges what it has written.

    :param files: reads a folder below the job's ``--state``
    :param timing: see :class:`Topic`
    """

    def __init__(
        self,
        machine: Machine,
        files: Callable[[str], Mapping[str, bytes]],
        *,
        password: bool,
        timing: Callable[[int], int] = in_order,
    ) -> None:
        self.machine = machine
        self.variables = {
            "SPARK_HOME": str(software.SPARK_HOME),
            "SPARK_CONF_DIR": str(machine.folder("spark-conf")),
            "SPARK_LOCAL_IP": "127.0.0.1",
            "SPARK_SUBMIT_OPTS": " ".join(QUICK_JVM),
            "PATH": f"{software.user_environment()}/bin:{software.SPARK_HOME}/bin:{os.environ['PATH']}",
        }
        self.checkpoints: tuple[str, ...] = ("checkpoint",)
        self._files = files
        self._job: subprocess.Popen[bytes] | None = None
        for name, target in {
            "examples": REPOSITORY / "examples",
            "first_job.py": REPOSITORY / "examples/first_job.py",
            "from_kafka.py": REPOSITORY / "examples/from_kafka.py",
            "whole_job.py": REPOSITORY / "examples/whole_job.py",
            "build": REPOSITORY / "build",
            "env.tar.gz": software.user_environment() / "environment.tar.gz",
        }.items():
            (machine.work / name).symlink_to(target)
        machine.file("qdb.secret", f"{PASSWORD}\n")
        credentials = ("--user", "writer", "--password", PASSWORD) if password else ()
        self.server = new_server(machine.work / "questdb", *credentials, port=PORT).start()
        start_broker(machine)
        self.topic = Topic(timing)
        self.topic.send(2000)

    def configure_spark(self, settings: Mapping[str, object]) -> None:
        """Writes ``spark-defaults.conf``, which has what a cluster's operator would set."""
        quick = " ".join(QUICK_JVM)
        common = {
            "spark.driver.extraJavaOptions": quick,
            "spark.executor.extraJavaOptions": quick,
            "spark.executor.instances": 1,
            "spark.ui.enabled": "false",
        }
        self.machine.properties("spark-conf/spark-defaults.conf", common | dict(settings))

    def repository(self) -> dict[str, object]:
        """Returns Spark's settings for a stand-in for Maven Central, which has only the Kafka source."""
        group, name, version = software.KAFKA_SOURCE.split(":")
        jars = software.kafka_source()
        parts = (jar.stem.rpartition("-") for jar in jars if not jar.name.startswith(name))
        needs = "".join(f'<dependency name="{part}" rev="{number}"/>' for part, _, number in parts)
        module = self.machine.file(
            f"repository/{name}.xml",
            f'<ivy-module version="2.0"><info organisation="{group}" module="{name}" revision="{version}"/>'
            f"<dependencies>{needs}</dependencies></ivy-module>",
        )
        settings = self.machine.file(
            "repository/settings.xml",
            '<ivysettings><settings defaultResolver="local"/><resolvers><filesystem name="local">'
            f'<ivy pattern="{module.parent}/[module].xml"/>'
            f'<artifact pattern="{jars[0].parent}/[artifact]-[revision].[ext]"/>'
            "</filesystem></resolvers></ivysettings>",
        )
        return {"spark.jars.ivySettings": settings, "spark.jars.ivy": self.machine.folder("ivy")}

    def shell(self, name: str, text: str) -> subprocess.Popen[bytes]:
        """Starts a block of the manual."""
        environment = os.environ | self.variables
        return self.machine.start(name, "bash", "-eu", "-c", text, environment=environment)

    def submit(self, text: str) -> None:
        """Starts the job, and waits until it has written all messages and a few new ones."""
        self._job = self.shell("spark-submit", text)
        self.topic.send(202)
        self.await_rows()

    def await_end(self) -> None:
        """Waits until ``spark-submit`` has ended, after its job was killed."""
        if self._job is not None:
            self._job.wait(120)
        self._job = None

    def await_job(self, what: str, look: Callable[[], object]) -> None:
        """Waits for something that the job does, and fails if the job ends."""

        def seen() -> object:
            if self._job is None or self._job.poll() is not None:
                raise RuntimeError(f"the job ended before {what}; see {self.machine.logs}")
            return look()

        eventually(what, seen)

    def await_rows(self) -> None:
        """Waits until the table has as many rows as there were good messages."""
        rides = len(self.topic.rides)
        self.await_job(f"{rides} rows are visible", lambda: self.server.count(TABLE) >= rides)

    def await_commit(self) -> None:
        """Waits until each checkpoint says that every message is done with."""

        def committed(checkpoint: str) -> bool:
            batches = list(map(int, self._files(f"{checkpoint}/commits")))
            offsets = self._files(f"{checkpoint}/offsets").get(str(max(batches, default=-1)))
            ends = json.loads(offsets.splitlines()[-1])["rides"].values() if offsets else ()
            return sum(ends) == self.topic.size

        self.await_job("all offsets are committed", lambda: all(map(committed, self.checkpoints)))

    @contextlib.contextmanager
    def frames_in_flight(self) -> Iterator[None]:
        """Freezes QuestDB while messages flow, until rows wait unread in its socket. It stays frozen meanwhile."""

        def caught() -> bool:
            before = self.server.count(TABLE)
            self.await_job("rows flow", lambda: self.server.count(TABLE) > before)
            self.server.pause()
            deadline = time.monotonic() + 5
            while time.monotonic() < deadline:
                if unread_bytes(PORT) > _FRAME_BYTES:
                    return True
                # A frame follows the answer to its lookup, so the server runs in very short steps.
                self.server.resume()
                time.sleep(0.001)
                self.server.pause()
                time.sleep(0.02)
            self.server.resume()
            return False

        with self.topic.flowing():
            self.await_job("frames are in flight", caught)
        yield
        self.server.resume()

    def kill_server(self) -> None:
        """Kills QuestDB with frames in flight, and starts it again."""
        with self.frames_in_flight():
            self.server.kill()
            self.server.start()

    def judge(self) -> messages.Mismatches:
        """Lets the job finish some more messages, and compares all since the first."""
        self.topic.send(1010)
        self.await_commit()
        with contextlib.suppress(AssertionError):  # The verdict names what is missing.
            self.server.await_count(TABLE, len(self.topic.rides), 60)
        self.server.await_applied(TABLE)
        rows = self.server.sql(f"SELECT {messages.COLUMNS} FROM {TABLE}")
        letters = self._files("letters").values()
        return messages.judge(self.topic.rides, self.topic.malformed, rows, letters)
