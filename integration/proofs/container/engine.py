"""The Docker engine, for runs that must leave none behind. ``tools/docker.sh`` does the work."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from tests.harness.server import REPOSITORY


def docker_sh(command: str) -> subprocess.CompletedProcess[str]:
    """Runs a command of ``tools/docker.sh``, and keeps its output."""
    script = REPOSITORY / "tools/docker.sh"
    return subprocess.run([script, command], capture_output=True, text=True, check=False)


def answers() -> bool:
    """Whether an engine is running."""
    return bool(shutil.which("docker")) and not (
        subprocess.run(["docker", "info"], capture_output=True, check=False).returncode
    )


@contextmanager
def left_as_found() -> Iterator[None]:
    """Stops an engine that was started inside the block. One that ran before keeps running."""
    ran_before = answers()
    try:
        yield
    finally:
        if not ran_before and (stopped := docker_sh("down")).returncode:
            raise RuntimeError(f"the Docker engine was not stopped: {stopped.stderr}")
