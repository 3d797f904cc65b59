"""Real QuestDB servers, built by ``make questdb`` or run from an image. They cannot be scripted."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

from harness.server import REPOSITORY, SMALL_FILES, NotApplicable, ServerProcess

_SETTING_OF = {"--user": "QDB_HTTP_USER", "--password": "QDB_HTTP_PASSWORD"}
"""Test server options that have an equivalent QuestDB setting."""
_IDLE_WORKERS = {
    f"QDB_{pool}_WORKER_{step}_THRESHOLD": loops
    for pool in ("SHARED", "WAL_APPLY", "MAT_VIEW_REFRESH", "VIEW_COMPILER", "EXPORT")
    for step, loops in (("YIELD", "1"), ("NAP", "2"), ("SLEEP", "50"))
}
"""By default an idle worker spins after each job, which starves the tests of CPU."""


class RealServer(ServerProcess):
    """A real QuestDB. Translates test server options into environment variables."""

    def _real_settings(self) -> dict[str, str]:
        """Returns the ``QDB_...`` variables, including those translated from the arguments."""
        settings = SMALL_FILES | _IDLE_WORKERS
        for name, value in self._options():
            if name not in _SETTING_OF:
                raise NotApplicable(f"{name} needs a scriptable server: SERVER=testserver")
            settings[_SETTING_OF[name]] = value
        return settings | self._settings

    def _limit_files(self, size: int) -> None:
        raise NotApplicable("QuestDB crashes if mapped files cannot grow: use SERVER=testserver")


def build_directory() -> Path:
    """Returns ``QUESTDB_SOURCE_BUILD`` if set, otherwise the output directory of ``make questdb``."""
    named = os.environ.get("QUESTDB_SOURCE_BUILD")
    return Path(named) if named else REPOSITORY / "build/questdb"


class SourceServer(RealServer):
    """The server built from source."""

    def _command(self) -> list[str]:
        program = build_directory() / "questdb"
        if not program.exists():
            raise FileNotFoundError(f"no {program}: run `make questdb SRC=<git repository>`")
        return [str(program), str(self.root), str(self.port)]

    def _environment(self) -> dict[str, str]:
        return {**os.environ, **self._real_settings()}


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
