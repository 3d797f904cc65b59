"""The micro-batches that `id_writer.py` ran with a release are repeated."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.compat import id_writer
from tests.compat.releases import DATA, copy_of
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

WARNING = "exactly_once no longer holds"
pytestmark = [
    pytest.mark.parametrize("release", sorted(one.parent.name for one in DATA.glob("*/batches"))),
    pytest.mark.parametrize("kind", id_writer.STREAMS),
]


@pytest.fixture
def uncommitted(tmp_path: Path, release: str, kind: str) -> Path:
    directory: Path = copy_of(release, "batches", tmp_path) / kind
    (directory / "checkpoint/commits/1").unlink()
    return directory


def test_each_row_gets_its_old_id(
    spark: Any, server: ServerProcess, spark_log: Callable[[], str], uncommitted: Path, kind: str
) -> None:
    ids = id_writer.run_batch(spark, server, kind, uncommitted)
    assert ids == json.loads((uncommitted / "ids.json").read_text())
    assert WARNING not in spark_log()


def test_the_ledger_knows_how_many_rows_the_batch_had(
    spark: Any, server: ServerProcess, spark_log: Callable[[], str], uncommitted: Path, kind: str
) -> None:
    id_writer.run_batch(spark, server, kind, uncommitted, keep="value % 2 = 0")
    eventually("the warning", lambda: WARNING in spark_log())
