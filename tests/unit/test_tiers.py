"""The lists of the tiers name tests that exist, and only a declared skip passes."""

import re
import subprocess
import sys

from tests.harness.reports import REPOSITORY, Tally, read_reports
from tests.harness.tiers import MARKS, is_listed


def test_each_entry_names_a_test():
    for entries in MARKS.values():
        for entry in entries:
            file, _, test = entry.partition("[")[0].partition("::")
            source = (REPOSITORY / file).read_text(encoding="utf-8")
            assert not test or re.search(rf"^def {test}\(", source, re.MULTILINE), entry


def test_an_entry_does_not_name_a_test_that_only_begins_like_it():
    ids = ["a.py::test_x", "a.py::test_x[1]", "a.py::test_xy", "b.py::test_y", "b.py2::test_y"]
    listed = [one for one in ids if is_listed(one, ["a.py::test_x", "b.py"])]
    assert listed == ["a.py::test_x", "a.py::test_x[1]", "b.py::test_y"]


def test_a_missing_package_is_a_failure_and_a_declared_skip_is_none(tmp_path):
    (tmp_path / "test_module.py").write_text("import pytest\npytest.importorskip('not_there')\n")
    (tmp_path / "test_cases.py").write_text(
        "import pytest\n"
        "def test_package(): pytest.importorskip('not_there')\n"
        "def test_root(): pytest.skip('only root can do this')\n"
    )
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "--junitxml=pytest.xml"]
    subprocess.run(command, cwd=tmp_path, capture_output=True, check=True)
    # JUnit gives the reason as the element's text.
    (tmp_path / "junit.xml").write_text(
        '<testsuite><testcase classname="A" name="a()"><skipped>may not mount</skipped></testcase>'
        '<testcase classname="A" name="b()"><skipped>b() is @Disabled</skipped></testcase></testsuite>'
    )
    tally = Tally()
    assert read_reports(tmp_path, "part", tally) == 5
    assert tally.skipped == 2
    disabled, *packages = tally.failures
    assert "@Disabled" in disabled
    assert ["not_there" in failure for failure in packages] == [True, True]
