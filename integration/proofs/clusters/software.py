"""Downloads the clusters' programs into ``build/clusters``. Nothing is installed on the machine.

Each function downloads at its first call only, so a run calls them once before it leaves the network.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pyspark

from tests.harness.server import REPOSITORY

HOME = REPOSITORY / "build/clusters"
OTHER_SPARK = os.environ.get("CLUSTERS_SPARK_HOME")
"""The home of a Spark that runs the jobs in place of this Python's."""
SPARK_HOME = Path(OTHER_SPARK).absolute() if OTHER_SPARK else Path(pyspark.__file__).parent
_VERSIONS = next(SPARK_HOME.glob("jars/spark-sql_*.jar")).stem.partition("_")[2]
KAFKA_SOURCE = (
    os.environ.get("CLUSTERS_KAFKA_SOURCE")
    or f"org.apache.spark:spark-sql-kafka-0-10_{_VERSIONS.replace('-', ':', 1)}"
)
_HADOOP_PARTS = (
    *("common", "hdfs", "hdfs-client", "yarn-client"),
    *("yarn-server-resourcemanager", "yarn-server-nodemanager"),
    "yarn-server-timelineservice",  # The ResourceManager does not start without it.
)


def _once(name: str, recipe: object, fill: Callable[[Path], object]) -> Path:
    """Returns a folder that ``fill`` has filled. Another recipe gets another folder."""
    folder = HOME / f"{name}-{hashlib.sha256(repr(recipe).encode()).hexdigest()[:8]}"
    done = folder.with_suffix(".done")
    if done.exists():
        return folder
    HOME.mkdir(parents=True, exist_ok=True)
    with folder.with_suffix(".lock").open("wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Parts of a test run may need the same download.
        if not done.exists():
            print(f"installing {name} in {folder.relative_to(REPOSITORY)}", flush=True)
            shutil.rmtree(folder, ignore_errors=True)
            fill(folder)
            done.touch()
    return folder


def _call(*command: str | Path, cwd: Path = HOME) -> None:
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(f"{command[0]} failed:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")


def _jars(name: str, *coordinates: str) -> Path:
    """Returns a folder with the artifacts and all that they need at run time."""

    def fill(folder: Path) -> None:
        element = "<groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>"
        needs = (f"<dependency>{element.format(*c.split(':'))}</dependency>" for c in coordinates)
        folder.mkdir()
        (folder / "pom.xml").write_text(
            f"<project><modelVersion>4.0.0</modelVersion>{element.format('local', name, 0)}"
            f"<dependencies>{''.join(needs)}</dependencies></project>",
            encoding="utf-8",
        )
        copy = ("dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory=.")
        _call("mvn", "--batch-mode", "--quiet", *copy, cwd=folder)

    return _once(name, coordinates, fill)


def kafka() -> Path:
    """The broker's jars."""
    return _jars("kafka", "org.apache.kafka:kafka_2.13:4.3.2", "org.slf4j:slf4j-simple:1.7.36")


def kafka_source() -> list[Path]:
    """The jars of Spark's Kafka source that Spark does not ship."""
    folder = _jars("kafka-source", KAFKA_SOURCE)
    wanted = ("spark-*kafka*.jar", "kafka-clients-*.jar", "commons-pool2-*.jar")
    return [jar for pattern in wanted for jar in sorted(folder.glob(pattern))]


def spark_sql_tests() -> Path:
    """The jar with the tests of this Spark's SQL, whose queries ``make reads`` runs."""
    module, version = next(SPARK_HOME.glob("jars/spark-sql_*.jar")).stem.split("-", 2)[1:]
    artifact = f"-Dartifact=org.apache.spark:spark-{module}:{version}:jar:tests"
    copy = ("mvn", "--batch-mode", "--quiet", "dependency:copy", artifact)
    folder = _once("spark-sql-tests", artifact, lambda to: _call(*copy, f"-DoutputDirectory={to}"))
    return next(folder.glob("*.jar"))


def hadoop() -> Path:
    """The jars of HDFS and YARN."""
    return _jars("hadoop", *(f"org.apache.hadoop:hadoop-{part}:3.5.0" for part in _HADOOP_PARTS))


def kubernetes() -> Path:
    """Kubernetes and etcd, from conda-forge."""
    packages = [f"kubernetes-{part}=1.34" for part in ("server", "node", "client")] + ["etcd"]
    return _conda("kubernetes", packages)


def seaweedfs() -> Path:
    """An S3 store, from conda-forge."""
    return _conda("seaweedfs", ["seaweedfs=4.18"])


def hadoop_aws() -> Path:
    """The jars with which Spark uses S3."""
    return _jars("hadoop-aws", "org.apache.hadoop:hadoop-aws:3.5.0")


def _conda(name: str, packages: list[str]) -> Path:
    create = ("micromamba", "create", "--yes", "--override-channels", "--channel", "conda-forge")
    return _once(name, packages, lambda to: _call(*create, "--prefix", to, *packages))


def container_runtime() -> Path:
    """containerd, runc and busybox, unpacked from Debian's packages."""
    return _debian("runtime", "containerd", "runc", "busybox-static")


def proxies() -> Path:
    """The proxies nginx and tinyproxy, unpacked from Debian's packages."""
    return _debian("proxies", "nginx", "tinyproxy-bin")


def _debian(name: str, *packages: str) -> Path:
    def fill(folder: Path) -> None:
        # The machine's lists of packages may be missing or stale, and only root may update them.
        (folder / "lists/partial").mkdir(parents=True)
        apt = (
            "apt-get",
            "-o",
            f"Dir::State::Lists={folder}/lists",
            "-o",
            f"Dir::Cache={folder}/lists",
        )
        _call(*apt, "update")
        _call(*apt, "download", *packages, cwd=folder)
        shutil.rmtree(folder / "lists")
        for package in folder.glob("*.deb"):
            _call("dpkg", "--extract", package, folder)

    return _once(name, packages, fill)


def wheel() -> Path:
    """The wheel that ``make build`` made."""
    return max(
        (REPOSITORY / "build/dist").glob("questdb_sf-*.whl"), key=lambda f: f.stat().st_mtime
    )


def user_environment() -> Path:
    """A virtual environment with the built wheel and no PySpark, packed into ``environment.tar.gz``."""

    def fill(folder: Path) -> None:
        _call(sys.executable, "-m", "venv", "--without-pip", folder)
        pip = (sys.executable, "-m", "pip", "--python", folder / "bin/python")
        _call(*pip, "install", wheel())
        pack = (sys.executable, "-m", "venv_pack", "--compress-level", "1", "--prefix", folder)
        _call(*pack, "--output", HOME / "environment.tar.gz", "--force")
        (HOME / "environment.tar.gz").rename(folder / "environment.tar.gz")

    return _once("environment", hashlib.sha256(wheel().read_bytes()).hexdigest(), fill)
