"""The docs build without warnings, and the blocks marked ``<!-- run -->`` work."""

from __future__ import annotations

import ast
import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import requests

from tests.harness.pages import ANY_BLOCK, PAGES, README, Reader, block, blocks
from tests.harness.ports import free_port
from tests.harness.server import ServerProcess
from tests.harness.slotfiles import make_slot

REPO = Path(__file__).resolve().parents[2]
README_BLOCKS = ("make build", "pip install", "spark-shell", "<<END", "make server", "from_scala")
"""Keywords of the README blocks that have dedicated tests. `make build` runs before all tests."""
PYTHON_ERROR = re.compile(r"^(?:>>> |\.\.\. )*(?:Traceback|[A-Z]\w*Error: )", re.MULTILINE)
"""Does not match Spark's log of tasks that `query.stop()` kills mid-batch."""
SUBMIT = "spark-submit --properties-file questdb-sf.conf job.py"
JOB = """import os
from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
rows = spark.range(5).selectExpr("id", "timestamp_seconds(id) AS ts")
options = {"table": "from_submit", "timestamp": "ts", "create_table": "on"}
to = rows.write.format("questdb-sf").option("addr", os.environ["QUESTDB_ADDR"]).options(**options)
to.mode("append").save()
"""
"""A user's job for `SUBMIT`, without the Python package."""


@pytest.fixture
def reader(server: ServerProcess, tmp_path: Path) -> Reader:
    return Reader(server, tmp_path)


def test_the_pages_build_without_a_warning(tmp_path: Path) -> None:
    pytest.importorskip("sphinx")
    done = subprocess.run(
        [
            *(sys.executable, "-m", "sphinx", "-W", "--keep-going", "-q", "-b", "html"),
            *("-d", str(tmp_path / "doctrees"), str(REPO / "docs"), str(tmp_path / "html")),
        ],
        capture_output=True,
        text=True,
        timeout=240,
        check=False,
    )
    assert done.returncode == 0, done.stderr


def test_every_block_is_run() -> None:
    """Each block runs either with its page or in a dedicated test below."""
    on_its_own = {"README.md": len(README_BLOCKS), "docs/internals/development.md": 1, "docs/faq.md": 1}
    for page in PAGES:
        there = ANY_BLOCK.findall(page.read_text(encoding="utf-8"))
        followed = list(blocks(page))
        left = [block for block in there if block not in followed]
        name = str(page.relative_to(REPO))
        assert len(left) == on_its_own.get(name, 0), f"{name}: {left}"


