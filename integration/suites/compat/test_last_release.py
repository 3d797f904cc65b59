"""Programs that follow the last release's manual keep working, unless the changelog has an upgrade step.

No program runs twice. If today's text equals the recorded one, the test that runs it calls :func:`check_todays_run`.
The tests here run the other recorded programs. Neither compares warnings, which may come and go with their causes.
"""

import json
import re
from contextlib import nullcontext
from functools import partial

import pytest

from tests.compat import offers, programs
from tests.compat.programs import SHELL, WITHOUT_SPARK
from tests.compat.releases import LAST_RELEASE
from tests.harness.pages import Reader
from tests.harness.server import REPOSITORY

EXCEPTIONS: dict[str, str] = {}
"""Each accepted difference, as a failed test names it, with words from its upgrade step in CHANGELOG.md.

For example, ``"sink nanos: removed"`` or ``"json.md: table fares"``. ``"json.md: fails"`` accepts an error.
"""

OFFERS = (LAST_RELEASE / "offers.txt").read_text("utf-8").splitlines()
RESULTS = json.loads((LAST_RELEASE / "results.json").read_text("utf-8"))
NOT_RUN_ELSEWHERE = {*programs.JOBS, "load_parquet.py", "update_mode.py"}
"""The examples that other tests run with other input, or only in the nightly tier."""

recorded = partial(programs.in_record, LAST_RELEASE)
todays = partial(programs.in_checkout, REPOSITORY)


def subject(line):
    return line.partition(": ")[0]


def runs_here(name):
    return name in NOT_RUN_ELSEWHERE or programs.text(name, todays) != programs.text(name, recorded)


def assert_excepted(subjects, differences, details=()):
    """The differences are exactly the exceptions for these subjects."""
    accepted = {one for one in EXCEPTIONS if subject(one) in subjects}
    wrong = [f"differs from the last release: {one!r}" for one in sorted(differences - accepted)]
    wrong += [f"stale exception: {one!r}" for one in sorted(accepted - differences)]
    assert not wrong, "\n".join([*wrong, *details, f"See EXCEPTIONS in {__file__}"])


def check_result(name, server, **seen):
    was = RESULTS[name]
    tables = [part.removeprefix("table ") for part in was if part.startswith("table ")]
    now = programs.result(server, tables, **seen)
    changed = sorted(part for part in {*was, *now} if was.get(part) != now.get(part))
    details = [f"{part} was {was.get(part)}\n{part} is  {now.get(part)}" for part in changed]
    assert_excepted({name}, {f"{name}: {part}" for part in changed}, details)


def check_todays_run(name, server, **seen):
    """Compares a run of today's program with the record, if the last release had the same program."""
    if name in RESULTS and not runs_here(name):
        check_result(name, server, **seen)


def must_fail(name):
    return f"{name}: fails" in EXCEPTIONS


def test_options_metrics_codes_and_commands():
    differences = offers.breakages(OFFERS, offers.declared(REPOSITORY))
    assert_excepted({*map(subject, OFFERS)}, differences)


def test_each_exception_names_its_upgrade_step():
    sections = re.split(r"(?m)^## ", (REPOSITORY / "CHANGELOG.md").read_text("utf-8"))
    unreleased = " ".join(
        word for one in sections if re.match(r"\S+ - Unreleased\n", one) for word in one.split()
    )
    for difference, step in EXCEPTIONS.items():
        assert subject(difference) in {*RESULTS, *map(subject, OFFERS)}, f"stale: {difference}"
        assert step and step in unreleased, f"the unreleased section lacks {step!r}"


def test_pages_that_have_changed(server, tmp_path):
    pages = [name for name in RESULTS if name.endswith(".md") and runs_here(name)]
    # An error ends the process, so a page that must fail has its own.
    alone = [name for name in pages if must_fail(name) or name == WITHOUT_SPARK]
    together = [name for name in pages if name not in alone]
    for names in filter(None, [together, *([name] for name in alone)]):
        with pytest.raises(AssertionError) if must_fail(names[0]) else nullcontext():
            outputs = programs.run_pages(names, recorded, server, tmp_path / names[0])
        if not must_fail(names[0]):
            for name in names:
                check_result(name, server, outputs=outputs[name])


def test_commands_that_have_changed(server, tmp_path):
    if runs_here(SHELL):
        reader = Reader(server, tmp_path, checks_health=False)
        check_result(SHELL, server, failed=programs.run_shell(reader, recorded, server, tmp_path))


@pytest.mark.usefixtures("spark")
@pytest.mark.parametrize("name", [one for one in RESULTS if one.endswith(".py") and runs_here(one)])
def test_an_example(server, tmp_path, name):
    if must_fail(name):
        with pytest.raises((Exception, SystemExit)):
            programs.run_example(name, recorded, server, tmp_path)
    else:
        programs.run_example(name, recorded, server, tmp_path)
        check_result(name, server)
