"""The micro-batches that `id_writer.py` ran with a release are repeated."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.compat import id_writer
from tests.compat.releases import DATA, copy_of
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

WARNING = "exactly_once no longer holds"
RECORDS = sorted((one.parts[-3], one.name) for one in DATA.glob("*/batches/*"))
WITH_DIGEST = [(release, kind) for release, kind in RECORDS if kind == "random"]
WITHOUT_DIGEST = [(release, kind) for release, kind in RECORDS if release == "7b56669b"]


@pytest.fixture
def uncommitted(tmp_path: Path, release: str, kind: str) -> Path:
    directory: Path = copy_of(release, "batches", tmp_path) / kind
    (directory / "checkpoint/commits/1").unlink()
    return directory


@pytest.mark.parametrize(("release", "kind"), RECORDS)
def test_each_row_gets_its_old_id(
    spark: Any, server: ServerProcess, spark_log: Callable[[], str], uncommitted: Path, kind: str
) -> None:
    ids = id_writer.run_batch(spark, server, kind, uncommitted)
    assert ids == json.loads((uncommitted / "ids.json").read_text())
    assert WARNING not in spark_log()


@pytest.mark.parametrize(("release", "kind"), WITHOUT_DIGEST)
def test_the_ledger_knows_how_many_rows_the_batch_had(
    spark: Any, server: ServerProcess, spark_log: Callable[[], str], uncommitted: Path, kind: str
) -> None:
    id_writer.run_batch(spark, server, kind, uncommitted, keep="value % 2 = 0")
    eventually("the warning", lambda: WARNING in spark_log())


@pytest.mark.parametrize(("release", "kind"), WITH_DIGEST)
def test_the_ledger_knows_which_timestamps_the_batch_had(
    spark: Any, server: ServerProcess, spark_log: Callable[[], str], uncommitted: Path, kind: str
) -> None:
    id_writer.run_batch(spark, server, kind, uncommitted, value="value + 1")
    eventually("the warning", lambda: "other timestamps or messages" in spark_log())


@pytest.mark.parametrize(("release", "kind"), WITH_DIGEST)
def test_the_same_rows_have_the_same_digest(
    spark: Any, server: ServerProcess, uncommitted: Path, kind: str
) -> None:
    recorded = id_writer.second_digest(uncommitted)
    shutil.rmtree(uncommitted / "checkpoint/questdb-sf")
    id_writer.run_batch(spark, server, kind, uncommitted)
    eventually("the digest", lambda: id_writer.second_digest(uncommitted))
    assert id_writer.second_digest(uncommitted) == recorded
