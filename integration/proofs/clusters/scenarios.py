"""What happens to the job on each platform. The scenarios of a platform continue one checkpoint and one table."""

from __future__ import annotations

import random
import statistics
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import ClassVar

from integration.proofs.clusters import software
from integration.proofs.clusters.hadoop import Hadoop, hdfs_files, local_files
from integration.proofs.clusters.kubernetes import LAUNCHER, Node
from integration.proofs.clusters.machine import Machine
from integration.proofs.clusters.messages import Mismatches
from integration.proofs.clusters.stream import TABLE, Stream, command
from tests.harness.waiting import eventually

BACKLOG = 100_000


class Platform(ABC):
    """Runs scenarios. Each is a method that leaves the job running, so that the run can judge it."""

    scenarios: ClassVar[tuple[str, ...]]
    downloads: ClassVar[tuple[Callable[[], object], ...]] = ()
    launcher: ClassVar[tuple[str, ...]] = ()
    stream: Stream

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.figures: dict[str, float] = {}
        self._running: str | None = None

    def run(self, text: str) -> None:
        """Makes sure that the job of this command runs, and no other."""
        if self._running != text:
            self.kill_job()
            self._running = text
            self.stream.submit(text)

    def kill_job(self) -> None:
        """Kills the job, if it runs."""
        if self._running:
            self._kill()
            self.stream.await_end()
        self._running = None

    def judge(self) -> Mismatches:
        """Compares all messages so far."""
        return self.stream.judge()

    @abstractmethod
    def _kill(self) -> None:
        """Ends the job's driver and executors without warning."""

    def _restart(self, text: str) -> None:
        """Kills the job with frames in flight, and submits it again."""
        self.run(text)
        with self.stream.frames_in_flight():
            self.kill_job()
        self.run(text)


class Kafka(Platform):
    """Spark in local mode."""

    scenarios = ("server", "driver", "real-time", "real-time-kills")

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self._state = machine.work / "rides"
        self.stream = Stream(machine, lambda part: local_files(self._state / part), password=False)
        self.stream.configure_spark({"spark.master": "local[2]", **self.stream.repository()})
        self._batches = command("sources.md", "spark-submit", without="--real-time")
        self._real_time = command("sources.md", "--real-time")
        # Letters and offsets are there only when a batch ends.
        self._short_batches = self._real_time.replace("5 minutes", "5 seconds")

    def _kill(self) -> None:
        self.machine.kill("org.apache.spark.deploy.SparkSubmit")

    def server(self) -> None:
        """QuestDB is killed."""
        self.run(self._batches)
        self.stream.kill_server()

    def driver(self) -> None:
        """The driver is killed, and its tasks with it. Then `dlq show` prints a message."""
        self._restart(self._batches)
        status = self.stream.shell("dlq", command("sources.md", "dlq show")).wait()
        shown = (self.machine.logs / "dlq.log").read_text(encoding="utf-8")
        if "Oslo" not in shown:
            raise AssertionError(f"dlq show ended with {status} and no message: {shown[:500]}")

    def real_time(self) -> None:
        """Real-Time Mode works off a backlog, and then gets single messages."""
        self._begin_anew()
        self.stream.topic.send(BACKLOG - self.stream.topic.size)
        self.run(self._real_time)
        query = f"SELECT sequencerTxn FROM wal_tables() WHERE name = '{TABLE}'"
        ((self.figures["backlog_transactions"],),) = self.stream.server.sql(query)
        pauses = random.Random(0)
        waits = [self._millis_until_visible(pauses.uniform(0, 0.1)) for _ in range(60)]
        self.figures["real_time_p50_millis"] = round(statistics.median(waits))
        self.run(self._short_batches)

    def real_time_kills(self) -> None:
        """QuestDB and then the driver are killed in Real-Time Mode."""
        self._begin_anew()
        self.run(self._short_batches)
        self.stream.kill_server()
        self._restart(self._short_batches)

    def _begin_anew(self) -> None:
        """Real-Time Mode has a checkpoint of its own, and reads the topic from its start."""
        if self._state.name != "live":
            self.kill_job()
            self.stream.server.sql(f"DROP TABLE IF EXISTS {TABLE}")
            self._state = self.machine.work / "live"

    def _millis_until_visible(self, pause: float) -> float:
        time.sleep(pause)  # Messages must not come in step with any clock of the job.
        began = time.monotonic()
        self.stream.topic.send(1, all_good=True)
        rides = len(self.stream.topic.rides)
        while self.stream.server.count(TABLE) < rides:
            if time.monotonic() > began + 60:
                raise AssertionError("a message was not visible within a minute")
            time.sleep(0.003)
        return (time.monotonic() - began) * 1000


