"""A running sink exports every metric used in ``examples/monitoring/``."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.server import ServerProcess
from tests.lint.test_dashboard import PAGE, REPO, expressions

pytestmark = pytest.mark.nightly

METRIC = re.compile(r"\bmetrics_\w+")
BATCHES, SIZE = 2, 50


def settings() -> list[str]:
    """Returns the page's Spark settings verbatim."""
    (block,) = re.findall(r"^```properties\n(.*?)^```$", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    return [line for line in block.splitlines() if line and not line.startswith("#")]


STREAM = """
import sys
from pathlib import Path
import requests
from tests.harness.spark import feed, session, write_stream

work, address, batches, size, *lines = sys.argv[1:]
spark = session("monitoring", Path(work), settings=dict(line.split(None, 1) for line in lines))
options = {"addr": address, "table": "monitored", "timestamp": "ts", "create_table": "true"}
source = feed(Path(work) / "source", int(batches), int(size))
query = write_stream(source.stream(spark), Path(work) / "checkpoint", options)
query.processAllAvailable()
port = spark.sparkContext.uiWebUrl.rsplit(":", 1)[1]
for path in ("/metrics/prometheus/", "/metrics/executors/prometheus"):
    answer = requests.get(f"http://127.0.0.1:{port}{path}", timeout=60)
    answer.raise_for_status()
    print(answer.text)
query.stop()
spark.stop()
"""


@pytest.mark.spark
def test_a_running_sink_prints_what_dashboard_and_alerts_name(
    server: ServerProcess, tmp_path: Path
) -> None:
    """Uses only the documented settings."""
    command = [sys.executable, "-c", STREAM, str(tmp_path), server.addr, str(BATCHES), str(SIZE)]
    done = subprocess.run(
        [*command, *settings()],
        cwd=REPO,
        capture_output=True,
        text=True,
        timeout=850,
        check=False,
    )
    assert done.returncode == 0, done.stderr[-4000:]
    printed = dict(re.findall(r"^(\w+)\{.*\} (\S+)$", done.stdout, re.MULTILINE))
    named = {name for expression in expressions() for name in METRIC.findall(expression)}
    assert len(named) > 10
    assert named <= printed.keys(), sorted(named - printed.keys())
    (rows,) = [name for name in named if name.endswith("_rows_written_Count")]
    assert int(printed[rows]) == BATCHES * SIZE
    assert "metrics_executor_rddBlocks" in done.stdout, "the executors' own endpoint"
