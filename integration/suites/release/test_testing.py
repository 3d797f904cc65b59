"""The fixtures of ``questdb_sf.testing``, used as docs/job.md says."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from questdb_sf import DataError, DeliveryError, TableError
from tests.harness.pages import block
from tests.harness.server import REPOSITORY
from tests.harness.waiting import PATIENCE_SECONDS

pytest_plugins = ["questdb_sf.testing"]

PAGE = REPOSITORY / "docs/job.md"
PLUGIN = 'pytest_plugins = ["questdb_sf.testing"]\n'
LATER_TESTS = """
from questdb_sf.testing import Server

def test_a_job_may_stop_the_session(questdb_spark):
    questdb_spark.stop()

def test_leaves_a_table_a_stream_and_a_dead_server(questdb: Server, questdb_spark):
    questdb.sql("CREATE TABLE left_over (n INT)")
    questdb_spark.readStream.format("rate").load().writeStream.format("noop").start()
    questdb.kill()

def test_finds_none_of_them(questdb, questdb_spark):
    assert questdb.sql("SHOW TABLES") == []
    assert questdb_spark.streams.active == []
    assert questdb_spark.conf.get("spark.sql.session.timeZone") == "America/New_York"
"""


@pytest.fixture(scope="session")
def questdb_image() -> None:
    """``QUESTDB_IMAGE`` may be set for other tests."""


def run_pytest(folder: Path, monkeypatch: pytest.MonkeyPatch, image: str = "", **files: str) -> str:
    """Runs a user's test files, and returns what pytest printed."""
    for name, text in files.items():
        (folder / f"{name}.py").write_text(text, encoding="utf-8")
    monkeypatch.setenv("QUESTDB_IMAGE", image)
    strict = "-Werror::pytest.PytestWarning"
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "--tb=short", strict, f"--basetemp={folder}/tmp"],
        cwd=folder,
        stdout=subprocess.PIPE,
        text=True,
        timeout=2 * PATIENCE_SECONDS,
        check=False,
    ).stdout


@pytest.mark.spark
def test_the_pages_test_passes_and_fails_for_a_broken_job(tmp_path, monkeypatch):
    shown = block(PAGE, "def start_job")
    assert len(shown.splitlines()) < 30
    said = run_pytest(
        tmp_path,
        monkeypatch,
        conftest=block(PAGE, "def questdb_spark_builder"),
        test_job=shown,
        test_job_that_gives_up=shown.replace(
            "addr=addr", "addr=addr, reconnect_max_duration_millis=500"
        ).replace("awaitTermination(3)", "awaitTermination(120)"),
        test_later=LATER_TESTS,
    )
    assert re.findall(r"^(?:FAILED|ERROR) (\w+)", said, re.M) == ["test_job_that_gives_up"], said
    assert "OUTAGE_BUDGET_EXHAUSTED" in said
    assert "1 failed, 4 passed" in said


def test_a_run_gets_only_what_it_asks_for(tmp_path, monkeypatch):
    absent = "import sys\ndef test_it():\n    assert not {}.intersection(sys.modules)\n"
    said = run_pytest(tmp_path, monkeypatch, test_a=absent.format({"questdb_sf"}))
    assert "1 passed" in said, said
    heavy = absent.format({"pyspark", "jpype", "testcontainers"})
    imports = "from questdb_sf.testing import Server\n"
    said = run_pytest(tmp_path, monkeypatch, test_a=imports + PLUGIN + heavy)
    assert "1 passed" in said, said
    assert not (tmp_path / "tmp").exists(), "no fixture has made its directory"
    without = "import sys; sys.modules['pytest'] = None; import questdb_sf.spark, questdb_sf.cli"
    subprocess.run([sys.executable, "-c", without], check=True)


def test_an_image_without_docker_is_an_error_and_not_the_trial_server(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))  # a file there could name another Docker
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none")
    test = PLUGIN + "def test_it(questdb): ...\n"
    said = run_pytest(tmp_path, monkeypatch, "mine:1", test_a=test)
    assert "CONNECT_FAILED: Docker did not start the image mine:1" in said, said


def test_rows_are_returned_once_they_are_visible_or_it_says_why_not(questdb):
    with pytest.raises(TableError, match="TABLE_MISSING"):
        questdb.rows("my rows")
    with pytest.raises(DeliveryError, match=r"ROWS_NOT_VISIBLE.*does not exist"):
        questdb.rows("my rows", at_least=1, timeout=0)
    questdb.sql(
        'CREATE TABLE "my rows" (ts TIMESTAMP, "from" LONG, b BINARY) TIMESTAMP(ts) PARTITION BY DAY WAL'
    )
    questdb.sql('INSERT INTO "my rows" SELECT x::timestamp, x, null FROM long_sequence(50000)')
    assert questdb.rows("MY ROWS", "from") == [(n + 1,) for n in range(50_000)]
    with pytest.raises(DeliveryError, match="has 50000 of 50001 rows"):
        questdb.rows("my rows", at_least=50_001, timeout=0)
    with pytest.raises(DataError, match="'b' is BINARY"):
        questdb.rows("my rows")

    questdb.stop()
    with pytest.raises(DeliveryError, match="CONNECT_FAILED"):
        questdb.rows("my rows")
    questdb.start()
    assert questdb.rows("my rows", "ts")[0] == ("1970-01-01T00:00:00.000001Z",)

    questdb.sql('ALTER TABLE "my rows" SUSPEND WAL')
    questdb.sql('INSERT INTO "my rows" VALUES (0, 0, null)')
    with pytest.raises(TableError, match="TABLE_SUSPENDED"):
        questdb.rows("my rows", "from")
