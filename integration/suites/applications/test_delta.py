"""The recipe for a change feed, on a real Delta table."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

import pytest

from tests.harness.server import REPOSITORY, ServerProcess
from tests.harness.waiting import PATIENCE_SECONDS

pytestmark = pytest.mark.nightly

PYTHON = REPOSITORY / "build/venvs/4.2/bin/python"


def test_the_copy_ends_equal_to_its_delta_table(server: ServerProcess, tmp_path: Path) -> None:
    assert PYTHON.exists(), "this test needs Delta: run `tools/setup.sh delta`"
    checkpoint = tmp_path / "checkpoint"
    environment = {key: value for key, value in os.environ.items() if "SPARK_" not in key} | {
        "TZ": "America/New_York",
        "QUESTDB_ADDR": server.addr,
        "SPARK_LOCAL_IP": "127.0.0.1",
        "PYTHONPATH": f"{REPOSITORY / 'python/src'}{os.pathsep}{REPOSITORY}",
    }

    def run(application: str, rows: int) -> None:
        command = [
            PYTHON,
            "-m",
            "integration.suites.applications.delta_feed",
            application,
            tmp_path / "delta",
            checkpoint,
        ]
        output = subprocess.check_output(
            command, cwd=tmp_path, env=environment, timeout=3 * PATIENCE_SECONDS
        )
        server.settle("orders")
        copy = server.sql(
            "SELECT id, ts::long, price, state FROM orders WHERE NOT deleted ORDER BY id"
        )
        assert copy == json.loads(output.splitlines()[-1])
        assert len(copy) == rows

    run("first", 160)
    # Spark repeats the last batch, as it does if the driver dies before it has logged the commit.
    for name in ("1", ".1.crc"):
        (checkpoint / "commits" / name).unlink()
    run("restarted", 160)
    assert (checkpoint / "commits/2").exists()
