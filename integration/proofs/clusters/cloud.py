"""The job behind nginx, on two executors, with its checkpoint and its dead letters on S3."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import sys
from pathlib import Path

from integration.proofs.clusters import messages, proxies, s3, software
from integration.proofs.clusters.machine import Machine
from integration.proofs.clusters.scenarios import Platform
from integration.proofs.clusters.stream import TABLE, Stream, command
from tests.harness.waiting import eventually

_GATEWAY, _FORWARD = 8443, 3128
_EXECUTOR = "CoarseGrainedExecutorBackend"
_LETTERS = "rides/letters"
_READ = f"""
import json, pathlib
from pyspark.sql import SparkSession
from questdb_sf.spark import configure

spark = configure(SparkSession.builder).getOrCreate()
rides = spark.read.format("questdb-sf").option("tasks", 4).load("{TABLE}")
rows = rides.selectExpr("partition", "offset", "unix_micros(at)", "city", "fare").collect()
pathlib.Path("read.json").write_text(json.dumps(rows))
"""


class Cloud(Platform):
    """Follows the page "Proxies and clouds"."""

    scenarios = ("reloads", "server", "replay", "strangers")
    downloads = (software.proxies, software.seaweedfs, software.hadoop_aws)

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self._store = s3.Store(machine)
        proxies.certify_all(machine.work)
        self._servers = contextlib.ExitStack()
        self._nginx = self._servers.enter_context(proxies.nginx(machine.work, _GATEWAY, {}))
        self._servers.enter_context(proxies.tinyproxy(machine.work, _FORWARD, _GATEWAY))
        self.stream = Stream(machine, self._files, password=False)
        home = machine.folder("spark-home")  # the workers' folders are below it
        for part in ("bin", "jars", "python"):
            (home / part).symlink_to(software.SPARK_HOME / part)
        self.stream.variables |= {**s3.VARIABLES, "SPARK_HOME": str(home)}
        self.stream.configure_spark(
            {
                "spark.master": "local-cluster[2,1,1024]",
                "spark.executor.instances": 2,
                "spark.eventLog.enabled": "true",
                "spark.eventLog.compress": "false",
                "spark.eventLog.dir": machine.logs,
                **self.stream.repository(),
                **s3.spark_settings(),
            }
        )
        self._job = command("deployment.md", "spark-submit", "s3a://")
        self._check = command("deployment.md", "export QDB_CLIENT_CONF")
        self._read = messages.Mismatches()

    def _files(self, folder: str) -> dict[str, bytes]:
        return self._store.files(f"rides/{folder}", "*.jsonl" if folder == "letters" else "[0-9]*")

    def _kill(self) -> None:
        self.machine.kill("org.apache.spark.deploy.SparkSubmit")

    def judge(self) -> messages.Mismatches:
        """Adds what Spark has read, and fails if a log shows a secret."""
        found = super().judge() | self._read
        work = self.machine.work
        key = (work / "client.key").read_text(encoding="ascii").splitlines()[2]
        for log in filter(
            Path.is_file, [*self.machine.logs.rglob("*"), *work.glob("spark-home/work/*/*/std*")]
        ):
            if any(
                secret.encode() in log.read_bytes()
                for secret in (key, s3.SECRET, proxies.PROXY_PASSWORD)
            ):
                raise AssertionError(f"{log} shows a secret")
        return found

    def _shell(self, name: str, text: str, status: int = 0) -> str:
        """Runs commands with the environment that has pyarrow, and returns their output."""
        path = f"PATH={Path(sys.executable).parent}:$PATH"
        ended = self.stream.shell(name, f"{path}\n{text}").wait()
        output = (self.machine.logs / f"{name}.log").read_text(encoding="utf-8")
        if ended != status:
            raise AssertionError(f"{name} ended with {ended}: {output[-2000:]}")
        return output

    def reloads(self) -> None:
        """The proxy is reloaded three times, with frames in flight."""
        self.run(self._job)
        eventually("two executors run", lambda: len(self.machine.processes(_EXECUTOR)) == 2)
        for _ in range(3):
            with self.stream.frames_in_flight():
                self._reload()

    def _reload(self) -> None:
        (worker,) = self.machine.processes("nginx: worker process")
        self._nginx.send_signal(signal.SIGHUP)
        eventually("the old worker ends", lambda: not Path(f"/proc/{worker}").exists())

    def server(self) -> None:
        """QuestDB is killed."""
        self.run(self._job)
        self.stream.kill_server()

    def replay(self) -> None:
        """Half of the letters are corrected and replayed, and the table is read, through a forward proxy."""
        self.run(self._job)
        self.stream.await_commit()
        corrected = {name: self._corrected(file) for name, file in self._files("letters").items()}
        login = f"proxy_username={proxies.PROXY_USER};proxy_password={proxies.PROXY_PASSWORD};"
        forward = self._check.replace(";'", f";proxy=http://localhost:{_FORWARD};{login}'")
        transactions = []
        self._store.write(f"{_LETTERS}/.replaying-killed", b"\n")
        for attempt in ("replay", "replay-again"):
            for name, file in corrected.items():
                self._store.write(f"{_LETTERS}/{name}", file)
            self._tunneled(attempt, forward + command("deployment.md", "dlq replay"), status=1)
            transactions.append(
                self.stream.server.sql(f"SELECT count() FROM wal_transactions('{TABLE}')")
            )
        if transactions[0] != transactions[1]:
            raise AssertionError("the second replay has sent letters again")
        topic, letters = self.stream.topic, self._files("letters").values()
        shown = self._shell("show", f"questdb-sf dlq show --json s3://{s3.BUCKET}/{_LETTERS}/")
        if len(shown.encode().splitlines()) != sum(len(file.splitlines()) for file in letters):
            raise AssertionError(f"dlq show has other letters than the bucket: {shown[:500]}")
        submit = self._job.partition("examples/")[0] + os.fspath(
            self.machine.file("read.py", _READ)
        )
        self._tunneled("read", forward + submit)
        rows = json.loads((self.machine.work / "read.json").read_bytes())
        self._read = messages.judge(topic.rides, topic.malformed, rows, letters)

    def _tunneled(self, name: str, text: str, status: int = 0) -> None:
        log = self.machine.work / "tinyproxy.log"
        before = log.stat().st_size
        self._shell(name, text.replace("questdb-sf check -", ""), status)
        if f"CONNECT gateway:{_GATEWAY}".encode() not in log.read_bytes()[before:]:
            raise AssertionError(f"{name} did not use the forward proxy")

    def _corrected(self, file: bytes) -> bytes:
        """Gives every other letter a good message, which must then become a row."""
        letters = [json.loads(line) for line in file.splitlines()]
        for row in (letter["row"] for letter in letters[::2]):
            place, fare = (row["partition"], row["offset"]), row["offset"] / 8
            row["value"] = json.dumps(
                {"at": "2026-01-01T01:00:00+01:00", "city": "Malmö", "fare": fare}
            )
            del self.stream.topic.malformed[place]
            self.stream.topic.rides[place] = (1_767_225_600_000_000, "Malmö", fare)
        return "".join(json.dumps(letter) + "\n" for letter in letters).encode()

    def strangers(self) -> None:
        """Only the right certificate gets in."""
        self.run(self._job)
        self._shell("check", self._check)
        for name, text in {
            "missing": self._check.replace("client_cert=client.pem;client_key=client.key;", ""),
            "wrong": self._check.replace("=client.", "=stranger."),
        }.items():
            if "SSL certificate" not in self._shell(name, text, status=1):
                raise AssertionError(f"check does not name the {name} certificate")
