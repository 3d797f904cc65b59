"""A Kubernetes node: etcd, API server, scheduler, containerd and kubelet.

There is no pod network, no DNS and no registry. Pods use the node's network, and their image is nearly empty: Java,
Python and Spark are mounted from the machine.
"""

from __future__ import annotations

import contextlib
import json
import os
import secrets
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from integration.proofs.clusters import image, software
from integration.proofs.clusters.machine import NODE, Machine, call
from tests.harness.waiting import eventually

LAUNCHER = ("unshare", "--cgroup")
"""Only this platform gets a cgroup namespace: a JVM fails in one unless the cgroups are mounted anew."""
_CGROUPS = Path("/sys/fs/cgroup")
_CONTROLLERS = ("cpu", "cpuacct", "cpuset", "memory", "devices", "freezer", "blkio", "pids")
_SOCKET = "/run/containerd/containerd.sock"
_NODE_ADDRESS = "192.0.2.1"
"""The kubelet refuses a loopback address."""
_KUBELET_SYSCTLS = {
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1_000_000,
    "kernel/keys/root_maxbytes": 25_000_000,
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
}
"""The kubelet sets these for the whole machine unless they have these values."""


def obstacle() -> str | None:
    """Says why this machine cannot be a node, or returns None."""
    if not all(os.path.ismount(_CGROUPS / controller) for controller in _CONTROLLERS):
        return "the node needs cgroups of version 1, with a hierarchy for each controller"
    return None


@contextlib.contextmanager
def cgroups_removed() -> Iterator[None]:
    """Removes the containers' empty cgroups afterwards, which outlive the namespaces. For the run's parent."""
    before = set(_CGROUPS.glob("**/k8s.io"))
    try:
        yield
    finally:
        for top in set(_CGROUPS.glob("**/k8s.io")) - before:
            for folder, _, _ in os.walk(top, topdown=False):
                eventually(f"{folder} is empty", lambda f=folder: not Path(f, "tasks").read_text())
                Path(folder).rmdir()


