"""A sample of ``make reads``."""

import pytest

from integration.proofs.reads import trial

pytestmark = pytest.mark.spark

SAMPLE = ("added_then_parquet", "covering_added", "view_descending_parquet", "declared")


def test_a_read_gives_the_answer_of_the_same_rows_in_parquet(spark, server, tmp_path):
    sources = [source for source in trial.available(spark) if source.name in SAMPLE]
    outcomes = list(trial.run(spark, server, tmp_path, sources, seed=1, each=12))
    assert [f"{one.source}: {line}" for one in outcomes for line in one.differing] == []
    assert sum(one.with_rows for one in outcomes) > 24
