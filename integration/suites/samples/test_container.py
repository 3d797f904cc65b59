"""A sample of ``make integration`` for the slow tier: one scenario in each mode.

It runs in a process of its own, as that target does, because the scenarios need a Spark with their own settings.
"""

import json
import subprocess
import sys

import pytest

from integration.proofs.container import engine
from integration.proofs.proof import LIMIT_SECONDS
from integration.proofs.samples import SAMPLES
from tests.harness.processes import bounded


@pytest.fixture
def docker():
    with engine.left_as_found():
        if (started := engine.docker_sh("up")).returncode:
            pytest.skip(f"Docker cannot start here: {started.stderr.strip()}")
        built = engine.docker_sh("ready")
        assert built.returncode == 0, built.stderr
        image = engine.docker_sh("name").stdout.strip()
        probe = ["docker", "run", "--rm", "--pull=never", "--entrypoint=/bin/sh", image, "-c", ":"]
        tried = subprocess.run(probe, capture_output=True, text=True, check=False)
        if tried.returncode == 125:  # Docker's own failure, as opposed to one of the image
            pytest.skip(f"Docker cannot run a container here: {tried.stderr.strip()}")
        yield


def test_no_row_is_lost_when_the_container_ends_with_frames_in_flight(docker, tmp_path):
    report, log = tmp_path / "report.json", tmp_path / "log"
    command = [
        sys.executable,
        "-m",
        "integration.proofs",
        "integration",
        *SAMPLES["integration"].arguments,
    ]
    status, output = bounded(command, log, LIMIT_SECONDS, {"QUESTDB_SF_REPORT": str(report)})
    assert status == 0, output
    lines = json.loads(report.read_text())
    assert sorted(line["commit_on"] for line in lines) == ["ack", "store"]
    assert all(line["on_their_way"] and line["unacked_frames"] for line in lines)
