"""User mistakes fail fast with a one-line error and no Java stack trace."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from integration.proofs.mistakes.bench import bench
from integration.proofs.mistakes.proof import MISTAKES, ONE_LINERS, make, summary

pytestmark = pytest.mark.nightly


@pytest.mark.scripted
@pytest.mark.spark
def test_mistakes_are_one_line(spark: Any, server: Any, tmp_path: Path) -> None:
    """The same mistakes as `make mistakes`: each names its code, and none shows a stack trace."""
    from pyspark.errors import PySparkException

    with bench(spark, server, tmp_path) as made:
        shown = make(made)
        with pytest.raises(PySparkException) as caught:
            made.save(tabel="t")
    condition = getattr(caught.value, "getCondition", caught.value.getErrorClass)
    assert (condition(), caught.value.getSqlState()) == ("QUESTDB_SF.CONFIG_UNKNOWN_KEY", "42616")
    assert [one.wrong for one in shown if one.wrong] == []
    assert [one.text for one in shown if "\tat " in one.text] == []
    result = summary(shown)
    assert len(MISTAKES) == result["mistakes"] == 55
    assert result["one_liners"] >= ONE_LINERS, [one.text for one in shown if one.lines > 1]
