"""The jobs of ``make combinations`` cover all pairs, a sample of them is exact, and the comparison can fail."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import combinations, product
from pathlib import Path
from typing import Any

import pytest

from integration.proofs.combinations.jobs import (
    FACTORS,
    Choice,
    generate,
    job_of,
    listed_refusals,
    tasks,
)
from integration.proofs.combinations.proof import JOBS, record
from integration.proofs.combinations.trial import Setup, Trial, play, settings
from integration.proofs.verdict import Verdict
from tests.harness.database import QuestDb
from tests.harness.relay import Relay

SAMPLE = (
    "foreach_batch store exactly_once json_column table_column letters",
    "to_table store parsed update letters",
    "format versions existing",
)


@pytest.mark.parametrize("seed", range(3))
def test_each_pair_is_in_a_job_that_must_work_or_is_listed_as_refused(seed: int) -> None:
    refusals = listed_refusals()
    jobs = generate(seed, JOBS, refusals)
    working = {job for job in jobs if not any(one.meets(job) for one in refusals)}
    assert len(working) >= 40
    pairs = {frozenset(pair) for two in combinations(FACTORS, 2) for pair in product(*two)}
    covered = {frozenset(pair) for job in working for pair in combinations(job, 2)}
    assert pairs - covered == {frozenset(one.pair) for one in refusals if not one.exceptions}
    for refusal in refusals:
        (job,) = filter(refusal.meets, jobs)
        assert not any(one.meets(refusal.followed(job)) for one in refusals)


@contextmanager
def closed(relay: Relay) -> Iterator[None]:
    relay.close()
    yield
    relay.open()


@pytest.fixture
def session(spark: Any) -> Iterator[Any]:
    """Has settings of its own. It is active, because Spark's ``toTable`` takes its catalog from the active one."""
    made = spark.newSession()
    spark._jvm.SparkSession.setActiveSession(made._jsparkSession)
    yield made
    spark._jvm.SparkSession.setActiveSession(spark._jsparkSession)


@pytest.mark.spark
def test_a_sample_is_exact_and_damage_shows(session: Any, server: QuestDb, tmp_path: Path) -> None:
    with Relay(server) as relay:
        relay.open()
        for key, value in settings(relay.addr).items():
            session.conf.set(key, value)
        refusals = [one for one in listed_refusals() if Choice.VERSIONS not in one.pair]
        setup = Setup(server, relay.addr, lambda: closed(relay), refusals, tmp_path, seed=1)
        *sample, unlisted = trials = [
            Trial(setup, session, f"job_{at}", job_of(*(Choice[w] for w in words.upper().split())))
            for at, words in enumerate([*SAMPLE, "store versions tasks_32"])
        ]
        play(setup, trials)
    assert [one.problems for one in sample] == [[], [], []]
    for trial in (sample[0], unlisted):
        batch = session.read.text(str(trial.work / "input/0.json"))
        assert batch.rdd.getNumPartitions() == tasks(trial.job)

    once, bars, versions = sample
    server.sql("INSERT INTO job_0 SELECT * FROM job_0_b LIMIT 1")
    shutil.copy(next(once.work.glob("letters/rows-*")), once.work / "letters/again.jsonl")
    shutil.rmtree(bars.work / "letters")
    server.sql("ALTER TABLE job_1 ADD COLUMN extra INT")
    server.sql("UPDATE job_2 SET amount = amount + 1 WHERE pair = 'OLD'")
    assert damage(server, once) == ["rows unexpected", "letters unexpected"]
    assert damage(server, bars) == ["letters missing", "columns unexpected"]
    assert damage(server, versions) == ["rows missing", "rows unexpected"]
    verdict = Verdict()
    for trial in trials:
        record(trial, verdict)
    assert verdict.figures == {"jobs": 4, "wrong": 3, "refused_unlisted": 1}


def damage(server: QuestDb, trial: Trial) -> list[str]:
    """Compares again, and returns the kinds of difference."""
    server.await_applied(trial.name)
    trial.problems = trial.differences()
    return [text.partition(",")[0].partition(" ")[2] for text in trial.problems]