class Yarn(Platform):
    """YARN, with checkpoint and dead letters on HDFS."""

    scenarios = ("executor", "server", "driver", "packed", "client")
    downloads = (software.hadoop,)
    _EXECUTOR = "YarnCoarseGrainedExecutorBackend"

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self._hadoop = Hadoop(machine)
        self._hadoop.start(yarn=True)
        self.stream = Stream(machine, lambda folder: hdfs_files(f"/rides/{folder}"), password=True)
        self.stream.variables["HADOOP_CONF_DIR"] = str(self._hadoop.conf)
        self.stream.configure_spark(
            {
                **self.stream.repository(),
                "spark.yarn.jars": f"local:{software.SPARK_HOME}/jars/*",
                # The node's own Python has neither PySpark nor the package.
                "spark.pyspark.python": (software.user_environment() / "bin/python").resolve(),
            }
        )
        self._packages = command("deployment.md", "--master yarn", "--py-files")
        self._packed = command("deployment.md", "--master yarn", "--archives")

    def _kill(self) -> None:
        self._hadoop.kill_applications()
        eventually("the executor ends", lambda: not self.machine.processes(self._EXECUTOR))

    def executor(self) -> None:
        """The executor is killed, in cluster mode with --packages and --py-files."""
        self.run(self._packages)
        with self.stream.frames_in_flight():
            self.machine.kill(self._EXECUTOR)

    def server(self) -> None:
        """QuestDB is killed."""
        self.run(self._packages)
        self.stream.kill_server()

    def driver(self) -> None:
        """The ApplicationMaster is killed, and YARN starts a second attempt."""
        self.run(self._packages)
        with self.stream.frames_in_flight():
            self.machine.kill("org.apache.spark.deploy.yarn.ApplicationMaster")

    def packed(self) -> None:
        """The job is submitted anew, with --jars and a packed environment."""
        self.run(self._packed)

    def client(self) -> None:
        """The job is submitted anew, in client mode."""
        client = "--deploy-mode client --conf spark.pyspark.driver.python=python"
        self.run(self._packed.replace("--deploy-mode cluster", client))


class Kubernetes(Platform):
    """Kubernetes in cluster mode, with checkpoint and dead letters on HDFS."""

    scenarios = ("executor", "server", "driver", "store")
    downloads = (software.hadoop, software.kubernetes, software.container_runtime)
    launcher = LAUNCHER

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self._node = Node(machine)
        self._node.start()
        Hadoop(machine).start(yarn=False)
        self.stream = Stream(machine, lambda folder: hdfs_files(f"/rides/{folder}"), password=True)
        self.stream.variables["KUBECONFIG"] = str(self._node.kubeconfig)
        self.stream.variables["PATH"] += f":{self._node.path}"
        self.stream.configure_spark(self._node.spark_settings())
        if self.stream.shell("kubectl", command("deployment.md", "create secret")).wait():
            raise RuntimeError(f"the Secret was not made; see {machine.logs}")
        self._ack = command("deployment.md", "--master k8s", without="commit_on=store")
        self._store = command("store-and-forward.md", "--master k8s", "commit_on=store")

    def _lose_executor(self) -> None:
        self.machine.kill("KubernetesExecutorBackend")
        self._node.delete_pods("executor")

    def _kill(self) -> None:
        self.machine.kill("org.apache.spark.deploy.PythonRunner")
        for role in ("driver", "executor"):
            self._node.delete_pods(role)

    def executor(self) -> None:
        """The executor's pod is lost."""
        self.run(self._ack)
        with self.stream.frames_in_flight():
            self._lose_executor()

    def server(self) -> None:
        """QuestDB is killed."""
        self.run(self._ack)
        self.stream.kill_server()

    def driver(self) -> None:
        """The driver's pod is lost, and the job is submitted again."""
        self._restart(self._ack)

    def store(self) -> None:
        """With `store`, a pod is lost whose committed rows are only on the node."""
        self.machine.folder("var-lib/questdb-sf")
        self.run(self._store)
        self.stream.kill_server()
        self.stream.await_rows()
        self.stream.server.kill()
        self.stream.topic.send(20_000)
        self.stream.await_commit()
        self._lose_executor()
        self.stream.server.start()
