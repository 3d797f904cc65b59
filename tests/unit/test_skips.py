"""Only a declared skip passes."""

import subprocess
import sys

from tests.harness.reports import Tally, read_reports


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
