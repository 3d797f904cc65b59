"""A seeded sample of ``make reruns`` in local mode and without kills, and that its verdict can fail."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from integration.proofs import runner
from integration.proofs.reruns.application import Application
from integration.proofs.reruns.generator import Generator
from integration.proofs.reruns.model import Row, Statement
from integration.proofs.reruns.sequence import Sequence
from integration.proofs.reruns.steps import STEPS
from tests.harness.server import ServerProcess

SEED = 1
KINDS = ("full", "range", "append")
OLD, NEW, OTHER = (1, "a", 1), (2, "a", 2), (10, "a", 3)


@pytest.mark.nightly
def test_sequences_with_retried_tasks_equal_the_model(
    server: ServerProcess, tmp_path: Path
) -> None:
    spark = Application(tmp_path, "local[8,4]", server.addr)

    def play(kind: str) -> None:
        number = KINDS.index(kind)
        draw = Generator(SEED, number, None, ["cut"])
        draw.keyed = draw.detached = False  # Keys would hide a row that came twice.
        draw.streamed = kind == "range"
        sequence = Sequence(server, spark, number, draw, None)
        with sequence.gate:
            sequence.apply(draw.plain(kind, "cut"))
            sequence.apply(draw.plain(kind, "retried"))
            assert sequence.counts["cut"] and sequence.counts["retried"], kind
            sequence.finish()

    try:
        with ThreadPoolExecutor(len(KINDS)) as pool:
            list(pool.map(play, KINDS))
    finally:
        spark.kill()


@pytest.mark.parametrize(
    ("found", "staged", "at_the_end", "after_a_kill"),
    [
        ([NEW, OTHER], [], "", ""),
        ([OLD, OTHER], [], "lost twice", ""),
        ([OTHER], [NEW], "lost", ""),
        ([OTHER], [OLD], "lost", "lost"),
        ([NEW, NEW, OTHER], [NEW], "twice", "twice"),
        ([(2, "a", 9), OTHER], [], "lost twice", "lost twice"),
        ([NEW], [NEW], "touched_outside", "touched_outside"),
    ],
)
def test_each_wrong_row_is_found(
    found: list[Row], staged: list[Row], at_the_end: str, after_a_kill: str
) -> None:
    statement, old = Statement("range", "overwrite", [NEW], [(0, 10)]), [OLD, OTHER]
    assert " ".join(statement.differences(statement.applied(old, False), found)) == at_the_end
    assert " ".join(statement.interrupted(old, False, found, [staged])) == after_a_kill


@pytest.mark.parametrize("victim", ["driver", "server"])
def test_the_whole_proof_kills_at_every_step(victim: str) -> None:
    proof, options = runner.parse(["reruns", "--seed", str(SEED)])
    rounds = proof.plan(options)
    assert {step for who, steps in rounds if who == victim for step in steps} == set(STEPS)
