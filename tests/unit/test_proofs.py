"""``make proofs`` leaves out no proof, and its verdict can fail. The samples themselves are in no tier."""

import json
import re
import sys
from types import ModuleType

import pytest

from integration.proofs import proof, runner
from integration.proofs.samples import SAMPLES, Sample
from integration.proofs.verdict import Verdict
from tests.harness.reports import REPOSITORY

NOT_PROOFS = {
    *(
        "everyday",
        "help",
        "setup",
        "build",
        "server",
        "docker",
        "docker-pull",
        "docker-stop",
        "clean",
        "distclean",
    ),
    *("test", "test-slow", "test-all", "lint", "proofs", "audit", "release"),
    *("docs", "screenshots", "reference", "format"),
}
WITHOUT_SAMPLE = {"platforms"}
"""Emulation has no short run."""


def test_every_proof_of_the_makefile_has_a_sample():
    targets = re.findall(r"^(\w[\w-]*):(?!=)", (REPOSITORY / "Makefile").read_text(), re.MULTILINE)
    assert set(targets) - NOT_PROOFS - WITHOUT_SAMPLE == set(SAMPLES), (
        "give a new proof a sample in integration/proofs/samples.py; add any other target to NOT_PROOFS"
    )


def test_a_sample_must_hold_and_show_work_and_a_failure_does_not_stop_the_rest(tmp_path):
    recipes = {
        "broken": """echo '{"rows": 1}'; exit 1""",
        "idle": """echo '{"rows": 0}'""",
        "silent": "echo 7",
        "good": """echo '{"rows": 0}'; echo '{"rows": 1}'; echo stopped >&2""",
    }
    samples = {name: Sample("", "rows", recipe) for name, recipe in recipes.items()}
    proof.run_all(samples, tmp_path, verdict := Verdict())
    assert verdict.figures["failed"] == ["broken", "idle", "silent"]
    assert [problem.split(":")[0] for problem in verdict.problems()] == verdict.figures["failed"]
    assert list(verdict.figures["seconds_by_proof"]) == list(recipes)


@pytest.mark.parametrize(
    ("figures", "failing"),
    [
        ({"rows": 1, "ratio": 2}, []),
        ({"rows": 1}, []),
        ({}, ["rows"]),
        ({"rows": 1, "lost": 1}, ["lost"]),
        ({"rows": 1, "ratio": 2.01}, ["ratio"]),
    ],
)
def test_a_verdict_holds_each_figure_against_its_bar(figures, failing):
    verdict = Verdict()
    verdict.none_of("lost")
    verdict.at_most({"ratio": 2})
    verdict.at_least({"rows": 1})
    verdict.add(figures)
    verdict.none_of("lost")
    assert [problem.split()[0] for problem in verdict.problems()] == failing


@pytest.mark.parametrize(("lost", "raises", "status"), [(0, False, 0), (1, False, 1), (0, True, 1)])
def test_a_run_ends_with_its_line_and_keeps_its_files_if_it_fails(
    tmp_path, monkeypatch, capsys, lost, raises, status
):
    ended = []

    def prove(run):
        run.callback(ended.append, True)
        run.verdict.none_of("lost")
        run.verdict.add({"lost": lost})
        print("progress")
        assert not raises

    monkeypatch.setitem(sys.modules, "integration.proofs.small.proof", small := ModuleType("small"))
    monkeypatch.setattr(runner, "WORK", tmp_path)
    small.prove = prove
    assert runner.main(["small"]) == status
    line = json.loads(capsys.readouterr().out)
    assert (line["lost"], len(line["problems"]), ended) == (lost, status, [True])
    assert (tmp_path / "small").exists() == bool(status)
