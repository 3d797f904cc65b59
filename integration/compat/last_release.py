"""Runs the last release's own tests of public behaviour, unchanged from git, against the wheel in ``build/dist``.

``python -m integration.compat.last_release [PYTEST ARGUMENTS]``, where paths are those of the release.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Sequence
from pathlib import Path

from tests.harness.reports import REPOSITORY

COMMIT = "796d7606c726e2ef15b29977ab52936e4410265b"
LIKE = "10.2"
"""The QuestDB that the release's test server imitated by default, and that its tests assume."""
PUBLIC = ("tests/sender", "tests/spark", "integration/sender", "integration/sink")
LEFT_OUT = (
    # It compares the package's error codes with the release's Java source, so any new code fails it.
    "tests/sender/test_rows.py::test_codes_are_those_of_the_jvm",
    # They expect row() to refuse what write() stores: a symbol for a column of texts, and three kinds of value.
    "tests/sender/test_templates.py::test_a_template_takes_only_its_own_names",
    "tests/sender/test_rows.py::test_a_refused_row_leaves_nothing_behind[Decimal('NaN')",
    *(
        "tests/sender/test_wrong_types.py::test_a_row_with_a_value_of_a_wrong_type_is_refused"
        f"[{{'columns': {{'x': {value}"
        for value in ("<NA>", "np.datetime64", "numpy.datetime64")
    ),
    # They expect a message to be refused for "Fare" beside "fare", or for a double with 17 digits.
    "tests/spark/test_json.py::test_a_letter_has_the_true_reason_and_is_sent_once_corrected",
    "tests/spark/test_json.py::test_each_damaged_message_gives_its_right_row_or_one_letter",
    # Their other writer inserts by SQL into a table that now appears only when its rows are complete.
    *(
        f"tests/spark/test_reruns.py::test_a_failed_first_append_drops_only_its_own_rows[{case}]"
        for case in ("/write/v4-", "/write/v4-v", "RENAME+TABLE-")
    ),
)
"""Each entry needs a reason: the test looks at internals, or it expects a wrong result that has been corrected."""


def main(arguments: Sequence[str]) -> int:
    """Returns pytest's exit status."""
    archive = subprocess.run(
        ["git", "archive", COMMIT], cwd=REPOSITORY, stdout=subprocess.PIPE, check=False
    )
    if archive.returncode:
        raise SystemExit(
            f"the last release's tests did not run, because {REPOSITORY} lacks commit {COMMIT}:"
            " use a full clone, or run `git fetch --unshallow`"
        )
    wheel = next(REPOSITORY.glob("build/dist/*.whl"), None)
    if wheel is None:
        raise SystemExit("there is no wheel in build/dist: run `make build`")
    with tempfile.TemporaryDirectory(prefix="last-release-") as scratch:
        tree, site = Path(scratch, "tree"), Path(scratch, "site")
        tree.mkdir()
        # Without the release's own package, no test can import it by mistake.
        unpack = ["tar", "-xf", "-", "--exclude=python/src"]
        subprocess.run(unpack, cwd=tree, input=archive.stdout, check=True)
        with zipfile.ZipFile(wheel) as packed:
            packed.extractall(site)
        (server,) = site.glob("questdb_sf/jars/*-testserver-*.jar")
        environment = os.environ | {
            "PYTHONPATH": str(site),
            "QUESTDB_SF_TESTSERVER_JAR": str(server),
            "QUESTDB_SF_TESTSERVER_LIKE": LIKE,
        }
        chosen = ["-o", f"testpaths={' '.join(PUBLIC)}", *(f"--deselect={one}" for one in LEFT_OUT)]
        print(f"the tests of {COMMIT[:8]} against {wheel.name}", flush=True)
        command = [sys.executable, "-m", "pytest", *chosen, *arguments]
        return subprocess.run(command, cwd=tree, env=environment, check=False).returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
