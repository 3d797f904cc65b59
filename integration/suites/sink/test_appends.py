"""A sample of ``make appends`` holds, and its judge can fail."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from integration.proofs.appends import cells, judge
from integration.proofs.appends.cells import Cell
from integration.proofs.appends.judge import Difference
from integration.proofs.appends.proof import play
from integration.proofs.appends.trial import Setup
from integration.proofs.verdict import Verdict
from tests.harness.database import QuestDb

RETRIED = Cell(cells.RETRY, "save")
FIVE = "[POSSIBLE_DUPLICATES] table 'retry_save' has up to 5 duplicates"
# The shared session retries no task.
SAMPLE = (
    Cell(cells.CANCEL_IN_OUTAGE, "insert"),
    Cell(cells.LOST_CONNECTION, "save"),
    Cell(cells.CANCEL_MIDWAY, "stream", cells.STAGED),
    Cell(cells.DELAYED_COMMIT, "writeTo", cells.HELD),
)


def test_a_lost_altered_or_repeated_row_differs() -> None:
    assert judge.difference(Counter("aab"), Counter("aba")) == Difference()
    assert judge.difference(Counter("aab"), Counter("abbbc")) == Difference(1, 1, 2)


def test_a_warning_excuses_only_the_duplicates_that_it_covers() -> None:
    def wrong(cell: Cell, found: Difference, warnings: list[str], counter: int) -> bool:
        return bool(judge.problems(cell, found, warnings, warnings, {"counter": counter}))

    assert not wrong(RETRIED, Difference(duplicates=5), [FIVE], 5)
    assert not wrong(
        RETRIED, Difference(duplicates=7), [FIVE, "a rerun adds up to 2 duplicates"], 5
    )
    assert wrong(RETRIED, Difference(duplicates=6), [FIVE], 5)
    assert wrong(RETRIED, Difference(duplicates=5), [FIVE], 4)
    assert wrong(RETRIED, Difference(missing=1), [FIVE], 5)
    assert judge.problems(RETRIED, Difference(), [FIVE], [], {})
    for exact in (
        RETRIED._replace(keys=True),
        RETRIED._replace(fault=cells.EARLY_RETRY),
        RETRIED._replace(path=cells.HELD),
        RETRIED._replace(path=cells.STAGED),
    ):
        assert not wrong(exact, Difference(), [], 0)
        assert wrong(exact, Difference(), [FIVE], 5)
        assert wrong(exact, Difference(duplicates=1), [], 0)
    assert judge.about("retry_save", [FIVE]) == [FIVE]
    assert judge.about("save", [FIVE]) == []


def test_a_sample_is_exact_or_warns(
    spark: Any, server: QuestDb, tmp_path: Path, spark_log: Callable[[], str]
) -> None:
    verdict = Verdict()
    verdict.at_least({"cells": len(SAMPLE), "duplicates": 1})
    play(Setup(spark, server, tmp_path, spark_log), SAMPLE, verdict)
    assert verdict.problems() == []
