"""The Python in which the programs of earlier releases run."""

import json
import os
import sys
from pathlib import Path

import pytest

from tests.harness.processes import Group
from tests.harness.waiting import eventually

ENVIRONMENT = {
    "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
    "SPARK_LOCAL_IP": "127.0.0.1",
}


@pytest.fixture(scope="module")
def python(tmp_path_factory):
    """One Python for all programs, with one JVM for Spark and one for ``Sender``. Returns a program's lines."""
    directory = tmp_path_factory.mktemp("python")
    log, printed = directory / "errors.log", directory / "printed"
    with log.open("wb") as errors:
        command = [sys.executable, Path(__file__).with_name("interpreter.py")]
        group = Group(command, errors, ENVIRONMENT, directory)

    def run(*words):
        printed.unlink(missing_ok=True)
        group.leader.stdin.write(json.dumps([printed, *words], default=str).encode() + b"\n")
        group.leader.stdin.flush()
        eventually("the program's end", lambda: printed.exists() or group.leader.poll() is not None)
        assert printed.exists(), log.read_text()
        assert "Traceback" not in printed.read_text(), printed.read_text()
        return printed.read_text().splitlines()

    yield run
    group.kill()
