"""HDFS and YARN with one node each, started from their jars."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from pathlib import Path, PurePosixPath
from typing import Any

import requests

from integration.proofs.clusters import software
from integration.proofs.clusters.machine import QUICK_JVM, Machine

_HDFS, _YARN = "org.apache.hadoop.hdfs.server", "org.apache.hadoop.yarn.server"
_WEB_HDFS, _RESOURCE_MANAGER = "http://namenode:9870/webhdfs/v1", "http://localhost:8088/ws/v1"


def _ask(url: str, method: str = "GET", **what: Any) -> requests.Response:
    with requests.Session() as session:
        session.trust_env = False
        return session.request(method, url, timeout=60, **what)


class Hadoop:
    """The daemons. ``conf`` is the folder for ``HADOOP_CONF_DIR``."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self.conf = machine.folder("hadoop-conf")
        self._site(
            "core-site",
            {"fs.defaultFS": "hdfs://namenode:8020", "hadoop.tmp.dir": machine.folder("hadoop")},
        )
        self._site("hdfs-site", {"dfs.replication": 1, "dfs.namenode.safemode.extension": 0})
        self._site(
            "yarn-site",
            {
                "yarn.resourcemanager.hostname": "localhost",
                "yarn.scheduler.minimum-allocation-mb": 128,
                "yarn.nodemanager.vmem-check-enabled": "false",
                "yarn.nodemanager.disk-health-checker.enable": "false",
                "yarn.nodemanager.log-dirs": machine.logs / "containers",
                "yarn.nodemanager.env-whitelist": "JAVA_HOME,PATH,TZ,LC_ALL",
            },
        )
        queue = "yarn.scheduler.capacity"
        self._site(
            "capacity-scheduler",
            {
                f"{queue}.root.queues": "default",
                f"{queue}.root.default.capacity": 100,
                f"{queue}.maximum-am-resource-percent": 1,
            },
        )
        for name in ("hdfs", "datanode", "static"):  # HDFS wants its pages, which the jars lack.
            machine.folder(f"hadoop-pages/webapps/{name}")
        console = "org.apache.log4j.ConsoleAppender"
        machine.properties(
            "hadoop-pages/log4j.properties",
            {
                "log4j.rootLogger": "INFO,out",
                "log4j.appender.out": console,
                "log4j.appender.out.layout": "org.apache.log4j.SimpleLayout",
            },
        )

    def _site(self, name: str, settings: Mapping[str, object]) -> None:
        entry = "<property><name>{}</name><value>{}</value></property>\n"
        entries = "".join(entry.format(*setting) for setting in settings.items())
        self._machine.file(f"hadoop-conf/{name}.xml", f"<configuration>\n{entries}</configuration>")

    def _java(self, main: str, *arguments: str) -> subprocess.Popen[bytes]:
        places = (self.conf, self._machine.work / "hadoop-pages", software.hadoop() / "*")
        java = ("java", "-Xmx256m", *QUICK_JVM, "--add-opens=java.base/java.lang=ALL-UNNAMED")
        class_path = ":".join(map(str, places))
        name = main.rpartition(".")[2]
        return self._machine.start(name, *java, "-cp", class_path, main, *arguments)

    def start(self, *, yarn: bool) -> None:
        """Starts HDFS, and YARN if asked, and waits until they listen."""
        self._java(f"{_HDFS}.namenode.NameNode", "-format", "-nonInteractive").wait()
        mains = {8020: f"{_HDFS}.namenode.NameNode", 9867: f"{_HDFS}.datanode.DataNode"}
        if yarn:
            mains[8032] = f"{_YARN}.resourcemanager.ResourceManager"
            mains[8042] = f"{_YARN}.nodemanager.NodeManager"
        for port, daemon in {port: self._java(main) for port, main in mains.items()}.items():
            self._machine.await_port(port, daemon)

    def kill_applications(self) -> None:
        """Does what ``yarn application -kill`` does, for each application that runs."""
        listed = _ask(f"{_RESOURCE_MANAGER}/cluster/apps?states=ACCEPTED,RUNNING").json()
        for application in (listed["apps"] or {}).get("app", []):
            state = f"{_RESOURCE_MANAGER}/cluster/apps/{application['id']}/state?user.name=root"
            _ask(state, "PUT", json={"state": "KILLED"}).raise_for_status()


def hdfs_files(folder: str | PurePosixPath) -> dict[str, bytes]:
    """The names and contents of the files in a folder of HDFS, without the hidden ones."""
    listed = _ask(f"{_WEB_HDFS}{folder}?op=LISTSTATUS&user.name=root")
    if listed.status_code == 404:
        return {}
    names = [status["pathSuffix"] for status in listed.json()["FileStatuses"]["FileStatus"]]
    answers = {
        name: _ask(f"{_WEB_HDFS}{folder}/{name}?op=OPEN&user.name=root")
        for name in names
        if not name.startswith(".")
    }
    return {name: answer.content for name, answer in answers.items() if answer.ok}


def local_files(folder: Path) -> dict[str, bytes]:
    """Like :func:`hdfs_files`, for a local folder."""
    return {file.name: file.read_bytes() for file in folder.glob("[!.]*")}