class Node:
    """The node. ``environment`` has what ``kubectl`` and ``spark-submit`` need to reach it."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._token = secrets.token_hex(16)
        runtime = software.container_runtime()
        places = (software.kubernetes() / "bin", runtime / "usr/bin", runtime / "usr/sbin")
        self.path = os.pathsep.join(map(str, places))
        cluster = {"server": "https://kubernetes:6443", "insecure-skip-tls-verify": True}
        self.kubeconfig = self._json(
            "kubeconfig",
            apiVersion="v1",
            kind="Config",
            clusters=[{"name": "one", "cluster": cluster}],
            users=[{"name": "admin", "user": {"token": self._token}}],
            contexts=[{"name": "one", "context": {"cluster": "one", "user": "admin"}}],
            **{"current-context": "one"},
        )
        self._environment = os.environ | {
            "PATH": f"{self.path}{os.pathsep}{os.environ['PATH']}",
            "KUBECONFIG": str(self.kubeconfig),
        }

    def _json(self, name: str, /, **content: object) -> Path:
        return self._machine.file(f"kubernetes/{name}", json.dumps(content))

    def _start(self, *command: str | Path) -> subprocess.Popen[bytes]:
        return self._machine.start(str(command[0]), *command, environment=self._environment)

    def kubectl(self, *arguments: str) -> bool:
        """Runs ``kubectl``. Returns whether it succeeded."""
        return self._start("kubectl", "--cache-dir=kubernetes/cache", *arguments).wait() == 0

    def start(self) -> None:
        """Starts all parts, and waits until the node is registered and has the image."""
        self._shield_machine()
        self._start_control_plane()
        self._start_runtime()
        eventually("the API server is ready", lambda: self.kubectl("get", "--raw", "/readyz"))
        access = f"--kubeconfig={self.kubeconfig}"
        self._start("kube-scheduler", access, "--secure-port=0", "--leader-elect=false")
        settings = self._json(
            "kubelet.json",
            apiVersion="kubelet.config.k8s.io/v1beta1",
            kind="KubeletConfiguration",
            containerRuntimeEndpoint=f"unix://{_SOCKET}",
            authentication={"webhook": {"enabled": False}},
            authorization={"mode": "AlwaysAllow"},
            cgroupsPerQOS=False,
            enforceNodeAllocatable=[],
            evictionHard={"memory.available": "1Mi"},
            failSwapOn=False,
            imageGCHighThresholdPercent=100,
            makeIPTablesUtilChains=False,
            oomScoreAdj=0,
            resolvConf="",
            volumePluginDir="/var/lib/kubelet/volume-plugins",
        )
        self._start("kubelet", access, f"--config={settings}", f"--node-ip={_NODE_ADDRESS}")
        eventually("the node is registered", lambda: self.kubectl("get", "node", NODE))

    def _shield_machine(self) -> None:
        """Gives the daemons folders, kernel settings and cgroups that are not the machine's."""
        call("mount", "-t", "tmpfs", "tmpfs", "/run")
        call("mount", "--bind", self._machine.folder("var-lib"), "/var/lib")
        call("mount", "--bind", self._machine.logs, "/var/log")
        for part in ("/proc/sys/kernel", "/proc/sys/vm"):
            call("mount", "--bind", "-o", "ro", part, part)
        for name, value in _KUBELET_SYSCTLS.items():
            stand_in = self._machine.file(f"sysctl/{name}", f"{value}\n")
            call("mount", "--bind", stand_in, f"/proc/sys/{name}")
        # A new mount in a cgroup namespace shows only the run's own cgroup and those below it.
        call("umount", "--recursive", _CGROUPS)
        call("mount", "-t", "tmpfs", "tmpfs", _CGROUPS)
        for controller in _CONTROLLERS:
            call(
                "mount", "--mkdir", "-t", "cgroup", "-o", controller, "none", _CGROUPS / controller
            )
        call("mount", "--make-rshared", "/")
        call("ip", "address", "add", f"{_NODE_ADDRESS}/32", "dev", "lo")

    def _start_control_plane(self) -> None:
        self._start("etcd", "--data-dir=kubernetes/etcd")
        key = self._machine.file("kubernetes/accounts.key", call("openssl", "genrsa", "2048"))
        users = self._machine.file("kubernetes/users.csv", f"{self._token},admin,1,system:masters")
        self._start(
            *("kube-apiserver", "--etcd-servers=http://localhost:2379"),
            *(f"--advertise-address={_NODE_ADDRESS}", "--service-cluster-ip-range=10.96.0.0/24"),
            *("--cert-dir=kubernetes/certificates", f"--token-auth-file={users}"),
            *(f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}"),
            "--service-account-issuer=https://kubernetes:6443",
            # No controller makes service accounts, and a node without a pod network is never ready.
            "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
            # Spark's watches need this with the etcd of conda-forge.
            "--feature-gates=WatchList=false",
        )

    def _start_runtime(self) -> None:
        lines = (
            "version = 2",
            'disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]',
            '[plugins."io.containerd.grpc.v1.cri"]',
            f'sandbox_image = "{image.SANDBOX}"',
            "restrict_oom_score_adj = true",
            "disable_hugetlb_controller = true",
            'cni.conf_dir = "/run/cni"',
        )
        settings = self._machine.file("kubernetes/containerd.toml", "\n".join(lines))
        self._start("containerd", "--config", settings)
        archive = image.write(self._machine.work / "kubernetes/images.tar")
        eventually("containerd listens", Path(_SOCKET).exists)
        load = ("ctr", "--namespace=k8s.io", "images", "import", archive)
        eventually("containerd has the images", lambda: self._start(*load).wait() == 0, 60)

    def spark_settings(self) -> dict[str, object]:
        """What ``spark-defaults.conf`` needs for this node."""
        java = Path(os.environ["JAVA_HOME"]).resolve()
        folders = {"/usr", sys.base_prefix, java, software.SPARK_HOME, software.HOME}
        folders |= set(Path("/etc").glob("java*"))  # Debian's JDKs keep their settings there.
        named = {f"host-{n}": str(path) for n, path in enumerate(sorted(folders, key=str))}
        mounts = [{"name": n, "mountPath": path, "readOnly": True} for n, path in named.items()]
        template = self._json(
            "pod.json",
            apiVersion="v1",
            kind="Pod",
            spec={
                "hostNetwork": True,
                "volumes": [{"name": n, "hostPath": {"path": path}} for n, path in named.items()],
                "containers": [{"name": "spark", "volumeMounts": mounts}],
            },
        )
        settings = {
            "container.image.pullPolicy": "Never",
            "executor.apiPollingInterval": "2s",
            "executor.missingPodDetectDelta": "5s",
            "trust.certificates": "true",
            "driver.master": "https://kubernetes:6443",
            "authenticate.driver.oauthToken": self._token,
            **{f"{role}.podTemplateFile": template for role in ("driver", "executor")},
            **{f"{role}.request.cores": 0.1 for role in ("driver", "executor")},
        }
        # Pods share the node's ports.
        ports = {"spark.driver.blockManager.port": 7079, "spark.blockManager.port": 0}
        return {f"spark.kubernetes.{key}": value for key, value in settings.items()} | ports

    def delete_pods(self, role: str) -> None:
        """Removes the pods of Spark's ``driver`` or ``executor`` at once."""
        if not self.kubectl(
            "delete", "pods", f"-lspark-role={role}", "--force", "--grace-period=0"
        ):
            raise RuntimeError(f"the pods were not deleted; see {self._machine.logs}")
