"""A seeded sample of the lives of ``make reruns``, and that a life can fail and shrink."""

from __future__ import annotations

from collections import Counter

from integration.proofs.reruns.life import Fault, Story
from integration.proofs.reruns.life_plan import KINDS, Design, Move, life_of, pairs_missed
from integration.proofs.reruns.life_reader import Read, wrong_reads
from integration.proofs.reruns.life_steps import Script
from integration.proofs.reruns.lives import Lives, shrunk

SEED = 2834


def test_short_lives_with_each_kind_of_step_equal_the_model(spark, start_server, tmp_path):
    with Lives(spark, start_server(), tmp_path).running() as run:
        stories = list(run(life_of(SEED, number, steps=8) for number in range(3)))
    assert [story.faults for story in stories] == [[], [], []]
    assert {kind for story in stories for kind in story.kinds} == set(KINDS)


def test_a_row_and_a_warning_that_the_model_lacks_are_faults(spark, server, tmp_path, monkeypatch):
    def unmodelled(script):
        script._act.lines.append("import warnings; warnings.warn(options['table'] + ' is odd')")
        if script._draw.random() < 0.5:
            script._act.lines.append("save('SELECT timestamp_seconds(0) ts', 'append')")

    monkeypatch.setattr(Script, "_alter_step", unmodelled)
    design = Design("nothing", "Europe/Berlin", False, (), False, False)
    with Lives(spark, server, tmp_path).running() as run:
        [story] = run([(design, [Move("alter", 0, 3), Move("alter", 1, 3)])])
    assert [(fault.kind, fault.steps) for fault in story.faults] == [
        ("a warning without a cause: unknown", 1),
        ("wrong rows after alter", 2),
    ]


def test_a_life_shrinks_to_the_steps_that_its_fault_needs():
    design, moves = life_of(SEED, 0)
    needed = [moves[3], moves[11], moves[20]]

    def run(plans):
        for _, steps in plans:
            is_wrong = set(needed) <= set(steps)
            faults = [Fault("wrong", "", steps.index(needed[-1]) + 1)] if is_wrong else []
            yield Story(design, steps, faults=faults)

    [story] = run([(design, moves)])
    assert shrunk(run, story, "wrong").moves == needed


def test_a_read_between_two_states_is_wrong_unless_the_step_appends():
    states = [{"": Counter("ab")}, {"": Counter("abcd")}]
    failed, after, between, short = (
        Read("", rows and Counter(rows)) for rows in (None, "abcd", "abc", "a")
    )
    reads = [failed, after, between, short]
    assert wrong_reads(reads, states, in_parts=False) == [between, short]
    assert wrong_reads(reads, states, in_parts=True) == [short]


def test_the_pairs_that_never_followed_each_other_are_listed():
    missed = pairs_missed([["append", "delete"], ["append"]])
    assert "append then delete" not in missed and "delete then append" in missed
    assert len(missed) == len(KINDS) ** 2 - 1
