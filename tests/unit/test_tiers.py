"""How ``tools/run_tests.py`` divides the tests into tiers and subjects."""

import importlib
import re
from itertools import combinations

import pytest
from tools import selection

from tests.harness.reports import REPOSITORY


@pytest.fixture
def runner(monkeypatch):
    monkeypatch.syspath_prepend(REPOSITORY / "tools")
    return importlib.import_module("run_tests")


def test_a_class_needs_a_server_if_any_of_its_fixtures_does():
    sources = {
        "a.HeirTest": "class HeirTest extends WithDays {}",
        "a.WithDays": "class WithDays { Gateway gateway; }",
        "b.Gateway": "class Gateway { int port = TestServer.shared().port(); }",
        "b.JobTest": "@ExtendWith(TestSpark.class)\nclass JobTest {}",
        "b.PlainTest": "/** See {@link JobTest}. */\nclass PlainTest { TestServerOptions o; }",
    }
    assert sources.keys() - selection.on_servers(sources) == {"b.PlainTest"}


def test_both_simulations_are_quick_and_jobs_are_not(runner):
    quick = {name.rpartition(".")[2] for name in runner.QUICK_CLASSES}
    others = {name.rpartition(".")[2] for name in runner.SERVER_CLASSES}
    assert {"SimulatorTest", "DriverSimulationTest"} <= quick
    assert {"SinkTest", "ConflictsTest"} <= others


def test_a_test_without_spark_or_a_server_is_marked_quick(request):
    assert request.node.get_closest_marker("quick")


def test_each_part_is_in_one_tier_or_prepares_one(runner):
    in_tiers = [name for tier in runner.TIERS.values() for name in tier]
    assert len(in_tiers) == len(set(in_tiers))
    assert runner.PARTS.keys() - runner.with_needs(in_tiers).keys() == {"junit"}


def test_at_most_three_parts_of_the_slow_tier_run_side_by_side(runner):
    parts = runner.with_needs(runner.TIERS["slow"])
    awaited = {}
    for name, part in parts.items():
        direct = parts.keys() & {*part.needs, *part.after}
        awaited[name] = direct.union(*(awaited[other] for other in direct))
    for four in combinations(runner.TIERS["slow"], 4):
        assert any(awaited[name].intersection(four) for name in four), four


def test_the_workflow_runs_the_whole_slow_tier(runner):
    workflow = (REPOSITORY / ".github/workflows/test.yml").read_text(encoding="utf-8")
    (listed,) = re.findall(r"part: \[(.*)\]", workflow)
    assert set(listed.split(", ")) == set(runner.TIERS["slow"])


@pytest.mark.parametrize("name", selection.SUBJECTS)
def test_each_pattern_of_a_subject_finds_tests(runner, name):
    subject = selection.SUBJECTS[name]
    for pattern in subject.java:
        assert selection.Subject([pattern], []).classes(runner.JAVA_SOURCES), pattern
    for pattern in subject.python:
        assert selection.Subject([], [pattern]).paths(), pattern
    planned = [part for parts in runner.rounds([name]) for part in parts]
    assert planned == ["venv", "java", "jars", f"junit-{name}", f"pytest-{name}"]


def test_an_unknown_name_lists_the_subjects(runner, capsys):
    assert runner.main(["catalogue"]) == 2
    assert ", ".join(selection.SUBJECTS) in capsys.readouterr().out
