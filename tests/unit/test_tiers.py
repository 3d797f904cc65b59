"""How ``tools/run_tests.py`` divides the tests into tiers and subjects."""

import importlib
import re
import subprocess
import sys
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


def test_a_run_prints_a_line_for_each_part_and_the_output_of_a_failed_one(
    runner, tmp_path, monkeypatch, capsys
):
    monkeypatch.setattr(runner, "RESULTS", tmp_path)
    parts = {
        "good": runner.Part([runner.command("sh", "-c", "echo warming up >&2")]),
        "bad": runner.Part([runner.command("ls", "/no/such/file")], ("good",)),
    }
    assert runner.report(runner.run_parts(parts), runner.Clocks.now()) == 1
    good, bad, _, output, failure, _, total = capsys.readouterr().out.splitlines()
    assert good.startswith("good: 1 passed, 0 failed") and bad.startswith("bad: 0 passed, 1 failed")
    assert output.startswith("ls: ")
    assert (failure, total) == ("FAILED ls /no/such/file", "1 passed, 1 failed")
    assert (tmp_path / "good.log").read_text() == "warming up\n"


def test_a_file_is_charged_for_the_cpu_time_of_its_child_processes(runner, tmp_path, monkeypatch):
    monkeypatch.setattr(runner, "RESULTS", tmp_path)
    spin = [sys.executable, "-c", "import time\nwhile time.process_time() < 0.5: pass"]
    (tmp_path / "test_a.py").write_text("def test_idle(): pass")
    (tmp_path / "test_b.py").write_text(f"import subprocess\ndef test_b(): subprocess.run({spin})")
    step = runner.pytest("part", "--noconftest", f"--rootdir={tmp_path}", str(tmp_path))
    assert runner.run_parts({"part": runner.Part([step])})["part"].passed == 2
    busy, idle = (line.split() for line in (tmp_path / "part.cpu").read_text().splitlines())
    assert (busy[1], idle[1]) == ("test_b.py", "test_a.py")
    assert float(busy[0]) >= 0.4


def test_plain_make_lists_six_targets_and_help_lists_all():
    def listed(*targets):
        printed = subprocess.check_output(["make", *targets], cwd=REPOSITORY, text=True)
        return re.findall(r"^  ([a-z-]+) ", printed, re.MULTILINE)

    assert listed() == ["build", "test", "lint", "format", "server", "demo"]
    assert {*listed(), "bench", "kills", "clean"} <= set(listed("help"))