def test_a_single_junit_class_runs_as_the_page_says() -> None:
    done = subprocess.run(
        ["bash", "-eu", "-c", block(REPO / "docs/internals/development.md", "gradle")],
        cwd=REPO,
        capture_output=True,
        text=True,
        timeout=280,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    reports = REPO / "jvm/engine/build/test-results/junit"
    assert "SlotRecoveryTest" in "".join(p.read_text() for p in reports.glob("*.xml"))


def test_the_test_server_starts_as_the_readme_says(tmp_path: Path) -> None:
    """Also reads rows from it with the documented JDBC example."""
    addr = f"localhost:{free_port()}"
    with subprocess.Popen(
        ["bash", "-eu", "-c", block(README, "make server")],
        cwd=REPO,
        env={**os.environ, "QUESTDB_ADDR": addr, "ARGS": f"--root {tmp_path / 'root'}"},
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as process:
        try:
            assert process.stdout is not None
            ready = json.loads(next(line for line in process.stdout if '"ready"' in line))
            assert ready["ready"] is True
            for query in (
                "CREATE TABLE trips AS (SELECT dateadd('h', x::INT, '2024-01-10T12') ts FROM"
                " long_sequence(240)) TIMESTAMP(ts) PARTITION BY DAY BYPASS WAL",
                "SELECT count() FROM trips WHERE ts >= '2024-01-15'",
            ):
                answer = requests.get(f"http://{addr}/exec", params={"query": query}, timeout=60)
            ((rows,),) = answer.json()["dataset"]
            read = subprocess.run(
                [sys.executable, "-c", block(REPO / "docs/faq.md", "jdbc")],
                env={**os.environ, "QUESTDB_PG": f"127.0.0.1:{ready['pg']}"},
                stdout=subprocess.PIPE,
                text=True,
                timeout=280,
                check=True,
            )
            assert f"{rows} rows" in read.stdout
            assert 0 < rows < 240
        finally:
            os.killpg(process.pid, signal.SIGTERM)


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A directory with the output of `make build`, in which to run the README's commands."""
    (tmp_path / "build").symlink_to(REPO / "build")
    return tmp_path


def test_the_readme_works_for_a_new_user(server: ServerProcess, checkout: Path) -> None:
    """A user needs only a fresh virtual environment, the wheel, and the script pasted into Python."""
    Reader(server, checkout).run(["bash", "-eu", "-c", block(README, "pip install")])
    user = Reader(server, checkout, checkout / "questdb-sf-venv/bin/python")
    ((_, script),) = blocks(README)
    # -i reads line by line like the prompt. It continues after an error, so check stderr.
    done = user.run(["python", "-i"], typed=script)
    assert not PYTHON_ERROR.search(done.stderr), done.stderr
    shown = [ast.literal_eval(line) for line in done.stdout.splitlines() if line.startswith("['")]
    # They may no longer be the last five: rows of a batch that was stopped midway can arrive later.
    there = server.sql("SELECT timestamp, value FROM quick_start")
    assert len(shown) == 5
    assert [row for row in shown if row not in there] == []
    assert server.count("quick_start") >= 500


@pytest.fixture
def new_home(checkout: Path) -> str:
    """Java options that change Spark's home directory, to bypass the user's Ivy cache."""
    return f"{os.environ['JDK_JAVA_OPTIONS']} -Duser.home={checkout}"


@pytest.mark.spark
def test_packages_and_scala_work_as_the_readme_says(
    server: ServerProcess, checkout: Path, new_home: str
) -> None:
    """`spark-shell` loads the jar from build/m2 and runs the Scala block."""
    Reader(server, checkout).run(
        ["bash", "-eu", "-c", block(README, "spark-shell")],
        typed=block(README, "from_scala"),
        JDK_JAVA_OPTIONS=new_home,
    )
    server.assert_rows("from_scala", "id", [[n] for n in range(5)])


def test_a_properties_file_works_as_the_readme_says(
    server: ServerProcess, checkout: Path, new_home: str
) -> None:
    """`spark-submit` loads the jar from build/m2."""
    assert SUBMIT in README.read_text(encoding="utf-8")
    (checkout / "job.py").write_text(JOB, encoding="utf-8")
    both = f"{block(README, '<<END')}\n{SUBMIT}"
    Reader(server, checkout).run(["bash", "-eu", "-c", both], JDK_JAVA_OPTIONS=new_home)
    server.assert_count("from_submit", 5)


def test_what_the_python_page_says_can_be_run(reader: Reader, server: ServerProcess) -> None:
    assert reader.follow(REPO / "docs/python.md") == []
    assert server.count("readings") >= 1


def test_what_operating_says_can_be_typed(
    reader: Reader, server: ServerProcess, tmp_path: Path
) -> None:
    slot = make_slot(tmp_path / "sf", (0, 3), (3, 2), acked=0)
    slot.rename(slot.with_name("spark-trips-0"))
    server.sql(
        "CREATE TABLE trips (ts TIMESTAMP, city SYMBOL, fare DOUBLE) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    letters = tmp_path / "letters"
    letters.mkdir()
    told = {"at": "2026-01-02T03:04:05Z", "table": "trips", "column": "ts", "code": "VALUE_INVALID"}
    rows = [
        {**told, "reason": "no", "timestamp": "ts", "row": {"ts": ts, "city": "Oslo", "fare": fare}}
        for ts, fare in (("2026-01-01T00:00:00Z", 1.5), (None, 2.5))
    ]
    (letters / "rows-1.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    failed = reader.follow(REPO / "docs/operating.md")
    # The slot has pending frames and no sender, and one dead letter has no timestamp.
    assert [(status, command.split(' "')[0]) for status, command in failed] == [
        (1, "questdb-sf doctor"),
        (1, "questdb-sf dlq replay"),
    ]
    assert not list((tmp_path / "sf/spark-trips-0").glob("*.sfa")), "drained"
    server.assert_rows("t", "n", [[n] for n in range(1, 5)])
    server.settle("trips")
    assert server.sql("SELECT ts, fare FROM trips") == [
        ["2026-01-01T00:00:00.000000Z", 1.5],  # by `dlq replay`
        ["2026-01-02T03:04:05.000000Z", 2.5],  # by Spark
    ]
