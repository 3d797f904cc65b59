"""QuestDB in a testcontainer, on a port of 127.0.0.1 that stays the same through restarts."""

from __future__ import annotations

import contextlib
from typing import Any

from questdb_sf._trial import signals, sql
from questdb_sf._trial.server import LOOPBACK
from questdb_sf.errors import DeliveryError, ErrorCode, SetupError

_SECONDS = 120


class ContainerServer:
    """A container that can be killed and started again with its data. :meth:`remove` deletes it."""

    def __init__(self, image: str, port: int) -> None:
        self.image = image
        self.port = port
        self._container: Any = None

    @property
    def addr(self) -> str:
        """host:port."""
        return f"{LOOPBACK}:{self.port}"

    def start(self) -> None:
        """Starts or restarts the container, and waits until it answers SQL."""
        if self._container is None:
            self._container = self._create()
        else:
            self._container.start()
        try:
            signals.wait(f"the container of {self.image} to answer SQL", self._answers, _SECONDS)
        except DeliveryError as error:
            raise DeliveryError(
                ErrorCode.CONNECT_FAILED, f"{error.message}; it printed: {self.logs()}"
            ) from None

    def _create(self) -> Any:
        try:
            from docker.errors import DockerException
            from testcontainers.core.container import DockerContainer
        except ImportError as error:
            raise SetupError(
                ErrorCode.PACKAGE_MISSING,
                f"the image {self.image} needs testcontainers: pip install testcontainers",
            ) from error
        try:
            container = DockerContainer(self.image)
            container.ports["9000/tcp"] = (LOOPBACK, self.port)  # with_bind_ports takes no address
            self._prepare(container)
            return container.start().get_wrapped_container()
        except DockerException as error:
            raise DeliveryError(
                ErrorCode.CONNECT_FAILED,
                f"Docker did not start the image {self.image}: {error}; check that Docker runs and can get "
                "that image, or name no image to use the local development server",
            ) from None

    def _prepare(self, container: Any) -> None:
        """Adds settings to the ``DockerContainer`` before its first start."""
        container.with_env("QDB_TELEMETRY_ENABLED", "false")

    def _answers(self) -> bool:
        self._container.reload()
        if self._container.status == "exited":
            raise DeliveryError(ErrorCode.CONNECT_FAILED, f"the container of {self.image} ended")
        with contextlib.suppress(DeliveryError):
            return bool(sql.query(self.addr, "SELECT 1", 5))
        return False

    def stop(self) -> None:
        """Lets the server close its files, and waits for the end."""
        self._container.stop(timeout=30)

    def kill(self) -> None:
        """Sends SIGKILL and waits for the end."""
        self._container.kill()
        self._container.wait()

    def remove(self) -> None:
        """Deletes the container and its data. A volume with a name stays."""
        if self._container is not None:
            self._container.remove(force=True, v=True)
            self._container = None

    def logs(self) -> str:
        """The end of the server's output."""
        return str(self._container.logs(tail=40), "utf-8", "replace")
