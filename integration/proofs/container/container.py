"""Runs QuestDB in a container on a fixed port of 127.0.0.1. The image must already exist locally.

The default is the test server's image (``make docker``). ``SERVER=real`` selects an image of ``QUESTDB_JAR``, and
``QUESTDB_IMAGE`` selects any other. No scenario scripts the server, so all of them run on every image.
"""

from __future__ import annotations

import contextlib
import os
import signal
import uuid
from collections.abc import Mapping
from pathlib import Path
from types import TracebackType
from typing import Any

import docker
from testcontainers.core.config import testcontainers_config

from questdb_sf import __version__
from questdb_sf._trial.container import ContainerServer
from tests.harness import servers
from tests.harness.database import QuestDb
from tests.harness.ports import free_port
from tests.harness.real import IDLE_WORKERS

IMAGES = {"testserver": f"questdb-sf/testserver:{__version__}", "real": "questdb-sf/questdb:real"}
IMAGE = os.environ.get("QUESTDB_IMAGE") or IMAGES[servers.kind()]
ROOT = "/var/lib/questdb"
LABELS = {"questdb-sf-tests": str(Path(__file__).resolve().parents[3])}
"""`make docker-stop` finds this checkout's containers and volumes by these labels."""
STOP_SECONDS = 120
FRUGAL = IDLE_WORKERS | {"JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1"}
"""Settings that leave the cores to Spark. A server lives for seconds here."""

# The reaper would have to pull an image, so cleanup relies on the labels instead.
testcontainers_config.ryuk_disabled = True


class Container(ContainerServer, QuestDb):
    """The fixtures' container with more faults, and a volume that a successor can reuse. Use as a context manager.

    :param tmpfs_megabytes: store the data in a tmpfs of this size instead of a volume
    :param environment: QuestDB settings as ``QDB_...`` variables
    """

    def __init__(
        self,
        *,
        volume: str | None = None,
        tmpfs_megabytes: int | None = None,
        environment: Mapping[str, str] | None = None,
    ) -> None:
        super().__init__(IMAGE, free_port())
        self._client = docker.from_env()
        self._own_volume = volume is None and tmpfs_megabytes is None
        self.volume = volume or f"questdb-sf-{uuid.uuid4().hex[:12]}"
        self._tmpfs = tmpfs_megabytes
        self._environment = FRUGAL | dict(environment or {})

    def start(self) -> Container:
        """Starts or restarts the container and waits until it answers SQL. Removes it on failure."""
        try:
            super().start()
        except BaseException:
            self.remove()
            raise
        return self

    def _prepare(self, container: Any) -> None:
        self._client.images.get(IMAGE)  # fail on a missing image instead of pulling it
        container.with_kwargs(labels=LABELS)
        container.with_envs(**self._environment)
        if self._tmpfs:
            container.tmpfs[ROOT] = f"size={self._tmpfs}m"
        else:
            self._client.volumes.create(self.volume, labels=LABELS)
            container.with_volume_mapping(self.volume, ROOT, "rw")

    def stop(self) -> None:
        """Stops the container with SIGTERM. A frozen one is thawed once the signal is pending.

        ``docker stop`` may leave it frozen, and then ends it with SIGKILL.
        """
        self._container.kill(signal.SIGTERM.name)
        with contextlib.suppress(docker.errors.APIError):  # it is not frozen
            self._container.unpause()
        status = self._container.wait(timeout=STOP_SECONDS)["StatusCode"]
        assert status in (0, 128 + signal.SIGTERM), f"the server did not stop cleanly: {status}"

    def pause(self) -> None:
        """Freezes the container. Connections stay open."""
        self._container.pause()

    def unpause(self) -> None:
        """Unfreezes the container."""
        self._container.unpause()

    def disconnect(self) -> None:
        """Takes the container off its network."""
        self._client.networks.get("bridge").disconnect(self._container)

    def connect(self) -> None:
        """Reconnects the container to its network."""
        self._client.networks.get("bridge").connect(self._container)

    def successor(self) -> Container:
        """Returns a new container with the same volume and port. Remove this one first."""
        heir = Container(volume=self.volume)
        heir.port = self.port
        return heir

    def shell(self, command: str) -> str:
        """Runs a command in the container and returns its output."""
        code, output = self._container.exec_run(["/bin/sh", "-c", command])
        text = str(output, "utf-8", "replace")
        if code:
            raise RuntimeError(f"{command}: exit status {code}: {text}")
        return text

    def __enter__(self) -> Container:
        try:
            return self.start()
        except BaseException:
            self._remove_volume()
            raise

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if error is not None and self._container is not None:
            print(f"the container printed: {self.logs()}")  # pytest shows this on failure
        self.remove()
        self._remove_volume()
        self._client.close()

    def _remove_volume(self) -> None:
        with contextlib.suppress(docker.errors.NotFound):  # the volume was never created
            if self._own_volume:
                self._client.volumes.get(self.volume).remove(force=True)
