"""The machine of one run: network, mount, process and host name namespaces, with loopback only.

The manual's host names and ports therefore work as they stand, and nothing can leave the machine. When the run's first
process ends, for whatever reason, the kernel ends all others.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from tests.harness.waiting import eventually

NODE = "node-1"
ENCLOSED = (
    *("setpriv", "--pdeathsig", "KILL"),
    *("unshare", "--net", "--uts", "--pid", "--mount-proc", "--fork", "--kill-child"),
    # The first process inherits the children of killed processes. A shell reaps them.
    *("sh", "-c", '"$@"; exit $?', "sh"),
)
"""Goes in front of the run's command."""
QUICK_JVM = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")
"""Up to ten JVMs share the cores, and most of them only start."""


def obstacle() -> str | None:
    """Says why the namespaces cannot be made, or returns None."""
    if sys.platform != "linux" or os.geteuid() != 0:
        return "it makes namespaces: run it as root on Linux"
    for program, package in {"ip": "iproute2", "unshare": "util-linux", "mvn": "maven"}.items():
        if shutil.which(program) is None:
            return f"{program} is not on the path: install {package}"
    trial = subprocess.run([*ENCLOSED, "true"], capture_output=True, text=True, check=False)
    return f"it needs CAP_SYS_ADMIN: {trial.stderr.strip()}" if trial.returncode else None


def call(*command: str | Path) -> str:
    """Runs a command that must succeed, and returns its output."""
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def listens(port: int) -> bool:
    """Whether something accepts connections on a port."""
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def unread_bytes(port: int) -> int:
    """The most bytes that wait for the server on one connection to a port."""
    waiting = [0]
    for table in ("tcp", "tcp6"):
        with contextlib.suppress(FileNotFoundError):
            for line in Path("/proc/net", table).read_text(encoding="ascii").splitlines()[1:]:
                _, local, _, state, queues, *_ = line.split()
                if state == "01" and local.endswith(f":{port:04X}"):
                    waiting.append(int(queues.split(":")[1], 16))
    return max(waiting)


class Machine:
    """Starts and kills the run's processes. Only for a process under :data:`ENCLOSED`."""

    def __init__(self, work: Path) -> None:
        if os.getppid() != 1 or any(name.startswith("eth") for _, name in socket.if_nameindex()):
            raise RuntimeError("not in the run's own namespaces: start it with `make clusters`")
        self.work = work
        self.logs = self.folder("logs")
        socket.sethostname(NODE)
        names = f"127.0.0.1 localhost {NODE} kafka questdb namenode kubernetes gateway\n"
        call("mount", "--bind", self.file("hosts", names), "/etc/hosts")
        call("ip", "link", "set", "dev", "lo", "up")

    def folder(self, name: str) -> Path:
        """Makes a folder of the run."""
        (self.work / name).mkdir(parents=True, exist_ok=True)
        return self.work / name

    def file(self, name: str, text: str) -> Path:
        """Writes a file of the run."""
        (self.work / name).parent.mkdir(parents=True, exist_ok=True)
        (self.work / name).write_text(text, encoding="utf-8")
        return self.work / name

    def properties(self, name: str, settings: Mapping[str, object]) -> Path:
        """Writes a file of Java properties."""
        return self.file(name, "".join(f"{key}={value}\n" for key, value in settings.items()))

    def start(
        self, name: str, *command: str | Path, environment: Mapping[str, str] | None = None
    ) -> subprocess.Popen[bytes]:
        """Starts a process in the run's folder, with its output in ``logs/NAME.log``."""
        with (self.logs / f"{name}.log").open("ab") as log:
            return subprocess.Popen(
                command,
                cwd=self.work,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def await_port(self, port: int, process: subprocess.Popen[bytes]) -> None:
        """Waits until a process listens, and fails if it ends."""
        eventually(f"port {port} opens", lambda: process.poll() is not None or listens(port))
        if process.poll() is not None:
            raise RuntimeError(f"the process for port {port} has ended; see {self.logs}")

    def processes(self, word: str) -> list[int]:
        """The run's processes that have ``word`` at the end of an argument."""
        found = []
        for folder in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if f"{word}\0".encode() in (folder / "cmdline").read_bytes():
                    found.append(int(folder.name))
        return found

    def kill(self, word: str) -> None:
        """Sends SIGKILL to :meth:`processes`, of which there must be one, and waits until they are gone."""
        victims = set(self.processes(word))
        if not victims:
            raise AssertionError(f"no process has the argument {word}")
        for pid in victims:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        eventually(f"{word} ends", lambda: victims.isdisjoint(self.processes(word)))
