"""The recipe for a change feed, and MERGE and UPDATE, beside a real Delta table."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest

from tests.harness.delta import PYTHON, environment
from tests.harness.healthy import Application
from tests.harness.pages import block
from tests.harness.server import REPOSITORY, ServerProcess
from tests.harness.waiting import PATIENCE_SECONDS

pytestmark = pytest.mark.nightly


def run_application(name: str, server: ServerProcess, work: Path, *excused: str) -> str:
    arguments = ["delta_feed", name, work / "delta", work / "checkpoint"]
    return run_module(arguments, server, work, work / name, *excused)


def run_module(arguments, server: ServerProcess, work: Path, logs: Path, *excused: str) -> str:
    assert PYTHON.exists(), "this test needs Delta: run `tools/setup.sh delta`"
    command = [PYTHON, "-m", f"integration.suites.applications.{arguments[0]}", *arguments[1:]]
    watch = Application(logs)
    done = subprocess.run(
        command,
        cwd=work,
        env=watch.environment(environment(server.addr)),
        capture_output=True,
        text=True,
        timeout=3 * PATIENCE_SECONDS,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    watch.check(done.stderr, excused=excused)
    return done.stdout


def test_the_copy_ends_equal_to_its_delta_table(server: ServerProcess, tmp_path: Path) -> None:
    checkpoint = tmp_path / "checkpoint"

    def run(application: str, rows: int) -> None:
        output = run_application(application, server, tmp_path)
        server.settle("orders")
        live = block(REPOSITORY / "docs/dimensions.md", "NOT deleted").strip(";\n")
        copy = server.sql(f"SELECT id, ts::long, price, state FROM ({live}) ORDER BY id")
        assert copy == json.loads(output.splitlines()[-1])
        assert len(copy) == rows

    run("first", 160)
    # Spark repeats the last batch, as it does if the driver dies before it has logged the commit.
    for name in ("1", ".1.crc"):
        (checkpoint / "commits" / name).unlink()
    run("restarted", 160)
    assert (checkpoint / "commits/2").exists()


def test_source_columns_and_deletes_survive_new_checkpoints(
    server: ServerProcess, tmp_path: Path
) -> None:
    run_application("changed", server, tmp_path)


def test_random_statements_equal_deltas_or_change_nothing(
    server: ServerProcess, tmp_path: Path
) -> None:
    arguments = ["delta_merges", "7", "60", tmp_path / "delta"]
    # The commit logs a rejection as a failed write.
    output = run_module(arguments, server, tmp_path, tmp_path / "logs", "WRITE_FAILED")
    endings = json.loads(output.splitlines()[-1])
    assert endings["equal"] >= 30 and endings["rejected"] >= 5, endings
