"""Real QuestDB servers, run from a jar or an image that the user brings. They cannot be scripted."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

from tests.harness.server import REPOSITORY, SMALL_FILES, NotApplicable, ServerProcess

_SETTING_OF = {
    "--user": "QDB_HTTP_USER",
    "--password": "QDB_HTTP_PASSWORD",
    "--max-uncommitted-rows": "QDB_QWP_MAX_UNCOMMITTED_ROWS",
    "--deny-suspended-writes": "QDB_CAIRO_WAL_APPLY_SUSPENDED_WRITE_DENIED",
}
"""Test server options that have an equivalent QuestDB setting."""
IDLE_WORKERS = {
    f"QDB_{pool}_WORKER_{step}_THRESHOLD": loops
    for pool in (
        *("SHARED", "WAL_APPLY", "MAT_VIEW_REFRESH", "LIVE_VIEW_REFRESH"),
        *("VIEW_COMPILER", "EXPORT"),
    )
    for step, loops in (("YIELD", "1"), ("NAP", "2"), ("SLEEP", "50"))
}
"""By default an idle worker spins after each job, which starves the tests of CPU."""


class RealServer(ServerProcess):
    """A real QuestDB. Translates test server options into environment variables."""

    def _real_settings(self) -> dict[str, str]:
        """Returns the ``QDB_...`` variables, including those translated from the arguments."""
        settings = SMALL_FILES | IDLE_WORKERS if self.frugal else {}
        for name, value in self._options():
            if name not in _SETTING_OF:
                raise NotApplicable(f"{name} needs a scriptable server: SERVER=testserver")
            settings[_SETTING_OF[name]] = value
        return settings | self._settings

    def _limit_files(self, size: int) -> None:
        raise NotApplicable("QuestDB crashes if mapped files cannot grow: use SERVER=testserver")


def _jar() -> Path:
    named = os.environ.get("QUESTDB_JAR")
    if not named:
        raise LookupError(
            "SERVER=real needs QUESTDB_JAR, the path of a questdb.jar that speaks QWP, or QUESTDB_IMAGE"
        )
    if not Path(named).is_file():
        raise FileNotFoundError(f"QUESTDB_JAR={named}: there is no such file")
    return Path(named).resolve()


def _java() -> str:
    """``QUESTDB_JAVA`` names a JDK's directory or its ``java``. Without it, the ``java`` on the path runs the jar."""
    named = os.environ.get("QUESTDB_JAVA") or "java"
    found = shutil.which(Path(named, "bin/java")) or shutil.which(named)
    if found is None:
        raise FileNotFoundError(f"QUESTDB_JAVA={named}: neither a JDK nor its java program")
    return found


class JarServer(RealServer):
    """The server in ``QUESTDB_JAR``. It listens on ``host`` only, and only for HTTP, which includes QWP."""

    def _command(self) -> list[str]:
        return [
            *(_java(), "-Xmx1g", "--enable-native-access=ALL-UNNAMED"),
            "--add-exports=java.base/jdk.internal.vm=ALL-UNNAMED",
            *("-cp", str(_jar()), "io.questdb.ServerMain", "-d", str(self.root)),
        ]

    def _environment(self) -> dict[str, str]:
        http_only = {
            f"QDB_{part}_ENABLED": "false" for part in ("TELEMETRY", "HTTP_MIN", "LINE_TCP", "PG")
        }
        # The options for short runs are tuned to the tests' Java, and QuestDB may run on another.
        inherited = {k: v for k, v in os.environ.items() if k != "JDK_JAVA_OPTIONS"}
        return http_only | inherited | {"QDB_HTTP_BIND_TO": self.addr} | self._real_settings()


class ImageServer(RealServer):
    """A container of ``QUESTDB_IMAGE`` with the root as its volume. The child process is the Docker client."""

    @property
    def _name(self) -> str:
        return f"questdb-sf-{self.port}"

    def _command(self) -> list[str]:
        image = os.environ.get("QUESTDB_IMAGE")
        if not image:
            raise LookupError("SERVER=image needs QUESTDB_IMAGE")
        settings = [f"--env={name}={value}" for name, value in self._real_settings().items()]
        return [
            *("docker", "run", "--rm", "--pull=never", "--name", self._name),
            f"--label=questdb-sf-tests={REPOSITORY}",
            f"--publish=127.0.0.1:{self.port}:9000",
            f"--volume={self.root}:/var/lib/questdb",
            *settings,
            image,
        ]

    def kill(self) -> None:
        """Sends SIGKILL and waits for the container to exit."""
        if self._process is not None:
            self._docker("kill")
        super().stop()

    def pause(self) -> None:
        """Freezes the container. Connections stay open but get no replies."""
        self._docker("pause")

    def resume(self) -> None:
        """Unfreezes the container."""
        self._docker("unpause")

    def _docker(self, what: str) -> None:
        subprocess.run(["docker", what, self._name], check=True, capture_output=True)
