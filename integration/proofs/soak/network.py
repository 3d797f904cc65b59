"""The hosts of a soak run: network namespaces on one bridge, with no route out.

The whole run lives in network, mount and PID namespaces of its own. So it changes nothing on the machine, and when its
first process ends, for whatever reason, the kernel removes all other processes, the hosts and their rules.

Packets are dropped by iptables, which more kernels have than netem, and on arrival, so that the sender is not told.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

from tests.harness.waiting import eventually

DRIVER, SERVER, STEADY, VICTIM = "driver", "server", "worker-0", "worker-1"
"""The driver's host also runs the master and the run itself. ``STEADY`` is never killed or cut off from the driver."""
WORKERS = (STEADY, VICTIM)
ADDRESSES = {host: f"192.0.2.{n}" for n, host in enumerate((DRIVER, SERVER, *WORKERS), 1)}
ENCLOSED = (
    *("setpriv", "--pdeathsig", "KILL"),
    *("unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"),
    # The first process inherits the executors of killed workers. A shell reaps them.
    *("sh", "-c", '"$@"; exit $?', "sh"),
)
"""Goes in front of the run's command."""
_PACKAGES = {
    "ip": "iproute2",
    "iptables": "iptables",
    "setpriv": "util-linux",
    "unshare": "util-linux",
    "mount": "mount",
    "jcmd": "a JDK",
}
_TRIAL = (
    "ip link add name hub type bridge && ip link add name one type veth peer name two"
    " && iptables -A INPUT -m statistic --mode random --probability 0.5 -j DROP"
)


def obstacle() -> str | None:
    """Says why this machine cannot make the hosts, or returns None."""
    if sys.platform != "linux":
        return "it needs the network namespaces of Linux"
    if os.geteuid() != 0:
        return "it makes network namespaces: run it as root"
    for program, package in _PACKAGES.items():
        if shutil.which(program) is None:
            return f"{program} is not on the path: install {package}"
    trial = subprocess.run(
        [*ENCLOSED, "sh", "-c", _TRIAL], capture_output=True, text=True, check=False
    )
    if trial.returncode != 0:
        return (
            "it needs CAP_SYS_ADMIN, CAP_NET_ADMIN, and a kernel with namespaces, bridge, veth and the"
            f" iptables match 'statistic': {trial.stderr.strip()}"
        )
    return None


def on(host: str) -> list[str]:
    """Returns what goes in front of a command to run it on a host, with mounts of its own."""
    return [] if host == DRIVER else ["ip", "netns", "exec", host]


def _run(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


class Network:
    """Makes the hosts, and drops packets between them. Only for a process under :data:`ENCLOSED`."""

    def __init__(self, work: Path) -> None:
        if os.getppid() != 1 or any(name.startswith("eth") for _, name in socket.if_nameindex()):
            raise RuntimeError("not in the run's own namespaces: start it with `make soak`")
        self._dropping: set[str] = set()
        _run("mount", "-t", "tmpfs", "tmpfs", "/run")  # where ip keeps the names of namespaces
        names = [f"127.0.0.1 localhost {socket.gethostname()}"]
        names += [f"{address} {host}" for host, address in ADDRESSES.items()]
        (work / "hosts").write_text("\n".join(names) + "\n", encoding="utf-8")
        _run("mount", "--bind", str(work / "hosts"), "/etc/hosts")
        _run("ip", "link", "add", "name", "eth0", "type", "bridge")
        for host, address in ADDRESSES.items():
            if host != DRIVER:
                _run("ip", "netns", "add", host)
                peer = ("peer", "name", "eth0", "netns", host)
                _run("ip", "link", "add", "name", host, "type", "veth", *peer)
                _run("ip", "link", "set", "dev", host, "master", "eth0", "up")
            _run(*on(host), "ip", "address", "add", f"{address}/24", "dev", "eth0")
            for device in ("lo", "eth0"):
                _run(*on(host), "ip", "link", "set", "dev", device, "up")

    def drop(self, sender: str, receiver: str, share: float = 1) -> None:
        """Drops that share of the packets in one direction."""
        some = ("-m", "statistic", "--mode", "random", "--probability", str(share))
        rule = ("-s", ADDRESSES[sender], *(some if share < 1 else ()), "-j", "DROP")
        _run(*on(receiver), "iptables", "-A", "INPUT", *rule)
        self._dropping.add(receiver)

    def cut(self, host: str, *others: str, share: float = 1) -> None:
        """Drops packets in both directions between a host and others; by default, all others."""
        for other in others or sorted(ADDRESSES.keys() - {host}):
            self.drop(host, other, share)
            self.drop(other, host, share)

    def heal(self) -> int:
        """Removes all rules. Returns the number of packets that they dropped."""
        dropped = 0
        while self._dropping:
            iptables = (*on(self._dropping.pop()), "iptables")
            rules = _run(*iptables, "-nvxL", "INPUT").splitlines()[2:]
            dropped += sum(int(rule.split()[0]) for rule in rules)
            _run(*iptables, "-F", "INPUT")
        return dropped

    def processes(self, host: str) -> list[int]:
        """Returns the ids of a host's processes."""
        return [int(pid) for pid in _run("ip", "netns", "pids", host).split()]

    def kill(self, host: str) -> None:
        """Sends SIGKILL to all processes of a host, and waits until they are gone."""

        def gone() -> bool:
            left = self.processes(host)
            for pid in left:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not left

        eventually(f"the processes of {host} end", gone)
